//! Tests notifications from the ledger to the receiving servers. All traffic stays on loopback.

#![allow(clippy::unwrap_used)]

mod internet;
mod pool;
mod relay;
mod services;

mod alarms;
mod blame;
mod budgets;
mod coins;
mod contacts;
mod leader_crashes;
mod mail;
mod order;
mod outbox;
mod pacing;
mod quiet_hours;
mod simulation;
mod telegram;
mod texts;
mod transports;
mod watcher;
