//! Notices: what is told, and the ways it takes.
//!
//! [`Ways`] sends one [`Message`] to one [`Contact`]. On the leader, [`Service`] runs the loops: the
//! [`Watcher`] finds workers in trouble by the rules of [`judge`], the [`AlarmWatch`] passes the
//! pool's alarms on, and the [`Sender`] works the ledger's outbox off. What was found and what was
//! sent is in the ledger; memory only sets the pace.
//!
//! All coins share the outbox and the sender. Workers and alarms are watched separately for each coin
//! that the ledger has.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// One message to one contact.
mod config;
mod contact;
mod guard;
pub mod http;
mod message;
mod ways;

// What the leader does.
mod alarms;
mod chats;
mod delivery;
pub mod judge;
mod links;
mod local_time;
mod metrics;
mod outages;
mod sender;
mod service;
mod texts;
mod throttle;
mod watcher;

pub use alarms::{Alarm, AlarmWatch};
pub use config::{
    Config, ConfigError, MailConfig, MailTls, SmsConfig, SmsProvider, TELEGRAM_URL, TWILIO_URL,
    TelegramConfig, VONAGE_URL,
};
pub use contact::{Contact, ContactError, Way};
pub use message::{Failure, FailureKind, Message};
pub use metrics::Metrics;
pub use sender::Sender;
pub use service::{Host, Obstacle, Service};
pub use watcher::Watcher;
pub use ways::{Ways, webhook_signature};
