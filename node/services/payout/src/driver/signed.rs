//! Drives a payout with stored signed bytes according to the decision table.

use raftpool_coin_traits::payout::SubmitStatus;
use raftpool_ledger::command::{ConfirmPayout, command::Body};
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::CrashPoint;
use crate::alarm::AlarmKind;
use crate::chain::slots::{PayoutSlot, SlotReading};
use crate::chain::transactions::Mempools;
use crate::context::Proposal;
use crate::decision::{ChainState, Decision, Execution, RetryLimits, decide};
use crate::driver::snapshot::LedgerSnapshot;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// One observation of the chain state relevant to a signed payout.
struct Observation {
    chain_state: ChainState,
    reading: SlotReading,
    /// The topoheight of the tip after the last query.
    topoheight: u64,
    /// A pending variant to send to the daemons that have none.
    missing_variant: Option<usize>,
}

impl PayoutDriver {
    pub(super) async fn continue_signed(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        term: u64,
    ) -> Result<PayoutStep, WaitReason> {
        self.lane.sent.begin(payout);
        let observed = self.observe(payout).await?;
        let config = &self.ctx.config;
        let sent = self.lane.sent.send_states(payout, config.resend_interval);
        let limits = RetryLimits {
            rejections_max: config.rejections_max,
            variants_max: usize::try_from(config.variants_max).unwrap_or(usize::MAX),
        };
        let decision = decide(&observed.chain_state, &sent, limits);
        let stable = observed.chain_state.stable_topoheight;
        let now_ms = self.ctx.now_ms();
        self.lane.slot = Some(observed.reading.to_info(payout, stable, now_ms));
        if !matches!(decision, Decision::Confirm { .. }) {
            self.alarms.clear(AlarmKind::DaemonsDisagree);
        }
        if decision != Decision::ForeignSpend {
            self.lane.taken.forget(&PayoutSlot::of(payout));
            self.alarms.clear(AlarmKind::ForeignSpend);
        }
        self.apply_decision(snapshot, payout, term, decision, &observed).await
    }

    async fn apply_decision(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        term: u64,
        decision: Decision,
        observed: &Observation,
    ) -> Result<PayoutStep, WaitReason> {
        let hash = |variant: usize| hex::encode(payout.variants[variant].tx_hash);
        let stable = observed.chain_state.stable_topoheight;
        match decision {
            Decision::Confirm { variant, execution } => {
                let tx = payout.variants[variant].tx_hash;
                self.cross_check_execution(tx, &execution, stable).await?;
                self.confirm(payout, variant, execution).await
            }
            Decision::AwaitStability { variant, topoheight } => {
                self.clear_send_alarms();
                Err(WaitReason::Unstable { tx: hash(variant), topoheight, stable })
            }
            Decision::AwaitExecution { variant } => {
                self.clear_send_alarms();
                self.follow_pending(snapshot, payout, variant, observed).await
            }
            Decision::Send { variant, exhausted } => {
                self.check_not_paused(snapshot)?;
                self.check_backed_up(payout, variant)?;
                self.update_exhausted_alarm(payout, exhausted);
                if observed.chain_state.slot.is_free()
                    && self.check_retry().is_ok()
                    && self.needs_fee_bump(payout, variant).await
                    && let Ok(signed) = self.build_and_sign(payout, observed.topoheight, term).await
                {
                    return Ok(signed);
                }
                Ok(self.send(payout, variant).await)
            }
            Decision::AwaitResend { variant, exhausted } => {
                self.update_exhausted_alarm(payout, exhausted);
                Err(WaitReason::AwaitResend {
                    tx: hash(variant),
                    response: self.lane.sent.response(payout.variants[variant].tx_hash),
                })
            }
            Decision::BuildVariant => {
                self.check_not_paused(snapshot)?;
                self.check_retry()?;
                self.build_and_sign(payout, observed.topoheight, term).await
            }
            Decision::ForeignSpend => {
                self.ctx.chain.check_not_executed(payout).await?;
                self.ctx.chain.check_history_covers(payout).await?;
                let step = self.handle_taken_slot(snapshot, payout).await;
                self.update_foreign_use(PayoutSlot::of(payout));
                step
            }
            Decision::SlotTakenUnstable => Err(observed.reading.unsettled(payout)),
            Decision::SlotBehind => Err(observed.reading.behind(payout, snapshot.nonce_floor)),
            // The two states of an anchor come from one reading, so they cannot contradict each other.
            Decision::Inconsistent(_)
                if matches!(PayoutSlot::of(payout), PayoutSlot::Anchor(_)) =>
            {
                Err(WaitReason::Inconsistent(
                    "the transaction is executed and stable, but its input is still unspent"
                        .to_owned(),
                ))
            }
            Decision::Inconsistent(what) => Err(WaitReason::Inconsistent(what.to_owned())),
        }
    }

    /// Waits for a pending transaction, and sends it again while some daemon lacks it.
    ///
    /// A daemon does not announce a transaction that a reorganization returned to its mempool. One
    /// that receives it from the pool does; those that have it already ignore it.
    async fn follow_pending(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        variant: usize,
        observed: &Observation,
    ) -> Result<PayoutStep, WaitReason> {
        let waiting = self.await_execution(snapshot, payout, variant, observed.topoheight);
        let outcome = waiting.await;
        let sent = self.lane.sent.send_states(payout, self.ctx.config.resend_interval);
        // An underpriced transaction is not resent: it must expire everywhere before it can be
        // replaced.
        if let Err(WaitReason::Pending(_) | WaitReason::NotEvicted { .. }) = outcome
            && let Some(missing) = observed.missing_variant
            && sent[missing].is_due
            && snapshot.paused.is_none()
        {
            self.send(payout, missing).await;
        }
        outcome
    }

    /// Marks the slot as used by another transaction, which allows the payout to be abandoned.
    /// Requires enough observations, and that no daemon reports a variant as executed.
    fn update_foreign_use(&mut self, slot: PayoutSlot) {
        let seen = self.lane.taken.count(&slot);
        if let Some(info) = &mut self.lane.slot {
            info.is_used_by_another = seen >= self.ctx.config.foreign_observations;
        }
    }

    async fn observe(&self, payout: &Payout) -> Result<Observation, WaitReason> {
        let chain = &self.ctx.chain;
        let before = self.ctx.synced_tip(&self.alarms).await?;
        let reading = chain.slot_of(payout, &before).await?;
        let executions = chain.executions(payout).await?;
        let mempools = if executions.iter().any(Option::is_some) {
            Mempools::empty(payout)
        } else {
            chain.mempools(payout).await?
        };
        let missing_variant = mempools.missing_variant();
        // If the daemon list failed over in between, use the lower stable topoheight.
        let after = self.ctx.synced_tip(&self.alarms).await?;
        let chain_state = ChainState {
            slot: reading.state,
            stable_topoheight: before.stable_topoheight.min(after.stable_topoheight),
            executions,
            pending: mempools.pending,
        };
        Ok(Observation { chain_state, reading, topoheight: after.topoheight, missing_variant })
    }

    /// Checks that every trusted daemon agrees on an execution, because a confirmation is
    /// irreversible.
    pub(super) async fn cross_check_execution(
        &self,
        tx: [u8; 32],
        execution: &Execution,
        stable_topoheight: u64,
    ) -> Result<(), WaitReason> {
        let chain = &self.ctx.chain;
        let checked = chain.cross_check_execution(tx, execution, stable_topoheight).await;
        match &checked {
            Ok(()) => self.alarms.clear(AlarmKind::DaemonsDisagree),
            Err(reason @ WaitReason::DaemonsDisagree { .. }) => {
                let text = format!(
                    "{reason}; identify the faulty daemon and remove it from the configuration"
                );
                self.alarms.raise(AlarmKind::DaemonsDisagree, text, self.ctx.now_ms());
            }
            Err(_) => {}
        }
        checked
    }

    /// Fails while payouts are paused. A pause blocks anything that could move funds, but
    /// transactions already sent are still tracked.
    fn check_not_paused(&self, snapshot: &LedgerSnapshot) -> Result<(), WaitReason> {
        snapshot.paused.as_ref().map_or(Ok(()), |reason| Err(WaitReason::Paused(reason.clone())))
    }

    /// Sends the committed bytes of a variant to all daemons.
    pub(super) async fn send(&mut self, payout: &Payout, variant: usize) -> PayoutStep {
        let stored = &payout.variants[variant];
        self.ctx.run_hook(CrashPoint::BeforeSend);
        let (response, text) = self.ctx.chain.submit(&stored.tx).await;
        self.ctx.run_hook(CrashPoint::AfterSend);
        self.lane.sent.record(stored.tx_hash, response, &text);
        if response != SubmitStatus::Accepted {
            self.ctx.metrics.failed("send");
        }
        let tx_hash = hex::encode(stored.tx_hash);
        self.update_conflict_alarm(payout, &text);
        tracing::info!(
            step = "send",
            payout_id = payout.id,
            nonce = payout.nonce,
            variant = variant + 1,
            %tx_hash,
            answer = text,
            "payout step"
        );
        PayoutStep::Sent { payout_id: payout.id, tx_hash, response: text }
    }

    pub(super) async fn confirm(
        &mut self,
        payout: &Payout,
        variant: usize,
        execution: Execution,
    ) -> Result<PayoutStep, WaitReason> {
        let stored = &payout.variants[variant];
        let tx_hash = hex::encode(stored.tx_hash);
        let fee_atomic = stored.fee_atomic;
        let topoheight = execution.topoheight;
        let body = Body::ConfirmPayout(ConfirmPayout {
            payout_id: payout.id,
            tx_hash: stored.tx_hash.to_vec(),
            block_hash: execution.block_hash.to_vec(),
            topoheight,
        });
        let (before, after) = (CrashPoint::BeforeConfirm, CrashPoint::AfterConfirm);
        self.propose(Proposal { step: "confirm_payout", before, after, body }).await?;
        self.clear_send_alarms();
        self.ctx.metrics.confirmed.inc();
        let payees = payout.payees.len();
        self.ctx.metrics.confirmed_payees.inc_by(u64::try_from(payees).unwrap_or(u64::MAX));
        tracing::info!(
            step = "confirm",
            payout_id = payout.id,
            nonce = payout.nonce,
            payees,
            amount_atomic = payout.payees.iter().map(|it| u128::from(it.transfer_atomic)).sum::<u128>(),
            fee_atomic,
            %tx_hash,
            block = %hex::encode(execution.block_hash),
            topoheight,
            "payout step"
        );
        Ok(PayoutStep::Confirmed { payout_id: payout.id, tx_hash })
    }

    /// Clears the build and send alarms once one of the variants is pending or executed.
    fn clear_send_alarms(&self) {
        for kind in [
            AlarmKind::NonceContested,
            AlarmKind::VariantsExhausted,
            AlarmKind::BuildFailing,
            AlarmKind::WalletLimit,
        ] {
            self.alarms.clear(kind);
        }
    }

    fn update_exhausted_alarm(&self, payout: &Payout, exhausted: bool) {
        if !exhausted {
            return self.alarms.clear(AlarmKind::VariantsExhausted);
        }
        let newest = payout.variants.last();
        let response =
            newest.map(|variant| self.lane.sent.response(variant.tx_hash)).unwrap_or_default();
        let detail = format!(
            "payout {}: all {} variants were rejected, the latest with: {response}",
            payout.id,
            payout.variants.len()
        );
        self.alarms.raise(AlarmKind::VariantsExhausted, detail, self.ctx.now_ms());
    }

    fn update_conflict_alarm(&self, payout: &Payout, response: &str) {
        if self.lane.sent.conflicts() < self.ctx.config.rejections_max {
            return self.alarms.clear(AlarmKind::NonceContested);
        }
        let slot = PayoutSlot::of(payout);
        let detail = format!(
            "payout {}: {slot} is claimed by another pending transaction: {response}",
            payout.id
        );
        self.alarms.raise(AlarmKind::NonceContested, detail, self.ctx.now_ms());
    }
}
