//! A simulated daemon: its view of the chain and its RPC methods.

mod accounts;
mod blocks;
mod getwork;
mod mining;
mod server;
mod status;
mod subscriptions;
mod transactions;

use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use parking_lot::Mutex;
use raftpool_xelis_chain::{BlockHeader, Hash, Network};
use raftpool_xelis_pow::Hasher;
use serde_json::Value;

pub(crate) use server::router;

use crate::{
    chain::{Chain, Proof, Unannounced},
    config::DevnetConfig,
    rpc::{Interface, Params, RpcError, Service},
    view::View,
};

/// One of several daemons that share a chain.
pub(crate) struct Daemon {
    interface: Interface,
    network: Network,
    /// Peer count, or `None` if peer-to-peer is disabled.
    peers: Mutex<Option<u64>>,
    getwork_rate_limit_ms: u64,
    /// The chain shared by all synced daemons.
    shared: Arc<View>,
    /// This daemon's chain: the shared one, or its own while it is partitioned.
    current: Mutex<Arc<View>>,
    /// Must not be locked before the chain.
    unannounced: Mutex<Unannounced>,
    is_running: AtomicBool,
    jobs: Mutex<VecDeque<(Hash, BlockHeader)>>,
    hasher: Arc<Mutex<Hasher>>,
}

impl Daemon {
    pub(crate) fn new(interface: Interface, config: &DevnetConfig, shared: Arc<View>) -> Arc<Self> {
        Arc::new(Self {
            interface,
            network: config.network,
            peers: Mutex::new(config.p2p_peers),
            getwork_rate_limit_ms: config.getwork_rate_limit_ms,
            current: Mutex::new(Arc::clone(&shared)),
            shared,
            unannounced: Mutex::default(),
            is_running: AtomicBool::new(false),
            jobs: Mutex::new(VecDeque::new()),
            hasher: Arc::new(Mutex::new(Hasher::new())),
        })
    }

    /// Returns this daemon's current chain.
    pub(crate) fn view(&self) -> Arc<View> {
        Arc::clone(&self.current.lock())
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_running.load(Ordering::SeqCst)
    }

    pub(crate) fn set_running(&self, is_running: bool) {
        self.is_running.store(is_running, Ordering::SeqCst);
    }

    pub(crate) fn peers(&self) -> Option<u64> {
        *self.peers.lock()
    }

    pub(crate) fn set_peers(&self, count: u64) {
        *self.peers.lock() = Some(count);
    }

    pub(crate) fn is_synced(&self) -> bool {
        Arc::ptr_eq(&self.current.lock(), &self.shared)
    }

    /// Partitions the daemon, giving it a chain of its own.
    pub(crate) fn partition(&self, own: Arc<View>) {
        *self.current.lock() = own;
    }

    /// Returns the daemon to the shared chain, and merges its own blocks and transactions into it.
    pub(crate) fn reconnect(&self) {
        let own = std::mem::replace(&mut *self.current.lock(), Arc::clone(&self.shared));
        if Arc::ptr_eq(&own, &self.shared) {
            return;
        }
        let (headers, transactions) = own.with(|chain| chain.contents());
        let executed = own.with(|chain| chain.executed());
        self.shared.with(|chain| {
            chain.adopt(headers, transactions);
            chain.keep_reverted(executed, &mut self.unannounced.lock());
        });
    }

    /// Drops the transactions that no peer has.
    pub(crate) fn drop_unannounced(&self) {
        *self.unannounced.lock() = Unannounced::default();
    }

    /// Simulates the loss of the mempool on restart. Transactions that peers have are kept, because
    /// a daemon would fetch them again.
    pub(crate) fn lose_mempool(&self) {
        self.drop_unannounced();
        if !self.is_synced() {
            self.view().with(Chain::drop_mempool);
        }
    }

    /// Runs an action on this daemon's chain and mempool.
    pub(crate) fn with_chain<T>(&self, action: impl FnOnce(&mut Chain) -> T) -> T {
        let view = self.view();
        view.with(|chain| chain.with_unannounced(&mut self.unannounced.lock(), action))
    }

    /// Hashes a block on a blocking thread and adds it to the chain.
    async fn submit_header(&self, header: BlockHeader) -> Result<Hash, RpcError> {
        if !self.with_chain(|chain| chain.rules.requires_proof) {
            return Ok(self.with_chain(|chain| chain.add_block(header, Proof::Waived))?);
        }
        let algorithm = self.with_chain(|chain| chain.rules.algorithm);
        let hasher = Arc::clone(&self.hasher);
        let work = header.miner_work().to_bytes();
        let pow_hash = tokio::task::spawn_blocking(move || hasher.lock().hash(algorithm, &work))
            .await
            .map_err(RpcError::internal)?
            // Work that cannot be hashed meets no target.
            .unwrap_or([0xff; 32]);
        Ok(self.with_chain(|chain| chain.add_block(header, Proof::Hash(pow_hash)))?)
    }
}

impl Service for Daemon {
    fn interface(&self) -> &Interface {
        &self.interface
    }

    async fn call(&self, method: &str, params: Params) -> Result<Value, RpcError> {
        if method == "submit_block" {
            return self.submit_block(params).await;
        }
        let groups = [
            Self::call_status,
            Self::call_blocks,
            Self::call_mining,
            Self::call_accounts,
            Self::call_transactions,
        ];
        self.with_chain(|chain| {
            for group in groups {
                if let Some(result) = group(self, chain, method, &params)? {
                    return Ok(result);
                }
            }
            Err(RpcError::method_not_found(method))
        })
    }
}

/// The result of dispatching a call to a group of methods. `None` means that the method is not in
/// the group.
type DispatchResult = Result<Option<Value>, RpcError>;
