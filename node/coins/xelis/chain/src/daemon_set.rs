//! Presents a list of daemons as a single daemon.
//!
//! Reads go to the first healthy daemon in configured order, so that consecutive reads see the same
//! view of the chain. On failure, the next healthy daemon is tried. Blocks and transactions go to
//! every daemon that is not on another network, healthy or not, because a lagging daemon may still
//! relay them.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::task::JoinSet;

use crate::{
    BoxFuture,
    address::Address,
    broadcast::{self, Recipient},
    daemon::{
        ChainBlock, ChainInfo, ChainReader, Daemon, Execution, MiningDaemon, PayoutDaemon,
        SubmitBlockResponse, SubmitTransactionResponse, SyncStatus, Template,
    },
    error::ChainError,
    hash::Hash,
    header::BlockHeader,
    network::Network,
};

mod health;
mod peers;
mod tip;

use health::HealthTracker;
pub use health::{DaemonHealth, HealthSettings};
pub use peers::PeersNeeded;
pub use tip::{STALL_TIMEOUT, TIP_AGE_MAX};

/// Number of templates whose source is remembered, far more than are mined on at once.
const SOURCES_MAX: usize = 64;
/// Maximum time for which the other daemons wait for the first one, which is the most likely to
/// know the data that a submission depends on.
const HEAD_START: Duration = Duration::from_millis(100);

/// A list of daemons with health checks and failover. Implements [`Daemon`].
///
/// Reads go to the first healthy daemon in configured order, and blocks and transactions to all of
/// them. One task per daemon checks its network, height and sync status. A daemon on another
/// network is never used.
pub struct DaemonSet {
    daemons: Vec<Arc<dyn Daemon>>,
    board: Arc<HealthTracker>,
    /// The daemon that provided each template, by work hash. That daemon is sure to know the
    /// template's transactions.
    sources: Mutex<VecDeque<(Hash, usize)>>,
    /// Aborts the health tasks when the set is dropped.
    _health_tasks: JoinSet<()>,
}

impl DaemonSet {
    /// Creates the set and starts its health tasks, which end when the last handle is dropped.
    ///
    /// Calls wait until every daemon has been checked once. If the list is empty, every call fails
    /// with [`ChainError::NoHealthyDaemon`].
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn start(daemons: Vec<Arc<dyn Daemon>>, network: Network) -> Arc<Self> {
        Self::start_with(daemons, network, HealthSettings::on(network))
    }

    /// Like [`DaemonSet::start`], but with custom health settings.
    pub fn start_with(
        daemons: Vec<Arc<dyn Daemon>>,
        network: Network,
        settings: HealthSettings,
    ) -> Arc<Self> {
        let names = daemons.iter().map(|daemon| daemon.name()).collect();
        let board = Arc::new(HealthTracker::new(names, settings.behind_max));
        let mut health_tasks = JoinSet::new();
        for (index, daemon) in daemons.iter().enumerate() {
            let watch = health::watch(board.clone(), index, daemon.clone(), network, settings);
            health_tasks.spawn(watch);
        }
        let sources = Mutex::new(VecDeque::with_capacity(SOURCES_MAX));
        Arc::new(Self { daemons, board, sources, _health_tasks: health_tasks })
    }

    /// Returns the last observed health of each daemon, in configured order.
    pub fn health(&self) -> Vec<DaemonHealth> {
        self.board.health()
    }

    /// Returns the age of the newest block while the daemons are used only because the whole network
    /// has stalled.
    pub fn stalled_for(&self) -> Option<Duration> {
        self.board.stalled_for()
    }

    /// Replaces the tips of the other nodes, one for each node. From its next check, a daemon that
    /// two of them contradict is unhealthy.
    pub fn set_other_tips(&self, tips: Vec<ChainInfo>) {
        *self.board.other_tips.lock() = tips;
    }

    /// Returns the currently healthy daemons in configured order, for decisions that need
    /// confirmation from several daemons.
    pub fn healthy_daemons(&self) -> Vec<Arc<dyn Daemon>> {
        self.board.healthy().into_iter().map(|index| self.daemons[index].clone()).collect()
    }

    /// Tries the healthy daemons in order, and returns the first successful response with that
    /// daemon's index.
    async fn read<'a, T>(
        &'a self,
        request: impl Fn(&'a dyn Daemon) -> BoxFuture<'a, Result<T, ChainError>>,
    ) -> Result<(usize, T), ChainError> {
        self.board.wait_until_checked().await;
        let mut first_error = None;
        for index in self.board.healthy() {
            match request(self.daemons[index].as_ref()).await {
                Ok(response) => return Ok((index, response)),
                Err(error) => {
                    self.board.note_failure(index, &error);
                    first_error.get_or_insert(error);
                }
            }
        }
        Err(first_error.unwrap_or_else(|| self.board.no_healthy_daemon()))
    }

    async fn read_template(&self, pool: &Address) -> Result<Template, ChainError> {
        let (index, template) = self.read(|daemon| daemon.template(pool)).await?;
        let mut sources = self.sources.lock();
        if !sources.iter().any(|(work_hash, _)| *work_hash == template.work_hash) {
            if sources.len() == SOURCES_MAX {
                sources.pop_front();
            }
            sources.push_back((template.work_hash, index));
        }
        Ok(template)
    }

    /// Returns the indexes of the daemons that may receive a block or transaction, the preferred
    /// one first.
    fn sending_order(&self, source: Option<usize>) -> Vec<usize> {
        let first = source.or(self.board.healthy().first().copied());
        let mut order = self.board.on_same_network();
        order.sort_by_key(|index| Some(*index) != first);
        order
    }

    fn as_recipients(&self, indexes: &[usize]) -> Vec<Recipient> {
        let healthy = self.board.healthy();
        let recipient = |index: &usize| Recipient {
            daemon: self.daemons[*index].clone(),
            is_trusted: healthy.contains(index),
        };
        indexes.iter().map(recipient).collect()
    }

    async fn send_block(&self, header: &BlockHeader) -> Result<SubmitBlockResponse, ChainError> {
        let work_hash = header.work_hash();
        let source = self
            .sources
            .lock()
            .iter()
            .find(|(known, _)| *known == work_hash)
            .map(|(_, index)| *index);
        let order = self.sending_order(source);
        let note =
            |position: usize, error: &ChainError| self.board.note_failure(order[position], error);
        broadcast::block(self.as_recipients(&order), HEAD_START, header, note)
            .await
            .unwrap_or_else(|| Err(self.board.no_healthy_daemon()))
    }

    async fn send_transaction(&self, tx: &[u8]) -> Result<SubmitTransactionResponse, ChainError> {
        self.board.wait_until_checked().await;
        let order = self.sending_order(None);
        let note =
            |position: usize, error: &ChainError| self.board.note_failure(order[position], error);
        broadcast::transaction(self.as_recipients(&order), HEAD_START, tx, note)
            .await
            .unwrap_or_else(|| Err(self.board.no_healthy_daemon()))
    }
}

impl ChainReader for DaemonSet {
    fn name(&self) -> String {
        let names: Vec<String> = self.daemons.iter().map(|daemon| daemon.name()).collect();
        names.join(", ")
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        Box::pin(async { Ok(self.read(|daemon| daemon.info()).await?.1) })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        Box::pin(async { Ok(self.read(|daemon| daemon.sync_status()).await?.1) })
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        Box::pin(async move { Ok(self.read(|daemon| daemon.block(hash)).await?.1) })
    }
}

impl MiningDaemon for DaemonSet {
    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        Box::pin(self.read_template(pool))
    }

    /// Returns `Accepted` if any daemon accepted. Otherwise an unknown outcome takes precedence
    /// over a rejection.
    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        Box::pin(self.send_block(header))
    }
}

impl PayoutDaemon for DaemonSet {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        Box::pin(async move {
            let read = self.read(|daemon| daemon.ordered_blocks(first_topoheight, last_topoheight));
            Ok(read.await?.1)
        })
    }

    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(async move { Ok(self.read(|daemon| daemon.nonce(account)).await?.1) })
    }

    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(async move { Ok(self.read(|daemon| daemon.stable_nonce(account)).await?.1) })
    }

    /// Returns the response of the healthy daemons. If they differ, the one that gives the most
    /// reason to keep waiting wins.
    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        Box::pin(self.send_transaction(tx))
    }

    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        Box::pin(async move { Ok(self.read(|daemon| daemon.execution(tx)).await?.1) })
    }

    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        Box::pin(async move { Ok(self.read(|daemon| daemon.is_pending(tx)).await?.1) })
    }

    fn healthy_members(&self) -> Vec<Arc<dyn PayoutDaemon>> {
        let healthy = self.healthy_daemons().into_iter();
        healthy.map(|daemon| daemon as _).collect()
    }

    fn unhealthy_members(&self) -> Vec<(String, String)> {
        let all = self.health().into_iter();
        all.filter_map(|daemon| Some((daemon.name, daemon.problem?))).collect()
    }
}

#[cfg(test)]
mod tests;
