//! Notification settings, and the outbox that the leader delivers.
//!
//! An event comes from a command (`events`) or from the leader (`reports`). The `rules` select
//! which of the user's `contacts` are notified, the `outbox` merges and limits notifications, and
//! `delivery` records the results of sending them.

pub(crate) mod contacts;
pub(crate) mod delivery;
pub(crate) mod events;
mod kinds;
pub(crate) mod outbox;
pub(crate) mod reports;
pub(crate) mod rules;
pub(crate) mod verify;
mod view;

pub use contacts::{CONFIRM_WITHIN_MS, CONTACTS_MAX, WRONG_CODES_MAX, all_contacts};
pub use delivery::BATCH_MAX;
pub use kinds::{CHANNELS, KINDS, channel_name, is_mandatory, is_on_by_default, kind_name};
pub use outbox::{EVENTS_PER_NOTIFICATION_MAX, NOTIFICATIONS_MAX, RETENTION_MS};
pub use reports::{FINDINGS_MAX, REPORTS_MAX, REPORTS_PER_USER_MAX};
pub use rules::{RULES_MAX, Switch, switch};

use std::collections::BTreeSet;

use raftpool_proto::ledger::{NoticeSettings, Reference};

use crate::draft::Draft;
use crate::error::CommandError;
use crate::key::{self, Key};
use crate::text::sanitize;
use crate::users::store::{recount_sealed, sealing_key};
use crate::version::has_security_rules;

/// The only function that writes a user's notification settings. `change` must not re-enter it for
/// the same user.
pub(crate) fn change_settings<T>(
    draft: &mut Draft<'_>,
    user_id: u64,
    change: impl FnOnce(&mut Draft<'_>, &mut NoticeSettings) -> Result<T, CommandError>,
) -> Result<T, CommandError> {
    let key = key::notice_settings(user_id);
    let before = draft.get_or_default(&key)?;
    let mut settings = before.clone();
    contacts::drop_expired(&mut settings, draft.time_ms);
    let result = change(draft, &mut settings)?;
    if has_security_rules(draft)? {
        for contact in &mut settings.contacts {
            contact.is_login = contacts::is_mailbox(contact);
        }
    }
    if settings != before {
        let keys = |settings| mailbox_keys(user_id, settings);
        draft.reindex(user_id, keys(&before), keys(&settings));
        recount_sealed(draft, &sealing_keys(&before), &sealing_keys(&settings))?;
        match settings == NoticeSettings::default() {
            true => draft.delete(key),
            false => draft.put(key, &settings),
        }
    }
    Ok(result)
}

fn mailbox_keys(user_id: u64, settings: &NoticeSettings) -> Vec<Key<Reference>> {
    let mailboxes = settings.contacts.iter().filter(|it| it.is_login);
    let fingerprints = BTreeSet::from_iter(mailboxes.map(|it| &it.fingerprint));
    let key = |fingerprint: &Vec<u8>| key::mailbox(fingerprint, user_id);
    fingerprints.into_iter().map(key).collect()
}

pub(crate) fn sealing_keys(settings: &NoticeSettings) -> Vec<u32> {
    all_contacts(settings).filter_map(|contact| sealing_key(&contact.sealed)).collect()
}

pub(crate) fn remove_user(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    for notification in draft.view().user_notifications(user_id, None, usize::MAX)? {
        outbox::replace(draft, notification.id, None)?;
    }
    change_settings(draft, user_id, |_, settings| {
        *settings = NoticeSettings::default();
        Ok(())
    })?;
    reports::remove_user(draft, user_id)
}

/// Sanitizes and truncates text from other programs, which must never make a command fail.
fn sanitize_text(text: &str, bytes_max: usize) -> String {
    let text = sanitize(text);
    text[..text.floor_char_boundary(bytes_max)].to_owned()
}
