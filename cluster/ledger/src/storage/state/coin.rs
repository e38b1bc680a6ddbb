//! The state, scoped to one coin.
//!
//! Typed keys always carry the default coin's prefix, so the view of another coin swaps that prefix
//! with its own in per-coin keys. A swap hides no record, so the view of any coin can be layered on
//! the view of any other.

use std::borrow::Cow;

use crate::storage::archive::Archive;
use crate::storage::coin::CoinId;
use crate::storage::key::{coin_of, is_per_coin, set_coin};
use crate::storage::state::{Changes, Direction, ScanVisitor, StateError, StateRead};

/// The records of one coin, and the global records.
pub struct CoinState<'a> {
    base: &'a dyn StateRead,
    base_coin: CoinId,
    coin: CoinId,
}

impl<'a> CoinState<'a> {
    /// Creates the view of `coin`. `base` may be scoped to any coin.
    pub fn new(base: &'a dyn StateRead, coin: CoinId) -> Self {
        let base_coin = base.coin();
        Self { base, base_coin, coin }
    }

    /// Translates changes made through this view to the keys of its base.
    pub(crate) fn to_base(&self, changes: Changes) -> Changes {
        if self.coin == self.base_coin {
            return changes;
        }
        let translate = |(mut key, change): (Vec<u8>, _)| {
            if let Some(prefix) = self.base_prefix(&key) {
                set_coin(&mut key, prefix);
            }
            (key, change)
        };
        changes.into_iter().map(translate).collect()
    }

    /// Returns the prefix of a key in the base, or `None` if it is unchanged.
    fn base_prefix(&self, key: &[u8]) -> Option<CoinId> {
        if self.coin == self.base_coin || !is_per_coin(key) {
            return None;
        }
        Some(swap_prefix(self.base_coin, swap_prefix(self.coin, coin_of(key))))
    }
}

fn swap_prefix(coin: CoinId, prefix: CoinId) -> CoinId {
    match prefix {
        CoinId::DEFAULT => coin,
        prefix if prefix == coin => CoinId::DEFAULT,
        prefix => prefix,
    }
}

fn with_prefix(key: &[u8], prefix: CoinId) -> Vec<u8> {
    let mut key = key.to_vec();
    set_coin(&mut key, prefix);
    key
}

impl StateRead for CoinState<'_> {
    fn coin(&self) -> CoinId {
        self.coin
    }

    fn archive(&self) -> Option<&dyn Archive> {
        self.base.archive()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        match self.base_prefix(key) {
            Some(prefix) => self.base.get(&with_prefix(key, prefix)),
            None => self.base.get(key),
        }
    }

    /// A range covers only one kind of record, so its start determines its scope.
    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        let Some(prefix) = self.base_prefix(start) else {
            return self.base.scan(start, end, direction, visit);
        };
        let own_prefix = coin_of(start);
        let (start, end) = (with_prefix(start, prefix), with_prefix(end, prefix));
        self.base.scan(&start, &end, direction, &mut |key, value| {
            visit(&with_prefix(key, own_prefix), value)
        })
    }
}
