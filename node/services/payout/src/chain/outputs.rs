//! Tracks a payout's slot on an output-based chain, where the slot is its anchor.

use std::collections::HashMap;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::{Input, OutputSource};
use raftpool_ledger::view::Payout;

use super::{Chain, Tip};
use crate::decision::{Slot, SlotState};
use crate::wait_reason::WaitReason;

/// A daemon can keep a transaction in its mempool after another has spent its anchor. The anchor of
/// a long-pending transaction is therefore still checked, at heights that are multiples of this.
const PENDING_CHECK_BLOCKS: u64 = 10;

/// The state of anchors that no variant has spent.
#[derive(Default)]
pub(super) struct Anchors(Mutex<HashMap<Input, Anchor>>);

#[derive(Clone, Copy)]
enum Anchor {
    /// A variant is pending, and the anchor counts as unspent below this topoheight.
    PendingUntil(u64),
    /// First seen spent by another transaction at this topoheight. Daemons do not report where an
    /// output was spent, so the spend counts as stable once this topoheight is.
    SpentSince(u64),
}

impl Anchors {
    /// Returns whether to check an anchor even though a variant is pending. All anchors are due at
    /// the same heights, so that they can share a query.
    fn is_check_due(&self, anchor: Input, topoheight: u64) -> bool {
        let after = |blocks: u64| (topoheight + blocks).next_multiple_of(PENDING_CHECK_BLOCKS);
        let mut anchors = self.0.lock();
        let first = Anchor::PendingUntil(after(PENDING_CHECK_BLOCKS));
        match anchors.entry(anchor).or_insert(first) {
            Anchor::PendingUntil(until) if topoheight < *until => false,
            Anchor::PendingUntil(until) => {
                *until = after(1);
                true
            }
            Anchor::SpentSince(_) => true,
        }
    }

    fn record_unspent(&self, anchor: Input) {
        let mut anchors = self.0.lock();
        if let Some(Anchor::SpentSince(_)) = anchors.get(&anchor) {
            anchors.remove(&anchor);
        }
    }

    /// Marks the anchor as spent and returns the topoheight at which it was first seen spent.
    fn record_spent(&self, anchor: Input, topoheight: u64) -> u64 {
        let mut anchors = self.0.lock();
        if let Some(Anchor::SpentSince(since)) = anchors.get(&anchor) {
            return *since;
        }
        anchors.insert(anchor, Anchor::SpentSince(topoheight));
        topoheight
    }
}

impl Chain {
    /// Returns the state of a payout's anchor.
    pub(super) async fn anchor_state(
        &self,
        outputs: &dyn OutputSource,
        payout: &Payout,
        anchor: Input,
        tip: &Tip,
    ) -> Result<SlotState, WaitReason> {
        if tip.topoheight < payout.reserved_height {
            let ours = tip.topoheight;
            let reserved = payout.reserved_height;
            return Err(WaitReason::BelowReservation { ours, reserved });
        }
        let spent_at = self.spent_at(outputs, payout, anchor, tip).await?;
        let is_stable = spent_at.is_some_and(|at| at <= tip.stable_topoheight);
        let slot = |is_used| if is_used { Slot::Used } else { Slot::Free };
        Ok(SlotState {
            top: slot(spent_at.is_some()),
            stable: slot(is_stable),
            is_consistent: true,
        })
    }

    /// Returns the topoheight at which the anchor counts as spent, if any.
    ///
    /// Querying an output is expensive for a daemon, so the payout's variants are checked first. A
    /// pending variant can hide a foreign spend for some blocks. That only delays the alarm,
    /// because the only actions on a signed payout with an unspent anchor are signing and sending
    /// variants that spend it.
    async fn spent_at(
        &self,
        outputs: &dyn OutputSource,
        payout: &Payout,
        anchor: Input,
        tip: &Tip,
    ) -> Result<Option<u64>, WaitReason> {
        if let Some(topoheight) = self.executed_at(payout, anchor).await? {
            return Ok(Some(topoheight));
        }
        let mempools = self.mempools(payout).await;
        let is_pending = mempools.is_ok_and(|mempools| mempools.pending.contains(&true));
        if is_pending && !self.anchors.is_check_due(anchor, tip.topoheight) {
            return Ok(None);
        }
        let is_spent = outputs.is_spent(anchor).await;
        if !is_spent.map_err(WaitReason::daemon("spent outputs"))? {
            self.anchors.record_unspent(anchor);
            return Ok(None);
        }
        // A variant may have been executed in the meantime.
        if let Some(topoheight) = self.executed_at(payout, anchor).await? {
            return Ok(Some(topoheight));
        }
        // Read the tip after the anchor, so that it is not below the block that spent it.
        let now = self.trusted_tip().await?.topoheight;
        Ok(Some(self.anchors.record_spent(anchor, now)))
    }

    async fn executed_at(&self, payout: &Payout, anchor: Input) -> Result<Option<u64>, WaitReason> {
        let execution = self.executions(payout).await?.into_iter().flatten().next();
        if execution.is_some() {
            self.anchors.0.lock().remove(&anchor);
        }
        Ok(execution.map(|execution| execution.topoheight))
    }
}
