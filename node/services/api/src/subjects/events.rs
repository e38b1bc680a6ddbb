//! The event stream. Block and payout events are delivered exactly once and in order, even if the
//! client switches nodes.
//!
//! Every block or payout change that moves money is a journal entry under the log index of its
//! command. Events are read only from the journal, never from node-local observations, and an
//! event's ID is its log index. A client can therefore resume from its last ID on any node, without
//! duplicates or gaps. Pool, node and miner events are snapshots: each supersedes the previous one,
//! so they are never replayed.
//!
//! One task (`hub`) reads for all streams, and each stream (`stream`) keeps only its position.
//! Pending updates are stored once, in a ring buffer. A client that falls behind the buffer
//! receives a `reset` event and must fetch its data again. Streams share the values that they have
//! sent, and the patches between them (`version`).
//!
//! For data without events, `tracker` compares `digests`, and streams name the subjects that differ.

mod changes;
mod compact;
mod digests;
mod hub;
mod miners;
pub(crate) mod public;
mod stream;
mod topics;
mod tracker;
pub mod types;
mod version;

pub(crate) use hub::Hub;
pub(crate) use stream::open;
pub(crate) use topics::{Topics, account_topic};
