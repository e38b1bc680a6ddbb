//! A network without daemons, and a job that no daemon gave.

use std::sync::Arc;

use raftpool_chain::{Address, BlockHeader, DaemonSet, Hash, MiningDaemon, Network, Template};
use raftpool_pow::{Algorithm, Difficulty};

pub(crate) use super::jobs::SILENCE_MAX;
use super::jobs::{Job, JobBoard};

const POOL: &str = "xet:pg6nn3q3fqqaw0h7p689ul4a0tz9z76kkj6ys2umexs08flsrvmsqg4eea0";

/// No daemon at all.
pub(crate) fn daemons() -> Arc<dyn MiningDaemon> {
    DaemonSet::start(Vec::new(), Network::Devnet)
}

/// The address that blocks pay to.
pub(crate) fn pool_address() -> Address {
    Address::parse(POOL, Network::Devnet).unwrap()
}

/// A template with so many transactions, on a tip that all of its height have.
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

/// Publishes a job.
pub(crate) fn job(jobs: &JobBoard) -> Arc<Job> {
    jobs.publish(template(1, 1, 0), 1)
}
