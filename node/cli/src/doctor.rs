//! Diagnoses the host, the configuration and a running node.
//!
//! Each check is independent and has no lasting effect: the disk benchmark and the
//! storage probe remove what they write, and ports are bound only briefly and only while no node
//! is running.

mod accounts;
mod closure;
mod damage;
mod files;
mod gateways;
mod host;
mod identity;
mod members;
mod names;
mod node;
mod price;
mod public_ports;
mod regions;
mod service;
mod storage;
mod wallet_limit;

use raftpool_client::admin_client::AdminClient;
use raftpool_server::config::{CoinConfig, Config};
use raftpool_server::finding::{Finding, Severity};

use crate::restart::Restart;

/// Runs all checks and returns the findings, most severe first.
pub(crate) async fn examine(config: &Config, client: &AdminClient) -> Vec<Finding> {
    let finished = closure::finished_coins(config, client).await;
    let mut active = config.coins();
    active.retain(|coin| !finished.contains(&coin.kind.coin().name));
    let closed = |name: &String| Finding::fine(name, "closed; it needs no daemon or wallet");
    let mut chains = Vec::from_iter(finished.iter().map(closed));
    for coin in &active {
        if let Err(error) = coin.sections.daemon.require_urls() {
            let advice =
                "add the daemon, which only a closed coin with nothing outstanding can lack";
            chains.push(Finding::problem("daemon", error.to_string(), advice));
        }
        chains.extend(examine_chain(coin).await);
        chains.extend(price::examine(coin).await);
    }
    let node = node::examine(client, &finished, &mut chains).await;
    let mut findings = host::examine(config);
    if !node.is_running {
        findings.extend(host::examine_for_start(config).await);
    }
    findings.extend(damage::examine(config, node.is_running));
    findings.extend(files::examine(config));
    findings.extend(service::examine(config, node.is_running));
    findings.extend(node.findings);
    for mode in config.raw.test_modes_on_mainnet() {
        findings.push(Finding::problem(&mode.key, mode.problem, mode.advice));
    }
    findings.extend(names::examine(config, client).await);
    let mut configured = accounts::examine(&config.raw);
    configured.extend(accounts::examine_bot(&config.raw).await);
    configured.extend(gateways::examine(&config.raw).await);
    configured.extend(storage::examine(config).await);
    configured.extend(chains);
    configured.extend(wallet_limit::examine(config, &active, client, node.is_running).await);
    configured.extend(config.upgrade_notes().into_iter().map(|(key, it)| Finding::note(&key, it)));
    if let Some(summary) = Restart::query(client, &config.file).await.summary() {
        findings.push(Finding::warning("restart", summary, "restart the node"));
        configured.iter_mut().for_each(withhold_confirmation);
    }
    findings.extend(configured);
    findings.extend(identity::examine(config, client, node.is_running).await);
    if node.is_running {
        findings.extend(members::examine(client).await);
        findings.extend(public_ports::examine(config, client).await);
        findings.extend(regions::examine(client).await);
    }
    drop_contradicted_probes(&mut findings);
    // The sort is stable, so findings of equal severity stay in startup order.
    findings.sort_by_key(|finding| finding.severity);
    findings
}

/// Checks a coin's daemons and wallet.
pub(crate) async fn examine_chain(coin: &CoinConfig) -> Vec<Finding> {
    let mut findings = coin.kind.diagnose(&coin.chain()).await;
    for finding in &mut findings {
        finding.subject = coin.key(&finding.subject);
    }
    findings
}

/// A check of the files says nothing about a node that started with others.
fn withhold_confirmation(finding: &mut Finding) {
    if finding.severity == Severity::Fine {
        finding.is_note = true;
        finding.seen.insert_str(0, "after the restart: ");
    }
}

/// Remote storage is probed as the invoking user, so root can write where the node cannot.
fn drop_contradicted_probes(findings: &mut Vec<Finding>) {
    let problems = findings.iter().filter(|finding| finding.severity == Severity::Problem);
    let sections = problems.filter_map(|finding| finding.subject.strip_suffix(".directory"));
    let sections = Vec::from_iter(sections.map(str::to_owned));
    findings.retain(|it| it.severity != Severity::Fine || !sections.contains(&it.subject));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_that_only_root_can_write_gets_one_verdict() {
        let mut findings = vec![
            Finding::problem("backup.remote.directory", "cannot write to /a".to_owned(), "chown"),
            Finding::fine("backup.remote", "/a is writable"),
            Finding::fine("archive.remote", "/b is writable"),
        ];
        drop_contradicted_probes(&mut findings);
        let subjects = Vec::from_iter(findings.iter().map(|finding| finding.subject.as_str()));
        assert_eq!(subjects, ["backup.remote.directory", "archive.remote"]);
    }
}
