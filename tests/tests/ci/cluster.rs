//! Failover, drains and the pool's name.

mod availability;
mod commands;
mod dns;
pub(crate) mod drain;
mod failover;
mod links;
