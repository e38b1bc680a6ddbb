//! The Xatum protocol: lines of the form `type~JSON`, normally over TLS.
//!
//! It carries the same data as getwork, so shares are matched against the jobs sent on their
//! connection in the same way (module `work_tracker`). The hash that a miner includes is only used
//! to reject a share early; credited shares are always hashed by the pool.
//!
//! The protocol has no password. As an extension, the handshake may have a `pass` field with the
//! options of a stratum password.

mod messages;
mod session;

pub(crate) use messages::{Message, is_message, parse, write_close_message, write_job};
pub(crate) use session::Session;
