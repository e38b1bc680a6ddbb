//! Drives a payout with stored signed bytes according to the decision table.

use raftpool_coin::payout::Answer;
use raftpool_ledger::command::{ConfirmPayout, command::Body};
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::PayoutPoint;
use crate::alarm::AlarmKind;
use crate::chain::slots::{Nonces, TakenSlot};
use crate::chain::transactions::Mempools;
use crate::context::Proposal;
use crate::decision::{Bounds, Decision, Execution, Facts, decide};
use crate::driver::snapshot::LedgerSnapshot;
use crate::obstacle::Obstacle;
use crate::status::PayoutStep;

/// One observation of the chain state relevant to a signed payout.
struct Look {
    facts: Facts,
    nonces: Nonces,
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
    ) -> Result<PayoutStep, Obstacle> {
        self.lane.sent.begin(payout);
        let look = self.look_at(payout).await?;
        let config = &self.ctx.config;
        let sent = self.lane.sent.of(payout, config.resend_interval);
        let bounds = Bounds {
            refusals_max: config.refusals_max,
            variants_max: usize::try_from(config.variants_max).unwrap_or(usize::MAX),
        };
        let decision = decide(&look.facts, &sent, bounds);
        let (stable, now_ms) = (look.facts.stable_topoheight, self.ctx.now_ms());
        self.lane.slot = Some(look.nonces.shown(payout, stable, now_ms));
        if !matches!(decision, Decision::Confirm { .. }) {
            self.alarms.clear(AlarmKind::DaemonsDisagree);
        }
        if decision != Decision::ForeignSpend {
            self.lane.taken.forget(&payout.nonce);
            self.alarms.clear(AlarmKind::ForeignSpend);
        }
        self.follow(snapshot, payout, term, decision, &look).await
    }

    async fn follow(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        term: u64,
        decision: Decision,
        look: &Look,
    ) -> Result<PayoutStep, Obstacle> {
        let hash = |variant: usize| hex::encode(payout.variants[variant].tx_hash);
        let stable = look.facts.stable_topoheight;
        match decision {
            Decision::Confirm { variant, execution } => {
                let tx = payout.variants[variant].tx_hash;
                self.check_shared(tx, &execution, stable).await?;
                self.confirm(payout, variant, execution).await
            }
            Decision::AwaitStability { variant, topoheight } => {
                self.clear_obstructions();
                Err(self.ctx.chain.unstable(hash(variant), topoheight, stable))
            }
            Decision::AwaitExecution { variant } => {
                self.clear_obstructions();
                self.follow_pending(snapshot, payout, variant, look).await
            }
            Decision::Send { variant, exhausted } => {
                self.check_not_paused(snapshot)?;
                self.note_exhausted(payout, exhausted);
                if look.facts.slot.is_free()
                    && self.check_retry().is_ok()
                    && self.needs_dearer_variant(payout, variant).await
                    && let Ok(signed) = self.build_and_sign(payout, look.topoheight, term).await
                {
                    return Ok(signed);
                }
                Ok(self.send(payout, variant).await)
            }
            Decision::AwaitResend { variant, exhausted } => {
                self.note_exhausted(payout, exhausted);
                Err(Obstacle::AwaitResend {
                    tx: hash(variant),
                    answer: self.lane.sent.answer(payout.variants[variant].tx_hash),
                })
            }
            Decision::BuildVariant => {
                self.check_not_paused(snapshot)?;
                self.check_retry()?;
                self.build_and_sign(payout, look.topoheight, term).await
            }
            Decision::ForeignSpend => {
                self.ctx.chain.check_unknown_everywhere(payout).await?;
                let taken = TakenSlot::of_signed(payout);
                let step = self.slot_taken(snapshot, taken).await;
                self.note_used_by_another(payout.nonce);
                step
            }
            Decision::SlotTakenUnstable => Err(look.nonces.unsettled_for(payout)),
            Decision::SlotBehind => Err(look.nonces.behind(payout.nonce)),
            // The two states of an anchor come from one reading, so they cannot contradict each other.
            Decision::Inconsistent(_) if !payout.inputs.is_empty() => Err(Obstacle::Inconsistent(
                "the transaction is executed and stable, but its input is still unspent".to_owned(),
            )),
            Decision::Inconsistent(what) => Err(Obstacle::Inconsistent(what.to_owned())),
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
        look: &Look,
    ) -> Result<PayoutStep, Obstacle> {
        let waiting = self.await_execution(snapshot, payout, variant, look.topoheight);
        let outcome = waiting.await;
        let sent = self.lane.sent.of(payout, self.ctx.config.resend_interval);
        // An underpriced transaction is not resent: it must expire everywhere before it can be
        // replaced.
        if let Err(Obstacle::Pending(_) | Obstacle::NotEvicted { .. }) = outcome
            && let Some(missing) = look.missing_variant
            && sent[missing].is_due
            && snapshot.paused.is_none()
        {
            self.send(payout, missing).await;
        }
        outcome
    }

    /// Marks the slot as used by another transaction, which allows the payout to be abandoned.
    /// Requires enough observations, and that no daemon reports a variant as executed.
    fn note_used_by_another(&mut self, slot: u64) {
        let seen = self.lane.taken.count(&slot);
        if let Some(facts) = &mut self.lane.slot {
            facts.is_used_by_another = seen >= self.ctx.config.foreign_sightings;
        }
    }

    async fn look_at(&self, payout: &Payout) -> Result<Look, Obstacle> {
        let chain = &self.ctx.chain;
        let before = self.ctx.synced_tip(&self.alarms).await?;
        let nonces = chain.slot_of(payout, &before).await?;
        let executions = chain.executions(payout).await?;
        let mempools = match executions.iter().any(Option::is_some) {
            true => Mempools::empty(payout),
            false => chain.mempools(payout).await?,
        };
        let missing_variant = mempools.missing_variant();
        // If the daemon list failed over in between, use the lower stable topoheight.
        let after = self.ctx.synced_tip(&self.alarms).await?;
        let facts = Facts {
            slot: nonces.state_of(payout.nonce),
            stable_topoheight: before.stable_topoheight.min(after.stable_topoheight),
            executions,
            pending: mempools.pending,
        };
        Ok(Look { facts, nonces, topoheight: after.topoheight, missing_variant })
    }

    /// Checks that every trusted daemon agrees on an execution, because a confirmation is
    /// irreversible.
    pub(super) async fn check_shared(
        &self,
        tx: [u8; 32],
        execution: &Execution,
        stable_topoheight: u64,
    ) -> Result<(), Obstacle> {
        let chain = &self.ctx.chain;
        let shared = chain.check_shared(tx, execution, stable_topoheight).await;
        match &shared {
            Ok(()) => self.alarms.clear(AlarmKind::DaemonsDisagree),
            Err(obstacle @ Obstacle::DaemonsDisagree { .. }) => {
                let text = format!(
                    "{obstacle}; identify the faulty daemon and remove it from the configuration"
                );
                self.alarms.raise(AlarmKind::DaemonsDisagree, text, self.ctx.now_ms());
            }
            Err(_) => {}
        }
        shared
    }

    /// Fails while payouts are paused. A pause blocks anything that could move funds, but
    /// transactions already sent are still tracked.
    fn check_not_paused(&self, snapshot: &LedgerSnapshot) -> Result<(), Obstacle> {
        snapshot.paused.as_ref().map_or(Ok(()), |reason| Err(Obstacle::Paused(reason.clone())))
    }

    /// Sends the committed bytes of a variant to all daemons.
    pub(super) async fn send(&mut self, payout: &Payout, variant: usize) -> PayoutStep {
        let stored = &payout.variants[variant];
        self.ctx.at(PayoutPoint::BeforeSend);
        let (answer, text) = self.ctx.chain.submit(&stored.tx).await;
        self.ctx.at(PayoutPoint::AfterSend);
        self.lane.sent.note(stored.tx_hash, answer, &text);
        if answer != Answer::Taken {
            self.ctx.metrics.failed("send");
        }
        let tx_hash = hex::encode(stored.tx_hash);
        self.note_conflict(payout, &text);
        tracing::info!(
            step = "send",
            payout_id = payout.id,
            nonce = payout.nonce,
            variant = variant + 1,
            %tx_hash,
            answer = text,
            "payout step"
        );
        PayoutStep::Sent { payout_id: payout.id, tx_hash, answer: text }
    }

    pub(super) async fn confirm(
        &mut self,
        payout: &Payout,
        variant: usize,
        execution: Execution,
    ) -> Result<PayoutStep, Obstacle> {
        let stored = &payout.variants[variant];
        let (tx_hash, fee_atomic) = (hex::encode(stored.tx_hash), stored.fee_atomic);
        let topoheight = execution.topoheight;
        let body = Body::ConfirmPayout(ConfirmPayout {
            payout_id: payout.id,
            tx_hash: stored.tx_hash.to_vec(),
            block_hash: execution.block_hash.to_vec(),
            topoheight,
        });
        let (before, after) = (PayoutPoint::BeforeConfirm, PayoutPoint::AfterConfirm);
        self.propose(Proposal { step: "confirm_payout", before, after, body }).await?;
        self.clear_obstructions();
        self.ctx.metrics.confirmed.inc();
        let payees = payout.payees.len();
        self.ctx.metrics.confirmed_payees.inc_by(u64::try_from(payees).unwrap_or(u64::MAX));
        tracing::info!(
            step = "confirm",
            payout_id = payout.id,
            nonce = payout.nonce,
            payees,
            fee_atomic,
            %tx_hash,
            block = %hex::encode(execution.block_hash),
            topoheight,
            "payout step"
        );
        Ok(PayoutStep::Confirmed { payout_id: payout.id, tx_hash })
    }

    /// Clears the build and send alarms once one of the variants is pending or executed.
    fn clear_obstructions(&self) {
        for kind in
            [AlarmKind::NonceContested, AlarmKind::VariantsExhausted, AlarmKind::BuildFailing]
        {
            self.alarms.clear(kind);
        }
    }

    fn note_exhausted(&self, payout: &Payout, exhausted: bool) {
        if !exhausted {
            return self.alarms.clear(AlarmKind::VariantsExhausted);
        }
        let newest = payout.variants.last();
        let answer =
            newest.map(|variant| self.lane.sent.answer(variant.tx_hash)).unwrap_or_default();
        let detail = format!(
            "payout {}: all {} variants were rejected, the latest with: {answer}",
            payout.id,
            payout.variants.len()
        );
        self.alarms.raise(AlarmKind::VariantsExhausted, detail, self.ctx.now_ms());
    }

    fn note_conflict(&self, payout: &Payout, answer: &str) {
        if self.lane.sent.conflicts() < self.ctx.config.refusals_max {
            return self.alarms.clear(AlarmKind::NonceContested);
        }
        let slot = match payout.inputs.is_empty() {
            true => format!("nonce {}", payout.nonce),
            false => "an input".to_owned(),
        };
        let detail = format!(
            "payout {}: {slot} is claimed by another pending transaction: {answer}",
            payout.id
        );
        self.alarms.raise(AlarmKind::NonceContested, detail, self.ctx.now_ms());
    }
}
