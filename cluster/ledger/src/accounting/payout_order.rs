//! The order in which balances are paid, which a draft keeps for the miners that it changes.

use raftpool_proto::ledger as row;

use crate::storage::key::{self, Key, Mark};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// A threshold that no balance reaches.
pub(crate) const NEVER: u64 = u64::MAX;

/// Returns the part of a balance that a payment may take.
pub(crate) fn payable_atomic(miner: &row::Miner) -> u64 {
    miner.balance_atomic.saturating_sub(miner.waiting_atomic)
}

/// The order in which balances are paid.
#[derive(Clone, Copy)]
pub(crate) enum PayoutOrder {
    /// Before `Rule::PayoutQueue`. Miners with their own threshold are in a separate index, and
    /// only while their balance reaches it.
    LargestFirst,
    Queue {
        threshold_atomic: u64,
        /// A closed coin waives the miners' own thresholds.
        is_closed: bool,
    },
}

impl PayoutOrder {
    /// Returns whether a miner belongs in the queue.
    pub(crate) fn is_queued(self, miner: &row::Miner) -> bool {
        match self {
            Self::LargestFirst => false,
            Self::Queue { threshold_atomic, is_closed: true } => {
                payable_atomic(miner) >= threshold_atomic && miner.payable_from_atomic != NEVER
            }
            Self::Queue { threshold_atomic, is_closed: false } => {
                payable_atomic(miner) >= threshold_atomic.max(miner.payable_from_atomic)
            }
        }
    }

    /// Returns a miner's key in the index from which payees are selected.
    pub(crate) fn index_key(self, address: &str, miner: &row::Miner) -> Option<Key<Mark>> {
        if let Self::Queue { .. } = self {
            return miner.due.map(|due| key::queued(due.index, address));
        }
        let balance = miner.balance_atomic;
        match miner.payable_from_atomic {
            _ if balance == 0 => None,
            NEVER => None,
            0 => Some(key::balance(balance, address)),
            threshold if balance < threshold => None,
            _ => Some(key::own_balance(balance, address)),
        }
    }
}

impl LedgerView<'_> {
    /// Returns the part of an address's balance that a payment may take.
    pub(crate) fn payable_balance(&self, address: &str) -> ViewResult<u64> {
        Ok(self.load(key::miner(address))?.as_ref().map_or(0, payable_atomic))
    }

    pub(crate) fn payout_order(&self) -> ViewResult<PayoutOrder> {
        if !self.has_rule(Rule::PayoutQueue)? {
            return Ok(PayoutOrder::LargestFirst);
        }
        let threshold_atomic = self.settings()?.map_or(NEVER, |it| it.payout_threshold_atomic);
        Ok(PayoutOrder::Queue { threshold_atomic, is_closed: self.is_closed()? })
    }
}
