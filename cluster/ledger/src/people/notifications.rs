//! The commands that configure, raise and deliver notifications.
//!
//! An event comes from a command (`events`) or from the leader (`reports`). The `rules` select
//! which of the user's `contacts` are notified, the `outbox` merges notifications, `pacing` limits
//! them for each user and `budget` for the pool, and `delivery` records the results of sending them.

pub(crate) mod contacts;
pub(crate) mod delivery;
pub(crate) mod followers;
pub(crate) mod reports;
pub(crate) mod rules;
pub(crate) mod verify;

pub use crate::recipients::outbox::budget::{NOTIFICATIONS_MAX, REPORTS_MAX};
pub use crate::recipients::outbox::kinds::{
    CHANNELS, KINDS, is_mandatory, is_on_by_default, kind_name,
};
pub use crate::recipients::outbox::settings::{CONFIRM_WITHIN_MS, all_contacts};
pub use crate::recipients::outbox::settings::{Switch, has_offline_alerts, switch};
pub use crate::recipients::outbox::{EVENTS_PER_NOTIFICATION_MAX, RETENTION_MS};
pub use contacts::{CONTACTS_MAX, WRONG_CODES_MAX};
pub use delivery::BATCH_MAX;
pub use reports::{FINDINGS_MAX, REPORTS_PER_USER_MAX};
pub use rules::RULES_MAX;

use raftpool_proto::ledger::NotificationSettings;

use crate::accounting::draft::Draft;
use crate::recipients::outbox;
use crate::recipients::outbox::settings::change_settings;
use crate::storage::error::CommandError;

pub(crate) fn remove_user(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    for notification in draft.view().user_notifications(user_id, None, usize::MAX)? {
        outbox::replace(draft, notification.id, None)?;
    }
    change_settings(draft, user_id, |_, settings| {
        *settings = NotificationSettings::default();
        Ok(())
    })?;
    reports::remove_user(draft, user_id)
}
