//! Compares the fee of a signed payout with the currently required fee.
//!
//! A pending transaction cannot be replaced, so a variant with a higher fee is built only while no
//! daemon has one. The comparison needs the wallet; if it fails, the stored bytes are sent
//! unchanged.

use raftpool_ledger::view::Payout;
use tokio::time::Instant;

use super::PayoutDriver;
use crate::wait_reason::WaitReason;

impl PayoutDriver {
    /// Returns whether this variant's fee is too low and the required fee is within the budget.
    pub(super) async fn needs_fee_bump(&self, payout: &Payout, variant: usize) -> bool {
        let fee_atomic = payout.variants[variant].fee_atomic;
        let budget_atomic = payout.fee_budget_atomic();
        let has_room = payout.variants.len() < self.ctx.config.variants_max as usize;
        if !has_room || fee_atomic >= budget_atomic {
            return false;
        }
        let required = self.required_fee(payout).await;
        required.is_some_and(|required| (fee_atomic + 1..=budget_atomic).contains(&required))
    }

    /// Returns the reason a variant is still pending. The wallet is queried only once the payout
    /// has stalled.
    pub(super) async fn pending_reason(&mut self, payout: &Payout, variant: usize) -> WaitReason {
        let stored = &payout.variants[variant];
        let tx = hex::encode(stored.tx_hash);
        let fee_atomic = stored.fee_atomic;
        let config = &self.ctx.config;
        if !self.lane.stall.is_stalled_for(config.stall_timeout) {
            self.lane.required_fee = None;
            return WaitReason::Pending(tx);
        }
        let is_fresh = |(at, _): &(Instant, _)| at.elapsed() < config.resend_interval;
        let estimate = match self.lane.required_fee.filter(is_fresh) {
            Some(known) => known,
            None => (Instant::now(), self.required_fee(payout).await),
        };
        self.lane.required_fee = Some(estimate);
        match estimate.1 {
            Some(required_atomic) if required_atomic > fee_atomic => WaitReason::Underpriced {
                tx,
                fee_atomic,
                required_atomic,
                currency: self.ctx.chain.currency,
            },
            _ => WaitReason::Pending(tx),
        }
    }

    async fn required_fee(&self, payout: &Payout) -> Option<u64> {
        let chain = &self.ctx.chain;
        let transfers = chain.transfers(&payout.payees).ok()?;
        let wallet = chain.ready_wallet(None).await.ok()?;
        let estimate = wallet.fee_atomic(&transfers, &payout.inputs);
        let timeout = self.ctx.config.wallet_timeout;
        tokio::time::timeout(timeout, estimate).await.ok()?.ok()
    }
}
