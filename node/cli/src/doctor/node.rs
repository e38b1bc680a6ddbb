//! Checks the status that a running node reports for itself, its cluster and its payouts.

use raftpool_alarms::{AlarmKind, Alert, Check};
use raftpool_api::cluster::miner_addresses::public_name_problems;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health};
use raftpool_api::status::types::Status;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, is_invalid_response, is_not_running};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_health::{HealthFinding, Severity, causes};
use raftpool_server::finding::{self, Finding, error_chain};
use raftpool_server::host::disk::forecast_text;

/// A node holds its load to three quarters of its capacity for as long as it can raise difficulties.
const VERIFICATION_PERCENT_MAX: u64 = 90;

/// The result of examining the local node.
pub(super) struct NodeDiagnosis {
    pub(super) is_running: bool,
    pub(super) findings: Vec<Finding>,
}

/// `chains` has the results of checking this host's daemons directly, which are not repeated.
/// The `finished` coins' payouts are not checked.
pub(super) async fn examine(
    client: &AdminClient,
    finished: &[String],
    chains: &mut [Finding],
) -> NodeDiagnosis {
    // If the coin list is unreadable, the status is too, and that is reported below.
    let coins = client.coins().await.unwrap_or_else(|_| vec![client.coin().clone()]);
    let mut findings = match client.get(paths::CLUSTER).await {
        Ok(status) => {
            let mut causes = causes(&status);
            // This host's wallet is checked directly.
            causes.retain(|it| !it.is(Check::WalletCheck) || it.node_id != Some(status.node_id));
            // So is its pending restart.
            causes.retain(|it| !it.is(Check::RestartPending) || it.node_id != Some(status.node_id));
            for coin in &coins {
                omit_diagnosed_daemons(&mut causes, status.node_id, coin, chains);
                withdraw_contradicted_verdicts(&causes, status.node_id, coin, chains);
            }
            cluster_findings(&status, &causes, &coins)
        }
        Err(error) if is_not_running(&error) => {
            let message = "not running; checking the host instead";
            return NodeDiagnosis {
                is_running: false,
                findings: vec![Finding::note("node", message)],
            };
        }
        Err(error) if is_invalid_response(&error) => {
            let advice = "use the same raftpool version as the running node";
            vec![Finding::problem("cluster", error_chain(error), advice)]
        }
        Err(error) => {
            let advice =
                "run this command as the node's user; if the node is unresponsive, check its log";
            return NodeDiagnosis {
                is_running: true,
                findings: vec![Finding::problem("node", error_chain(error), advice)],
            };
        }
    };
    for coin in coins.into_iter().filter(|coin| !finished.contains(&coin.name)) {
        let client = client.for_coin(coin);
        let coin = client.coin();
        if let Ok(status) = client.get(paths::CLUSTER).await {
            let own = status.nodes.iter().find(|node| node.id == status.node_id);
            findings.extend(own.and_then(|node| capacity_finding(node, coin)));
        }
        match client.get(paths::STATUS).await {
            Ok(At { value: status, .. }) => findings.extend(payout_progress(&status, coin)),
            Err(error) => {
                let advice = "check the node's log: it cannot read its ledger";
                let subject = coin.key("payouts");
                findings.push(Finding::problem(&subject, error_chain(error), advice));
            }
        }
        if let Ok(At { value: accounts, .. }) = client.get(paths::ACCOUNTS).await {
            // The cluster's findings judge these.
            let details = accounts.differences.into_iter().map(|difference| difference.detail);
            findings.extend(details.map(|detail| Finding::note(&coin.key("audit"), detail)));
        }
    }
    // An unreadable ledger is reported above.
    if let Ok(At { value: archive, .. }) = client.get(paths::ARCHIVE).await {
        let warning = |notice| Finding::warning("history", notice, "see `raftpool help archive`");
        findings.extend(archive.notices.into_iter().map(warning));
    }
    NodeDiagnosis { is_running: true, findings }
}

/// Removes a node's findings about a coin's daemons, unless it rejects more daemons than the direct
/// check does.
fn omit_diagnosed_daemons(
    causes: &mut Vec<HealthFinding>,
    node_id: u64,
    coin: &PoolCoin,
    chains: &[Finding],
) {
    let is_reported = |cause: &HealthFinding| {
        cause.node_id == Some(node_id)
            && cause.alert() == Some(Alert::DaemonUnhealthy)
            && cause.coin.as_ref().is_none_or(|name| *name == coin.name)
    };
    let problems = chains.iter().filter(|it| it.severity == finding::Severity::Problem);
    let diagnosed = problems.filter(|it| it.subject == coin.key("daemon")).count();
    if causes.iter().filter(|cause| is_reported(cause)).count() <= diagnosed {
        causes.retain(|cause| !is_reported(cause));
    }
}

/// The direct check cannot compare a daemon with those of other nodes, so its "fine" becomes a note if
/// the node knows better.
fn withdraw_contradicted_verdicts(
    causes: &[HealthFinding],
    node_id: u64,
    coin: &PoolCoin,
    chains: &mut [Finding],
) {
    let is_contradicted = causes.iter().any(|cause| {
        cause.node_id == Some(node_id)
            && matches!(cause.alert(), Some(Alert::DaemonUnhealthy | Alert::DaemonsApart))
            && cause.coin.as_ref().is_none_or(|name| *name == coin.name)
    });
    for checked in chains.iter_mut().filter(|it| it.subject == coin.key("daemon")) {
        checked.is_note |= is_contradicted && checked.severity == finding::Severity::Fine;
    }
}

fn cluster_findings(
    status: &ClusterStatus,
    causes: &[HealthFinding],
    coins: &[PoolCoin],
) -> Vec<Finding> {
    if !status.is_member {
        let message = status.waiting_for.clone();
        let message = message.unwrap_or_else(|| "the node is not a member of a cluster".into());
        let advice = "see `raftpool help clusters`";
        return vec![Finding::warning("cluster", message, advice)];
    }
    let mut findings: Vec<_> =
        causes.iter().map(|it| convert_finding(it, status.node_id, coins)).collect();
    findings.extend(disk_findings(status));
    if status.health == Health::Healthy && !causes.iter().any(HealthFinding::is_retrospective) {
        let message = match status.nodes.len() {
            1 => "1 node, healthy".to_owned(),
            nodes => format!("{nodes} nodes, all healthy"),
        };
        findings.push(Finding::fine("cluster", message));
    }
    findings.extend(latency_finding(status));
    findings.extend(public_name_finding(status));
    findings
}

/// `node` is this node, as described in the coin's status.
fn capacity_finding(node: &ClusterNode, coin: &PoolCoin) -> Option<Finding> {
    let gauges = &node.vitals.as_ref()?.gauges;
    let percent = gauges.verification_percent?;
    let message = format!(
        "{percent} % of capacity ({} shares per second) in use; {} accepted per second, with a \
         target of one every {:.1} s per worker",
        gauges.verification_capacity?,
        node.shares_per_second.as_ref()?,
        gauges.share_interval_ms? as f64 / 1_000.0
    );
    let subject = coin.key("verification");
    Some(if percent > VERIFICATION_PERCENT_MAX {
        Finding::warning(&subject, message, "see `raftpool help VerificationSlow`")
    } else {
        Finding::fine(&subject, message)
    })
}

/// Lists the disk forecasts. A forecast that is too short also appears among the cluster's
/// findings.
fn disk_findings(status: &ClusterStatus) -> Vec<Finding> {
    let own = status.nodes.iter().filter(|node| node.id == status.node_id);
    let reports = own.filter_map(|node| node.vitals.as_ref());
    let forecasts = reports.flat_map(|reports| reports.gauges.disks_full_in_ms());
    let texts = forecasts.map(|(disk, left_ms)| forecast_text(disk, left_ms));
    texts.map(|text| Finding::note("disk forecast", text)).collect()
}

/// Presents a finding of the health model. Some are graver here than in `status`, because `doctor`
/// passes only a node that is ready for real funds and has nothing waiting for its operator.
fn convert_finding(finding: &HealthFinding, own_id: u64, coins: &[PoolCoin]) -> Finding {
    let coin = coins.iter().find(|coin| finding.coin.as_ref() == Some(&coin.name));
    let key = |name: &str| coin.map_or_else(|| name.to_owned(), |coin| coin.key(name));
    let line = finding.line();
    let advice = match &finding.runbook {
        Some(runbook) => format!("see `raftpool help {runbook}`"),
        None if finding.is(Check::NoChannel) || finding.is(Check::RestartPending) => {
            finding.next_step()
        }
        None => "run `raftpool cluster status` to see every node".to_owned(),
    };
    match (finding.severity, finding.kind(), finding.alert()) {
        (Severity::Critical, ..) => Finding::problem("cluster", line, &advice),
        (_, Some(AlarmKind::SingleDisk), _) => Finding::problem("backup", line, &advice),
        (_, Some(AlarmKind::AccountsKey), _) if finding.node_id == Some(own_id) => {
            Finding::problem("accounts", &finding.summary, &advice)
        }
        (_, Some(AlarmKind::StrayBlocks), _) => Finding::warning(&key("blocks"), line, &advice),
        (.., Some(Alert::PayoutsPaused | Alert::ApprovalWanted)) => {
            Finding::warning(&key("payouts"), line, &advice)
        }
        (Severity::Warning, ..) => Finding::warning("cluster", line, &advice),
        (Severity::Info, ..) => Finding::note("status", format!("{line}; {advice}")),
    }
}

fn public_name_finding(status: &ClusterStatus) -> Option<Finding> {
    let problems = public_name_problems(status);
    let advice = "set `miner_host` in [public] to each node's own name and restart it, so that the \
                  site can offer it to miners as a backup";
    (!problems.is_empty())
        .then(|| Finding::warning("public.miner_host", problems.join("; "), advice))
}

/// Lists the round-trip times to the other nodes. A link that is too slow is among the cluster's
/// findings.
fn latency_finding(status: &ClusterStatus) -> Option<Finding> {
    let describe =
        |node: &ClusterNode| Some(format!("node {}: {} ms", node.id, node.round_trip_ms?));
    let times = Vec::from_iter(status.nodes.iter().filter_map(describe)).join(", ");
    (!times.is_empty()).then(|| Finding::note("latency", format!("round-trip time to {times}")))
}

/// Shows the progress of open payouts before any alarm is raised.
fn payout_progress(status: &Status, coin: &PoolCoin) -> Option<Finding> {
    let step = status.payout_step.as_ref()?;
    let ids = Vec::from_iter(status.open_payouts.iter().map(|it| it.payout.summary.id.to_string()));
    let message = match ids.as_slice() {
        [] => return None,
        [id] => format!("payout {id}: {step}"),
        _ => format!("payouts {} are open; latest step: {step}", ids.join(", ")),
    };
    Some(Finding::note(&coin.key("payouts"), message))
}

#[cfg(test)]
mod tests {
    use raftpool_health::{Gauges, NodeHealth};
    use serde_json::json;

    use super::*;

    #[test]
    fn saturated_verifier_is_not_fine() {
        for (percent, expected) in [(75, finding::Severity::Fine), (99, finding::Severity::Warning)]
        {
            let gauges = Gauges {
                verification_percent: Some(percent),
                verification_capacity: Some(200),
                share_interval_ms: Some(5_000),
                ..Gauges::default()
            };
            let vitals = NodeHealth { gauges, ..NodeHealth::default() };
            let node = json!({
                "id": 1, "address": "", "reachable": true, "serving": true, "role": "leader",
                "is_voter": true, "errors": [], "shares_per_second": "12.000", "vitals": vitals,
                "is_mining_only": false, "unreachable_ids": [],
            });
            let node = serde_json::from_value(node).unwrap();
            let found = capacity_finding(&node, &PoolCoin::default()).unwrap();
            assert_eq!(found.severity, expected);
            assert!(found.seen.contains("12.000 accepted per second"), "{found:?}");
        }
    }

    #[test]
    fn daemon_is_not_fine_while_its_node_reports_it() {
        let cause = json!({
            "key": "1/daemon_behind", "severity": "warning", "node_id": 1, "summary": "",
            "runbook": "DaemonsApart",
        });
        let causes = [serde_json::from_value(cause).unwrap()];
        for (node_id, expected) in [(1, [true, false]), (2, [false, false])] {
            let mut chains = [Finding::fine("daemon", ""), Finding::fine("wallet", "")];
            withdraw_contradicted_verdicts(&causes, node_id, &PoolCoin::default(), &mut chains);
            assert_eq!(chains.map(|finding| finding.is_note), expected);
        }
    }

    #[test]
    fn payout_that_waits_for_an_operator_is_a_warning_about_its_coin() {
        let coins = [PoolCoin::default(), PoolCoin::sample()];
        for alert in [Alert::PayoutsPaused, Alert::ApprovalWanted] {
            let cause = HealthFinding::new(alert, None, "");
            let cause = HealthFinding { coin: Some(coins[1].name.clone()), ..cause };
            let found = convert_finding(&cause, 1, &coins);
            assert_eq!(found.subject, "coins.monero.payouts");
            assert_eq!(found.severity, finding::Severity::Warning);
        }
    }
}
