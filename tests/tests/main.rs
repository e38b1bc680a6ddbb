//! Tests that need several crates or real processes.

#![deny(unsafe_code)]

mod accounts;
mod acme;
mod alerts;
#[cfg(target_env = "gnu")]
mod allocator;
mod architecture;
mod archive;
mod availability;
mod bad_input;
mod browser;
mod coins;
mod contract;
mod crash;
mod credits;
mod data_directories;
mod demo;
mod deployments;
mod disaster;
mod dns;
mod doctor;
mod documents;
mod drain;
mod drill;
mod emulators;
mod end_to_end;
mod failover;
mod getwork;
mod hasher;
mod https;
mod join;
mod ledger;
mod loadgen;
mod migration;
mod monero;
mod monitoring;
mod operator;
mod packaged;
mod packaging;
mod payout_faults;
mod payout_rules;
mod proxy;
mod rehearsal;
mod released;
mod remote_backups;
mod runbooks;
mod status;
mod stop;
mod support;
mod test_modes;
mod tokens;
mod unattended;
mod upgrade;
mod walk;
