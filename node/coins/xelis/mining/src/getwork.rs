//! The getwork protocol, used by the official miner: the daemon's WebSocket API, with shares
//! instead of blocks.
//!
//! Unlike in stratum, a miner submits the complete work and may have changed the nonce, the
//! timestamp and the end of the extra nonce. A share is therefore first matched against the jobs
//! sent on its connection (module `work_tracker`).
//!
//! The official miner's threads stop after finding a share until the next job arrives, and all
//! start a job at the same nonce. Every share response is therefore followed by a job, and every
//! job sent has a unique extra nonce. No work is repeated, and the extra nonce identifies a share's
//! job. The exception is xelis-mining-proxy with stratum rigs, which such jobs would harm.
//!
//! `http` and `routes` handle the HTTP request, `socket` reads and writes messages, and `session`
//! holds the protocol logic.

mod http;
mod messages;
mod routes;
mod session;
mod socket;

pub(crate) use http::HttpPort;
pub(crate) use messages::read;
pub(crate) use routes::login_of_request;
pub use routes::{GetworkAcceptor, getwork_router};
pub(crate) use session::Session;
