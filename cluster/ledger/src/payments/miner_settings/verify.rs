//! Verifies preferences and holds against the miner records.

use std::collections::{BTreeMap, BTreeSet};

use crate::accounting::miners::payable_from;
use crate::storage::key;
use crate::storage::record::text;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let mut preferences = BTreeMap::new();
    scan.each(key::all_preferences(), |key, own| {
        preferences.insert(text(key::text_after_kind(key))?, own);
        Ok(())
    })?;
    let mut held = BTreeSet::new();
    scan.each(key::holds_after(None), |key, _| {
        held.insert(text(key::text_after_kind(key))?);
        Ok(())
    })?;
    let mut expected = BTreeMap::new();
    for address in preferences.keys().chain(&held) {
        let own = preferences.get(address).cloned().unwrap_or_default();
        let from = payable_from(&own, held.contains(address));
        if from > 0 {
            expected.insert(address.clone(), from);
        }
    }
    let mut found = BTreeMap::new();
    scan.each(key::miners_after(None), |key, miner| {
        if miner.payable_from_atomic > 0 {
            let address = text(key::text_after_kind(key))?;
            found.insert(address, miner.payable_from_atomic);
        }
        Ok(())
    })?;
    let label = || "miner payout thresholds and holds".into();
    scan.check_equal("L10", label, found, expected);
    Ok(())
}
