//! Tracks the transactions of abandoned payouts.
//!
//! The amounts of an abandoned payout are returned to the balances, but one of its transactions can
//! still execute while its slot is free. Nothing else happens between that execution and its
//! confirmation, which charges the payees, because a payout in between would pay them twice
//! (guarantee P3).

use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::decision::Execution;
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
                let confirmed = self.confirm_late(snapshot, &payout, variant, execution, stable);
                return confirmed.await.map(Some);
            }
            if slot.is_finally_used() {
                chain.check_not_executed(&payout).await?;
                self.state.defunct.insert(*id);
            }
        }
        self.alarms.clear(AlarmKind::AbandonedExecuted);
        Ok(None)
    }

    async fn confirm_late(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        variant: usize,
        execution: Execution,
        stable: u64,
    ) -> Result<PayoutStep, WaitReason> {
        let (payout_id, tx_hash) = (payout.id, payout.variants[variant].tx_hash);
        let (tx, topoheight) = (hex::encode(tx_hash), execution.topoheight);
        if topoheight > stable {
            return Err(self.ctx.chain.unstable(tx, topoheight, stable));
        }
        if !snapshot.has_corrections {
            let reason = WaitReason::AbandonedExecuted { payout_id, tx };
            let (kind, now_ms) = (AlarmKind::AbandonedExecuted, self.ctx.now_ms());
            self.alarms.raise(kind, reason.to_string(), now_ms);
            return Err(reason);
        }
        self.cross_check_execution(tx_hash, &execution, stable).await?;
        tracing::warn!(payout_id, tx, "an abandoned payout was executed; charging its payees");
        self.confirm(payout, variant, execution).await
    }
}
