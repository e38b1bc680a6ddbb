//! Tests the mining server with scripted miners, using real TCP, real hashing and the real ledger
//! in memory.

pub mod harness;

mod arrivals;
mod attacks;
mod bans;
mod blocks;
mod broad_bans;
mod clients;
mod difficulty;
mod durability;
mod getwork;
mod getwork_port;
mod hostile;
mod integrated;
mod newcomers;
mod places;
mod referrals;
mod sessions;
mod shares;
mod sloppy;
mod tokens;
mod xatum;
