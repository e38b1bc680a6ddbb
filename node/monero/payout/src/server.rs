//! Lends this node's wallet to the other nodes.
//!
//! It signs only an open payout of its own ledger, and only for the leader, so a node cannot spend
//! anything through it that the ledger has not recorded. The transaction of a probe never leaves this node.

use std::sync::Arc;

use raftpool_coin::payout::WalletError;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use tokio::sync::Semaphore;

use crate::LocalWallet;
use crate::link::{Call, Order, Response};

/// Requests that the wallet works on at once.
const REQUESTS_MAX: usize = 8;

/// Responds to other nodes from this node's wallet.
pub struct WalletServer {
    wallet: LocalWallet,
    cluster: Arc<dyn Cluster>,
    permits: Semaphore,
}

impl WalletServer {
    /// `cluster` is the coin's ledger.
    pub fn new(wallet: LocalWallet, cluster: Arc<dyn Cluster>) -> Self {
        Self { wallet, cluster, permits: Semaphore::new(REQUESTS_MAX) }
    }

    /// Handles a request that `from_node`, an authenticated member, sent through its
    /// [`WalletPeers`](crate::WalletPeers).
    ///
    /// # Errors
    /// When the request is not allowed. A failure of the wallet is part of the response.
    pub async fn respond(&self, from_node: u64, request: &[u8]) -> Result<Vec<u8>, String> {
        let call: Call =
            serde_json::from_slice(request).map_err(|_| "cannot decode the request")?;
        let _permit = self.permits.try_acquire().map_err(|_| "the wallet is busy")?;
        let is_reserved = matches!(call, Call::Build(_) | Call::Probe(_) | Call::Thaw);
        if is_reserved && self.cluster.leadership().leader_id != Some(from_node) {
            return Err(format!("node {from_node} is not the leader"));
        }
        if let Call::Build(order) = &call {
            self.check_recorded(order).await?;
            let payout_id = order.payout_id;
            tracing::info!(from_node, payout_id, "signing a payout for the leader");
        }
        let response = match self.wallet.execute(call).await {
            Ok(result) => Response::Done(result),
            Err(WalletError { kind, message }) => Response::Failed { kind, message },
        };
        serde_json::to_vec(&response).map_err(|error| error.to_string())
    }

    async fn check_recorded(&self, order: &Order) -> Result<(), String> {
        let caught_up = self.cluster.linearize().await;
        caught_up.map_err(|error| error.to_string())?;
        let found = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            Ok((view.open_payouts()?, view.payouts_paused()?))
        });
        let (open, paused) = found.map_err(|error| error.to_string())?;
        let is_recorded = open
            .iter()
            .any(|payout| Order::of(payout, order.priority) == *order && !payout.awaits_approval());
        if !is_recorded || paused.is_some() {
            return Err(
                "the request does not match an open payout that is ready for signing".into()
            );
        }
        Ok(())
    }
}
