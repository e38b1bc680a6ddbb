//! Records deliveries: the leader claims a notification before sending it and reports the result
//! afterwards.
//!
//! A leader may crash in between. A claimed SMS leaves the outbox, so it is sent at most once. Any
//! other notification becomes due again with the same ID and events, so it is sent at least once.

use raftpool_proto::ledger::{Contact, ContactState, Notice, NoticeState};

use super::contacts::{all_contacts, find, is_on, is_reachable};
use super::outbox::{give_up, is_guaranteed, is_waiting, may_hear, replace};
use super::{change_settings, cut};
use crate::Outcome;
use crate::check::invalid;
use crate::command::{Channel, ClaimNotices, Delivery, NoteNotices, NoticeKind, NoticeResult};
use crate::draft::Draft;
use crate::payouts::check_term;
use crate::quota::{self, HOUR_MS};
use crate::stop::Stop;
use crate::users::check::{check_count, check_id, require};
use crate::version::has_security;

/// Maximum number of notifications per claim, and of results per command.
pub const BATCH_MAX: usize = 100;

/// Number of consecutive rejected deliveries that disable a contact.
const REFUSALS_MAX: u32 = 3;
const DETAIL_BYTES_MAX: usize = 300;

pub(crate) fn claim(books: &mut Draft<'_>, command: &ClaimNotices) -> Result<Outcome, Stop> {
    check_term(books, command.term)?;
    check_id("claim_id", command.claim_id)?;
    check_count("notifications per claim", command.notice_ids.len(), BATCH_MAX)?;
    require(command.lease_ms <= HOUR_MS, "lease_ms", "must be at most an hour")?;
    let now_ms = books.time_ms;
    let is_due = |notice: &Notice| {
        is_waiting(notice) && notice.due_at_ms <= now_ms && notice.claim_id != command.claim_id
    };
    for id in &command.notice_ids {
        let Some(mut notice) = books.view().notice(*id)?.filter(is_due) else {
            continue;
        };
        let first = notice.facts.first();
        let is_guaranteed = first.map_or(Ok(false), |fact| is_guaranteed(books, fact))?;
        if let Some(why) = hindrance(books, &notice, is_guaranteed)? {
            give_up(books, notice, why)?;
            continue;
        }
        let costs = notice.channel() == Channel::Sms && notice.tries == 0;
        if costs && !quota::sms_of_pool(command.sms_per_day_max).try_take(books, quota::POOL)? {
            if is_guaranteed {
                notice.due_at_ms = quota::next_day_ms(now_ms);
                replace(books, *id, Some(&notice))?;
            } else {
                give_up(books, notice, "the pool has used up its SMS of the day")?;
            }
            continue;
        }
        if notice.channel() == Channel::Sms {
            notice.set_state(NoticeState::Unknown);
        }
        notice.tries = notice.tries.saturating_add(1);
        notice.claim_id = command.claim_id;
        notice.is_claimed = true;
        notice.changed_at_ms = now_ms;
        notice.due_at_ms = now_ms.saturating_add(command.lease_ms);
        replace(books, *id, Some(&notice))?;
    }
    Ok(Outcome::Done)
}

/// Returns the reason why a notification must no longer be sent, if any.
fn hindrance(
    books: &Draft<'_>,
    notice: &Notice,
    is_guaranteed: bool,
) -> Result<Option<&'static str>, Stop> {
    if notice.sealed_contact.is_empty() {
        let user = books.view().user(notice.user_id)?;
        if !user.is_some_and(|user| is_guaranteed || may_hear(&user, notice.kind())) {
            return Ok(Some("the account is suspended or has lost its role"));
        }
        let settings = books.view().notice_settings(notice.user_id)?;
        let is_ours = |contact: &&Contact| contact.id == notice.contact_id;
        let is_wanted = match notice.kind() == NoticeKind::Security && has_security(books)? {
            true => all_contacts(&settings).find(is_ours).is_some_and(is_reachable),
            false => settings.contacts.iter().find(is_ours).is_some_and(is_on),
        };
        if !is_wanted {
            return Ok(Some("the contact was switched off or removed"));
        }
    }
    Ok(None)
}

pub(crate) fn note(books: &mut Draft<'_>, command: &NoteNotices) -> Result<Outcome, Stop> {
    check_count("delivery results per command", command.results.len(), BATCH_MAX)?;
    for result in &command.results {
        let state = match result.delivery() {
            Delivery::Unspecified => {
                return Err(invalid("delivery", "is not supported by this version").into());
            }
            Delivery::Sent => NoticeState::Sent,
            Delivery::Retry | Delivery::Postponed => NoticeState::Waiting,
            Delivery::Refused | Delivery::Gone | Delivery::Failed => NoticeState::Failed,
            Delivery::Unknown => NoticeState::Unknown,
        };
        let notice = books.view().notice(result.notice_id)?;
        let Some(mut notice) = notice.filter(|notice| counts(notice, result)) else {
            continue;
        };
        notice.set_state(state);
        if state == NoticeState::Waiting {
            notice.due_at_ms = result.retry_at_ms;
        } else {
            notice.sealed_contact.clear();
        }
        notice.is_claimed = false;
        notice.changed_at_ms = books.time_ms;
        notice.detail = cut(&result.detail, DETAIL_BYTES_MAX);
        replace(books, notice.id, Some(&notice))?;
        judge_contact(books, &notice, result.delivery())?;
    }
    Ok(Outcome::Done)
}

/// Returns whether a result should be applied. A late or repeated result must never requeue an SMS
/// that may have been sent.
fn counts(notice: &Notice, result: &NoticeResult) -> bool {
    match result.delivery() {
        Delivery::Sent => notice.tries > 0 && notice.state() != NoticeState::Sent,
        _ if notice.claim_id != result.claim_id => false,
        Delivery::Postponed => is_waiting(notice),
        _ => notice.is_claimed || is_waiting(notice),
    }
}

fn judge_contact(books: &mut Draft<'_>, notice: &Notice, delivery: Delivery) -> Result<(), Stop> {
    change_settings(books, notice.user_id, |books, settings| {
        if let Ok(contact) = find(settings, notice.contact_id) {
            contact.refusals = match delivery {
                Delivery::Sent => 0,
                Delivery::Refused => contact.refusals.saturating_add(1),
                _ => contact.refusals,
            };
            let is_in_use = is_on(contact) || (is_reachable(contact) && has_security(books)?);
            if is_in_use && (delivery == Delivery::Gone || contact.refusals >= REFUSALS_MAX) {
                contact.set_state(ContactState::Bounced);
            }
        }
        Ok(())
    })
}
