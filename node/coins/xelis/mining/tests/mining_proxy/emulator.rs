//! An emulator of xelis-mining-proxy 1.1.0 and its stratum rigs, for which every hash is a share.
//!
//! The proxy gives a rig the extra nonce of the job that is current when the rig subscribes, with
//! random last four bytes, and keeps it for the rig's whole session. Each job from the pool goes to
//! every rig under a new ID, even if the work is then the same.

use std::collections::VecDeque;

use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_testkit::getwork::{GetworkClient, ServerMessage};
use raftpool_xelis_testkit::*;
use serde_json::json;

const WORKER: &str = "xelis-mining-proxy%20v1.1.0";
/// Number of job IDs that the proxy remembers for each rig.
const JOBS_KEPT: usize = 5;

/// How a rig reacts to a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RigKind {
    /// Like LuminousMiner.
    IgnoresSameWorkHash,
    /// Like BernMiner.
    RestartsNonce,
    KeepsCounting,
}

/// A stratum share, from which the proxy rebuilds the work.
#[derive(Debug, Clone, Copy)]
pub struct Share {
    rig: usize,
    job_id: u64,
    nonce: u64,
}

#[derive(Clone, Copy)]
struct Job {
    id: u64,
    work: MinerWork,
}

struct Rig {
    kind: RigKind,
    /// The job that the rig mines, with its next nonce.
    current: Job,
    /// The jobs that the proxy remembers, oldest first.
    sent: VecDeque<Job>,
    /// After a share for a forgotten job, the proxy never reads from the rig again.
    is_cut_off: bool,
}

impl Rig {
    fn notify(&mut self, id: u64, work: MinerWork) {
        let old = self.current.work;
        let mut job = Job { id, work: MinerWork { extra_nonce: old.extra_nonce, ..work } };
        if self.sent.len() == JOBS_KEPT {
            self.sent.pop_front();
        }
        self.sent.push_back(job);
        match self.kind {
            RigKind::IgnoresSameWorkHash if work.work_hash == old.work_hash => return,
            RigKind::IgnoresSameWorkHash | RigKind::RestartsNonce => {}
            RigKind::KeepsCounting => job.work.nonce = old.nonce,
        }
        self.current = job;
    }
}

pub struct Proxy {
    /// The connection to the pool, which getwork miners behind the proxy see unchanged.
    pub upstream: GetworkClient,
    rigs: Vec<Rig>,
    job_id: u64,
}

impl Proxy {
    pub async fn connect(pool: &Pool) -> Self {
        let upstream = pool.getwork_miner(&format!("{MINER}+1"), WORKER).await;
        Self { upstream, rigs: Vec::new(), job_id: 0 }
    }

    /// Replaces the connection to the pool, while the rigs stay connected.
    pub async fn reconnect(&mut self, pool: &Pool) {
        self.upstream = Self::connect(pool).await.upstream;
    }

    /// Connects a rig, and returns its number.
    pub fn subscribe(&mut self, kind: RigKind) -> usize {
        let number = self.rigs.len();
        let mut work = self.upstream.job.as_ref().unwrap().work;
        work.extra_nonce[28..].fill(u8::try_from(number + 1).unwrap());
        let current = Job { id: self.job_id, work };
        self.rigs.push(Rig { kind, current, sent: [current].into(), is_cut_off: false });
        number
    }

    /// Returns the work that a rig hashes next.
    pub fn work(&self, rig: usize) -> MinerWork {
        self.rigs[rig].current.work
    }

    /// Has a rig compute one hash.
    pub fn hash(&mut self, rig: usize) -> Share {
        let job = &mut self.rigs[rig].current;
        let share = Share { rig, job_id: job.id, nonce: job.work.nonce };
        job.work.nonce += 1;
        share
    }

    pub async fn submit(&mut self, share: Share) -> Result<(), String> {
        let rig = &mut self.rigs[share.rig];
        let job = rig.sent.iter().find(|job| job.id == share.job_id);
        let Some(job) = job.filter(|_| !rig.is_cut_off) else {
            rig.is_cut_off = true;
            return Err("the proxy has cut off the rig".into());
        };
        let work = MinerWork { nonce: share.nonce, ..job.work };
        self.forward(&work).await
    }

    /// Sends work to the pool, and returns the response.
    pub async fn forward(&mut self, work: &MinerWork) -> Result<(), String> {
        let message = json!({"block_template": hex::encode(work.to_bytes())});
        self.upstream.send(message.to_string()).await;
        loop {
            match self.upstream.received().await {
                ServerMessage::Job(job) => self.notify(job.work),
                ServerMessage::Accepted => return Ok(()),
                ServerMessage::Rejected(reason) => return Err(reason),
                ServerMessage::Closed(reason) => panic!("closed: {reason}"),
            }
        }
    }

    /// Advances the chain, and waits until the rigs have the job.
    pub async fn next_block(&mut self, pool: &Pool, height: u64) {
        pool.new_template(template(height));
        loop {
            let job = self.upstream.next_job().await;
            self.notify(job.work);
            if job.height == height {
                return;
            }
        }
    }

    fn notify(&mut self, work: MinerWork) {
        self.job_id += 1;
        for rig in &mut self.rigs {
            rig.notify(self.job_id, work);
        }
    }
}
