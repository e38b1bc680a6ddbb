//! The client for one `monerod`.

mod blocks;
mod transactions;

use std::collections::BTreeMap;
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

/// The methods and paths that are called on a borrowed [`Daemon`], other than `FLUSH_TXPOOL`.
const CALLS: &[&str] = &[
    "get_info",
    "get_connections",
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

/// A `monerod` RPC client. Clones share the transport.
///
/// Every call fails with a [`ChainError`] unless the response is complete, is the daemon's own, and
/// has the `status` `OK`.
#[derive(Clone)]
pub struct Daemon {
    rpc: Rpc,
}

/// A daemon's status and view of the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Info {
    pub network: Network,
    /// The height of the newest block. The daemon's own `height` is one more.
    pub tip_height: u64,
    /// The ID of the newest block.
    pub tip_hash: Hash,
    /// The difficulty of the next block.
    pub difficulty: Difficulty,
    /// Whether the daemon considers itself fully synchronized.
    pub is_synchronized: bool,
    /// Whether the daemon is downloading blocks. Once `is_synchronized` is true, it stays true
    /// however far the daemon falls behind.
    pub is_downloading: bool,
    /// The number of peers. `None` with `--restricted-rpc`, which hides it.
    pub peers: Option<u64>,
    /// The daemon's version. Empty with `--restricted-rpc`.
    pub version: String,
}

/// The fields of `get_info` that other nodes get: the two that are checked in every response, and
/// those of [`RawInfo`] in any release.
const LENT_INFO_FIELDS: &[&str] = &[
    "status",
    "untrusted",
    "nettype",
    "height",
    "top_block_hash",
    "wide_difficulty",
    "synchronized",
    "busy_syncing",
    "incoming_connections_count",
    "outgoing_connections_count",
    "restricted",
    "version",
];

#[derive(Deserialize)]
struct RawInfo {
    nettype: String,
    height: std::num::NonZeroU64,
    top_block_hash: Hash,
    wide_difficulty: Difficulty,
    synchronized: bool,
    #[serde(default)]
    busy_syncing: bool,
    incoming_connections_count: u64,
    outgoing_connections_count: u64,
    #[serde(default)]
    restricted: bool,
    #[serde(default)]
    version: String,
}

#[derive(Deserialize)]
struct RawHeight {
    height: std::num::NonZeroU64,
    hash: Hash,
}

/// The daemon omits an empty list, here and in [`RawVersion`].
#[derive(Deserialize)]
struct RawConnections {
    #[serde(default)]
    connections: Vec<RawConnection>,
}

#[derive(Deserialize)]
struct RawConnection {
    /// The length of the peer's chain, or 0 before the handshake.
    height: u64,
}

#[derive(Deserialize)]
struct RawVersion {
    #[serde(default)]
    hard_forks: Vec<RawFork>,
}

#[derive(Deserialize)]
struct RawFork {
    hf_version: u8,
    height: u64,
}

impl Daemon {
    pub fn new(transport: Arc<dyn Transport>) -> Self {
        let role = "daemon";
        Self { rpc: Rpc { role, transport } }
    }

    /// Returns the transport's name.
    pub fn name(&self) -> &str {
        self.rpc.transport.name()
    }

    /// Returns the ID of the node that lends this daemon, or `None` if it is this node's own.
    pub(crate) fn lender(&self) -> Option<u64> {
        self.rpc.transport.lender()
    }

    /// Returns the daemon's status. Also succeeds while the daemon is not synchronized, unless it uses
    /// a bootstrap node.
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
            is_downloading: raw.busy_syncing,
            peers: (!raw.restricted).then_some(incoming.saturating_add(outgoing)),
            version: crate::error::excerpt(&raw.version),
        })
    }

    /// Returns the height and ID of the newest block, at a fraction of the cost of [`Self::info`]. Not
    /// available on a borrowed daemon.
    pub(crate) async fn probe_tip(&self) -> Result<(u64, Hash), ChainError> {
        let raw: RawHeight = self.call("/get_height", json!({})).await?;
        Ok((raw.height.get() - 1, raw.hash))
    }

    /// Returns the median of the tips that the daemon's peers claim, because a single peer may claim
    /// anything, or `None` without peers. Fails with `--restricted-rpc`.
    pub async fn peers_tip_height(&self) -> Result<Option<u64>, ChainError> {
        let raw: RawConnections = self.call("get_connections", json!({})).await?;
        let tips = raw.connections.iter().filter_map(|peer| peer.height.checked_sub(1));
        let mut tips = Vec::from_iter(tips);
        tips.sort_unstable();
        Ok(tips.get(tips.len() / 2).copied())
    }

    /// Returns the first height of each block version, including scheduled ones. Empty for a daemon
    /// that does not report them, such as 0.18.0.0.
    pub async fn hard_forks(&self) -> Result<BTreeMap<u8, u64>, ChainError> {
        let raw: RawVersion = self.call("get_version", json!({})).await?;
        Ok(raw.hard_forks.iter().map(|fork| (fork.hf_version, fork.height)).collect())
    }

    /// Forwards a request from another node's [`Daemon`]. Calls that this client never makes, such
    /// as `/stop_daemon`, are rejected without being sent.
    pub async fn forward(&self, path: &str, body: &[u8]) -> Result<Bytes, TransportError> {
        let request: Value = serde_json::from_slice(body).unwrap_or_default();
        let call = match path {
            JSON_RPC_PATH => request["method"].as_str().filter(|name| !name.starts_with('/')),
            _ => Some(path).filter(|path| path.starts_with('/')),
        };
        let is_allowed = |call: &str| match call {
            // Without an ID, the call would empty the whole mempool.
            FLUSH_TXPOOL => <[Hash; 1]>::deserialize(&request["params"]["txids"]).is_ok(),
            _ => CALLS.contains(&call),
        };
        if !request.is_object() || !call.is_some_and(is_allowed) {
            return Err(TransportError::NotSent("the call is not allowed".to_owned()));
        }
        // Re-encode the body, so that the daemon cannot interpret a duplicate key differently.
        let body = request.to_string().into();
        let response = self.rpc.transport.post(path, body).await?;
        Ok(match call {
            Some("get_info") => trim_info(&response).unwrap_or(response),
            _ => response,
        })
    }

    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<T, ChainError> {
        let result = self.call_unchecked(method, params).await?;
        self.check_status(method, &result)?;
        self.rpc.decode(method, result)
    }

    async fn call_unchecked(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<Value, ChainError> {
        let result = self.rpc.call(method, params).await.map_err(|error| match error.code() {
            Some(CORE_BUSY) => self.rpc.error(method, Failure::Busy),
            _ => error,
        })?;
        // A daemon can turn to its bootstrap node between two polls, so every response is checked.
        if result["untrusted"] == true {
            return Err(self.rpc.error(method, Failure::Bootstrapping));
        }
        Ok(result)
    }

    /// Checks the `status` field. A busy daemon fills all other fields with zeros.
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

/// Removes the unused fields, which would be much of an idle cluster's traffic. Returns `None` if the
/// response has no result.
fn trim_info(response: &[u8]) -> Option<Bytes> {
    let mut response: Value = serde_json::from_slice(response).ok()?;
    let result = response.get_mut("result")?.as_object_mut()?;
    result.retain(|name, _| LENT_INFO_FIELDS.contains(&name.as_str()));
    Some(response.to_string().into())
}
