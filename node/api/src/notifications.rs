//! Notification endpoints for accounts: recipients (`contacts`), subscriptions (`rules`), quiet
//! hours (`hours`), delivery history (`history`) and the unsubscribe link (`unsubscribe`).
//!
//! Regular notifications are delivered through the ledger's outbox. This module sends only
//! verification codes and test messages, through the [`DirectSender`]. The ledger counts each one
//! before it is sent, so the limits apply across all nodes.

mod confirmation;
mod contacts;
mod direct_sender;
mod history;
mod hours;
mod recipients;
mod rules;
mod sending;
mod telegram;
pub mod types;
mod unsubscribe;

use axum::extract::DefaultBodyLimit;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User};
use serde_json::{Value, json};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::http::app::App;
use crate::notifications::types::{Contact, Notice, NoticeSettings};

pub use direct_sender::{DirectMessage, DirectSender, Recipient, Way};
pub(crate) use hours::canonical_zone;
pub(crate) use recipients::{display_contact, fingerprints};
pub use unsubscribe::unsubscribe_url;

/// Large enough for the maximum number of rules of an account.
const BODY_BYTES_MAX: usize = 64 * 1_024;

/// Returns the routes with their OpenAPI descriptions.
pub(crate) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(contacts::contacts, contacts::add_contact))
        .routes(routes!(contacts::change_contact, contacts::remove_contact))
        .routes(routes!(contacts::send_contact_code))
        .routes(routes!(contacts::confirm_contact))
        .routes(routes!(contacts::test_contact))
        .routes(routes!(telegram::create_telegram_link))
        .routes(routes!(history::notices))
        .routes(routes!(rules::notice_settings))
        .routes(routes!(rules::change_notice_rules))
        .routes(routes!(hours::set_notice_hours))
        .routes(routes!(unsubscribe::unsubscribe_page, unsubscribe::unsubscribe))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
}

/// Returns an account's notification data for the data export. Contact addresses are omitted.
pub(crate) fn export(view: &LedgerView<'_>, user: &User) -> Result<Value, StateError> {
    let contacts = view.notification_settings(user.id)?.contacts;
    let contacts = contacts.iter().filter_map(|contact| Contact::new(contact, None));
    // The ledger limits both the notifications per day and the days retained.
    let history = view.user_notifications(user.id, None, usize::MAX)?.into_iter();
    let coins = view.coins()?;
    Ok(json!({
        "contacts": contacts.collect::<Vec<_>>(),
        "settings": NoticeSettings::read(view, user)?,
        "history": history.map(|row| Notice::new(row, &coins)).collect::<Vec<_>>(),
    }))
}
