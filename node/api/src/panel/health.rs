//! What somebody should look at, from what the nodes say of themselves at one moment.
//!
//! The thresholds are those of `ops/prometheus/raftpool.rules.yml`. What takes a history, such as a
//! falling hashrate or slow disks, only Prometheus can say.

use std::collections::BTreeSet;

use super::runbooks::Alert;
use crate::dto::cluster::{ClusterNode, ClusterStatus, Health};
use crate::dto::node::Daemon;
use crate::dto::panel::{Gauges, HealthFinding, Severity};

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * HOUR_MS;

const LAG_ENTRIES_MAX: u64 = 1_000;
const DAEMONS_APART_HEIGHTS_MAX: u64 = 20;
const TEMPLATE_AGE_MS_MAX: u64 = MINUTE_MS;
const BACKUP_AGE_MS_MAX: u64 = 6 * HOUR_MS;
const BACKUP_COPY_MS_MAX: u64 = 10 * MINUTE_MS;
const CERTIFICATE_LEFT_MS_MIN: u64 = 14 * DAY_MS;
const NOTICE_WAIT_MS_MAX: u64 = 15 * MINUTE_MS;

/// Everything that somebody should look at, worst first.
pub fn findings(
    cluster: &ClusterStatus,
    payouts_paused_reason: Option<&str>,
    now_ms: u64,
) -> Vec<HealthFinding> {
    let mut found = Found::default();
    found.of_cluster(cluster);
    if let Some(reason) = payouts_paused_reason {
        found.add(
            Alert::PayoutsPaused,
            format!("payouts are paused: {reason}"),
        );
    }
    for node in &cluster.nodes {
        found.node_id = Some(node.id);
        found.of_node(node, now_ms);
    }
    found.all.sort_by_key(|finding| finding.severity);
    found.all
}

#[derive(Default)]
struct Found {
    all: Vec<HealthFinding>,
    /// The node that is being looked at.
    node_id: Option<u64>,
}

impl Found {
    fn of_cluster(&mut self, cluster: &ClusterStatus) {
        let nodes = || cluster.nodes.iter();
        let voters = nodes().filter(|node| node.is_voter);
        let (all, there) = (
            voters.clone().count(),
            voters.filter(|node| node.reachable).count(),
        );
        if there <= all / 2 {
            let summary = format!("only {there} of {all} voting nodes answer");
            self.add(Alert::InsufficientMembers, summary);
        } else if cluster.leader_id.is_none() || cluster.health == Health::NoQuorum {
            self.add(Alert::NoLeader, "no node leads with a majority");
        }
        if all == 2 {
            let summary = "with two voters the loss of either stops the pool: add a third";
            self.add_about("two_voters", None, summary.into());
        }
        let digests: BTreeSet<_> = nodes().filter_map(|node| node.digest.as_ref()).collect();
        if digests.len() > 1 {
            self.add(Alert::LedgerDiverged, "the books of the nodes differ");
        }
        let versions: BTreeSet<_> = nodes().filter_map(|node| node.version.as_deref()).collect();
        if versions.len() > 1 {
            let versions = Vec::from_iter(versions).join(", ");
            self.add(
                Alert::MixedVersions,
                format!("nodes run versions {versions}"),
            );
        }
    }

    fn of_node(&mut self, node: &ClusterNode, now_ms: u64) {
        if !node.reachable {
            return self.add(
                Alert::NodeDown,
                format!("it does not answer at {}", node.address),
            );
        }
        if let Some(lag) = node.lag.filter(|lag| *lag > LAG_ENTRIES_MAX) {
            self.add(Alert::FollowerLags, format!("it is {lag} entries behind"));
        }
        if let Some(phase) = &node.drain_phase {
            self.add(
                Alert::DrainedTooLong,
                format!("it is out of service ({phase})"),
            );
        } else if !node.serving {
            self.add_about("not_serving", None, "it does not serve miners".into());
        }
        let Some(vitals) = &node.vitals else {
            // An older program tells its errors in words alone.
            for error in &node.errors {
                self.add_about("error", None, error.clone());
            }
            return;
        };
        for fault in &vitals.faults {
            self.add_about(
                &fault.kind,
                Alert::of_fault(&fault.kind),
                fault.detail.clone(),
            );
        }
        self.of_daemons(&vitals.daemons);
        self.of_process(&vitals.gauges, now_ms);
        self.of_backups(&vitals.gauges, now_ms);
        self.of_certificates(&vitals.gauges, now_ms);
    }

    fn of_daemons(&mut self, daemons: &[Daemon]) {
        for Daemon { name, problem, .. } in daemons.iter().filter(|daemon| !daemon.healthy) {
            let problem = problem.as_deref().unwrap_or("it has not answered yet");
            let summary = format!("daemon {name} is not used: {problem}");
            self.add_about(
                &format!("daemon {name}"),
                Some(Alert::DaemonUnhealthy),
                summary,
            );
        }
        let heights = || daemons.iter().filter_map(|daemon| daemon.height);
        let apart = heights().max().unwrap_or(0) - heights().min().unwrap_or(0);
        if apart > DAEMONS_APART_HEIGHTS_MAX {
            self.add(
                Alert::DaemonsApart,
                format!("its daemons are {apart} heights apart"),
            );
        }
    }

    fn of_process(&mut self, gauges: &Gauges, now_ms: u64) {
        if let Some(age_ms) = gauges
            .template_age_ms
            .filter(|age| *age > TEMPLATE_AGE_MS_MAX)
        {
            let summary = format!("it has had no new template for {} s", age_ms / 1_000);
            self.add(Alert::TemplateStale, summary);
        }
        if gauges
            .stopped_at_ms
            .is_some_and(|at_ms| now_ms.saturating_sub(at_ms) < HOUR_MS)
        {
            self.add(
                Alert::NodeStoppedBefore,
                "its storage or consensus stopped within the last hour",
            );
        }
        if gauges.is_ledger_unreadable {
            self.add(Alert::LedgerUnreadable, "it cannot read its ledger");
        }
        if let Some(wait_ms) = gauges
            .notice_wait_ms
            .filter(|wait| *wait > NOTICE_WAIT_MS_MAX)
        {
            let summary = format!("a notice has been due for {} minutes", wait_ms / MINUTE_MS);
            self.add(Alert::NoticesStuck, summary);
        }
    }

    fn of_backups(&mut self, gauges: &Gauges, now_ms: u64) {
        let Some(at_ms) = gauges.backup_at_ms else {
            if gauges.backup_failures > 0 {
                self.add(Alert::BackupOld, "it has no backup, and making one fails");
            }
            return;
        };
        let age_ms = now_ms.saturating_sub(at_ms);
        if age_ms > BACKUP_AGE_MS_MAX {
            let summary = format!("its newest backup is {} hours old", age_ms / HOUR_MS);
            self.add(Alert::BackupOld, summary);
        }
        // A copy takes its time, unless none has arrived for hours.
        let behind_ms = at_ms.saturating_sub(gauges.backup_copied_at_ms.unwrap_or(0));
        let is_late = age_ms > BACKUP_COPY_MS_MAX || behind_ms > BACKUP_AGE_MS_MAX;
        if gauges.backup_copy_failures > 0 && behind_ms > 0 && is_late {
            self.add(
                Alert::BackupNotCopied,
                "its newest backup was not brought elsewhere",
            );
        }
    }

    fn of_certificates(&mut self, gauges: &Gauges, now_ms: u64) {
        for certificate in &gauges.certificates {
            let purpose = certificate.purpose.as_str();
            let left_ms = certificate.expires_at_ms.saturating_sub(now_ms);
            // Those between nodes are faults, which say why nobody renews them.
            if matches!(purpose, "peer" | "authority") || left_ms >= CERTIFICATE_LEFT_MS_MIN {
                continue;
            }
            let about = format!("{purpose} certificate");
            let summary = match left_ms.div_ceil(DAY_MS) {
                0 => format!("its {about} has expired"),
                1 => format!("its {about} expires within a day"),
                days => format!("its {about} expires within {days} days"),
            };
            self.add_about(&about, Some(Alert::CertificateExpiring), summary);
        }
        if gauges.is_api_certificate_faulty {
            self.add(
                Alert::CertificateFaulty,
                "something is wrong with the certificate of its API",
            );
        }
    }

    fn add(&mut self, alert: Alert, summary: impl Into<String>) {
        self.add_about(alert.name(), Some(alert), summary.into());
    }

    /// What is about the same thing of the same node becomes one finding.
    fn add_about(&mut self, about: &str, alert: Option<Alert>, summary: String) {
        let key = match self.node_id {
            Some(node_id) => format!("{node_id}/{about}"),
            None => about.to_owned(),
        };
        match self.all.iter_mut().find(|finding| finding.key == key) {
            Some(same) => same.summary = format!("{}; {summary}", same.summary),
            None => self.all.push(HealthFinding {
                key,
                severity: alert.map_or(Severity::Warning, Alert::severity),
                node_id: self.node_id,
                summary,
                runbook: alert.map(|alert| alert.name().into()),
            }),
        }
    }
}
