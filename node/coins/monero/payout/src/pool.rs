//! State shared by a node's chain, daemon and wallet adapters.

use std::sync::{Arc, OnceLock};

use raftpool_coin_traits::payout::{DaemonError, WalletError};
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Rule};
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

    /// Returns whether every node lists the outputs of its wallet regardless of the mempool.
    pub(crate) fn do_peers_ignore_mempool(&self) -> Result<bool, WalletError> {
        let has_rule =
            read(&*self.cluster, |state| LedgerView::new(state).has_rule(Rule::PeerOutputs));
        has_rule.map_err(unavailable)
    }

    /// Returns the inputs of the signed payouts that are open, or abandoned but able to execute.
    pub(crate) fn signed_inputs(&self) -> Result<Vec<KeyImage>, WalletError> {
        let payouts = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            let mut payouts = view.open_payouts()?;
            for id in view.executable_abandoned_ids()? {
                payouts.extend(view.stored_payout(id)?);
            }
            Ok(payouts)
        });
        let signed = payouts.map_err(unavailable)?.into_iter().filter(|it| !it.variants.is_empty());
        Ok(signed.flat_map(|payout| payout.inputs).map(KeyImage).collect())
    }

    pub(crate) fn demand(&self) -> Result<Demand, WalletError> {
        read(&*self.cluster, |state| Demand::read(&LedgerView::new(state))).map_err(unavailable)
    }

    /// Returns a lower bound on the fee of a transaction that this wallet builds at the configured
    /// priority.
    pub(crate) async fn estimate_fee_atomic(
        &self,
        link: &WalletLink,
        inputs: usize,
        payees: usize,
    ) -> Result<u64, WalletError> {
        let priority = self.wallet_priority(link)?;
        let fees = self.fees().await?;
        rules::fee_atomic(&fees, priority, rules::weight_min(inputs, payees))
            .ok_or_else(|| unavailable(format!("the daemon has no fee for priority {priority:?}")))
    }

    /// Returns the priority at which this wallet builds `order`.
    pub(crate) async fn order_priority(
        &self,
        link: &WalletLink,
        order: &BuildOrder,
    ) -> Result<Priority, WalletError> {
        let requested = self.wallet_priority(link)?;
        if requested == Priority::Low {
            return Ok(requested);
        }
        Ok(rules::affordable_priority(&self.fees().await?, requested, order))
    }

    /// Returns the priority to assume for this wallet.
    ///
    /// Until the upgrade is finalized, a peer may ignore the priority and use the lowest. With a
    /// higher estimate, all of its transactions would look underpriced and be replaced.
    fn wallet_priority(&self, link: &WalletLink) -> Result<Priority, WalletError> {
        let has_rule =
            read(&*self.cluster, |state| LedgerView::new(state).has_rule(Rule::PeerWallets));
        let is_finalized = has_rule.map_err(unavailable)?;
        Ok(match link {
            WalletLink::Peer(..) if !is_finalized => Priority::Low,
            _ => self.fee_priority,
        })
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
