//! Tests notifications from the ledger to the receiving servers. All traffic stays on loopback.

#![allow(clippy::unwrap_used)]

mod internet;
mod pool;
mod relay;
mod services;

mod coins;
mod contacts;
mod guard;
mod leader_crashes;
mod mail;
mod outbox;
mod simulation;
mod telegram;
mod texts;
mod transports;
mod watcher;

/// Reads a number from the environment and prints it so that the run can be reproduced.
fn setting(name: &str, default: u64) -> u64 {
    let value = std::env::var(name).map_or(default, |value| value.parse().unwrap());
    println!("{name}={value}");
    value
}
