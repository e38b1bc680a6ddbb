//! The fourth layer: the records of those who are paid or notified, and the outbox.
//!
//! A sale reads and updates its destination in a user's record, and notifies that user in the same
//! command. The commands that manage accounts and deliver notifications are in `people`.

pub(crate) mod events;
pub(crate) mod outbox;
pub(crate) mod policy;
pub(crate) mod quota;
pub(crate) mod user_records;
pub mod wallet_sessions;
