//! Tests the control loops against a real in-memory ledger and a fake chain.

mod chain;
mod endpoints;
pub(crate) mod fixtures;
mod node_cluster;
pub(crate) mod world;

mod conditions;
mod isolation;
mod kills;
mod matrix;
mod payees;
mod recovery;
mod restore;
mod rows;
mod rules;
mod scanner;
mod schedule;
mod sellers;
mod service;
mod settler;
mod simulation;
mod standstill;
mod states;
mod strays;
mod trust;
mod untrusted;
mod wallet_watch;
