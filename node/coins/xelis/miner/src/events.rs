//! Miner events, displayed one per line.

use std::fmt;

use raftpool_xelis_pow::{Algorithm, Difficulty};

use crate::config::PoolAddress;

/// The severity of a message from the pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    Info,
    Warning,
    Error,
    Debug,
}

/// A miner event. `Display` formats it as one line, without a trailing newline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MinerEvent {
    /// A connection attempt has started.
    Connecting { pool: PoolAddress },
    /// The pool accepted the miner and sent a first job.
    Connected { pool: PoolAddress },
    /// A connection failed or ended.
    Disconnected { pool: PoolAddress, reason: String },
    /// The miner switched to a new job.
    NewJob {
        job_id: String,
        algorithm: Algorithm,
        /// Expected hashes per share.
        difficulty: Difficulty,
    },
    /// The pool credited a share.
    ShareAccepted {
        /// Time from submission to response.
        latency_ms: u64,
    },
    ShareRejected {
        /// The reason given by the pool.
        reason: String,
    },
    /// The pool sent a message to display.
    PoolMessage { severity: Severity, text: String },
    /// A malformed or unknown message from the pool was ignored.
    Ignored { reason: String },
}

impl fmt::Display for MinerEvent {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MinerEvent::Connecting { pool } => write!(formatter, "connecting to {pool}"),
            MinerEvent::Connected { pool } => write!(formatter, "mining at {pool}"),
            MinerEvent::Disconnected { pool, reason } => {
                write!(formatter, "disconnected from {pool}: {reason}")
            }
            MinerEvent::NewJob { job_id, algorithm, difficulty } => {
                write!(formatter, "job {job_id}: {algorithm}, difficulty {difficulty}")
            }
            MinerEvent::ShareAccepted { latency_ms } => {
                write!(formatter, "share accepted after {latency_ms} ms")
            }
            MinerEvent::ShareRejected { reason } => write!(formatter, "share rejected: {reason}"),
            MinerEvent::PoolMessage { severity, text } => match severity {
                Severity::Info => write!(formatter, "pool: {text}"),
                Severity::Warning => write!(formatter, "pool warning: {text}"),
                Severity::Error => write!(formatter, "pool error: {text}"),
                Severity::Debug => write!(formatter, "pool debug: {text}"),
            },
            MinerEvent::Ignored { reason } => write!(formatter, "ignored: {reason}"),
        }
    }
}
