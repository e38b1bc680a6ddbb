//! Polls for a condition with a deadline, so that tests never sleep for a guessed time.

use std::fmt::Debug;
use std::future::Future;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};

const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// Calls `probe` until it returns `Ok(Some(value))`. The timeout error includes its last result.
pub async fn until<T, F>(what: &str, deadline: Duration, mut probe: impl FnMut() -> F) -> Result<T>
where
    F: Future<Output = Result<Option<T>>>,
{
    let start = Instant::now();
    loop {
        let asked = Instant::now();
        let answer = probe().await;
        match answer {
            Ok(Some(value)) => return Ok(value),
            other if start.elapsed() > deadline => {
                bail!("{what}: not within {deadline:?}; last answer: {}", describe(&other))
            }
            // Back off for slow probes: one that spawns a process would otherwise starve the work
            // it is waiting for.
            _ => tokio::time::sleep((2 * asked.elapsed()).clamp(PAUSE_MIN, PAUSE_MAX)).await,
        }
    }
}

fn describe<T>(answer: &Result<Option<T>>) -> String {
    match answer {
        Ok(_) => "not yet".into(),
        Err(error) => describe_error(error),
    }
}

fn describe_error(error: &(impl Debug + ?Sized)) -> String {
    format!("{error:?}")
}
