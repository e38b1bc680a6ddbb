//! Metrics of block outcomes, grouped by how many heights late each block was.

use prometheus::proto::MetricFamily;
use raftpool_ledger::view::{BlockDelays, DELAY_CLASSES};

use super::families::gauges;
use crate::blocks::delay_types::difference;

/// Appends the block delay metrics. They are gauges, because old blocks drop out of the totals.
pub(super) fn collect(delays: &BlockDelays, families: &mut Vec<MetricFamily>) {
    let classes = || DELAY_CLASSES.into_iter().zip(delays.outcomes);
    let blocks = classes().flat_map(|(class, outcomes)| {
        let by_status = [
            ("maturing", outcomes.maturing),
            ("settled", outcomes.settled),
            ("orphaned", outcomes.orphaned),
        ];
        by_status.map(|(status, count)| {
            let labels = [("heights_late", class), ("status", status)];
            (labels, count as f64)
        })
    });
    families.push(gauges(
        "raftpool_blocks_by_lateness",
        "Most recently found blocks (at most 10,000), by lateness in heights and by status.",
        blocks,
    ));
    let amounts = classes()
        .map(|(class, outcomes)| ([("heights_late", class)], outcomes.amount_atomic as f64));
    families.push(gauges(
        "raftpool_blocks_by_lateness_paid_atomic",
        "Total paid by the settled blocks among the most recently found blocks, by lateness, in \
         atomic units.",
        amounts,
    ));
    let [on_time, ..] = delays.outcomes;
    let differences = classes().filter_map(|(class, outcomes)| {
        let difference = difference(outcomes, on_time)?;
        Some(([("heights_late", class)], difference as f64))
    });
    families.push(gauges(
        "raftpool_blocks_by_lateness_difference_atomic",
        "Amount paid by the final blocks among the most recently found blocks, minus the amount \
         paid by the same number of on-time blocks, in atomic units. The sum over all lateness \
         values within the grace period is the net gain or cost of the grace period.",
        differences,
    ));
}
