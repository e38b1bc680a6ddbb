//! Independently verifies accepted shares by rehashing the work with the portable hasher and
//! comparing it with its job.

use std::collections::{HashMap, HashSet};

use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::{Algorithm, Difficulty, Hasher};

/// Number of extra nonce bytes that a miner must not change.
const FIXED_SIZE: usize = 28;

/// The jobs and accepted shares of one session.
#[derive(Default)]
pub struct Oracle {
    jobs: HashMap<Vec<u8>, (MinerWork, u64)>,
    accepted: HashSet<Vec<u8>>,
    newest: Option<MinerWork>,
}

impl Oracle {
    pub fn job(&mut self, work: MinerWork, difficulty: u64) {
        let fixed = work.extra_nonce[..FIXED_SIZE].to_vec();
        self.jobs.insert(fixed, (work, difficulty));
        self.newest = Some(work);
    }

    pub fn newest(&self) -> Option<MinerWork> {
        self.newest
    }

    /// Records an accepted share, and panics if it should have been rejected.
    pub fn accept(&mut self, work: &MinerWork) {
        let bytes = work.to_bytes();
        let job = self.jobs.get(&work.extra_nonce[..FIXED_SIZE]);
        let (job, difficulty) = job.expect("accepted for a job that was not sent");
        assert_eq!(work.work_hash, job.work_hash, "accepted with another work");
        assert_eq!(work.miner_key, job.miner_key, "accepted for another key");
        let earlier = job.timestamp_ms.checked_sub(work.timestamp_ms);
        // The job's timestamp has an offset, which the chain does not require.
        assert!(earlier.is_none_or(|by| by < 256), "accepted from before");
        let target = Difficulty::from_u64(*difficulty).unwrap().target();
        assert!(target.is_met_by(&hash(work)), "accepted without the work");
        assert!(self.accepted.insert(bytes.to_vec()), "accepted twice");
    }

    pub fn accepted(&self) -> usize {
        self.accepted.len()
    }
}

/// Hashes `work` with the portable implementation.
fn hash(work: &MinerWork) -> [u8; 32] {
    let mut hasher = Hasher::portable();
    hasher.hash(Algorithm::V3, &work.to_bytes()).unwrap()
}
