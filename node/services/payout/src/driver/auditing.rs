//! Runs the audit periodically and before every reservation, and acts on its findings.
//!
//! The chain, the wallet and the ledger are read at different moments, so a difference is reported
//! only after several identical observations. A reservation waits from the first.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Difference, DifferenceKind, ReportDifferences};
use raftpool_ledger::differences::{describe, is_lost};
use tokio::time::Instant;

use super::PayoutDriver;
use super::snapshot::LedgerSnapshot;
use crate::alarm::AlarmKind;
use crate::audit::finality::Finality;
use crate::audit::{Depth, Evidence, compare, difference, observe};
use crate::chain::Tip;
use crate::chain::slots::UnknownSpend;
use crate::context::Context;
use crate::observations::ObservationCounter;
use crate::status::{PayoutStep, WalletCheck};
use crate::wait_reason::WaitReason;

/// Number of observation intervals between audits that find nothing new.
const QUIET_INTERVALS: u32 = 6;
/// Number of differences of one kind that are listed individually.
const LISTED_MAX: usize = 80;
/// Number of differences that an alarm names.
const NAMED_MAX: usize = 8;
/// A scope that no payout has, so that no payout's progress clears the audit's alarms.
const ALARM_SCOPE: u64 = u64::MAX;
/// Recording the transfer to a new wallet would charge the pool for coins that it still has.
const MOVE_ADVICE: &str =
    "or `raftpool pool move-wallet` if the funds went to the pool's new wallet";

/// The driver's memory of earlier audits.
pub(super) struct AuditState {
    finality: Finality,
    observations: ObservationCounter<Difference>,
    /// Observations that the chain's next nonce is too low.
    behind: ObservationCounter<()>,
    /// Observations that no wallet is usable.
    wallet_failures: ObservationCounter<()>,
    /// The reported differences, until the ledger's version can store them.
    reported: Vec<Difference>,
    due_at: Instant,
    /// Whether the current step has run an audit.
    has_run: bool,
}

impl AuditState {
    pub(super) fn new(ctx: &Context) -> Self {
        Self {
            finality: Finality::default(),
            observations: ObservationCounter::new(ctx.config.observation_gap),
            behind: ObservationCounter::new(ctx.config.observation_gap),
            wallet_failures: ObservationCounter::new(ctx.config.observation_gap),
            reported: Vec::new(),
            due_at: Instant::now() + ctx.config.audit_delay,
            has_run: false,
        }
    }

    /// Adopts the ledger's list. If a repair has changed it, an audit must update the alarms now.
    pub(super) fn follow(&mut self, snapshot: &LedgerSnapshot) {
        if self.reported != snapshot.differences {
            self.reported.clone_from(&snapshot.differences);
            self.due_at = Instant::now();
        }
    }
}

impl PayoutDriver {
    /// Follows an idle step with an audit if one is due, and returns the step to report.
    pub(super) async fn audit_after(&mut self, step: PayoutStep, term: u64) -> PayoutStep {
        let state = &self.state.auditing;
        let is_due = !step.acted() && !state.has_run && Instant::now() >= state.due_at;
        let outcome = if is_due { self.audit_periodically(term).await } else { Ok(None) };
        self.state.auditing.has_run = false;
        match outcome {
            Ok(paused) => paused.unwrap_or(step),
            Err(reason) => {
                tracing::debug!(%reason, "the audit is incomplete");
                step
            }
        }
    }

    async fn audit_periodically(&mut self, term: u64) -> Result<Option<PayoutStep>, WaitReason> {
        self.audit_again_in(1);
        let snapshot = LedgerSnapshot::current(&self.ctx).await?;
        self.ctx.check_wallet_is_current()?;
        let tip = self.ctx.chain.trusted_tip().await?;
        let audit = self.audit(&snapshot, &tip, term).await?;
        self.pause_for_findings(&snapshot, &audit).await
    }

    fn audit_again_in(&mut self, intervals: u32) {
        let config = &self.ctx.config;
        let delay = config.audit_delay.max(config.observation_gap * intervals);
        self.state.auditing.due_at = Instant::now() + delay;
    }

    /// Runs an audit, and updates the ledger's list of differences, the alarms and the metrics.
    pub(super) async fn audit(
        &mut self,
        snapshot: &LedgerSnapshot,
        tip: &Tip,
        term: u64,
    ) -> Result<Evidence, WaitReason> {
        self.state.auditing.has_run = true;
        let finality = &mut self.state.auditing.finality;
        let audit = observe(&self.ctx, snapshot, tip, Depth::Recent, finality).await;
        self.report_daemons(&audit);
        let audit = audit?;
        self.state.auditing.follow(snapshot);
        self.update_reported(&audit);
        self.report_wallet(&audit);
        self.report_differences(&audit);
        let differences = self.state.auditing.reported.clone();
        if differences != snapshot.differences {
            let body = Body::ReportDifferences(ReportDifferences { differences, term });
            self.ctx.commit("report_differences", body).await?;
        }
        Ok(audit)
    }

    /// Evidence that is only in flux is no failure.
    fn report_wallet(&mut self, audit: &Evidence) {
        let has_failed = match &audit.wallet {
            Ok((_, funds)) => {
                let now_ms = self.ctx.now_ms();
                self.ctx.metrics.record_wallet(&funds.holdings, funds.owed_atomic, now_ms);
                *self.ctx.wallet_check.lock() = WalletCheck {
                    at_ms: Some(now_ms),
                    balance_atomic: funds.holdings.balance_atomic,
                    owed_atomic: funds.owed_atomic,
                    has_failed: false,
                };
                false
            }
            // A pool may run without any wallet until its first payout.
            Err(WaitReason::NoWallet) => self.ctx.wallet_check().at_ms.is_some(),
            Err(
                WaitReason::Wallet { .. }
                | WaitReason::WalletOffline
                | WaitReason::WalletAddress { .. }
                | WaitReason::WalletHistory(_),
            ) => true,
            Err(_) => false,
        };
        let failures = &mut self.state.auditing.wallet_failures;
        if !has_failed {
            failures.clear();
        }
        // A wallet can fail in the middle of an audit, and the next one then uses another node's.
        let is_confirmed = has_failed && failures.add(&()) >= self.ctx.config.foreign_observations;
        self.ctx.set_wallet_check_failed(is_confirmed);
        if has_failed && !is_confirmed {
            self.audit_again_in(1);
        }
    }

    fn update_reported(&mut self, audit: &Evidence) {
        let found = compare(audit);
        let needed = self.ctx.config.foreign_observations;
        let AuditState { observations, reported, .. } = &mut self.state.auditing;
        observations.retain(|it| found.contains(it) || !audit.has_checked(it.kind()));
        let (mut confirmed, new): (Vec<_>, Vec<_>) = found
            .into_iter()
            .partition(|it| observations.add(it) >= needed || reported.contains(it));
        // A report stands until an audit refutes it or confirms another amount.
        let is_undecided = |old: &&Difference| {
            let is_same_kind = |it: &Difference| it.kind == old.kind;
            !audit.has_checked(old.kind())
                || (new.iter().any(is_same_kind) && !confirmed.iter().any(is_same_kind))
        };
        let undecided = Vec::from_iter(reported.iter().filter(is_undecided).cloned());
        confirmed.extend(undecided);
        *reported = shorten(confirmed);
        self.audit_again_in(if new.is_empty() { QUIET_INTERVALS } else { 1 });
    }

    fn report_differences(&self, audit: &Evidence) {
        self.set_audit_alarm(AlarmKind::ChainReorganized, self.name(is_lost, NAMED_MAX));
        let is_shortfall = |it: &Difference| it.kind() == DifferenceKind::Shortfall;
        let shortfall = self.name(is_shortfall, NAMED_MAX).map(|it| self.with_former_wallet(it));
        self.set_audit_alarm(AlarmKind::WalletShortfall, shortfall);
        if let Ok(history) = &audit.history {
            let detail = history
                .newest_unknown
                .and(self.name(is_unknown_spend, NAMED_MAX))
                .map(|detail| format!("{detail}, {MOVE_ADVICE}"));
            self.set_audit_alarm(AlarmKind::UnexplainedNonce, detail);
        }
    }

    /// Raises the alarms for daemons that contradict each other, or that stay behind the ledger.
    fn report_daemons(&mut self, audit: &Result<Evidence, WaitReason>) {
        let problem = audit.as_ref().and_then(|audit| audit.history.as_ref()).err();
        let advice = |reason| format!("{reason}: check which daemon follows the network's chain");
        let disagreement = problem.filter(|it| matches!(it, WaitReason::DaemonsDisagree { .. }));
        self.set_audit_alarm(AlarmKind::DaemonsDisagree, disagreement.map(advice));
        let behind = &mut self.state.auditing.behind;
        if !matches!(problem, Some(WaitReason::SlotBehind { .. })) {
            behind.clear();
            self.set_audit_alarm(AlarmKind::NonceBehind, None);
        } else if behind.add(&()) >= self.ctx.config.foreign_observations {
            self.set_audit_alarm(AlarmKind::NonceBehind, problem.map(advice));
        }
    }

    fn set_audit_alarm(&self, kind: AlarmKind, detail: Option<String>) {
        let alarms = self.alarms.scoped(ALARM_SCOPE);
        match detail {
            Some(detail) => alarms.raise(kind, detail, self.ctx.now_ms()),
            None => alarms.clear(kind),
        }
    }

    /// Describes up to `limit` of the selected differences, or returns `None` if none is reported.
    fn name(&self, select: fn(&Difference) -> bool, limit: usize) -> Option<String> {
        let mut selected = self.state.auditing.reported.iter().filter(|it| select(it));
        let named = selected.by_ref().take(limit);
        let mut lines = Vec::from_iter(named.map(|it| describe(it, self.ctx.chain.currency)));
        lines.extend(selected.next().map(|_| "there are more".to_owned()));
        (!lines.is_empty())
            .then(|| format!("{}: run `raftpool payout reconcile`", lines.join("; ")))
    }

    /// Pauses payouts for a loss, or for an unknown transaction that no operator has accepted by
    /// resuming them. Fails while such a finding needs more observations.
    pub(super) async fn pause_for_findings(
        &self,
        snapshot: &LedgerSnapshot,
        audit: &Evidence,
    ) -> Result<Option<PayoutStep>, WaitReason> {
        let spend = audit.history.as_ref().ok().and_then(|history| history.newest_unknown);
        let spend = spend.filter(|spend| spend.marker() > snapshot.accepted_marker);
        if snapshot.paused.is_some() || (audit.lost.is_empty() && spend.is_none()) {
            return Ok(None);
        }
        let reason = match spend {
            Some(spend) => self.name(is_unknown_spend, 1).ok_or(spend.wait_reason())?,
            None => self.name(is_lost, 2).ok_or(WaitReason::Reorganized)?,
        };
        let unexplained_nonce = spend.map_or(0, UnknownSpend::marker);
        self.pause_payouts(reason, unexplained_nonce).await.map(Some)
    }
}

fn is_unknown_spend(difference: &Difference) -> bool {
    difference.kind() == DifferenceKind::UnknownSpend
}

/// Sorts a list by kind, and replaces the newest entries of each kind with their sum if there are
/// too many. The oldest stay, because they tell later audits how far back to search.
fn shorten(mut differences: Vec<Difference>) -> Vec<Difference> {
    differences.sort_by_key(|it| it.kind);
    let mut short = Vec::new();
    for same in differences.chunk_by(|one, other| one.kind == other.kind) {
        let (summed, listed) = same.split_at(same.len().saturating_sub(LISTED_MAX));
        let sum = summed.iter().map(|it| it.amount_atomic).reduce(u64::saturating_add);
        short.extend(sum.map(|sum| difference(same[0].kind(), sum)));
        short.extend_from_slice(listed);
    }
    short
}
