//! Transactions that are in only one daemon's mempool.
//!
//! When a reorganization reverts a transaction, the official daemon returns it to its own mempool
//! without announcing it. If no peer ever had it, only that daemon's templates include it.

use std::sync::Arc;

use super::{Chain, mempool::MempoolEntry};
use crate::transaction::Transaction;

/// The part of one daemon's mempool that the network does not have.
#[derive(Debug, Default)]
pub struct Unannounced(Vec<MempoolEntry>);

impl Chain {
    /// Returns all executed transactions.
    #[must_use]
    pub fn executed(&self) -> Vec<Arc<Transaction>> {
        let hashes = self.executed_in.keys();
        let known = hashes.filter_map(|hash| self.transactions.get(hash));
        known.cloned().collect()
    }

    /// Adds to `unannounced` the transactions that a daemon executed on its own branch and this
    /// chain did not.
    pub fn keep_reverted(&self, executed: Vec<Arc<Transaction>>, unannounced: &mut Unannounced) {
        let first_seen_s = self.now_ms() / 1_000;
        let returned = executed
            .into_iter()
            .filter(|transaction| self.rules.returns_to_mempool && self.has_free_nonce(transaction))
            .map(|transaction| MempoolEntry { transaction, first_seen_s });
        unannounced.0.extend(returned);
    }

    /// Runs `action` with `unannounced` temporarily added to the mempool.
    pub fn with_unannounced<T>(
        &mut self,
        unannounced: &mut Unannounced,
        action: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let own = &mut unannounced.0;
        own.retain(|entry| self.has_free_nonce(&entry.transaction));
        for entry in own.iter() {
            let transaction = Arc::clone(&entry.transaction);
            self.mempool.add(transaction, entry.first_seen_s);
        }
        let result = action(self);
        own.retain(|entry| self.mempool.remove(&entry.transaction.hash).is_some());
        result
    }

    /// Returns whether the transaction's nonce is neither used nor claimed by a transaction in the
    /// shared mempool.
    pub(super) fn has_free_nonce(&self, transaction: &Transaction) -> bool {
        let draft = &transaction.draft;
        draft.nonce >= self.accounts.next_nonce(&draft.source)
            && self.mempool.with_nonce(&draft.source, draft.nonce).is_none()
    }
}
