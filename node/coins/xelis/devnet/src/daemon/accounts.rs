//! RPC methods for addresses, nonces and balances.

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Daemon, DispatchResult};
use crate::{
    chain::{Chain, NonceVersion},
    rpc::{Params, RpcError, read_address},
    transaction::NATIVE_ASSET,
};

#[derive(Deserialize)]
struct ByAddress {
    address: String,
}

#[derive(Deserialize)]
struct AtTopoheight {
    address: String,
    topoheight: u64,
}

#[derive(Deserialize)]
struct ExtractKeyParams {
    address: String,
    #[serde(default)]
    as_hex: bool,
}

#[derive(Deserialize)]
struct RegisteredParams {
    address: String,
    #[serde(default)]
    in_stable_height: bool,
}

impl Daemon {
    pub(super) fn call_accounts(
        &self,
        chain: &mut Chain,
        method: &str,
        params: &Params,
    ) -> DispatchResult {
        let key = |address: &str| read_address(address, self.network);
        let account = || key(&params.read::<ByAddress>()?.address);
        let accounts = chain.accounts();
        Ok(Some(match method {
            "validate_address" => {
                account()?;
                json!({ "is_integrated": false, "is_valid": true })
            }
            "extract_key_from_address" => {
                let ExtractKeyParams { address, as_hex } = params.read()?;
                if as_hex {
                    json!({ "hex": hex::encode(key(&address)?) })
                } else {
                    json!({ "bytes": key(&address)? })
                }
            }
            "get_nonce" => {
                let version = accounts.nonce(&account()?);
                let mut response = nonce_json(version, "Error while retrieving nonce")?;
                response["topoheight"] = json!(version.map(|version| version.topoheight));
                response
            }
            "get_nonce_at_topoheight" => {
                let params: AtTopoheight = params.read()?;
                let version = accounts.nonce_at(&key(&params.address)?, params.topoheight);
                nonce_json(version, "Error while retrieving nonce at exact topo height")?
            }
            "has_nonce" | "has_balance" => {
                json!({ "exist": accounts.nonce(&account()?).is_some() })
            }
            "is_account_registered" => {
                let params: RegisteredParams = params.read()?;
                let at = if params.in_stable_height {
                    chain.stable_topoheight()
                } else {
                    chain.topoheight()
                };
                json!(accounts.is_registered_at(&key(&params.address)?, at))
            }
            "get_mempool_cache" => mempool_cache(chain, &account()?)?,
            _ => return Ok(None),
        }))
    }
}

fn nonce_json(version: Option<NonceVersion>, context: &str) -> Result<Value, RpcError> {
    let version = version.ok_or_else(|| {
        RpcError::unspecified(format!("{context}: Data not found on disk: load data"))
    })?;
    Ok(json!({
        "nonce": version.nonce,
        "previous_topoheight": version.previous_topoheight,
    }))
}

fn mempool_cache(chain: &Chain, key: &[u8; 32]) -> Result<Value, RpcError> {
    let pending = chain
        .mempool()
        .for_account(key)
        .ok_or_else(|| RpcError::unspecified("Account not found while retrieving mempool cache"))?;
    let left = chain.available_atomic(key);
    // The real balance is encrypted, so any opaque bytes will do.
    let ciphertext = |part: &str| *blake3::hash(format!("{part} {left}").as_bytes()).as_bytes();
    Ok(json!({
        "balances": { NATIVE_ASSET: { "commitment": ciphertext("commitment"), "handle": ciphertext("handle") } },
        "max": pending.keys().next_back(),
        "min": pending.keys().next(),
        "multisig": null,
        "txs": pending.values().collect::<Vec<_>>(),
    }))
}
