//! Presents all daemons of the cluster as one, preferring this node's own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raftpool_adapter::PeerRpc;
use raftpool_xelis_chain::broadcast::{self, Recipient};
use raftpool_xelis_chain::{
    Address, BlockHeader, BoxFuture, ChainBlock, ChainError, ChainInfo, ChainReader, Daemon,
    DaemonSet, Execution, Hash, MiningDaemon, Network, PayoutDaemon, SubmitBlockResponse,
    SubmitTransactionResponse, SyncStatus, Template,
};
use tokio::task::JoinSet;
use tokio::time;

use super::call_kind::CallKind;
use super::remotes::RemoteDaemons;

/// Broadcast without delay, because any node's daemons may be the only well-connected ones.
const NO_HEAD_START: Duration = Duration::ZERO;

/// The node ID that stands for this node.
const THIS_NODE: u64 = 0;

/// This node's daemons, with those of all other members as a fallback.
///
/// On a node without other members, this behaves like its [`DaemonSet`] alone.
pub struct ClusterDaemons {
    local: Arc<DaemonSet>,
    remotes: RemoteDaemons,
    /// The node that provided the latest template.
    template_from: AtomicU64,
    /// Dropping this stops the probe task.
    _probing: JoinSet<()>,
}

impl ClusterDaemons {
    /// Starts probing the daemons of the other members, following membership changes.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn start(local: Arc<DaemonSet>, peers: Arc<dyn PeerRpc>, network: Network) -> Arc<Self> {
        let remotes = RemoteDaemons::new(peers, network);
        let mut probing = JoinSet::new();
        probing.spawn(remotes.clone().probe(local.clone()));
        Arc::new(Self {
            local,
            remotes,
            template_from: AtomicU64::new(THIS_NODE),
            _probing: probing,
        })
    }

    /// Queries this node's daemons and then each other node's in turn. Returns the result with the
    /// ID of the node that provided it.
    ///
    /// Another node's "not found" (`is_known` is false) is returned only if no node has a positive
    /// result. If no node responds, the error is that of this node's daemons.
    async fn read<'a, T>(
        &'a self,
        kind: CallKind,
        is_known: fn(&T) -> bool,
        query: impl Fn(Arc<dyn Daemon>) -> BoxFuture<'a, Result<T, ChainError>>,
    ) -> Result<(u64, T), ChainError> {
        let local_query = query(self.local.clone());
        let remotes = self.remotes.in_order();
        let local = if remotes.is_empty() {
            local_query.await
        } else {
            // Hung local daemons must not block the fallback to other nodes.
            let response = time::timeout(kind.timeout, local_query).await;
            response.unwrap_or_else(|_| Err(kind.timed_out(&*self.local)))
        };
        let problem = match local {
            Ok(response) => return Ok((THIS_NODE, response)),
            Err(problem) => problem,
        };
        let mut unknown = None;
        for node_id in remotes {
            let method = kind.method;
            match query(self.remotes.daemon(node_id)).await {
                Ok(response) if is_known(&response) => {
                    self.remotes.prefer(node_id);
                    return Ok((node_id, response));
                }
                Ok(response) => unknown = unknown.or(Some((node_id, response))),
                Err(error) => {
                    tracing::debug!(
                        node_id, method, %error, "daemon request through another node failed"
                    )
                }
            }
        }
        unknown.ok_or(problem)
    }

    async fn read_template(&self, pool: &Address) -> Result<Template, ChainError> {
        let (from, template) = self
            .read(CallKind::TEMPLATE, always, |daemon| {
                Box::pin(async move { daemon.template(pool).await })
            })
            .await?;
        match (self.template_from.swap(from, Ordering::Relaxed), from) {
            (before, now) if before == now => {}
            (_, THIS_NODE) => {
                tracing::info!("using block templates from a local daemon again")
            }
            (_, node_id) => {
                tracing::warn!(
                    node_id,
                    "using block templates from another node because no local daemon has one"
                );
            }
        }
        Ok(template)
    }

    /// Returns all recipients of a block or transaction broadcast.
    fn recipients(&self, remotes: Vec<u64>) -> Vec<Recipient> {
        let local = Recipient {
            daemon: self.local.clone(),
            is_trusted: !self.local.healthy_daemons().is_empty(),
        };
        let remotes = remotes.into_iter().map(|node_id| Recipient {
            daemon: self.remotes.daemon(node_id),
            is_trusted: self.remotes.is_responsive(node_id),
        });
        std::iter::once(local).chain(remotes).collect()
    }

    async fn send_block(&self, header: &BlockHeader) -> Result<SubmitBlockResponse, ChainError> {
        let remotes = self.remotes.in_order();
        if remotes.is_empty() {
            return self.local.submit_block(header).await;
        }
        broadcast::block(self.recipients(remotes), NO_HEAD_START, header, |_, _| {})
            .await
            .unwrap_or_else(|| Err(no_recipients()))
    }

    async fn send_transaction(&self, tx: &[u8]) -> Result<SubmitTransactionResponse, ChainError> {
        let remotes = self.remotes.in_order();
        if remotes.is_empty() {
            return self.local.submit_transaction(tx).await;
        }
        broadcast::transaction(self.recipients(remotes), NO_HEAD_START, tx, |_, _| {})
            .await
            .unwrap_or_else(|| Err(no_recipients()))
    }
}

fn always<T>(_: &T) -> bool {
    true
}

/// Unreachable in practice, because this node's own daemons are always among the recipients.
fn no_recipients() -> ChainError {
    ChainError::NoHealthyDaemon { problems: Vec::new() }
}

impl ChainReader for ClusterDaemons {
    fn name(&self) -> String {
        self.local.name()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        Box::pin(async {
            let read = self.read(CallKind::INFO, always, |daemon| {
                Box::pin(async move { daemon.info().await })
            });
            Ok(read.await?.1)
        })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        Box::pin(async {
            let read = self.read(CallKind::SYNC_STATUS, always, |daemon| {
                Box::pin(async move { daemon.sync_status().await })
            });
            Ok(read.await?.1)
        })
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        Box::pin(async move {
            let read = self.read(CallKind::BLOCK, Option::is_some, |daemon| {
                Box::pin(async move { daemon.block(hash).await })
            });
            Ok(read.await?.1)
        })
    }
}

impl MiningDaemon for ClusterDaemons {
    fn reads_locally(&self) -> bool {
        self.template_from.load(Ordering::Relaxed) == THIS_NODE
    }

    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        Box::pin(self.read_template(pool))
    }

    /// Submits to the daemons of all nodes concurrently. The block is accepted if any accepts it;
    /// otherwise an unknown outcome takes precedence over a rejection.
    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        Box::pin(self.send_block(header))
    }
}

impl PayoutDaemon for ClusterDaemons {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        Box::pin(async move {
            let read = self.read(CallKind::ORDERED_BLOCKS, always, |daemon| {
                Box::pin(
                    async move { daemon.ordered_blocks(first_topoheight, last_topoheight).await },
                )
            });
            Ok(read.await?.1)
        })
    }

    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(async move {
            let read = self.read(CallKind::NONCE, always, |daemon| {
                Box::pin(async move { daemon.nonce(account).await })
            });
            Ok(read.await?.1)
        })
    }

    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        Box::pin(async move {
            let read = self.read(CallKind::STABLE_NONCE, always, |daemon| {
                Box::pin(async move { daemon.stable_nonce(account).await })
            });
            Ok(read.await?.1)
        })
    }

    /// Submits to the daemons of all nodes concurrently. Nodes whose daemons responded recently are
    /// trusted, and a response that calls for waiting takes precedence over a rejection.
    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        Box::pin(self.send_transaction(tx))
    }

    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        Box::pin(async move {
            let read = self.read(CallKind::EXECUTION, Option::is_some, |daemon| {
                Box::pin(async move { daemon.execution(tx).await })
            });
            Ok(read.await?.1)
        })
    }

    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        Box::pin(async move {
            let is_known = |is_pending: &bool| *is_pending;
            let read = self.read(CallKind::IS_PENDING, is_known, |daemon| {
                Box::pin(async move { daemon.is_pending(tx).await })
            });
            Ok(read.await?.1)
        })
    }

    /// Returns this node's healthy daemons, and each other node whose daemons responded recently.
    fn healthy_members(&self) -> Vec<Arc<dyn PayoutDaemon>> {
        let mut daemons = self.local.healthy_members();
        for node_id in self.remotes.in_order() {
            if self.remotes.is_responsive(node_id) {
                daemons.push(self.remotes.daemon(node_id));
            }
        }
        daemons
    }

    /// Returns this node's unavailable daemons. The other nodes are listed only if none of them is
    /// responsive, so that one node that is down blocks nothing while another one agrees.
    fn unhealthy_members(&self) -> Vec<(String, String)> {
        let mut missing = self.local.unhealthy_members();
        let remotes = self.remotes.in_order();
        let is_responsive = |node_id: &u64| self.remotes.is_responsive(*node_id);
        if self.local.healthy_members().len() < 2 && !remotes.iter().any(is_responsive) {
            let problem = "its daemons have not responded recently";
            let describe = |node_id: &u64| (format!("node {node_id}"), problem.to_owned());
            missing.extend(remotes.iter().map(describe));
        }
        missing
    }
}
