//! What the chain, the daemons and the wallets of one node share.

use std::sync::{Arc, OnceLock};

use raftpool_coin::payout::{DaemonError, WalletError};
use raftpool_ledger::Cluster;
use raftpool_monero_chain::{Address, DaemonSet, Network, ViewKey};

use crate::OtherNodes;
use crate::errors::daemon_error;
use crate::link::{Call, Link, READ_TIMEOUT, WalletPeers};

pub(crate) struct Pool {
    pub(crate) daemons: DaemonSet,
    pub(crate) has_own_daemon: bool,
    pub(crate) other_nodes: OtherNodes,
    pub(crate) network: Network,
    pub(crate) address: Address,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) wallet: Option<Link>,
    pub(crate) peers: Option<Arc<dyn WalletPeers>>,
    /// Kept in memory only. It is checked against the address, so it may come from any wallet.
    pub(crate) view_key: OnceLock<ViewKey>,
}

impl Pool {
    pub(crate) fn peer_links(&self) -> Vec<Link> {
        let Some(peers) = &self.peers else {
            return Vec::new();
        };
        let members = peers.other_members().into_iter();
        members.map(|id| Link::Peer(id, peers.clone())).collect()
    }

    /// The view key, from this wallet unless it is known already.
    pub(crate) async fn view_key_from(&self, link: &Link) -> Result<&ViewKey, WalletError> {
        if let Some(key) = self.view_key.get() {
            return Ok(key);
        }
        let text: String = link.call(Call::ViewKey).await?;
        let key = ViewKey::parse(&text, &self.address).map_err(|problem| {
            WalletError::other(format!("cannot use the key of {}: {problem}", link.name()))
        })?;
        Ok(self.view_key.get_or_init(|| key))
    }

    /// The view key, from the first wallet that provides it unless it is known already.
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
