//! The control interface over HTTP: `POST /control/<call>` with a JSON object, and `GET
//! /control/state`.
//!
//! | call | parameters |
//! |---|---|
//! | `produce_blocks` | `count`, `miner` (address), `empty`, `ahead_ms` of its clock, `daemon` (from 0) to mine through |
//! | `side_block` | `miner`: a block beside the best one |
//! | `rewind` | `count`, `return_to_mempool` |
//! | `orphan` | `hash` |
//! | `reorder` | `depth` |
//! | `foreign_spend` | `amount_atomic` |
//! | `sync`, `daemon` | `daemon` (from 0), `on` (or `synced`, `running`) |
//! | `wallet`, `wallet_online` | `wallet` (from 0), `on` (or `running`, `online`) |
//! | `stall_execution`, `return_to_mempool`, `require_proof` | `on` (or `stalled`) |
//! | `drop_mempool`, `clear_faults` | none |
//! | `fault` | the fields of [`Fault`] |
//! | `auto_mine` | `every_ms` (`null` stops), `ahead_ms` of its miner's clock, `difficulty` |
//! | `dialect` | `dialect` ("1.25" or "other-words"), `daemon` (all, and the wallets, without) |
//! | `peers` | `daemon` (from 0), `count`: without any it is cut off and does not know |
//! | `traffic` | `once_bytes` in the next block, `random_bytes_max` in every block: they move the base fee |
//! | `blocks_ask` | `per_kib_atomic`: the lowest base fee |
//! | `call_contract` | `gas_atomic`, of which the next block's miner gets 70 % |
//! | `send_blob` | none: a stranger sends the wallet a blob |
//! | `fund_wallet` | `amount_atomic` |
//! | `lose_events` | `changes` whose events reach no subscriber |

use axum::{
    Json, Router,
    body::Bytes,
    extract::{Path, State},
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::{get, post},
};
use raftpool_base::error::chain;
use raftpool_xelis_chain::Hash;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{Control, ControlError, NetworkState};
use crate::{dialect::Dialect, faults::Fault};

/// A rejected control call. It is reported with status 400.
#[derive(Debug, thiserror::Error)]
enum CallError {
    #[error("unknown control method `{0}`")]
    Unknown(String),
    #[error("invalid parameters")]
    Params(#[source] serde_json::Error),
    #[error(transparent)]
    Control(#[from] ControlError),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProduceParams {
    #[serde(default = "one")]
    count: u64,
    #[serde(default)]
    miner: Option<String>,
    #[serde(default)]
    daemon: Option<usize>,
    #[serde(default)]
    empty: bool,
    #[serde(default)]
    ahead_ms: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RewindParams {
    count: u64,
    #[serde(default)]
    return_to_mempool: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ByHash {
    hash: Hash,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ReorderParams {
    #[serde(default = "one")]
    depth: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SwitchParams {
    #[serde(default)]
    daemon: usize,
    #[serde(default)]
    wallet: usize,
    #[serde(alias = "synced", alias = "running", alias = "online", alias = "stalled")]
    on: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SpendParams {
    #[serde(default = "one")]
    amount_atomic: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AutoMineParams {
    every_ms: Option<u64>,
    #[serde(default)]
    ahead_ms: u64,
    #[serde(default)]
    difficulty: Option<u64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DialectParams {
    dialect: Dialect,
    #[serde(default)]
    daemon: Option<usize>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PeersParams {
    #[serde(default)]
    daemon: usize,
    count: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BaseFeeParams {
    per_kib_atomic: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TrafficParams {
    #[serde(default)]
    once_bytes: u64,
    #[serde(default)]
    random_bytes_max: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ContractCallParams {
    gas_atomic: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LoseEventsParams {
    #[serde(default = "one")]
    changes: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NoParams {}

fn one() -> u64 {
    1
}

pub(crate) fn router(control: Control) -> Router {
    Router::new()
        .route("/control/state", get(state))
        .route("/control/{call}", post(call))
        .with_state(control)
}

async fn state(State(control): State<Control>) -> Json<NetworkState> {
    Json(control.state())
}

async fn call(State(control): State<Control>, Path(call): Path<String>, body: Bytes) -> Response {
    match dispatch(&control, &call, &body).await {
        Ok(result) => Json(result).into_response(),
        Err(error) => {
            (StatusCode::BAD_REQUEST, Json(json!({ "error": chain(&error) }))).into_response()
        }
    }
}

async fn dispatch(control: &Control, call: &str, body: &[u8]) -> Result<Value, CallError> {
    match call {
        "produce_blocks" => {
            let params: ProduceParams = parse_params(body)?;
            let miner = params.miner.as_deref();
            let (count, daemon) = (params.count, params.daemon);
            let hashes = control.produce(count, miner, params.empty, params.ahead_ms, daemon)?;
            Ok(json!({ "hashes": hashes }))
        }
        "side_block" => {
            let params: ProduceParams = parse_params(body)?;
            Ok(json!({ "hash": control.produce_side_block(params.miner.as_deref())? }))
        }
        "rewind" => {
            let params: RewindParams = parse_params(body)?;
            control.rewind(params.count, params.return_to_mempool)?;
            Ok(json!({ "topoheight": control.state().topoheight }))
        }
        "orphan" => Ok(json!({ "hashes": control.orphan(parse_params::<ByHash>(body)?.hash)? })),
        "reorder" => {
            Ok(json!({ "hashes": control.reorder(parse_params::<ReorderParams>(body)?.depth)? }))
        }
        "foreign_spend" => {
            let params: SpendParams = parse_params(body)?;
            Ok(json!({ "hash": control.foreign_spend(params.amount_atomic)? }))
        }
        "fund_wallet" => {
            control.fund_wallet(parse_params::<SpendParams>(body)?.amount_atomic);
            Ok(json!({}))
        }
        "call_contract" => {
            let params: ContractCallParams = parse_params(body)?;
            Ok(json!({ "hash": control.call_contract(params.gas_atomic)? }))
        }
        "send_blob" => {
            parse_params::<NoParams>(body)?;
            Ok(json!({ "hash": control.send_blob()? }))
        }
        _ => dispatch_condition(control, call, body).await,
    }
}

/// Handles the calls that set network conditions.
async fn dispatch_condition(
    control: &Control,
    call: &str,
    body: &[u8],
) -> Result<Value, CallError> {
    match call {
        "dialect" => {
            let params: DialectParams = parse_params(body)?;
            control.set_dialect(params.daemon, params.dialect)?;
        }
        "peers" => {
            let params: PeersParams = parse_params(body)?;
            control.set_peers(params.daemon, params.count).await?;
        }
        "traffic" => {
            let params: TrafficParams = parse_params(body)?;
            control.set_traffic(params.once_bytes, params.random_bytes_max);
        }
        "blocks_ask" => {
            control.set_min_base_fee(parse_params::<BaseFeeParams>(body)?.per_kib_atomic)
        }
        "require_proof" => control.require_proof(parse_params::<SwitchParams>(body)?.on),
        "lose_events" => control.lose_events(parse_params::<LoseEventsParams>(body)?.changes),
        _ => return dispatch_switch(control, call, body).await,
    }
    Ok(json!({}))
}

async fn dispatch_switch(control: &Control, call: &str, body: &[u8]) -> Result<Value, CallError> {
    match call {
        "sync" => {
            let params: SwitchParams = parse_params(body)?;
            control.set_synced(params.daemon, params.on).await?;
        }
        "daemon" => {
            let params: SwitchParams = parse_params(body)?;
            if params.on {
                control.start_daemon(params.daemon).await?;
            } else {
                control.stop_daemon(params.daemon).await?;
            }
        }
        "wallet" => {
            let params: SwitchParams = parse_params(body)?;
            if params.on {
                control.start_wallet(params.wallet).await?;
            } else {
                control.stop_wallet(params.wallet).await?;
            }
        }
        "wallet_online" => {
            let params: SwitchParams = parse_params(body)?;
            control.set_wallet_online(params.wallet, params.on)?;
        }
        "stall_execution" => control.stall_execution(parse_params::<SwitchParams>(body)?.on),
        "return_to_mempool" => control.return_to_mempool(parse_params::<SwitchParams>(body)?.on),
        "drop_mempool" => {
            parse_params::<NoParams>(body)?;
            return Ok(json!({ "dropped": control.drop_mempool() }));
        }
        "fault" => control.fault(parse_params::<Fault>(body)?),
        "clear_faults" => {
            parse_params::<NoParams>(body)?;
            control.clear_faults();
        }
        "auto_mine" => {
            let params: AutoMineParams = parse_params(body)?;
            if let Some(difficulty) = params.difficulty {
                control.set_difficulty(difficulty.into());
            }
            control.auto_mine(params.every_ms, params.ahead_ms);
        }
        _ => return Err(CallError::Unknown(call.to_owned())),
    }
    Ok(json!({}))
}

/// Parses a call's parameters, treating an empty body as an empty object.
fn parse_params<T: DeserializeOwned>(body: &[u8]) -> Result<T, CallError> {
    let body = if body.is_empty() { b"{}" } else { body };
    serde_json::from_slice(body).map_err(CallError::Params)
}
