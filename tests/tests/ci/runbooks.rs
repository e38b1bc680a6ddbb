//! Every state in which payouts or settlement stop is recoverable (guarantees P10 and P12).
//!
//! Each test brings real processes into such a state. Either the pool recovers by itself, or the
//! test runs the commands that it parses from the runbook. Every test ends with
//! `check_paid_exactly`.

mod abandoned;
mod backlog;
mod backups;
mod blocks;
pub(crate) mod failover;
mod funds;
mod luck;
mod mismatch;
