//! Key ranges and key parts of users, groups and notifications.

use raftpool_proto::command::NotificationEvent;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Reference;

use super::table::*;
use super::typed::{Kind, PREFIX, Range};

pub(crate) fn users() -> Range<row::User> {
    USER.all()
}

pub(crate) fn user_indexes() -> [Range<Reference>; 8] {
    [
        USER_NAME,
        CREDENTIAL,
        FOLLOWER,
        OWNING_USER,
        OPERATOR,
        PENDING_USER,
        USER_REVIEW,
        DESTINATION_USER,
    ]
    .map(|index| index.all())
}

/// User names that start with `prefix`, after the name `after`.
pub(crate) fn user_names(prefix: &str, after: Option<&str>) -> Range<Reference> {
    let after = after.filter(|after| *after >= prefix);
    USER_NAME.under(prefix.as_bytes()).after(after.map(user_name))
}

pub(crate) fn pending_users(after: Option<&str>) -> Range<Reference> {
    PENDING_USER.all().after(after.map(pending_user))
}

pub(crate) fn operators() -> Range<Reference> {
    OPERATOR.all()
}

pub(crate) fn followers(address: &str) -> Range<Reference> {
    FOLLOWER.under(address)
}

pub(crate) fn user_reviews_until(time_ms: u64) -> Range<Reference> {
    until(&USER_REVIEW, time_ms)
}

pub(crate) fn counts_from(day: u64) -> Range<row::Count> {
    COUNT.all().starting_at(COUNT.prefix(day))
}

pub(crate) fn counts_before(day: u64) -> Range<row::Count> {
    COUNT.all().below(Some(COUNT.prefix(day)))
}

pub(crate) fn all_groups() -> Range<row::Groups> {
    GROUPS.all()
}

pub(crate) fn all_worker_choices() -> Range<row::WorkerChoice> {
    WORKER_CHOICE.all()
}

/// A user's choices for the workers of an address.
pub(crate) fn worker_choices(user: u64, address: &str) -> Range<row::WorkerChoice> {
    WORKER_CHOICE.under((user, address))
}

/// A user's choices for the workers named `first..=last`.
pub(crate) fn worker_choices_between(
    user: u64,
    address: &str,
    first: &str,
    last: &str,
) -> Range<row::WorkerChoice> {
    let key = |name| worker_choice(user, address, name);
    Range::between(key(first), key(last).next())
}

/// Returns the worker name in the key of a choice.
pub(crate) fn chosen_worker<'k>(key: &'k [u8], address: &str) -> &'k [u8] {
    key.get(PREFIX + 8 + 2 + address.len()..).unwrap_or_default()
}

pub(crate) fn notification_settings_after(user: Option<u64>) -> Range<row::NotificationSettings> {
    NOTICE_SETTINGS.all().after(user.map(notice_settings))
}

pub(crate) fn mailboxes(fingerprint: &[u8]) -> Range<Reference> {
    Range::between(mailbox(fingerprint, 0), mailbox(fingerprint, u64::MAX).next())
}

pub(crate) fn notifications() -> Range<row::Notification> {
    NOTICE.all()
}

pub(crate) fn notification_indexes() -> [Range<Reference>; 5] {
    [NOTICE_DUE, NOTICE_ENDED, USER_NOTICE, REPORT_END, MAILBOX].map(|index| index.all())
}

pub(crate) fn notifications_due_until(time_ms: u64) -> Range<Reference> {
    until(&NOTICE_DUE, time_ms)
}

pub(crate) fn notifications_ended() -> Range<Reference> {
    NOTICE_ENDED.all()
}

pub(crate) fn user_notifications_below(user: u64, id: Option<u64>) -> Range<Reference> {
    USER_NOTICE.under(user).below(id.map(|id| user_notice(user, id)))
}

pub(crate) fn events() -> Range<NotificationEvent> {
    EVENT.all()
}

pub(crate) fn all_reports() -> Range<row::Report> {
    REPORT.all()
}

pub(crate) fn reports(user: u64) -> Range<row::Report> {
    REPORT.under(user)
}

pub(crate) fn report_ends_until(time_ms: u64) -> Range<Reference> {
    until(&REPORT_END, time_ms)
}

/// Returns the subject under which a coin's report is stored. The 0xff prefix is unambiguous,
/// because findings have UTF-8 keys.
pub(crate) fn report_subject(coin: u32, key: &[u8]) -> Vec<u8> {
    match coin {
        0 => key.to_vec(),
        coin => [&[0xff_u8][..], &coin.to_be_bytes()[..], key].concat(),
    }
}

/// Returns the subject in a report's expiry index key.
pub(crate) fn subject_of_report_end(key: &[u8]) -> &[u8] {
    key.get(PREFIX + 1 + 16..).unwrap_or_default()
}

/// Returns the range of a time index up to and including `time_ms`.
fn until(index: &Kind<Reference>, time_ms: u64) -> Range<Reference> {
    index.all().below(time_ms.checked_add(1).map(|end_ms| index.prefix(end_ms)))
}
