//! An account's time zone and quiet hours.

use axum::response::Response;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use raftpool_ledger::command::QuietHours;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::view::User;

use super::types::NotificationHours;
use crate::auth::Caller;
use crate::foundation::input::{shorten, trimmed};
use crate::foundation::{JsonBody, Problem, QueryParams, no_content, parse_body};

pub(crate) async fn set_notice_hours(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<NotificationHours>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let quiet = quiet_hours(&request)?;
    let zone = time_zone(&request.time_zone)?;
    if zone != caller.record.time_zone {
        caller.change(Change::SetTimeZone(zone)).await?;
    }
    Ok(no_content(caller.change(Change::SetQuietHours(quiet)).await?))
}

/// Returns the zone's name as spelled in the time zone database. Falls back to the bundled
/// database, because some systems lack the older names that browsers still send.
pub(crate) fn canonical_zone(input: &str) -> Option<String> {
    let name = trimmed(input).replace(' ', "_");
    let zone = TimeZone::get(&name).or_else(|_| TimeZoneDatabase::bundled().get(&name));
    zone.ok()?.iana_name().map(str::to_owned)
}

fn time_zone(input: &str) -> Result<String, Problem> {
    canonical_zone(input).ok_or_else(|| {
        let input = shorten(input);
        let detail =
            format!("unknown time zone \"{input}\": expected a name such as Europe/Berlin or UTC");
        Problem::field("time_zone", detail)
    })
}

fn quiet_hours(request: &NotificationHours) -> Result<QuietHours, Problem> {
    let read = |field, input: &Option<String>| {
        let minute = input.as_deref().and_then(parse_minute_of_day);
        minute.ok_or_else(|| Problem::field(field, "must be a time from 00:00 to 24:00"))
    };
    if request.quiet_from.is_none() && request.quiet_until.is_none() {
        return Ok(QuietHours::default());
    }
    let from_minute = read("quiet_from", &request.quiet_from)?;
    let until_minute = read("quiet_until", &request.quiet_until)?;
    if from_minute == until_minute {
        return Err(Problem::field("quiet_until", "must differ from quiet_from"));
    }
    Ok(QuietHours { from_minute, until_minute })
}

/// Parses `7`, `7:30` or `07.30` into minutes since midnight.
fn parse_minute_of_day(input: &str) -> Option<u32> {
    let input = trimmed(input);
    let (hour, minute) = input.split_once([':', '.']).unwrap_or((input, "00"));
    match (hour.parse::<u32>().ok()?, minute.parse::<u32>().ok()?, minute.len()) {
        (24, 0, 2) => Some(0),
        (hour @ ..24, minute @ ..60, 2) => Some(hour * 60 + minute),
        _ => None,
    }
}

impl NotificationHours {
    pub(super) fn new(user: &User, quiet: Option<QuietHours>) -> Self {
        let quiet = quiet.filter(|quiet| quiet.from_minute != quiet.until_minute);
        let text = |minute: u32| format!("{:02}:{:02}", minute / 60, minute % 60);
        Self {
            time_zone: match user.time_zone.as_str() {
                "" => "UTC".into(),
                zone => zone.into(),
            },
            quiet_from: quiet.map(|quiet| text(quiet.from_minute)),
            quiet_until: quiet.map(|quiet| text(quiet.until_minute)),
        }
    }
}
