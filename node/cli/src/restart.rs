//! Whether the node of a configuration file runs with what its files say now.

use std::path::Path;

use raftpool_alarms::Check;
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_health::{HealthFinding, restart_summary};
use raftpool_server::host::service;
use serde::Serialize;

/// What `status`, `doctor` and `config check` report about the local node's files.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Restart {
    /// `None` if the node is not running, does not respond, or cannot tell.
    is_restart_pending: Option<bool>,
    /// The keys and files that are not in effect.
    not_in_effect: Vec<String>,
}

impl Restart {
    pub(crate) async fn query(client: &AdminClient, config_file: &Path) -> Self {
        let status = client.get(paths::CLUSTER).await;
        status.map(|status| Self::of(&status, config_file)).unwrap_or_default()
    }

    pub(crate) fn of(status: &ClusterStatus, config_file: &Path) -> Self {
        let Some(keys) = status.own_changed_keys() else {
            return Self::default();
        };
        let mut not_in_effect = keys.to_vec();
        // The service sees only its copies of the secrets.
        if service::is_config(config_file) {
            not_in_effect.extend(service::replaced_secrets());
        }
        Self { is_restart_pending: Some(!not_in_effect.is_empty()), not_in_effect }
    }

    /// Adds to the node's findings what only this command can see.
    pub(crate) fn amend(&self, status: &mut ClusterStatus) {
        if let Some(summary) = self.summary() {
            let finding = HealthFinding::new(Check::RestartPending, Some(status.node_id), summary);
            status.findings.retain(|other| other.key != finding.key);
            status.findings.push(finding);
        }
    }

    /// Describes a pending restart.
    pub(crate) fn summary(&self) -> Option<String> {
        restart_summary(&self.not_in_effect)
    }
}
