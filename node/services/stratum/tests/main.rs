//! Tests the mining server with scripted miners over real connections. XELIS serves as the coin;
//! each coin's mining crate tests its own protocols.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod attacks;
mod availability;
mod bans;
mod broad_bans;
mod cheating;
mod connection_limits;
mod difficulty;
mod durability;
mod earnings;
mod floods;
mod hostile;
mod listeners;
mod new_workers;
mod referrals;
mod shares;
mod tally;
mod terms;
mod tokens;
mod vardiff;
