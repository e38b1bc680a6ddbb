//! Balances and nonces, versioned by topoheight so that any reorganization can be undone.

use std::collections::{BTreeMap, BTreeSet};

use crate::transaction::Payment;

/// One entry of an account's nonce history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NonceVersion {
    /// The next nonce that the account may use.
    pub nonce: u64,
    /// Topoheight at which this entry was written.
    pub topoheight: u64,
    /// Topoheight of the previous entry.
    pub previous_topoheight: Option<u64>,
}

#[derive(Debug, Clone, Default)]
struct Account {
    nonces: Vec<(u64, u64)>,
    balances: Vec<(u64, u64)>,
}

/// An account's state before a reorganization rolled it back.
#[derive(Debug, Clone, Copy)]
struct UndoRecord {
    /// Sequence number of the rollback across all accounts, starting at 1.
    number: u64,
    nonce: u64,
    /// `None` if the account has been credited since the rollback.
    balance_atomic: Option<u64>,
}

#[derive(Debug, Clone, Default)]
pub struct Accounts {
    // Ordered to make listings deterministic.
    by_key: BTreeMap<[u8; 32], Account>,
    /// Each account's rollbacks since its last spend, oldest first.
    undone: BTreeMap<[u8; 32], Vec<UndoRecord>>,
    undo_count: u64,
}

impl Accounts {
    /// Returns the newest nonce entry, or `None` if the account does not exist.
    #[must_use]
    pub fn nonce(&self, key: &[u8; 32]) -> Option<NonceVersion> {
        let nonces = &self.by_key.get(key)?.nonces;
        version_at(nonces, nonces.len().checked_sub(1)?)
    }

    /// Returns the nonce entry written at exactly `topoheight`.
    #[must_use]
    pub fn nonce_at(&self, key: &[u8; 32], topoheight: u64) -> Option<NonceVersion> {
        let nonces = &self.by_key.get(key)?.nonces;
        version_at(nonces, nonces.iter().position(|(at, _)| *at == topoheight)?)
    }

    /// Returns the account's next nonce, or 0 if the account does not exist.
    #[must_use]
    pub fn next_nonce(&self, key: &[u8; 32]) -> u64 {
        self.nonce(key).map_or(0, |version| version.nonce)
    }

    /// Returns the current balance.
    #[must_use]
    pub fn balance_atomic(&self, key: &[u8; 32]) -> u64 {
        self.balance_at(key, u64::MAX)
    }

    /// Returns the balance after the block at `topoheight`, in atomic units.
    #[must_use]
    pub fn balance_at(&self, key: &[u8; 32], topoheight: u64) -> u64 {
        self.by_key
            .get(key)
            .map_or(0, |account| value_at(&account.balances, topoheight).unwrap_or(0))
    }

    /// Returns whether the account existed after the block at `topoheight`.
    #[must_use]
    pub fn is_registered_at(&self, key: &[u8; 32], topoheight: u64) -> bool {
        self.by_key
            .get(key)
            .and_then(|account| account.nonces.first())
            .is_some_and(|(at, _)| *at <= topoheight)
    }

    /// Counts the distinct payees that did not exist after the block at `topoheight`.
    #[must_use]
    pub fn count_new(&self, payments: &[Payment], topoheight: u64) -> usize {
        let payees = payments.iter().map(|payment| payment.destination);
        let new = payees.filter(|key| !self.is_registered_at(key, topoheight));
        new.collect::<BTreeSet<_>>().len()
    }

    /// Iterates over each account's key, next nonce and balance.
    pub fn iter(&self) -> impl Iterator<Item = ([u8; 32], u64, u64)> {
        self.by_key.keys().map(|key| (*key, self.next_nonce(key), self.balance_atomic(key)))
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.by_key.len()
    }

    /// Returns the total number of account rollbacks.
    pub(crate) fn undo_count(&self) -> u64 {
        self.undo_count
    }

    /// Returns the next nonce and the balance as seen by a wallet that synchronized at
    /// `undo_count`.
    ///
    /// After synchronizing, a wallet refreshes its balance only when a block affects the account,
    /// and its nonce only when it spends.
    pub(crate) fn wallet_view(&self, key: &[u8; 32], undo_count: u64) -> (u64, u64) {
        let undone = self.undone.get(key).into_iter().flatten();
        let mut missed = undone.filter(|undone| undone.number > undo_count);
        let nonce = missed.clone().next().map(|undone| undone.nonce);
        let balance_atomic = missed.find_map(|undone| undone.balance_atomic);
        (
            nonce.unwrap_or_else(|| self.next_nonce(key)),
            balance_atomic.unwrap_or_else(|| self.balance_atomic(key)),
        )
    }

    pub(super) fn credit(&mut self, key: [u8; 32], amount_atomic: u64, topoheight: u64) {
        if let Some(all) = self.undone.get_mut(&key) {
            all.iter_mut().for_each(|it| it.balance_atomic = None);
            all.dedup_by(|later, earlier| {
                let is_same = later.nonce == earlier.nonce;
                if is_same {
                    earlier.number = later.number;
                }
                is_same
            });
        }
        let balance = self.balance_atomic(&key).saturating_add(amount_atomic);
        let account = self.by_key.entry(key).or_default();
        if account.nonces.is_empty() {
            account.nonces.push((topoheight, 0));
        }
        put(&mut account.balances, topoheight, balance);
    }

    /// Raises an account's balance at every topoheight.
    pub(super) fn endow(&mut self, key: [u8; 32], amount_atomic: u64) {
        if !self.by_key.contains_key(&key) {
            self.credit(key, 0, 0);
        }
        self.undone.remove(&key);
        for (_, balance) in &mut self.by_key.entry(key).or_default().balances {
            *balance = balance.saturating_add(amount_atomic);
        }
    }

    /// Debits the amount and consumes one nonce.
    pub(super) fn spend(&mut self, key: [u8; 32], amount_atomic: u64, topoheight: u64) {
        let balance = self.balance_atomic(&key).saturating_sub(amount_atomic);
        let nonce = self.next_nonce(&key) + 1;
        self.undone.remove(&key);
        let account = self.by_key.entry(key).or_default();
        put(&mut account.balances, topoheight, balance);
        put(&mut account.nonces, topoheight, nonce);
    }

    /// Rolls back an account's changes at `topoheight` and later.
    pub(super) fn undo_from(&mut self, key: &[u8; 32], topoheight: u64) {
        self.undo_count += 1;
        let before = UndoRecord {
            number: self.undo_count,
            nonce: self.next_nonce(key),
            balance_atomic: Some(self.balance_atomic(key)),
        };
        let Some(account) = self.by_key.get_mut(key) else {
            return;
        };
        self.undone.entry(*key).or_default().push(before);
        account.balances.retain(|(at, _)| *at < topoheight);
        account.nonces.retain(|(at, _)| *at < topoheight);
        if account.nonces.is_empty() {
            self.by_key.remove(key);
        }
    }
}

fn put(history: &mut Vec<(u64, u64)>, topoheight: u64, value: u64) {
    match history.last_mut() {
        Some((at, last)) if *at == topoheight => *last = value,
        _ => history.push((topoheight, value)),
    }
}

fn value_at(history: &[(u64, u64)], topoheight: u64) -> Option<u64> {
    let after = history.partition_point(|(at, _)| *at <= topoheight);
    history.get(after.checked_sub(1)?).map(|(_, value)| *value)
}

fn version_at(history: &[(u64, u64)], index: usize) -> Option<NonceVersion> {
    let (topoheight, nonce) = *history.get(index)?;
    let previous_topoheight = index.checked_sub(1).map(|before| history[before].0);
    Some(NonceVersion { nonce, topoheight, previous_topoheight })
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: [u8; 32] = [1; 32];

    #[test]
    fn nonce_history_walks_back_and_undoes() {
        let mut accounts = Accounts::default();
        accounts.credit(KEY, 100, 1);
        accounts.credit(KEY, 100, 5);
        accounts.spend(KEY, 30, 7);
        accounts.spend(KEY, 30, 9);
        let version = accounts.nonce(&KEY).unwrap();
        assert_eq!(
            (version.nonce, version.topoheight, version.previous_topoheight),
            (2, 9, Some(7))
        );
        let version = accounts.nonce_at(&KEY, 7).unwrap();
        assert_eq!((version.nonce, version.previous_topoheight), (1, Some(1)));
        assert_eq!(accounts.nonce_at(&KEY, 8), None);
        assert_eq!((accounts.balance_at(&KEY, 6), accounts.balance_atomic(&KEY)), (200, 140));

        accounts.undo_from(&KEY, 9);
        assert_eq!((accounts.next_nonce(&KEY), accounts.balance_atomic(&KEY)), (1, 170));
        accounts.undo_from(&KEY, 1);
        assert_eq!(accounts.len(), 0);
        assert!(!accounts.is_registered_at(&KEY, 100));
    }
}
