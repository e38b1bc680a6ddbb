//! Leader duties around money: settle found blocks, and execute payouts exactly once.
//!
//! Three control loops compare the ledger with the chain and take one step at a time: the *block
//! settler* brings found blocks to an end, the *payout driver* brings the open payouts to an end and
//! opens the next one, and the *scanner* walks the stable blocks of the whole network, sums up what
//! they pay in fees, and reports those that pay the pool without being in its books. They keep nothing
//! that matters in memory: whoever leads continues from the ledger. So does a fourth, the
//! *credit runner*, which takes the steps of the daily run of rebates, commissions and bonuses.
//!
//! How a payout stays exactly once, whatever dies or does not answer:
//!
//! 1. A reservation binds payees and amounts to one *slot* of the chain, which executes at most one
//!    transaction per slot.
//! 2. Bytes are sent only out of the ledger, hence never before they are committed, and a commit is
//!    refused when its proposer's term is over.
//! 3. Only execution at or below the stable topoheight ends a payout. Until then the same bytes are
//!    sent again; a further variant has the same slot. Nothing is given back once bytes exist.
//! 4. No error and no "not found" is ever taken for an answer.
//!
//! A slot is a nonce of the pool's account, or a wallet output. The service knows a coin only through the
//! traits of [`raftpool_coin::payout`].
//!
//! This crate does not read clocks, files or the environment, and holds no keys: the wallet builds
//! and signs, the daemons send.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// What is done.
mod credits;
mod decision;
mod driver;
mod plan;
mod pps_reserve;
mod scanner;
mod settler;

// What is asked of the chain and the wallet.
mod chain;
mod past_recipients;
mod reconciliation;
mod surplus;
mod wallet_move;
mod wallet_start;
mod wallet_trust;

// How it is kept going, watched and asked.
mod alarm;
mod config;
mod context;
mod control_loop;
mod metrics;
mod obstacle;
mod point;
mod queries;
mod service;
mod sightings;
mod status;

#[doc(hidden)]
pub mod testing;
#[cfg(test)]
mod tests;

pub use alarm::{Alarm, AlarmKind};
pub use chain::slots::NonceFacts;
pub use config::PayoutConfig;
pub use past_recipients::{PastPayments, PastRecipient};
pub use plan::simulation::{LeftOut, LeftOutReason, Simulation};
pub use point::{PayoutPoint, StepHook, UnknownPoint};
pub use queries::PayoutQueries;
pub use reconciliation::{Reconciliation, Statements, UncertainTransfer};
pub use service::{PayoutParts, PayoutService, StartError};
pub use settler::Payment;
pub use status::{BlockStep, Last, PayoutStep, ScanStep, ServiceStatus};
