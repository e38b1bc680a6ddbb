//! Records deliveries: the leader claims a notification before sending it and reports the result
//! afterwards.
//!
//! A leader may crash in between. A claimed SMS leaves the outbox, so it is sent at most once. Any
//! other notification becomes due again with the same ID and events, so it is sent at least once.

use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_proto::command::{
    Channel, ClaimNotifications, Delivery, NotificationEvent, NotificationKind, NotificationResult,
    RecordDeliveries, SecurityEvent,
};
use raftpool_proto::ledger::{Contact, ContactState, Notification, NotificationState};

use super::contacts::find;
use crate::accounting::check::{invalid, require};
use crate::accounting::draft::Draft;
use crate::payments::payouts::check_term;
use crate::recipients::outbox::budget::Budget;
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::pacing::pool_sms_quota;
use crate::recipients::outbox::settings::{all_contacts, change_settings, is_on, is_reachable};
use crate::recipients::outbox::{
    discard, is_guaranteed, is_waiting, may_receive, notify_user, replace,
};
use crate::recipients::quota;
use crate::recipients::user_records::check::{check_count, check_id};
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::text::sanitize_text;
use crate::storage::version::Rule;

/// Maximum number of notifications per claim, and of results per command.
pub const BATCH_MAX: usize = 100;

/// Number of consecutive rejected deliveries that disable a contact.
const REJECTIONS_MAX: u32 = 3;
const DETAIL_BYTES_MAX: usize = 300;
/// How often an alarm beyond the daily limit is tried again, because an operator may raise that.
const OVER_BUDGET_RETRY_MS: u64 = 15 * MINUTE_MS;

pub(crate) fn claim(
    draft: &mut Draft<'_>,
    command: &ClaimNotifications,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    check_id("claim_id", command.claim_id)?;
    check_count("notifications per claim", command.notice_ids.len(), BATCH_MAX)?;
    check_count("notifications per claim", command.ntfy_sh_ids.len(), BATCH_MAX)?;
    require(command.lease_ms <= HOUR_MS, "lease_ms", "must be at most an hour")?;
    let now_ms = draft.time_ms;
    let is_due = |notification: &Notification| {
        is_waiting(notification)
            && notification.due_at_ms <= now_ms
            && notification.claim_id != command.claim_id
    };
    for id in &command.notice_ids {
        let Some(mut notification) = draft.view().notification(*id)?.filter(is_due) else {
            continue;
        };
        let first = notification.facts.first();
        let is_guaranteed = first.map_or(Ok(false), |event| is_guaranteed(draft, event))?;
        if let Some(reason) = drop_reason(draft, &notification, is_guaranteed)? {
            discard(draft, notification, reason)?;
            continue;
        }
        if !try_count(draft, command, &notification)? {
            defer_or_discard(draft, notification, is_guaranteed)?;
            continue;
        }
        if notification.channel() == Channel::Sms {
            notification.set_state(NotificationState::Unknown);
        }
        notification.tries = notification.tries.saturating_add(1);
        notification.claim_id = command.claim_id;
        notification.is_claimed = true;
        notification.changed_at_ms = now_ms;
        notification.due_at_ms = now_ms.saturating_add(command.lease_ms);
        replace(draft, *id, Some(&notification))?;
    }
    Ok(Outcome::Done)
}

/// Counts a notification towards its provider's daily limit. Returns false if that is exhausted.
fn try_count(
    draft: &mut Draft<'_>,
    command: &ClaimNotifications,
    notification: &Notification,
) -> Result<bool, CommandError> {
    if notification.channel() == Channel::Sms && notification.tries == 0 {
        if draft.has_rule(Rule::AlarmBudgets)? {
            return Budget::sms(command.sms_per_day_max).try_take(draft, notification);
        }
        let quota = pool_sms_quota(draft, notification.kind(), command.sms_per_day_max)?;
        return quota.try_take(draft, quota::POOL);
    }
    // Its retries can go on for days, and the server counts it on the day when one succeeds.
    let id = notification.id.to_be_bytes();
    if command.ntfy_sh_ids.contains(&notification.id) && quota::NTFY_COUNTED.has_room(draft, &id)? {
        return Ok(Budget::ntfy().try_take(draft, notification)?
            && quota::NTFY_COUNTED.try_take(draft, &id)?);
    }
    Ok(true)
}

/// Handles a notification that is beyond its provider's daily limit.
fn defer_or_discard(
    draft: &mut Draft<'_>,
    mut notification: Notification,
    is_guaranteed: bool,
) -> Result<(), CommandError> {
    let (now_ms, is_sms) = (draft.time_ms, notification.channel() == Channel::Sms);
    let next_day_ms = quota::next_day_ms(now_ms);
    let is_of_today = quota::next_day_ms(notification.raised_at_ms) == next_day_ms;
    if notification.kind() == NotificationKind::Alarm && draft.has_rule(Rule::AlarmBudgets)? {
        notification.due_at_ms = next_day_ms.min(now_ms.saturating_add(OVER_BUDGET_RETRY_MS));
    } else if is_guaranteed || !is_sms && is_of_today {
        notification.due_at_ms = next_day_ms;
    } else if is_sms {
        return discard(draft, notification, "the pool has used up its SMS of the day");
    } else {
        return discard(draft, notification, "the pool has used up its ntfy messages of the day");
    }
    replace(draft, notification.id, Some(&notification))
}

/// Returns the reason why a notification must no longer be sent, if any.
fn drop_reason(
    draft: &Draft<'_>,
    notification: &Notification,
    is_guaranteed: bool,
) -> Result<Option<&'static str>, CommandError> {
    if notification.sealed_contact.is_empty() {
        let user = draft.view().user(notification.user_id)?;
        if !user.is_some_and(|user| is_guaranteed || may_receive(&user, notification.kind())) {
            return Ok(Some("the account is suspended or has lost its role"));
        }
        let settings = draft.view().stored_notification_settings(notification.user_id)?;
        let is_ours = |contact: &&Contact| contact.id == notification.contact_id;
        let is_wanted = if notification.kind() == NotificationKind::Security
            && draft.has_rule(Rule::SecurityNotifications)?
        {
            all_contacts(&settings).find(is_ours).is_some_and(is_reachable)
        } else {
            settings.contacts.iter().find(is_ours).is_some_and(is_on)
        };
        if !is_wanted {
            return Ok(Some("the contact was switched off or removed"));
        }
    }
    Ok(None)
}

pub(crate) fn record_results(
    draft: &mut Draft<'_>,
    command: &RecordDeliveries,
) -> Result<Outcome, CommandError> {
    check_count("delivery results per command", command.results.len(), BATCH_MAX)?;
    for result in &command.results {
        let state = match result.delivery() {
            Delivery::Unspecified => {
                return Err(invalid("delivery", "is not supported by this version").into());
            }
            Delivery::Sent => NotificationState::Sent,
            Delivery::Retry | Delivery::Postponed => NotificationState::Waiting,
            Delivery::Refused | Delivery::Gone | Delivery::Failed => NotificationState::Failed,
            Delivery::Unknown => NotificationState::Unknown,
        };
        let notification = draft.view().notification(result.notice_id)?;
        let Some(mut notification) =
            notification.filter(|notification| is_applicable(notification, result))
        else {
            continue;
        };
        notification.set_state(state);
        if state == NotificationState::Waiting {
            notification.due_at_ms = result.retry_at_ms;
        } else {
            notification.sealed_contact.clear();
        }
        notification.is_claimed = false;
        notification.changed_at_ms = draft.time_ms;
        notification.detail = sanitize_text(&result.detail, DETAIL_BYTES_MAX);
        replace(draft, notification.id, Some(&notification))?;
        let has_bounced = update_contact_state(draft, &notification, result.delivery())?;
        if has_bounced && draft.has_rule(Rule::ChannelRecovery)? {
            let user = store::find(draft, notification.user_id)?;
            let event = NotificationEvent {
                contact_id: notification.contact_id,
                ..security_payload(SecurityEvent::ContactBounced)
            };
            notify_user(draft, &user, event)?;
        }
    }
    Ok(Outcome::Done)
}

/// Returns whether a result should be applied. A late or repeated result must never requeue an SMS
/// that may have been sent.
fn is_applicable(notification: &Notification, result: &NotificationResult) -> bool {
    match result.delivery() {
        Delivery::Sent => notification.tries > 0 && notification.state() != NotificationState::Sent,
        _ if notification.claim_id != result.claim_id => false,
        Delivery::Postponed => is_waiting(notification),
        _ => notification.is_claimed || is_waiting(notification),
    }
}

/// Returns whether the result disabled the contact.
fn update_contact_state(
    draft: &mut Draft<'_>,
    notification: &Notification,
    delivery: Delivery,
) -> Result<bool, CommandError> {
    change_settings(draft, notification.user_id, |draft, settings| {
        let Ok(contact) = find(settings, notification.contact_id) else {
            return Ok(false);
        };
        contact.refusals = match delivery {
            Delivery::Sent => 0,
            Delivery::Refused => contact.refusals.saturating_add(1),
            _ => contact.refusals,
        };
        let is_in_use = is_on(contact)
            || (is_reachable(contact) && draft.has_rule(Rule::SecurityNotifications)?);
        let has_bounced =
            is_in_use && (delivery == Delivery::Gone || contact.refusals >= REJECTIONS_MAX);
        if has_bounced {
            contact.set_state(ContactState::Bounced);
        }
        Ok(has_bounced)
    })
}
