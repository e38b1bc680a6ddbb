//! Polls for a condition with a deadline, so that tests never sleep for a guessed time.

use std::fmt::Debug;
use std::future::Future;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};

const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// Calls `probe` until it returns `Ok(Some(value))`. The timeout error includes its last result.
pub async fn until<T, F>(
    description: &str,
    deadline: Duration,
    mut probe: impl FnMut() -> F,
) -> Result<T>
where
    F: Future<Output = Result<Option<T>>>,
{
    let start = Instant::now();
    loop {
        let probe_start = Instant::now();
        let result = probe().await;
        match result {
            Ok(Some(value)) => return Ok(value),
            other if start.elapsed() > deadline => {
                bail!("{description}: not within {deadline:?}; last answer: {}", describe(&other))
            }
            // Back off for slow probes: one that spawns a process would otherwise starve the work
            // it is waiting for.
            _ => tokio::time::sleep((2 * probe_start.elapsed()).clamp(PAUSE_MIN, PAUSE_MAX)).await,
        }
    }
}

fn describe<T>(result: &Result<Option<T>>) -> String {
    match result {
        Ok(_) => "not yet".into(),
        Err(error) => describe_error(error),
    }
}

fn describe_error(error: &(impl Debug + ?Sized)) -> String {
    format!("{error:?}")
}
