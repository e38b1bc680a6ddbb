//! UTC days, counted from the Unix epoch, and calendar weeks and months.

use raftpool_base::time::DAY_MS;
use time::Date;

use crate::command::BonusPeriod;

/// The Julian day of 1 January 1970.
const EPOCH_JULIAN_DAY: u64 = 2_440_588;

/// Returns the day that contains a timestamp.
pub const fn day_of(time_ms: u64) -> u64 {
    time_ms / DAY_MS
}

/// Returns the timestamp at which a day starts.
pub const fn start_ms(day: u64) -> u64 {
    day.saturating_mul(DAY_MS)
}

/// Returns the date of a day, or `None` beyond the last supported year.
pub fn date_of(day: u64) -> Option<Date> {
    let julian = i32::try_from(day.checked_add(EPOCH_JULIAN_DAY)?).ok()?;
    Date::from_julian_day(julian).ok()
}

/// Returns the first day of a year, or `None` before 1970 and beyond the last supported year.
pub fn first_day_of_year(year: u64) -> Option<u64> {
    let date = Date::from_ordinal_date(i32::try_from(year).ok()?, 1).ok()?;
    let julian = u64::try_from(date.to_julian_day()).ok()?;
    julian.checked_sub(EPOCH_JULIAN_DAY)
}

/// A range of consecutive days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    pub first_day: u64,
    /// Inclusive.
    pub last_day: u64,
}

impl Period {
    /// Returns the week or month that contains `day`.
    pub fn containing(kind: BonusPeriod, day: u64) -> Self {
        let (days_before, days) = match kind {
            // The epoch was a Thursday.
            BonusPeriod::Week => ((day + 3) % 7, 7),
            // A clock beyond the last supported year must not stop every node.
            BonusPeriod::Month => position_in_month(day).unwrap_or((day % 30, 30)),
        };
        Self::ending(day + (days - 1 - days_before), days)
    }

    /// Returns the `days` days up to and including `last_day`, truncated at the epoch.
    pub(super) fn ending(last_day: u64, days: u64) -> Self {
        Self { first_day: last_day.saturating_sub(days - 1), last_day }
    }

    pub fn days(self) -> u64 {
        self.last_day - self.first_day + 1
    }

    pub(super) fn contains(self, day: u64) -> bool {
        (self.first_day..=self.last_day).contains(&day)
    }
}

/// Returns the zero-based day of the month and the length of the month.
fn position_in_month(day: u64) -> Option<(u64, u64)> {
    let date = date_of(day)?;
    let days = date.month().length(date.year());
    Some((u64::from(date.day() - 1), u64::from(days)))
}
