//! Test hooks of `raftpool-under-test`, configured through the environment. The released binary has
//! none of them.
//!
//! They provide disk faults, clock jumps, crashes at payout steps, and deliberate violations of the
//! pool's promises, which prove that the checks detect such violations.

mod clock;
mod crash;
mod faults;
mod lost_response;
mod sabotaged;
mod simcoin;

use std::env::VarError;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, bail};
use raftpool::node::TestHooks;
use raftpool_ledger::Cluster;
use raftpool_store::Fault;

pub use clock::{CLOCK_FILE_VARIABLE, shift_clock, write_clock_file};
use crash::{CRASH_FILE_VARIABLE, CRASH_VARIABLE, crash_hook};
use faults::Faults;
use lost_response::LostResponse;
use sabotaged::{Sabotage, Sabotaged};
pub use simcoin::{SIMCOIN, register_simcoin};

/// Path of a file whose lines list the current disk faults.
const FAULT_FILE_VARIABLE: &str = "RAFTPOOL_TEST_FAULT_FILE";
/// If set, the response to the first committed batch of shares is lost.
pub const LOST_RESPONSE_VARIABLE: &str = "RAFTPOOL_TEST_LOST_RESPONSE";
/// Selects which promise is deliberately broken.
const SABOTAGE_VARIABLE: &str = "RAFTPOOL_TEST_SABOTAGE";

/// Builds the test hooks from the environment. Fails on an unknown value in a variable or in a file
/// that it names.
pub fn read() -> anyhow::Result<TestHooks> {
    let sabotage = variable(SABOTAGE_VARIABLE)?.map(|value| value.parse());
    let sabotage = sabotage.transpose().context(SABOTAGE_VARIABLE)?;
    let (crash, crash_file) = (variable(CRASH_VARIABLE)?, variable(CRASH_FILE_VARIABLE)?);
    let loses_response = variable(LOST_RESPONSE_VARIABLE)?.is_some();
    let wrap = move |cluster: Arc<dyn Cluster>| -> Arc<dyn Cluster> {
        let cluster = wrap_with_sabotage(cluster, sabotage);
        match loses_response {
            true => Arc::new(LostResponse::new(cluster)),
            false => cluster,
        }
    };
    Ok(TestHooks {
        fault: disk_fault(variable(FAULT_FILE_VARIABLE)?, sabotage)?,
        step_hook: crash_hook(crash.as_deref(), crash_file.as_deref())?,
        wrap_cluster: Some(Arc::new(wrap)),
        hides_peer_wallets: sabotage == Some(Sabotage::NoPayoutFailover),
    })
}

fn disk_fault(
    file: Option<String>,
    sabotage: Option<Sabotage>,
) -> anyhow::Result<Option<Arc<dyn Fault>>> {
    let loses_unsynced = sabotage == Some(Sabotage::NoFsync);
    if file.is_none() && !loses_unsynced {
        return Ok(None);
    }
    tracing::warn!(
        file,
        loses_unsynced,
        "a switch for tests is on: this node's disk is not to be trusted"
    );
    let faults = Faults::new(file.map(PathBuf::from), loses_unsynced);
    Ok(Some(Arc::new(faults.context(FAULT_FILE_VARIABLE)?)))
}

fn wrap_with_sabotage(cluster: Arc<dyn Cluster>, sabotage: Option<Sabotage>) -> Arc<dyn Cluster> {
    match sabotage {
        None | Some(Sabotage::NoFsync | Sabotage::NoPayoutFailover) => cluster,
        Some(sabotage) => {
            tracing::warn!(?sabotage, "a switch for tests is on: this node breaks its promises");
            Arc::new(Sabotaged::new(cluster, sabotage))
        }
    }
}

fn variable(name: &str) -> anyhow::Result<Option<String>> {
    match std::env::var(name) {
        Ok(value) => Ok(Some(value)),
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(_)) => bail!("{name} is not text"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_fault_is_installed_only_when_requested() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults").display().to_string();
        assert!(disk_fault(None, None).unwrap().is_none());
        let harmless = [Sabotage::AcknowledgeBeforeCommit, Sabotage::NoDuplicateFilter];
        for sabotage in harmless {
            assert!(disk_fault(None, Some(sabotage)).unwrap().is_none());
        }
        let lossy = disk_fault(None, Some(Sabotage::NoFsync)).unwrap().unwrap();
        assert!(lossy.loses_unsynced());
        let failing = disk_fault(Some(file.clone()), None).unwrap().unwrap();
        assert!(!failing.loses_unsynced());
        failing.before_log_sync().unwrap();
        std::fs::write(&file, "log_sync_fails").unwrap();
        failing.before_log_sync().unwrap_err();
    }

    #[test]
    fn unknown_fault_error_names_variable_and_valid_values() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        std::fs::write(&file, "log_sync_slow").unwrap();
        let error = disk_fault(Some(file.display().to_string()), None);
        let error = format!("{:#}", error.err().unwrap());
        for part in ["RAFTPOOL_TEST_FAULT_FILE", "log_sync_slow", "log_sync_ms=N"] {
            assert!(error.contains(part), "{error}");
        }
    }
}
