//! Implements the mining server's coin traits for Monero.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::future::BoxFuture;
use raftpool_coin_traits::{Addresses, CountSubmission, FoundBlock, HashError, Mining, Payees};
use raftpool_monero_chain::{Address, DaemonSet, Difficulty, MoneroAddresses, Network};
use raftpool_stratum::{
    Coin, Handler, IncomingConnection, NodeIdentity, Protocol, RequestId, StratumConfig,
    StratumDeps, StratumError, StratumServer,
};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::block::Submission;
use crate::feed::Feed;
use crate::hasher::Hasher;
use crate::jobs::{Job, JobBoard};
use crate::messages::write_error;
use crate::metrics::Metrics;
use crate::session::Session;
use crate::templates::TemplateFetcher;
use crate::work::{Work, share_difficulty};

/// The mining server's context, specialized for Monero.
pub(crate) type Context = raftpool_stratum::Context<Monero>;

/// Monero-specific dependencies of the mining server.
pub struct MoneroDeps {
    /// Provides templates and receives blocks. The caller must poll it with [`DaemonSet::run`].
    /// On average, miners work on an old tip for half of the poll interval.
    pub daemons: DaemonSet,
    /// Needs one thread per verifier thread. The server sets its seeds.
    pub hasher: Arc<dyn Hasher>,
    /// The standard address that blocks pay to.
    pub pool_address: Address,
    /// The network that miners' addresses must belong to.
    pub network: Network,
    /// The host and port that a draining node redirects its miners to. XMRig uses them instead of
    /// its configured pool URL until it restarts. With `None`, miners reconnect to their own URLs.
    pub reconnect_to: Option<(String, u16)>,
}

/// Starts the mining server for Monero. It serves jobs as soon as a daemon and the hasher are
/// available.
///
/// Must be called within a tokio runtime.
///
/// # Errors
///
/// See [`StratumServer::start`].
pub async fn start(
    config: StratumConfig,
    parts: StratumDeps,
    monero: MoneroDeps,
) -> Result<(StratumServer, Feed), StratumError> {
    let board = Arc::new(JobBoard::new(Metrics::register(&parts.registry)?));
    let coin = Monero {
        templates: TemplateFetcher {
            board: board.clone(),
            daemons: monero.daemons,
            hasher: monero.hasher,
            pool_address: monero.pool_address,
            network: monero.network,
            refresh: Duration::from_millis(config.limits.job_refresh_ms),
        },
        identity: parts.identity,
        reconnect_to: monero.reconnect_to,
    };
    let server = StratumServer::start(config, parts, Arc::new(coin)).await?;
    Ok((server, Feed(board)))
}

/// Monero's implementation of the coin traits.
pub(crate) struct Monero {
    templates: TemplateFetcher,
    pub(crate) identity: NodeIdentity,
    pub(crate) reconnect_to: Option<(String, u16)>,
}

impl Monero {
    pub(crate) fn board(&self) -> &JobBoard {
        &self.templates.board
    }

    fn parse_payee(&self, text: &str) -> Result<Address, String> {
        Address::parse(text, self.templates.network).map_err(|error| {
            // The server already prefixes the message with "invalid address".
            let problem = error.to_string().replace("invalid Monero address: ", "");
            format!("{problem} (this port is for Monero)")
        })
    }
}

impl Payees for Monero {
    fn canonical_payee(&self, text: &str) -> Result<String, String> {
        Ok(self.parse_payee(text)?.as_str().to_owned())
    }

    fn check_payee(&self, address: &str, _: &str) -> Result<(), String> {
        let pool_address = self.templates.pool_address.as_str();
        if address == pool_address {
            return Ok(());
        }
        MoneroAddresses::new(self.templates.network).check_payee(address, pool_address)
    }
}

impl Mining for Monero {
    type Job = Job;
    type Work = Work;
    type Hasher = Arc<dyn Hasher>;

    fn oldest_job_number(&self) -> u64 {
        self.board().oldest_number()
    }

    fn heights_late(&self, job: &Job) -> u64 {
        self.board().heights_late(job)
    }

    fn withdrawal_reason(&self, _: &Job) -> Option<&'static str> {
        self.board().withdrawal_reason()
    }

    fn fingerprint(work: &Work) -> u128 {
        work.fingerprint()
    }

    fn new_hasher(&self) -> Arc<dyn Hasher> {
        self.templates.hasher.clone()
    }

    fn hash(hasher: &mut Arc<dyn Hasher>, job: &Job, work: &Work) -> Result<[u8; 32], HashError> {
        work.hash(&**hasher, &job.template)
    }

    fn meets(hash: &[u8; 32], difficulty: u64) -> bool {
        share_difficulty(difficulty).is_met_by(hash)
    }

    fn difficulty_of(hash: &[u8; 32]) -> String {
        Difficulty::from_hash(hash).to_string()
    }

    fn is_block(&self, job: &Job, hash: &[u8; 32]) -> bool {
        job.template.difficulty.is_met_by(hash) && self.board().can_be_paid(job)
    }

    fn claims_block(&self, job: &Job, work: &Work) -> bool {
        work.result.is_some_and(|hash| self.is_block(job, &hash))
    }

    fn block(&self, job: &Job, work: &Work, count: CountSubmission) -> FoundBlock {
        let submission = Submission {
            block: job.template.block(&work.extra_nonce, work.nonce),
            job: job.clone(),
            daemons: self.templates.daemons.clone(),
            board: self.templates.board.clone(),
            count,
        };
        FoundBlock {
            hash: submission.block.id.0,
            difficulty: job.template.difficulty.to_string(),
            submission: Box::pin(submission.run()),
        }
    }
}

impl Coin for Monero {
    const LOGIN_TIMED_OUT: &'static str = "timed out waiting for the login";
    const HAS_CRYPTONOTE_LOGINS: bool = true;

    fn round_difficulty(difficulty: u64) -> u64 {
        let rounded = share_difficulty(difficulty).rounded_for_target();
        u64::try_from(rounded.get()).unwrap_or(difficulty)
    }

    fn subscribe(&self) -> watch::Receiver<Option<Arc<Job>>> {
        self.board().subscribe()
    }

    fn run(&self, stop: CancellationToken) -> BoxFuture<'static, ()> {
        let templates = self.templates.clone();
        Box::pin(async move {
            tokio::select! {
                () = stop.cancelled() => {}
                () = templates.run() => {}
            }
        })
    }

    fn handler(context: &Arc<Context>, protocol: Protocol) -> Option<Arc<dyn Handler>> {
        let handler: Arc<dyn Handler> = Arc::new(StratumHandler(context.clone()));
        (protocol == Protocol::STRATUM).then_some(handler)
    }
}

struct StratumHandler(Arc<Context>);

impl Handler for StratumHandler {
    fn encode_rejection(&self, message: &str) -> BytesMut {
        let mut out = BytesMut::new();
        write_error(&mut out, &RequestId::null(), message);
        out
    }

    fn serve(self: Arc<Self>, connection: IncomingConnection) -> BoxFuture<'static, ()> {
        Box::pin(
            self.0
                .clone()
                .serve_lines(connection, |client, context| Box::new(Session::new(client, context))),
        )
    }
}
