//! Writes months of pool history directly into a ledger.

use std::sync::Arc;

use anyhow::Result;
use raftpool_ledger::Cluster;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CreditMiners, Settings, Share};
use raftpool_ledger::testing::{distribute_block, record_block, sample_share, settle_block};

use crate::credits::{Writer, noon_ms, pps_share};
use crate::processes::MINERS;

/// 1 January 2024.
pub const NEW_YEAR: u64 = 19_723;
const NETWORK_DIFFICULTY: u64 = 1_000_000_007;
const REWARD_ATOMIC: u64 = 143_000_011;
const RESERVE_ATOMIC: u64 = 500_000_000_000_000;
const SHARES_PER_BATCH: usize = 1_000;

/// Returns a miner's address. Only the first two are valid; the others merely have a realistic
/// length.
pub fn address(miner: u64) -> String {
    let valid = MINERS.get(miner as usize).map(|it| (*it).to_owned());
    valid.unwrap_or_else(|| format!("xet:a{miner:058x}"))
}

/// A pool history in which every miner has a part in every block, and PPS work and a rebate on
/// every day.
pub struct History {
    /// Proposes the commands and provides the clock.
    pub writer: Arc<Writer>,
    /// The next day to write.
    pub day: u64,
    miners: u64,
    blocks_per_day: u64,
    blocks: u64,
}

impl History {
    /// Sets up a history starting on `first_day`. The ledger must be empty, with its version
    /// finalized.
    pub async fn begin(
        cluster: Arc<dyn Cluster>,
        settings: Settings,
        first_day: u64,
        (miners, blocks_per_day): (u64, u64),
    ) -> Result<Self> {
        let writer = Writer::new(cluster, first_day);
        writer.enable_incentives(settings, RESERVE_ATOMIC).await?;
        Ok(Self { writer, day: first_day, miners, blocks_per_day, blocks: 0 })
    }

    /// Writes the next `days` days.
    pub async fn advance_days(&mut self, days: u64) -> Result<()> {
        for _ in 0..days {
            self.credit_at(noon_ms(self.day)).await?;
            let day = self.day;
            self.credit_shares(|miner| pps_share(&address(miner), 1 + (miner + day) % 5)).await?;
            for _ in 0..self.blocks_per_day {
                self.find_block().await?;
            }
            self.day += 1;
        }
        Ok(())
    }

    /// Sets the clock, and completes the daily run that is then due.
    pub async fn credit_at(&self, time_ms: u64) -> Result<()> {
        self.writer.set_clock(time_ms);
        while self.writer.is_due()? {
            self.writer.propose(Body::CreditMiners(CreditMiners {})).await?;
        }
        Ok(())
    }

    async fn find_block(&mut self) -> Result<()> {
        self.blocks += 1;
        let (number, unit) = (self.blocks, NETWORK_DIFFICULTY / self.miners / 2);
        let share = |miner: u64| {
            let difficulty = unit * (1 + (miner + number) % 3);
            sample_share(&address(miner), difficulty, NETWORK_DIFFICULTY)
        };
        self.credit_shares(share).await?;
        let mut hash = [1; 32];
        hash[..8].copy_from_slice(&number.to_be_bytes());
        let writer = &self.writer;
        writer.propose(record_block(hash, number, share(number % self.miners))).await?;
        writer.propose(settle_block(hash, REWARD_ATOMIC, number)).await?;
        while !writer.view(|view| view.blocks_undistributed())?.is_empty() {
            writer.propose(distribute_block(hash)).await?;
        }
        Ok(())
    }

    async fn credit_shares(&self, share: impl Fn(u64) -> Share) -> Result<()> {
        let shares = Vec::from_iter((0..self.miners).map(share));
        for batch in shares.chunks(SHARES_PER_BATCH) {
            self.writer.credit_shares(batch.to_vec()).await?;
        }
        Ok(())
    }
}
