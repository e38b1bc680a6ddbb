//! Node startup and shutdown.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use openraft::RaftMetrics;
use openraft::errors::Fatal;
use openraft::metrics::WaitError;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use raftpool_ledger::cluster::{BoxFuture, Leadership};
use raftpool_store::{
    FailStop, LogStatus, LogStore, Scrub, StateReader, StateStore, Store, StoreError, TypeConfig,
};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::config::{PeerSettings, RaftNodeConfig};
use crate::error::RaftNodeError;
use crate::failover::leader_contact::LeaderContact;
use crate::failover::peers::Peers;
use crate::failover::run_failover;
use crate::failover::succession::watch_leader;
use crate::membership::change::resume_changes;
use crate::membership::discovery::{AddressReport, run_discovery};
use crate::membership::duplicate_node::DuplicateDetector;
use crate::membership::member_registry::MemberRegistry;
use crate::membership::version::run_auto_finalize;
use crate::monitor::{self, leadership_of};
use crate::network::peer_rpc::PeerService;
use crate::network::{Channels, Dialer, Incoming, Listener, Network, bind};
use crate::repair::divergence::{self, DivergenceStatus};
use crate::repair::replicas::{Replicas, watch_replication};
use crate::repair::scrub::scrub;
use crate::repair::stall::watch_disk;
use crate::repair::vote_floor::VoteFloor;
use crate::repair::{Repairs, open_store, stop_for_repair, watch_damage};
use crate::requests::admission::Admission;
use crate::requests::dry_run::FailedDryRun;
use crate::status::PeerStatus;
use crate::trust::certificates::CertificateStore;
use crate::trust::renewal::{Renewal, run_renewal};

/// openraft with this crate's type configuration.
pub(crate) type Raft = openraft::Raft<TypeConfig, StateStore>;

/// A running node. It implements [`raftpool_ledger::Cluster`].
pub struct RaftNode {
    pub(crate) config: RaftNodeConfig,
    pub(crate) raft: Raft,
    pub(crate) reader: StateReader,
    /// Receives snapshots from peers.
    pub(crate) state: StateStore,
    /// Held while a snapshot is being received.
    pub(crate) receiving: Arc<tokio::sync::Mutex<()>>,
    /// Held while the membership is being changed.
    pub(crate) changing: tokio::sync::Mutex<()>,
    /// Held while a mining-only node's new address is checked or forwarded.
    pub(crate) moving_mining_node: tokio::sync::Mutex<()>,
    /// Channels to peers, or `None` on a standalone node.
    pub(crate) channels: Option<Arc<Channels>>,
    pub(crate) certificates: Option<Arc<CertificateStore>>,
    /// The known members and their addresses.
    pub(crate) registry: Arc<MemberRegistry>,
    pub(crate) leader_contact: LeaderContact,
    pub(crate) replicas: Arc<Replicas>,
    pub(crate) vote_floor: Arc<VoteFloor>,
    pub(crate) peers: Arc<Peers>,
    /// Tracks whether another process has this node's identity.
    pub(crate) duplicate_detector: DuplicateDetector,
    /// The result of reporting this node's address to the cluster.
    pub(crate) address_report: AddressReport,
    /// The latest certificate renewal error, if any.
    pub(crate) renewal: Renewal,
    pub(crate) failed_dry_run: FailedDryRun,
    pub(crate) started_at: Instant,
    /// The advertised host and port. Empty on a standalone node.
    pub(crate) address: String,
    /// Whether the node may take part in consensus. An empty node that is waiting to be added may
    /// not.
    admitted: AtomicBool,
    /// Whether an empty node has found that the cluster has not used its ID before.
    pub(crate) is_id_checked: AtomicBool,
    /// See [`Self::set_hung`].
    pub(crate) is_hung: AtomicBool,
    pub(crate) fail_stop: Arc<FailStop>,
    pub(crate) repairs: Repairs,
    pub(crate) divergence_status: Arc<Mutex<DivergenceStatus>>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) leadership: watch::Receiver<Leadership>,
    /// The runtime of consensus. Proposals continue on it even if the proposer stops waiting.
    pub(crate) runtime: tokio::runtime::Handle,
    /// `None` after shutdown.
    store: Mutex<Option<Store>>,
    monitors: Mutex<Vec<JoinHandle<()>>>,
    pub(crate) listener: Mutex<Option<Listener>>,
    /// Handles application requests from other nodes.
    pub(crate) service: OnceLock<Arc<dyn PeerService>>,
}

/// What a node prepares before it opens its data directory.
pub(crate) struct Startup {
    pub(crate) config: RaftNodeConfig,
    openraft: openraft::Config,
    peer_setup: Option<PeerSetup>,
    pub(crate) vote_floor: VoteFloor,
}

/// The networking resources of a node with peers, prepared before Raft starts.
struct PeerSetup {
    certificates: Arc<CertificateStore>,
    channels: Arc<Channels>,
    registry: Arc<MemberRegistry>,
    listener: (Incoming, SocketAddr),
    address: String,
}

impl RaftNode {
    /// Opens and recovers the data directory, and starts the node on the current tokio runtime.
    ///
    /// A standalone node bootstraps a single-node cluster in a new directory, and returns once it
    /// is the leader and its state is up to date. A node with peers returns once it is reachable,
    /// and [`status`](Self::status) reports the leader. In a new directory, it then waits to be
    /// added or for [`bootstrap_cluster`](Self::bootstrap_cluster). Damaged data is repaired first,
    /// which may take as long as a snapshot transfer.
    ///
    /// # Errors
    ///
    /// Fails if the directory or the certificates are unusable, the listen address is taken, the
    /// recovered state is inconsistent, no leader is elected in time, or the directory is empty
    /// although the cluster has already used the node's ID. The directory is released on failure.
    pub fn start(config: RaftNodeConfig) -> BoxFuture<'static, Result<Arc<Self>, RaftNodeError>> {
        // An `async fn` is compiled in each crate that awaits it, here with all of openraft.
        Box::pin(async move {
            // The steps are boxed to keep this future within the compiler's depth limit.
            let (startup, store) = Box::pin(open_store(Startup::prepare(config).await?)).await?;
            Box::pin(Self::launch(startup, store)).await
        })
    }

    /// Starts consensus and the node's tasks on an open store.
    pub(crate) async fn launch(startup: Startup, store: Store) -> Result<Arc<Self>, RaftNodeError> {
        let Startup { config, mut openraft, peer_setup, vote_floor } = startup;
        let is_stateless = store.state().is_stateless();
        openraft.enable_elect = vote_floor.get().is_none() && !is_stateless;
        let node_id = config.identity.node_id;
        let registry = peer_setup.as_ref().map(|peer_setup| peer_setup.registry.clone());
        let network = Network {
            channels: peer_setup.as_ref().map(|peer_setup| peer_setup.channels.clone()),
            fail_stop: store.fail_stop().clone(),
            snapshot_bytes_per_second: config.snapshot_bytes_per_second,
            registry: registry.unwrap_or_default(),
            replicas: Arc::default(),
            vote_floor: Arc::new(vote_floor),
        };
        let log = store.log();
        let state = store.state();
        let starting = Raft::new(node_id, Arc::new(openraft), network.clone(), log, state);
        let raft = match Box::pin(starting).await {
            Ok(raft) => raft,
            Err(fatal) => {
                close(store).await;
                return Err(RaftNodeError::Consensus { reason: fatal.to_string() });
            }
        };
        let (node, listener) = Self::assemble(config, raft, store, peer_setup, network);
        node.monitors.lock().push(tokio::spawn(watch_disk(Arc::downgrade(&node))));
        let checked = if is_stateless { Ok(()) } else { node.check_own_version() };
        let joined = match checked {
            Ok(()) => Box::pin(node.join(listener)).await,
            Err(error) => Err(error),
        };
        if let Err(error) = joined {
            node.shutdown().await;
            return Err(error);
        }
        node.spawn_tasks();
        Ok(node)
    }

    fn spawn_tasks(self: &Arc<Self>) {
        let node = || Arc::downgrade(self);
        let mut monitors = self.monitors.lock();
        if let Some(channels) = self.channels.clone() {
            monitors.push(tokio::spawn(run_discovery(node())));
            monitors.push(tokio::spawn(run_renewal(node())));
            monitors.push(tokio::spawn(watch_leader(node())));
            monitors.push(tokio::spawn(run_failover(node(), channels)));
            monitors.push(tokio::spawn(watch_replication(node())));
        }
        if self.state.is_stateless() {
            return;
        }
        monitors.push(tokio::spawn(resume_changes(node())));
        monitors.push(tokio::spawn(scrub(node())));
        monitors.push(tokio::spawn(watch_damage(node())));
        monitors.push(tokio::spawn(stop_for_repair(node())));
        if let Some(after) = self.config.finalize_after {
            monitors.push(tokio::spawn(run_auto_finalize(node(), after)));
        }
    }

    fn assemble(
        config: RaftNodeConfig,
        raft: Raft,
        store: Store,
        peer_setup: Option<PeerSetup>,
        network: Network,
    ) -> (Arc<Self>, Option<(Incoming, SocketAddr)>) {
        let leadership = watch::channel(leadership_of(&raft.metrics().borrow_watched()));
        let mut certificates = None;
        let mut channels = None;
        let mut listener = None;
        let mut address = String::new();
        let divergence_status = Arc::default();
        let mut monitors = monitor::spawn(&config, &raft, &store, leadership.0);
        if let Some(peer_setup) = peer_setup {
            monitors.push(tokio::spawn(peer_setup.certificates.clone().watch_files()));
            monitors.push(tokio::spawn(peer_setup.channels.clone().follow_certificates()));
            let watcher = divergence::DivergenceWatcher {
                node_id: config.identity.node_id,
                interval: config.digest_interval,
                data_directory: config.data_directory.clone(),
                channels: peer_setup.channels.clone(),
                registry: peer_setup.registry.clone(),
                raft: raft.clone(),
                reader: store.reader(),
                fail_stop: store.fail_stop().clone(),
                divergence_status: Arc::clone(&divergence_status),
            };
            monitors.push(tokio::spawn(watcher.run()));
            (certificates, channels) = (Some(peer_setup.certificates), Some(peer_setup.channels));
            (listener, address) = (Some(peer_setup.listener), peer_setup.address);
        }
        let node = Arc::new(Self {
            reader: store.reader(),
            state: store.state(),
            receiving: Arc::default(),
            changing: tokio::sync::Mutex::default(),
            moving_mining_node: tokio::sync::Mutex::default(),
            channels,
            certificates,
            registry: network.registry,
            replicas: network.replicas,
            vote_floor: network.vote_floor,
            peers: network.channels.map(|it| it.peers.clone()).unwrap_or_default(),
            leader_contact: LeaderContact::new(),
            duplicate_detector: DuplicateDetector::default(),
            address_report: AddressReport::default(),
            renewal: Renewal::default(),
            failed_dry_run: FailedDryRun::default(),
            started_at: Instant::now(),
            address,
            admitted: AtomicBool::new(false),
            is_id_checked: AtomicBool::new(false),
            is_hung: AtomicBool::new(false),
            fail_stop: store.fail_stop().clone(),
            repairs: Repairs::new(&config.data_directory),
            divergence_status,
            admission: Arc::new(Admission::new(&config)),
            leadership: leadership.1,
            runtime: tokio::runtime::Handle::current(),
            monitors: Mutex::new(monitors),
            listener: Mutex::new(None),
            service: OnceLock::new(),
            store: Mutex::new(Some(store)),
            raft,
            config,
        });
        (node, listener)
    }

    /// Stops consensus, flushes queued writes and releases the data directory, which can be
    /// reopened once this returns.
    ///
    /// All later operations fail. Calling this again does nothing.
    pub async fn shutdown(&self) {
        let Some(store) = self.store.lock().take() else {
            return;
        };
        let listener = self.listener.lock().take();
        if let Some(listener) = listener {
            listener.close().await;
        }
        let monitors: Vec<_> = self.monitors.lock().drain(..).collect();
        for monitor in monitors {
            monitor.abort();
            // Await the task so that its handles are dropped. The result is irrelevant.
            let _ = monitor.await;
        }
        if let Err(error) = self.raft.shutdown().await {
            tracing::error!(%error, "the consensus task panicked");
        }
        if let Some(channels) = &self.channels {
            channels.closing.cancel();
        }
        close(store).await;
    }

    /// Returns the log's metrics, or `None` after shutdown.
    pub(crate) fn log_status(&self) -> Option<LogStatus> {
        self.store.lock().as_ref().map(|store| store.log().status())
    }

    /// Returns `None` after shutdown.
    pub(crate) fn prepare_scrub(&self) -> Option<Scrub> {
        self.store.lock().as_ref().map(Store::scrub)
    }

    /// Waits until every entry that this node has accepted is on disk.
    pub(crate) async fn flush_log(&self) -> std::io::Result<()> {
        self.log().ok_or(StoreError::Closed)?.flush().await
    }

    /// Returns `None` after shutdown. The handle keeps the store open, so it must not be held for long.
    pub(crate) fn log(&self) -> Option<LogStore> {
        self.store.lock().as_ref().map(Store::log)
    }

    /// Returns the reason why this node has stopped, or `None` if it is running.
    pub(crate) fn stop_reason(&self) -> Option<String> {
        if let Some(reason) = self.fail_stop.reason() {
            return Some(reason.to_owned());
        }
        // A separate statement, so that the metrics borrow is released before the store is locked.
        let running_state = self.raft.metrics().borrow_watched().running_state.clone();
        match running_state {
            Ok(()) => self.store.lock().is_none().then(|| "the node was shut down".to_owned()),
            Err(Fatal::Stopped) => Some("the node was shut down".to_owned()),
            Err(fatal) => Some(fatal.to_string()),
        }
    }

    /// Returns whether this node has stopped because it was removed from the cluster.
    pub fn is_removed(&self) -> bool {
        self.divergence_status.lock().is_removed
    }

    pub fn identity(&self) -> raftpool_store::Identity {
        self.config.identity
    }

    /// Returns the peer listener's address, or `None` on a standalone node or after shutdown.
    pub fn peer_address(&self) -> Option<SocketAddr> {
        self.listener.lock().as_ref().map(|listener| listener.address)
    }

    /// Waits until there is a leader and this node has applied everything that was committed before
    /// it started. Returns `false` on timeout or if the node has stopped.
    pub async fn wait_until_current(&self, timeout: Duration) -> bool {
        self.wait_for_recovery(timeout).await.is_ok() && self.stop_reason().is_none()
    }

    pub(crate) fn is_admitted(&self) -> bool {
        self.admitted.load(Ordering::Acquire)
    }

    pub(crate) fn admit(&self) {
        self.admitted.store(true, Ordering::Release);
    }

    pub(crate) fn peer_status(&self) -> Option<PeerStatus> {
        let certificates = self.certificates.as_ref()?;
        Some(PeerStatus {
            listening: self.peer_address(),
            address: self.address.clone(),
            certificate_expires_at_ms: certificates.node_expires_at_ms(),
            authority_expires_at_ms: certificates.authority_expires_at_ms(),
            certificate_generation: certificates.generation(),
            renewal_problem: self.renewal_problem(),
            reload_problem: certificates.reload_problem(),
        })
    }

    pub(crate) fn consensus_error(&self, reason: String) -> RaftNodeError {
        RaftNodeError::Consensus { reason: self.fail_stop.reason().map_or(reason, str::to_owned) }
    }

    /// Waits until there is a leader and all previously committed entries are applied locally.
    pub(crate) async fn wait_for_recovery(&self, timeout: Duration) -> Result<(), WaitError> {
        let wait = self.raft.wait(Some(timeout));
        let has_leader = |metrics: &RaftMetrics<TypeConfig>| {
            metrics.current_leader.is_some() || metrics.running_state.is_err()
        };
        wait.metrics(has_leader, "a leader is elected").await?;
        self.raft.wait_for_recovery(Some(timeout)).await.map(drop)
    }
}

impl Startup {
    pub(crate) async fn prepare(config: RaftNodeConfig) -> Result<Self, RaftNodeError> {
        let openraft = config.openraft()?;
        let peer_setup = match &config.peers {
            Some(peers) => Some(PeerSetup::prepare(&config, peers).await?),
            None => None,
        };
        let vote_floor = VoteFloor::open(&config.data_directory);
        let vote_floor = vote_floor.map_err(|reason| RaftNodeError::Consensus { reason })?;
        Ok(Self { config, openraft, peer_setup, vote_floor })
    }

    pub(crate) fn channels(&self) -> Option<&Channels> {
        self.peer_setup.as_ref().map(|peer_setup| &*peer_setup.channels)
    }
}

impl PeerSetup {
    async fn prepare(config: &RaftNodeConfig, peers: &PeerSettings) -> Result<Self, RaftNodeError> {
        let data = &config.data_directory;
        let identity = config.identity;
        let clock = config.certificate_clock.clone();
        let certificates =
            CertificateStore::open_renewed(&peers.certificates, data, identity, clock);
        let certificates = Arc::new(certificates.map_err(RaftNodeError::Certificates)?);
        let dialer = Dialer::new(peers.connect_from);
        let mut dialer =
            dialer.map_err(|error| RaftNodeError::Resolver { reason: error.to_string() })?;
        dialer.transport.clone_from(&config.transport);
        let listener = match &config.transport {
            Some(transport) => transport.listen(peers.listen).map(|it| (it, peers.listen)),
            None => bind(peers.listen).await,
        };
        let listener =
            listener.map_err(|source| RaftNodeError::Listen { address: peers.listen, source })?;
        let address = match peers.address.strip_suffix(":0") {
            Some(host) => format!("{host}:{}", listener.1.port()),
            None => peers.address.clone(),
        };
        let registry = Arc::new(MemberRegistry::default());
        let mut channels = Channels::new(
            config.identity,
            config.instance,
            certificates.clone(),
            registry.clone(),
            dialer,
        );
        channels.peer_version_min = config.peer_version_min;
        channels.timing = config.timing;
        Ok(Self { channels: Arc::new(channels), registry, certificates, listener, address })
    }
}

impl Drop for RaftNode {
    /// Aborts the monitors. A node that was not shut down keeps running unmonitored until the
    /// process exits.
    fn drop(&mut self) {
        self.monitors.get_mut().drain(..).for_each(|monitor| monitor.abort());
    }
}

async fn close(store: Store) {
    if let Err(error) = store.close().await {
        tracing::error!(%error, "the data directory remains locked until the process exits");
    }
}
