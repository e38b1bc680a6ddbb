//! The slots of payouts in terms of nonces: the chain executes at most one transaction with a nonce, and
//! only after one with each nonce below it. `outputs.rs` expresses an anchor in the same terms.

use std::cmp::Ordering;

use raftpool_coin::payout::{NonceSource, Slots};
use raftpool_ledger::view::{Payout, PayoutStatus};

use super::{Chain, Tip};
use crate::alarm::AlarmKind;
use crate::decision::{Slot, SlotState};
use crate::obstacle::Obstacle;

/// The account's next nonce.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Nonces {
    /// At the top.
    pub(crate) top: u64,
    /// Where the chain is stable.
    pub(crate) stable: u64,
}

/// What the chain says of the nonce of a signed payout, as this node saw it last while leading.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NonceFacts {
    /// The payout.
    pub payout_id: u64,
    /// The nonce it is bound to.
    pub nonce: u64,
    /// The account's next nonce where the chain is stable.
    pub stable_nonce: u64,
    /// The account's next nonce at the top.
    pub top_nonce: u64,
    /// Up to here the chain does not change.
    pub stable_topoheight: u64,
    /// Whether the nonce is used up for good by none of the payout's transactions: seen again and
    /// again, and no daemon knows one of them as executed.
    pub is_used_by_another: bool,
    /// When it was seen, in milliseconds since the Unix epoch.
    pub at_ms: u64,
}

impl Chain {
    /// What the daemons say now about a payout's slot; `tip` was read before.
    pub(crate) async fn slot_of(&self, payout: &Payout, tip: &Tip) -> Result<Nonces, Obstacle> {
        match self.coin.slots() {
            Slots::Nonces(account) => Nonces::read(account).await,
            Slots::Outputs(outputs) => self.anchor_state(outputs, payout, tip).await,
        }
    }
}

impl Nonces {
    /// The account's nonces, as the daemons say now.
    pub(crate) async fn read(account: &dyn NonceSource) -> Result<Self, Obstacle> {
        let stable = account.stable_nonce().await;
        let stable = stable.map_err(Obstacle::daemon("stable nonce"))?;
        let top = account.nonce().await.map_err(Obstacle::daemon("nonce"))?;
        Ok(Self { top, stable })
    }

    /// What they say of a slot.
    pub(crate) fn state_of(self, slot: u64) -> SlotState {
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

    /// The slot of the next transaction.
    ///
    /// # Errors
    /// While an execution is not stable, because a reorder may give its slot back.
    pub(crate) fn free_slot(self) -> Result<u64, Obstacle> {
        match self.top == self.stable {
            true => Ok(self.top),
            false => Err(self.unsettled()),
        }
    }

    /// Why nothing is done while a slot is used or free only at the top.
    pub(crate) fn unsettled(self) -> Obstacle {
        let Self { top, stable } = self;
        Obstacle::SlotUnsettled { top, stable }
    }

    /// The same for the slot of this payout.
    pub(crate) fn unsettled_for(self, payout: &Payout) -> Obstacle {
        match payout.inputs.is_empty() {
            true => self.unsettled(),
            false => Obstacle::InputUnsettled(payout.id),
        }
    }

    /// Why nothing is done while the chain has not come to a slot.
    pub(crate) fn behind(self, slot: u64) -> Obstacle {
        Obstacle::SlotBehind { expected: slot, found: self.top }
    }

    /// What others may know of an open payout's slot.
    pub(crate) fn shown(self, payout: &Payout, stable_topoheight: u64, at_ms: u64) -> NonceFacts {
        NonceFacts {
            payout_id: payout.id,
            nonce: payout.nonce,
            stable_nonce: self.stable,
            top_nonce: self.top,
            stable_topoheight,
            is_used_by_another: false,
            at_ms,
        }
    }
}

/// The account's next nonce as far as the books explain it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ExplainedNonces {
    /// All below are used for good.
    lowest: u64,
    /// None below was used by what the books do not know, or an operator has accepted it.
    highest: u64,
}

/// How a free slot goes with the books.
pub(crate) enum SlotHistory {
    /// It follows the newest payout, or is that of an abandoned one, which is taken again.
    Explained,
    /// The books know it as used: the daemon is behind.
    Behind(Obstacle),
    /// The wallet paid something these books do not know, as after a restore from an old backup, and
    /// paying on could pay twice.
    Unexplained(TakenSlot),
}

impl ExplainedNonces {
    /// After a payout that has ended; none when it says nothing about its nonce.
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

    /// Before the first payout, when the nonces below `start` are the wallet's own past.
    pub(crate) fn before_payouts(start: u64) -> Self {
        Self { lowest: start, highest: start }
    }

    /// The same, when all below `floor` are known as used: an older payout may be confirmed last.
    pub(crate) fn used_below(self, floor: u64) -> Self {
        Self { lowest: self.lowest.max(floor), highest: self.highest.max(floor) }
    }

    /// The same, when an operator has accepted all below `accepted`.
    pub(crate) fn accepted_below(self, accepted: u64) -> Self {
        Self { highest: self.highest.max(accepted), ..self }
    }

    /// What it means that `slot` is free.
    pub(crate) fn history_of(self, slot: u64) -> SlotHistory {
        let Self { lowest, highest } = self;
        if slot < lowest {
            return SlotHistory::Behind(Obstacle::SlotBehind { expected: lowest, found: slot });
        }
        if slot <= highest {
            return SlotHistory::Explained;
        }
        SlotHistory::Unexplained(TakenSlot {
            slot,
            unexplained_nonce: slot,
            kind: AlarmKind::UnexplainedNonce,
            detail: format!(
                "the chain's next nonce is {slot}, but the ledger accounts only for nonces below \
                 {highest}: run `raftpool payout reconcile` to see who was paid"
            ),
        })
    }
}

/// A slot that is used up by nothing the ledger knows.
pub(crate) struct TakenSlot {
    pub(crate) slot: u64,
    /// The account's next nonce, when payouts stop for it only once; 0: whenever it is seen.
    pub(crate) unexplained_nonce: u64,
    pub(crate) kind: AlarmKind,
    /// What an operator is told.
    pub(crate) detail: String,
}

impl TakenSlot {
    fn of_anchor(payout: &Payout) -> Self {
        Self {
            slot: payout.nonce,
            unexplained_nonce: 0,
            kind: AlarmKind::ForeignSpend,
            detail: format!(
                "an input of payout {} was spent by a transaction that is not one of its variants: \
                 run `raftpool payout reconcile` to see the transaction",
                payout.id
            ),
        }
    }

    /// An outgoing transaction on a chain of outputs. Payouts stop once for everything up to its height.
    pub(crate) fn of_unknown(tx_hash: [u8; 32], topoheight: u64) -> Self {
        Self {
            slot: topoheight,
            unexplained_nonce: topoheight.saturating_add(1),
            kind: AlarmKind::UnexplainedNonce,
            detail: format!(
                "the wallet sent transaction {}, which is not in the ledger: run `raftpool payout \
                 reconcile` to record it",
                hex::encode(tx_hash)
            ),
        }
    }

    /// That of a payout of which nothing was ever signed.
    pub(crate) fn of_unsigned(payout: &Payout) -> Self {
        if !payout.inputs.is_empty() {
            return Self::of_anchor(payout);
        }
        let (id, nonce) = (payout.id, payout.nonce);
        Self {
            slot: nonce,
            // When it is released after that, the next payout goes on from here.
            unexplained_nonce: nonce.saturating_add(1),
            kind: AlarmKind::ForeignSpend,
            detail: format!(
                "nonce {nonce} of payout {id} has been used, but the ledger has no transaction for \
                 it: run `raftpool payout reconcile` to see who was paid"
            ),
        }
    }

    /// That of a payout none of whose transactions was executed.
    pub(crate) fn of_signed(payout: &Payout) -> Self {
        if !payout.inputs.is_empty() {
            return Self::of_anchor(payout);
        }
        let (id, nonce) = (payout.id, payout.nonce);
        Self {
            slot: nonce,
            unexplained_nonce: 0,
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
    fn a_nonce_is_free_only_while_it_is_the_next_one() {
        let state = |top, stable| Nonces { top, stable }.state_of(5);
        assert!(state(5, 5).is_free());
        assert!(state(6, 6).is_used_for_good());
        // An execution at the top may still be undone, and one that was undone may not be yet.
        for (top, stable, expected) in [
            (6, 5, (Slot::Used, Slot::Free)),
            (5, 4, (Slot::Free, Slot::NotReached)),
            (4, 4, (Slot::NotReached, Slot::NotReached)),
        ] {
            let state = state(top, stable);
            assert_eq!((state.top, state.stable), expected);
            assert!(!state.is_free() && !state.is_used_for_good());
        }
    }

    #[test]
    fn nonces_out_of_order_are_not_believed() {
        for (top, stable) in [(5, 6), (6, 7), (4, 5)] {
            let state = Nonces { top, stable }.state_of(5);
            assert!(!state.is_consistent && !state.is_used_for_good());
        }
    }

    #[test]
    fn a_free_nonce_goes_with_the_books_or_is_behind_or_unexplained() {
        let books = ExplainedNonces { lowest: 5, highest: 5 };
        assert!(matches!(books.history_of(4), SlotHistory::Behind(_)));
        assert!(matches!(books.history_of(5), SlotHistory::Explained));
        assert!(matches!(books.history_of(6), SlotHistory::Unexplained(_)));
        let accepted = books.accepted_below(6);
        assert!(matches!(accepted.history_of(6), SlotHistory::Explained));
    }
}
