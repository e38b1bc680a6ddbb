//! Uses one setting as a register that clients read and write through any node, and checks that the
//! history is linearizable.
//!
//! The register is `payout_payees_max`. A write with an unknown outcome stays in the history as an
//! operation that never returns: it may take effect at any time, or never. A read counts only if
//! the node marks its response as current.

mod client;
mod history;

pub use client::{Clients, RegisterOptions};
pub use history::{Action, History, Linearizability};
