//! Tests the control loops against a real in-memory ledger and a fake chain.

mod chain;
mod endpoints;
pub(crate) mod fixtures;
pub(crate) mod harness;
mod node_cluster;

mod crash_matrix;
mod decision_table;
mod isolation;
mod kills;
mod payees;
mod preconditions;
mod recovery;
mod restore;
mod rules;
mod scanner;
mod schedule;
mod sellers;
mod service;
mod settler;
mod simulation;
mod stall;
mod states;
mod strays;
mod trust;
mod untrusted;
mod wallet_watch;
