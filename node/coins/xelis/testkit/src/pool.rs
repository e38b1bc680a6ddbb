//! A test pool with one server, an in-memory ledger and a fake daemon that collects blocks.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use prometheus::proto::Metric;
use raftpool_ledger::cluster;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, Command, Scheme, Settings};
use raftpool_ledger::testing::{Fault, MemoryCluster};
use raftpool_ledger::view::{LedgerView, Miner, Totals, Worker};
use raftpool_ledger::{Outcome, compose};
use raftpool_stratum::{Availability, NodeIdentity, StratumConfig, StratumDeps, StratumServer};
use raftpool_testkit::{ClusterHooks, TestClock, eventually};
use raftpool_xelis_chain::{
    Address, BlockHeader, BoxFuture, ChainBlock, ChainError, ChainInfo, ChainReader, Hash,
    MiningDaemon, Network, SubmitBlockResponse, SyncStatus, Template,
};
use raftpool_xelis_mining::XelisDeps;
use raftpool_xelis_pow::{Algorithm, Difficulty};
use tokio::sync::watch;

use crate::Client;
use crate::tls::CertificateFiles;

/// The testnet address of a publicly known key.
pub const MINER: &str = "xet:sfvczzkh9ma8pm6y0r0krxvrmycvnftevxepshc2x747wjzhd48sq66yh5r";
pub const OTHER_MINER: &str = "xet:6eadzwf5xdacts6fs4y3csmnsmy4mcxewqt3xyygwfx0hm0tm32sqxdy9zk";
/// An IP address to which the limits per address apply, unlike to loopback.
pub const PUBLIC_IP: [u8; 4] = [203, 0, 113, 7];
pub const POOL: &str = "xet:pg6nn3q3fqqaw0h7p689ul4a0tz9z76kkj6ys2umexs08flsrvmsqg4eea0";

/// How long a scripted miner waits for the server. Shorter than the server's default timeouts, so
/// that a test cannot mistake one of them for the disconnect that it expects.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(20);

/// The proposal faults that cause a retry.
pub const FAULTS: [Fault; 3] = [Fault::NotAccepted, Fault::UnknownApplied, Fault::UnknownLost];

/// Returns the user name of one of `MINER`'s workers.
pub fn worker(name: &str) -> String {
    format!("{MINER}.{name}")
}

/// An in-memory ledger with a gate. Proposals wait while the gate is closed.
pub struct GatedCluster {
    pub memory: MemoryCluster,
    gate: watch::Sender<bool>,
    arrived: AtomicU64,
}

impl GatedCluster {
    /// Creates a cluster that an operator has not set up yet.
    pub fn without_settings() -> Arc<Self> {
        let memory = MemoryCluster::new();
        Arc::new(Self { memory, gate: watch::Sender::new(true), arrived: AtomicU64::new(0) })
    }

    pub fn new() -> Arc<Self> {
        let cluster = Self::without_settings();
        cluster.change_settings(|_| {});
        cluster
    }

    /// Replaces the settings with the test defaults, modified by `change`.
    pub fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let mut settings = Settings {
            network: "devnet".into(),
            pool_address: POOL.into(),
            pplns_fee_bps: 100,
            solo_fee_bps: 100,
            pplns_window_milli: 2_000,
            pplns_offered: true,
            solo_offered: true,
            default_scheme: Scheme::Pplns.into(),
            reserve_ruin_per_million: 1_000,
            payout_threshold_atomic: 1,
            payout_interval_ms: 1,
            payout_payees_max: 255,
            ..Settings::default()
        };
        change(&mut settings);
        let change =
            ChangeSettings { replaces: None, settings: Some(settings), reason: "test".into() };
        let outcome = self.command(1, Body::ChangeSettings(change));
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    /// Applies an operator command, bypassing the gate.
    pub fn command(&self, now_ms: u64, body: Body) -> Outcome {
        let committed = self.memory.propose_now(compose("operator", now_ms, body));
        committed.unwrap().outcome
    }

    pub fn close(&self) {
        self.gate.send_replace(false);
    }

    /// Closes the gate, runs `send`, and waits until its share's proposal reaches the gate.
    pub async fn hold_proposal<T>(&self, send: impl Future<Output = T>) -> T {
        self.close();
        let arrived = || self.arrived.load(Ordering::Relaxed);
        let before = arrived();
        let sent = send.await;
        eventually("the share is proposed", || arrived() > before).await;
        sent
    }

    pub fn open(&self) {
        self.gate.send_replace(true);
    }
}

impl ClusterHooks for GatedCluster {
    fn ledger(&self) -> &MemoryCluster {
        &self.memory
    }

    async fn before_propose(&self, _: &Command) {
        self.arrived.fetch_add(1, Ordering::Relaxed);
        self.gate.subscribe().wait_for(|is_open| *is_open).await.unwrap();
    }
}

/// A fake daemon that collects submitted blocks.
#[derive(Default)]
pub struct BlockSink {
    pub blocks: parking_lot::Mutex<Vec<BlockHeader>>,
    pub failures: AtomicU64,
    /// The error kinds returned for the next submissions.
    pub rejections: parking_lot::Mutex<std::collections::VecDeque<&'static str>>,
    /// The stable height. If 0, `info` fails.
    pub stable_height: AtomicU64,
    /// The timestamp of every tip. If 0, `block` fails.
    pub tips_ms: AtomicU64,
}

fn unavailable<T>() -> BoxFuture<'static, Result<T, ChainError>> {
    Box::pin(async { Err(ChainError::NoHealthyDaemon { problems: vec![] }) })
}

impl ChainReader for BlockSink {
    fn name(&self) -> String {
        "block sink".into()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        let stable_height = self.stable_height.load(Ordering::Relaxed);
        if stable_height == 0 {
            return unavailable();
        }
        let info = ChainInfo {
            network: Network::Devnet,
            height: stable_height + 24,
            topoheight: stable_height + 24,
            stable_height,
            stable_topoheight: stable_height,
            difficulty: Difficulty::from_u64(1).unwrap(),
            top_block_hash: Hash([9; 32]),
            block_time_target_ms: 5_000,
            miner_reward_atomic: EXPECTED_REWARD_ATOMIC,
            pruned_topoheight: None,
            version: "1.23.0".into(),
        };
        Box::pin(async move { Ok(info) })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        unavailable()
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        let timestamp_ms = self.tips_ms.load(Ordering::Relaxed);
        if timestamp_ms == 0 {
            return unavailable();
        }
        let block = ChainBlock {
            hash,
            height: 99,
            miner: OTHER_MINER.into(),
            difficulty: Difficulty::from_u64(1).unwrap(),
            timestamp_ms,
            ordered: None,
        };
        Box::pin(async { Ok(Some(block)) })
    }
}

impl MiningDaemon for BlockSink {
    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        let fails = |remaining: u64| remaining.checked_sub(1);
        if self.failures.try_update(Ordering::Relaxed, Ordering::Relaxed, fails).is_ok() {
            return unavailable();
        }
        if let Some(kind) = self.rejections.lock().pop_front() {
            let (kind, message) = (kind.to_owned(), "Computer says no".to_owned());
            return Box::pin(async move { Ok(SubmitBlockResponse::Rejected { kind, message }) });
        }
        self.blocks.lock().push(header.clone());
        Box::pin(async { Ok(SubmitBlockResponse::Accepted) })
    }

    fn template<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        unavailable()
    }
}

/// The miner reward of every template.
pub const EXPECTED_REWARD_ATOMIC: u64 = 43_869_008;

/// Creates a template that is too hard to solve by accident.
pub fn template(height: u64) -> Template {
    template_of(height, u64::MAX)
}

pub fn template_of(height: u64, network_difficulty: u64) -> Template {
    let header = BlockHeader {
        version: 6,
        height,
        timestamp_ms: 1_700_000_000_000 + height * 5_000,
        nonce: 0,
        extra_nonce: [0; 32],
        tips: vec![Hash([u8::try_from(height % 251).unwrap(); 32])],
        transactions: vec![],
        miner_key: *Address::parse(POOL, Network::Devnet).unwrap().public_key(),
    };
    Template {
        work_hash: header.work_hash(),
        header,
        algorithm: Algorithm::V3,
        height,
        topoheight: height,
        difficulty: Difficulty::from_u64(network_difficulty).unwrap(),
        miner_reward_atomic: EXPECTED_REWARD_ATOMIC,
    }
}

/// A running server and its dependencies.
pub struct Pool {
    pub server: StratumServer,
    pub cluster: Arc<GatedCluster>,
    pub daemon: Arc<BlockSink>,
    pub templates: watch::Sender<Option<Arc<Template>>>,
    pub registry: prometheus::Registry,
    pub clock: Arc<TestClock>,
    pub availability: Availability,
    /// The certificate files, if started by `with_tls`.
    pub(crate) files: Option<CertificateFiles>,
}

pub fn config() -> StratumConfig {
    let mut config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
    config.section.starting_difficulty = 1;
    config.section.minimum_difficulty = 1;
    config.limits.batch_linger_ms = 1;
    // Scripts submit far faster than real miners, so suppress retargeting and job refreshes.
    config.section.target_share_interval_ms = 3_600_000;
    config.limits.job_refresh_ms = 3_600_000;
    config.section.share_interval_max_ms = 0;
    config.limits.invalid_hashing_percent = 100;
    config.limits.verification_wait_ms = 3_600_000;
    config
}

impl Pool {
    /// Starts a pool with a template at height 100 and share difficulty 1.
    pub async fn start() -> Self {
        Self::with(config()).await
    }

    pub async fn with(config: StratumConfig) -> Self {
        Self::over(config, GatedCluster::new(), 1).await
    }

    /// Starts a pool with the test configuration, modified by `change`.
    pub async fn configured(change: impl FnOnce(&mut StratumConfig)) -> Self {
        let mut config = config();
        change(&mut config);
        Self::with(config).await
    }

    pub async fn over(config: StratumConfig, cluster: Arc<GatedCluster>, epoch: u64) -> Self {
        let pool = Self::without_template(config, cluster, epoch).await;
        pool.new_template(template(100));
        pool
    }

    /// Starts a pool whose shares pass verification, but are rejected by the ledger.
    pub async fn with_invalid_reward() -> Self {
        let pool = Self::without_template(config(), GatedCluster::new(), 1).await;
        pool.new_template(Template { miner_reward_atomic: u64::MAX, ..template(100) });
        pool
    }

    pub async fn without_template(
        config: StratumConfig,
        cluster: Arc<GatedCluster>,
        epoch: u64,
    ) -> Self {
        Self::as_node(config, cluster, NodeIdentity { node_id: 1, epoch }).await
    }

    /// Starts one of several nodes, without a template.
    pub async fn as_node(
        config: StratumConfig,
        cluster: Arc<GatedCluster>,
        identity: NodeIdentity,
    ) -> Self {
        let daemon = Arc::new(BlockSink::default());
        let templates = watch::Sender::new(None);
        let registry = prometheus::Registry::new();
        let clock = TestClock::ticking_from(1_700_000_000_000);
        let availability = Availability::always();
        let parts = StratumDeps {
            cluster: cluster.handle(),
            clock: clock.clone(),
            registry: registry.clone(),
            identity,
            availability: availability.clone(),
        };
        let xelis = XelisDeps {
            daemons: daemon.clone(),
            templates: templates.subscribe(),
            extra_nonce_key: [9; 32],
            pool_address: Address::parse(POOL, Network::Devnet).unwrap(),
            network: Network::Devnet,
        };
        let server = raftpool_xelis_mining::start(config, parts, xelis).await.unwrap();
        Self { server, cluster, daemon, templates, registry, clock, availability, files: None }
    }

    pub fn address(&self) -> SocketAddr {
        self.server.local_addresses()[0]
    }

    pub fn new_template(&self, template: Template) {
        self.templates.send_replace(Some(Arc::new(template)));
    }

    pub async fn connect(&self) -> Client {
        Client::connect(self.address()).await
    }

    /// Connects to the first listener without a socket, so that a client can have any IP address.
    pub fn connect_from(&self, ip: [u8; 4]) -> Client {
        let (ours, theirs) = tokio::io::duplex(1 << 16);
        self.server.accept(Box::new(theirs), (ip, 4_444).into());
        Client::over(ours)
    }

    /// Connects a miner and waits for its first job.
    pub async fn miner(&self, user: &str, password: &str) -> Client {
        self.connect().await.logged_in(user, password).await
    }

    pub fn read<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> raftpool_ledger::view::Result<T> + Send,
    ) -> T {
        cluster::read(&self.cluster.memory, |state| query(&LedgerView::new(state))).unwrap()
    }

    pub fn ledger_miner(&self, address: &str) -> Option<Miner> {
        self.read(|view| view.miner(address))
    }

    pub fn ledger_worker(&self, address: &str, worker: &str) -> Option<Worker> {
        self.read(|view| view.worker(address, worker))
    }

    pub fn totals(&self) -> Totals {
        self.read(|view| view.totals())
    }

    /// Returns a histogram's sample count.
    pub fn histogram(&self, name: &str) -> u64 {
        let count = |one: &Metric| one.get_histogram().get_sample_count();
        metrics(&self.registry, name).iter().map(count).sum()
    }

    /// Returns a metric's value for `label`, or the sum over all labels.
    pub fn metric(&self, name: &str, label: Option<&str>) -> f64 {
        let mut metrics = metrics(&self.registry, name);
        if let Some(label) = label {
            metrics.retain(|one| one.get_label().iter().any(|pair| pair.value() == label));
        }
        let value = |one: &Metric| one.get_counter().get_value() + one.get_gauge().get_value();
        metrics.iter().map(value).sum()
    }

    /// Returns the number of shares that are queued for verification or already hashed. Unlike the
    /// queue length, this does not fall while a test waits for it.
    pub fn queued_or_hashed(&self) -> f64 {
        self.metric("verification_queue", None) + self.histogram("hash_seconds") as f64
    }

    /// Returns the number of connections closed for `reason`.
    pub fn disconnects(&self, reason: &str) -> f64 {
        self.metric("disconnects_total", Some(reason))
    }

    pub async fn until_disconnects(&self, reason: &str, count: f64) {
        let description = format!("{count} connections have ended as {reason}");
        eventually(&description, || self.disconnects(reason) == count).await;
    }

    /// Returns the number of connections rejected for `reason`.
    pub fn rejected_connections(&self, reason: &str) -> f64 {
        self.metric("connections_refused_total", Some(reason))
    }

    /// Returns the number of bans of `kind` issued by this node.
    pub fn bans(&self, kind: &str) -> f64 {
        self.metric("bans_total", Some(kind))
    }
}

/// Starts a pool whose listener treats loopback connections as proxied.
pub async fn proxied(change: impl FnOnce(&mut StratumConfig)) -> Pool {
    let mut config = config();
    config.listeners[0].proxied_from = vec!["127.0.0.0/8".parse().unwrap()];
    change(&mut config);
    Pool::with(config).await
}

/// Returns a PROXY protocol v2 header for TCP over IPv4 from `source`, port 4444.
pub fn proxy_header(source: [u8; 4]) -> Vec<u8> {
    let mut header = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c".to_vec();
    header.extend_from_slice(&source);
    header.extend_from_slice(&[127, 0, 0, 1]);
    header.extend_from_slice(&4_444_u16.to_be_bytes());
    header.extend_from_slice(&5_077_u16.to_be_bytes());
    header
}

/// Returns all series of a metric.
pub fn metrics(registry: &prometheus::Registry, name: &str) -> Vec<Metric> {
    let (families, name) = (registry.gather(), format!("raftpool_stratum_{name}"));
    let family = families.iter().find(|family| family.name() == name);
    family.map_or_else(Vec::new, |family| family.get_metric().to_vec())
}
