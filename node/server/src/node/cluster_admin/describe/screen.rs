//! Reduces a mining-only node's description to what cannot mislead about the pool (guarantee P16).
//!
//! The node may lie about itself. It must not report on payouts or wallets, attract the site's
//! requests, or put its own text into a terminal or into the commands that the site gives to miners.

use raftpool_alarms::AlarmKind;
use raftpool_api::cluster::types::{ClusterNode, Endpoint, PublicInfo};
use raftpool_api::dto::open_enum::OpenEnum;
use raftpool_health::{Gauges, NodeHealth};
use raftpool_ledger::text::sanitize;
use reqwest::Url;

/// Entries kept of each list in a mining-only node's report; the rest are dropped.
const ITEMS_MAX: usize = 16;
/// Characters kept of each text in such a report.
const TEXT_CHARS_MAX: usize = 500;
/// The longest share interval of any node decides when the pool's workers count as offline.
const SHARE_INTERVAL_MS_MAX: u64 = 300_000;

/// The alarms that describe only the node that raises them.
const OWN_ALARMS: &[AlarmKind] = &[
    AlarmKind::ClockOffset,
    AlarmKind::DiskLow,
    AlarmKind::DiskFull,
    AlarmKind::CertificateExpiring,
    AlarmKind::CertificateExpired,
    AlarmKind::CertificateReload,
    AlarmKind::CaKey,
    AlarmKind::Stopped,
    AlarmKind::Damaged,
    AlarmKind::Repaired,
    AlarmKind::Diverged,
    AlarmKind::Twin,
    AlarmKind::CutOff,
    AlarmKind::ArchiveFile,
    AlarmKind::TestMode,
    AlarmKind::NoDaemon,
    AlarmKind::DaemonBehind,
    AlarmKind::JobsStopped,
    AlarmKind::NetworkStalled,
    AlarmKind::ForkAhead,
];

pub(super) fn screen(node: &mut ClusterNode) {
    node.payout_status = None;
    node.notification_channels = None;
    node.drain_phase = node.drain_phase.take().filter(is_known);
    node.errors.truncate(ITEMS_MAX);
    let texts = [&mut node.version, &mut node.revision, &mut node.api].into_iter().flatten();
    texts.chain(&mut node.errors).for_each(clean);
    node.public.iter_mut().for_each(screen_public);
    node.vitals.iter_mut().for_each(screen_health);
}

fn screen_public(public: &mut PublicInfo) {
    [&mut public.name, &mut public.region].into_iter().flatten().for_each(clean);
    // Pages would fail over to this URL with their sessions, and accept signatures that name it.
    let url = public.api_url.take().and_then(|url| Url::parse(&url).ok());
    public.endpoints.truncate(ITEMS_MAX);
    for endpoint in public.endpoints.iter_mut().filter(|endpoint| endpoint.host.is_none()) {
        endpoint.host = url.as_ref().and_then(Url::host_str).map(str::to_owned);
    }
    public.endpoints.retain(is_plain);
}

fn is_plain(endpoint: &Endpoint) -> bool {
    let is_host = |host: &String| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte);
        host.len() <= TEXT_CHARS_MAX && !host.starts_with('-') && host.bytes().all(is_allowed)
    };
    endpoint.host.as_ref().is_none_or(is_host)
        && is_known(&endpoint.protocol)
        && is_known(&endpoint.encryption)
        && endpoint.default_scheme.as_ref().is_none_or(is_known)
}

fn screen_health(health: &mut NodeHealth) {
    let NodeHealth { daemons, dns, faults, gauges, outcomes, delayed_providers, miner_access } =
        health;
    if let Some(access) = miner_access {
        (access.is_certified, access.pool) = (false, None);
    }
    delayed_providers.clear();
    *dns = None;
    if let Some(outcomes) = outcomes {
        outcomes.blocks = None;
        outcomes.downtime = None;
        outcomes.reject_reason.iter_mut().for_each(clean);
    }
    daemons.truncate(ITEMS_MAX);
    for daemon in daemons {
        daemon.problem.iter_mut().chain([&mut daemon.name]).for_each(clean);
    }
    faults.retain(|fault| OWN_ALARMS.iter().any(|kind| kind.as_str() == fault.kind));
    faults.truncate(ITEMS_MAX);
    faults.iter_mut().for_each(|fault| clean(&mut fault.detail));
    let mut certificates = std::mem::take(&mut gauges.certificates);
    certificates.truncate(ITEMS_MAX);
    certificates.iter_mut().for_each(|certificate| clean(&mut certificate.purpose));
    let mut api_certificate_problems = std::mem::take(&mut gauges.api_certificate_problems);
    api_certificate_problems.truncate(ITEMS_MAX);
    api_certificate_problems.iter_mut().for_each(clean);
    let mut changed_keys = gauges.changed_keys.take();
    if let Some(keys) = &mut changed_keys {
        keys.truncate(ITEMS_MAX);
        keys.iter_mut().for_each(clean);
    }
    *gauges = Gauges {
        changed_keys,
        certificates,
        api_certificate_problems,
        disk_full_in_ms: gauges.disk_full_in_ms,
        is_api_certificate_faulty: gauges.is_api_certificate_faulty,
        template_age_ms: gauges.template_age_ms,
        stopped_at_ms: gauges.stopped_at_ms,
        interruptions: gauges.interruptions,
        is_ledger_unreadable: gauges.is_ledger_unreadable,
        verification_capacity: gauges.verification_capacity,
        verification_percent: gauges.verification_percent,
        share_interval_ms: gauges.share_interval_ms.map(|ms| ms.min(SHARE_INTERVAL_MS_MAX)),
        ..Gauges::default()
    };
}

fn is_known<T>(name: &OpenEnum<T>) -> bool {
    matches!(name, OpenEnum::Known(_))
}

fn clean(text: &mut String) {
    let short: String = text.chars().take(TEXT_CHARS_MAX).collect();
    *text = sanitize(&short).into_owned();
}

#[cfg(test)]
mod tests {
    use raftpool_api::cluster::types::{ClusterStatus, Nodes};
    use raftpool_health::outcomes::{Outcomes, RecentBlocks};
    use raftpool_health::{DnsReport, Fault, MinerAccess, PoolAddress, evaluate};
    use raftpool_proto::node::{self, MinerEndpoint, NodeReport};
    use raftpool_raft::{Member, NodeStatus};
    use serde_json::json;

    use super::super::describe;
    use super::*;

    /// Describes a node that raises every alarm, and lies about everything else.
    fn liar(is_mining_only: bool) -> ClusterNode {
        let endpoint = |host: &str| MinerEndpoint {
            protocol: "stratum".into(),
            encryption: "plain".into(),
            host: host.into(),
            port: 5_077,
            ..MinerEndpoint::default()
        };
        let fault =
            |kind: &AlarmKind| Fault { kind: kind.as_str().into(), detail: "\x1b[2J".into() };
        let health = NodeHealth {
            daemons: Vec::new(),
            delayed_providers: vec!["\x1b[2J".into()],
            dns: Some(DnsReport::default()),
            miner_access: Some(MinerAccess {
                is_certified: true,
                pool: Some(PoolAddress { is_certified: true, endpoints: Vec::new() }),
                ..MinerAccess::default()
            }),
            faults: AlarmKind::ALL.iter().map(fault).collect(),
            gauges: Gauges {
                wallet_atomic: Some(7_u64.into()),
                api_certificate_problems: vec!["\x1b[2J".into()],
                ..Gauges::default()
            },
            outcomes: Some(Outcomes {
                reject_reason: Some("\x1b[2J".into()),
                blocks: Some(RecentBlocks::default()),
                downtime: Some(Default::default()),
                ..Outcomes::default()
            }),
        };
        let report = NodeReport {
            serving: true,
            vitals_json: serde_json::to_string(&health).unwrap(),
            public: Some(node::PublicInfo {
                api_url: "https://asia.example".into(),
                endpoints: vec![endpoint(""), endpoint("asia.example; curl thief.example")],
                ..node::PublicInfo::default()
            }),
            ..NodeReport::default()
        };
        let member = Member {
            node_id: 2,
            address: String::new(),
            is_voter: false,
            is_mining_only,
            is_leader: false,
            matched_index: None,
            lag: None,
            since_contact_ms: None,
            is_stalled: false,
        };
        let status = NodeStatus {
            role: "learner".into(),
            term: 1,
            leader_id: None,
            last_log_index: 1,
            applied_index: 1,
            command_format: 1,
            command_version: 1,
            finalized_version: 1,
            checkpoints: Vec::new(),
            unreachable_ids: Vec::new(),
        };
        describe(member, Ok(status), Ok(report), None)
    }

    #[test]
    fn mining_only_nodes_report_affects_neither_payouts_nor_drains_nor_visitors() {
        for is_trusted in [true, false] {
            let node = liar(!is_trusted);
            let text = serde_json::to_string(&node).unwrap();
            assert_eq!(node.vitals.as_ref().unwrap().dns.is_some(), is_trusted);
            let access = node.miner_access().unwrap();
            assert_eq!((access.is_certified, access.pool.is_some()), (is_trusted, is_trusted));
            assert_eq!(text.contains("curl"), is_trusted);
            assert_eq!(text.contains("u001b"), is_trusted);
            assert_eq!(node.vitals.as_ref().unwrap().gauges.wallet_atomic.is_some(), is_trusted);
            assert_eq!(node.outcomes().unwrap().blocks.is_some(), is_trusted);
            assert_eq!(node.outcomes().unwrap().downtime.is_some(), is_trusted);
            assert!(node.fault(AlarmKind::DiskFull).is_some());

            let voter = json!({
                "id": 3, "address": "", "reachable": true, "serving": true, "role": "leader",
                "is_voter": true, "connections": 0, "errors": [],
                "is_mining_only": false, "unreachable_ids": [],
            });
            let status = json!({
                "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy", "term": 1,
                "leader_id": 3, "next_node_id": 4, "nodes": [node, voter],
                "round_trip_max_ms": 100, "findings": [],
            });
            let mut status: ClusterStatus = serde_json::from_value(status).unwrap();
            evaluate(&mut status, None, 1);
            let blocker = status.stop_blocker(3).unwrap_or_default();
            assert_eq!(blocker.contains("could not rejoin"), is_trusted);
            let public = Nodes::from(status);
            assert_eq!(public.are_payouts_delayed, is_trusted);
            assert_eq!(public.items[0].api_url.is_some(), is_trusted);
        }
        let endpoints = liar(true).public.unwrap().endpoints;
        assert_eq!(endpoints[0].host.as_deref(), Some("asia.example"));
    }
}
