//! Turns an event into one notification per subscribed contact, with merging and limits.
//!
//! A notification about a payment destination is guaranteed: it is never merged, no quota applies
//! to it, and it reaches a suspended account. The changes that cause one are limited instead.

use raftpool_proto::ledger::{
    Contact, Notice, NoticeSettings, NoticeState, Outbox, Reference, User,
};

use super::contacts::{all_contacts, is_on, is_reachable};
use super::{change_settings, is_mandatory, switch};
use crate::check::invalid;
use crate::command::{Channel, Fact, NoticeKind, Role, SecurityEvent, UserState};
use crate::draft::Draft;
use crate::key::{self, Key};
use crate::quota::{self, DAY_MS, HOUR_MS, Quota};
use crate::stop::Stop;
use crate::users::policy;
use crate::users::store::recounted;
use crate::version::known::ACCESS_VERSION;
use crate::version::{has_security, is_finalized};

/// Maximum number of stored notifications. Beyond it, the oldest finished one is evicted.
pub const NOTICES_MAX: u64 = 200_000;
/// Additional capacity reserved for guaranteed notifications.
const RESERVED_MAX: u64 = 50_000;
/// Time for which a notification is kept, regardless of its state.
pub const KEPT_MS: u64 = 7 * DAY_MS;
/// Maximum number of events listed in a notification. Further events are only counted.
pub const FACTS_MAX: usize = 10;

/// Maximum number of SMS per user, category and day.
const SMS_PER_DAY_MAX: u64 = 5;

/// Notifies a user of a security event.
pub(crate) fn warn(books: &mut Draft<'_>, user: &User, event: SecurityEvent) -> Result<(), Stop> {
    tell(books, user, policy::fact(event))
}

/// Queues a final message to each contact of a deleted user.
pub(crate) fn report_deletion(
    books: &mut Draft<'_>,
    user: &User,
    settings: &NoticeSettings,
) -> Result<(), Stop> {
    let fact = Fact { time_ms: books.time_ms, ..policy::fact(SecurityEvent::Deleted) };
    for contact in all_contacts(settings).filter(|each| is_reachable(each)) {
        let Some(id) = make_room(books, NOTICES_MAX)? else {
            return count_dropped(books);
        };
        let notice = Notice {
            deleted_name: user.name.clone(),
            sealed_contact: contact.sealed.clone(),
            ..blank(books, id, user.id, contact, NoticeKind::Security)
        };
        merge(books, notice, &fact)?;
    }
    Ok(())
}

/// Notifies a user of an event, subject to the user's rules. Never rejects the command.
pub(crate) fn tell(books: &mut Draft<'_>, user: &User, mut fact: Fact) -> Result<(), Stop> {
    let kind = fact.kind();
    let is_guaranteed = is_guaranteed(books, &fact)?;
    if !is_guaranteed && !may_hear(user, kind) {
        return Ok(());
    }
    if fact.time_ms == 0 {
        fact.time_ms = books.time_ms;
    }
    change_settings(books, user.id, |books, settings| {
        if kind == NoticeKind::Security && has_security(books)? {
            let contacts = settings.contacts.iter_mut().chain(&mut settings.former_contacts);
            return contacts.filter(|each| is_reachable(each)).try_for_each(|contact| {
                match is_guaranteed {
                    true => post_alone(books, user.id, contact, &fact),
                    false => post(books, user.id, contact, kind, &fact),
                }
            });
        }
        let worker = fact.worker.as_deref();
        let is_wanted = switch(settings, kind, &fact.miner, Some(fact.group_id), worker).is_on;
        let contacts = settings.contacts.iter_mut().filter(|each| is_on(each));
        for (place, contact) in contacts.enumerate() {
            let is_forced = place == 0 && is_mandatory(kind);
            if is_forced || (is_wanted && !contact.muted_kinds.contains(&fact.kind)) {
                post(books, user.id, contact, kind, &fact)?;
            }
        }
        Ok(())
    })
}

/// Rejects a change that must be reported while the outbox is full. This leaves the reserved
/// capacity for changes that cannot be rejected.
pub(crate) fn check_room(ledger: &Draft<'_>) -> Result<(), Stop> {
    if ledger.view().outbox()?.waiting < NOTICES_MAX {
        return Ok(());
    }
    let problem = "cannot be changed while the pool's notification queue is full; try again later";
    Err(invalid("destination", problem).into())
}

pub(super) fn is_guaranteed(ledger: &Draft<'_>, fact: &Fact) -> Result<bool, Stop> {
    use SecurityEvent as E;
    let is_about_destination = matches!(
        fact.security(),
        E::DestinationChanged
            | E::DestinationRemoved
            | E::DestinationRestored
            | E::DestinationAwaited
            | E::DestinationSigned
            | E::DestinationStopped
            | E::DestinationKept
    );
    Ok(is_about_destination
        && fact.kind() == NoticeKind::Security
        && is_finalized(ledger, ACCESS_VERSION)?)
}

/// Queues a notification without recording it as the contact's newest, so that nothing is merged
/// into it.
fn post_alone(
    ledger: &mut Draft<'_>,
    user_id: u64,
    contact: &Contact,
    fact: &Fact,
) -> Result<(), Stop> {
    let Some(id) = make_room(ledger, NOTICES_MAX + RESERVED_MAX)? else {
        return count_dropped(ledger);
    };
    let notice = Notice { coin: fact.coin, ..blank(ledger, id, user_id, contact, fact.kind()) };
    merge(ledger, notice, fact)
}

pub(super) fn may_hear(user: &User, kind: NoticeKind) -> bool {
    user.state() == UserState::Active && (kind != NoticeKind::Alarm || user.role() != Role::None)
}

/// Merges an event into the contact's unsent notification of the same kind and coin, or queues a
/// new one.
fn post(
    books: &mut Draft<'_>,
    user_id: u64,
    contact: &mut Contact,
    kind: NoticeKind,
    fact: &Fact,
) -> Result<(), Stop> {
    let now_ms = books.time_ms;
    // Amounts of different coins must not be added.
    let slot = i32::from(kind) | (fact.coin.cast_signed() << 16);
    let newest = contact.newest_notices.get(&slot);
    let due_at_ms = match (newest.map_or(Ok(None), |id| books.view().notice(*id))?, kind) {
        (Some(open), _) if is_waiting(&open) && open.tries == 0 => return merge(books, open, fact),
        (Some(last), NoticeKind::PayoutSent) => {
            now_ms.max(last.changed_at_ms.saturating_add(HOUR_MS))
        }
        (_, NoticeKind::Overflow) => quota::next_day_ms(now_ms),
        _ => now_ms,
    };
    let who = [&user_id.to_be_bytes()[..], &contact.channel.to_be_bytes()].concat();
    if kind != NoticeKind::Overflow && !quota_of(kind, contact.channel()).try_take(books, &who)? {
        return post(books, user_id, contact, NoticeKind::Overflow, fact);
    }
    let Some(id) = make_room(books, NOTICES_MAX)? else {
        return count_dropped(books);
    };
    contact.newest_notices.insert(slot, id);
    let notice = Notice { due_at_ms, coin: fact.coin, ..blank(books, id, user_id, contact, kind) };
    merge(books, notice, fact)
}

/// Creates a notification that has no events and is due now.
fn blank(books: &Draft<'_>, id: u64, user_id: u64, contact: &Contact, kind: NoticeKind) -> Notice {
    Notice {
        id,
        user_id,
        contact_id: contact.id,
        channel: contact.channel,
        kind: kind.into(),
        raised_at_ms: books.time_ms,
        due_at_ms: books.time_ms,
        ..Notice::default()
    }
}

fn merge(books: &mut Draft<'_>, mut notice: Notice, fact: &Fact) -> Result<(), Stop> {
    match notice.facts.len() < FACTS_MAX {
        true => notice.facts.push(fact.clone()),
        false => notice.more = notice.more.saturating_add(1),
    }
    notice.amount_atomic = notice.amount_atomic.saturating_add(fact.amount_atomic);
    replace(books, notice.id, Some(&notice))
}

fn quota_of(kind: NoticeKind, channel: Channel) -> Quota {
    let quota = match kind {
        NoticeKind::Alarm => quota::NOTICES_OF_ALARMS,
        NoticeKind::PayoutSent | NoticeKind::PayoutFailed | NoticeKind::BlockFound => {
            quota::NOTICES_OF_MONEY
        }
        kind if is_mandatory(kind) => quota::NOTICES_OF_SECURITY,
        _ => quota::NOTICES_OF_WORK,
    };
    match channel {
        Channel::Sms => quota.at_most(SMS_PER_DAY_MAX),
        _ => quota,
    }
}

/// Returns the ID for a new notification, evicting a finished one if needed. Returns `None` if
/// waiting notifications fill the capacity.
fn make_room(books: &mut Draft<'_>, places: u64) -> Result<Option<u64>, Stop> {
    let outbox = books.view().outbox()?;
    if outbox.notices >= NOTICES_MAX {
        let ended = books.view().page(key::notices_ended(), 1, |_, notice| Ok(notice.number))?;
        match ended.first() {
            Some(oldest) => replace(books, *oldest, None)?,
            None if outbox.notices >= places => return Ok(None),
            None => {}
        }
    }
    Ok(outbox.last_id.checked_add(1))
}

/// The only function that writes or deletes a notification. Also updates the indexes and totals.
pub(crate) fn replace(books: &mut Draft<'_>, id: u64, after: Option<&Notice>) -> Result<(), Stop> {
    let before = books.get(&key::notice(id))?;
    let before = before.as_ref();
    match after {
        Some(notice) => books.put(key::notice(id), notice),
        None => books.delete(key::notice(id)),
    }
    let keys = |notice: Option<&Notice>| notice.map(index_keys).unwrap_or_default();
    books.reindex(id, keys(before), keys(after));
    let waiting = |notice: Option<&Notice>| u64::from(notice.is_some_and(is_waiting));
    change_totals(books, |outbox| {
        outbox.last_id = outbox.last_id.max(id);
        outbox.notices = recounted(outbox.notices, before.is_some().into(), after.is_some().into());
        outbox.waiting = recounted(outbox.waiting, waiting(before), waiting(after));
    })
}

pub(super) fn index_keys(notice: &Notice) -> Vec<Key<Reference>> {
    let by_state = match is_waiting(notice) {
        true => key::notice_due(notice.due_at_ms, notice.id),
        false => key::notice_ended(notice.id),
    };
    vec![by_state, key::user_notice(notice.user_id, notice.id)]
}

pub(super) fn is_waiting(notice: &Notice) -> bool {
    notice.state() == NoticeState::Waiting
}

pub(super) fn change_totals(
    books: &mut Draft<'_>,
    change: impl FnOnce(&mut Outbox),
) -> Result<(), Stop> {
    books.change(key::outbox(), |outbox| {
        change(outbox);
        Ok(())
    })
}

pub(super) fn count_dropped(books: &mut Draft<'_>) -> Result<(), Stop> {
    change_totals(books, |outbox| outbox.dropped = outbox.dropped.saturating_add(1))
}

/// Ends a notification without sending it.
pub(super) fn give_up(books: &mut Draft<'_>, mut notice: Notice, why: &str) -> Result<(), Stop> {
    notice.set_state(NoticeState::Dropped);
    notice.is_claimed = false;
    notice.sealed_contact.clear();
    notice.detail = why.to_owned();
    notice.changed_at_ms = books.time_ms;
    replace(books, notice.id, Some(&notice))
}

pub(crate) fn forget_old(books: &mut Draft<'_>, limit: usize) -> Result<(), Stop> {
    for id in books.view().old_notices(books.time_ms, limit)? {
        replace(books, id, None)?;
    }
    Ok(())
}

/// Drops all waiting notifications and events. Runs once, before the restored cluster serves
/// requests.
pub(crate) fn begin_anew(books: &mut Draft<'_>) -> Result<(), Stop> {
    for notice in books.view().due_notices(u64::MAX, usize::MAX)? {
        give_up(books, notice, "the pool was restored from a backup")?;
    }
    if books.view().outbox()?.events > 0 {
        books.delete_all(key::events())?;
        change_totals(books, |outbox| outbox.events = 0)?;
    }
    Ok(())
}
