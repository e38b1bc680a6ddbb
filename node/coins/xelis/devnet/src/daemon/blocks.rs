//! RPC methods that return blocks.

use raftpool_xelis_chain::Hash;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Daemon, DispatchResult};
use crate::{
    chain::Chain,
    rpc::{Params, RpcError, read_hash},
};

/// Maximum length of a block range.
const RANGE_LIMIT: u64 = 20;
/// Maximum number of hashes returned by `get_dag_order`.
const ORDER_LIMIT: u64 = 64;

#[derive(Deserialize, Default)]
struct TopParams {
    #[serde(default)]
    include_txs: bool,
}

#[derive(Deserialize)]
struct ByHash {
    hash: String,
    #[serde(default)]
    include_txs: bool,
}

#[derive(Deserialize)]
struct AtHeight {
    height: u64,
    #[serde(default)]
    include_txs: bool,
}

#[derive(Deserialize)]
struct AtTopoheight {
    topoheight: u64,
    #[serde(default)]
    include_txs: bool,
}

#[derive(Deserialize, Default)]
struct Range {
    #[serde(alias = "start_height")]
    start_topoheight: Option<u64>,
    #[serde(alias = "end_height")]
    end_topoheight: Option<u64>,
}

impl Daemon {
    pub(super) fn call_blocks(
        &self,
        chain: &mut Chain,
        method: &str,
        params: &Params,
    ) -> DispatchResult {
        let result = match method {
            "get_top_block" => {
                let params: TopParams = params.read_or_default()?;
                get_block(chain, &chain.top_hash(), params.include_txs)
            }
            "get_block_by_hash" => {
                let params: ByHash = params.read()?;
                get_block(chain, &read_hash(&params.hash)?, params.include_txs)
            }
            "get_blocks_at_height" => {
                let params: AtHeight = params.read()?;
                let blocks = chain.blocks_at_height(params.height).iter();
                blocks.map(|hash| get_block(chain, hash, params.include_txs)).collect()
            }
            "get_block_at_topoheight" => {
                let params: AtTopoheight = params.read()?;
                let hash = hash_at(chain, params.topoheight)?;
                get_block(chain, &hash, params.include_txs)
            }
            "get_blocks_range_by_topoheight" => {
                resolve_range(&params.read()?, chain.topoheight(), RANGE_LIMIT)?
                    .map(|topoheight| get_block(chain, &hash_at(chain, topoheight)?, false))
                    .collect()
            }
            "get_blocks_range_by_height" => {
                resolve_range(&params.read()?, chain.height(), RANGE_LIMIT)?
                    .flat_map(|height| chain.blocks_at_height(height))
                    .map(|hash| get_block(chain, hash, false))
                    .collect()
            }
            "get_dag_order" => {
                resolve_range(&params.read_or_default()?, chain.topoheight(), ORDER_LIMIT)?
                    .map(|topoheight| Ok(json!(hash_at(chain, topoheight)?)))
                    .collect()
            }
            _ => return Ok(None),
        };
        result.map(Some)
    }
}

fn get_block(chain: &Chain, hash: &Hash, include_transactions: bool) -> Result<Value, RpcError> {
    chain.block_json(hash, include_transactions).ok_or_else(|| {
        RpcError::invalid_params(format!("Error while retrieving block by hash: {hash} not found"))
    })
}

fn hash_at(chain: &Chain, topoheight: u64) -> Result<Hash, RpcError> {
    chain.ordered(topoheight).map(|ordered| ordered.hash).ok_or_else(|| {
        RpcError::unspecified(
            "Error while retrieving hash at topo height: Data not found on disk: load data",
        )
    })
}

fn resolve_range(
    range: &Range,
    top: u64,
    limit: u64,
) -> Result<std::ops::RangeInclusive<u64>, RpcError> {
    let end = range.end_topoheight.unwrap_or(top);
    let start = range.start_topoheight.unwrap_or_else(|| end.saturating_sub(limit - 1));
    if start > end || end > top || end - start >= limit {
        return Err(RpcError::unspecified(format!(
            "Invalid range requested, start: {start}, end: {end}: Invalid JSON request"
        )));
    }
    Ok(start..=end)
}
