//! Tests of the simulated network through its client interfaces.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod clients;
mod common;
mod conditions;
mod live;
mod network;
mod reorganization;
mod replay;
