//! Presents another node's wallet as a local one.

use std::sync::Arc;
use std::time::Duration;

use prost::Message;
use raftpool_adapter::{PeerRpc, PeerRpcError};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::wallet_request::Call;
use raftpool_proto::node::wallet_response::Reply;
use raftpool_proto::node::{
    NodeRequest, NodeResponse, Nothing, WalletBuild, WalletBuilt, WalletRequest, WalletTransfer,
    WalletTransfers,
};
use raftpool_xelis_chain::{
    Allowance, BoxFuture, BuiltTransaction, ChainError, Hash, Transfer, Wallet, WalletSpend,
};
use raftpool_xelis_payout::PeerWallets;

use super::{failure, wire_transfer};

/// Timeout for calls that the wallet serves from memory.
const READ_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for estimates and builds, which take seconds for 255 payees.
const BUILD_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns a function that lists the wallets of the current other members.
pub(crate) fn peer_wallets(peers: Arc<dyn PeerRpc>) -> PeerWallets {
    Arc::new(move || {
        let wallet = |node_id| -> Arc<dyn Wallet> {
            let peers = peers.clone();
            Arc::new(PeerWallet { node_id, peers })
        };
        peers.other_members().into_iter().map(wallet).collect()
    })
}

struct PeerWallet {
    node_id: u64,
    peers: Arc<dyn PeerRpc>,
}

impl PeerWallet {
    /// `read` returns `None` for a response of the wrong kind.
    fn call<T: 'static>(
        &self,
        method: &'static str,
        call: Call,
        read: fn(Reply) -> Option<T>,
    ) -> BoxFuture<'_, Result<T, ChainError>> {
        let timeout = match call {
            Call::Build(_) | Call::Probe(_) | Call::EstimateFee(_) => BUILD_TIMEOUT,
            _ => READ_TIMEOUT,
        };
        let request =
            NodeRequest { request: Some(Request::Wallet(WalletRequest { call: Some(call) })) };
        Box::pin(async move {
            let request = request.encode_to_vec().into();
            let response = self.peers.request(self.node_id, request, timeout).await;
            let response = response.map_err(|error| self.rpc_error(method, error))?;
            let reply = match NodeResponse::decode(response).map(|decoded| decoded.response) {
                Ok(Some(Response::Wallet(response))) => response.reply,
                _ => None,
            };
            if let Some(Reply::Rejected(rejection)) = reply {
                return Err(failure::decode(self.name(), method, rejection));
            }
            let unreadable = || self.failed(method, "cannot decode the response");
            reply.and_then(read).ok_or_else(unreadable)
        })
    }

    /// Maps a missing response to a lost connection, because a hung wallet can outlast the request
    /// to its node.
    fn rpc_error(&self, method: &'static str, error: PeerRpcError) -> ChainError {
        match error {
            PeerRpcError::NoResponse(problem) => {
                ChainError::ConnectionLost { endpoint: self.name(), method, source: problem.into() }
            }
            error => self.failed(method, &error.to_string()),
        }
    }

    fn failed(&self, method: &'static str, problem: &str) -> ChainError {
        ChainError::OtherNode {
            endpoint: self.name(),
            method,
            problem: problem.to_owned(),
            // A wallet call has no effect until its result is in the ledger.
            is_ambiguous: false,
        }
    }

    fn local_only_error<T: Send + 'static>(
        &self,
        method: &'static str,
    ) -> BoxFuture<'_, Result<T, ChainError>> {
        let error = self.failed(method, "only the wallet's own node can make this request");
        Box::pin(std::future::ready(Err(error)))
    }
}

impl Wallet for PeerWallet {
    fn name(&self) -> String {
        format!("the wallet of node {}", self.node_id)
    }

    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>> {
        self.call("get_address", Call::Address(Nothing {}), |reply| match reply {
            Reply::Address(address) => Some(address),
            _ => None,
        })
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>> {
        self.call("is_online", Call::IsOnline(Nothing {}), |reply| match reply {
            Reply::IsOnline(is_online) => Some(is_online),
            _ => None,
        })
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        self.local_only_error("set_online_mode")
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("get_topoheight", Call::Topoheight(Nothing {}), number)
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("get_balance", Call::Balance(Nothing {}), number)
    }

    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("get_nonce", Call::Nonce(Nothing {}), number)
    }

    fn rescan(&self, from_topoheight: u64) -> BoxFuture<'_, Result<(), ChainError>> {
        self.call("rescan", Call::Rescan(from_topoheight), |reply| {
            matches!(reply, Reply::Done(_)).then_some(())
        })
    }

    fn spends(&self, _: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>> {
        self.local_only_error("list_transactions")
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>> {
        let transfers = write_transfers(transfers);
        let call = Call::EstimateFee(WalletTransfers { transfers });
        self.call("estimate_fees", call, number)
    }

    fn allowance(&self) -> BoxFuture<'_, Result<Option<Allowance>, ChainError>> {
        let call = Call::EstimateFee(WalletTransfers::default());
        let response = self.call("list_transactions", call, |_| Some(()));
        Box::pin(async move {
            match response.await {
                Err(ChainError::DailyLimit { allowance, .. }) => Ok(Some(allowance)),
                Ok(()) => Ok(None),
                Err(error) => Err(error),
            }
        })
    }

    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        let call = Call::ClearTransactionCache(Nothing {});
        self.call("clear_tx_cache", call, |reply| matches!(reply, Reply::Done(_)).then_some(()))
    }

    fn probe<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), ChainError>> {
        let call =
            Call::Probe(WalletBuild { transfers: write_transfers(transfers), nonce, fee_atomic });
        self.call("build_transaction", call, |reply| matches!(reply, Reply::Done(_)).then_some(()))
    }

    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>> {
        let call =
            Call::Build(WalletBuild { transfers: write_transfers(transfers), nonce, fee_atomic });
        self.call("build_transaction", call, |reply| match reply {
            Reply::Built(built) => read_built(built),
            _ => None,
        })
    }
}

fn number(reply: Reply) -> Option<u64> {
    match reply {
        Reply::Number(number) => Some(number),
        _ => None,
    }
}

fn write_transfers(transfers: &[Transfer]) -> Vec<WalletTransfer> {
    let one = |each: &Transfer| wire_transfer(each.destination.as_str(), each.amount_atomic);
    transfers.iter().map(one).collect()
}

fn read_built(built: WalletBuilt) -> Option<BuiltTransaction> {
    let transfers = built.transfers.into_iter();
    Some(BuiltTransaction {
        hash: Hash(built.hash[..].try_into().ok()?),
        bytes: built.tx.to_vec(),
        source: built.source,
        nonce: built.nonce,
        fee_atomic: built.fee_atomic,
        transfers: transfers.map(|each| (each.address, each.amount_atomic)).collect(),
        reference_topoheight: built.reference_topoheight,
    })
}
