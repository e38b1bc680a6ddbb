//! Request and response types. These define the API; ledger types are never exposed.
//!
//! Each subject defines its own types. This module has the shared ones.
//!
//! # Units
//!
//! - Fields ending in `_atomic` are decimal strings in the coin's atomic units.
//! - Work and difficulty are decimal strings in expected hashes.
//! - Fields ending in `_ms` are numbers in milliseconds. Timestamps count from the Unix epoch.
//! - Fields ending in `_bps` are hundredths of a percent.
//! - Hashes are 64 lower-case hex digits.
//! - Ratios are decimal strings with six decimal places, rounded down.
//! - Unknown values and times of events that have not happened yet are `null`.

pub(crate) mod keys;
pub mod page;

use std::collections::BTreeMap;

use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;
use serde::{Deserialize, Deserializer};

pub use page::{Page, PageBack};
pub(crate) use raftpool_dto::number;
pub use raftpool_dto::number::{Decimal, Hash};
pub use raftpool_dto::{enums, open_enum};

/// Converts the ledger's rejected share counts to a map keyed by reason name.
pub(crate) fn rejects(counts: &BTreeMap<i32, u64>) -> BTreeMap<&'static str, u64> {
    let mut by_name = BTreeMap::new();
    for (reason, count) in counts {
        // Reasons unknown to this release are counted as "other".
        let reason = RejectReason::try_from(*reason).unwrap_or(RejectReason::RejectUnspecified);
        let sum: &mut u64 = by_name.entry(reject_reason_name(reason)).or_default();
        *sum = sum.saturating_add(*count);
    }
    by_name
}

/// Converts in-memory rejected share counts to a map keyed by reason name.
pub fn rejects_by_name(counts: BTreeMap<RejectReason, u64>) -> BTreeMap<&'static str, u64> {
    let counts = counts.into_iter();
    counts.map(|(reason, count)| (reject_reason_name(reason), count)).collect()
}

pub(crate) fn with_string_keys<T>(by_name: BTreeMap<&'static str, T>) -> BTreeMap<String, T> {
    let by_name = by_name.into_iter();
    by_name.map(|(name, value)| (name.into(), value)).collect()
}

/// Distinguishes a null field, `Some(None)`, from an absent one, `None`.
pub(crate) fn deserialize_present<'de, T, D>(deserializer: D) -> Result<Option<Option<T>>, D::Error>
where
    T: Deserialize<'de>,
    D: Deserializer<'de>,
{
    Option::<T>::deserialize(deserializer).map(Some)
}
