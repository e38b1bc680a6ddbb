//! The mining server: listeners, logins, difficulty adjustment, share verification and batching,
//! and the handling of found blocks.
//!
//! A node runs one server for each coin. Sessions, jobs and statistics are in memory, and are lost
//! when the process exits.
//!
//! | Module | Contents |
//! |---|---|
//! | `server` | Listeners, the PROXY header and TLS (`server::handshake`), one task per connection, and the job broadcast |
//! | `protocol` | The traits that a mining protocol implements, and line framing |
//! | `login` | Looks the miner up in the ledger and checks its token; `server::tokens` rechecks every connection when tokens change |
//! | `difficulty` | The difficulty of each worker's shares |
//! | `terms` | The scheme and fee that each job fixes for its shares |
//! | `share` | A share, from the cheap checks to its response |
//! | `availability` | Whether the node can serve the coin; if not, the server releases and rejects miners |
//! | `abuse` | Protection against hostile miners |
//! | `coin`, `context` | The traits that a coin implements, and the API that its protocols call |
//! | `shared`, `client` | Server-wide state and per-connection state |
//!
//! # Share processing
//!
//! This is also the suggested reading order.
//!
//! 1. `server::cell` reads a length-limited line through `protocol::lines`.
//! 2. The coin's session parses it and looks up the job.
//! 3. `share::submit` checks that the share is not a duplicate, and that not too many are pending.
//! 4. `share::verify` hashes it on a thread of `share::verifier`, fed by `share::fair_queue`.
//! 5. `share::credit` adds it to a batch, which `share::proposer` proposes until its outcome is
//!    known or it times out. `share::blocks` submits and records a block.
//! 6. `share::responder` sends the response, updates the counters and writes the log line.
//!
//! # Difficulty
//!
//! Difficulty changes only on statistical evidence. `difficulty::evidence` tests how well the
//! current difficulty explains each run of recent shares, using a likelihood ratio of Poisson
//! processes, and `difficulty::vardiff` sets the threshold for a change. `difficulty::load` raises
//! difficulty under load, and `difficulty::limit` caps it. `login::authorize` restores a worker's
//! difficulty from the ledger.
//!
//! # Abuse protection
//!
//! Protection escalates in three steps, ordered by their cost to honest miners:
//!
//! 1. Verifying proven connections first, and suspects within a budget (`abuse::standing`).
//! 2. Reserving the last connection slots for known workers (`abuse::eviction`).
//! 3. Banning workers by their ratio of invalid shares (`abuse::reputation`, `abuse::bans`).
//!
//! Worker names are public, so a known name alone earns only a connection slot; a connection is
//! proven once it has a valid share. Until a worker's first accepted
//! share, its rejections are kept only in memory (`abuse::new_workers`), because anyone can create
//! worker names at no cost. Invalid shares sent under the name of a worker that is mining elsewhere
//! close only the sender's connection. `abuse::ledger_bans` matches the operators' bans of
//! addresses and networks at login and when the bans change, never per share.
//!
//! # Adding a coin
//!
//! Implement [`raftpool_coin_traits::Mining`] and [`Coin`], a [`Handler`] for each kind of
//! listener, and a [`LineSession`] (or a [`ProtocolSocket`], for a protocol without lines). A
//! session logs its miner in with [`Context::authorize`], gives each job its terms with
//! [`Context::terms_for`], and passes shares to [`Context::submit`]. `testing/coin.rs` is a
//! complete, minimal example.
//!
//! # Invariants
//!
//! Most tests of this crate are in its `tests` directory, and `docs/internals/testing.md` lists
//! those of the guarantees P1, P2, P6, P7, P9, P11 and P14.
//!
//! - "Accepted" is sent only after the share's batch is committed and applied, and all share
//!   responses are sent from `share::responder`.
//! - A batch keeps its ID through all attempts to store it.
//! - A share's address, difficulty, scheme and fee are fixed before its hash can be known.
//! - A job is registered with its session before it is written, and the broadcast never waits for a
//!   miner.
//! - Hashing never runs on the network runtime.
//! - A share that meets the block target is submitted to the daemons before any other processing.
//! - A share never counts against its miner if it cannot be hashed, its job was withdrawn, or a
//!   failover caused its rejection.
//! - A revoked token is rejected on every node, and a ban made by one node holds on the others.
//! - The crate depends on no coin's crate. Its tests use XELIS as their coin.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod abuse;
mod availability;
mod client;
mod coin;
mod config;
mod context;
mod difficulty;
mod error;
#[doc(hidden)]
pub mod fuzzing;
pub mod login;
mod metrics;
mod protocol;
mod server;
mod share;
mod shared;
mod terms;
#[cfg(test)]
mod testing;

pub use abuse::connection_limits::ConnectionPermit;
pub use abuse::local_bans::LocalBan;
pub use abuse::malformed::MalformedLines;
pub use abuse::new_workers::{SourceRejections, WorkerRejections};
pub use availability::{Availability, Unavailable};
pub use client::{Client, ConnectionInfo, SessionSnapshot, ShareResponse};
pub use coin::{Coin, Handler, IncomingConnection};
pub use config::{BanConfig, ServerLimits, StratumConfig, StratumSection, Verification};
pub use context::Context;
pub use difficulty::limit::{ShareLimit, limiting_window_milli};
pub use difficulty::load::LoadReport;
pub use difficulty::vardiff;
pub use error::StratumError;
pub use login::authorize::Grant;
pub use protocol::json::{RequestId, clean_agent, put_hex, put_json};
pub use protocol::lines::LineSession;
pub use protocol::paced_lines::LinePacing;
pub use protocol::rejection::{RejectionKind, RequestRejection};
pub use protocol::{Next, ProtocolSocket};
pub use raftpool_net::tls::ServerCertificate;
pub use server::disconnect::DisconnectReason;
pub use server::handshake::{Duplex, Stream, check_first_bytes};
pub use server::listener::{
    Encryption, Listener, ListenerSection, Protocol, ProtocolName, TlsSection,
};
pub use server::{DrainHandle, NodeIdentity, StratumDeps, StratumServer};
pub use share::submit::SubmittedShare;
pub use share::tally::{MinerTally, ShareTally, TallyMarks};
pub use terms::JobTerms;
