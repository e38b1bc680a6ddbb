//! Makes the daemons revalidate a transaction that blocks keep leaving out.
//!
//! Some daemons keep a transaction that a reorganization has invalidated, report it as pending, and
//! reject any other with its slot. After it is evicted and resent, a valid transaction is pending
//! as before, and an invalid one is rejected, which leads to a new variant. Both use the same slot,
//! so guarantee P3 holds even if other nodes still have the old one.

use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::driver::snapshot::LedgerSnapshot;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// Number of blocks before a pending transaction is evicted, and between evictions.
pub const PENDING_BLOCKS_MAX: u64 = 5;

/// A transaction that was observed in the mempool. The record outlives an execution, so that a
/// transaction that returns to the mempool after a deep reorganization is evicted immediately.
pub(super) struct Pending {
    tx: [u8; 32],
    /// The topoheight at which it was first seen or last evicted, or at which it was signed if an
    /// earlier leader sent it.
    since: u64,
    /// Why the last eviction failed.
    problem: Option<String>,
}

impl PayoutDriver {
    pub(super) async fn await_execution(
        &mut self,
        snapshot: &LedgerSnapshot,
        payout: &Payout,
        variant: usize,
        topoheight: u64,
    ) -> Result<PayoutStep, WaitReason> {
        let tx = payout.variants[variant].tx_hash;
        let seen_now = |problem| Pending { tx, since: topoheight, problem };
        let known = self.lane.pending.take().filter(|pending| pending.tx == tx);
        let pending = known.unwrap_or_else(|| {
            if self.lane.sent.contains(tx) {
                return seen_now(None);
            }
            // Counting from now would let frequent elections postpone the eviction forever.
            let since = payout.variants[variant].reference_topoheight.max(payout.reserved_height);
            Pending { tx, since, problem: None }
        });
        let is_overdue = topoheight.saturating_sub(pending.since) >= PENDING_BLOCKS_MAX;
        let coin = self.ctx.chain.coin.clone();
        // Do not evict while payouts are paused, as the transaction could not be resent.
        if is_overdue
            && snapshot.paused.is_none()
            && let Some(eviction) = coin.evict(tx)
        {
            let problem = eviction.await.err().map(|error| error.message);
            tracing::info!(
                step = "evict",
                payout_id = payout.id,
                tx_hash = hex::encode(tx),
                problem = problem.as_deref(),
                "payout step"
            );
            self.lane.pending = Some(seen_now(problem));
            // Resend even after a failure, because other daemons may have evicted it.
            return Ok(self.send(payout, variant).await);
        }
        let problem = pending.problem.clone();
        self.lane.pending = Some(pending);
        Err(match (self.pending_reason(payout, variant).await, problem) {
            (WaitReason::Pending(tx), Some(problem)) => WaitReason::NotEvicted { tx, problem },
            (reason, _) => reason,
        })
    }
}
