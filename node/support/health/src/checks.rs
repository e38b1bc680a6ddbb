//! Derives one coin's findings from the reports of all nodes.
//!
//! The thresholds match `ops/prometheus/raftpool.rules.yml`. Slow disks, slow commits and API
//! errors are detected only by Prometheus.

use std::collections::BTreeSet;

use raftpool_alarms::{
    AlarmKind, Alert, Check, Effect, LAG_ENTRIES_MAX, Subject, TEMPLATE_AGE_MS_MAX,
};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_dto::enums::Role;
use raftpool_ledger::text::{duration, pluralize};

use crate::closure::abandonment;
use crate::losses::outcome_findings;
use crate::{Certificate, ClusterNode, ClusterStatus, Daemon, Gauges, Health, HealthFinding};

/// Wide, because the reports have different ages. For a coin with slow blocks, each node raises
/// [`AlarmKind::DaemonBehind`] much earlier.
const DAEMONS_APART_HEIGHTS_MAX: u64 = 20;
/// The age up to which a backup counts as recent.
pub const BACKUP_AGE_MS_MAX: u64 = 6 * HOUR_MS;
const BACKUP_COPY_MS_MAX: u64 = 10 * MINUTE_MS;
const DISK_LEFT_MS_MIN: u64 = 14 * DAY_MS;
const NOTIFICATION_WAIT_MS_MAX: u64 = 15 * MINUTE_MS;

/// Sets a status's findings and derives its health and problems from them.
pub fn evaluate(cluster: &mut ClusterStatus, payouts_paused_reason: Option<&str>, now_ms: u64) {
    cluster.findings = findings(cluster, payouts_paused_reason, now_ms);
    derive_health(cluster);
}

/// Replaces the pause in an evaluated status with a newer reading of the ledger.
pub fn update_pause(cluster: &mut ClusterStatus, payouts_paused_reason: Option<&str>) {
    cluster.findings.retain(|finding| finding.alert() != Some(Alert::PayoutsPaused));
    let pause = payouts_paused_reason.map(pause_finding).filter(|it| !cluster.excuses(it));
    cluster.findings.extend(pause);
    derive_health(cluster);
}

/// Marks the pause in an evaluated status as that of a restored ledger, which resuming cannot end.
pub fn mark_recovery(cluster: &mut ClusterStatus) {
    let is_pause = |finding: &&mut HealthFinding| finding.alert() == Some(Alert::PayoutsPaused);
    if let Some(pause) = cluster.findings.iter_mut().find(is_pause) {
        let summary =
            "payouts are paused: the ledger was restored, and awaits `raftpool payout recover`";
        *pause = HealthFinding::new(Check::AwaitsRecovery, None, summary);
    }
}

/// Sorts a status's findings, and derives its health and problems from them.
pub(crate) fn derive_health(cluster: &mut ClusterStatus) {
    cluster.findings.sort_by_key(|finding| finding.severity);
    cluster.problems = cluster.problem_lines();
    cluster.health = if has_effect(cluster, Effect::StopsCluster) {
        Health::NoQuorum
    } else if cluster.problems.is_empty() {
        Health::Healthy
    } else {
        Health::Degraded
    };
}

/// Returns the part of the health that concerns connections and shares.
pub fn public_health(cluster: &ClusterStatus, is_unavailable: bool) -> Health {
    let are_all_serving = cluster.nodes.iter().all(|node| node.serving);
    let is_service_intact = are_all_serving && !has_effect(cluster, Effect::DegradesService);
    match cluster.health {
        Health::Healthy | Health::Degraded if is_unavailable => Health::Degraded,
        Health::Degraded if is_service_intact => Health::Healthy,
        health => health,
    }
}

fn has_effect(cluster: &ClusterStatus, effect: Effect) -> bool {
    cluster.findings.iter().any(|finding| finding.effect() == effect)
}

/// Returns all findings, most severe first.
pub fn findings(
    cluster: &ClusterStatus,
    payouts_paused_reason: Option<&str>,
    now_ms: u64,
) -> Vec<HealthFinding> {
    let mut found = FindingCollector::default();
    found.check_cluster(cluster);
    let reports = cluster.trusted_nodes().filter_map(|node| node.vitals.as_ref());
    let daemons = reports.flat_map(|report| &report.daemons);
    found.daemon_height_max = daemons.filter_map(|daemon| daemon.height).max().unwrap_or(0);
    found.check_price(cluster);
    found.all.extend(payouts_paused_reason.map(pause_finding));
    for node in &cluster.nodes {
        found.node_id = Some(node.id);
        found.check_node(node, now_ms);
        found.check_dns(cluster, node.id);
    }
    if let Some(host) = cluster.faulty_host() {
        found.blame(cluster, host);
    }
    found.all.extend(outcome_findings(cluster));
    found.all.extend(abandonment(cluster));
    found.all.sort_by_key(|finding| finding.severity);
    found.all
}

/// Describes the restart that changed keys or files await, if there are any.
pub fn restart_summary(changed: &[String]) -> Option<String> {
    (!changed.is_empty()).then(|| {
        format!("a restart is pending; changed, but not in effect: {}", changed.join(", "))
    })
}

fn pause_finding(reason: &str) -> HealthFinding {
    HealthFinding::new(Alert::PayoutsPaused, None, format!("payouts are paused: {reason}"))
}

/// Shortens an error chain by removing the causes that repeat the node's address, and the OS error
/// number. The node's status keeps the full text.
fn brief_cause(chain: &str, address: &str) -> String {
    let mut links = Vec::from_iter(chain.split(": "));
    let root = links.pop().unwrap_or_default();
    links.retain(|link| !link.contains(address));
    links.push(root.split(" (os error ").next().unwrap_or(root));
    links.join(": ")
}

#[derive(Default)]
struct FindingCollector {
    all: Vec<HealthFinding>,
    /// The node that is being checked.
    node_id: Option<u64>,
    /// The greatest height among the daemons of all trusted nodes.
    daemon_height_max: u64,
}

impl FindingCollector {
    fn check_cluster(&mut self, cluster: &ClusterStatus) {
        let nodes = || cluster.nodes.iter();
        let voters = nodes().filter(|node| node.is_voter);
        let all = voters.clone().count();
        let reachable = voters.filter(|node| node.reachable);
        let is_replicating = |node: &ClusterNode| node.fault(AlarmKind::NotReplicating).is_none();
        let leads = |node: &ClusterNode| {
            if node.reachable { node.role == Role::Leader } else { cluster.is_running(node) }
        };
        if !cluster.is_member {
            self.add(Alert::InsufficientMembers, "this node is waiting to be added to a cluster");
        } else if !cluster.has_running_quorum(|_| true) {
            let reachable = reachable.count();
            let summary = format!(
                "only {reachable} of {all} voters are reachable from this node: its network has \
                 failed, or the others are down"
            );
            self.add(Alert::InsufficientMembers, summary);
        } else if !cluster.has_running_quorum(is_replicating) {
            let replicating = reachable.filter(|node| is_replicating(node)).count();
            let summary = format!("only {replicating} of {all} voters are replicating the log");
            self.add(Alert::InsufficientMembers, summary);
        } else if !cluster.leader().is_some_and(leads) {
            self.add(Alert::NoLeader, "no leader is known");
        }
        if let Some(links) = cluster.missing_links(|from, to| from.is_voter || to.is_voter) {
            let summary = format!(
                "{links}; open the peer port between them, and keep their round trip within {} ms",
                cluster.round_trip_max_ms
            );
            self.add(Check::Links, summary);
        }
        let needed = Vec::from_iter(cluster.voters_needed_by_change().iter().map(u64::to_string));
        if !needed.is_empty() {
            let summary = format!(
                "a membership change is unfinished, so the pool stops if node {} fails; if this \
                 lasts, repeat the command that began the change",
                needed.join(" or ")
            );
            self.add(Check::UnfinishedChange, summary);
        }
        if all == 2 {
            let summary = "a cluster with two voters stops if either one fails; add a third voter";
            self.add(Check::TwoVoters, summary);
        }
        if all == 1 && cluster.trusted_nodes().count() >= 3 {
            let summary = "only one node votes, so the pool stops if that node fails; make two \
                           learners voters with `raftpool cluster promote`";
            self.add(Check::Learners, summary);
        }
        let digests: BTreeSet<_> = nodes().filter_map(|node| node.digest.as_ref()).collect();
        if digests.len() > 1 {
            self.add(Alert::LedgerDiverged, "the ledgers of the nodes have diverged");
        }
        let versions: BTreeSet<_> = nodes().filter_map(|node| node.build()).collect();
        if versions.len() > 1 {
            let versions = Vec::from_iter(versions).join(", ");
            self.add(
                Alert::MixedVersions,
                format!("nodes are running different versions: {versions}"),
            );
        }
    }

    /// Names the host whose network is at fault, in place of the findings that accuse the others.
    fn blame(&mut self, cluster: &ClusterStatus, host: &ClusterNode) {
        self.all.retain(|finding| match finding.node_id.and_then(|id| cluster.node(id)) {
            None => !finding.is(Check::Links),
            Some(node) if node.id == host.id => node.has_reported() || finding.alert().is_some(),
            Some(node) => {
                let is_hidden =
                    host.id == cluster.node_id && cluster.is_running(node) && !node.has_reported();
                !is_hidden && finding.kind() != Some(AlarmKind::NotReplicating)
            }
        });
        let symptoms = cluster.missing_links(|from, to| from.id == host.id || to.id == host.id);
        let symptoms = symptoms.as_deref().unwrap_or("small messages arrive, but others do not");
        self.node_id = Some(host.id);
        self.add(Alert::LinkFaulty, format!("its links to several nodes fail: {symptoms}"));
    }

    /// Adds one finding for the whole pool, preferably from the leader, which knows the state of
    /// the price sources.
    fn check_price(&mut self, cluster: &ClusterStatus) {
        let nodes = cluster.nodes.iter();
        let reports = nodes.filter_map(|node| Some((node.id, node.fault(AlarmKind::NoPrice)?)));
        if let Some((_, fault)) = reports.min_by_key(|(id, _)| Some(*id) != cluster.leader_id) {
            self.add(Alert::PriceUnavailable, fault.detail.clone());
        }
    }

    fn check_node(&mut self, node: &ClusterNode, now_ms: u64) {
        if !node.reachable {
            let causes = node.errors.iter().map(|it| brief_cause(it, &node.address));
            let causes: String = causes.map(|cause| format!(": {cause}")).collect();
            let summary = format!("unreachable at {}{causes}", node.address);
            return self.add(Alert::NodeDown, summary);
        }
        if let Some(lag) = node.lag.filter(|lag| *lag > LAG_ENTRIES_MAX) {
            self.add(Alert::FollowerLags, format!("{lag} log entries behind"));
        }
        // This fault has its own finding, which already explains why the node is not serving.
        let has_stopped_jobs = node.fault(AlarmKind::JobsStopped).is_some();
        if let Some(phase) = &node.drain_phase {
            self.add(Alert::DrainedTooLong, format!("out of service ({phase})"));
        } else if node.has_reported() && !node.serving && !has_stopped_jobs {
            let cause = node.errors.first().filter(|_| node.vitals.is_some());
            let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
            let summary = format!("not serving miners{cause}");
            self.add(Check::NotServing, summary);
        }
        let Some(report) = &node.vitals else {
            // The errors say why the report is missing.
            for error in &node.errors {
                self.add(Check::Error, error.clone());
            }
            return;
        };
        for fault in report.faults.iter().filter(|it| it.kind != AlarmKind::NoPrice.as_str()) {
            self.add_named(Subject::of_alarm(&fault.kind), &fault.kind, fault.detail.clone());
        }
        self.check_daemons(&report.daemons);
        if node.fault(AlarmKind::DaemonBehind).is_none() {
            self.check_heights(&report.daemons);
        }
        self.check_process(&report.gauges, now_ms);
        self.check_backups(&report.gauges, node.fault(AlarmKind::BackupUpload).is_some(), now_ms);
        self.check_disks(&report.gauges);
        self.check_certificates(&report.gauges, now_ms);
    }

    fn check_daemons(&mut self, daemons: &[Daemon]) {
        for Daemon { name, problem, .. } in daemons.iter().filter(|daemon| !daemon.healthy) {
            let problem = problem.as_deref().unwrap_or("no response yet");
            let summary = format!("daemon {name} is not in use: {problem}");
            self.add_named(Alert::DaemonUnhealthy, &format!("daemon {name}"), summary);
        }
    }

    fn check_heights(&mut self, daemons: &[Daemon]) {
        let lowest = daemons.iter().filter_map(|daemon| daemon.height).min();
        let apart = lowest.map_or(0, |height| self.daemon_height_max.saturating_sub(height));
        if apart > DAEMONS_APART_HEIGHTS_MAX {
            self.add(
                Alert::DaemonsApart,
                format!("a daemon is {apart} heights behind the pool's highest"),
            );
        }
    }

    fn check_process(&mut self, gauges: &Gauges, now_ms: u64) {
        if let Some(age_ms) = gauges.template_age_ms.filter(|age| *age > TEMPLATE_AGE_MS_MAX) {
            let summary = format!("no new block template for {} seconds", age_ms / 1_000);
            self.add(Alert::TemplateStale, summary);
        }
        if gauges.stopped_at_ms.is_some_and(|at_ms| now_ms.saturating_sub(at_ms) < HOUR_MS) {
            self.add(Alert::NodeStoppedBefore, "had a fatal error or hung within the last hour");
        }
        if let Some(summary) = gauges.changed_keys.as_deref().and_then(restart_summary) {
            self.add(Check::RestartPending, summary);
        }
        if gauges.is_ledger_unreadable {
            self.add(Alert::LedgerUnreadable, "cannot read the ledger");
        }
        if let Some(wait_ms) = gauges.notice_wait_ms.filter(|wait| *wait > NOTIFICATION_WAIT_MS_MAX)
        {
            let wait = duration(wait_ms - wait_ms % MINUTE_MS);
            let summary = format!("a notification is {wait} overdue");
            self.add(Alert::NoticesStuck, summary);
        }
    }

    fn check_backups(&mut self, gauges: &Gauges, has_upload_alarm: bool, now_ms: u64) {
        let Some(at_ms) = gauges.backup_at_ms else {
            if gauges.backup_failures > 0 {
                self.add(Alert::BackupOld, "no backup exists and backups are failing");
            }
            return;
        };
        let age_ms = now_ms.saturating_sub(at_ms);
        if age_ms > BACKUP_AGE_MS_MAX {
            let age = duration(age_ms - age_ms % HOUR_MS);
            let summary = format!("the latest backup is {age} old");
            self.add(Alert::BackupOld, summary);
        }
        // Allow time for the copy, unless none has succeeded for hours.
        let behind_ms = at_ms.saturating_sub(gauges.backup_copied_at_ms.unwrap_or(0));
        let is_late = age_ms > BACKUP_COPY_MS_MAX || behind_ms > BACKUP_AGE_MS_MAX;
        if gauges.backup_copy_failures > 0 && behind_ms > 0 && is_late && !has_upload_alarm {
            self.add(Alert::BackupNotCopied, "the latest backup has not been copied off the node");
        }
    }

    fn check_disks(&mut self, gauges: &Gauges) {
        for (disk, left_ms) in gauges.disks_full_in_ms() {
            if left_ms < DISK_LEFT_MS_MIN {
                let days = pluralize(left_ms.div_ceil(DAY_MS), "day");
                let summary =
                    format!("at its current growth, the {disk} disk will be full within {days}");
                self.add(Alert::DiskFillingUp, summary);
            }
        }
    }

    fn check_dns(&mut self, cluster: &ClusterStatus, id: u64) {
        let is_unlisted = cluster
            .trusted_nodes()
            .filter_map(|node| node.vitals.as_ref()?.dns.as_ref())
            .any(|dns| dns.unlisted_ids.contains(&id));
        if is_unlisted {
            let summary = "missing from the pool's DNS name: in its configuration, set \
                           public.miner_host or its entry in [dns.nodes] to its public IP address";
            self.add(Check::Dns, summary);
        }
    }

    fn check_certificates(&mut self, gauges: &Gauges, now_ms: u64) {
        for certificate in &gauges.certificates {
            let purpose = certificate.purpose.as_str();
            let left_ms = certificate.expires_at_ms.saturating_sub(now_ms);
            let left_ms_min = Certificate::warning_period_ms(certificate.lifetime_ms);
            // Nodes report these certificates as faults, which include the reason they are not
            // renewed.
            if matches!(purpose, "peer" | "authority") || left_ms >= left_ms_min {
                continue;
            }
            let subject = format!("{purpose} certificate");
            let summary = match left_ms.div_ceil(DAY_MS) {
                0 => format!("the {subject} has expired"),
                1 => format!("the {subject} expires within a day"),
                days => format!("the {subject} expires within {days} days"),
            };
            let finding = self.add_named(Alert::CertificateExpiring, &subject, summary);
            finding.stage = u64::from(left_ms == 0);
        }
        if !gauges.api_certificate_problems.is_empty() {
            self.add(Alert::CertificateFaulty, gauges.api_certificate_problems.join("; "));
        } else if gauges.is_api_certificate_faulty {
            self.add(Alert::CertificateFaulty, "there is a problem with the API certificate");
        }
    }

    fn add(&mut self, subject: impl Into<Subject>, summary: impl Into<String>) {
        let subject = subject.into();
        self.add_named(subject, subject.name(), summary.into());
    }

    /// Appends to the node's finding of this name, if it already has one.
    fn add_named(
        &mut self,
        subject: impl Into<Subject>,
        name: &str,
        summary: String,
    ) -> &mut HealthFinding {
        let new = HealthFinding::named(subject.into(), name, self.node_id, summary);
        let Some(index) = self.all.iter().position(|finding| finding.key == new.key) else {
            return self.all.push_mut(new);
        };
        self.all[index].summary += &format!("; {}", new.summary);
        &mut self.all[index]
    }
}
