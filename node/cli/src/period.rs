//! Times and periods on the command line.

use std::ops::Range;

use clap::Args;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use raftpool_api::input::trimmed;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::date_time;

use crate::contract::UsageError;

const DAY_MS: u64 = 86_400_000;
const FORMS: &str = "a date (2027-01-04), a month (2027-01), a time with its offset \
    (2027-01-04T08:00:00Z), `today`, `yesterday`, or a duration before now (24h)";

/// The period that a history covers.
#[derive(Debug, Default, Args)]
pub(crate) struct Period {
    /// Start of the period, in UTC: 2027-01-04, 2027-01, 2027-01-04T08:00:00Z, yesterday, or a
    /// duration before now such as 24h
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub(crate) since: Option<u64>,
    /// First moment after the period, in the same forms
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub(crate) until: Option<u64>,
}

impl Period {
    /// Returns the period in Unix milliseconds. Fails if it is empty.
    pub(crate) fn range_ms(&self) -> Result<Range<u64>, UsageError> {
        let range = self.since.unwrap_or(0)..self.until.unwrap_or(u64::MAX);
        if range.is_empty() {
            return Err(UsageError(format!(
                "the period is empty: --until ({}) must be later than --since ({})",
                date_time(range.end),
                date_time(range.start)
            )));
        }
        Ok(range)
    }
}

/// Parses a time into Unix milliseconds. A date or a month stands for its start in UTC.
pub(crate) fn time_ms(input: &str) -> Result<u64, String> {
    parse(input, now_ms())
}

fn parse(input: &str, now_ms: u64) -> Result<u64, String> {
    let text = trimmed(input);
    let today_ms = now_ms - now_ms % DAY_MS;
    if text.chars().all(|character| character.is_ascii_digit()) {
        return Err(format!("a bare number has no unit; expected {FORMS}"));
    } else if text.eq_ignore_ascii_case("today") {
        return Ok(today_ms);
    } else if text.eq_ignore_ascii_case("yesterday") {
        return Ok(today_ms.saturating_sub(DAY_MS));
    } else if !text.contains(['-', '/', ':']) && text.ends_with(char::is_alphabetic) {
        let ago = crate::arguments::duration(text.trim_end_matches(" ago"))?;
        return Ok(now_ms.saturating_sub(u64::try_from(ago.as_millis()).unwrap_or(u64::MAX)));
    }
    // `Date::from_str` would also accept a time without an offset, and drop it.
    let day = |text: &str| TimeZone::UTC.to_timestamp(Date::strptime("%Y-%m-%d", text)?.into());
    let moment = text.parse::<Timestamp>().or_else(|_| day(text));
    let moment = moment.or_else(|_| day(&format!("{text}-01"))).ok();
    moment
        .and_then(|moment| u64::try_from(moment.as_millisecond()).ok())
        .ok_or_else(|| format!("expected {FORMS}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2027-01-04T08:00:00Z
    const NOW_MS: u64 = 1_799_049_600_000;

    #[test]
    fn time_is_a_date_a_month_a_moment_or_a_duration() {
        for (text, expected) in [
            ("2027-01-04", 1_799_020_800_000),
            (" 2027-1-4\u{a0}", 1_799_020_800_000),
            ("Today", 1_799_020_800_000),
            ("yesterday", 1_798_934_400_000),
            ("2027-01", 1_798_761_600_000),
            ("2027-01-01T02:00:00.25+02:00", 1_798_761_600_250),
            ("2027-01-01 00:00z", 1_798_761_600_000),
            ("8h", 1_799_020_800_000),
            ("1 Day 8h ago", 1_798_934_400_000),
        ] {
            assert_eq!(parse(text, NOW_MS), Ok(expected), "{text}");
        }
    }

    #[test]
    fn time_that_could_mean_another_one_is_rejected() {
        for (text, cause) in [
            ("1799020800", "bare number"),
            ("20270104", "bare number"),
            ("2027", "bare number"),
            ("2027-01-04T08:00", "with its offset"),
            ("04.01.2027", "expected a date"),
            ("01/04/2027", "expected a date"),
            ("04-01-27", "expected a date"),
            ("2027-02-30", "expected a date"),
            ("1M", "ambiguous"),
        ] {
            let error = parse(text, NOW_MS).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }

    #[test]
    fn empty_period_is_rejected() {
        let range = |since, until| Period { since, until }.range_ms().ok();
        assert_eq!(range(Some(1), Some(2)), Some(1..2));
        assert_eq!(range(None, None), Some(0..u64::MAX));
        assert_eq!(range(Some(2), Some(2)), None);
        assert_eq!(range(Some(3), Some(2)), None);
    }
}
