//! `raftpool cluster status` and `raftpool cluster check`

use std::collections::BTreeMap;
use std::fmt::Write;
use std::ops::Range;

use raftpool_alarms::AlarmKind;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health};
use raftpool_api::dto::enums::{DrainPhase, Role};
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_health::{Service, Severity};
use raftpool_server::host::disk::forecast_text;
use raftpool_server::terminal::formatting;
use serde::Serialize;
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::command::help::{terminal_width, wrap};
use crate::contract::{Exit, Report};

const COLUMNS: [&str; 13] = [
    "NODE",
    "ADDRESS",
    "VERSION",
    "COMMANDS",
    "ROLE",
    "TERM",
    "APPLIED",
    "LAG",
    "DIGEST@INDEX",
    "DATABASE",
    "DAEMON",
    "MINERS",
    "SHARES/S",
];

/// Node statuses for each non-default coin, keyed by coin name.
type OtherCoins = BTreeMap<String, Vec<ClusterNode>>;

/// The JSON output of `raftpool cluster status`.
#[derive(Serialize)]
struct StatusJson<'a> {
    #[serde(flatten)]
    status: &'a ClusterStatus,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    coins: OtherCoins,
}

pub(super) async fn status(args: &ConfigArgs) -> anyhow::Result<Report> {
    let client = args.client()?;
    let status = &client.get(paths::CLUSTER).await?;
    let coins = other_coins(&client).await?;
    // A pipe gets each node and each problem on one line.
    let text = node_table(status, terminal_width().unwrap_or(usize::MAX)) + &coin_table(&coins);
    Ok(Report::new(text, StatusJson { status, coins }).with_exit(verdict(status.health)))
}

async fn other_coins(client: &AdminClient) -> anyhow::Result<OtherCoins> {
    // Ignore errors: the node status matters most when the ledger, which lists the coins, is
    // unreadable.
    let coins = client.coins().await.unwrap_or_default();
    let mut others = OtherCoins::new();
    for coin in coins.into_iter().filter(|coin| !coin.is_default) {
        let (name, client) = (coin.name.clone(), client.for_coin(coin));
        others.insert(name, client.get(paths::CLUSTER).await?.nodes);
    }
    Ok(others)
}

/// Formats the coin-specific columns of the node table. Returns an empty string for a pool with one
/// coin.
fn coin_table(coins: &OtherCoins) -> String {
    if coins.is_empty() {
        return String::new();
    }
    let columns = ["COIN", "NODE", "SERVING", "DAEMON", "MINERS", "SHARES/S"];
    let mut rows = vec![columns.map(str::to_owned)];
    for (name, nodes) in coins {
        rows.extend(nodes.iter().map(|node| {
            let [id, .., daemon, miners, shares] = row(node);
            let serving = if node.serving { "yes" } else { "no" };
            [name.clone(), id, serving.to_owned(), daemon, miners, shares]
        }));
    }
    format!("\n{}", formatting::table(&rows))
}

pub(super) async fn check(args: &ConfigArgs) -> anyhow::Result<Report> {
    let status = args.client()?.get(paths::CLUSTER).await?;
    let (mut text, mut blockers) = (String::new(), serde_json::Map::new());
    let mut exit = verdict(status.health);
    for id in status.nodes.iter().map(|node| node.id) {
        let blocker = status.stop_blocker(id);
        text += &match &blocker {
            None => format!("node {id}  can be stopped\n"),
            Some(blocker) => format!("node {id}  must not be stopped: {blocker}\n"),
        };
        if blocker.is_some() && exit == Exit::Success {
            exit = Exit::Failure;
        }
        blockers.insert(id.to_string(), blocker.into());
    }
    let problems = status.problem_lines();
    text.extend(problems.iter().map(|problem| format!("problem: {problem}\n")));
    let json =
        json!({"health": status.health, "problems": problems, "obstacles_to_stopping": blockers});
    Ok(Report::new(text, json).with_exit(exit))
}

fn verdict(health: Health) -> Exit {
    match health {
        Health::Healthy => Exit::Success,
        Health::Degraded => Exit::Failure,
        Health::NoQuorum => Exit::Critical,
    }
}

/// Formats the response of `/admin/v1/cluster` for `width` columns.
fn node_table(status: &ClusterStatus, width: usize) -> String {
    if let Some(waiting) = &status.waiting_for {
        return format!("node {} of cluster {}: {waiting}\n", status.node_id, status.cluster_id);
    }
    let mut rows = vec![COLUMNS.map(str::to_owned)];
    rows.extend(status.nodes.iter().map(row));
    let table = if status.nodes.is_empty() { String::new() } else { split_table(&rows, width) };
    table + &String::from_iter(summary(status).lines().map(|line| wrap("", line, width)))
}

/// Continues the columns that exceed `width` in further tables, which repeat the first column.
fn split_table(rows: &[[String; COLUMNS.len()]], width: usize) -> String {
    let table = |columns: Range<usize>| {
        let part = |row: &[String; COLUMNS.len()]| [&row[..1], &row[columns.clone()]].concat();
        formatting::table(&Vec::from_iter(rows.iter().map(part)))
    };
    let (mut tables, mut start) = (Vec::new(), 1);
    while start < COLUMNS.len() {
        let fits = |end: &usize| table(start..*end).lines().all(|line| line.len() <= width);
        let end = (start + 1..=COLUMNS.len()).rfind(fits).unwrap_or(start + 1);
        tables.push(table(start..end));
        start = end;
    }
    tables.join("\n")
}

fn summary(status: &ClusterStatus) -> String {
    let mut text = String::new();
    let health = match status.health {
        Health::Healthy => "healthy",
        Health::Degraded => "degraded",
        Health::NoQuorum if Service::of(status).is_cut_off => {
            "out of this node's reach (NO QUORUM here: it acknowledges no writes)"
        }
        Health::NoQuorum => "unavailable (NO QUORUM: no writes are acknowledged)",
    };
    let leader = match status.leader_id {
        Some(id) => format!("node {id} is the leader in term {}", status.term),
        None => format!("no leader is known in term {}", status.term),
    };
    // Writing to a string cannot fail.
    let _ = writeln!(
        text,
        "cluster {} is {health}; {leader} (reported by node {}); next available node ID: {}",
        status.cluster_id, status.node_id, status.next_node_id
    );
    if let Some(line) = upgrade_status(status) {
        let _ = writeln!(text, "{line}");
    }
    for node in &status.nodes {
        let health_reports = node.vitals.iter();
        for (disk, left_ms) in
            health_reports.flat_map(|health_reports| health_reports.gauges.disks_full_in_ms())
        {
            let _ = writeln!(text, "node {}: {}", node.id, forecast_text(disk, left_ms));
        }
    }
    for problem in status.problem_lines() {
        let _ = writeln!(text, "problem: {problem}");
    }
    let findings = status.findings.iter();
    for note in
        findings.filter(|finding| finding.severity == Severity::Info || finding.is_retrospective())
    {
        let _ = writeln!(text, "note: {}", note.line());
    }
    text
}

/// Describes the command version in use and the step needed to finalize a newer one. Returns `None`
/// if no upgrade is pending or the versions are unknown.
fn upgrade_status(status: &ClusterStatus) -> Option<String> {
    let finalized = status.finalized_version?;
    let known = status.nodes.iter().filter_map(|node| node.command_version);
    let newest = known.max().filter(|newest| *newest > finalized)?;
    let is_outdated = |node: &&ClusterNode| node.command_version.is_none_or(|known| known < newest);
    let older: Vec<_> = status.nodes.iter().filter(is_outdated).collect();
    let older: Vec<_> = older.iter().map(|node| node.id.to_string()).collect();
    let wait = if older.is_empty() {
        "all nodes support it; run `raftpool cluster finalize` to enable it".to_owned()
    } else {
        format!("node {} must be upgraded first", older.join(", "))
    };
    Some(format!(
        "command version {finalized} is in use; version {newest} is not finalized: {wait}"
    ))
}

fn row(node: &ClusterNode) -> [String; 13] {
    let or_dash = |value: Option<String>| value.unwrap_or_else(|| "-".to_owned());
    let number = |value: Option<u64>| or_dash(value.map(|value| value.to_string()));
    let digest = node.digest.as_ref().zip(node.digest_index);
    let is_served = node.serving || !node.has_reported();
    let is_cut_off = node.fault(AlarmKind::CutOff).is_some();
    let name = if node.is_mining_only && node.role == Role::Learner {
        "mining-only".to_owned()
    } else {
        node.role.to_string()
    };
    let role = match (node.is_voter, is_served) {
        _ if is_cut_off => "cut off".to_owned(),
        _ if node.drain_phase.is_some() => {
            let is_drained = node.drain_phase == Some(DrainPhase::Drained.into());
            let phase = if is_drained { "drained" } else { "draining" };
            format!("{name} ({phase})")
        }
        (_, false) => format!("{name} (waiting)"),
        _ if node.is_mining_only && node.role != Role::Learner => format!("{name} (mining-only)"),
        (false, true) if node.role != Role::Learner => format!("{name} (learner)"),
        _ => name,
    };
    [
        node.id.to_string(),
        node.address.clone(),
        or_dash(node.build()),
        number(node.command_version.map(u64::from)),
        role,
        number(node.term),
        number(node.applied_index),
        number(node.lag),
        or_dash(digest.map(|(digest, index)| format!("{digest}@{index}"))),
        or_dash(node.database_bytes.map(mebibytes)),
        number(node.daemon_height),
        number(node.connections),
        or_dash(node.shares_per_second.clone()),
    ]
}

fn mebibytes(bytes: u64) -> String {
    let tenths = bytes / (1024 * 1024 / 10);
    format!("{}.{} MiB", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status() -> ClusterStatus {
        let node = |id: u64, role: &str, reachable: bool| {
            json!({
                "id": id, "address": format!("node-{id}:5078"), "reachable": reachable,
                "serving": reachable, "version": reachable.then_some("0.1.0"), "role": role,
                "command_version": reachable.then_some(2),
                "is_voter": true, "term": 3, "applied_index": 70, "lag": reachable.then_some(0),
                "is_mining_only": false, "unreachable_ids": [],
                "digest": "ab12", "digest_index": 64, "database_bytes": 1_572_864,
                "daemon_height": 9, "connections": 2, "shares_per_second": "1.500",
                "hashrate": "7", "payout_status": null, "api": null, "errors": [],
            })
        };
        let status = json!({
            "cluster_id": "c1", "node_id": 1, "is_member": true, "waiting_for": null,
            "health": "degraded", "leader_id": 1, "term": 3, "next_node_id": 4,
            "round_trip_max_ms": 100,
            "findings": [{"key": "3/error", "severity": "warning", "node_id": 3, "summary": "gone"}],
            "nodes": [node(1, "leader", true), node(2, "follower", true), node(3, "unreachable", false)],
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn table_shows_all_nodes_and_problems() {
        assert_eq!(
            node_table(&status(), usize::MAX),
            "NODE  ADDRESS      VERSION  COMMANDS  ROLE         TERM  APPLIED  LAG  DIGEST@INDEX  DATABASE  DAEMON  MINERS  SHARES/S\n\
             1     node-1:5078  0.1.0    2         leader       3     70       0    ab12@64       1.5 MiB   9       2       1.500\n\
             2     node-2:5078  0.1.0    2         follower     3     70       0    ab12@64       1.5 MiB   9       2       1.500\n\
             3     node-3:5078  -        -         unreachable  3     70       -    ab12@64       1.5 MiB   9       2       1.500\n\
             cluster c1 is degraded; node 1 is the leader in term 3 (reported by node 1); next available node ID: 4\n\
             problem: node 3: gone\n"
        );
    }

    #[test]
    fn narrow_terminal_gets_every_column_within_its_width() {
        let text = node_table(&status(), 80);
        assert!(text.lines().all(|line| line.len() <= 80), "{text}");
        assert!(COLUMNS.iter().all(|column| text.contains(column)), "{text}");
        assert_eq!(text.matches("NODE").count(), 2, "{text}");
    }

    #[test]
    fn waiting_node_is_not_shown_as_a_cluster_without_quorum() {
        let waiting_for = Some("waiting to be added".into());
        let status = ClusterStatus { waiting_for, health: Health::NoQuorum, ..status() };
        assert_eq!(node_table(&status, usize::MAX), "node 1 of cluster c1: waiting to be added\n");
    }

    #[test]
    fn unfinalized_version_is_reported_with_next_step() {
        let mut status = status();
        status.finalized_version = Some(2);
        assert_eq!(upgrade_status(&status), None);
        status.finalized_version = Some(1);
        let text = node_table(&status, usize::MAX);
        assert!(text.contains("version 2 is not finalized: node 3 must be"), "{text}");
        status.nodes[2].command_version = Some(2);
        let text = node_table(&status, usize::MAX);
        assert!(text.contains("all nodes support it; run `raftpool cluster finalize`"), "{text}");
    }

    #[test]
    fn draining_node_is_marked() {
        let mut status = status();
        status.nodes[0].drain_phase = Some("leaving".into());
        let text = node_table(&status, usize::MAX);
        assert!(text.contains("leader (draining)"), "{text}");
    }

    #[test]
    fn coin_table_is_shown_only_with_multiple_coins() {
        assert_eq!(coin_table(&OtherCoins::new()), "");
        let text = coin_table(&OtherCoins::from([("monero".into(), status().nodes)]));
        let expected = "\nCOIN    NODE  SERVING  DAEMON  MINERS  SHARES/S\n\
                        monero  1     yes      9       2       1.500\n";
        assert!(text.starts_with(expected), "{text}");
    }
}
