//! Creates the server's components and wires them together.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::{Clock, Cluster};
use raftpool_net::tls::server_config;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::accept::Acceptor;
use super::broadcast::Broadcast;
use super::connected_workers::ConnectedWorkers;
use super::connection::Timeouts;
use super::handshake::Port;
use super::listener::Listener;
use super::regulation::Regulation;
use super::rejection_limiter::RejectionLimiter;
use super::{StratumServer, maintenance, tokens};
use crate::abuse::ban_proposer::BanProposer;
use crate::abuse::bans::Bans;
use crate::abuse::connection_limits::ConnectionLimits;
use crate::abuse::new_workers::NewWorkers;
use crate::availability::Availability;
use crate::coin::Coin;
use crate::config::{StratumConfig, Verification};
use crate::context::Context;
use crate::difficulty::limit::ShareLimit;
use crate::difficulty::vardiff::VardiffTarget;
use crate::error::StratumError;
use crate::login::authorize::Authorizer;
use crate::login::guard::LoginGuard;
use crate::metrics::Metrics;
use crate::share::blocks::FoundBlocks;
use crate::share::credit::{BatchLimits, Batcher};
use crate::share::proposer::Proposer;
use crate::share::reports::Reports;
use crate::share::responder::Responder;
use crate::share::verifier::Verifier;
use crate::share::verify::Validator;
use crate::shared::Shared;
use crate::terms;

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
pub struct StratumDeps {
    /// The cluster handle of the server's coin, for recording shares and blocks and looking up
    /// workers.
    pub cluster: Arc<dyn Cluster>,
    /// Wall clock for the timestamps in commands.
    pub clock: Arc<dyn Clock>,
    /// Each server needs its own registry.
    pub registry: prometheus::Registry,
    pub identity: NodeIdentity,
    /// While the node is unavailable, the server closes its connections and rejects new ones.
    pub availability: Availability,
}

impl StratumServer {
    /// Binds the listeners and starts serving. Must be called within a tokio runtime.
    ///
    /// # Errors
    ///
    /// Fails if an address is in use, the coin does not support a listener's protocol, or threads or
    /// metrics cannot be created. The node has validated the keys with
    /// [`StratumSection::check`](crate::StratumSection::check).
    pub async fn start<C: Coin>(
        config: StratumConfig,
        deps: StratumDeps,
        coin: Arc<C>,
    ) -> Result<Self, StratumError> {
        let listeners = listen(if config.is_simulated { &[] } else { &config.listeners }).await?;
        let addresses = listeners.iter().map(|(_, address)| *address).collect();
        let stop = CancellationToken::new();
        let blocks = TaskTracker::new();
        let (context, batcher, ban_proposer) = build(&config, &deps, coin, blocks.clone())?;
        let ports = open_ports(&config, &context)?;
        let jobs = context.coin.run(stop.clone());

        let shared = context.shared.clone();
        let connections = shared.connections.clone();
        let drain = shared.drain.clone();
        connections.spawn(Broadcast::new(context.clone()).run());
        let acceptors = ports.into_iter().map(|port| Acceptor::new(shared.clone(), port));
        let acceptors: Vec<_> = acceptors.collect();
        for (index, (listener, address)) in listeners.into_iter().enumerate() {
            let Listener { protocol, encryption, .. } = config.listeners[index];
            tracing::info!(%address, speaks = ?protocol, ?encryption, "listening for miners");
            connections.spawn(acceptors[index].clone().run(listener));
        }
        connections.spawn(maintenance::prune_idle(shared.clone(), drain.clone()));
        connections.spawn(Regulation::new(shared.clone(), &config).run(drain.clone()));
        connections.spawn(tokens::watch(shared.clone(), drain.clone()));
        connections.spawn(terms::watch(shared.clone(), drain.clone()));
        connections.spawn(ban_proposer.run(drain.clone()));
        let certificate = config.certificate.map(|certificate| {
            let metrics = shared.metrics.clone();
            tokio::spawn(maintenance::watch_certificate(certificate, metrics))
        });
        Ok(Self {
            shared,
            context,
            addresses,
            acceptors,
            jobs: tokio::spawn(jobs),
            batcher: tokio::spawn(batcher.run(stop.clone())),
            _on_drop: [drain.drop_guard(), stop.clone().drop_guard()],
            stop,
            blocks,
            certificate,
            drain_time: Duration::from_millis(config.limits.drain_ms),
        })
    }
}

async fn listen(configured: &[Listener]) -> Result<Vec<(TcpListener, SocketAddr)>, StratumError> {
    let mut listeners = Vec::with_capacity(configured.len());
    for address in configured.iter().map(|listener| listener.address) {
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
    let tls = config.certificate.clone().map(|certificate| Arc::new(server_config(certificate)));
    let port = |listener: &Listener| {
        let Listener { address, protocol, .. } = listener;
        let handler =
            C::handler(context, *protocol).ok_or_else(|| StratumError::InvalidConfig {
                setting: "listeners",
                problem: format!("of {address}: this coin does not support {}", protocol.name()),
            })?;
        Ok(Port {
            port_options: Arc::new(listener.port_options()),
            listener: listener.clone(),
            tls: tls.clone(),
            hello_timeout: config.limits.hello_timeout(handler.hello_max()),
            handler,
        })
    };
    config.listeners.iter().map(port).collect()
}

/// Creates and connects all components. The caller must run the batcher and the ban proposer.
fn build<C: Coin>(
    config: &StratumConfig,
    deps: &StratumDeps,
    coin: Arc<C>,
    blocks: TaskTracker,
) -> Result<(Arc<Context<C>>, Batcher, BanProposer), StratumError> {
    let node_id = deps.identity.node_id;
    let metrics = Metrics::register(&deps.registry)?;
    let proposer = Proposer { cluster: deps.cluster.clone(), clock: deps.clock.clone(), node_id };

    let availability = deps.availability.clone();
    let shed = metrics.abuse.shed.clone();
    let limits = ConnectionLimits::new(config, availability.clone(), shed);
    let connected_workers = Arc::<ConnectedWorkers>::default();
    let (bans, ban_proposer) = Bans::new(
        config.section.bans,
        connected_workers.clone(),
        metrics.clone(),
        proposer.clone(),
    );
    let new_workers = Arc::new(NewWorkers::new(metrics.abuse.new_workers.clone()));
    let guard = Arc::new(LoginGuard::new(deps.clock.clone(), metrics.clone(), new_workers.clone()));

    let reports = Arc::new(Reports::new(new_workers.clone()));
    let responder = Arc::new(Responder {
        metrics: metrics.clone(),
        reports: reports.clone(),
        bans: bans.clone(),
        grace_heights: config.section.grace_heights,
        tally: Default::default(),
        accepted_shares: Default::default(),
        accepted_work: Default::default(),
    });
    let (validator, batcher) = build_validator(config, deps, proposer, &responder, &coin, blocks);
    let has_threads =
        config.section.verification != Verification::WithoutHashing && !config.is_simulated;
    let verifier = has_threads.then(|| Verifier::start(config, validator.clone())).transpose()?;
    let shared = Arc::new(Shared {
        cluster: deps.cluster.clone(),
        clock: deps.clock.clone(),
        authorizer: build_authorizer(config, deps, &guard, &validator),
        metrics,
        availability,
        drain: CancellationToken::new(),
        connections: TaskTracker::new(),
        next_number: AtomicU64::new(1),
        clients: Mutex::default(),
        connected_workers,
        limits,
        rejection_limiter: RejectionLimiter::default(),
        guard,
        bans,
        new_workers,
        share_limit: ShareLimit {
            window_shares_min: config.limits.window_shares_min,
            minimum_difficulty: config.section.minimum_difficulty,
        },
        load: validator.load.clone(),
        block_claims: Arc::default(),
        responder,
        reports,
        timeouts: Timeouts::of(config),
        login_timed_out: C::LOGIN_TIMED_OUT,
        line_bytes_max: config.limits.line_bytes_max,
        malformed_lines_max: config.limits.malformed_lines_max,
        requests_before_authorization_max: config.limits.requests_before_authorization_max,
        shares_in_flight_max: config.limits.shares_in_flight_per_connection,
    });
    let new_recipients = Mutex::default();
    let context = Arc::new(Context { shared, coin, verifier, validator, new_recipients });
    Ok((context, batcher, ban_proposer))
}

fn build_authorizer<C: Coin>(
    config: &StratumConfig,
    deps: &StratumDeps,
    guard: &Arc<LoginGuard>,
    validator: &Validator<C>,
) -> Authorizer {
    let responder = &validator.responder;
    Authorizer {
        cluster: deps.cluster.clone(),
        payees: validator.coin.clone(),
        has_cryptonote_logins: C::HAS_CRYPTONOTE_LOGINS,
        target: VardiffTarget {
            interval_ms: config.section.target_share_interval_ms,
            minimum: config.section.minimum_difficulty,
            maximum: config.section.maximum_difficulty,
        },
        starting_difficulty: config.section.starting_difficulty,
        rental_minimum_difficulty: config.section.rental_minimum_difficulty,
        load: (config.section.share_interval_max_ms > 0).then(|| validator.load.clone()),
        guard: guard.clone(),
        bans: responder.bans.clone(),
        shed: responder.metrics.abuse.shed.clone(),
        new_workers: responder.reports.new_workers.clone(),
    }
}

fn build_validator<C: Coin>(
    config: &StratumConfig,
    deps: &StratumDeps,
    proposer: Proposer,
    responder: &Arc<Responder>,
    coin: &Arc<C>,
    block_tasks: TaskTracker,
) -> (Arc<Validator<C>>, Batcher) {
    let limits = BatchLimits {
        queue_max: config.limits.credit_queue_max,
        linger: Duration::from_millis(config.limits.batch_linger_ms),
        crowd_linger: (config.section.verification != Verification::WithoutHashing)
            .then(|| Duration::from_millis(config.limits.batch_crowd_linger_ms)),
        shares_max: config.limits.batch_shares_max,
        in_flight: config.limits.batches_in_flight,
        no_quorum_wait: config.limits.no_quorum_wait(),
    };
    let epoch = deps.identity.epoch;
    let (credit, batcher) =
        Batcher::new(limits, proposer.clone(), responder.clone(), deps.availability.clone(), epoch);
    let blocks = Arc::new(FoundBlocks {
        proposer,
        responder: responder.clone(),
        no_quorum_wait: config.limits.no_quorum_wait(),
        runtime: Handle::current(),
        tasks: block_tasks,
    });
    let validator = Arc::new(Validator {
        responder: responder.clone(),
        credit,
        blocks,
        coin: coin.clone(),
        load: Arc::default(),
        checks_difficulty: config.section.verification == Verification::Full,
        mock_hash: config.mock_hash,
        hashes_inline: config.is_simulated
            && config.section.verification != Verification::WithoutHashing,
    });
    (validator, batcher)
}
