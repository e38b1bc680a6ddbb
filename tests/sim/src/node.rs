//! A machine, and the node process that runs on it.
//!
//! Killing a process cuts it off from its disk, its peers, its miners and its daemon in one instant.
//! Its tasks are stopped afterwards, when nothing that they do has any effect.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use parking_lot::Mutex;
use prometheus::Registry;
use prost::Message;
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::{Clock, Cluster};
use raftpool_payout::{CrashPoint, PayoutService};
use raftpool_proto::node::{NodeRequest, NodeResponse};
use raftpool_raft::{CertificateAuthority, PeerService, RaftNode};
use raftpool_server::coins::{Chain, ChainDeps, CoinPeers, MiningDeps, PayoutStartDeps};
use raftpool_server::config::Config;
use raftpool_server::signing_record::SigningRecordFile;
use raftpool_server::simulation::{self, ClockGuard, XelisChain};
use raftpool_stratum::{Availability, StratumConfig, StratumServer};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use crate::bugs::{self, Bug};
use crate::chain::{ChainTransport, DAEMON_PORT, WALLET_PORT};
use crate::disk::{Disk, DiskState, lose_unsynced};
use crate::network::{self, PeerTransport};
use crate::runtime::{self, fail, note, now_ms};
use crate::world::World;

pub const MINING_PORT: u16 = 5_077;
const PEER_PORT: u16 = 5_078;
pub const PAYOUT_THRESHOLD_ATOMIC: u64 = 5_000_000;
pub const PPLNS_FEE_BPS: u32 = 500;
pub const REBATE_BPS: u32 = 5_000;

pub struct Machine {
    pub id: u64,
    /// The index of its daemon, its wallet and its miner.
    pub site: usize,
    pub config: Config,
    pub disk: Arc<watch::Sender<DiskState>>,
    /// How far the host's clock is ahead.
    pub clock_offset_ms: Arc<AtomicI64>,
    /// Whether the node has a reason to stop by itself.
    pub may_fail: AtomicBool,
    /// Held by a fault that stops and starts the process.
    pub reserved: tokio::sync::Mutex<()>,
    world: Arc<World>,
    process: Mutex<Option<Arc<Process>>>,
    task: Mutex<Option<JoinHandle<()>>>,
}

pub struct Process {
    pub raft: Arc<RaftNode>,
    pub clock: Arc<NodeClock>,
    pub availability: Availability,
    pub services: Mutex<Option<Services>>,
    /// The snapshot transfers to this process up to the last recovery.
    pub earlier_transfers: AtomicU64,
    killed: CancellationToken,
}

/// What a node runs once it is a member.
pub struct Services {
    pub stratum: StratumServer,
    pub payouts: PayoutService,
    _chain: Arc<dyn Chain>,
    _monitor: JoinSet<()>,
}

/// The host's clock, behind the node's guard against jumps.
pub struct NodeClock {
    offset_ms: Arc<AtomicI64>,
    pub guard: OnceLock<ClockGuard>,
}

impl NodeClock {
    fn host_ms(&self) -> u64 {
        now_ms().saturating_add_signed(self.offset_ms.load(Relaxed))
    }
}

impl Clock for NodeClock {
    fn now_ms(&self) -> u64 {
        self.guard.get().map_or(self.host_ms(), |guard| guard.now_ms(self.host_ms()))
    }
}

impl Machine {
    /// Installs a node with a new ID and a certificate from the CA in [`ca_directory`].
    pub fn install(world: &Arc<World>, site: usize) -> anyhow::Result<Arc<Self>> {
        let id = world.last_node_id.fetch_add(1, Relaxed) + 1;
        let directory = runtime::directory().join(format!("node-{id}"));
        let authority = CertificateAuthority::load(&ca_directory())?;
        authority.issue(&directory.join("certificates"), id, &[], now_ms())?;
        if world.setup.renews_certificates {
            authority.share_key(&directory.join("certificates"))?;
        }
        std::fs::write(directory.join("password"), "wallet")?;
        Self::configure(world, id, site)
    }

    /// Stops the process, and returns the same machine with the current wallet in its file.
    pub async fn reconfigure(&self) -> anyhow::Result<Arc<Self>> {
        self.stop().await?;
        Self::configure(&self.world, self.id, self.site)
    }

    fn configure(world: &Arc<World>, id: u64, site: usize) -> anyhow::Result<Arc<Self>> {
        let directory = runtime::directory().join(format!("node-{id}"));
        let text = configuration(world, id, site);
        Ok(Arc::new(Self {
            id,
            site,
            config: Config::parse(&directory.join("raftpool.toml"), &text, [])?,
            disk: Arc::new(watch::Sender::new(DiskState::Healthy)),
            clock_offset_ms: Arc::default(),
            may_fail: AtomicBool::new(false),
            reserved: tokio::sync::Mutex::default(),
            world: world.clone(),
            process: Mutex::default(),
            task: Mutex::default(),
        }))
    }

    pub fn address(&self) -> String {
        network::address(self.id, PEER_PORT).to_string()
    }

    pub fn data_directory(&self) -> PathBuf {
        self.config.raw.node.data_directory.clone()
    }

    pub fn process(&self) -> Option<Arc<Process>> {
        self.process.lock().clone()
    }

    /// Starts the process, unless it is running.
    pub async fn start(self: &Arc<Self>) -> anyhow::Result<()> {
        if self.process().is_some() {
            return Ok(());
        }
        self.stop().await?;
        let killed = CancellationToken::new();
        let offset_ms = self.clock_offset_ms.clone();
        let clock = Arc::new(NodeClock { offset_ms, guard: OnceLock::new() });
        let raft = self.start_raft(&killed, &clock).await;
        let raft = raft.with_context(|| format!("node {} cannot start", self.id))?;
        if !self.world.has_bug(Bug::NoClockGuard) {
            let ledger_ms = read(&*raft, |state| LedgerView::new(state).time_ms())?;
            clock.guard.get_or_init(|| ClockGuard::new(ledger_ms, clock.host_ms()));
        }
        let availability = if self.world.has_bug(Bug::KeepsMiners) {
            Availability::always()
        } else {
            Availability::new()
        };
        let process = Arc::new(Process {
            raft,
            clock,
            availability,
            services: Mutex::default(),
            earlier_transfers: AtomicU64::new(0),
            killed,
        });
        *self.process.lock() = Some(process.clone());
        *self.task.lock() = Some(tokio::spawn(self.clone().run(process)));
        note(format_args!("node {} starts", self.id));
        Ok(())
    }

    /// Kills the process at once.
    pub fn kill(&self) {
        let process = self.process.lock().take();
        if let Some(process) = process {
            note(format_args!("node {} dies", self.id));
            process.killed.cancel();
            self.world.network.close_host(self.id);
        }
    }

    /// Kills the process, and waits until its data directory is closed.
    pub async fn stop(&self) -> anyhow::Result<()> {
        self.kill();
        let task = self.task.lock().take();
        if let Some(task) = task {
            task.await?;
        }
        Ok(())
    }

    /// Like [`Self::stop`], and loses what the kernel had not written to the disk.
    pub async fn lose_power(&self) -> anyhow::Result<()> {
        self.stop().await?;
        lose_unsynced(&self.data_directory().join("state"))?;
        if self.world.has_bug(Bug::NoLogFlush) {
            lose_unsynced(&self.data_directory().join("raft"))?;
            // Without an fsync, there would be no record of one either.
            std::fs::write(self.data_directory().join("raft/SYNCED"), [])?;
        }
        Ok(())
    }

    async fn start_raft(
        self: &Arc<Self>,
        killed: &CancellationToken,
        clock: &Arc<NodeClock>,
    ) -> anyhow::Result<Arc<RaftNode>> {
        let (machine, was_killed) = (self.clone(), killed.clone());
        let on_fatal = move |reason: &str| {
            if was_killed.is_cancelled() {
                return;
            }
            if !machine.may_fail.load(Relaxed) {
                fail(format_args!("node {} stopped by itself: {reason}", machine.id));
            }
            machine.kill();
        };
        let mut config = simulation::raft_config(&self.config, Arc::new(on_fatal))?;
        let network = self.world.network.clone();
        config.transport =
            Some(Arc::new(PeerTransport { network, host: self.id, killed: killed.clone() }));
        config.fault = Some(Arc::new(Disk { state: self.disk.clone(), killed: killed.clone() }));
        // The audit compares the digests as well.
        config.digest_interval *= 5;
        if self.world.has_bug(Bug::KeepsLeading) {
            config.resign_after = Duration::MAX;
        }
        config.clock = Some(clock.clone());
        config.certificate_clock = Some(clock.clone());
        Ok(RaftNode::start(config).await?)
    }

    async fn run(self: Arc<Self>, process: Arc<Process>) {
        tokio::select! {
            biased;
            () = process.killed.cancelled() => {}
            Err(error) = self.serve(&process) => {
                fail(format_args!("node {} cannot serve: {error:#}", self.id));
            }
        }
        let services = process.services.lock().take();
        if let Some(services) = services {
            services.payouts.shutdown().await;
        }
        process.raft.shutdown().await;
    }

    async fn serve(&self, process: &Process) -> anyhow::Result<()> {
        simulation::wait_for_settings(&process.raft, &self.config, now_ms, |_| {}).await?;
        let services = self.start_services(process).await?;
        *process.services.lock() = Some(services);
        let mut listener = self.world.network.listen(self.id, MINING_PORT);
        while let Some(socket) = listener.recv().await {
            if let Some(services) = &*process.services.lock() {
                let remote = socket.remote();
                services.stratum.accept(Box::new(socket), remote);
            }
        }
        Ok(())
    }

    async fn start_services(&self, process: &Process) -> anyhow::Result<Services> {
        let (world, raft, node_id) = (&self.world, &process.raft, self.id);
        let coin = self.config.coin(None)?;
        let killed = process.killed.clone();
        let transport = Arc::new(ChainTransport { world: world.clone(), node_id, killed });
        let cluster = bugs::wrap_cluster(raft.clone(), transport.clone(), self.site);
        let directory = &self.config.raw.node.data_directory;
        let deps = ChainDeps {
            config: coin.chain(),
            clock: process.clock.clone(),
            host_clock: process.clock.clone(),
            signing_record: Arc::new(SigningRecordFile::new(directory, &coin.kind.coin().name)),
            params: coin.kind.coin().params,
            cluster: cluster.clone(),
            peers: Arc::new(CoinPeers::new(bugs::wrap_peers(world, raft.clone()), CoinId::DEFAULT)),
        };
        let chain: Arc<dyn Chain> =
            Arc::new(XelisChain::connect(deps, raftpool_server::system::now_ms, Some(transport))?);
        raft.serve_peers(Arc::new(PeerHandler(Arc::downgrade(&chain))));
        let mut identity =
            simulation::identity(&*cluster, &self.config.raw.node, process.clock.now_ms())?;
        if world.has_bug(Bug::ReusedEpoch) {
            identity.epoch = 1;
        }
        let mining = MiningDeps {
            secret_key: rand::random(),
            config: StratumConfig { is_simulated: true, ..simulation::stratum_config(&coin)? },
            identity,
            availability: process.availability.clone(),
            cluster: cluster.clone(),
            registry: Registry::new(),
        };
        let stratum = chain.start_mining(mining).await?;
        let observer = world.clone();
        let payouts = chain.start_payouts(PayoutStartDeps {
            cluster,
            registry: Registry::new(),
            backups: None,
            step_hook: Some(Arc::new(move |point: CrashPoint| {
                observer.reach_step(node_id, point.as_str())
            })),
            disabled_gateways: Vec::new(),
        })?;
        let monitor = bugs::start_monitor(world, process, chain.clone());
        Ok(Services { stratum, payouts, _chain: chain, _monitor: monitor })
    }
}

impl Process {
    /// Queries this node's ledger. Returns `None` if its store has stopped.
    pub fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> view::Result<T> + Send,
    ) -> Option<T> {
        read(&*self.raft, |state| query(&LedgerView::new(state))).ok()
    }

    pub fn applied_index(&self) -> u64 {
        self.raft.read(&mut |_| Ok(())).unwrap_or(0)
    }

    pub fn describe(&self) -> String {
        let status = self.raft.status();
        let serving =
            self.availability.current().map_or_else(|it| it.to_string(), |()| "serving".into());
        let mut text = format!(
            "{} in term {}, log {:?}, applied {:?}, voters {:?}, {serving}",
            status.role.name(),
            status.leadership.term,
            status.last_log_index,
            status.applied_index,
            status.voters,
        );
        if let Some(services) =
            self.services.lock().as_ref().filter(|_| status.leadership.is_leader())
        {
            let status = services.payouts.status();
            text += &format!(", {:?}, {:?}, {:?}", status.blocks, status.payouts, status.alarms);
        }
        text
    }
}

/// Passes the requests of other nodes to this node's daemon and wallet.
struct PeerHandler(Weak<dyn Chain>);

impl PeerService for PeerHandler {
    fn handle_request(
        &self,
        from_node: u64,
        request: Bytes,
    ) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            let chain = self.0.upgrade().ok_or("the node has stopped")?;
            let request = NodeRequest::decode(request).ok().and_then(|it| it.request);
            let response = chain.respond(from_node, request.ok_or("invalid request")?).await?;
            Ok(NodeResponse { response: Some(response) }.encode_to_vec().into())
        })
    }
}

/// Returns the directory of the current cluster's CA.
pub fn ca_directory() -> PathBuf {
    runtime::directory().join("ca")
}

/// The payout intervals are the defaults, shortened like the chain's block time.
fn configuration(world: &World, id: u64, site: usize) -> String {
    let (setup, site) = (world.setup, site as u16);
    format!(
        r#"
[pool]
network = "devnet"
address = "{pool}"
[node]
id = {id}
data_directory = "data"
[cluster]
listen = "{address}"
address = "{address}"
certificates = "certificates"
heartbeat_ms = {heartbeat_ms}
election_timeout_ms = {election_timeout_ms}
[storage]
snapshot_entries = {snapshot_entries}
log_entries_kept = {entries_kept}
snapshot_bytes_per_second = {snapshot_rate}
[daemon]
urls = ["http://127.0.0.1:{daemon_port}"]
[wallet]
url = "http://127.0.0.1:{wallet_port}"
username = "wallet"
password_file = "password"
timeout_ms = 10000
[stratum]
starting_difficulty = 1
minimum_difficulty = 1
maximum_difficulty = 1
[payout]
step_interval_ms = 1000
resend_interval_ms = 3000
retry_interval_ms = 6000
observation_interval_ms = 2000
orphan_margin_heights = 8
[settings]
payout_threshold_atomic = {PAYOUT_THRESHOLD_ATOMIC}
payout_interval_ms = 1000
pplns_fee_bps = {PPLNS_FEE_BPS}
incentives.tiers = [{{ days_min = 1, rebate_bps = {REBATE_BPS} }}]
"#,
        pool = world.chain.address(world.chain.wallet()),
        address = network::address(id, PEER_PORT),
        heartbeat_ms = setup.timing.heartbeat_ms,
        election_timeout_ms = setup.timing.election_timeout_ms,
        snapshot_entries = setup.snapshot_entries,
        entries_kept = setup.snapshot_entries / 4,
        snapshot_rate = setup.snapshot_bytes_per_second,
        daemon_port = DAEMON_PORT + site,
        wallet_port = WALLET_PORT + world.chain.wallet() as u16 * setup.nodes as u16 + site,
    )
}
