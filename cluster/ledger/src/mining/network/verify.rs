//! Verifies the network samples against their stored summary.

use crate::mining::network;
use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let samples = network::all(scan.state)?;
    let fees = scan.load(key::network_fees())?;
    let label = || "network sample totals".into();
    scan.check_equal("L10", label, fees, network::summary(&samples));
    for pair in samples.windows(2) {
        let [before, after] = pair else { continue };
        let expected = before.last_topoheight + 1 + after.unreadable_blocks;
        let label = || "start of a network sample".into();
        scan.check_equal("L10", label, after.first_topoheight, expected);
    }
    Ok(())
}
