//! State shared by a node's chain, daemon and wallet adapters.

use std::sync::{Arc, OnceLock};

use raftpool_coin_traits::payout::{DaemonError, WalletError};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_monero_chain::daemon::{FeeEstimate, KeyImageStatus};
use raftpool_monero_chain::wallet::Priority;
use raftpool_monero_chain::{Address, ChainError, Daemon, DaemonSet, KeyImage, Network, ViewKey};

use crate::OtherNodes;
use crate::demand::Demand;
use crate::errors::{daemon_error, unavailable};
use crate::key_images::KeyImageCache;
use crate::link::{BuildOrder, Call, READ_TIMEOUT, WalletLink, WalletPeers};
use crate::rules;

pub(crate) struct Pool {
    pub(crate) daemons: DaemonSet,
    pub(crate) has_own_daemon: bool,
    pub(crate) other_nodes: OtherNodes,
    pub(crate) network: Network,
    pub(crate) address: Address,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) wallet: Option<WalletLink>,
    pub(crate) peers: Option<Arc<dyn WalletPeers>>,
    /// Kept in memory only. It is checked against the address, so it may come from any wallet.
    pub(crate) view_key: OnceLock<ViewKey>,
    pub(crate) fee_priority: Priority,
    pub(crate) key_images: Arc<KeyImageCache>,
}

impl Pool {
    pub(crate) fn peer_links(&self) -> Vec<WalletLink> {
        let Some(peers) = &self.peers else {
            return Vec::new();
        };
        let members = peers.other_members().into_iter();
        members.map(|id| WalletLink::Peer(id, peers.clone())).collect()
    }

    /// Returns the status of each key image. Mempool state may be as old as the newest block.
    pub(crate) async fn key_image_statuses(
        &self,
        requested: &[KeyImage],
    ) -> Result<Vec<KeyImageStatus>, ChainError> {
        let cache = &self.key_images;
        cache.statuses(&self.daemons, Some(&*self.cluster), requested).await
    }

    pub(crate) fn demand(&self) -> Result<Demand, WalletError> {
        read(&*self.cluster, |state| Demand::read(&LedgerView::new(state))).map_err(unavailable)
    }

    /// Returns a lower bound on the fee of a transaction that is built at the configured
    /// priority.
    pub(crate) async fn estimate_fee_atomic(
        &self,
        inputs: usize,
        payees: usize,
    ) -> Result<u64, WalletError> {
        let priority = self.fee_priority;
        let fees = self.fees().await?;
        rules::fee_atomic(&fees, priority, rules::weight_min(inputs, payees))
            .ok_or_else(|| unavailable(format!("the daemon has no fee for priority {priority:?}")))
    }

    /// Returns the priority at which `order` is built.
    pub(crate) async fn order_priority(&self, order: &BuildOrder) -> Result<Priority, WalletError> {
        let requested = self.fee_priority;
        if requested == Priority::Low {
            return Ok(requested);
        }
        Ok(rules::affordable_priority(&self.fees().await?, requested, order))
    }

    async fn fees(&self) -> Result<FeeEstimate, WalletError> {
        let query = |daemon: Daemon| async move { daemon.fee_estimate().await };
        self.daemons.query(query).await.map_err(unavailable)
    }

    /// Returns the view key, fetching it from this wallet if it is not cached.
    pub(crate) async fn view_key_from(&self, link: &WalletLink) -> Result<&ViewKey, WalletError> {
        if let Some(key) = self.view_key.get() {
            return Ok(key);
        }
        let text: String = link.call(Call::ViewKey).await?;
        let key = ViewKey::parse(&text, &self.address).map_err(|problem| {
            WalletError::other(format!("cannot use the key of {}: {problem}", link.name()))
        })?;
        Ok(self.view_key.get_or_init(|| key))
    }

    /// Returns the view key, fetching it from the first wallet that provides it if it is not
    /// cached.
    pub(crate) async fn any_view_key(&self) -> Result<&ViewKey, DaemonError> {
        if let Some(key) = self.view_key.get() {
            return Ok(key);
        }
        let mut links = Vec::from_iter(self.wallet.clone());
        links.extend(self.peer_links());
        let mut problem = None;
        for link in links {
            let message = match tokio::time::timeout(READ_TIMEOUT, self.view_key_from(&link)).await
            {
                Ok(Ok(key)) => return Ok(key),
                Ok(Err(error)) => error.message,
                Err(_) => format!("{} timed out", link.name()),
            };
            problem.get_or_insert(message);
        }
        Err(daemon_error(format!(
            "cannot tell which blocks pay the pool until a wallet provides the view key: {}",
            problem.as_deref().unwrap_or("no wallet is configured")
        )))
    }
}
