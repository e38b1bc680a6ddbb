//! Days of UTC, counted from the Unix epoch, and the weeks and months that they make.

use time::Date;

use crate::command::BonusPeriod;
use crate::quota::DAY_MS;

/// The Julian day of 1 January 1970.
const EPOCH_JULIAN_DAY: u64 = 2_440_588;

/// The day that a moment is in.
pub const fn day_of(time_ms: u64) -> u64 {
    time_ms / DAY_MS
}

/// When a day begins.
pub const fn start_ms(day: u64) -> u64 {
    day.saturating_mul(DAY_MS)
}

/// The date of a day; `None` beyond the calendar's last year.
pub fn date_of(day: u64) -> Option<Date> {
    let julian = i32::try_from(day.checked_add(EPOCH_JULIAN_DAY)?).ok()?;
    Date::from_julian_day(julian).ok()
}

/// The first day of a year; `None` before 1970 and beyond the calendar's last year.
pub fn first_day_of_year(year: u64) -> Option<u64> {
    let date = Date::from_ordinal_date(i32::try_from(year).ok()?, 1).ok()?;
    let julian = u64::try_from(date.to_julian_day()).ok()?;
    julian.checked_sub(EPOCH_JULIAN_DAY)
}

/// Days in a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    /// The first one.
    pub first_day: u64,
    /// The last one, which belongs to it.
    pub last_day: u64,
}

impl Period {
    /// The week or month that a day is in.
    pub fn around(kind: BonusPeriod, day: u64) -> Self {
        let (days_before, days) = match kind {
            // The epoch was a Thursday.
            BonusPeriod::Week => ((day + 3) % 7, 7),
            // A clock beyond the calendar's last year must not stop every node.
            BonusPeriod::Month => place_in_month(day).unwrap_or((day % 30, 30)),
        };
        Self::ending(day + (days - 1 - days_before), days)
    }

    /// So many days up to and with this one, or as many as there were.
    pub(super) fn ending(last_day: u64, days: u64) -> Self {
        Self { first_day: last_day.saturating_sub(days - 1), last_day }
    }

    /// How many days it has.
    pub fn days(self) -> u64 {
        self.last_day - self.first_day + 1
    }

    pub(super) fn contains(self, day: u64) -> bool {
        (self.first_day..=self.last_day).contains(&day)
    }
}

/// The days of its month before a day, and all of them.
fn place_in_month(day: u64) -> Option<(u64, u64)> {
    let date = date_of(day)?;
    let days = date.month().length(date.year());
    Some((u64::from(date.day() - 1), u64::from(days)))
}
