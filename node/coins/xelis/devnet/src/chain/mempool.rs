//! Pending transactions, at most one per account and nonce.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use raftpool_xelis_chain::Hash;

use crate::transaction::Transaction;

#[derive(Debug, Clone)]
pub struct MempoolEntry {
    pub transaction: Arc<Transaction>,
    /// Arrival time, in seconds since the Unix epoch.
    pub first_seen_s: u64,
}

#[derive(Debug, Clone, Default)]
pub struct Mempool {
    by_hash: HashMap<Hash, MempoolEntry>,
    by_account: BTreeMap<[u8; 32], BTreeMap<u64, Hash>>,
}

impl Mempool {
    #[must_use]
    pub fn get(&self, hash: &Hash) -> Option<&MempoolEntry> {
        self.by_hash.get(hash)
    }

    /// Returns an account's pending transactions by nonce.
    #[must_use]
    pub fn for_account(&self, key: &[u8; 32]) -> Option<&BTreeMap<u64, Hash>> {
        self.by_account.get(key)
    }

    /// Returns the hash of the account's pending transaction with this nonce.
    pub(super) fn with_nonce(&self, key: &[u8; 32], nonce: u64) -> Option<Hash> {
        self.for_account(key)?.get(&nonce).copied()
    }

    /// Iterates over all pending transactions, ordered by account and nonce.
    pub fn iter(&self) -> impl Iterator<Item = &MempoolEntry> {
        self.by_account
            .values()
            .flat_map(BTreeMap::values)
            .filter_map(|hash| self.by_hash.get(hash))
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.by_hash.len()
    }

    /// Returns the total amount reserved by an account's pending transactions.
    #[must_use]
    pub fn spent_by_atomic(&self, key: &[u8; 32]) -> u64 {
        self.for_account(key)
            .into_iter()
            .flat_map(BTreeMap::values)
            .filter_map(|hash| self.by_hash.get(hash))
            .map(|entry| entry.transaction.draft.reserved_atomic())
            .sum()
    }

    pub(super) fn add(&mut self, transaction: Arc<Transaction>, first_seen_s: u64) {
        self.by_account
            .entry(transaction.draft.source)
            .or_default()
            .insert(transaction.draft.nonce, transaction.hash);
        let entry = MempoolEntry { transaction, first_seen_s };
        self.by_hash.insert(entry.transaction.hash, entry);
    }

    pub(super) fn remove(&mut self, hash: &Hash) -> Option<MempoolEntry> {
        let entry = self.by_hash.remove(hash)?;
        let draft = &entry.transaction.draft;
        if let Some(nonces) = self.by_account.get_mut(&draft.source) {
            nonces.remove(&draft.nonce);
            if nonces.is_empty() {
                self.by_account.remove(&draft.source);
            }
        }
        Some(entry)
    }

    pub(super) fn clear(&mut self) {
        self.by_hash.clear();
        self.by_account.clear();
    }

    /// Drops transactions that can no longer execute because their nonce has been used.
    pub(super) fn drop_used(&mut self, next_nonce: impl Fn(&[u8; 32]) -> u64) {
        let used: Vec<Hash> = self
            .by_hash
            .values()
            .filter(|entry| {
                entry.transaction.draft.nonce < next_nonce(&entry.transaction.draft.source)
            })
            .map(|entry| entry.transaction.hash)
            .collect();
        for hash in used {
            self.remove(&hash);
        }
    }

    /// Drops all transactions of an account whose next nonce is not pending, as the official daemon
    /// does. They would keep the missing one from being submitted again.
    pub(super) fn drop_after_gaps(&mut self, next_nonce: impl Fn(&[u8; 32]) -> u64) {
        let stranded: Vec<Hash> = self
            .by_account
            .iter()
            .filter(|&(key, nonces)| !nonces.contains_key(&next_nonce(key)))
            .flat_map(|(_, nonces)| nonces.values().copied())
            .collect();
        for hash in stranded {
            self.remove(&hash);
        }
    }
}
