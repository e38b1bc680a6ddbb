//! Counts what becomes of the miners' work, as evidence for the node's health (guarantee P17).
//!
//! An invalid share costs its sender nothing, and looks like an honest one that a faulty node
//! rejects. A rejection therefore has no weight of its own. It *marks* the next ten accepted shares
//! of its connection, so nobody can supply more evidence than real work.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::RejectReason;

/// With this many, a loss of 5 % marks half of the accepted work.
const MARKS_PER_REJECTION: u32 = 10;
const MARKS_MAX: u32 = 3 * MARKS_PER_REJECTION;
/// Number of consecutive rejections after which a connection counts as failing.
const FAILING_STREAK: u32 = 10;
/// The part of a failing connection's life whose work is recent.
const RECENT_MS: f64 = 30.0 * 60_000.0;
const SLOW_RESPONSE: Duration = Duration::from_secs(2);
/// Further addresses count only in the totals.
const MINERS_MAX: usize = 16_384;

/// The results of the shares in one period. Work is in hashes.
#[derive(Debug, Default)]
pub struct ShareTally {
    pub accepted: u64,
    pub work: f64,
    /// The sum of the squared difficulties, which is the variance of `work`.
    pub work_squares: f64,
    /// The rejected work that real work vouches for: a tenth of each marked share.
    pub lost_work: f64,
    /// Accepted work that waited more than two seconds for its response.
    pub slow_work: f64,
    /// The sum of the accepted shares' response times.
    pub response_time: Duration,
    /// The rejected shares of connections that have had one accepted.
    pub rejected: BTreeMap<RejectReason, u64>,
    /// By address.
    pub miners: HashMap<Arc<str>, MinerTally>,
}

/// One address's part of a [`ShareTally`].
#[derive(Debug, Default)]
pub struct MinerTally {
    pub accepted: u64,
    pub work: f64,
    /// The recent work of the connections that began to fail in this period.
    pub failing_work: f64,
}

/// What a [`ShareTally`] must remember about one connection.
#[derive(Debug, Default)]
pub struct TallyMarks {
    /// The accepted work since the connection opened.
    work: f64,
    marks: u32,
    streak: u32,
}

impl ShareTally {
    /// Counts an accepted share.
    pub fn accept(
        &mut self,
        address: &Arc<str>,
        connection: &mut TallyMarks,
        difficulty: u64,
        response_time: Duration,
    ) {
        let work = difficulty as f64;
        self.accepted += 1;
        self.work += work;
        self.work_squares += work * work;
        self.response_time += response_time;
        if response_time > SLOW_RESPONSE {
            self.slow_work += work;
        }
        if connection.marks > 0 {
            connection.marks -= 1;
            self.lost_work += work / f64::from(MARKS_PER_REJECTION);
        }
        connection.work += work;
        connection.streak = 0;
        if let Some(miner) = self.miner(address) {
            miner.accepted += 1;
            miner.work += work;
        }
    }

    /// Counts a rejected share of a connection that has been open for `connected_ms`.
    pub fn reject(
        &mut self,
        address: &Arc<str>,
        connection: &mut TallyMarks,
        connected_ms: u64,
        reason: RejectReason,
    ) {
        if connection.work == 0.0 {
            return;
        }
        *self.rejected.entry(reason).or_default() += 1;
        connection.marks = MARKS_MAX.min(connection.marks + MARKS_PER_REJECTION);
        connection.streak = connection.streak.saturating_add(1);
        if connection.streak == FAILING_STREAK
            && let Some(miner) = self.miner(address)
        {
            miner.failing_work += connection.work * RECENT_MS / RECENT_MS.max(connected_ms as f64);
        }
    }

    fn miner(&mut self, address: &Arc<str>) -> Option<&mut MinerTally> {
        if self.miners.len() < MINERS_MAX {
            return Some(self.miners.entry(address.clone()).or_default());
        }
        self.miners.get_mut(address)
    }
}
