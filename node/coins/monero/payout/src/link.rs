//! Wallet calls and their routing to the local wallet or a peer's. Calls between nodes are encoded
//! as JSON.

use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::payout::{Allowance, WalletError, WalletErrorKind};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::wallet::{Payee, Priority};
use raftpool_monero_chain::{Address, Hash, KeyImage, Network};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::LocalWallet;
use crate::demand::Demand;
use crate::errors::unavailable;

/// Timeout for calls that do not build a transaction.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for calls that build a transaction.
const BUILD_TIMEOUT: Duration = Duration::from_secs(120);

/// The transport to the [`WalletServer`](crate::WalletServer) of each other node.
pub trait WalletPeers: Send + Sync + 'static {
    /// Returns the IDs of all other current members.
    fn other_members(&self) -> Vec<u64>;

    /// Sends a request and waits up to `timeout` for the response.
    fn request(
        &self,
        node_id: u64,
        request: Vec<u8>,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Vec<u8>, String>>;
}

/// A wallet call. Each variant documents its result type.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Call {
    /// Returns `String`.
    Address,
    /// Returns `String`.
    ViewKey,
    /// Returns `bool`: whether the wallet could scan its daemon's new blocks.
    Refresh,
    /// Returns `()`. Like `Refresh`, but a failure returns the wallet's own error. Not sent to
    /// peers.
    Reconnect,
    /// Returns `u64`.
    Height,
    /// Returns `Vec<Output>`: the outputs that no block has spent, including locked and frozen ones.
    Outputs,
    /// Returns `Vec<Transfer>`: the outgoing transfers from this height on.
    Spends(u64),
    /// Returns `Vec<Transfer>`: all transfers in the block at this height.
    Transfers(u64),
    /// Returns `Option<Allowance>`, for a payout with a new anchor or with this one.
    Allowance(Option<KeyImage>),
    /// Returns `()`, and has no effect. A leader of 0.11.0 sends it before each build and audit.
    Thaw,
    /// Returns [`BuiltTransaction`].
    Build(BuildOrder),
    /// Returns `()`. Builds an order that is not in the ledger and discards the transaction.
    Probe(BuildOrder),
}

/// The fields of a payout that are needed for signing, plus the fee priority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BuildOrder {
    pub(crate) payout_id: u64,
    pub(crate) transfers: Vec<(String, u64)>,
    /// The first is the anchor.
    pub(crate) inputs: Vec<KeyImage>,
    pub(crate) fee_budget_atomic: u64,
    /// Chosen by the leader.
    pub(crate) priority: Priority,
    /// Read from the ledger of the node that has the wallet, which does not trust the leader.
    #[serde(skip)]
    pub(crate) demand: Demand,
}

impl BuildOrder {
    pub(crate) fn from_payout(payout: &Payout, priority: Priority) -> Self {
        let payees = payout.payees.iter();
        Self {
            payout_id: payout.id,
            transfers: payees.map(|payee| (payee.address.clone(), payee.transfer_atomic)).collect(),
            inputs: payout.inputs.iter().copied().map(KeyImage).collect(),
            fee_budget_atomic: payout.fee_budget_atomic(),
            priority,
            demand: Demand::default(),
        }
    }

    pub(crate) fn payees(&self, network: Network) -> Result<Vec<Payee>, WalletError> {
        let payee = |(text, amount_atomic): &(String, u64)| match Address::parse(text, network) {
            Ok(address) => Ok(Payee { address, amount_atomic: *amount_atomic }),
            Err(error) => Err(WalletError {
                kind: WalletErrorKind::Payee,
                message: format!("{text}: {error}"),
            }),
        };
        self.transfers.iter().map(payee).collect()
    }
}

/// A signed transaction that has not been verified. `blob` and `key` are hex-encoded.
#[derive(Serialize, Deserialize)]
pub(crate) struct BuiltTransaction {
    pub(crate) id: Hash,
    pub(crate) blob: String,
    pub(crate) key: String,
    pub(crate) height: u64,
}

/// The result of a call to a peer's wallet.
#[derive(Serialize, Deserialize)]
pub(crate) enum Response {
    Done(Value),
    Failed {
        #[serde(with = "Kind")]
        kind: WalletErrorKind,
        message: String,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "WalletErrorKind")]
enum Kind {
    Payee,
    TooSlow,
    /// Never reported by Monero's wallet.
    ShortOfFunds,
    DailyLimit(Allowance),
    /// Never reported by Monero's wallet.
    HistoryGap(u64),
    Unreachable,
    Denied(u16),
    Other,
}

/// A handle to the local wallet or a peer's.
#[derive(Clone)]
pub(crate) enum WalletLink {
    Local(LocalWallet),
    Peer(u64, Arc<dyn WalletPeers>),
}

impl WalletLink {
    pub(crate) fn name(&self) -> String {
        match self {
            Self::Local(wallet) => wallet.name(),
            Self::Peer(node_id, _) => format!("the wallet of node {node_id}"),
        }
    }

    pub(crate) async fn call<T: DeserializeOwned>(&self, call: Call) -> Result<T, WalletError> {
        let result = match self {
            Self::Local(wallet) => wallet.execute(call).await?,
            Self::Peer(node_id, peers) => {
                // A wallet that hangs on a payee can outlast the timeout of the peer request.
                let (timeout, kind) = match call {
                    Call::Build(_) | Call::Probe(_) => (BUILD_TIMEOUT, WalletErrorKind::TooSlow),
                    _ => (READ_TIMEOUT, WalletErrorKind::Unreachable),
                };
                let request = serde_json::to_vec(&call).map_err(unavailable)?;
                let response = peers.request(*node_id, request, timeout).await;
                let response = response.map_err(|error| WalletError {
                    kind,
                    message: format!("{}: {error}", self.name()),
                })?;
                match serde_json::from_slice(&response).map_err(|_| self.undecodable())? {
                    Response::Done(result) => result,
                    Response::Failed { kind, message } => {
                        let message = format!("{}: {message}", self.name());
                        return Err(WalletError { kind, message });
                    }
                }
            }
        };
        serde_json::from_value(result).map_err(|_| self.undecodable())
    }

    /// Omits the decoder's message, which could quote a key.
    fn undecodable(&self) -> WalletError {
        WalletError::other(format!("cannot decode the response of {}", self.name()))
    }
}
