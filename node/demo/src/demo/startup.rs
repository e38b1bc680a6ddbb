//! Waits for the steps of the demo's start. A busy machine can be arbitrarily slow, so only the exit
//! of a process ends a wait.

use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use raftpool_server::process::Process;
use raftpool_server::terminal::formatting::error_chain;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// Repeats `attempt` until it succeeds, and prints its error once a minute. Fails if a process exits.
pub(super) async fn retry<T>(
    processes: &mut [&mut Process],
    subject: &str,
    attempt: impl AsyncFn() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let attempts = async {
        let mut reported_at = Instant::now();
        loop {
            match attempt().await {
                Ok(value) => return value,
                Err(error) if reported_at.elapsed() >= REPORT_INTERVAL => {
                    println!("Still waiting for {subject} (Ctrl-C stops): {}", error_chain(&error));
                    reported_at = Instant::now();
                }
                Err(_) => {}
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    let exit = async {
        loop {
            if let Some(error) = processes.iter_mut().find_map(|process| process.exit_error()) {
                return error;
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    tokio::select! {
        value = attempts => Ok(value),
        error = exit => Err(error.into()),
    }
}

/// Reads the file that a process writes once it listens.
pub(super) fn read_addresses<T: DeserializeOwned>(file: &Path, log: &Path) -> anyhow::Result<T> {
    let text = std::fs::read(file)
        .ok()
        .with_context(|| format!("it is not listening yet; its log is {}", log.display()))?;
    Ok(serde_json::from_slice(&text)?)
}

#[cfg(test)]
mod tests {
    use anyhow::ensure;

    use super::*;

    fn shell(script: &str, directory: &Path) -> Process {
        let arguments = ["-c".to_owned(), script.to_owned()];
        Process::start("shell", Path::new("sh"), &arguments, &[], &directory.join("log")).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn step_may_take_ten_minutes_while_the_processes_live() {
        let directory = tempfile::tempdir().unwrap();
        let mut process = shell("read line", directory.path());
        let start = Instant::now();
        let step = async || {
            ensure!(start.elapsed() > Duration::from_secs(600), "no leader");
            Ok(7)
        };
        assert_eq!(retry(&mut [&mut process], "a leader", step).await.unwrap(), 7);
    }

    #[tokio::test]
    async fn exit_of_any_process_ends_a_hanging_step_with_its_log() {
        let directory = tempfile::tempdir().unwrap();
        let mut running = shell("read line", directory.path());
        let mut failing = shell("echo the port is taken; exit 1", directory.path());
        let step = std::future::pending::<anyhow::Result<()>>;
        let error = retry(&mut [&mut running, &mut failing], "a leader", step).await.unwrap_err();
        assert!(error.to_string().contains("the port is taken"), "{error}");
    }
}
