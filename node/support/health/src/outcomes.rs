//! Whether work is credited and blocks are paid, whatever the cause of a loss (guarantee P17).
//!
//! Each node feeds a [`WorkMonitor`] for each coin, and reports its [`Outcomes`] to the others.
//! Nothing here reads a clock or does I/O. `docs/reference/health.md` states the rules.
//!
//! | Module | Question |
//! |---|---|
//! | `shares` | Does the node reject or delay honest work? |
//! | `miners` | Have its miners stopped earning? |
//! | `downtime` | For how long could nobody mine? |
//! | `blocks` | Are too many blocks orphaned? |

mod blocks;
mod downtime;
mod miners;
mod shares;
mod statistics;
mod types;

pub use blocks::RECENT_BLOCKS;
pub use downtime::{Admission, Downtime, PoolOutage};
pub(crate) use downtime::{interrupted_mining, past_outages};
pub use miners::{MinerSample, Presence};
pub use shares::ShareSample;
pub use types::{Loss, OrphanRun, Outcomes, RecentBlocks};

use miners::Miners;
use shares::Shares;

/// The recent work of one coin's miners on one node. Times are from any monotonic clock.
#[derive(Default)]
pub struct WorkMonitor {
    shares: Shares,
    miners: Miners,
    recorded_at_ms: u64,
}

impl WorkMonitor {
    /// A longer gap between samples means that the process was suspended.
    const SAMPLE_GAP_MS_MAX: u64 = 30_000;

    /// Adds the shares since the previous call, which should be a few seconds ago.
    pub fn record(
        &mut self,
        now_ms: u64,
        shares: ShareSample,
        miners: impl IntoIterator<Item = MinerSample>,
    ) {
        // The miners have moved to other nodes meanwhile, which this node's ledger does not show yet.
        if now_ms.saturating_sub(self.recorded_at_ms) > Self::SAMPLE_GAP_MS_MAX {
            self.release_miners();
        }
        self.recorded_at_ms = now_ms;
        self.shares.record(now_ms, shares);
        for miner in miners {
            self.miners.record(now_ms, miner);
        }
    }

    /// Expects a miner that worked before the node began to serve, on this node or another.
    pub fn expect_miner(&mut self, now_ms: u64, address: &str, hashrate: u64) {
        self.miners.expect(now_ms, address, hashrate);
    }

    /// Stops expecting the miners, because the node has sent them away.
    pub fn release_miners(&mut self) {
        self.miners = Miners::default();
    }

    /// Returns the outcomes, without blocks and downtime. `locate` is called with each address that
    /// is overdue, and the milliseconds since its last share on this node.
    pub fn evaluate(
        &mut self,
        now_ms: u64,
        share_interval_ms: u64,
        locate: impl Fn(&str, u64) -> Presence,
    ) -> Outcomes {
        let (failing, vanished) = self.miners.evaluate(now_ms, share_interval_ms, locate);
        Outcomes { failing, vanished, ..self.shares.evaluate(now_ms, self.miners.hashrate()) }
    }
}
