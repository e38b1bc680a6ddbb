//! Payout slots: a nonce of the pool's account, or a wallet output (`outputs.rs`).
//!
//! The chain executes at most one transaction per nonce, and only after all lower nonces are used.

use std::cmp::Ordering;
use std::fmt;

use raftpool_coin::payout::{Input, NonceSource, Slots};
use raftpool_ledger::view::{Payout, PayoutStatus};

use super::{Chain, Tip};
use crate::alarm::AlarmKind;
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
        match self.top == self.stable {
            true => Ok(self.top),
            false => Err(self.unsettled()),
        }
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
    pub(crate) fn behind(self, payout: &Payout) -> WaitReason {
        match self.nonces {
            Some(nonces) => WaitReason::SlotBehind { expected: payout.nonce, found: nonces.top },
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

/// The range of next nonces that is consistent with the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ExplainedNonces {
    /// All lower nonces are irreversibly used.
    lowest: u64,
    /// Every use of a lower nonce is known to the ledger or was accepted by an operator.
    highest: u64,
}

/// How the chain's free slot relates to the ledger.
pub(crate) enum SlotHistory {
    /// The slot follows the newest payout, or belongs to an abandoned payout and is reused.
    Explained,
    /// The ledger records the slot as used, so the daemon is behind.
    Behind(WaitReason),
    /// The wallet made a payment that is missing from the ledger, for example after a restore from
    /// an old backup. Continuing could pay miners twice.
    Unexplained(TakenSlot),
}

impl ExplainedNonces {
    /// Returns the range implied by a finished payout, or `None` if its status implies nothing
    /// about its nonce.
    pub(crate) fn after(payout: &Payout) -> Option<Self> {
        let next = match &payout.status {
            PayoutStatus::Abandoned { keeps_nonce: true, .. } => payout.nonce,
            PayoutStatus::Confirmed { .. } | PayoutStatus::Abandoned { .. } => {
                payout.nonce.saturating_add(1)
            }
            PayoutStatus::Reserved | PayoutStatus::Signed | PayoutStatus::Released { .. } => {
                return None;
            }
        };
        Some(Self { lowest: next, highest: next })
    }

    /// Returns the range before the first payout. Nonces below `start` predate the pool.
    pub(crate) fn before_payouts(start: u64) -> Self {
        Self { lowest: start, highest: start }
    }

    /// Marks all nonces below `floor` as used. Needed because an older payout may be confirmed
    /// last.
    pub(crate) fn used_below(self, floor: u64) -> Self {
        Self { lowest: self.lowest.max(floor), highest: self.highest.max(floor) }
    }

    /// Marks all nonces below `accepted` as accepted by an operator.
    pub(crate) fn accepted_below(self, accepted: u64) -> Self {
        Self { highest: self.highest.max(accepted), ..self }
    }

    /// Classifies the chain's free `slot`.
    pub(crate) fn history_of(self, slot: u64) -> SlotHistory {
        let Self { lowest, highest } = self;
        if slot < lowest {
            return SlotHistory::Behind(WaitReason::SlotBehind { expected: lowest, found: slot });
        }
        if slot <= highest {
            return SlotHistory::Explained;
        }
        SlotHistory::Unexplained(TakenSlot {
            slot: Some(PayoutSlot::Nonce(slot)),
            spend: Some(UnknownSpend::AtNonce(slot - 1)),
            kind: AlarmKind::UnexplainedNonce,
            detail: format!(
                "the chain's next nonce is {slot}, but the ledger accounts only for nonces below \
                 {highest}: run `raftpool payout reconcile` to see who was paid"
            ),
        })
    }
}

/// A slot used by a transaction that is not in the ledger.
pub(crate) struct TakenSlot {
    pub(crate) slot: Option<PayoutSlot>,
    /// Set if this should pause payouts only once, instead of on every detection.
    pub(crate) spend: Option<UnknownSpend>,
    pub(crate) kind: AlarmKind,
    /// The message for the operator.
    pub(crate) detail: String,
}

impl TakenSlot {
    fn for_anchor(payout: &Payout) -> Self {
        Self {
            slot: Some(PayoutSlot::of(payout)),
            spend: None,
            kind: AlarmKind::ForeignSpend,
            detail: format!(
                "an input of payout {} was spent by a transaction that is not one of its variants: \
                 run `raftpool payout reconcile` to see the transaction",
                payout.id
            ),
        }
    }

    /// Describes an unknown outgoing transaction on an output-based chain. Payouts pause once for
    /// everything up to its height.
    pub(crate) fn for_unknown_tx(tx_hash: [u8; 32], topoheight: u64) -> Self {
        Self {
            slot: None,
            spend: Some(UnknownSpend::AtHeight(topoheight)),
            kind: AlarmKind::UnexplainedNonce,
            detail: format!(
                "the wallet sent transaction {}, which is not in the ledger: run `raftpool payout \
                 reconcile` to record it",
                hex::encode(tx_hash)
            ),
        }
    }

    /// Describes the slot of a payout that was never signed.
    pub(crate) fn for_unsigned(payout: &Payout) -> Self {
        let PayoutSlot::Nonce(nonce) = PayoutSlot::of(payout) else {
            return Self::for_anchor(payout);
        };
        let id = payout.id;
        Self {
            slot: Some(PayoutSlot::Nonce(nonce)),
            // If the payout is then released, the next one continues from here.
            spend: Some(UnknownSpend::AtNonce(nonce)),
            kind: AlarmKind::ForeignSpend,
            detail: format!(
                "nonce {nonce} of payout {id} has been used, but the ledger has no transaction for \
                 it: run `raftpool payout reconcile` to see who was paid"
            ),
        }
    }

    /// Describes the slot of a signed payout with no executed variant.
    pub(crate) fn for_signed(payout: &Payout) -> Self {
        let PayoutSlot::Nonce(nonce) = PayoutSlot::of(payout) else {
            return Self::for_anchor(payout);
        };
        let id = payout.id;
        Self {
            slot: Some(PayoutSlot::Nonce(nonce)),
            spend: None,
            kind: AlarmKind::ForeignSpend,
            detail: format!(
                "nonce {nonce} of payout {id} was used by a transaction that is not one of its \
                 variants: run `raftpool payout reconcile` to see who was paid"
            ),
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

    #[test]
    fn free_nonce_is_classified_against_ledger() {
        let explained = ExplainedNonces { lowest: 5, highest: 5 };
        assert!(matches!(explained.history_of(4), SlotHistory::Behind(_)));
        assert!(matches!(explained.history_of(5), SlotHistory::Explained));
        assert!(matches!(explained.history_of(6), SlotHistory::Unexplained(_)));
        let accepted = explained.accepted_below(6);
        assert!(matches!(accepted.history_of(6), SlotHistory::Explained));
    }
}
