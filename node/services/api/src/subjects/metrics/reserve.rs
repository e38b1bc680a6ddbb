//! Metrics about the reserve that funds PPS and FPPS.

use prometheus::proto::MetricFamily;
use raftpool_ledger::reserve::{Reserve, ReserveLevel};

use super::families::{gauge, gauges};
use crate::foundation::dto::enums::level_name;

/// Collects the reserve's risk metrics. Its balance is exported with the other accounts.
pub(super) fn collect(reserve: &Reserve, families: &mut Vec<MetricFamily>) {
    let levels =
        [ReserveLevel::Safe, ReserveLevel::Low, ReserveLevel::Exhausted, ReserveLevel::Stopped];
    let is_level = |level| f64::from(u8::from(reserve.level == level));
    families.push(gauges(
        "raftpool_reserve_level",
        "Level of the PPS and FPPS reserve: 1 for the current level.",
        levels.map(|level| ([("level", level_name(level))], is_level(level))),
    ));
    let help = "Probability that the PPS and FPPS reserve is ever exhausted.";
    let ruin = f64::from(reserve.ruin_per_million) / 1e6;
    families.push(gauge("raftpool_reserve_ruin_ratio", help, ruin));
    if let Some(required) = reserve.required_atomic {
        let help = "Required size of the PPS and FPPS reserve, in atomic units.";
        families.push(gauge("raftpool_reserve_required_atomic", help, required as f64));
    }
}
