//! Tests the mining server with scripted miners, using real TCP, real hashing and the real ledger
//! in memory.

pub mod harness;

mod attacks;
mod availability;
mod bans;
mod blocks;
mod broad_bans;
mod client_quirks;
mod clients;
mod connection_limits;
mod difficulty;
mod durability;
mod getwork;
mod getwork_port;
mod hostile;
mod integrated;
mod listeners;
mod new_workers;
mod referrals;
mod sessions;
mod shares;
mod tokens;
mod xatum;
