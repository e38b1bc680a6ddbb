//! A user's notification settings: the only function that writes them, and which contacts and
//! kinds they enable.

use std::collections::BTreeSet;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Channel, NotificationKind, NotificationRule};
use raftpool_proto::ledger::{Contact, ContactState, NotificationSettings, Reference};

use super::kinds::is_on_by_default;
use crate::accounting::draft::Draft;
use crate::recipients::user_records::store::{recount_sealed, sealing_key};
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::version::Rule;

/// The only function that writes a user's notification settings. `change` must not re-enter it for
/// the same user.
pub(crate) fn change_settings<T>(
    draft: &mut Draft<'_>,
    user_id: u64,
    change: impl FnOnce(&mut Draft<'_>, &mut NotificationSettings) -> Result<T, CommandError>,
) -> Result<T, CommandError> {
    let key = key::notice_settings(user_id);
    let before = draft.get_or_default(&key)?;
    let mut settings = before.clone();
    drop_expired(&mut settings, draft.time_ms);
    let result = change(draft, &mut settings)?;
    if draft.has_rule(Rule::EmailLogin)? {
        for contact in &mut settings.contacts {
            contact.is_login = is_mailbox(contact);
        }
    }
    if settings != before {
        let keys = |settings| mailbox_keys(user_id, settings);
        draft.reindex(user_id, keys(&before), keys(&settings));
        recount_sealed(draft, &sealing_keys(&before), &sealing_keys(&settings))?;
        if settings == NotificationSettings::default() {
            draft.delete(key)
        } else {
            draft.put(key, &settings)
        }
    }
    Ok(result)
}

pub(crate) fn mailbox_keys(user_id: u64, settings: &NotificationSettings) -> Vec<Key<Reference>> {
    let mailboxes = settings.contacts.iter().filter(|it| it.is_login);
    let fingerprints = BTreeSet::from_iter(mailboxes.map(|it| &it.fingerprint));
    let key = |fingerprint: &Vec<u8>| key::mailbox(fingerprint, user_id);
    fingerprints.into_iter().map(key).collect()
}

pub(crate) fn sealing_keys(settings: &NotificationSettings) -> Vec<u32> {
    all_contacts(settings).filter_map(|contact| sealing_key(&contact.sealed)).collect()
}

/// Time allowed for confirming a contact.
pub const CONFIRM_WITHIN_MS: u64 = DAY_MS;

/// Returns a user's current and recently removed contacts.
pub fn all_contacts(settings: &NotificationSettings) -> impl Iterator<Item = &Contact> {
    settings.contacts.iter().chain(&settings.former_contacts)
}

pub(super) fn drop_expired(settings: &mut NotificationSettings, now_ms: u64) {
    settings.contacts.retain(|each| {
        is_confirmed(each) || now_ms.saturating_sub(each.added_at_ms) < CONFIRM_WITHIN_MS
    });
    let former = &mut settings.former_contacts;
    former.retain(|each| now_ms < each.kept_until_ms);
}

pub(crate) fn is_mailbox(contact: &Contact) -> bool {
    contact.channel() == Channel::Email && is_confirmed(contact)
}

/// Returns whether the contact receives security notifications, which cannot be turned off.
pub(crate) fn is_reachable(contact: &Contact) -> bool {
    matches!(contact.state(), ContactState::On | ContactState::Off)
}

pub(crate) fn is_on(contact: &Contact) -> bool {
    contact.state() == ContactState::On
}

pub(crate) fn is_confirmed(contact: &Contact) -> bool {
    contact.state() != ContactState::Unconfirmed
}

/// The effective setting for one kind and subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Switch {
    pub is_on: bool,
    /// Threshold for low work or rejected shares; 0 for other kinds.
    pub percent: u32,
}

/// Resolves the most specific rule, in the order worker, group, address, user, default.
pub fn switch(
    settings: &NotificationSettings,
    kind: NotificationKind,
    miner: &str,
    group_id: Option<u64>,
    worker: Option<&str>,
) -> Switch {
    let specificity = |rule: &NotificationRule| match scope(rule) {
        ("", None, 0) => Some(0),
        (address, None, 0) => (address == miner).then_some(1),
        (_, None, id) => (Some(id) == group_id).then_some(2),
        (address, name, _) => (address == miner && name == worker).then_some(3),
    };
    let mut rules = [None; 4];
    for rule in settings.rules.iter().filter(|rule| rule.kind() == kind) {
        if let Some(level) = specificity(rule) {
            rules[level] = Some(rule);
        }
    }
    let narrowest_first = || rules.iter().rev().flatten();
    let percent = narrowest_first().map(|rule| rule.percent).find(|percent| *percent > 0);
    Switch {
        is_on: narrowest_first().next().map_or(is_on_by_default(kind), |rule| rule.is_on),
        percent: match kind {
            NotificationKind::LowWork => percent.unwrap_or(50),
            NotificationKind::Refusals => percent.unwrap_or(5),
            _ => 0,
        },
    }
}

/// Returns whether any contact would be told that some worker has gone offline.
pub fn has_offline_alerts(settings: &NotificationSettings) -> bool {
    let kind = NotificationKind::WorkerSilent;
    let is_wanted = switch(settings, kind, "", None, None).is_on
        || settings.rules.iter().any(|rule| rule.kind() == kind && rule.is_on);
    let receives = |it: &Contact| is_on(it) && !it.muted_kinds.contains(&kind.into());
    is_wanted && settings.contacts.iter().any(receives)
}

pub(crate) fn scope(rule: &NotificationRule) -> (&str, Option<&str>, u64) {
    (&rule.miner, rule.worker.as_deref(), rule.group_id)
}

/// Removes the rules that refer to a deleted subject.
pub(crate) fn remove_matching(
    draft: &mut Draft<'_>,
    user_id: u64,
    is_obsolete: impl Fn(&NotificationRule) -> bool,
) -> Result<(), CommandError> {
    change_settings(draft, user_id, |_, settings| {
        settings.rules.retain(|rule| !is_obsolete(rule));
        Ok(())
    })
}
