//! A JSON-RPC client for one official daemon.

use std::collections::BTreeMap;
use std::{sync::Arc, time::Duration};

use serde_json::{Value, json};
use tokio::time;

use crate::{
    BoxFuture,
    address::Address,
    daemon::{
        ChainBlock, ChainInfo, ChainReader, Execution, MiningDaemon, PayoutDaemon,
        SubmitBlockResponse, SubmitTransactionResponse, SyncStatus, Template,
    },
    error::ChainError,
    hash::Hash,
    header::BlockHeader,
    network::Network,
    rpc::{RpcClient, RpcTransport, UNSPECIFIED},
};

mod lookup;
mod rejection;
mod response;
mod reward;

use response::{
    BlockResponse, HardFork, HasNonceResponse, InfoResponse, NonceEntry, NonceResponse,
    P2pResponse, TemplateResponse,
};
use reward::LastReward;

/// Maximum number of steps in the walk to the stable nonce. An account has one entry per
/// transaction, so more than this within the unstable blocks indicates a loop.
const NONCE_STEPS_MAX: usize = 10_000;

/// A cached reward up to this age is used without a new request.
const REWARD_FRESH: Duration = Duration::from_secs(10);
/// Maximum time for which a template waits for its reward.
const REWARD_DEADLINE: Duration = Duration::from_millis(250);
/// An older cached reward is discarded, because a fork may have changed it.
const REWARD_AGE_MAX: Duration = Duration::from_secs(300);

/// JSON-RPC over HTTP to one official daemon.
#[derive(Debug)]
pub struct DaemonClient {
    rpc: RpcClient,
    network: Network,
    /// The miner reward that the daemon last reported.
    reward: LastReward,
}

impl DaemonClient {
    /// Creates a client for the daemon at `url`; `timeout` applies to each request.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid or TLS cannot be set up.
    pub fn new(url: &str, network: Network, timeout: Duration) -> Result<Self, ChainError> {
        Ok(Self {
            rpc: RpcClient::new("daemon", url, None, timeout)?,
            network,
            reward: LastReward::default(),
        })
    }

    /// Sends the requests through `transport` instead of HTTP, if there is one.
    #[must_use]
    pub fn with_transport(mut self, transport: Option<Arc<dyn RpcTransport>>) -> Self {
        self.rpc.transport = transport;
        self
    }

    /// Returns the account's next nonce, or `None` if it has never received anything.
    ///
    /// # Errors
    ///
    /// Fails if the daemon does not respond.
    pub async fn registered_nonce(&self, account: &Address) -> Result<Option<u64>, ChainError> {
        Ok(self.read_nonce(account).await?.map(|entry| entry.nonce))
    }

    async fn read_info(&self) -> Result<ChainInfo, ChainError> {
        let info = self.rpc.read("get_info", Value::Null, InfoResponse::read).await?;
        if info.network != self.network {
            return Err(ChainError::WrongNetwork {
                endpoint: self.rpc.endpoint().to_owned(),
                expected: self.network,
                found: info.network,
            });
        }
        self.reward.note(info.miner_reward_atomic);
        Ok(info)
    }

    /// Returns the miner reward for a template. Health checks refresh the cached value every few
    /// seconds; otherwise the request has a short deadline, so that it does not delay the template.
    async fn reward_atomic(&self) -> u64 {
        if let Some(reward_atomic) = self.reward.get_within(REWARD_FRESH) {
            return reward_atomic;
        }
        match time::timeout(REWARD_DEADLINE, self.read_info()).await {
            Ok(Ok(info)) => info.miner_reward_atomic,
            Ok(Err(_)) | Err(_) => self.reward.get_within(REWARD_AGE_MAX).unwrap_or(0),
        }
    }

    async fn read_sync_status(&self) -> Result<SyncStatus, ChainError> {
        match self.rpc.read("p2p_status", Value::Null, P2pResponse::read).await {
            // The method has no parameters that could be invalid, so the error means that P2P is
            // disabled.
            Err(error) if rejection::rejects_input(&error) => Ok(SyncStatus {
                our_topoheight: self.rpc.call("get_topoheight", Value::Null).await?,
                best_topoheight: None,
                peers: 0,
            }),
            response => response,
        }
    }

    async fn read_template(&self, pool: &Address) -> Result<Template, ChainError> {
        let params = json!({"address": pool.as_str()});
        let read = |response: TemplateResponse| response.read(pool);
        let template = self.rpc.read("get_block_template", params, read).await?;
        Ok(Template { miner_reward_atomic: self.reward_atomic().await, ..template })
    }

    async fn send_block(&self, header: &BlockHeader) -> Result<SubmitBlockResponse, ChainError> {
        let params = json!({"block_template": hex::encode(header.encode())});
        match self.rpc.read("submit_block", params, expect_true).await {
            Ok(()) => Ok(SubmitBlockResponse::Accepted),
            Err(error) if rejection::rejects_input(&error) => {
                let (kind, message) = rejection::kind_and_message(&error);
                // The error kind is lost when the daemon wraps the error, so look the block up
                // instead.
                let is_known = kind == "ALREADY_IN_CHAIN"
                    || kind == UNSPECIFIED
                        && matches!(self.read_block(header.block_hash()).await, Ok(Some(_)));
                Ok(if is_known {
                    SubmitBlockResponse::AlreadyInChain
                } else {
                    SubmitBlockResponse::Rejected { kind, message }
                })
            }
            Err(error) => Err(error),
        }
    }

    async fn read_ordered_blocks(
        &self,
        first: u64,
        last: u64,
    ) -> Result<Vec<ChainBlock>, ChainError> {
        let params = json!({"start_topoheight": first, "end_topoheight": last});
        let read = |blocks: Vec<BlockResponse>| {
            let requested = first..=last;
            let count = blocks.len();
            if u64::try_from(count).ok() != last.checked_sub(first).and_then(|n| n.checked_add(1)) {
                return Err(format!("{count} blocks from {first} to {last}"));
            }
            let indexed = requested.zip(blocks);
            indexed.map(|(topoheight, block)| block.read_at(topoheight)).collect()
        };
        self.rpc.read("get_blocks_range_by_topoheight", params, read).await
    }

    /// Returns the account's newest nonce entry; `None` if it has never had one.
    async fn read_nonce(&self, account: &Address) -> Result<Option<NonceEntry>, ChainError> {
        let params = json!({"address": account.as_str()});
        let presence: HasNonceResponse = self.rpc.call("has_nonce", params.clone()).await?;
        if !presence.exist {
            return Ok(None);
        }
        let read = |newest: NonceResponse| newest.read(None).map(Some);
        self.rpc.read("get_nonce", params, read).await
    }

    /// Walks back through the nonce changes from the top, because `get_nonce_at_topoheight`
    /// succeeds only at topoheights where the nonce changed.
    async fn walk_to_stable_nonce(&self, account: &Address) -> Result<u64, ChainError> {
        let stable_topoheight = self.read_info().await?.stable_topoheight;
        let Some(mut entry) = self.read_nonce(account).await? else {
            return Ok(0);
        };
        for _ in 0..NONCE_STEPS_MAX {
            if entry.topoheight <= stable_topoheight {
                return Ok(entry.nonce);
            }
            let Some(previous) = entry.previous_topoheight else {
                return Ok(0);
            };
            let params = json!({"address": account.as_str(), "topoheight": previous});
            let read = |older: NonceResponse| older.read(Some(previous));
            entry = self.rpc.read("get_nonce_at_topoheight", params, read).await?;
        }
        Err(ChainError::UnexpectedResponse {
            endpoint: self.rpc.endpoint().to_owned(),
            method: "get_nonce_at_topoheight",
            problem: format!("more than {NONCE_STEPS_MAX} entries above the stable topoheight"),
            response: format!("last entry at topoheight {}", entry.topoheight),
        })
    }

    async fn send_transaction(&self, tx: &[u8]) -> Result<SubmitTransactionResponse, ChainError> {
        let params = json!({"data": hex::encode(tx)});
        match self.rpc.read("submit_transaction", params, expect_true).await {
            Ok(()) => Ok(SubmitTransactionResponse::Accepted),
            Err(error) if rejection::rejects_input(&error) => {
                let (kind, message) = rejection::kind_and_message(&error);
                match rejection::transaction_response(kind.clone(), message.clone()) {
                    Some(response) => Ok(response),
                    None => Ok(self.classify_rejected(tx, kind, message).await),
                }
            }
            Err(error) => Err(error),
        }
    }
}

/// Both submit methods return `true` or an error.
fn expect_true(response: Value) -> Result<(), String> {
    if response == json!(true) { Ok(()) } else { Err("expected true".to_owned()) }
}

impl ChainReader for DaemonClient {
    fn name(&self) -> String {
        self.rpc.authority()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        Box::pin(self.read_info())
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        Box::pin(self.read_sync_status())
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        Box::pin(self.read_block(hash))
    }

    fn hard_forks(&self) -> BoxFuture<'_, Result<BTreeMap<u8, u64>, ChainError>> {
        Box::pin(async {
            let forks: Vec<HardFork> = self.rpc.call("get_hard_forks", Value::Null).await?;
            Ok(forks.iter().map(|fork| (fork.version, fork.height)).collect())
        })
    }
}

impl MiningDaemon for DaemonClient {
    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        Box::pin(self.read_template(pool))
    }

    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        Box::pin(self.send_block(header))
    }
}

impl PayoutDaemon for DaemonClient {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        Box::pin(self.read_ordered_blocks(first_topoheight, last_topoheight))
    }

    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(async { Ok(self.read_nonce(account).await?.map_or(0, |entry| entry.nonce)) })
    }

    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(self.walk_to_stable_nonce(account))
    }

    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        Box::pin(self.send_transaction(tx))
    }

    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        Box::pin(self.read_execution(tx))
    }

    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        Box::pin(self.read_is_pending(tx))
    }
}

#[cfg(test)]
mod tests;
