//! Notification endpoints for accounts: recipients (`contacts`), subscriptions (`rules`), quiet
//! hours (`hours`), delivery history (`history`) and the unsubscribe link (`unsubscribe`).
//!
//! Regular notifications are delivered through the ledger's outbox. This module sends only
//! verification codes and test messages, through the `DirectSender`. The ledger counts each one
//! before it is sent, so the limits apply across all nodes.

mod confirmation;
pub(crate) mod contacts;
pub(crate) mod history;
pub(crate) mod hours;
mod recipients;
pub(crate) mod rules;
mod sending;
pub(crate) mod telegram;
pub mod types;
pub(crate) mod unsubscribe;

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User};
use serde_json::{Value, json};

use crate::notifications::types::{Contact, Notification, NotificationSettings};

pub(crate) use hours::canonical_zone;
pub(crate) use recipients::display_contact;
pub use unsubscribe::unsubscribe_url;

/// Returns an account's notification data for the data export. Contact addresses are omitted.
pub(crate) fn export(view: &LedgerView<'_>, user: &User) -> Result<Value, StateError> {
    let contacts = view.notification_settings(user.id)?.contacts;
    let contacts = contacts.iter().filter_map(|contact| Contact::new(contact, None));
    // The ledger limits both the notifications per day and the days retained.
    let history = view.user_notifications(user.id, None, usize::MAX)?.into_iter();
    let coins = view.coins()?;
    Ok(json!({
        "contacts": contacts.collect::<Vec<_>>(),
        "settings": NotificationSettings::read(view, user)?,
        "history": history.map(|row| Notification::new(row, &coins, user)).collect::<Vec<_>>(),
    }))
}
