//! Conditions that a leader has reported, stored so that the next leader neither repeats a report
//! nor omits its resolution.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Finding, NotificationEvent, RaiseNotifications};
use raftpool_proto::ledger::{Reference, Report, User};

use crate::accounting::check::{ADDRESS_BYTES_MAX, WORKER_BYTES_MAX, require};
use crate::accounting::draft::Draft;
use crate::payments::payouts::check_term;
use crate::recipients::outbox::budget::{REPORTS_MAX, extra_records};
use crate::recipients::outbox::kinds::KINDS;
use crate::recipients::outbox::settings::change_settings;
use crate::recipients::outbox::{change_totals, count_dropped, notify_user};
use crate::recipients::user_records::check::{check_bytes, check_count};
use crate::recipients::user_records::following::follows_in;
use crate::recipients::user_records::store::adjust_count;
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::text::sanitize_text;

/// Maximum number of findings per command.
pub const FINDINGS_MAX: usize = 500;
/// Maximum number of reports per user. Further findings are dropped.
pub const REPORTS_PER_USER_MAX: u64 = 20_000;

const KEEP_MAX_MS: u64 = 90 * DAY_MS;
const KEY_BYTES_MAX: usize = 320;
const TEXT_BYTES_MAX: usize = 500;

pub(crate) fn raise(
    draft: &mut Draft<'_>,
    command: &RaiseNotifications,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    check_count("findings per command", command.findings.len(), FINDINGS_MAX)?;
    let coin = draft.coin.id.field();
    for finding in &command.findings {
        check_bytes("key", &finding.key, KEY_BYTES_MAX)?;
        let event = finding.fact.as_ref().map(|event| sanitize(event, coin));
        let event = event.transpose()?;
        let Some(user) = draft.view().user(finding.user_id)? else {
            continue;
        };
        let is_new = if finding.is_end {
            end(draft, user.id, &key::report_subject(coin, &finding.key))?
        } else {
            begin(draft, finding, event.clone())?
        };
        if let Some(event) = event.filter(|event| is_new && concerns(&user, event)) {
            notify_user(draft, &user, event)?;
        }
    }
    Ok(Outcome::Done)
}

fn concerns(user: &User, event: &NotificationEvent) -> bool {
    event.miner.is_empty() || follows_in(user, CoinId::new(event.coin), &event.miner)
}

fn sanitize(event: &NotificationEvent, coin: u32) -> Result<NotificationEvent, Rejection> {
    require(KINDS.contains(&event.kind()), "kind", "is not a type that can be reported")?;
    let fits = event.miner.len() <= ADDRESS_BYTES_MAX && event.worker().len() <= WORKER_BYTES_MAX;
    require(
        fits,
        "fact",
        "must have a miner address of at most 512 bytes and a worker name of at most 128 bytes",
    )?;
    Ok(NotificationEvent {
        name: sanitize_text(&event.name, TEXT_BYTES_MAX),
        text: sanitize_text(&event.text, TEXT_BYTES_MAX),
        coin,
        ..event.clone()
    })
}

/// Stores a report and returns whether it is new.
fn begin(
    draft: &mut Draft<'_>,
    finding: &Finding,
    event: Option<NotificationEvent>,
) -> Result<bool, CommandError> {
    let user_id = finding.user_id;
    let now_ms = draft.time_ms;
    let coin = draft.coin.id.field();
    let subject = key::report_subject(coin, &finding.key);
    let key = key::report(user_id, &subject);
    if let Some(existing) = draft.get(&key)? {
        if existing.until_ms > now_ms {
            return Ok(false);
        }
        remove(draft, user_id, &existing)?;
    }
    let extra = event.as_ref().map_or(Ok(0), |event| extra_records(draft, event.kind()))?;
    let view = draft.view();
    if view.outbox()?.reports >= REPORTS_MAX + extra
        || view.stored_notification_settings(user_id)?.reports >= REPORTS_PER_USER_MAX + extra
    {
        count_dropped(draft)?;
        return Ok(false);
    }
    let until_ms = now_ms.saturating_add(match finding.keep_ms {
        0 => KEEP_MAX_MS,
        keep_ms => keep_ms.min(KEEP_MAX_MS),
    });
    let report =
        Report { key: finding.key.clone(), fact: event, raised_at_ms: now_ms, until_ms, coin };
    draft.put(key, &report);
    draft.put(key::report_end(until_ms, user_id, &subject), &Reference { number: user_id });
    recount(draft, user_id, 0, 1)?;
    Ok(true)
}

/// Ends a report and returns whether it existed.
fn end(draft: &mut Draft<'_>, user_id: u64, subject: &[u8]) -> Result<bool, CommandError> {
    let Some(report) = draft.get(&key::report(user_id, subject))? else {
        return Ok(false);
    };
    remove(draft, user_id, &report)?;
    Ok(true)
}

fn remove(draft: &mut Draft<'_>, user_id: u64, report: &Report) -> Result<(), CommandError> {
    let subject = key::report_subject(report.coin, &report.key);
    draft.delete(key::report(user_id, &subject));
    draft.delete(key::report_end(report.until_ms, user_id, &subject));
    recount(draft, user_id, 1, 0)
}

fn recount(
    draft: &mut Draft<'_>,
    user_id: u64,
    removed: u64,
    added: u64,
) -> Result<(), CommandError> {
    change_totals(draft, |outbox| outbox.reports = adjust_count(outbox.reports, removed, added))?;
    change_settings(draft, user_id, |_, settings| {
        settings.reports = adjust_count(settings.reports, removed, added);
        Ok(())
    })
}

pub(crate) fn remove_expired(draft: &mut Draft<'_>, limit: usize) -> Result<(), CommandError> {
    let expired =
        draft.view().page(key::report_ends_until(draft.time_ms), limit, |key, user| {
            Ok((user.number, key::subject_of_report_end(key).to_vec()))
        })?;
    for (user_id, subject) in expired {
        end(draft, user_id, &subject)?;
    }
    Ok(())
}

pub(super) fn remove_user(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    for report in draft.view().reports_of_all_coins(user_id)? {
        remove(draft, user_id, &report)?;
    }
    Ok(())
}
