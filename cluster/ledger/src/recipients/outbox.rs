//! Turns an event into one notification per subscribed contact, with merging and limits.
//!
//! A notification about a payment destination or an operator's removal is guaranteed: it is never
//! merged, no quota applies to it, and it reaches a suspended account. The changes that cause one
//! are limited instead, or need an owner.

pub(crate) mod budget;
pub(crate) mod kinds;
pub(crate) mod pacing;
pub(crate) mod settings;
mod view;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{
    NotificationEvent, NotificationKind, Role, SecurityEvent, UserState,
};
use raftpool_proto::ledger::{
    Contact, Notification, NotificationSettings, NotificationState, Outbox, Reference,
    SecuringEffect, User,
};

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::recipients::user_records::store::adjust_count;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::version::Rule;
use budget::{NOTIFICATIONS_MAX, extra_records};
use kinds::{is_mandatory, security_payload};
use pacing::Pacing;
use settings::{all_contacts, change_settings, is_on, is_reachable, switch};

/// Additional capacity reserved for guaranteed notifications.
const RESERVED_MAX: u64 = 50_000;
/// Time for which a notification is kept, regardless of its state.
pub const RETENTION_MS: u64 = 7 * DAY_MS;
/// Maximum number of events listed in a notification. Further events are only counted.
pub const EVENTS_PER_NOTIFICATION_MAX: usize = 10;
/// The same for the effects of securing an account, so that their lines fit a message.
const EFFECTS_MAX: usize = 20;

/// Notifies a user of a security event.
pub(crate) fn warn(
    draft: &mut Draft<'_>,
    user: &User,
    event: SecurityEvent,
) -> Result<(), CommandError> {
    notify_user(draft, user, security_payload(event))
}

/// Queues a final message to each contact of a deleted user.
pub(crate) fn report_deletion(
    draft: &mut Draft<'_>,
    user: &User,
    settings: &NotificationSettings,
) -> Result<(), CommandError> {
    send_last(draft, user, all_contacts(settings), SecurityEvent::Deleted)
}

/// Queues a final message to each of the contacts from `before` whose record is gone. It says
/// nothing else about the account, because the contact may be an intruder's.
pub(crate) fn report_removals(
    draft: &mut Draft<'_>,
    user: &User,
    before: &[Contact],
) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::RemovedChannelMessages)?
        || !may_receive(user, NotificationKind::Security)
    {
        return Ok(());
    }
    let after = draft.view().stored_notification_settings(user.id)?;
    let is_gone = |contact: &&Contact| all_contacts(&after).all(|kept| kept.id != contact.id);
    send_last(draft, user, before.iter().filter(is_gone), SecurityEvent::ContactRemoved)
}

/// Queues notifications that carry their contact, and so need no other record.
fn send_last<'a>(
    draft: &mut Draft<'_>,
    user: &User,
    contacts: impl Iterator<Item = &'a Contact>,
    event: SecurityEvent,
) -> Result<(), CommandError> {
    let event = NotificationEvent { time_ms: draft.time_ms, ..security_payload(event) };
    for contact in contacts.filter(|each| is_reachable(each)) {
        let Some(id) = allocate_id(draft, NOTIFICATIONS_MAX)? else {
            return count_dropped(draft);
        };
        let notification = Notification {
            deleted_name: user.name.clone(),
            sealed_contact: contact.sealed.clone(),
            ..new_notification(draft, id, user.id, contact, NotificationKind::Security)
        };
        merge(draft, notification, &event)?;
    }
    Ok(())
}

/// Queues a message to each contact that lists what securing the account changed. It is not merged,
/// because an intruder's changes may have filled the waiting notification.
pub(crate) fn report_securing(
    draft: &mut Draft<'_>,
    user: &User,
    effects: &[SecuringEffect],
) -> Result<(), CommandError> {
    let event =
        NotificationEvent { time_ms: draft.time_ms, ..security_payload(SecurityEvent::Secured) };
    if !may_receive(user, event.kind()) {
        return Ok(());
    }
    let (listed, rest) = effects.split_at(effects.len().min(EFFECTS_MAX));
    let settings = draft.view().stored_notification_settings(user.id)?;
    for contact in all_contacts(&settings).filter(|each| is_reachable(each)) {
        let Some(id) = allocate_id(draft, NOTIFICATIONS_MAX)? else {
            return count_dropped(draft);
        };
        let notification = Notification {
            effects: listed.to_vec(),
            more: rest.len() as u64,
            ..new_notification(draft, id, user.id, contact, event.kind())
        };
        merge(draft, notification, &event)?;
    }
    Ok(())
}

/// Notifies a user of an event, subject to the user's rules. Never rejects the command.
pub(crate) fn notify_user(
    draft: &mut Draft<'_>,
    user: &User,
    mut event: NotificationEvent,
) -> Result<(), CommandError> {
    let kind = event.kind();
    let is_guaranteed = is_guaranteed(draft, &event)?;
    if !is_guaranteed && !may_receive(user, kind) {
        return Ok(());
    }
    if event.time_ms == 0 {
        event.time_ms = draft.time_ms;
    }
    let pacing = Pacing::classify(draft, user.id, &event)?;
    // Events and rules have whole names, and notifications public ones.
    let mut public = event.clone();
    if let Some(worker) = &mut public.worker {
        draft.view().shorten_name(&event.miner, worker)?;
    }
    change_settings(draft, user.id, |draft, settings| {
        if kind == NotificationKind::Security && draft.has_rule(Rule::SecurityNotifications)? {
            let contacts = settings.contacts.iter_mut().chain(&mut settings.former_contacts);
            return contacts.filter(|each| is_reachable(each)).try_for_each(|contact| {
                if is_guaranteed {
                    enqueue_unmerged(draft, user.id, contact, &event)
                } else {
                    enqueue(draft, pacing, contact, kind, &event)
                }
            });
        }
        subscribed_contacts(settings, &event)
            .try_for_each(|contact| enqueue(draft, pacing, contact, kind, &public))
    })
}

/// Notifies every user with a role.
pub(crate) fn notify_operators(
    draft: &mut Draft<'_>,
    event: &NotificationEvent,
) -> Result<(), CommandError> {
    for operator in draft.view().operators()? {
        notify_user(draft, &operator, event.clone())?;
    }
    Ok(())
}

/// Returns the contacts that the user's rules select for an event.
pub(super) fn subscribed_contacts<'a>(
    settings: &'a mut NotificationSettings,
    event: &NotificationEvent,
) -> impl Iterator<Item = &'a mut Contact> + use<'a> {
    let (kind, worker) = (event.kind(), event.worker.as_deref());
    let is_wanted = switch(settings, kind, &event.miner, Some(event.group_id), worker).is_on;
    let enabled = settings.contacts.iter_mut().filter(|each| is_on(each));
    enabled.enumerate().filter_map(move |(position, contact)| {
        let is_forced = position == 0 && is_mandatory(kind);
        let is_muted = contact.muted_kinds.contains(&kind.into());
        (is_forced || is_wanted && !is_muted).then_some(contact)
    })
}

/// Rejects a change that must be reported while the outbox is full. This leaves the reserved
/// capacity for changes that cannot be rejected.
pub(crate) fn check_capacity(draft: &Draft<'_>) -> Result<(), CommandError> {
    if draft.view().outbox()?.waiting < NOTIFICATIONS_MAX {
        return Ok(());
    }
    let problem = "cannot be changed while the pool's notification queue is full; try again later";
    Err(invalid("destination", problem).into())
}

pub(crate) fn is_guaranteed(
    draft: &Draft<'_>,
    event: &NotificationEvent,
) -> Result<bool, CommandError> {
    use SecurityEvent as E;
    let is_about_destination = matches!(
        event.security(),
        E::DestinationChanged
            | E::DestinationRemoved
            | E::DestinationRestored
            | E::DestinationAwaited
            | E::DestinationSigned
            | E::DestinationStopped
            | E::DestinationKept
    );
    Ok((is_about_destination || event.security() == E::OperatorRemoved)
        && event.kind() == NotificationKind::Security
        && draft.has_rule(Rule::DestinationNotifications)?)
}

/// Queues a notification without recording it as the contact's newest, so that nothing is merged
/// into it.
fn enqueue_unmerged(
    draft: &mut Draft<'_>,
    user_id: u64,
    contact: &Contact,
    event: &NotificationEvent,
) -> Result<(), CommandError> {
    let Some(id) = allocate_id(draft, NOTIFICATIONS_MAX + RESERVED_MAX)? else {
        return count_dropped(draft);
    };
    let notification = Notification {
        coin: event.coin,
        ..new_notification(draft, id, user_id, contact, event.kind())
    };
    merge(draft, notification, event)
}

pub(crate) fn may_receive(user: &User, kind: NotificationKind) -> bool {
    user.state() == UserState::Active
        && (kind != NotificationKind::Alarm || user.role() != Role::None)
}

/// Merges an event into the contact's unsent notification of the same kind and coin, or queues a
/// new one.
fn enqueue(
    draft: &mut Draft<'_>,
    pacing: Pacing,
    contact: &mut Contact,
    kind: NotificationKind,
    event: &NotificationEvent,
) -> Result<(), CommandError> {
    // Amounts of different coins must not be added.
    let slot = i32::from(kind) | (event.coin.cast_signed() << 16);
    let newest = contact.newest_notices.get(&slot);
    let last = match newest.map_or(Ok(None), |id| draft.view().notification(*id))? {
        Some(mut open) if is_waiting(&open) && open.tries == 0 => {
            pacing.expedite(draft, &mut open)?;
            return merge(draft, open, event);
        }
        last => last,
    };
    let Some(due_at_ms) = pacing.schedule(draft, kind, contact.channel(), last.as_ref())? else {
        return enqueue(draft, pacing, contact, NotificationKind::Overflow, event);
    };
    let capacity = match extra_records(draft, kind)? {
        0 => NOTIFICATIONS_MAX,
        extra => NOTIFICATIONS_MAX + RESERVED_MAX + extra,
    };
    let Some(id) = allocate_id(draft, capacity)? else {
        return count_dropped(draft);
    };
    contact.newest_notices.insert(slot, id);
    let notification = Notification {
        due_at_ms,
        coin: event.coin,
        ..new_notification(draft, id, pacing.user_id, contact, kind)
    };
    merge(draft, notification, event)
}

/// Creates a notification that has no events and is due now.
fn new_notification(
    draft: &Draft<'_>,
    id: u64,
    user_id: u64,
    contact: &Contact,
    kind: NotificationKind,
) -> Notification {
    Notification {
        id,
        user_id,
        contact_id: contact.id,
        channel: contact.channel,
        kind: kind.into(),
        raised_at_ms: draft.time_ms,
        due_at_ms: draft.time_ms,
        ..Notification::default()
    }
}

fn merge(
    draft: &mut Draft<'_>,
    mut notification: Notification,
    event: &NotificationEvent,
) -> Result<(), CommandError> {
    if notification.facts.len() < EVENTS_PER_NOTIFICATION_MAX {
        notification.facts.push(event.clone())
    } else {
        notification.more = notification.more.saturating_add(1)
    }
    notification.amount_atomic = notification.amount_atomic.saturating_add(event.amount_atomic);
    replace(draft, notification.id, Some(&notification))
}

/// Returns the ID for a new notification, evicting a finished one if needed. Returns `None` if
/// waiting notifications fill the capacity.
fn allocate_id(draft: &mut Draft<'_>, capacity: u64) -> Result<Option<u64>, CommandError> {
    let outbox = draft.view().outbox()?;
    if outbox.notices >= NOTIFICATIONS_MAX {
        let ended = draft
            .view()
            .page(key::notifications_ended(), 1, |_, notification| Ok(notification.number))?;
        match ended.first() {
            Some(oldest) => replace(draft, *oldest, None)?,
            None if outbox.notices >= capacity => return Ok(None),
            None => {}
        }
    }
    Ok(outbox.last_id.checked_add(1))
}

/// The only function that writes or deletes a notification. Also updates the indexes and totals.
pub(crate) fn replace(
    draft: &mut Draft<'_>,
    id: u64,
    after: Option<&Notification>,
) -> Result<(), CommandError> {
    let before = draft.get(&key::notice(id))?;
    let before = before.as_ref();
    match after {
        Some(notification) => draft.put(key::notice(id), notification),
        None => draft.delete(key::notice(id)),
    }
    let keys =
        |notification: Option<&Notification>| notification.map(index_keys).unwrap_or_default();
    draft.reindex(id, keys(before), keys(after));
    let waiting =
        |notification: Option<&Notification>| u64::from(notification.is_some_and(is_waiting));
    change_totals(draft, |outbox| {
        outbox.last_id = outbox.last_id.max(id);
        outbox.notices =
            adjust_count(outbox.notices, before.is_some().into(), after.is_some().into());
        outbox.waiting = adjust_count(outbox.waiting, waiting(before), waiting(after));
    })
}

pub(crate) fn index_keys(notification: &Notification) -> Vec<Key<Reference>> {
    let by_state = if is_waiting(notification) {
        key::notice_due(notification.due_at_ms, notification.id)
    } else {
        key::notice_ended(notification.id)
    };
    vec![by_state, key::user_notice(notification.user_id, notification.id)]
}

pub(crate) fn is_waiting(notification: &Notification) -> bool {
    notification.state() == NotificationState::Waiting
}

pub(crate) fn change_totals(
    draft: &mut Draft<'_>,
    change: impl FnOnce(&mut Outbox),
) -> Result<(), CommandError> {
    draft.change(key::outbox(), |outbox| {
        change(outbox);
        Ok(())
    })
}

pub(crate) fn count_dropped(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    change_totals(draft, |outbox| outbox.dropped = outbox.dropped.saturating_add(1))
}

/// Ends a notification without sending it.
pub(crate) fn discard(
    draft: &mut Draft<'_>,
    mut notification: Notification,
    reason: &str,
) -> Result<(), CommandError> {
    notification.set_state(NotificationState::Dropped);
    notification.is_claimed = false;
    notification.sealed_contact.clear();
    notification.detail = reason.to_owned();
    notification.changed_at_ms = draft.time_ms;
    replace(draft, notification.id, Some(&notification))
}

pub(crate) fn remove_expired(draft: &mut Draft<'_>, limit: usize) -> Result<(), CommandError> {
    for id in draft.view().expired_notifications(draft.time_ms, limit)? {
        replace(draft, id, None)?;
    }
    Ok(())
}

/// Drops all waiting notifications and events. Runs once, before the restored cluster serves
/// requests.
pub(crate) fn reset_after_restore(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    for notification in draft.view().due_notifications(u64::MAX, usize::MAX)? {
        discard(draft, notification, "the pool was restored from a backup")?;
    }
    if draft.view().outbox()?.events > 0 {
        draft.delete_all(key::events())?;
        change_totals(draft, |outbox| outbox.events = 0)?;
    }
    Ok(())
}
