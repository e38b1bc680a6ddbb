//! Forecasts when a volume will be full, from its usage over the last two weeks.
//!
//! Compactions and snapshots use space only briefly, so each period is represented by its lowest
//! usage. Growth is the median slope between pairs of periods (the Theil-Sen estimator), which a
//! single cleanup or large copy does not change.

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use serde::{Deserialize, Serialize};

use crate::terminal::formatting::pluralize;

const PERIOD_MS: u64 = 6 * 3_600_000;
const PERIODS_MAX: u64 = 14 * 4;
/// Two days, so that a daily cycle is not mistaken for growth.
const PERIODS_MIN: usize = 8;
const FORECAST_MS_MAX: u64 = 3_650 * DAY_MS;

/// Formats the forecast for the named disk.
pub fn forecast_text(disk: &str, left_ms: u64) -> String {
    let left = match left_ms {
        FORECAST_MS_MAX.. => "more than 10 years".to_owned(),
        _ => pluralize(left_ms.div_ceil(DAY_MS), "day"),
    };
    format!("the {disk} disk has {left} left at its current growth")
}

/// A volume's lowest usage in bytes, keyed by period number since the Unix epoch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Usage(BTreeMap<u64, u64>);

impl Usage {
    pub(crate) fn observe(&mut self, now_ms: u64, used_bytes: u64) {
        let now = now_ms / PERIOD_MS;
        let kept = now.saturating_sub(PERIODS_MAX)..=now;
        self.0.retain(|period, _| kept.contains(period));
        let lowest = self.0.entry(now).or_insert(used_bytes);
        *lowest = used_bytes.min(*lowest);
    }

    /// Returns the time until `free_bytes` are used up, capped at ten years. Returns `None` if the
    /// history is too short or usage is not growing.
    pub(crate) fn full_in_ms(&self, free_bytes: u64) -> Option<u64> {
        let growth = u128::try_from(self.growth_bytes_per_period()?).ok()?;
        let left_ms = (u128::from(free_bytes) * u128::from(PERIOD_MS)).checked_div(growth)?;
        Some(u64::try_from(left_ms).map_or(FORECAST_MS_MAX, |ms| ms.min(FORECAST_MS_MAX)))
    }

    fn growth_bytes_per_period(&self) -> Option<i128> {
        let as_signed = |(period, used): (&u64, &u64)| (i128::from(*period), i128::from(*used));
        let mut points: Vec<_> = self.0.iter().map(as_signed).collect();
        // The current period may not have reached its lowest usage yet.
        points.pop();
        if points.len() < PERIODS_MIN {
            return None;
        }
        // Pairs are at most half the history apart, so that most do not span any one jump.
        let mut slopes = Vec::new();
        for (index, (period, used)) in points.iter().enumerate() {
            let later = points[index + 1..].iter().take(points.len() / 2);
            slopes.extend(later.map(|(then, used_then)| (used_then - used) / (then - period)));
        }
        slopes.sort_unstable();
        slopes.get(slopes.len() / 2).copied()
    }
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::HOUR_MS;

    use super::*;

    const MIB: u64 = 1 << 20;

    /// Returns the forecast in days for 2,400 MiB of free space, given the usage in MiB at each
    /// hour.
    fn days(hours: impl Iterator<Item = u64>, used: impl Fn(u64) -> u64) -> Option<u64> {
        let mut usage = Usage::default();
        for hour in hours {
            usage.observe(hour * HOUR_MS, used(hour) * MIB);
            // Round-trip through JSON, as a restart does.
            usage = serde_json::from_slice(&serde_json::to_vec(&usage).unwrap()).unwrap();
        }
        assert!(usage.0.len() as u64 <= PERIODS_MAX + 1);
        usage.full_in_ms(2_400 * MIB).map(|ms| ms / (24 * HOUR_MS))
    }

    #[test]
    fn steady_growth_is_forecast_after_two_days() {
        assert_eq!(days(0..48, |hour| hour), None);
        assert_eq!(days(0..49, |hour| hour), Some(100));
        assert_eq!(days(0..1_000, |hour| 10 * hour), Some(10));
    }

    #[test]
    fn compactions_jumps_and_downtime_do_not_change_the_forecast() {
        assert_eq!(days(0..300, |hour| hour + hour % 3 * 5_000), Some(100));
        for at in [10, 150, 290] {
            let jump = |hour| u64::from(hour >= at) * 50_000;
            assert_eq!(days(0..300, |hour| hour + jump(hour)), Some(100));
            assert_eq!(days(0..300, |hour| hour + 50_000 - jump(hour)), Some(100));
        }
        assert_eq!(days((0..60).chain(240..300), |hour| hour), Some(100));
    }

    #[test]
    fn a_volume_that_does_not_grow_has_no_forecast() {
        assert_eq!(days(0..300, |hour| 100 + hour % 5 * 5_000), None);
        assert_eq!(days(0..300, |hour| 1_000 - hour), None);
    }

    #[test]
    fn history_from_a_clock_that_was_ahead_is_dropped() {
        assert_eq!(days((500..800).chain(0..10), |hour| hour), None);
    }
}
