//! Creates the server's components and wires them together.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin::Payees;
use raftpool_ledger::{Clock, Cluster};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::accept::Accept;
use super::arrival::Port;
use super::connection::Times;
use super::farewells::Farewells;
use super::listener::Listener;
use super::regulation::Regulation;
use super::{StratumServer, tokens, upkeep};
use crate::abuse::ban_proposer::BanProposer;
use crate::abuse::bans::Bans;
use crate::abuse::blocked_addresses::BlockedAddresses;
use crate::abuse::connection_limits::ConnectionLimits;
use crate::abuse::newcomers::Newcomers;
use crate::abuse::shedding::Shedding;
use crate::coin::Coin;
use crate::config::{StratumConfig, Verification};
use crate::context::Context;
use crate::difficulty::load::ShortestInterval;
use crate::difficulty::vardiff::Aim;
use crate::error::StratumError;
use crate::login::authorize::Authorizer;
use crate::login::gatekeeper::Gatekeeper;
use crate::metrics::Metrics;
use crate::share::answers::Answers;
use crate::share::blocks::FoundBlocks;
use crate::share::credit::{Batcher, Limits};
use crate::share::proposer::Proposer;
use crate::share::reports::Reports;
use crate::share::verify::{Bounds, Task, Validator, Verifier, Verify};
use crate::shared::Shared;

/// Uniquely identifies this process among all past and present processes of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeIdentity {
    /// From 1 to 2^32 - 1.
    pub node_id: u64,
    /// Numbers the node's processes, from 1. It must increase with every start, because extra
    /// nonces and batch IDs are unique only within an epoch.
    pub epoch: u64,
}

impl NodeIdentity {
    /// Returns a tag that distinguishes this process's job IDs from those of other nodes and
    /// earlier starts.
    pub fn tag(self) -> u32 {
        let mut name = [0; 16];
        name[..8].copy_from_slice(&self.node_id.to_be_bytes());
        name[8..].copy_from_slice(&self.epoch.to_be_bytes());
        let hash = blake3::hash(&name);
        let [a, b, c, d, ..] = *hash.as_bytes();
        u32::from_be_bytes([a, b, c, d])
    }
}

/// The coin-independent dependencies of the server.
pub struct StratumParts {
    /// The cluster handle of the server's coin, for recording shares and blocks and looking up
    /// workers.
    pub cluster: Arc<dyn Cluster>,
    /// Wall clock for the timestamps in commands.
    pub clock: Arc<dyn Clock>,
    /// Each server needs its own registry.
    pub registry: prometheus::Registry,
    pub identity: NodeIdentity,
}

impl StratumServer {
    /// Binds the listeners and starts serving. Must be called within a tokio runtime.
    ///
    /// # Errors
    ///
    /// Fails if a setting is invalid, an address is in use, or threads or metrics cannot be
    /// created.
    pub async fn start<C: Coin>(
        config: StratumConfig,
        parts: StratumParts,
        coin: Arc<C>,
    ) -> Result<Self, StratumError> {
        config.check()?;
        let listeners = listen(&config.listeners).await?;
        let addresses = listeners.iter().map(|(_, address)| *address).collect();
        let (stop, blocks) = (CancellationToken::new(), TaskTracker::new());
        let (context, batcher, ban_proposer) = build(&config, &parts, coin, blocks.clone())?;
        let ports = open_ports(&config, &context)?;
        let jobs = context.coin.run(stop.clone());

        let shared = context.shared.clone();
        let (connections, drain) = (shared.connections.clone(), shared.drain.clone());
        for ((listener, address), port) in listeners.into_iter().zip(ports) {
            let Listener { speaks, encryption, .. } = port.listener;
            tracing::info!(%address, ?speaks, ?encryption, "listening for miners");
            let accept = Accept::new(shared.clone(), port);
            connections.spawn(accept.run(listener));
        }
        connections.spawn(upkeep::forget_idle(shared.clone(), drain.clone()));
        connections.spawn(Regulation::new(shared.clone(), &config).run(drain.clone()));
        connections.spawn(tokens::watch(shared.clone(), drain.clone()));
        connections.spawn(ban_proposer.run(drain.clone()));
        let certificate = config.certificate.map(|certificate| {
            let metrics = shared.metrics.clone();
            tokio::spawn(upkeep::follow_certificate(certificate, metrics))
        });
        Ok(Self {
            shared,
            context,
            addresses,
            jobs: tokio::spawn(jobs),
            batcher: tokio::spawn(batcher.run(stop.clone())),
            _on_drop: [drain.drop_guard(), stop.clone().drop_guard()],
            stop,
            blocks,
            certificate,
            drain_time: Duration::from_millis(config.drain_ms),
        })
    }
}

async fn listen(wanted: &[Listener]) -> Result<Vec<(TcpListener, SocketAddr)>, StratumError> {
    let mut listeners = Vec::with_capacity(wanted.len());
    for address in wanted.iter().map(|listener| listener.address) {
        let failed = |source| StratumError::Listen { address, source };
        let listener = TcpListener::bind(address).await.map_err(failed)?;
        let bound = listener.local_addr().map_err(failed)?;
        listeners.push((listener, bound));
    }
    Ok(listeners)
}

fn open_ports<C: Coin>(
    config: &StratumConfig,
    context: &Arc<Context<C>>,
) -> Result<Vec<Port>, StratumError> {
    let tls = config.certificate.as_ref();
    let tls = tls.map(|certificate| certificate.server_config());
    let tls = tls.transpose().map_err(StratumError::Tls)?;
    let port = |listener: &Listener| {
        let Listener { address, speaks, .. } = listener;
        let handler = C::handler(context, *speaks).ok_or_else(|| StratumError::InvalidConfig {
            setting: "listeners",
            problem: format!("of {address}: this coin does not support {}", speaks.name()),
        })?;
        Ok(Port {
            port_options: Arc::new(listener.port_options()),
            listener: listener.clone(),
            tls: tls.clone(),
            hello: config.hello(handler.hello_max()),
            handler,
        })
    };
    config.listeners.iter().map(port).collect()
}

/// Creates and connects all components. The caller must run the batcher and the ban proposer.
fn build<C: Coin>(
    config: &StratumConfig,
    parts: &StratumParts,
    coin: Arc<C>,
    blocks: TaskTracker,
) -> Result<(Arc<Context<C>>, Batcher, BanProposer), StratumError> {
    let node_id = parts.identity.node_id;
    let metrics = Metrics::register(&parts.registry)?;
    let proposer = Proposer { cluster: parts.cluster.clone(), clock: parts.clock.clone(), node_id };

    let blocked = Arc::new(BlockedAddresses::new(config.bans));
    let limits = ConnectionLimits::new(config, blocked.clone(), metrics.abuse.shed.clone());
    let (bans, ban_proposer) = Bans::new(config.bans, blocked, metrics.clone(), proposer.clone());
    let newcomers = Arc::new(Newcomers::new(metrics.abuse.newcomers.clone()));
    let gatekeeper = Arc::new(Gatekeeper::new(parts.clock.clone(), metrics.clone()));

    let reports = Arc::new(Reports::new(newcomers.clone()));
    let answers = Arc::new(Answers {
        metrics: metrics.clone(),
        reports: reports.clone(),
        bans: bans.clone(),
        grace_heights: config.grace_heights,
    });
    let (validator, batcher) = build_validator(config, parts, proposer, &answers, &coin, blocks);
    let load = Arc::<AtomicUsize>::default();
    let verifier = start_verifier(config, &metrics, &load, &validator)?;
    let shared = Arc::new(Shared {
        cluster: parts.cluster.clone(),
        clock: parts.clock.clone(),
        authorizer: build_authorizer(config, parts, coin.clone(), &gatekeeper, &answers, load),
        metrics,
        drain: CancellationToken::new(),
        connections: TaskTracker::new(),
        next_number: AtomicU64::new(1),
        clients: Mutex::default(),
        connected_workers: Arc::default(),
        limits,
        farewells: Farewells::default(),
        gatekeeper,
        bans,
        newcomers,
        shortest_interval: ShortestInterval::default(),
        answers,
        reports,
        times: Times::of(config),
        login_timed_out: C::LOGIN_TIMED_OUT,
        line_bytes_max: config.line_bytes_max,
        malformed_lines_max: config.malformed_lines_max,
        requests_before_authorization_max: config.requests_before_authorization_max,
        shares_in_flight_max: config.shares_in_flight_per_connection,
    });
    let context = Arc::new(Context { shared, coin, verifier, validator });
    Ok((context, batcher, ban_proposer))
}

fn build_authorizer(
    config: &StratumConfig,
    parts: &StratumParts,
    payees: Arc<dyn Payees>,
    gatekeeper: &Arc<Gatekeeper>,
    answers: &Answers,
    load: Arc<AtomicUsize>,
) -> Authorizer {
    Authorizer {
        cluster: parts.cluster.clone(),
        payees,
        aim: Aim {
            interval_ms: config.target_share_interval_ms,
            minimum: config.minimum_difficulty,
            maximum: config.maximum_difficulty,
        },
        starting_difficulty: config.starting_difficulty,
        gatekeeper: gatekeeper.clone(),
        bans: answers.bans.clone(),
        shedding: Shedding {
            load,
            queue_max: config.verification_queue_max,
            metrics: answers.metrics.clone(),
        },
        newcomers: answers.reports.newcomers.clone(),
    }
}

fn build_validator<C: Coin>(
    config: &StratumConfig,
    parts: &StratumParts,
    proposer: Proposer,
    answers: &Arc<Answers>,
    coin: &Arc<C>,
    block_tasks: TaskTracker,
) -> (Arc<Validator<C>>, Batcher) {
    let limits = Limits {
        queue_max: config.credit_queue_max,
        linger: Duration::from_millis(config.batch_linger_ms),
        crowd_linger: (config.verification != Verification::WithoutHashing)
            .then(|| Duration::from_millis(config.batch_crowd_linger_ms)),
        shares_max: config.batch_shares_max,
        in_flight: config.batches_in_flight,
        no_quorum_wait: config.no_quorum_wait(),
    };
    let epoch = parts.identity.epoch;
    let (credit, batcher) = Batcher::new(limits, proposer.clone(), answers.clone(), epoch);
    let blocks = Arc::new(FoundBlocks {
        proposer,
        answers: answers.clone(),
        no_quorum_wait: config.no_quorum_wait(),
        runtime: Handle::current(),
        tasks: block_tasks,
    });
    let validator = Arc::new(Validator {
        answers: answers.clone(),
        credit,
        blocks,
        coin: coin.clone(),
        checks_difficulty: config.verification != Verification::CostOnly,
    });
    (validator, batcher)
}

fn start_verifier<C: Coin>(
    config: &StratumConfig,
    metrics: &Metrics,
    load: &Arc<AtomicUsize>,
    validator: &Arc<Validator<C>>,
) -> Result<Option<Verifier<Task<C>>>, StratumError> {
    if config.verification == Verification::WithoutHashing {
        return Ok(None);
    }
    let validator = validator.clone();
    let verify: Verify<Task<C>> = Arc::new(move || {
        let (validator, mut hasher) = (validator.clone(), validator.coin.new_hasher());
        Box::new(move |task| validator.verify(&mut hasher, task))
    });
    let bounds = Bounds {
        queue_max: config.verification_queue_max,
        per_source_max: config.unverified_shares_per_ip_max,
    };
    let (threads, metrics) = (config.verifier_threads, metrics.clone());
    Verifier::start(threads, bounds, metrics, load.clone(), verify).map(Some)
}
