//! Turns the outcomes in the nodes' reports into findings, and shows each with its known cause.

use raftpool_alarms::{AlarmKind, Alert, Check, Effect};
use raftpool_dto::number::Decimal;

use crate::outcomes::{Loss, OrphanRun, Outcomes, RecentBlocks};
use crate::{ClusterNode, ClusterStatus, HealthFinding};

/// The part of the pool's hashrate that a loss must concern to be reported. A node measures losses
/// against its own work, so on a nearly idle node, one small miner could otherwise raise an alert.
const POOL_PERCENT_MIN: u128 = 5;

/// The figures of one audit.
#[derive(Debug, Clone, Copy)]
pub struct WalletAudit {
    pub at_ms: u64,
    pub balance_atomic: Decimal,
    /// What that balance had to cover.
    pub owed_atomic: Decimal,
}

impl ClusterStatus {
    /// Returns the newest audit. Each node remembers its own from when it was last the leader.
    pub fn latest_audit(&self) -> Option<WalletAudit> {
        let audits = self.nodes.iter().filter_map(|node| {
            let gauges = &node.vitals.as_ref()?.gauges;
            Some(WalletAudit {
                at_ms: gauges.wallet_at_ms?,
                // The gauge of an empty wallet has no value.
                balance_atomic: gauges.wallet_atomic.unwrap_or_default(),
                owed_atomic: gauges.wallet_owed_atomic.unwrap_or_default(),
            })
        });
        audits.max_by_key(|audit| audit.at_ms)
    }

    /// Returns whether the leader's latest audit found no usable wallet.
    pub fn has_wallet_check_failed(&self) -> bool {
        let leader = self.nodes.iter().find(|node| Some(node.id) == self.leader_id);
        leader.and_then(|it| it.vitals.as_ref()).is_some_and(|it| it.gauges.has_wallet_check_failed)
    }

    /// Returns the pool's newest blocks, according to the most current ledger.
    pub fn recent_blocks(&self) -> Option<&RecentBlocks> {
        self.trusted_nodes()
            .filter_map(|node| Some((node.applied_index, node.outcomes()?.blocks.as_ref()?)))
            .max_by_key(|(index, _)| *index)
            .map(|(_, blocks)| blocks)
    }
}

impl ClusterNode {
    /// Returns `None` if the node has reported none.
    pub fn outcomes(&self) -> Option<&Outcomes> {
        self.vitals.as_ref()?.outcomes.as_ref()
    }
}

impl HealthFinding {
    /// Returns whether the finding can outlast its cause. A restart may be its remedy, so it is no
    /// part of the cluster's health, for which maintenance waits.
    pub fn is_retrospective(&self) -> bool {
        self.is_outcome() || self.is_series()
    }

    /// Returns whether the finding stands for several episodes, and lasts for an hour after them.
    pub(crate) fn is_series(&self) -> bool {
        self.is(Check::Interrupted)
            || self.is(Check::Recurring)
            || self.is(Alert::LeaderChangesOften)
            || self.is(Alert::MiningInterrupted)
    }

    fn is_outcome(&self) -> bool {
        use Alert::{
            HashrateDrop, NoSharesAccepted, OrphanRateHigh, RejectRateHigh, VerificationSlow,
        };
        let alerts =
            [NoSharesAccepted, RejectRateHigh, VerificationSlow, HashrateDrop, OrphanRateHigh];
        self.alert().is_some_and(|alert| alerts.contains(&alert)) || self.is(Check::WalletCheck)
    }

    /// Returns whether this finding is a known cause of an outcome. One that a working pool can
    /// have for days is not, because no notification would then announce the loss.
    pub fn causes(&self, outcome: &Self) -> bool {
        if self.coin.is_some() && self.coin != outcome.coin {
            return false;
        }
        if outcome.is(Check::WalletCheck) {
            let is_disabled =
                matches!(self.effect(), Effect::DisablesWallet | Effect::DisablesDaemons);
            return self.node_id == outcome.node_id
                && (is_disabled
                    || matches!(self.kind(), Some(AlarmKind::NoWallet | AlarmKind::Stalled)));
        }
        if outcome.alert() == Some(Alert::OrphanRateHigh) {
            return matches!(self.alert(), Some(Alert::TemplateStale | Alert::NetworkStalled));
        }
        let harms_miners = self.is(Check::NotServing)
            || self.effect() == Effect::DegradesService
            || matches!(self.alert(), Some(Alert::JobsStopped | Alert::LinkFaulty));
        self.effect() == Effect::StopsCluster || harms_miners && self.node_id == outcome.node_id
    }
}

/// Appends each outcome to the first finding that `causes` it, so that they are one problem.
pub(crate) fn merge_outcomes(
    findings: Vec<HealthFinding>,
    causes: impl Fn(&HealthFinding, &HealthFinding) -> bool,
) -> Vec<HealthFinding> {
    let (outcomes, mut merged): (Vec<_>, Vec<_>) =
        findings.into_iter().partition(HealthFinding::is_outcome);
    for outcome in outcomes {
        let Some(cause) = merged.iter_mut().find(|cause| causes(cause, &outcome)) else {
            merged.push(outcome);
            continue;
        };
        cause.severity = cause.severity.min(outcome.severity);
        let text = if cause.node_id == outcome.node_id { outcome.summary } else { outcome.line() };
        cause.summary = format!("{}; {text}", cause.summary);
    }
    merged.sort_by_key(|finding| finding.severity);
    merged
}

/// Returns the findings about one coin's outcomes.
pub(crate) fn outcome_findings(cluster: &ClusterStatus) -> Vec<HealthFinding> {
    let pool_hashrate: u128 =
        cluster.trusted_nodes().filter_map(|it| it.hashrate).map(|it| it.0).sum();
    let matters = |loss: &Loss| u128::from(loss.hashrate) * 100 >= pool_hashrate * POOL_PERCENT_MIN;
    let mut found = Vec::new();
    for node in &cluster.nodes {
        if let Some((alert, summary)) = node.outcomes().and_then(|it| worst_loss(it, matters)) {
            found.push(HealthFinding::new(alert, Some(node.id), summary));
        }
    }
    let run = cluster.recent_blocks().and_then(|blocks| blocks.orphan_run.as_ref());
    if let Some(OrphanRun { blocks, orphaned, reason }) = run {
        let summary = format!("{orphaned} of the last {blocks} blocks are orphaned: {reason}");
        found.push(HealthFinding::new(Alert::OrphanRateHigh, None, summary));
    }
    if cluster.has_wallet_check_failed() {
        let summary = "the last check of the wallet failed";
        found.push(HealthFinding::new(Check::WalletCheck, cluster.leader_id, summary));
    }
    found
}

/// One fault often causes several losses, as an overload both delays and rejects shares.
fn worst_loss(outcomes: &Outcomes, matters: impl Fn(&Loss) -> bool) -> Option<(Alert, String)> {
    let percent = |loss: Option<Loss>| loss.filter(&matters).map(|loss| loss.percent);
    let reason = outcomes.reject_reason.as_deref().unwrap_or("other");
    if let Some(percent) = percent(outcomes.failing) {
        let summary = format!(
            "miners with {percent} % of its work have all shares rejected, most as `{reason}`"
        );
        return Some((Alert::NoSharesAccepted, summary));
    }
    if let Some(percent) = percent(outcomes.rejected) {
        let summary = format!("{percent} % of the shares are rejected, most as `{reason}`");
        return Some((Alert::RejectRateHigh, summary));
    }
    if let Some(percent) = percent(outcomes.delayed) {
        let summary = format!("{percent} % of the work waits over 2 seconds for its response");
        return Some((Alert::VerificationSlow, summary));
    }
    let percent = percent(outcomes.vanished)?;
    let summary = format!("miners with {percent} % of its work have stopped sending shares");
    Some((Alert::HashrateDrop, summary))
}
