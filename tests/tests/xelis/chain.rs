//! The private chain, and the blocks of its other miners.
//!
//! Even at the lowest difficulty, a block takes about 10,000 hashes. Only the pool's block is
//! therefore hashed, and the daemon skips verification while the others are added.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_xelis_chain::{
    Address, ChainReader, DaemonClient, MiningDaemon, Network, STABLE_HEIGHTS, SubmitBlockResponse,
    Template,
};
use raftpool_xelis_pow::Hasher;

use super::programs::Daemon;

/// A fork above this height is not one that a private chain passes at its start.
const EARLY_FORK_HEIGHT_MAX: u64 = 100;

pub(super) struct Chain {
    pub(super) daemon: Daemon,
    client: DaemonClient,
}

impl Chain {
    pub(super) async fn start(directory: &Path) -> Result<Self> {
        let daemon = Daemon::start(directory).await?;
        let client = DaemonClient::new(&daemon.rpc.url(), Network::Devnet, DEADLINE)?;
        Ok(Self { daemon, client })
    }

    /// Some releases start a private chain at the first block version.
    pub(super) async fn pass_early_forks(&self) -> Result<()> {
        let forks = self.client.hard_forks().await?;
        let (version, height) = forks
            .into_iter()
            .rfind(|(_, height)| *height <= EARLY_FORK_HEIGHT_MAX)
            .context("get_hard_forks lists no early fork")?;
        println!("block version {version}, from height {height}");
        while self.client.info().await?.height <= height {
            self.grow().await?;
        }
        Ok(())
    }

    /// Adds blocks until `probe` succeeds.
    pub(super) async fn grow_until<T>(
        &self,
        description: &str,
        probe: impl AsyncFn() -> Result<T>,
    ) -> Result<T> {
        let blocks_max = 3 * STABLE_HEIGHTS;
        for _ in 0..blocks_max {
            if let Ok(value) = probe().await {
                return Ok(value);
            }
            self.grow().await?;
        }
        probe().await.with_context(|| format!("{description}: not within {blocks_max} blocks"))
    }

    pub(super) async fn grow(&self) -> Result<()> {
        self.add_block(MINERS[0]).await
    }

    /// Waits for the block time first, because a faster chain would raise the difficulty.
    pub(super) async fn add_block(&self, miner: &str) -> Result<()> {
        let block_time_ms = self.client.info().await?.block_time_target_ms;
        tokio::time::sleep(Duration::from_millis(block_time_ms)).await;
        let response = self.client.submit_block(&self.template(miner).await?.header).await?;
        ensure!(matches!(response, SubmitBlockResponse::Accepted), "submit_block: {response:?}");
        Ok(())
    }

    pub(super) async fn check_work_is_verified(&self) -> Result<()> {
        let Template { mut header, algorithm, difficulty, .. } = self.template(MINERS[0]).await?;
        let (mut hasher, target) = (Hasher::new(), difficulty.target());
        while target.is_met_by(&hasher.hash(algorithm, &header.miner_work().to_bytes())?) {
            header.nonce += 1;
        }
        let response = self.client.submit_block(&header).await?;
        ensure!(
            matches!(response, SubmitBlockResponse::Rejected { .. }),
            "submit_block accepted a block without proof of work"
        );
        Ok(())
    }

    pub(super) async fn height(&self) -> Result<u64> {
        Ok(self.client.info().await?.height)
    }

    pub(super) async fn difficulty(&self) -> Result<u64> {
        Ok(self.template(MINERS[0]).await?.difficulty.to_string().parse()?)
    }

    async fn template(&self, miner: &str) -> Result<Template> {
        Ok(self.client.template(&Address::parse(miner, Network::Devnet)?).await?)
    }
}
