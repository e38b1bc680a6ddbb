//! Verifies the window's total against its entries and per-miner sums.

use std::collections::BTreeMap;

use crate::storage::key;
use crate::storage::record::{damaged, decode_u128};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let window = scan.load(key::window())?;
    let mut entries: BTreeMap<u64, u128> = BTreeMap::new();
    let mut numbers = Vec::new();
    // Scan from 0 to detect entries that were trimmed but not deleted.
    scan.each(key::window_entries_from(0), |key, entry| {
        *entries.entry(entry.miner).or_default() += decode_u128(&entry.score)?;
        numbers.extend(key::number_after_kind(key));
        Ok(())
    })?;
    let mut sums: BTreeMap<u64, u128> = BTreeMap::new();
    scan.each(key::window_sums_after(None), |key, sum| {
        let miner = key::number_after_kind(key).ok_or_else(|| damaged("window sum"))?;
        sums.insert(miner, decode_u128(&sum.score)?);
        Ok(())
    })?;
    let total: u128 = entries.values().sum();
    scan.check_equal("L8", || "window total".into(), decode_u128(&window.total_score)?, total);
    scan.check_equal("L8", || "miners in the window".into(), sums, entries);
    let expected: Vec<u64> = (window.first_entry..window.next_entry).collect();
    scan.check_equal("L8", || "window entries".into(), expected, numbers);
    Ok(())
}
