//! Deliberate bugs, which the checks must find. They exist only in the simulation's wrappers.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, ConfirmPayout, SignPayout};
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_proto::node::NodeRequest;
use raftpool_proto::node::node_request::Request;
use raftpool_raft::{PeerRpcError, RaftNode};
use raftpool_server::coins::{Chain, PeerRpc};
use raftpool_server::simulation;
use raftpool_xelis_chain::RpcTransport;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::chain::{ChainTransport, DAEMON_PORT, FIRST_TOPOHEIGHT};
use crate::node::Process;
use crate::runtime::now_ms;
use crate::world::World;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Bug {
    /// Shares are acknowledged before they are committed
    AcknowledgeBeforeCommit,
    /// A batch whose outcome is unknown counts as stored
    UnknownIsStored,
    /// The log is not synced, so a power failure loses its end
    NoLogFlush,
    /// A batch that is proposed again gets a new ID
    NoDuplicateFilter,
    /// A restarted node uses its earlier batch IDs
    ReusedEpoch,
    /// A transaction is broadcast before it is stored
    SendBeforeStore,
    /// A payout is confirmed without waiting for the chain
    ConfirmEarly,
    /// A block is settled with more than the chain has paid
    SettleTooMuch,
    /// A block is settled with less than the chain has paid
    SettleTooLittle,
    /// PPS and FPPS shares are paid for a reward that is a tenth too high
    WrongRate,
    /// The leader pays only with its own wallet
    NoPeerWallets,
    /// A node follows every jump of its host's clock
    NoClockGuard,
    /// A node never releases its miners
    KeepsMiners,
    /// A leader never gives way while its heartbeats pass
    KeepsLeading,
    /// A node neither uses nor compares the daemons of other nodes
    NoPeerDaemons,
    /// A node that has just started admits miners before it has caught up
    AdmitsWhileBehind,
}

/// Returns the cluster handle for a node's services.
pub fn wrap_cluster(
    raft: Arc<RaftNode>,
    chain: Arc<ChainTransport>,
    site: usize,
) -> Arc<dyn Cluster> {
    Arc::new(Wrapped { raft, chain, site, sequence: AtomicU64::new(0) })
}

/// Returns a node's access to the daemons and wallets of its peers.
pub fn wrap_peers(world: &World, raft: Arc<RaftNode>) -> Arc<dyn PeerRpc> {
    match world.setup.bug {
        Some(bug @ (Bug::NoPeerDaemons | Bug::NoPeerWallets)) => Arc::new(Withheld(raft, bug)),
        _ => raft,
    }
}

/// Starts the task that decides whether a node serves miners.
pub fn start_monitor(world: &World, process: &Process, chain: Arc<dyn Chain>) -> JoinSet<()> {
    let (availability, raft) = (process.availability.clone(), process.raft.clone());
    let mut tasks = JoinSet::new();
    match world.setup.bug {
        Some(Bug::KeepsMiners) => {}
        Some(Bug::AdmitsWhileBehind) => {
            let started = Instant::now();
            tasks.spawn(async move {
                let check_commit = || async {
                    if started.elapsed() < Duration::from_secs(5) {
                        Ok(())
                    } else {
                        raft.check_commit().await
                    }
                };
                availability.monitor(check_commit, || Ok(())).await;
            });
        }
        _ => return simulation::start_monitor("xelis", availability, raft, chain, None),
    }
    tasks
}

struct Wrapped {
    raft: Arc<RaftNode>,
    chain: Arc<ChainTransport>,
    site: usize,
    sequence: AtomicU64,
}

impl Wrapped {
    fn has(&self, bug: Bug) -> bool {
        self.chain.world.has_bug(bug)
    }

    async fn credit(&self, command: Command, shares: usize) -> Result<Committed, ProposeError> {
        let outcome = Outcome::SharesCredited { credited: shares as u32, rejected: Vec::new() };
        let pretended = Committed { index: 0, term: 0, outcome };
        if self.has(Bug::AcknowledgeBeforeCommit) {
            let raft = self.raft.clone();
            tokio::spawn(async move { raft.propose(command).await });
            return Ok(pretended);
        }
        match self.raft.propose(command).await {
            Err(ProposeError::Unknown(_)) if self.has(Bug::UnknownIsStored) => Ok(pretended),
            result => result,
        }
    }

    async fn sign(&self, command: Command, sign: SignPayout) -> Result<Committed, ProposeError> {
        if self.has(Bug::SendBeforeStore) {
            let params = json!({"data": hex::encode(&sign.tx)});
            let request = json!({"jsonrpc": "2.0", "id": 0, "method": "submit_transaction", "params": params});
            let _ = self.chain.post(format!(":{}", DAEMON_PORT + self.site as u16), request).await;
        }
        let committed = self.raft.propose(command).await?;
        if committed.outcome == Outcome::Done {
            self.chain
                .world
                .chain
                .stored
                .lock()
                .extend(<[u8; 32]>::try_from(&sign.tx_hash[..]).ok());
        }
        if self.has(Bug::ConfirmEarly) {
            let (raft, SignPayout { payout_id, tx_hash, .. }) = (self.raft.clone(), sign);
            let confirm = ConfirmPayout {
                payout_id,
                tx_hash,
                block_hash: vec![0; 32],
                topoheight: FIRST_TOPOHEIGHT + 1,
            };
            tokio::spawn(async move {
                sleep(Duration::from_secs(3)).await;
                raft.propose(compose("bug", now_ms(), Body::ConfirmPayout(confirm))).await
            });
        }
        Ok(committed)
    }
}

impl Cluster for Wrapped {
    fn propose(&self, mut command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        if let Some(body) = &command.body {
            crate::checks::check_proposal(&self.chain.world, body);
        }
        match &mut command.body {
            Some(Body::CreditShares(credit)) => {
                if let Some(id) = credit.batch.as_mut().filter(|_| self.has(Bug::NoDuplicateFilter))
                {
                    id.sequence = self.sequence.fetch_add(1, Relaxed) + 1;
                }
                for share in credit.shares.iter_mut().filter(|_| self.has(Bug::WrongRate)) {
                    share.expected_reward_atomic += share.expected_reward_atomic / 10;
                }
                let shares = credit.shares.len();
                return Box::pin(self.credit(command, shares));
            }
            Some(Body::SignPayout(sign)) => {
                let sign = sign.clone();
                return Box::pin(self.sign(command, sign));
            }
            Some(Body::SettleBlock(settle)) if self.has(Bug::SettleTooMuch) => {
                settle.amount_atomic += 1
            }
            Some(Body::SettleBlock(settle)) if self.has(Bug::SettleTooLittle) => {
                settle.amount_atomic -= 1
            }
            _ => {}
        }
        self.raft.propose(command)
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.raft.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        self.raft.linearize()
    }

    fn leadership(&self) -> Leadership {
        self.raft.leadership()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.raft.watch()
    }
}

struct Withheld(Arc<RaftNode>, Bug);

impl PeerRpc for Withheld {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
        match (NodeRequest::decode(request.clone()).ok().and_then(|it| it.request), self.1) {
            (Some(Request::Daemon(_)), Bug::NoPeerDaemons)
            | (Some(Request::Wallet(_)), Bug::NoPeerWallets) => {
                Box::pin(async { Err(PeerRpcError::NotSent("bug".into())) })
            }
            _ => self.0.request(node_id, request, timeout),
        }
    }

    fn other_members(&self) -> Vec<u64> {
        self.0.other_members()
    }
}
