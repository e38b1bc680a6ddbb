//! Tests and fuzz targets of the XELIS mining protocols. `node/services/stratum/tests` covers the
//! behaviour that all coins share.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod blocks;
mod client_quirks;
mod clients;
mod fuzz;
mod getwork;
mod getwork_port;
mod mining_proxy;
mod mistakes;
mod sessions;
mod xatum;
