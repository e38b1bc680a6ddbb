//! Keeps a hostile or broken miner from affecting others (guarantee P9).
//!
//! The measures escalate, and each affects honest miners less than the next:
//!
//! 1. Limits on connections and requests (`connection_limits`).
//! 2. Verifying the shares of productive connections first (`standing`).
//! 3. Making room for productive workers on a full node (`eviction`).
//! 4. Bans of workers that submit invalid shares (`reputation`, `bans`, `ban_proposer`).
//!
//! None of them blocks an IP address, because strangers can share one.

pub(crate) mod ban_proposer;
pub(crate) mod bans;
pub(crate) mod connection_limits;
pub(crate) mod eviction;
pub(crate) mod ledger_bans;
pub(crate) mod local_bans;
pub(crate) mod malformed;
pub(crate) mod new_workers;
pub(crate) mod reputation;
pub(crate) mod standing;

use std::collections::HashMap;
use std::hash::Hash;

/// Decrements the count for `key`, and removes the entry at zero.
pub(crate) fn decrement<K: Hash + Eq>(counts: &mut HashMap<K, usize>, key: &K) {
    if let Some(count) = counts.get_mut(key) {
        *count -= 1;
        if *count == 0 {
            counts.remove(key);
        }
    }
}
