//! Tests that need several crates or processes: end-to-end flows, faults, crashes and the structure
//! of the workspace.
//!
//! This library contains their shared support: pools and clusters as real processes, proxies
//! between nodes, CLI commands, a scripted miner, a load generator, polling and
//! seeds. Start with [`processes::Pool`] for a single node and [`cluster::ClusterPool`] for a
//! cluster.

#![forbid(unsafe_code)]

pub mod account;
pub mod acme;
pub mod cluster;
pub mod command;
pub mod configuration;
pub mod credits;
pub mod devnet;
pub mod disk;
pub mod dns_client;
pub mod environment;
pub mod files;
pub mod history;
pub mod hosts;
pub mod load;
pub mod loadgen;
pub mod logins;
pub mod miner;
pub mod node;
pub mod owner;
pub mod pages;
pub mod processes;
pub mod prometheus;
pub mod proxy;
pub mod remote;
pub mod s3;
pub mod scenario;
pub mod switches;
pub mod tls;
pub mod traffic;
pub mod upgrade;
pub mod wait;
