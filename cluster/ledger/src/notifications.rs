//! Notification settings, and the outbox that the leader delivers.
//!
//! An event comes from a command (`events`) or from the leader (`reports`). The `rules` select
//! which of the user's `contacts` are notified, the `outbox` merges notifications, `pacing` limits
//! them for each user and `budget` for the pool, and `delivery` records the results of sending them.

mod budget;
pub(crate) mod contacts;
pub(crate) mod delivery;
pub(crate) mod events;
pub(crate) mod kinds;
pub(crate) mod outbox;
mod pacing;
pub(crate) mod reports;
pub(crate) mod rules;
pub(crate) mod settings;
pub(crate) mod verify;
mod view;

pub use budget::{NOTIFICATIONS_MAX, REPORTS_MAX};
pub use contacts::{CONTACTS_MAX, WRONG_CODES_MAX};
pub use delivery::BATCH_MAX;
pub use kinds::{CHANNELS, KINDS, is_mandatory, is_on_by_default, kind_name};
pub use outbox::{EVENTS_PER_NOTIFICATION_MAX, RETENTION_MS};
pub use reports::{FINDINGS_MAX, REPORTS_PER_USER_MAX};
pub use rules::RULES_MAX;
pub use settings::{CONFIRM_WITHIN_MS, all_contacts};
pub use settings::{Switch, has_offline_alerts, switch};

use raftpool_proto::ledger::NotificationSettings;
use settings::change_settings;

use crate::draft::Draft;
use crate::error::CommandError;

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
