//! Checks the log, the state and the snapshots for damage.

use std::path::Path;

use raftpool_server::config::Config;
use raftpool_server::finding::{Finding, error_chain};
use raftpool_server::recovery::store_options;
use raftpool_store::{Damage, Need, StoreError, stored_identity};

const SUBJECT: &str = "stored data";
const RUNBOOK: &str = "see `raftpool help LedgerUnreadable`";

/// A running node verifies its own data, and reports damage in its status.
pub(super) fn examine(config: &Config, is_running: bool) -> Vec<Finding> {
    let directory = &config.raw.node.data_directory;
    let mut findings = Vec::new();
    for copy in Damage::copies(directory) {
        let seen = format!("a repair has kept damaged data in {}", copy.display());
        let advice = "check the disk, and remove that directory once the node is healthy";
        findings.push(Finding::warning(SUBJECT, seen, advice));
    }
    if !is_running {
        match verify(directory) {
            Ok(finding) => findings.extend(finding),
            // The node is starting, or another check reports the permissions.
            Err(StoreError::InUse { .. } | StoreError::File { .. }) => {}
            Err(error) => findings.push(Finding::problem(SUBJECT, error_chain(error), RUNBOOK)),
        }
    }
    findings
}

fn verify(directory: &Path) -> Result<Option<Finding>, StoreError> {
    let Some(identity) = stored_identity(directory)? else {
        return Ok(None);
    };
    let Some(damage) = Damage::find(&store_options(directory, identity))? else {
        return Ok(Some(Finding::fine(SUBJECT, "the log, the state and the snapshots are intact")));
    };
    let source = match damage.need {
        Need::Nothing => "from its other files",
        Need::State => "from its log, with the state of a recent backup or of a peer",
        Need::Log => "only from a peer",
    };
    let advice = format!("the node can repair itself {source}; {RUNBOOK}");
    Ok(Some(Finding::problem(SUBJECT, damage.description, &advice)))
}
