//! Verifies the index of a miner's shortened names.

use std::collections::BTreeSet;

use raftpool_proto::ledger as row;

use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(
    scan: &mut Scan<'_>,
    address: &str,
    workers: &[(String, row::Worker)],
) -> Result<(), StateError> {
    let mut index = BTreeSet::new();
    scan.each(key::numbered_names(address), |key, record| {
        index.insert((key::number_at_end(key), record.name));
        Ok(())
    })?;
    let numbered = workers.iter().filter(|(_, worker)| worker.name_number > 0);
    let expected = numbered.map(|(name, worker)| (Some(worker.name_number), name.clone()));
    if index != expected.collect() {
        scan.report("L10", format!("the shortened names of {address} do not match their index"));
    }
    Ok(())
}
