//! The mining server of one coin, whichever it is: listeners, logins, difficulty, share verification, and
//! the path of shares and blocks into the cluster. A process runs one server for each coin.
//!
//! | module | what |
//! |---|---|
//! | `server` | listeners, TLS, proxies, a task for each connection |
//! | `dialect` | the traits of a mining protocol; line framing |
//! | `login` | who a miner is, and whether it is let in |
//! | `difficulty` | how hard a worker's shares are |
//! | `share` | the way of a share, from the cheap checks to its answer |
//! | `abuse` | what a hostile miner can cost others: nothing |
//! | `coin`, `context` | what a coin provides, and what its protocols may use |
//! | `shared`, `client` | the state of all connections, and of one |
//!
//! # Adding a coin
//!
//! Implement [`raftpool_coin::Mining`] and [`Coin`], a [`Handler`] for each kind of listener, and a
//! [`LineSession`] (or a [`Dialect`], for a protocol without lines). A session logs its miner in with
//! [`Context::authorize`], gives each job a difficulty with [`Context::difficulty_for`], and passes shares
//! to [`Context::submit`]. `testing/coin.rs` is a complete, minimal example.
//!
//! # The way of a share
//!
//! It is also the order to read in. No step comes twice:
//!
//! 1. `server::connection` waits for what the miner sends, and has it read by
//! 2. `dialect::lines`, which hands each line to its session:
//! 3. the coin's session parses it and finds the job it is for.
//! 4. `share::submit` makes the cheap checks: was it sent before, is there room?
//! 5. `share::verify` hashes it, in turn with others (`share::fair_queue`), and looks at the hash.
//! 6. `share::credit` has it stored in a batch, by `share::proposer`; a block goes to the daemons and
//!    into the books by `share::blocks`.
//! 7. `share::answers` says what came of it, and the connection writes that.
//!
//! # What it promises
//!
//! And the test that tries to break it, in `node/xelis/mining`:
//!
//! - P1: "accepted" is written after the share's batch is committed and applied (module
//!   `share::credit`; `nothing_is_accepted_before_it_is_committed`).
//! - P2: a batch keeps its id through all attempts to store it (modules `share::proposer`,
//!   `share::credit`; `a_batch_whose_answer_was_lost_is_credited_once`), and a share is recognized
//!   when it comes again (module `share::submit`; `a_share_sent_twice_is_credited_once`).
//! - P6: without a quorum jobs go on and shares get an error that says so
//!   (`without_a_quorum_shares_get_an_error_and_jobs_go_on`).
//! - P7: a worker's difficulty comes from the replicated state
//!   (module `login::authorize`; `difficulty_continues_after_a_reconnect`), and so does a ban (module
//!   `abuse::bans`; `a_ban_made_by_one_node_holds_on_another`).
//! - A token that is revoked lets nobody in, on no node (modules `login::gatekeeper`,
//!   `server::tokens`; the tests in `tests/stratum/tokens.rs`).
//! - P9: a hostile miner costs its own connection (modules `abuse`, `server::connection`,
//!   `share::fair_queue`; the tests in `tests/stratum/hostile.rs`, `bans.rs`, `places.rs` and
//!   `attacks.rs`).
//!
//! Only what is in this crate's own memory is lost with the process: sessions, jobs and
//! statistics. The crate knows the cluster as a handle, the coin as a trait, and it reads neither
//! configuration nor a wall clock nor random numbers by itself.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod abuse;
mod client;
mod coin;
mod config;
mod context;
mod dialect;
mod difficulty;
mod error;
#[doc(hidden)]
pub mod fuzzing;
pub mod login;
mod metrics;
mod server;
mod share;
mod shared;
#[cfg(test)]
mod testing;

pub use abuse::connection_limits::{Place, TOO_FAST, TOO_MANY_REQUESTS};
pub use abuse::local_bans::{LocalBan, LocalBanOf};
pub use abuse::malformed::MalformedLines;
pub use abuse::newcomers::RefusedWorker;
pub use client::{Answer, Client, SessionSnapshot, Visitor};
pub use coin::{Arrival, Coin, Handler};
pub use config::{BanConfig, StratumConfig, Verification};
pub use context::Context;
pub use dialect::json::{RequestId, clean_agent, put_json};
pub use dialect::lines::LineSession;
pub use dialect::paced_lines::LinePacing;
pub use dialect::refusal::{Refusal, RefusalKind};
pub use dialect::{Dialect, Next};
pub use difficulty::vardiff;
pub use error::StratumError;
pub use login::authorize::Grant;
pub use server::arrival::{Stream, check_no_proxy_header};
pub use server::certificate::{CertificateError, ServerCertificate};
pub use server::listener::{Encryption, Listener, Protocol};
pub use server::{MinersExit, NodeIdentity, StratumParts, StratumServer};
pub use share::submit::SubmittedShare;
