//! Exposes this node's wallet to the other nodes.
//!
//! The server signs only open payouts in its own ledger, and only for the leader, so a peer cannot
//! spend anything that the ledger has not recorded. A probe's transaction never leaves this node.

use std::sync::Arc;

use raftpool_coin_traits::payout::WalletError;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use tokio::sync::Semaphore;

use crate::LocalWallet;
use crate::demand::Demand;
use crate::link::{BuildOrder, Call, Response};

/// Maximum number of concurrent wallet requests.
const REQUESTS_MAX: usize = 8;

/// Serves wallet requests from other nodes.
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
    ///
    /// Fails if the request is rejected. Wallet failures are encoded in the response instead.
    pub async fn respond(&self, from_node: u64, request: &[u8]) -> Result<Vec<u8>, String> {
        let mut call: Call =
            serde_json::from_slice(request).map_err(|_| "cannot decode the request")?;
        let _permit = self.permits.try_acquire().map_err(|_| "the wallet is busy")?;
        let is_leader_only = matches!(call, Call::Build(_) | Call::Probe(_));
        if is_leader_only && self.cluster.leadership().leader_id != Some(from_node) {
            return Err(format!("node {from_node} is not the leader"));
        }
        if let Call::Build(order) = &mut call {
            self.check_recorded(order).await?;
            let demand = read(&*self.cluster, |state| Demand::read(&LedgerView::new(state)));
            order.demand = demand.map_err(|error| error.to_string())?;
            let payout_id = order.payout_id;
            tracing::info!(from_node, payout_id, "signing a payout for the leader");
        }
        let response = match self.wallet.execute(call).await {
            Ok(result) => Response::Done(result),
            Err(WalletError { kind, message }) => Response::Failed { kind, message },
        };
        serde_json::to_vec(&response).map_err(|error| error.to_string())
    }

    async fn check_recorded(&self, order: &BuildOrder) -> Result<(), String> {
        let caught_up = self.cluster.linearize().await;
        caught_up.map_err(|error| error.to_string())?;
        let found = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            Ok((view.open_payouts()?, view.payouts_paused()?))
        });
        let (open, paused) = found.map_err(|error| error.to_string())?;
        let is_recorded = open.iter().any(|payout| {
            BuildOrder::from_payout(payout, order.priority) == *order && !payout.awaits_approval()
        });
        if !is_recorded || paused.is_some() {
            return Err(
                "the request does not match an open payout that is ready for signing".into()
            );
        }
        Ok(())
    }
}
