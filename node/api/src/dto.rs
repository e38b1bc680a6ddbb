//! What the API says, field by field. These types are the API; the ledger's types never are.
//!
//! Units: names ending in `_atomic` are decimal text in the coin's atomic units; work and
//! difficulties are decimal text in expected hashes; names ending in `_ms` are numbers, in
//! milliseconds (points in time since the Unix epoch); `_bps` are hundredths of a percent;
//! hashes are 64 digits of lower-case hex; ratios are decimal text with six digits, rounded
//! down. A time that has not come and a value that is not known are `null`.

pub mod account;
pub mod admin;
pub mod archive;
pub mod ban;
pub mod block;
pub mod books;
pub mod branding;
pub mod change;
pub mod cluster;
pub mod coin;
pub mod connect;
pub mod destination;
pub mod drain;
pub mod effort;
pub mod event;
pub mod finance;
pub mod gateway;
pub mod group;
pub mod import;
pub mod incentive;
pub mod incident;
pub mod invitation;
pub mod journal;
mod keys;
pub mod lateness;
pub mod miner;
pub mod miner_admin;
pub mod names;
pub mod network;
pub mod node;
pub mod notice;
pub mod owner;
pub mod page;
pub mod panel;
pub mod payout;
pub mod pool;
pub mod price;
pub mod reconcile;
pub mod recovery;
pub mod refusal;
pub mod reward;
pub mod rules;
pub mod sale;
pub mod series;
pub mod settings;
pub mod source;
pub mod stray;
pub mod token;
pub mod word;
pub mod worker;

use std::collections::BTreeMap;

use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;

pub use crate::export::{self, selection};
pub use crate::number::{Decimal, Hash};
pub use page::{Page, PageBack};

/// Counts of refused shares under the names of their reasons.
pub(crate) fn rejects(counts: &BTreeMap<i32, u64>) -> BTreeMap<&'static str, u64> {
    let mut named = BTreeMap::new();
    for (reason, count) in counts {
        // A reason this release does not know is still a refusal: it is counted as "other".
        let reason = RejectReason::try_from(*reason).unwrap_or(RejectReason::RejectUnspecified);
        let sum: &mut u64 = named.entry(reject_reason_name(reason)).or_default();
        *sum = sum.saturating_add(*count);
    }
    named
}

/// Counts of refused shares, as the process has them, under the names of their reasons.
pub fn rejects_by_name(counts: BTreeMap<RejectReason, u64>) -> BTreeMap<&'static str, u64> {
    let counts = counts.into_iter();
    counts.map(|(reason, count)| (reject_reason_name(reason), count)).collect()
}

/// Counts as answers have them.
pub(crate) fn texts<T>(named: BTreeMap<&'static str, T>) -> BTreeMap<String, T> {
    let named = named.into_iter();
    named.map(|(name, value)| (name.into(), value)).collect()
}
