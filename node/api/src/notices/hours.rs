//! An account's time zone and quiet hours.

use axum::response::Response;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use raftpool_ledger::command::QuietHours;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::view::User;

use crate::accounts::Caller;
use crate::dto::notice::NoticeHours;
use crate::groups::given::wrong;
use crate::parameters::Asked;
use crate::private::{Given, done, of_body};
use crate::problem::Problem;
use crate::typed::{shorten, trimmed};

/// Sets the time zone and quiet hours for notifications.
#[utoipa::path(
    put,
    path = "/api/v1/account/notices/hours",
    tag = "notices",
    request_body = NoticeHours,
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn set_notice_hours(
    _: Asked,
    caller: Caller,
    body: Given<NoticeHours>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let quiet = quiet_hours(&given)?;
    let zone = time_zone(&given.time_zone)?;
    if zone != caller.record.time_zone {
        caller.change(Change::SetTimeZone(zone)).await?;
    }
    Ok(done(caller.change(Change::SetQuietHours(quiet)).await?))
}

/// Returns the zone's name as spelled in the time zone database. Falls back to the bundled
/// database, because some systems lack the older names that browsers still send.
pub(crate) fn known_zone(typed: &str) -> Option<String> {
    let name = trimmed(typed).replace(' ', "_");
    let zone = TimeZone::get(&name).or_else(|_| TimeZoneDatabase::bundled().get(&name));
    zone.ok()?.iana_name().map(str::to_owned)
}

fn time_zone(typed: &str) -> Result<String, Problem> {
    known_zone(typed).ok_or_else(|| {
        let typed = shorten(typed);
        let why =
            format!("unknown time zone \"{typed}\": expected a name such as Europe/Berlin or UTC");
        wrong("time_zone", why)
    })
}

fn quiet_hours(given: &NoticeHours) -> Result<QuietHours, Problem> {
    let read = |field, typed: &Option<String>| {
        let minute = typed.as_deref().and_then(minute_of);
        minute.ok_or_else(|| wrong(field, "must be a time from 00:00 to 24:00"))
    };
    if given.quiet_from.is_none() && given.quiet_until.is_none() {
        return Ok(QuietHours::default());
    }
    let from_minute = read("quiet_from", &given.quiet_from)?;
    let until_minute = read("quiet_until", &given.quiet_until)?;
    if from_minute == until_minute {
        return Err(wrong("quiet_until", "must differ from quiet_from"));
    }
    Ok(QuietHours { from_minute, until_minute })
}

/// Parses `7`, `7:30` or `07.30` into minutes since midnight.
fn minute_of(typed: &str) -> Option<u32> {
    let typed = trimmed(typed);
    let (hour, minute) = typed.split_once([':', '.']).unwrap_or((typed, "00"));
    match (hour.parse::<u32>().ok()?, minute.parse::<u32>().ok()?, minute.len()) {
        (24, 0, 2) => Some(0),
        (hour @ ..24, minute @ ..60, 2) => Some(hour * 60 + minute),
        _ => None,
    }
}

impl NoticeHours {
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
