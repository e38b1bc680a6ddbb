//! Tests of the vardiff algorithm. Each coin's mining crate tests the server over real connections.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod vardiff;
