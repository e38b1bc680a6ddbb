//! The XELIS implementation of the mining server's coin traits.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use raftpool_coin_traits::{Addresses, CountSubmission, FoundBlock, HashError, Mining, Payees};
use raftpool_stratum::{
    Coin, Handler, NodeIdentity, Protocol, StratumConfig, StratumDeps, StratumError, StratumServer,
};
use raftpool_xelis_chain::{Address, MiningDaemon, Network, Template};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::address::{XelisAddresses, parse_payee};
use crate::block::{Block, BlockSubmitter};
use crate::extra_nonce::ExtraNonces;
use crate::jobs::{Job, JobBoard};
use crate::templates::{self, JobIntervals};
use crate::work::{self, Hasher, Work};
use crate::{listeners, parents};

const NO_DAEMON: &str =
    "stale share: the pool has lost contact with its daemons, and its latest job is too old";

/// The server context for the XELIS protocols.
pub(crate) type Context = raftpool_stratum::Context<Xelis>;

/// The XELIS-specific dependencies of a mining server.
pub struct XelisDeps {
    /// Receives found blocks. Its `submit_block` sends to every daemon.
    pub daemons: Arc<dyn MiningDaemon>,
    /// The newest template, or `None` until the first one arrives.
    pub templates: watch::Receiver<Option<Arc<Template>>>,
    /// Random key for the MAC in extra nonces.
    pub extra_nonce_key: [u8; 32],
    /// The address that receives block rewards.
    pub pool_address: Address,
    /// The network to which miners' addresses must belong.
    pub network: Network,
}

/// Starts the mining server for XELIS. Must be called within a Tokio runtime.
///
/// # Errors
///
/// Fails like [`StratumServer::start`], or if the node's ID does not fit into an extra nonce.
pub async fn start(
    config: StratumConfig,
    deps: StratumDeps,
    xelis: XelisDeps,
) -> Result<StratumServer, StratumError> {
    let coin = Xelis::new(&config, deps.identity, xelis)?;
    StratumServer::start(config, deps, Arc::new(coin)).await
}

pub(crate) struct Xelis {
    pub(crate) jobs: Arc<JobBoard>,
    pub(crate) extra_nonces: ExtraNonces,
    daemons: Arc<dyn MiningDaemon>,
    templates: watch::Receiver<Option<Arc<Template>>>,
    network: Network,
    pace: JobIntervals,
}

impl Xelis {
    fn new(
        config: &StratumConfig,
        identity: NodeIdentity,
        deps: XelisDeps,
    ) -> Result<Self, StratumError> {
        let miner_key = *deps.pool_address.public_key();
        Ok(Self {
            jobs: Arc::new(JobBoard::new(identity.tag(), miner_key)),
            extra_nonces: ExtraNonces::new(deps.extra_nonce_key, identity.node_id, identity.epoch)?,
            daemons: deps.daemons,
            templates: deps.templates,
            network: deps.network,
            pace: JobIntervals {
                refresh: Duration::from_millis(config.limits.job_refresh_ms),
                same_tips: Duration::from_millis(config.limits.same_tips_interval_ms),
            },
        })
    }
}

impl Payees for Xelis {
    fn canonical_payee(&self, text: &str) -> Result<String, String> {
        Ok(parse_payee(text, self.network)?.as_str().to_owned())
    }

    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String> {
        if address == pool_address {
            return Ok(());
        }
        XelisAddresses::new(self.network).check_payee(address, pool_address)
    }
}

impl Mining for Xelis {
    type Job = Job;
    type Work = Work;
    type Hasher = Hasher;

    fn oldest_job_number(&self) -> u64 {
        self.jobs.oldest_number()
    }

    fn heights_late(&self, job: &Job) -> u64 {
        self.jobs.heights_late(job)
    }

    fn withdrawal_reason(&self, _: &Job) -> Option<&'static str> {
        self.jobs.is_feed_stalled().then_some(NO_DAEMON)
    }

    fn fingerprint(work: &Work) -> u128 {
        work.fingerprint()
    }

    fn new_hasher(&self) -> Hasher {
        Hasher::new()
    }

    fn hash(hasher: &mut Hasher, job: &Job, work: &Work) -> Result<[u8; 32], HashError> {
        let hash = hasher.hash(job, work);
        hash.ok_or(HashError::Invalid("the work has no valid hash"))
    }

    fn meets(hash: &[u8; 32], difficulty: u64) -> bool {
        work::meets(hash, difficulty)
    }

    fn difficulty_of(hash: &[u8; 32]) -> String {
        work::difficulty_of(hash).to_string()
    }

    fn is_block(&self, job: &Job, hash: &[u8; 32]) -> bool {
        job.is_block(hash)
    }

    fn block(&self, job: &Job, work: &Work, count: CountSubmission) -> FoundBlock {
        let (block, daemons) = (Block::new(job, work), self.daemons.clone());
        let submitter = BlockSubmitter { daemons, count };
        FoundBlock {
            hash: block.hash.0,
            difficulty: job.template.difficulty.to_string(),
            submission: Box::pin(async move { submitter.submit(block).await }),
        }
    }
}

impl Coin for Xelis {
    const LOGIN_TIMED_OUT: &'static str = "timed out waiting for subscribe and authorize";

    fn subscribe(&self) -> watch::Receiver<Option<Arc<Job>>> {
        self.jobs.subscribe()
    }

    fn run(&self, stop: CancellationToken) -> BoxFuture<'static, ()> {
        let (jobs, templates) = (self.jobs.clone(), self.templates.clone());
        let publish = templates::follow(jobs.clone(), templates, self.pace, stop.clone());
        let query_parents = parents::follow(jobs, self.daemons.clone(), stop);
        Box::pin(async {
            tokio::join!(publish, query_parents);
        })
    }

    fn handler(context: &Arc<Context>, protocol: Protocol) -> Option<Arc<dyn Handler>> {
        listeners::handler(context.clone(), protocol)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jobs::TEMPLATE_TIMEOUT;
    use crate::testing;

    fn xelis() -> Xelis {
        let identity = NodeIdentity { node_id: 1, epoch: 1 };
        Xelis::new(&StratumConfig::new(Vec::new()), identity, testing::deps()).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn job_is_withdrawn_when_templates_stop_arriving() {
        let xelis = xelis();
        let job = testing::job(&xelis.jobs);
        xelis.jobs.record_template();
        assert_eq!(xelis.withdrawal_reason(&job), None);
        tokio::time::advance(TEMPLATE_TIMEOUT + Duration::from_secs(1)).await;
        assert_eq!(xelis.withdrawal_reason(&job), Some(NO_DAEMON));
    }

    #[tokio::test]
    async fn work_is_hashed_with_the_algorithm_of_its_job() {
        let xelis = xelis();
        let work = Work::from_hex(&"00".repeat(112)).unwrap();
        let hash = Xelis::hash(&mut xelis.new_hasher(), &testing::job(&xelis.jobs), &work);
        // The official test vector for 112 zero bytes.
        let zeros = "69ac67285efd5ca22afc05c4ecee5bda169de4e9ef08fa39d4a6798494cd67a3";
        assert_eq!(hex::encode(hash.unwrap()), zeros);
    }
}
