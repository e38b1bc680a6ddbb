//! Payout slots: a nonce of the pool's account, or a wallet output (`outputs.rs`).
//!
//! The chain executes at most one transaction per nonce, and only after all lower nonces are used.

use std::cmp::Ordering;
use std::fmt;

use raftpool_coin_traits::payout::{Input, NonceSource, Slots};
use raftpool_ledger::view::Payout;

use super::{Chain, Tip};
use crate::decision::{Slot, SlotState};
use crate::wait_reason::WaitReason;

/// The resource that every variant of a payout consumes, so that at most one executes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum PayoutSlot {
    Nonce(u64),
    Anchor(Input),
}

impl PayoutSlot {
    pub(crate) fn of(payout: &Payout) -> Self {
        payout.inputs.first().map_or(Self::Nonce(payout.nonce), |anchor| Self::Anchor(*anchor))
    }
}

impl fmt::Display for PayoutSlot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nonce(nonce) => write!(f, "nonce {nonce}"),
            Self::Anchor(_) => f.write_str("an input"),
        }
    }
}

/// The position of a wallet transaction that is not in the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum UnknownSpend {
    AtNonce(u64),
    AtHeight(u64),
}

impl UnknownSpend {
    /// Returns the value of the ledger's `unexplained_nonce` that covers this transaction and all
    /// earlier ones.
    pub(crate) fn marker(self) -> u64 {
        let (Self::AtNonce(position) | Self::AtHeight(position)) = self;
        position.saturating_add(1)
    }

    pub(crate) fn wait_reason(self) -> WaitReason {
        match self {
            Self::AtNonce(nonce) => WaitReason::SlotTaken(nonce),
            Self::AtHeight(_) => WaitReason::UnknownSpend,
        }
    }
}

/// One observation of a payout's slot.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SlotReading {
    pub(crate) state: SlotState,
    /// `None` for an anchor.
    nonces: Option<Nonces>,
}

/// The account's next nonce.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Nonces {
    /// At the chain tip.
    pub(crate) top: u64,
    /// At the stable topoheight.
    pub(crate) stable: u64,
}

/// The chain state of a signed payout's nonce, as last observed by this node while it was the
/// leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NonceInfo {
    pub payout_id: u64,
    /// The nonce that the payout is bound to.
    pub nonce: u64,
    /// The account's next nonce at the stable topoheight.
    pub stable_nonce: u64,
    /// The account's next nonce at the chain tip.
    pub top_nonce: u64,
    pub stable_topoheight: u64,
    /// Whether an unrelated transaction has irreversibly used the nonce. Requires repeated
    /// observations, and that no daemon reports any of the payout's transactions as executed.
    pub is_used_by_another: bool,
    /// Time of the observation, in milliseconds since the Unix epoch.
    pub at_ms: u64,
}

impl Chain {
    /// Queries the current state of a payout's slot. `tip` must have been read beforehand.
    pub(crate) async fn slot_of(
        &self,
        payout: &Payout,
        tip: &Tip,
    ) -> Result<SlotReading, WaitReason> {
        match (self.coin.slots(), PayoutSlot::of(payout)) {
            (Slots::Nonces(account), PayoutSlot::Nonce(nonce)) => {
                let nonces = Nonces::read(account).await?;
                Ok(SlotReading { state: nonces.state_of(nonce), nonces: Some(nonces) })
            }
            (Slots::Outputs(outputs), PayoutSlot::Anchor(anchor)) => {
                let state = self.anchor_state(outputs, payout, anchor, tip).await?;
                Ok(SlotReading { state, nonces: None })
            }
            (_, slot) => Err(WaitReason::Ledger(format!(
                "payout {} is bound to {slot}, which this chain does not have",
                payout.id
            ))),
        }
    }
}

impl Nonces {
    /// Fetches the account's current nonces from the daemons.
    pub(crate) async fn read(account: &dyn NonceSource) -> Result<Self, WaitReason> {
        let stable = account.stable_nonce().await;
        let stable = stable.map_err(WaitReason::daemon("stable nonce"))?;
        let top = account.nonce().await.map_err(WaitReason::daemon("nonce"))?;
        Ok(Self { top, stable })
    }

    /// Returns the state of `slot` implied by these nonces.
    fn state_of(self, slot: u64) -> SlotState {
        let seen = |next: u64| match next.cmp(&slot) {
            Ordering::Less => Slot::NotReached,
            Ordering::Equal => Slot::Free,
            Ordering::Greater => Slot::Used,
        };
        SlotState {
            top: seen(self.top),
            stable: seen(self.stable),
            is_consistent: self.stable <= self.top,
        }
    }

    /// Returns the slot for the next transaction.
    ///
    /// # Errors
    ///
    /// Fails while an execution is unstable, because a reorganization may free its slot again.
    pub(crate) fn free_slot(self) -> Result<u64, WaitReason> {
        if self.top == self.stable { Ok(self.top) } else { Err(self.unsettled()) }
    }

    /// Returns the wait reason for a slot whose state differs between the tip and the stable chain.
    pub(crate) fn unsettled(self) -> WaitReason {
        let Self { top, stable } = self;
        WaitReason::SlotUnsettled { top, stable }
    }
}

impl SlotReading {
    /// Returns the wait reason for a slot that is neither free nor irreversibly used.
    pub(crate) fn unsettled(self, payout: &Payout) -> WaitReason {
        self.nonces.map_or(WaitReason::InputUnsettled(payout.id), Nonces::unsettled)
    }

    /// Returns the wait reason for a slot that the chain has not reached.
    pub(crate) fn behind(self, payout: &Payout, nonce_floor: u64) -> WaitReason {
        match self.nonces {
            // The chain has dropped a foreign transaction, which the pool cannot repeat.
            Some(Nonces { top, .. }) if top >= nonce_floor => {
                WaitReason::NonceGap { payout_id: payout.id, free: top }
            }
            Some(Nonces { top, .. }) => {
                WaitReason::SlotBehind { expected: payout.nonce, found: top }
            }
            None => self.unsettled(payout),
        }
    }

    /// Returns the public description of an open payout's slot.
    pub(crate) fn to_info(self, payout: &Payout, stable_topoheight: u64, at_ms: u64) -> NonceInfo {
        // The admin socket's response requires nonces for every coin.
        let placeholder = |slot| payout.nonce + u64::from(slot == Slot::Used);
        NonceInfo {
            payout_id: payout.id,
            nonce: payout.nonce,
            stable_nonce: self.nonces.map_or(placeholder(self.state.stable), |it| it.stable),
            top_nonce: self.nonces.map_or(placeholder(self.state.top), |it| it.top),
            stable_topoheight,
            is_used_by_another: false,
            at_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_next_nonce_is_free() {
        let state = |top, stable| Nonces { top, stable }.state_of(5);
        assert!(state(5, 5).is_free());
        assert!(state(6, 6).is_finally_used());
        // A reorganization can make the tip and the stable state differ in either direction.
        for (top, stable, expected) in [
            (6, 5, (Slot::Used, Slot::Free)),
            (5, 4, (Slot::Free, Slot::NotReached)),
            (4, 4, (Slot::NotReached, Slot::NotReached)),
        ] {
            let state = state(top, stable);
            assert_eq!((state.top, state.stable), expected);
            assert!(!state.is_free() && !state.is_finally_used());
        }
    }

    #[test]
    fn stable_nonce_above_tip_is_inconsistent() {
        for (top, stable) in [(5, 6), (6, 7), (4, 5)] {
            let state = Nonces { top, stable }.state_of(5);
            assert!(!state.is_consistent && !state.is_finally_used());
        }
    }
}
