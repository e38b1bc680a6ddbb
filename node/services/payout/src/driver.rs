//! Drives each open payout from its ledger record to completion, and opens the next one.
//!
//! Each step reads the record, queries the chain and performs at most one action. A process may
//! therefore die between any two steps, and the next leader continues from the same record.
//! In-memory state affects only timing, never safety. Transaction bytes are sent only from the
//! record, so never before they are committed.

pub(crate) mod abandoned;
mod auditing;
mod backlog;
pub(crate) mod backup;
mod build;
pub(crate) mod eviction;
mod fee;
mod isolation;
mod lanes;
mod reservation;
pub(crate) mod sent;
mod signed;
pub(crate) mod snapshot;
mod solvency;
mod stall;
pub(crate) mod view;
mod wallet_limit;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_leader::{ControlLoop, leading_term, time};
use raftpool_ledger::Rule;
use raftpool_ledger::command::{PausePayouts, Payee, ReleasePayout, command::Body};
use raftpool_ledger::text::pluralize;
use raftpool_ledger::view::Payout;

use crate::CrashPoint;
use crate::alarm::{AlarmKind, Alarms};
use crate::chain::PoolWallet;
use crate::chain::slots::{NonceInfo, PayoutSlot, UnknownSpend};
use crate::context::{Context, Proposal};
use crate::driver::auditing::AuditState;
use crate::driver::backup::{BackupDeadlines, MissingBackup};
use crate::driver::isolation::AddressAudit;
use crate::driver::lanes::{Lane, Turn};
use crate::driver::snapshot::LedgerSnapshot;
use crate::driver::view::DriverView;
use crate::observations::ObservationCounter;
use crate::plan::quarantine::PayeeIsolation;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// The payout control loop.
pub struct PayoutDriver {
    ctx: Arc<Context>,
    alarms: Arc<Alarms>,
    state: VolatileState,
    /// The active lane. `alarms` is scoped to it.
    lane: Lane,
    /// Outlasts a change of leader. `None` until this node has read the ledger.
    backup_deadlines: Option<BackupDeadlines>,
    driver_view: Arc<Mutex<DriverView>>,
}

/// Derived state that is lost on a restart or a leadership change and then rebuilt.
struct VolatileState {
    isolation: PayeeIsolation,
    audit: AddressAudit,
    auditing: AuditState,
    /// Observations that the wallet does not cover the pool's liabilities.
    shortfalls: ObservationCounter<()>,
    /// Abandoned payouts whose slot another transaction has used permanently.
    defunct: BTreeSet<u64>,
    /// The lanes of open payouts between their turns.
    lanes: BTreeMap<u64, Lane>,
    /// The turn that acted last.
    acted: Option<Turn>,
    missing_backup: Option<MissingBackup>,
    /// Whether the balances that are still payable have missed a payout in the current step.
    has_missed_payout: bool,
    /// The earliest time for the next plan, and what prevented the last one.
    plan_retry: Option<(time::Instant, WaitReason)>,
}

impl VolatileState {
    fn new(ctx: &Context) -> Self {
        Self {
            isolation: PayeeIsolation::default(),
            audit: AddressAudit::default(),
            auditing: AuditState::new(ctx),
            shortfalls: ObservationCounter::new(ctx.config.observation_gap),
            defunct: BTreeSet::new(),
            lanes: BTreeMap::new(),
            acted: None,
            missing_backup: None,
            has_missed_payout: false,
            plan_retry: None,
        }
    }
}

impl ControlLoop for PayoutDriver {
    type Step = PayoutStep;

    /// Performs the next payout action, if any.
    async fn step(&mut self) -> PayoutStep {
        self.run_step().await
    }
}

impl PayoutDriver {
    pub fn new(ctx: Arc<Context>, alarms: Arc<Alarms>) -> Self {
        let state = VolatileState::new(&ctx);
        let lane = Lane::new(&ctx);
        Self { ctx, alarms, state, lane, backup_deadlines: None, driver_view: Arc::default() }
    }

    /// Returns a shared view of the driver's state, updated after each step.
    pub fn driver_view(&self) -> Arc<Mutex<DriverView>> {
        self.driver_view.clone()
    }

    pub fn context(&self) -> Arc<Context> {
        self.ctx.clone()
    }

    async fn run_step(&mut self) -> PayoutStep {
        self.update_backup_deadlines();
        let Some(term) = leading_term(&*self.ctx.cluster) else {
            self.state = VolatileState::new(&self.ctx);
            self.lane = Lane::new(&self.ctx);
            self.alarms.clear_all();
            self.ctx.metrics.oldest_wait_seconds.set(0);
            self.ctx.set_wallet_check_failed(false);
            *self.driver_view.lock() = DriverView::default();
            return PayoutStep::NotLeading;
        };
        self.update_backup_alarm();
        let step = self.take_turns(term).await;
        let step = self.audit_after(step, term).await;
        let lanes = self.state.lanes.values().chain([&self.lane]);
        *self.driver_view.lock() = DriverView {
            is_leading: true,
            slots: lanes.filter_map(|lane| lane.slot.clone()).collect(),
            defunct: self.state.defunct.clone(),
            isolation: self.state.isolation.clone(),
        };
        step
    }

    async fn take_turn(&mut self, term: u64, turn: Turn) -> PayoutStep {
        let outcome = self.advance(term, turn).await;
        self.finish_turn(outcome)
    }

    fn finish_turn(&mut self, outcome: Result<PayoutStep, WaitReason>) -> PayoutStep {
        self.check_stall(&outcome);
        self.state.has_missed_payout |= backlog::leaves_backlog(&outcome);
        self.lane.unstable_at = match &outcome {
            Err(WaitReason::Unstable { stable, .. }) => Some(*stable),
            _ => None,
        };
        match outcome {
            Ok(step) => step,
            Err(reason) => {
                self.report_wait(&reason);
                PayoutStep::Waiting(reason.to_string())
            }
        }
    }

    async fn advance(&mut self, term: u64, turn: Turn) -> Result<PayoutStep, WaitReason> {
        let now_ms = self.ctx.now_ms();
        let snapshot = self.ctx.read(|view| LedgerSnapshot::read_without_strays(view, now_ms))?;
        self.update_ledger_metrics(&snapshot);
        self.state.auditing.follow(&snapshot);
        self.update_open_payout(turn.payout(&snapshot))?;
        if !matches!(turn, Turn::Payout(_)) {
            if let Some(confirmed) = self.follow_abandoned(&snapshot).await? {
                return Ok(confirmed);
            }
            if turn.payout(&snapshot).is_none() {
                self.check_due(&snapshot)?;
            }
        }
        // The earlier read only decided whether to continue. Acting requires a current record.
        let snapshot = LedgerSnapshot::current(&self.ctx).await?;
        self.update_ledger_metrics(&snapshot);
        let settings = snapshot.settings.as_ref().ok_or(WaitReason::NoSettings)?;
        self.ctx.check_identity(&settings.network, &settings.pool_address, &self.alarms)?;
        match turn.payout(&snapshot) {
            None => match turn {
                Turn::Payout(id) => Err(WaitReason::Ended(id)),
                Turn::Everything | Turn::Opening => self.reserve(&snapshot, term).await,
            },
            Some(payout) if payout.status.is_reserved() => {
                self.continue_reserved(&snapshot, payout, term).await
            }
            Some(payout) => self.continue_signed(&snapshot, payout, term).await,
        }
    }

    fn update_ledger_metrics(&self, snapshot: &LedgerSnapshot) {
        let metrics = &self.ctx.metrics;
        metrics.paused.set(i64::from(snapshot.paused.is_some()));
        let in_flight = snapshot.accounts.in_flight_atomic;
        metrics.in_flight_atomic.set(i64::try_from(in_flight).unwrap_or(i64::MAX));
        let owed = i64::try_from(snapshot.owed_atomic()).unwrap_or(i64::MAX);
        metrics.owed_atomic.set(owed);
        let taken = i64::try_from(snapshot.taken_today_atomic).unwrap_or(i64::MAX);
        metrics.taken_today_atomic.set(taken);
        for state in ["none", "reserved", "awaiting_approval", "signed"] {
            let is_state = i64::from(snapshot.has_state(state));
            metrics.state.with_label_values(&[state]).set(is_state);
        }
    }

    /// Updates the lane's open payout and the approval alarm.
    fn update_open_payout(&mut self, open: Option<&Payout>) -> Result<(), WaitReason> {
        let open_id = open.map(|payout| payout.id);
        self.lane.open_id = open_id.unwrap_or(0);
        if open_id.is_none() {
            self.alarms.clear(AlarmKind::ForeignSpend);
            self.alarms.clear(AlarmKind::WalletLimit);
        }
        let is_open = |slot: &NonceInfo| Some(slot.payout_id) == open_id;
        self.lane.slot = self.lane.slot.take().filter(is_open);
        let Some(payout) = open.filter(|open| open.awaits_approval()) else {
            self.alarms.clear(AlarmKind::ApprovalWanted);
            return Ok(());
        };
        let total = |of: fn(&Payee) -> u64| {
            let amounts = payout.payees.iter().map(|payee| u128::from(of(payee)));
            self.ctx.chain.currency.amount(amounts.sum::<u128>())
        };
        let mut detail = format!(
            "payout {} is awaiting approval: it debits {} from balances, and sends {} to {} after \
             the network fee",
            payout.id,
            total(|payee| payee.debit_atomic),
            total(|payee| payee.transfer_atomic),
            pluralize(payout.payees.len(), "recipient")
        );
        if self.ctx.read(|view| view.exceeds_limit_cumulatively(payout))? {
            detail += "; payouts count together towards the approval limit for 24 hours after an \
                       operator changes who is paid (see `raftpool pool history`)";
        }
        self.alarms.raise(AlarmKind::ApprovalWanted, detail, self.ctx.now_ms());
        Ok(())
    }

    /// Counts failures, and raises alarms for wait reasons that need an operator.
    fn report_wait(&self, reason: &WaitReason) {
        let now_ms = self.ctx.now_ms();
        match reason {
            WaitReason::Rejected { rejection, .. } if !is_lost_race(rejection) => {
                self.alarms.raise(AlarmKind::CommandRejected, reason.to_string(), now_ms);
            }
            WaitReason::NoWallet => {
                let detail = "payouts are due, but the leader has no wallet and no other node has \
                    a working one: configure or start a wallet on any node";
                self.alarms.raise(AlarmKind::NoWallet, detail.to_owned(), now_ms);
            }
            WaitReason::Daemon { .. } => self.ctx.metrics.failed("daemon"),
            WaitReason::Wallet { .. } => self.ctx.metrics.failed("wallet"),
            _ => {}
        }
    }

    /// Proposes a command and, on success, clears the alarm for an earlier rejection.
    async fn propose(&self, proposal: Proposal) -> Result<(), WaitReason> {
        self.ctx.propose(proposal).await?;
        self.alarms.clear(AlarmKind::CommandRejected);
        Ok(())
    }

    /// Returns a wallet that can sign. Its history is checked only on an output-based chain.
    async fn ready_wallet(&self, topoheight: u64) -> Result<PoolWallet, WaitReason> {
        let wallet = if self.ctx.chain.has_outputs() {
            self.ctx.trusted_wallet(topoheight).await
        } else {
            self.ctx.chain.ready_wallet(Some(topoheight)).await
        };
        self.update_wallet_alarms(&wallet);
        wallet
    }

    fn update_wallet_alarms<T>(&self, wallet: &Result<T, WaitReason>) {
        match wallet {
            Err(reason @ WaitReason::WalletAddress { .. }) => {
                let kind = AlarmKind::WalletAddress;
                let now_ms = self.ctx.now_ms();
                self.alarms.raise(kind, reason.to_string(), now_ms);
            }
            Err(WaitReason::WalletHistory(detail)) => {
                let kind = AlarmKind::WalletUnusable;
                let now_ms = self.ctx.now_ms();
                self.alarms.scoped(0).raise(kind, detail.clone(), now_ms);
            }
            Err(_) => {}
            Ok(_) => {
                self.alarms.scoped(0).clear(AlarmKind::WalletUnusable);
                self.alarms.clear(AlarmKind::WalletAddress);
                self.alarms.clear(AlarmKind::NoWallet);
            }
        }
    }

    /// Handles a slot that was irreversibly used by a transaction unknown to the ledger. After
    /// enough observations, pauses all payouts, because unexplained funds have left the wallet.
    async fn handle_taken_slot(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
    ) -> Result<PayoutStep, WaitReason> {
        let slot = PayoutSlot::of(payout);
        let spend = match slot {
            PayoutSlot::Nonce(nonce) => Some(UnknownSpend::AtNonce(nonce)),
            PayoutSlot::Anchor(_) => None,
        };
        let waiting = spend.map_or(WaitReason::UnknownSpend, UnknownSpend::wait_reason);
        if self.lane.taken.add(&slot) < self.ctx.config.foreign_observations {
            return Err(waiting);
        }
        let reason = format!(
            "{slot} of payout {} was used by a transaction that is not one of its variants: run \
             `raftpool payout reconcile` to see who was paid",
            payout.id
        );
        self.alarms.raise(AlarmKind::ForeignSpend, reason.clone(), self.ctx.now_ms());
        if snapshot.paused.is_some() {
            return Err(waiting);
        }
        // If an unsigned payout is then cancelled, the next one continues after its nonce.
        let accepted = spend.filter(|_| payout.variants.is_empty());
        let unexplained_nonce = accepted.map_or(0, UnknownSpend::marker);
        self.pause_payouts(reason, unexplained_nonce).await
    }

    /// Pauses payouts and records the cause in the ledger, so that a later leader does not pause
    /// again for a cause that an operator has accepted.
    async fn pause_payouts(
        &self,
        reason: String,
        unexplained_nonce: u64,
    ) -> Result<PayoutStep, WaitReason> {
        let pause = PausePayouts {
            paused: true,
            reason: reason.clone(),
            unexplained_nonce,
            is_by_audit: self.ctx.read(|view| view.has_rule(Rule::NamedStops))?,
            ..PausePayouts::default()
        };
        let (before, after) = (CrashPoint::BeforePause, CrashPoint::AfterPause);
        self.propose(Proposal {
            step: "pause_payouts",
            before,
            after,
            body: Body::PausePayouts(pause),
        })
        .await?;
        tracing::error!(step = "stop", reason, "payout step");
        Ok(PayoutStep::Stopped { reason })
    }

    /// Releases the funds reserved by an unsigned payout.
    async fn release(
        &mut self,
        payout: &Payout,
        term: u64,
        reason: String,
    ) -> Result<PayoutStep, WaitReason> {
        let body = Body::ReleasePayout(ReleasePayout {
            is_manual: false,
            payout_id: payout.id,
            reason: reason.clone(),
            term,
        });
        let (before, after) = (CrashPoint::BeforeRelease, CrashPoint::AfterRelease);
        self.propose(Proposal { step: "release_payout", before, after, body }).await?;
        tracing::warn!(
            step = "release",
            payout_id = payout.id,
            nonce = payout.nonce,
            payees = payout.payees.len(),
            amount_atomic =
                payout.payees.iter().map(|it| u128::from(it.debit_atomic)).sum::<u128>(),
            reason,
            "payout step"
        );
        Ok(PayoutStep::Released { payout_id: payout.id, reason })
    }

    fn retry_later(&mut self, reason: String) {
        let at = time::now() + self.ctx.config.retry_interval;
        self.lane.retry = Some((at, reason));
    }

    fn check_retry(&mut self) -> Result<(), WaitReason> {
        match &self.lane.retry {
            Some((at, reason)) if time::now() < *at => Err(WaitReason::Retrying(reason.clone())),
            _ => {
                self.lane.retry = None;
                Ok(())
            }
        }
    }
}

/// Returns whether a rejection only means that another command, or an earlier attempt whose
/// response was lost, was applied first.
fn is_lost_race(rejection: &raftpool_ledger::Rejection) -> bool {
    use raftpool_ledger::Rejection as R;
    matches!(
        rejection,
        R::Fenced { .. }
            | R::PayoutOpen(_)
            | R::PayoutNotOpen(_)
            | R::PayoutSigned(_)
            | R::PayoutsPaused
            | R::NotApproved(_)
            | R::AddressHeld(_)
            | R::PayoutDebited(_)
            | R::DailyLimit { .. }
            | R::PoolFeesTooLow { .. }
    )
}
