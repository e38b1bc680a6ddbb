//! What is wrong with a host, a configuration, or a node that runs, in order of importance.
//!
//! Each look is independent and bounded in time, and none changes anything: a file to measure the
//! disk with is removed again, and addresses are listened on for a moment only while no node runs.

mod accounts;
mod finding;
pub(crate) mod gateways;
mod host;
mod identity;
mod names;
mod node;
mod price;

use std::path::Path;

use crate::admin_client::AdminClient;
use crate::config::Config;

pub(crate) use finding::{Finding, Severity, chain_of, listing};

/// Looks at everything; the worst comes first.
///
/// # Errors
/// When there can be no client of the node's admin socket.
pub(crate) async fn examine(config: &Config, config_file: &Path) -> anyhow::Result<Vec<Finding>> {
    let client = AdminClient::new(config, config_file)?;
    let node = node::examine(&client).await;
    let mut findings = host::examine(config);
    if !node.is_running {
        findings.extend(host::examine_for_start(config).await);
    }
    findings.extend(node.findings);
    for mode in config.raw.test_modes_on_mainnet() {
        findings.push(Finding::problem(&mode.key, mode.problem, mode.advice));
    }
    findings.extend(accounts::examine(&config.raw));
    findings.extend(gateways::examine(&config.raw).await);
    findings.extend(names::examine(config).await);
    for coin in config.coins() {
        for mut finding in coin.kind.examine(&coin).await {
            finding.subject = coin.key(&finding.subject);
            findings.push(finding);
        }
        findings.extend(price::examine(&coin).await);
    }
    findings.extend(identity::examine(config, &client, node.is_running).await);
    // Stable: within one severity they stay in the order in which a node needs them.
    findings.sort_by_key(|finding| finding.severity);
    Ok(findings)
}
