//! Verifies the index and the sums of a miner's retired workers.

use std::collections::BTreeSet;

use raftpool_proto::ledger as row;

use super::combine_rejects;
use crate::mining::series::Rejects;
use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(
    scan: &mut Scan<'_>,
    address: &str,
    workers: &[(String, row::Worker)],
) -> Result<(), StateError> {
    let mut index = BTreeSet::new();
    let mut rejects = Rejects::new();
    for (name, worker) in workers {
        if let Some(time_ms) = worker.retired_at_ms {
            index.insert(key::retirement(address, time_ms, name).into_bytes());
            combine_rejects(&mut rejects, worker, u64::wrapping_add);
        }
    }
    if scan.keys(key::retirements_since(address, 0))? != index {
        scan.report("L10", format!("the retired workers of {address} do not match their index"));
    }
    let stored = scan.load(key::retired_rejects(address))?.rejects;
    let label = || format!("rejected shares of the retired workers of {address}");
    scan.check_equal("L10", label, stored, rejects);
    Ok(())
}
