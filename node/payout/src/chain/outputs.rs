//! The slot of a payout on a chain of outputs: its anchor.

use std::collections::HashMap;

use parking_lot::Mutex;
use raftpool_coin::payout::{Input, OutputSource};
use raftpool_ledger::view::Payout;

use super::slots::Nonces;
use super::{Chain, Tip};
use crate::obstacle::Obstacle;

/// The topoheight at which each anchor was first seen spent by another transaction. A daemon does not say
/// where an output was spent, so the spend counts as stable once that topoheight is.
#[derive(Default)]
pub(super) struct SpentSince(Mutex<HashMap<Input, u64>>);

impl Chain {
    /// The state of an anchor, expressed as an account whose only nonce is the payout's.
    pub(super) async fn anchor_state(
        &self,
        outputs: &dyn OutputSource,
        payout: &Payout,
        tip: &Tip,
    ) -> Result<Nonces, Obstacle> {
        let no_inputs = || Obstacle::Ledger(format!("payout {} has no inputs", payout.id));
        let anchor = *payout.inputs.first().ok_or_else(no_inputs)?;
        if tip.topoheight < payout.reserved_height {
            let (ours, reserved) = (tip.topoheight, payout.reserved_height);
            return Err(Obstacle::BelowReservation { ours, reserved });
        }
        let is_spent = outputs.is_spent(anchor).await;
        let is_spent = is_spent.map_err(Obstacle::daemon("spent outputs"))?;
        let own = match is_spent {
            true => self.executions(payout).await?.into_iter().flatten().next(),
            false => None,
        };
        let spent_at = if is_spent && own.is_none() {
            // Read after the anchor, so that it is not below the block that spent it.
            let now = self.believed_tip().await?.topoheight;
            Some(*self.spent_since.0.lock().entry(anchor).or_insert(now))
        } else {
            self.spent_since.0.lock().remove(&anchor);
            own.map(|execution| execution.topoheight)
        };
        let is_stable = spent_at.is_some_and(|at| at <= tip.stable_topoheight);
        Ok(Nonces {
            top: payout.nonce + u64::from(is_spent),
            stable: payout.nonce + u64::from(is_stable),
        })
    }
}
