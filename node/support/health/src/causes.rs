//! Reduces health findings to their causes, so that an operator reads each problem once.
//!
//! One failure raises several findings, because each component reports what it lacks. A finding that
//! is omitted although it has another cause reappears once the listed one is fixed.

use raftpool_alarms::{AlarmKind, Alert, Check, Effect};

use crate::losses::merge_outcomes;
use crate::{ClusterStatus, HealthFinding};

/// Returns the findings that no other explains, most severe first. Each is as severe as the worst
/// of its consequences, and ends with the outcomes that it causes.
pub fn causes(status: &ClusterStatus) -> Vec<HealthFinding> {
    let all = &status.findings;
    let mut causes = Vec::new();
    for cause in all.iter().filter(|it| !all.iter().any(|other| explains(other, it, all))) {
        let consequences = all.iter().filter(|it| explains(cause, it, all));
        let severity = consequences.map(|it| it.severity).fold(cause.severity, Ord::min);
        causes.push(HealthFinding { severity, ..cause.clone() });
    }
    merge_outcomes(causes, |cause, outcome| {
        cause.causes(outcome) || all.iter().any(|it| it.causes(outcome) && explains(cause, it, all))
    })
}

fn explains(cause: &HealthFinding, finding: &HealthFinding, all: &[HealthFinding]) -> bool {
    if cause.coin.is_some() && cause.coin != finding.coin {
        return false;
    }
    if finding.is(Check::AwaitsRecovery) {
        return false;
    }
    // A restored ledger is expected to lack blocks and payouts, and to owe what those have paid.
    if cause.is(Check::AwaitsRecovery) {
        return matches!(finding.kind(), Some(AlarmKind::StrayBlocks | AlarmKind::WalletShortfall))
            || matches!(
                finding.alert(),
                Some(Alert::ForeignSpend | Alert::WalletBelowLiabilities | Alert::PayoutStuck)
            );
    }
    let is_same_node = cause.node_id == finding.node_id;
    if cause.is(Check::Interrupted) {
        return finding.is(Alert::LeaderChangesOften)
            || is_same_node && finding.is(Alert::NodeStoppedBefore);
    }
    if cause.alert() == Some(Alert::LinkFaulty) {
        let is_symptom = finding.is(Check::NotServing)
            || finding.kind() == Some(AlarmKind::CutOff)
            || matches!(finding.alert(), Some(Alert::FollowerLags | Alert::NodeDown));
        return is_same_node && is_symptom || finding.effect() == Effect::StopsCluster;
    }
    // The finding about the daemon itself has the error, so it stands for the node's lack of one.
    if cause.is(Alert::DaemonUnhealthy) {
        let has = |is_wanted: fn(&HealthFinding) -> bool| {
            all.iter()
                .any(|it| it.node_id == cause.node_id && it.coin == cause.coin && is_wanted(it))
        };
        let is_jobless = has(lacks_daemons) && has(lacks_jobs);
        let follows = lacks_jobs(finding)
            || matches!(finding.kind(), Some(AlarmKind::Stalled | AlarmKind::WalletUnusable));
        return is_same_node && (lacks_daemons(finding) || is_jobless && follows);
    }
    if finding.is(Check::NotServing) {
        return match cause.effect() {
            Effect::StopsCluster => true,
            // Only the leader reports the reserve, which affects every node.
            Effect::ReleasesMiners if cause.alert() == Some(Alert::ReserveExhausted) => {
                all.iter().any(|it| it.is(Check::NotServing) && it.node_id == cause.node_id)
            }
            Effect::ReleasesMiners => is_same_node,
            _ => false,
        };
    }
    match finding.alert() {
        Some(Alert::PayoutStuck) => {
            let is_specific = [Some(Alert::PayoutAlarm), Some(Alert::WalletBelowLiabilities)];
            is_specific.contains(&cause.alert()) && cause.effect() == Effect::DelaysPayouts
        }
        // The audit has paused payouts, and its runbook ends with resuming them.
        Some(Alert::PayoutsPaused) => {
            cause.alert() == Some(Alert::ForeignSpend)
                || cause.kind() == Some(AlarmKind::ChainReorganized)
        }
        _ => false,
    }
}

fn lacks_daemons(finding: &HealthFinding) -> bool {
    finding.effect() == Effect::DisablesDaemons
}

fn lacks_jobs(finding: &HealthFinding) -> bool {
    finding.is(Check::NotServing)
        || matches!(finding.alert(), Some(Alert::TemplateStale | Alert::JobsStopped))
}
