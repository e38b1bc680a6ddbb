//! RPC methods for mining: templates, miner work and block submission.

use raftpool_xelis_chain::{BlockHeader, MinerWork};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Daemon, DispatchResult};
use crate::{
    chain::Chain,
    rpc::{Params, RpcError, read_address, read_hex},
};

#[derive(Deserialize)]
struct TemplateParams {
    address: String,
}

#[derive(Deserialize)]
struct WorkParams {
    template: String,
    #[serde(default)]
    address: Option<String>,
}

#[derive(Deserialize)]
struct SubmitParams {
    block_template: String,
    #[serde(default)]
    miner_work: Option<String>,
}

#[derive(Deserialize)]
struct RewindParams {
    count: u64,
}

impl Daemon {
    pub(super) fn call_mining(
        &self,
        chain: &mut Chain,
        method: &str,
        params: &Params,
    ) -> DispatchResult {
        Ok(Some(match method {
            "get_block_template" => {
                let TemplateParams { address } = params.read()?;
                let key = read_address(&address, self.network)?;
                chain.next_work(key).to_json()
            }
            "get_miner_work" => {
                let WorkParams { template, address } = params.read()?;
                let mut header = read_template(&template)?;
                if let Some(address) = address {
                    header.miner_key = read_address(&address, self.network)?;
                }
                chain.work_of(header).to_miner_json()
            }
            "rewind_chain" => {
                let RewindParams { count } = params.read()?;
                chain.rewind(count, false).map_err(RpcError::unspecified)?;
                json!({ "topoheight": chain.topoheight(), "txs": [] })
            }
            _ => return Ok(None),
        }))
    }

    pub(super) async fn submit_block(&self, params: Params) -> Result<Value, RpcError> {
        let params: SubmitParams = params.read()?;
        let mut header = read_template(&params.block_template)?;
        if let Some(work) = params.miner_work {
            header = header.with_work(&read_work(&work)?);
        }
        self.submit_header(header).await?;
        Ok(json!(true))
    }
}

fn read_template(text: &str) -> Result<BlockHeader, RpcError> {
    BlockHeader::decode(&read_hex(text)?)
        .map_err(|_| RpcError::unspecified("Invalid block template: Invalid size"))
}

fn read_work(text: &str) -> Result<MinerWork, RpcError> {
    let bytes = read_hex(text)?;
    let bytes: [u8; 112] =
        bytes.try_into().map_err(|_| RpcError::unspecified("Invalid miner work: Invalid size"))?;
    Ok(MinerWork::from_bytes(&bytes))
}
