//! Detects events that cause notifications, and delivers the notifications.
//!
//! [`Transports`] sends one [`Message`] to one [`Contact`]. [`Service`] runs these loops, of which
//! the watchers also keep time on followers:
//!
//! - The [`Watcher`] detects worker problems, using the tests in [`detector`].
//! - The [`AlarmWatcher`] times and words the health model's outages and problems for operators.
//! - The [`Sender`] claims a notification in the ledger's outbox, sends it, and records the result.
//!
//! All coins share the outbox and the sender. Workers and alarms are watched separately for each
//! coin in the ledger.
//!
//! # Invariants
//!
//! - Findings and deliveries are recorded in the ledger; in-memory state only controls timing.
//!   The exception is the alarm about a lost quorum, which each voter sends and records by itself.
//! - A contact is disabled, and a transport is reported as failing, only on the evidence in `blame`.
//! - An SMS is retried only when it is certain that it was not sent.
//! - Outgoing connections go only to the IP address that `guard` has checked.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// Delivery of one message to one contact.
mod config;
mod contact;
mod guard;
mod message;
mod transports;

// The leader's loops.
mod alarms;
mod blame;
mod chats;
mod delivery;
pub mod detector;
mod links;
mod local_time;
mod metrics;
mod order;
mod sender;
mod service;
mod texts;
mod throttle;
mod watcher;

pub use alarms::{AlarmWatcher, NotifiedContacts, recurring_problems};
pub use config::{
    Config, ConfigError, MailConfig, MailTls, SmsConfig, SmsProvider, TELEGRAM_URL, TWILIO_URL,
    TelegramConfig, VONAGE_URL,
};
pub use contact::{Contact, ContactError, Transport};
pub use message::{Failure, FailureKind, Message, Suspect};
pub use metrics::Metrics;
pub use sender::Sender;
pub use service::{Host, NotifyError, Service};
pub use transports::{Transports, webhook_signature};
pub use watcher::{Mining, Watcher};
