//! UTC days, counted from the Unix epoch, and calendar weeks and months.

use jiff::Span;
use jiff::civil::Date;
use raftpool_base::time::DAY_MS;
use raftpool_proto::command::BonusPeriod;

const EPOCH: Date = Date::constant(1970, 1, 1);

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
    let days = Span::new().try_days(i64::try_from(day).ok()?).ok()?;
    EPOCH.checked_add(days).ok()
}

/// Returns the first day of a year, or `None` before 1970 and beyond the last supported year.
pub fn first_day_of_year(year: u64) -> Option<u64> {
    let date = Date::new(i16::try_from(year).ok()?, 1, 1).ok()?;
    u64::try_from(date.duration_since(EPOCH).as_hours() / 24).ok()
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
    pub(crate) fn ending(last_day: u64, days: u64) -> Self {
        Self { first_day: last_day.saturating_sub(days - 1), last_day }
    }

    pub fn days(self) -> u64 {
        self.last_day - self.first_day + 1
    }

    pub(crate) fn contains(self, day: u64) -> bool {
        (self.first_day..=self.last_day).contains(&day)
    }
}

/// Returns the zero-based day of the month and the length of the month.
fn position_in_month(day: u64) -> Option<(u64, u64)> {
    let date = date_of(day)?;
    let (day, days) = (date.day().unsigned_abs(), date.days_in_month().unsigned_abs());
    Some((u64::from(day - 1), u64::from(days)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Commands depend on these results, so they must not change with the calendar library.
    #[test]
    fn calendar_has_leap_years_and_ends_with_the_year_9999() {
        for (day, date, first_day, days) in [
            (0, Some("1970-01-01"), 0, 31),
            (19_782, Some("2024-02-29"), 19_754, 29),
            (47_513, Some("2100-02-01"), 47_513, 28),
            (2_932_896, Some("9999-12-31"), 2_932_866, 31),
            (2_932_897, None, 2_932_890, 30),
        ] {
            assert_eq!(date_of(day).map(|date| date.to_string()).as_deref(), date);
            let month = Period::containing(BonusPeriod::Month, day);
            assert_eq!((month.first_day, month.days()), (first_day, days), "{day}");
        }
        assert_eq!(date_of(u64::MAX), None);
        let first_days = [1969, 1970, 2027, 10_000].map(first_day_of_year);
        assert_eq!(first_days, [None, Some(0), Some(20_819), None]);
    }
}
