//! Tests that need several crates or processes: end-to-end flows, faults, crashes and the structure
//! of the workspace.
//!
//! This library contains their shared support: pools and clusters as real processes, proxies
//! between nodes, CLI commands, a scripted miner, a load generator, polling and
//! seeds. Start with [`processes::Pool`] for a single node and [`cluster::ClusterPool`] for a
//! cluster.

#![forbid(unsafe_code)]

pub mod processes;

pub mod devnet;

pub mod node;

pub mod switches;

pub mod command;

pub mod configuration;

pub mod miner;

pub mod owner;

pub mod account;

pub mod loadgen;

pub mod logins;

pub mod tls;

pub mod acme;

pub mod dns_client;

pub mod hosts;

pub mod prometheus;

pub mod s3;

pub mod scenario;

pub mod credits;

pub mod history;

pub mod cluster;

pub mod proxy;

pub mod disk;

pub mod upgrade;

pub mod load;

pub mod random;

pub mod environment;

pub mod wait;
