//! Proposals and linearizable reads, which any node accepts and the leader performs.
//!
//! `leader` runs an operation on the leader, whether local or remote, and `handle` offers the results
//! as the ledger's cluster handle.

pub(crate) mod admission;
pub(crate) mod commit_check;
pub(crate) mod dry_run;
pub(crate) mod handle;
pub(crate) mod leader;
pub(crate) mod propose;
pub(crate) mod read;
