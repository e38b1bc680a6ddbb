//! The leader's financial duties: settling found blocks, and executing each payout exactly once.
//!
//! The service knows a coin only through the traits of [`raftpool_coin_traits::payout`].
//! It holds no keys: the wallet builds and signs, and the daemons broadcast.
//!
//! # Control loops
//!
//! Each loop ([`raftpool_leader::ControlLoop`]) starts from the ledger and takes one step at a time.
//!
//! | Module | Loop |
//! |---|---|
//! | `settler` | Settles or orphans found blocks |
//! | `driver` | Completes the open payouts, opens the next one, and runs the audit |
//! | `scanner` | Reads stable blocks, to sample network fees and to find the pool's blocks that are missing from the ledger |
//! | `credits` | Proposes the steps of the daily incentive run |
//!
//! # Exactly once
//!
//! 1. A reservation binds payees and amounts to one *slot*, and the chain executes at most one
//!    transaction per slot.
//! 2. Transaction bytes are read from the ledger before broadcast, so they are never sent before they
//!    are committed. The commit is rejected if its proposer's term has ended.
//! 3. Only an execution at or below the stable topoheight confirms a payout. Until then the same bytes
//!    are sent again, and a further variant has the same slot. Once bytes exist, only an operator can
//!    return the amounts to the balances.
//! 4. An error or a "not found" response is never treated as a definitive result.
//!
//! A slot is a nonce of the pool's account, or a wallet output.
//! With nonces, one payout is open at a time, unless a repair has reopened earlier ones.
//! With outputs, a payout is bound to its inputs when it is reserved, and every variant spends the first
//! input, the *anchor*.
//! Open payouts share no input.
//!
//! # Modules
//!
//! | Module | Contents |
//! |---|---|
//! | `plan` | Selects payees and amounts for both real and simulated payouts |
//! | `plan::search` | When the wallet fails, probes the payees one by one, and quarantines those on whom it fails |
//! | `plan::claims` | The payees and inputs of a forcibly abandoned payout go only to a payout with the same anchor |
//! | `driver::reservation`, `driver::build`, `driver::signed` | Reserve a payout, have it signed, and broadcast it |
//! | `decision` | Chooses the next action from the state of slots, executions and the mempool |
//! | `driver::backup` | Delays a broadcast until a backup contains the transaction |
//! | `driver::backlog` | Reports the oldest wait in the `queue` of payable balances |
//! | `driver::wallet_limit` | Waits for the daily limit of the wallet's host |
//! | `driver::lanes` | Drives several open payouts in turn |
//! | `driver::eviction` | Makes daemons validate a transaction again when blocks keep leaving it out |
//! | `driver::abandoned` | Charges the payees when an abandoned payout executes later |
//! | `settler::distribution` | Distributes a block with more than 1,024 miners in several steps |
//! | `chain` | The rules for trusting daemons and choosing wallets |
//! | `audit` | Reads the evidence of the chain and the wallet, and derives its differences from the ledger |
//! | `driver::auditing` | Runs the audit, reports the differences and pauses payouts |
//! | `reconciliation` | Plans their repair from the same evidence, read from the start of the pool's history (`wallet_start`) |
//! | `reconciliation::payees` | Classifies each payee as certain, guessed or unknown |
//!
//! # Invariants
//!
//! - All state that affects correctness is in the ledger; in-memory state only controls timing.
//! - A block is settled only when every other trusted, up-to-date daemon agrees.
//! - A block is orphaned only if it is repeatedly reported as unordered or unknown, long after it should
//!   have become stable, by daemons that are in sync with their peers, and while no configured daemon is
//!   unreachable.
//! - A block that pays another address never becomes final and raises an alarm, unless it was recorded
//!   before a move to another wallet.
//! - Evidence that is incomplete or in flux is unknown, and never a difference.
//! - The scanner's findings never move funds.
//! - A wallet's balance and history are used only if they agree with the ledger (`wallet_trust`).

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// Control loops and their decision logic.
mod credits;
mod decision;
mod driver;
mod luck;
mod plan;
mod pps_reserve;
mod scanner;
mod settler;

// Chain and wallet queries.
mod audit;
mod chain;
mod past_recipients;
mod reconciliation;
mod wallet_move;
mod wallet_start;
mod wallet_trust;

// Runtime, monitoring and the public API.
mod alarm;
mod config;
mod context;
mod control_loop;
mod crash_point;
mod metrics;
mod observations;
mod queries;
mod queue;
mod service;
mod status;
mod wait_reason;

#[doc(hidden)]
pub mod testing;

pub use alarm::{Alarm, AlarmKind};
pub use chain::slots::NonceInfo;
pub use config::PayoutConfig;
pub use crash_point::{CrashPoint, StepHook, UnknownCrashPoint};
pub use driver::backup::{BackedUp, BackupWatch};
pub use luck::luck_probability;
pub use past_recipients::{PastPayments, PastRecipient};
pub use plan::simulation::{LeftOut, LeftOutReason, Simulation};
pub use queries::PayoutQueries;
pub use reconciliation::{Reconciliation, Statements, UncertainTransfer};
pub use service::{PayoutDeps, PayoutService, StartError};
pub use settler::Payment;
pub use status::{BlockStep, PayoutStep, ScanStep, ServiceStatus, StepRecord, WalletCheck};
