//! The daily limit that a wallet's host sets in its own file (guarantee P16).
//!
//! Every other node, the ledger and the node's guarded time may be under an intruder's control, so a
//! coin enforces the limit from the wallet and the host alone.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Clock;
use serde::{Deserialize, Serialize};

/// How long a transaction counts against the limit.
const WINDOW: Duration = Duration::from_secs(24 * 3600);

/// The most that a wallet may send in 24 hours, including network fees.
#[derive(Clone)]
pub struct DailyLimit {
    pub limit_atomic: u64,
    /// The host's own clock.
    pub clock: Arc<dyn Clock>,
}

impl DailyLimit {
    /// Returns the time after which a transaction counts against the limit.
    pub fn window_start_ms(&self) -> u64 {
        self.clock.now_ms().saturating_sub(WINDOW.as_secs() * 1_000)
    }

    /// Returns what remains after the amounts that count.
    pub fn after(&self, used_atomic: impl Iterator<Item = u64>) -> Allowance {
        let left_atomic = used_atomic.fold(self.limit_atomic, u64::saturating_sub);
        Allowance { limit_atomic: self.limit_atomic, left_atomic }
    }
}

/// The state of a [`DailyLimit`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allowance {
    pub limit_atomic: u64,
    /// The most that the next transaction may send, including its fee.
    pub left_atomic: u64,
}

/// The host's record of what its wallet has signed, for a coin whose history cannot account for
/// transactions that were never broadcast. It survives restarts, and is not replicated. Calls block.
pub trait SigningRecord: Send + Sync + 'static {
    /// Returns its location, for errors.
    fn name(&self) -> String;

    /// Returns the content, or `None` if none was ever written.
    fn read(&self) -> io::Result<Option<Vec<u8>>>;

    /// Replaces the content atomically and durably.
    fn replace(&self, content: &[u8]) -> io::Result<()>;
}
