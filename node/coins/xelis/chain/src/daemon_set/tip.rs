//! Detects a daemon that looks synced to itself, but is stuck or on a minority fork.

use std::time::Duration;

use tokio::time::Instant;

use crate::{
    daemon::{ChainInfo, Daemon},
    hash::Hash,
};

/// Maximum age of a daemon's newest block. At 36 block times, it is not reached by chance.
pub const TIP_AGE_MAX: Duration = Duration::from_secs(180);

/// The default maximum age while nobody knows a better block. A hard fork resets the difficulty, and
/// at 25 times the network's, its first block takes longer than this less than once in a million.
pub const STALL_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Number of other nodes that must contradict a daemon. One alone may be lying.
const WITNESSES_MIN: usize = 2;

/// The network's difficulty divided by that of a minority fork is at least this. Daemons on the
/// same chain differ far less.
const FORK_DIFFICULTY_RATIO: u128 = 2;

/// Tracks the age of one daemon's newest block.
pub(super) struct TipMonitor {
    now_ms: fn() -> u64,
    tip: Option<Tip>,
}

#[derive(Clone, Copy)]
struct Tip {
    hash: Hash,
    seen_at: Instant,
    age_when_seen: Duration,
}

impl TipMonitor {
    pub(super) fn new(now_ms: fn() -> u64) -> Self {
        Self { now_ms, tip: None }
    }

    /// Records the daemon's newest block, and returns its age.
    ///
    /// Only the first block is dated by its timestamp. Later ones count from their arrival, so that
    /// a wrong system clock cannot stop a daemon whose chain grows.
    pub(super) async fn check(&mut self, daemon: &dyn Daemon, hash: Hash) -> Duration {
        let seen_at = Instant::now();
        let tip = match self.tip {
            Some(tip) if tip.hash == hash => tip,
            Some(_) => Tip { hash, seen_at, age_when_seen: Duration::ZERO },
            None => {
                let block = daemon.block(hash).await.ok().flatten();
                let age_ms = block.map_or(0, |it| (self.now_ms)().saturating_sub(it.timestamp_ms));
                Tip { hash, seen_at, age_when_seen: Duration::from_millis(age_ms) }
            }
        };
        self.tip = Some(tip);
        tip.age_when_seen + tip.seen_at.elapsed()
    }
}

/// Returns the problem if enough other nodes are on a better chain than the daemon.
///
/// `others` has one tip for each node and must be older than `own`, so that a block that arrives
/// in between does not count as lag.
pub(super) async fn compare(
    daemon: &dyn Daemon,
    own: &ChainInfo,
    others: &[ChainInfo],
    behind_max: u64,
) -> Option<String> {
    let mut topoheights: Vec<u64> = others.iter().map(|other| other.topoheight).collect();
    topoheights.sort_unstable();
    let confirmed = *topoheights.iter().rev().nth(WITNESSES_MIN - 1)?;
    if confirmed.saturating_sub(own.topoheight) > behind_max {
        return Some(format!(
            "it is stuck or on a minority fork: it is at topoheight {}, but the other nodes' \
             daemons are at {confirmed}",
            own.topoheight
        ));
    }
    // The difficulty adjusts within a few blocks, after which a fork grows as fast as the network.
    let difficulty = |info: &ChainInfo| info.difficulty.to_u128().unwrap_or(u128::MAX);
    let mut witnesses = 0;
    for other in others {
        let is_stronger = difficulty(other) / FORK_DIFFICULTY_RATIO >= difficulty(own);
        if is_stronger && matches!(daemon.block(other.top_block_hash).await, Ok(None)) {
            witnesses += 1;
        }
    }
    (witnesses >= WITNESSES_MIN).then(|| {
        "it is on a minority fork: the other nodes' daemons are on a chain with a much higher \
         difficulty"
            .to_owned()
    })
}
