//! Notices, from the books to the servers that take them. Nothing here leaves loopback.

#![allow(clippy::unwrap_used)]

mod internet;
mod pool;
mod relay;
mod services;

mod coins;
mod contacts;
mod guard;
mod kills;
mod mail;
mod outbox;
mod simulation;
mod telegram;
mod texts;
mod watcher;
mod ways;

/// A number from the environment, printed so that a run can be repeated.
fn setting(name: &str, default: u64) -> u64 {
    let value = std::env::var(name).map_or(default, |value| value.parse().unwrap());
    println!("{name}={value}");
    value
}
