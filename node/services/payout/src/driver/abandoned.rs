//! Tracks the transactions of abandoned payouts.
//!
//! The amounts of an abandoned payout are returned to the balances, but one of its transactions can
//! still execute while its slot is free. Nothing else happens between that execution and its
//! confirmation, which charges the payees, because a payout in between would pay them twice
//! (guarantee P3).

use raftpool_ledger::differences::is_lost;
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::chain::Tip;
use crate::chain::slots::PayoutSlot;
use crate::context::Context;
use crate::decision::{Execution, SlotState};
use crate::driver::snapshot::LedgerSnapshot;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

impl PayoutDriver {
    /// Confirms an abandoned payout that was executed.
    ///
    /// # Errors
    ///
    /// Fails while an execution is not final or its existence cannot be determined.
    pub(super) async fn follow_abandoned(
        &mut self,
        snapshot: &LedgerSnapshot,
    ) -> Result<Option<PayoutStep>, WaitReason> {
        // A reorganization may have freed their slots.
        if snapshot.differences.iter().any(is_lost) {
            self.state.defunct.clear();
        }
        for id in &snapshot.abandoned_ids {
            if self.state.defunct.contains(id) {
                continue;
            }
            let Some(payout) = self.ctx.read(|view| view.stored_payout(*id))? else {
                continue;
            };
            let tip = self.ctx.synced_tip(&self.alarms).await?;
            let stable = tip.stable_topoheight;
            let chain = &self.ctx.chain;
            let slot = chain.slot_of(&payout, &tip).await?.state;
            let mut executions = chain.executions(&payout).await?.into_iter().enumerate();
            if let Some((variant, Some(execution))) = executions.find(|(_, each)| each.is_some()) {
                let confirmed = self.confirm_late(&payout, variant, execution, stable);
                return confirmed.await.map(Some);
            }
            if !is_bound(&self.ctx, &payout)? && is_defunct(&self.ctx, &payout, slot, &tip).await? {
                self.state.defunct.insert(*id);
            }
        }
        Ok(None)
    }

    async fn confirm_late(
        &mut self,
        payout: &Payout,
        variant: usize,
        execution: Execution,
        stable: u64,
    ) -> Result<PayoutStep, WaitReason> {
        let payout_id = payout.id;
        let tx_hash = payout.variants[variant].tx_hash;
        let tx = hex::encode(tx_hash);
        let topoheight = execution.topoheight;
        if topoheight > stable {
            return Err(WaitReason::Unstable { tx, topoheight, stable });
        }
        self.cross_check_execution(tx_hash, &execution, stable).await?;
        tracing::warn!(payout_id, tx, "an abandoned payout was executed; charging its payees");
        self.confirm(payout, variant, execution).await
    }
}

/// Returns whether an abandoned payout that has not executed never will on this chain.
pub(crate) async fn is_defunct(
    ctx: &Context,
    payout: &Payout,
    slot: SlotState,
    tip: &Tip,
) -> Result<bool, WaitReason> {
    let is_defunct = slot.is_finally_used()
        || (slot.is_free() && has_lost_anchor(ctx, payout, tip).await == Ok(true));
    if is_defunct {
        ctx.chain.check_not_executed(payout).await?;
    }
    Ok(is_defunct)
}

/// Returns whether the ledger knows of nothing that could have spent or removed the anchor.
fn is_bound(ctx: &Context, payout: &Payout) -> Result<bool, WaitReason> {
    Ok(ctx.read(|view| view.bound_abandoned_ids())?.contains(&payout.id))
}

/// Returns whether an unspent anchor existed only on a branch that the chain has dropped.
async fn has_lost_anchor(ctx: &Context, payout: &Payout, tip: &Tip) -> Result<bool, WaitReason> {
    let PayoutSlot::Anchor(anchor) = PayoutSlot::of(payout) else {
        return Ok(false);
    };
    if is_bound(ctx, payout)? {
        return Ok(false);
    }
    // The anchor may be the change of an earlier payout that can still execute.
    if ctx.read(|view| view.open_payouts())?.iter().any(|open| open.id < payout.id) {
        return Ok(false);
    }
    let wallet = ctx.trusted_wallet(tip.topoheight).await?;
    if wallet.has_output(anchor).await? || ctx.chain.mempools(payout).await?.pending.contains(&true)
    {
        return Ok(false);
    }
    // The wallet may have seen it spent before the daemon has.
    let spends = wallet.spends(tip.stable_topoheight).await?;
    Ok(spends.iter().all(|spend| !spend.inputs.contains(&anchor)))
}
