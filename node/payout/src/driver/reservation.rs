//! Opens a payout once it is due, a slot is free and the wallet covers it.

use raftpool_coin::payout::Slots;
use raftpool_ledger::command::{Payee, ReservePayout, command::Body};

use super::PayoutDriver;
use crate::PayoutPoint;
use crate::alarm::AlarmKind;
use crate::chain::PoolWallet;
use crate::chain::slots::{ExplainedNonces, Nonces, SlotHistory, TakenSlot};
use crate::context::Proposal;
use crate::driver::snapshot::LedgerSnapshot;
use crate::plan::claims::Claims;
use crate::plan::{PayoutPlan, PlanLimits, Planner};
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

impl PayoutDriver {
    /// Checks whether a payout is due using only the ledger, before any daemon or wallet is
    /// queried.
    pub(super) fn check_due(&mut self, snapshot: &LedgerSnapshot) -> Result<(), WaitReason> {
        let settings = snapshot.settings.as_ref().ok_or(WaitReason::NoSettings)?;
        if let Some(reason) = &snapshot.paused {
            return Err(WaitReason::Paused(reason.clone()));
        }
        if snapshot.is_full() {
            return Err(WaitReason::OpenLimit(snapshot.open.len()));
        }
        self.check_retry()?;
        let is_searching = self.state.isolation.is_urgent();
        let wait_ms = snapshot.due_in_ms(settings, is_searching, self.ctx.now_ms());
        if wait_ms > 0 {
            return Err(WaitReason::NotDue(wait_ms));
        }
        self.check_candidates(&PlanLimits::new(settings, snapshot, self.ctx.chain.coin.params()))
    }

    pub(super) async fn reserve(
        &mut self,
        snapshot: &LedgerSnapshot,
        term: u64,
    ) -> Result<PayoutStep, WaitReason> {
        self.check_due(snapshot)?;
        let settings = snapshot.settings.as_ref().ok_or(WaitReason::NoSettings)?;
        let tip = self.ctx.synced_tip(&self.alarms).await?;
        wallet_start::record_missing(&self.ctx).await?;
        let payout_id = snapshot.next_payout_id;
        let mut slot = payout_id;
        if let Slots::Nonces(account) = self.ctx.chain.coin.slots() {
            slot = Nonces::read(account).await?.free_slot()?;
            if let Some(stop) = self.check_history(snapshot, slot).await? {
                return Ok(stop);
            }
        }
        let wallet = self.trusted_wallet(tip.topoheight).await?;
        if let Some(stop) = self.check_spends(snapshot, &wallet).await? {
            return Ok(stop);
        }
        let (holdings, owed_atomic) = self.check_solvency(snapshot, &wallet).await?;
        let rules = PlanLimits::new(settings, snapshot, self.ctx.chain.coin.params());
        let planned = self.plan_payout(snapshot, &rules, &wallet).await?;
        let pool_fee_budget_atomic = planned.pool_fee_budget_atomic;
        self.check_covered(snapshot, holdings, owed_atomic + u128::from(pool_fee_budget_atomic))?;
        let (count, amount_atomic) = totals(&planned.payees);
        let abandoned = snapshot.executable_abandoned.iter().map(|payout| payout.id);
        let body = Body::ReservePayout(ReservePayout {
            payout_id,
            nonce: slot,
            payees: planned.payees,
            term,
            pool_fee_budget_atomic,
            inputs: planned.inputs.iter().map(|input| input.to_vec()).collect(),
            reserved_height: planned.inputs.first().map_or(0, |_| tip.topoheight),
            continues_round: planned.continues_round,
            defunct_payout_ids: abandoned.filter(|id| self.state.defunct.contains(id)).collect(),
        });
        let (before, after) = (PayoutPoint::BeforeReserve, PayoutPoint::AfterReserve);
        let proposal = Proposal { step: "reserve_payout", before, after, body };
        if let Err(reason) = self.propose(proposal).await {
            if matches!(reason, WaitReason::Rejected { .. }) {
                self.retry_later(reason.to_string());
            }
            return Err(reason);
        }
        tracing::info!(
            step = "reserve",
            payout_id,
            nonce = slot,
            payees = count,
            amount_atomic,
            pool_fee_budget_atomic,
            "payout step"
        );
        Ok(PayoutStep::Reserved { payout_id })
    }

    /// Checks that the chain's free slot follows the ledger's last one, or belongs to a forcibly
    /// abandoned payout and is being reused.
    async fn check_history(
        &mut self,
        snapshot: &LedgerSnapshot,
        slot: u64,
    ) -> Result<Option<PayoutStep>, WaitReason> {
        let explained = match snapshot.next_slot {
            Some(explained) => explained,
            None => {
                let start = wallet_start::find(&self.ctx).await?;
                let accepted = self.ctx.read(|view| view.payout_unexplained_nonce())?;
                ExplainedNonces::before_payouts(start.nonce).accepted_below(accepted)
            }
        };
        let history = explained.history_of(slot);
        if let SlotHistory::Behind(reason) = history {
            return Err(self.slot_behind(slot, reason));
        }
        self.state.behind.clear();
        self.alarms.clear(AlarmKind::NonceBehind);
        if let SlotHistory::Unexplained(taken) = history {
            return self.handle_taken_slot(snapshot, taken).await.map(Some);
        }
        self.lane.taken.clear();
        self.alarms.clear(AlarmKind::ForeignSpend);
        self.alarms.clear(AlarmKind::UnexplainedNonce);
        Ok(None)
    }

    /// Checks the wallet's history for payments missing from the ledger, which is the only way to
    /// detect them without nonces. Each reservation covers the history since the previous one, or
    /// since the wallet's start for the first.
    async fn check_spends(
        &mut self,
        snapshot: &LedgerSnapshot,
        wallet: &PoolWallet,
    ) -> Result<Option<PayoutStep>, WaitReason> {
        if !self.ctx.chain.has_outputs() {
            return Ok(None);
        }
        let (newest, accepted) = self.ctx.read(|view| {
            Ok((view.stored_payouts(None, 1)?.pop(), view.payout_unexplained_nonce()?))
        })?;
        let start = wallet_start::find(&self.ctx).await?;
        let lag_max = self.ctx.config.wallet_lag_max;
        let checked = newest.map_or(0, |payout| payout.reserved_height.saturating_sub(lag_max));
        let from = checked.max(start.topoheight).max(accepted);
        let mut spends = wallet.spends(from).await?;
        spends.retain(|spend| spend.topoheight >= from);
        spends.sort_by_key(|spend| spend.topoheight);
        for spend in spends.iter().rev() {
            if self.ctx.read(|view| view.payout_id_of(&spend.hash))?.is_none() {
                let taken = TakenSlot::for_unknown_tx(spend.hash, spend.topoheight);
                return self.handle_taken_slot(snapshot, taken).await.map(Some);
            }
        }
        self.lane.taken.clear();
        self.alarms.clear(AlarmKind::UnexplainedNonce);
        Ok(None)
    }

    /// Tolerates a briefly lagging daemon, and raises an alarm if the lag persists.
    fn slot_behind(&mut self, slot: u64, reason: WaitReason) -> WaitReason {
        if self.state.behind.add(&slot) >= self.ctx.config.foreign_observations {
            let detail = format!("{reason}: check whether the daemon or the ledger is wrong");
            self.alarms.raise(AlarmKind::NonceBehind, detail, self.ctx.now_ms());
        }
        reason
    }

    /// Fails if no balance is currently payable.
    fn check_candidates(&mut self, rules: &PlanLimits) -> Result<(), WaitReason> {
        let found = self.planner().candidates(rules).map(drop);
        if found.is_err() {
            self.alarms.clear(AlarmKind::PoolFeesTooLow);
        }
        found
    }

    /// Plans a payout, and raises an alarm if the pool cannot cover the network fee.
    async fn plan_payout(
        &mut self,
        snapshot: &LedgerSnapshot,
        rules: &PlanLimits,
        wallet: &PoolWallet,
    ) -> Result<PayoutPlan, WaitReason> {
        let attempts = Claims::attempts(snapshot, &self.state.defunct);
        let planned = self.planner().plan(rules, wallet, &attempts).await;
        match &planned {
            Err(reason @ WaitReason::PoolFeesTooLow { .. }) => {
                let kind = AlarmKind::PoolFeesTooLow;
                self.alarms.raise(kind, reason.to_string(), self.ctx.now_ms());
                self.retry_later(reason.to_string());
            }
            Err(reason @ WaitReason::FeesTooHigh { .. }) => self.retry_later(reason.to_string()),
            Err(_) => {}
            Ok(_) => self.alarms.clear(AlarmKind::PoolFeesTooLow),
        }
        planned
    }

    fn planner(&mut self) -> Planner<'_> {
        Planner { ctx: &self.ctx, isolation: &mut self.state.isolation }
    }
}

fn totals(payees: &[Payee]) -> (usize, u128) {
    (payees.len(), payees.iter().map(|payee| u128::from(payee.transfer_atomic)).sum())
}
