//! Unit test fixtures that need no daemon.

use std::sync::Arc;

use raftpool_ledger::testing::MemoryCluster;
use raftpool_stratum::{
    Availability, JobTerms, NodeIdentity, StratumConfig, StratumDeps, StratumServer,
};
use raftpool_testkit::TestClock;
use raftpool_xelis_chain::{Address, BlockHeader, DaemonSet, Hash, Network, Template};
use raftpool_xelis_pow::{Algorithm, Difficulty};
use tokio::sync::watch;

use crate::XelisDeps;
use crate::jobs::{Job, JobBoard};
use crate::offsets::{Offsets, SentJob};

const POOL: &str = "xet:pg6nn3q3fqqaw0h7p689ul4a0tz9z76kkj6ys2umexs08flsrvmsqg4eea0";

/// Returns dependencies with no daemon and no template.
pub(crate) fn deps() -> XelisDeps {
    XelisDeps {
        daemons: DaemonSet::start(Vec::new(), Network::Devnet),
        templates: watch::Sender::new(None).subscribe(),
        extra_nonce_key: [9; 32],
        pool_address: Address::parse(POOL, Network::Devnet).unwrap(),
        network: Network::Devnet,
    }
}

/// Starts a server with an empty ledger.
pub(crate) async fn server() -> StratumServer {
    let server_deps = StratumDeps {
        cluster: Arc::new(MemoryCluster::new()),
        clock: TestClock::at(1_700_000_000_000),
        registry: prometheus::Registry::new(),
        identity: NodeIdentity { node_id: 1, epoch: 1 },
        availability: Availability::always(),
    };
    let config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
    crate::start(config, server_deps, deps()).await.unwrap()
}

/// Creates a template with the given number of transactions. Templates of the same height share
/// their tip.
pub(crate) fn template(height: u64, timestamp_ms: u64, transactions: u8) -> Arc<Template> {
    let header = BlockHeader {
        version: 6,
        height,
        timestamp_ms,
        nonce: 0,
        extra_nonce: [0; 32],
        tips: vec![Hash([u8::try_from(height % 251).unwrap(); 32])],
        transactions: (0..transactions).map(|number| Hash([number; 32])).collect(),
        miner_key: [5; 32],
    };
    Arc::new(Template {
        work_hash: header.work_hash(),
        header,
        algorithm: Algorithm::V3,
        height,
        topoheight: height,
        difficulty: Difficulty::from_u64(u64::MAX).unwrap(),
        miner_reward_atomic: 0,
    })
}

pub(crate) fn job(jobs: &JobBoard) -> Arc<Job> {
    jobs.publish(template(1, 1, 0), 1)
}

pub(crate) fn terms(difficulty: u64) -> JobTerms {
    JobTerms { difficulty, ..JobTerms::default() }
}

/// Returns a job's own part with these terms and no offset.
pub(crate) fn sent_job(difficulty: u64) -> SentJob {
    Offsets::default().bind(terms(difficulty), |_| 0)
}
