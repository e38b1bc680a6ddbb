//! RPC methods for pending and executed transactions.

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Daemon, DispatchResult};
use crate::{
    chain::Chain,
    rpc::{Params, RpcError, read_hash, read_hex},
    transaction::Transaction,
};

/// Maximum number of transactions per request.
const LIST_LIMIT: usize = 20;

#[derive(Deserialize)]
struct SubmitParams {
    data: String,
}

#[derive(Deserialize)]
struct ByHash {
    hash: String,
}

#[derive(Deserialize)]
struct ByHashes {
    tx_hashes: Vec<String>,
}

#[derive(Deserialize)]
struct InBlock {
    tx_hash: String,
    block_hash: String,
}

#[derive(Deserialize, Default)]
struct Page {
    maximum: Option<usize>,
    skip: Option<usize>,
}

impl Daemon {
    pub(super) fn call_transactions(
        &self,
        chain: &mut Chain,
        method: &str,
        params: &Params,
    ) -> DispatchResult {
        Ok(Some(match method {
            "submit_transaction" => {
                let bytes = read_hex(&params.read::<SubmitParams>()?.data)?;
                let transaction = Transaction::decode(&bytes).map_err(RpcError::invalid_params)?;
                chain.submit_transaction(transaction)?;
                json!(true)
            }
            "get_transaction" => get_transaction(chain, &params.read::<ByHash>()?.hash)?,
            "get_transactions" => get_transactions(chain, &params.read::<ByHashes>()?.tx_hashes)?,
            "get_transaction_executor" => self.executor(chain, &params.read::<ByHash>()?.hash)?,
            "is_tx_executed_in_block" => {
                let params: InBlock = params.read()?;
                let executor = chain.executor_of(&read_hash(&params.tx_hash)?);
                json!(executor == Some(read_hash(&params.block_hash)?))
            }
            "get_mempool" => mempool(chain, &params.read_or_default()?),
            _ => return Ok(None),
        }))
    }

    fn executor(&self, chain: &Chain, text: &str) -> Result<Value, RpcError> {
        let block = chain
            .executor_of(&read_hash(text)?)
            .and_then(|block| chain.block(&block))
            .ok_or_else(|| RpcError::unspecified("Transaction not found in any block"))?;
        Ok(json!({
            "block_hash": block.hash,
            "block_timestamp": block.header.timestamp_ms,
            "block_topoheight": chain.topoheight_of(&block.hash),
        }))
    }
}

fn get_transactions(chain: &Chain, hashes: &[String]) -> Result<Value, RpcError> {
    let count = hashes.len();
    if count > LIST_LIMIT {
        let message = format!("Too many requested txs: {count}, maximum is {LIST_LIMIT}");
        return Err(RpcError::invalid_params(message));
    }
    let shown = |text: &String| Ok(json!(chain.transaction_json(&read_hash(text)?)));
    hashes.iter().map(shown).collect()
}

fn get_transaction(chain: &Chain, text: &str) -> Result<Value, RpcError> {
    let hash = read_hash(text)?;
    chain.transaction_json(&hash).ok_or_else(|| {
        RpcError::unspecified(format!(
            "Error while retrieving transaction from disk and mempool: Tx {hash} not found in mempool"
        ))
    })
}

fn mempool(chain: &Chain, page: &Page) -> Value {
    let pending = chain.mempool().iter();
    let shown = pending.skip(page.skip.unwrap_or(0)).take(page.maximum.unwrap_or(usize::MAX));
    let transactions: Vec<Value> =
        shown.filter_map(|pending| chain.transaction_json(&pending.transaction.hash)).collect();
    json!({ "total": chain.mempool().len(), "transactions": transactions })
}
