//! Metrics about the network's blocks and the pool's stray blocks.

use prometheus::proto::MetricFamily;
use raftpool_ledger::view::{NetworkFees, StrayCounts};

use super::families::{gauge, gauges};

/// Collects the scanned topoheight, the published fee average and the stray block counts.
pub(super) fn collect(
    fees: Option<NetworkFees>,
    strays: StrayCounts,
    families: &mut Vec<MetricFamily>,
) {
    if let Some(fees) = fees {
        families.push(gauge(
            "raftpool_network_scanned_topoheight",
            "Topoheight of the latest stable network block scanned.",
            fees.last_topoheight as f64,
        ));
        families.push(gauge(
            "raftpool_network_fees_average_atomic",
            "Published average of transaction fees per network block, in atomic units.",
            fees.average_fees_atomic as f64,
        ));
    }
    let acknowledged = strays.total.saturating_sub(strays.unacknowledged);
    let counts = [("open", strays.unacknowledged), ("acknowledged", acknowledged)];
    families.push(gauges(
        "raftpool_stray_blocks",
        "Blocks that pay the pool but are not in its ledger, by whether an operator has \
         acknowledged them.",
        counts.map(|(status, count)| ([("status", status)], count as f64)),
    ));
}
