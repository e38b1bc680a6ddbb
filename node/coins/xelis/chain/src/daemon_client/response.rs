//! The daemon's wire responses and their conversion to this crate's types.

use raftpool_xelis_pow::Difficulty;
use serde::Deserialize;

use crate::{
    address::Address,
    daemon::{ChainBlock, ChainInfo, Execution, OrderedBlock, SyncStatus, Template},
    hash::Hash,
    header::BlockHeader,
    rpc::read_network,
};

#[derive(Deserialize)]
pub(super) struct InfoResponse {
    network: String,
    height: u64,
    topoheight: u64,
    stableheight: u64,
    stable_topoheight: u64,
    difficulty: String,
    top_block_hash: Hash,
    block_time_target: u64,
    miner_reward: u64,
    pruned_topoheight: Option<u64>,
    version: String,
}

impl InfoResponse {
    pub(super) fn read(self) -> Result<ChainInfo, String> {
        Ok(ChainInfo {
            network: read_network(self.network)?,
            height: self.height,
            topoheight: self.topoheight,
            stable_height: self.stableheight,
            stable_topoheight: self.stable_topoheight,
            difficulty: difficulty(&self.difficulty)?,
            top_block_hash: self.top_block_hash,
            block_time_target_ms: self.block_time_target,
            miner_reward_atomic: self.miner_reward,
            pruned_topoheight: self.pruned_topoheight,
            version: self.version,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct P2pResponse {
    our_topoheight: u64,
    best_topoheight: u64,
    median_topoheight: Option<u64>,
    peer_count: u64,
}

impl P2pResponse {
    pub(super) fn read(self) -> Result<SyncStatus, String> {
        let best = self.best_topoheight;
        Ok(SyncStatus {
            our_topoheight: self.our_topoheight,
            best_topoheight: Some(self.median_topoheight.map_or(best, |median| best.min(median))),
            peers: self.peer_count,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct TemplateResponse {
    template: String,
    algorithm: String,
    height: u64,
    topoheight: u64,
    difficulty: String,
}

impl TemplateResponse {
    pub(super) fn read(self, pool: &Address) -> Result<Template, String> {
        let bytes = hex::decode(&self.template).map_err(|error| format!("template: {error}"))?;
        let header = BlockHeader::decode(&bytes).map_err(|error| error.to_string())?;
        if header.height != self.height {
            return Err(format!("the template is for height {}", header.height));
        }
        if header.miner_key != *pool.public_key() {
            return Err("the template pays a different miner key".to_owned());
        }
        Ok(Template {
            work_hash: header.work_hash(),
            algorithm: self.algorithm.parse().map_err(|error| format!("{error}"))?,
            height: self.height,
            topoheight: self.topoheight,
            difficulty: difficulty(&self.difficulty)?,
            // The reward comes from `get_info`.
            miner_reward_atomic: 0,
            header,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct BlockResponse {
    hash: Hash,
    block_type: String,
    height: u64,
    miner: String,
    difficulty: String,
    timestamp: u64,
    topoheight: Option<u64>,
    miner_reward: Option<u64>,
    total_fees: Option<u64>,
}

impl BlockResponse {
    pub(super) fn read(self, requested: Hash) -> Result<ChainBlock, String> {
        if self.hash != requested {
            return Err(format!("received block {} instead", self.hash));
        }
        self.into_block()
    }

    /// Converts the block and checks that it is ordered at `topoheight`.
    pub(super) fn read_at(self, topoheight: u64) -> Result<ChainBlock, String> {
        let block = self.into_block()?;
        match block.ordered {
            Some(ordered) if ordered.topoheight == topoheight => Ok(block),
            _ => Err(format!("block {} is not ordered at topoheight {topoheight}", block.hash)),
        }
    }

    fn into_block(self) -> Result<ChainBlock, String> {
        let ordered = match (self.topoheight, self.miner_reward, self.total_fees) {
            (Some(topoheight), Some(miner_reward_atomic), Some(total_fees_atomic)) => {
                Some(OrderedBlock { topoheight, miner_reward_atomic, total_fees_atomic })
            }
            (None, None, None) => None,
            (None, _, _) => return Err("missing field `topoheight`".to_owned()),
            (_, None, _) => return Err("missing field `miner_reward`".to_owned()),
            (_, _, None) => return Err("missing field `total_fees`".to_owned()),
        };
        if ordered.is_some() && self.block_type == "Orphaned" {
            return Err("the block is both orphaned and ordered".to_owned());
        }
        Ok(ChainBlock {
            hash: self.hash,
            height: self.height,
            miner: self.miner,
            difficulty: difficulty(&self.difficulty)?,
            timestamp_ms: self.timestamp,
            ordered,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct HardFork {
    pub(super) height: u64,
    pub(super) version: u8,
}

#[derive(Deserialize)]
pub(super) struct HasNonceResponse {
    pub(super) exist: bool,
}

#[derive(Deserialize)]
pub(super) struct NonceResponse {
    nonce: u64,
    topoheight: Option<u64>,
    previous_topoheight: Option<u64>,
}

/// One change of an account's nonce.
pub(super) struct NonceEntry {
    pub(super) nonce: u64,
    /// The topoheight at which the nonce took this value.
    pub(super) topoheight: u64,
    /// The topoheight of the previous change; `None` for the account's first entry.
    pub(super) previous_topoheight: Option<u64>,
}

impl NonceResponse {
    /// `requested` is the topoheight of the requested entry, or `None` for the newest one.
    pub(super) fn read(self, requested: Option<u64>) -> Result<NonceEntry, String> {
        let topoheight = match (self.topoheight, requested) {
            (Some(found), Some(requested)) if found != requested => {
                return Err(format!(
                    "received the entry for topoheight {found} instead of {requested}"
                ));
            }
            (found, requested) => found.or(requested).ok_or("the entry has no topoheight")?,
        };
        if self.previous_topoheight.is_some_and(|previous| previous >= topoheight) {
            return Err("the previous entry is not older".to_owned());
        }
        Ok(NonceEntry {
            nonce: self.nonce,
            topoheight,
            previous_topoheight: self.previous_topoheight,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct ExecutorResponse {
    block_hash: Hash,
    block_topoheight: u64,
}

impl From<ExecutorResponse> for Execution {
    fn from(response: ExecutorResponse) -> Self {
        Self { block_hash: response.block_hash, topoheight: response.block_topoheight }
    }
}

#[derive(Deserialize)]
pub(super) struct TransactionResponse {
    hash: Hash,
    pub(super) source: String,
    pub(super) in_mempool: bool,
    pub(super) executed_in_block: Option<Hash>,
}

impl TransactionResponse {
    pub(super) fn check(self, requested: Hash) -> Result<Self, String> {
        if self.hash == requested {
            Ok(self)
        } else {
            Err(format!("received {} instead", self.hash))
        }
    }
}

#[derive(Deserialize)]
pub(super) struct MempoolResponse {
    pub(super) txs: Vec<Hash>,
}

fn difficulty(text: &str) -> Result<Difficulty, String> {
    text.parse().map_err(|error| format!("{error}"))
}
