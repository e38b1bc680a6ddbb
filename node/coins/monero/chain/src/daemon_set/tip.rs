//! The age of a daemon's newest block, which shows that the daemon is stuck.

use std::time::Duration;

use tokio::time::Instant;

use crate::{Daemon, Hash, daemon::Info};

/// Maximum age of a daemon's newest block on mainnet. The network has a longer gap about once in
/// ten years.
pub const TIP_AGE_MAX: Duration = Duration::from_secs(30 * 60);

/// The default maximum age while nobody knows a better block. The difficulty needs days to follow a
/// loss of hashrate, but the peers of a daemon that has missed a fork agree with it too.
pub const STALL_TIMEOUT: Duration = Duration::from_secs(60 * 60);

/// A daemon's newest block.
#[derive(Debug, Clone, Copy)]
pub(super) struct Tip {
    hash: Hash,
    seen_at: Instant,
    age_when_seen: Duration,
}

impl Tip {
    /// Returns the tip of a daemon that has reported `info`.
    ///
    /// A block that arrives while the daemon follows the network counts from its arrival, because
    /// its miner or this host may have a wrong clock. Any other is dated by its timestamp.
    pub(super) async fn observe(
        previous: Option<Self>,
        daemon: &Daemon,
        info: &Info,
        now_ms: fn() -> u64,
    ) -> Self {
        let (hash, seen_at) = (info.tip_hash, Instant::now());
        let age_ms = match previous {
            Some(tip) if tip.hash == hash => return tip,
            Some(_) if !info.is_downloading => 0,
            _ => match daemon.tip().await {
                Ok(header) => now_ms().saturating_sub(header.timestamp.saturating_mul(1_000)),
                Err(_) => 0,
            },
        };
        Self { hash, seen_at, age_when_seen: Duration::from_millis(age_ms) }
    }

    pub(super) fn age(self) -> Duration {
        self.age_when_seen + self.seen_at.elapsed()
    }
}
