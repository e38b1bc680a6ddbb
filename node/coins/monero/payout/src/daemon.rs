//! Adapts Monero daemons to the payout service. Each result comes from a single daemon.

use std::sync::Arc;

use raftpool_coin_traits::payout::{
    self, ChainBlock, ChainInfo, DaemonError, Execution, OrderedBlock,
};
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::view::LedgerView;
use raftpool_monero_chain::daemon::{BlockHeader, BlockStatus, HEADERS_MAX, TransactionStatus};
use raftpool_monero_chain::{ChainError, Daemon, Failure, Hash, Network, ViewKey};

use crate::errors::daemon_error;
use crate::pool::Pool;
use crate::rules::{self, TAIL_EMISSION_ATOMIC};

/// The daemon's error code for an unknown block, which it also uses for other failures.
const INTERNAL_ERROR: i64 = -5;

pub(crate) struct MoneroDaemon {
    pub(crate) pool: Arc<Pool>,
    /// The daemon to query, or `None` to query the whole set with failover.
    pub(crate) only: Option<Daemon>,
}

impl MoneroDaemon {
    async fn query<T, F>(&self, mut query: impl FnMut(Daemon) -> F) -> Result<T, DaemonError>
    where
        F: Future<Output = Result<T, ChainError>>,
    {
        let result = match &self.only {
            Some(daemon) => query(daemon.clone()).await,
            None => self.pool.daemons.query(query).await,
        };
        result.map_err(daemon_error)
    }

    fn recorded_height(&self, hash: [u8; 32]) -> Result<Option<u64>, DaemonError> {
        let block = read(&*self.pool.cluster, |state| LedgerView::new(state).block(&hash));
        Ok(block.map_err(daemon_error)?.map(|block| block.height))
    }

    /// Determines the recipient and the fees of each main-chain block.
    async fn to_chain_blocks(
        &self,
        daemon: &Daemon,
        key: &ViewKey,
        headers: Vec<BlockHeader>,
    ) -> Result<Vec<ChainBlock>, ChainError> {
        // The genesis block has no recipient, and its transaction has an older format.
        let mined = headers.iter().filter(|header| header.height > 0);
        let ids: Vec<Hash> = mined.map(|header| header.miner_tx_hash).collect();
        let mut rewards = daemon.pruned_transactions(&ids).await?.into_iter();
        let mut blocks = Vec::new();
        for header in headers {
            let is_ours = match header.height {
                0 => Some(false),
                _ => rewards.next().and_then(|blob| key.receives_reward(&blob)),
            };
            let miner = match is_ours {
                Some(true) => self.pool.address.to_string(),
                Some(false) => "another address".to_owned(),
                None => return Err(invalid(daemon, "a miner transaction cannot be decoded")),
            };
            let fees_atomic = match self.pool.network {
                // Net of the large-block penalty, like the miner's income.
                Network::Mainnet => header.reward_atomic.saturating_sub(TAIL_EMISSION_ATOMIC),
                _ if header.transaction_count == 0 => 0,
                _ => daemon.block_fees_atomic(header.hash).await?,
            };
            blocks.push(to_chain_block(&header, miner, fees_atomic));
        }
        Ok(blocks)
    }
}

impl payout::Daemon for MoneroDaemon {
    fn name(&self) -> String {
        match &self.only {
            Some(daemon) => format!("{daemon:?}"),
            None => "the Monero daemons".to_owned(),
        }
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>> {
        Box::pin(async move {
            let query = |daemon: Daemon| async move { daemon.info().await };
            let info = self.query(query).await?;
            if !info.is_synchronized {
                return Err(daemon_error(Failure::Busy));
            }
            Ok(ChainInfo {
                network: rules::network_name(info.network),
                tip: rules::tip_at(info.tip_height, info.network),
            })
        })
    }

    /// A block outside the main chain pays nothing and is reported as unknown.
    fn block(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>> {
        Box::pin(async move {
            let height = self.recorded_height(hash)?;
            let key = self.pool.any_view_key().await?;
            let query = |daemon: Daemon| async move {
                let header = main_chain_header(&daemon, Hash(hash), height).await?;
                self.to_chain_blocks(&daemon, key, Vec::from_iter(header)).await
            };
            Ok(self.query(query).await?.pop())
        })
    }

    fn ordered_blocks(
        &self,
        first: u64,
        last: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>> {
        Box::pin(async move {
            let key = self.pool.any_view_key().await?;
            let query = |daemon: Daemon| async move {
                let mut headers = Vec::new();
                let mut next = first;
                while next <= last {
                    let end = last.min(next.saturating_add(HEADERS_MAX - 1));
                    headers.extend(daemon.headers(next..=end).await?);
                    next = end.saturating_add(1);
                }
                self.to_chain_blocks(&daemon, key, headers).await
            };
            self.query(query).await
        })
    }

    fn execution(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>> {
        let query = move |daemon: Daemon| async move { execution(&daemon, Hash(tx)).await };
        Box::pin(self.query(query))
    }

    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>> {
        Box::pin(async move {
            let query = |daemon: Daemon| async move { daemon.transactions(&[Hash(tx)]).await };
            let statuses = self.query(query).await?;
            Ok(matches!(statuses[..], [TransactionStatus::InPool { .. }]))
        })
    }
}

/// Returns the header of a block if it is in the main chain.
///
/// The daemon reports an unknown ID as an internal error. The block is therefore considered missing
/// only if the main chain also has a different block, or none, at the height recorded in the
/// ledger.
async fn main_chain_header(
    daemon: &Daemon,
    id: Hash,
    recorded_height: Option<u64>,
) -> Result<Option<BlockHeader>, ChainError> {
    match (daemon.header_by_hash(id).await, recorded_height) {
        (Ok(header), _) => Ok(Some(header).filter(|header| !header.is_orphan)),
        (Err(error), Some(height)) if error.code() == Some(INTERNAL_ERROR) => {
            match daemon.block_status(id, height).await? {
                BlockStatus::InMainChain(header) => Ok(Some(header)),
                BlockStatus::Displaced(_) | BlockStatus::NotReached => Ok(None),
            }
        }
        (Err(error), _) => Err(error),
    }
}

async fn execution(daemon: &Daemon, id: Hash) -> Result<Option<Execution>, ChainError> {
    let statuses = daemon.transactions(&[id]).await?;
    let [TransactionStatus::InBlock { height }] = statuses[..] else {
        return Ok(None);
    };
    let header = daemon.header_by_height(height).await?;
    let is_unchanged = daemon.transactions(&[id]).await? == statuses;
    match header.filter(|_| is_unchanged) {
        Some(header) => Ok(Some(Execution { block_hash: header.hash.0, topoheight: height })),
        None => Err(invalid(daemon, "the chain changed during the query")),
    }
}

fn to_chain_block(header: &BlockHeader, miner: String, fees_atomic: u64) -> ChainBlock {
    let difficulty = header.difficulty.get().to_be_bytes().into_iter();
    let total_fees_atomic = fees_atomic.min(header.reward_atomic);
    ChainBlock {
        hash: header.hash.0,
        height: header.height,
        miner,
        difficulty: difficulty.skip_while(|byte| *byte == 0).collect(),
        timestamp_ms: header.timestamp.saturating_mul(1000),
        ordered: Some(OrderedBlock {
            topoheight: header.height,
            miner_reward_atomic: header.reward_atomic - total_fees_atomic,
            total_fees_atomic,
        }),
    }
}

fn invalid(daemon: &Daemon, problem: &str) -> ChainError {
    ChainError {
        endpoint: format!("{daemon:?}"),
        method: "/get_transactions",
        failure: Failure::InvalidResponse(problem.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn block_pays_its_reward_whatever_fees_a_daemon_reports() {
        let hash = "ab".repeat(32);
        let header = serde_json::json!({
            "hash": hash, "prev_hash": hash, "miner_tx_hash": hash, "height": 9,
            "major_version": 16, "timestamp": 1, "wide_difficulty": "0x10", "reward": 600,
            "num_txes": 2, "depth": 0, "orphan_status": false,
        });
        let header: BlockHeader = serde_json::from_str(&header.to_string()).unwrap();
        for (fees_atomic, expected) in [(40, (560, 40)), (601, (0, 600))] {
            let paid = to_chain_block(&header, String::new(), fees_atomic).ordered.unwrap();
            assert_eq!((paid.miner_reward_atomic, paid.total_fees_atomic), expected);
        }
    }
}
