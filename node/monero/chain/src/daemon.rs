//! The client for one `monerod`.

mod blocks;
mod transactions;

use std::{fmt, sync::Arc};

pub use blocks::{BlockHeader, BlockOutcome, BlockStatus, CoinbaseSum, HEADERS_MAX};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
pub use transactions::{
    FeeEstimate, KeyImageStatus, RejectionFlag, SendOutcome, TransactionStatus, spent_key_images,
};

use crate::rpc::{JSON_RPC_PATH, Rpc};
use crate::transport::Bytes;
use crate::{ChainError, Difficulty, Failure, Hash, Network, Transport, TransportError};

const CORE_BUSY: i64 = -9;
const FLUSH_TXPOOL: &str = "flush_txpool";

/// The other methods and paths that [`Daemon`] calls.
const CALLS: &[&str] = &[
    "get_info",
    "get_block",
    "get_block_template",
    "submit_block",
    "get_last_block_header",
    "get_block_header_by_hash",
    "get_block_header_by_height",
    "get_block_headers_range",
    "get_coinbase_tx_sum",
    "get_fee_estimate",
    "/send_raw_transaction",
    "/get_transactions",
    "/is_key_image_spent",
];

/// A daemon. Clones share the transport.
///
/// Every call fails with a [`ChainError`] unless the response is complete and its `status` is `OK`.
#[derive(Clone)]
pub struct Daemon {
    rpc: Rpc,
}

/// A daemon's view of the chain and of itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Info {
    /// Its network.
    pub network: Network,
    /// The height of the newest block. The daemon's own `height` is one more.
    pub tip_height: u64,
    /// The ID of the newest block.
    pub tip_hash: Hash,
    /// The difficulty of the next block.
    pub difficulty: Difficulty,
    /// Whether it believes that it has the whole chain.
    pub is_synchronized: bool,
    /// The number of its peers; `None` with `--restricted-rpc`, which hides it.
    pub peers: Option<u64>,
    /// Its release; empty with `--restricted-rpc`.
    pub version: String,
}

#[derive(Deserialize)]
struct RawInfo {
    nettype: String,
    height: std::num::NonZeroU64,
    top_block_hash: Hash,
    wide_difficulty: Difficulty,
    synchronized: bool,
    incoming_connections_count: u64,
    outgoing_connections_count: u64,
    #[serde(default)]
    restricted: bool,
    #[serde(default)]
    version: String,
}

impl Daemon {
    /// A client over this transport.
    pub fn new(transport: Arc<dyn Transport>) -> Self {
        let role = "daemon";
        Self { rpc: Rpc { role, transport } }
    }

    /// The name of its transport.
    pub fn name(&self) -> &str {
        self.rpc.transport.name()
    }

    /// The daemon's state. It also responds while it is not synchronized.
    pub async fn info(&self) -> Result<Info, ChainError> {
        const METHOD: &str = "get_info";
        let raw: RawInfo = self.call(METHOD, json!({})).await?;
        let network = raw.nettype.parse::<Network>();
        let (incoming, outgoing) = (raw.incoming_connections_count, raw.outgoing_connections_count);
        Ok(Info {
            network: network.map_err(|error| self.rpc.invalid(METHOD, &error.to_string()))?,
            tip_height: raw.height.get() - 1,
            tip_hash: raw.top_block_hash,
            difficulty: raw.wide_difficulty,
            is_synchronized: raw.synchronized,
            peers: (!raw.restricted).then_some(incoming.saturating_add(outgoing)),
            version: crate::error::excerpt(&raw.version),
        })
    }

    /// Passes on a request that another node's [`Daemon`] gave to its transport. Calls that this client
    /// never makes, such as `/stop_daemon`, are not sent.
    pub async fn forward(&self, path: &str, body: &[u8]) -> Result<Bytes, TransportError> {
        let request: Value = serde_json::from_slice(body).unwrap_or_default();
        let call = match path {
            JSON_RPC_PATH => request["method"].as_str().filter(|name| !name.starts_with('/')),
            _ => Some(path).filter(|path| path.starts_with('/')),
        };
        let is_allowed = |call: &str| match call {
            // Without an ID, it would empty the whole pool.
            FLUSH_TXPOOL => <[Hash; 1]>::deserialize(&request["params"]["txids"]).is_ok(),
            _ => CALLS.contains(&call),
        };
        if !request.is_object() || !call.is_some_and(is_allowed) {
            return Err(TransportError::NotSent("the call is not allowed".to_owned()));
        }
        // Encoded again, so that the daemon cannot read a repeated key differently.
        let body = request.to_string().into();
        self.rpc.transport.post(path, body).await
    }

    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<T, ChainError> {
        let result = self.unchecked(method, params).await?;
        self.check_status(method, &result)?;
        self.rpc.decode(method, result)
    }

    async fn unchecked(&self, method: &'static str, params: Value) -> Result<Value, ChainError> {
        let result = self.rpc.call(method, params).await;
        result.map_err(|error| match error.code() {
            Some(CORE_BUSY) => self.rpc.error(method, Failure::Busy),
            _ => error,
        })
    }

    /// A busy daemon fills all other fields with zeros.
    fn check_status(&self, method: &'static str, result: &Value) -> Result<(), ChainError> {
        let failure = match result["status"].as_str() {
            Some("OK") => return Ok(()),
            Some("BUSY") => Failure::Busy,
            Some(status) => Failure::Status(crate::error::excerpt(status)),
            None => Failure::InvalidResponse("it has no status".to_owned()),
        };
        Err(self.rpc.error(method, failure))
    }
}

impl fmt::Debug for Daemon {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "daemon {}", self.name())
    }
}
