//! Polls for a condition with a deadline, so that tests never sleep for a guessed time.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use futures_util::TryFutureExt;

use crate::node::NodeProcess;
use crate::processes::DEADLINE;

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
        match probe().await {
            Ok(Some(value)) => return Ok(value),
            last if start.elapsed() > deadline => {
                let last = last.map_or_else(|error| format!("{error:?}"), |_| "not yet".into());
                bail!("{description}: not within {deadline:?}; last result: {last}")
            }
            // Back off for slow probes: one that spawns a process would otherwise starve the work
            // it is waiting for.
            _ => tokio::time::sleep((2 * probe_start.elapsed()).clamp(PAUSE_MIN, PAUSE_MAX)).await,
        }
    }
}

/// Calls `probe` until it succeeds, for at most [`DEADLINE`].
pub async fn until_ok<T, F>(description: &str, mut probe: impl FnMut() -> F) -> Result<T>
where
    F: Future<Output = Result<T>>,
{
    until(description, DEADLINE, || probe().map_ok(Some)).await
}

/// Calls `probe` until it returns true, for at most [`DEADLINE`].
pub async fn until_true<F>(description: &str, mut probe: impl FnMut() -> F) -> Result<()>
where
    F: Future<Output = Result<bool>>,
{
    until(description, DEADLINE, || probe().map_ok(|is_met| is_met.then_some(()))).await
}

impl NodeProcess {
    /// Waits until the node listens for miners, and returns the address.
    pub async fn wait_for_stratum(&self) -> Result<SocketAddr> {
        until("the node listens for miners", DEADLINE, || async { Ok(self.stratum()) }).await
    }

    /// Waits until the health listener responds to `path` with `status`.
    pub async fn wait_for_probe(&self, path: &str, status: u16) -> Result<()> {
        let description = format!("{path} of {} returns {status}", self.name());
        until_true(&description, || async { Ok(self.probe(path).await? == status) }).await
    }

    pub async fn wait_for_metric(&self, name: &str, condition: impl Fn(f64) -> bool) -> Result<()> {
        until_ok(name, || async {
            let value = self.metric(name).await?;
            ensure!(condition(value), "it is {value} on {}", self.name());
            Ok(())
        })
        .await
    }

    /// Runs a command until it succeeds, and returns its stdout.
    pub async fn retry_cli(&self, command: &[&str], options: &[&str]) -> Result<String> {
        until_ok(&command.join(" "), || async { self.run_cli(command, options) }).await
    }
}
