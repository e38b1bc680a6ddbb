//! Variable difficulty: adjusts a worker's share difficulty to its hashrate.
//!
//! The difficulty changes only on evidence (see `evidence`), that is, when the observed shares are
//! far more likely at another hashrate than at the one that the difficulty implies. The threshold
//! leaves a steady worker alone for hours, and is lower while few shares support the current
//! difficulty. A timer checks workers that send nothing, since no share will arrive to lower their
//! difficulty.
//!
//! The constants were chosen with the simulation in `tests/vardiff`, which compares this
//! algorithm with those of ckpool, Miningcore and NOMP at targets of 5, 10 and 30 seconds. None of
//! them is better by more than a fifth, except in one metric: ckpool changes a steady worker's
//! difficulty every 17 hours at 5 seconds and every four hours at 10, and this algorithm every two
//! hours. In exchange, it detects within a minute or two a change that takes ckpool twenty or more,
//! and it reverts changes caused by chance as soon as the evidence shows them. Miningcore, which is
//! nearly as fast, makes 20 to 30 changes per hour.
//!
//! A change takes effect with the next job. Shares are always checked and credited at the
//! difficulty that their job was sent with.
//!
//! A job's difficulty is at least what the node's shortest interval and the session's floor require
//! (see `load`). They do not change the session's own difficulty, which remains the estimate of the
//! worker's hashrate. For this purpose alone, the hashrate is also estimated when the difficulty is
//! fixed.
//!
//! The module is public only so that the simulation can run the server's code.

use std::time::Duration;

use tokio::time::Instant;

use crate::difficulty::evidence::Evidence;
use crate::difficulty::load::{Decision, Demand};

/// Sets the evidence threshold: the false alarm probability of one check is the target interval
/// divided by this time. Each check tests many periods, so a steady worker's difficulty actually
/// changes about every two hours.
const FALSE_ALARM_S: f64 = 15.0 * 3_600.0;
/// Evidence threshold while no share supports the difficulty. It equals four intervals without a
/// share, which occurs by chance in one start in 50.
const STRENGTH_AT_START: f64 = 4.0;
/// Number of shares after which the full evidence threshold applies.
const SHARES_TO_SETTLE: f64 = 40.0;
/// Minimum length, in target intervals, of a period that can cause a rise, unless it is the entire
/// history. A stalled connection delivers several shares at once.
const RISE_INTERVALS: f64 = 1.0;
/// Number of shares that can cause a rise in a period of any length.
const RISE_SHARES: f64 = 64.0;
/// Target intervals without a share before the first timer check, and between subsequent checks.
const FIRST_CHECK_INTERVALS: f64 = 4.0;
const CHECK_INTERVALS: f64 = 0.5;
/// Limits on the factor of one change.
const STEP_DOWN: f64 = 1.0 / 8.0;
const STEP_UP: f64 = 64.0;
/// Intervals without a share after which a session no longer counts as load. This happens by chance
/// to one honest worker in 400.
const IDLE_INTERVALS: f64 = 6.0;
/// The highest difficulty whose Monero target fits the four bytes that rental services read.
const RENTAL_MAXIMUM: u64 = 4_000_000;
/// The first floor of a worker of which nothing is known, and which may be rented. At this
/// difficulty, 400 MH/s send 100 shares per second.
const FIRST_FLOOR: u64 = RENTAL_MAXIMUM;
/// Per-second factor by which a session's floor can fall.
const FLOOR_DECAY: f64 = 0.25;
/// Number of shares after which a session counts as measured, if it starts from a guess.
const SHARES_TO_MEASURE: f64 = 4.0;
/// A session no longer counts as measured once it has sent this many shares more than twice its
/// estimated hashrate explains.
const EXCESS_SHARES_MAX: f64 = 8.0;
/// A job is replaced without waiting for a template if its difficulty is wrong by this factor.
const URGENT_FACTOR: f64 = 1.5;

/// Where a session's first difficulty comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The worker's previous session.
    Stored,
    /// The login.
    Requested,
    /// The pool's starting difficulty, which a rig may exceed a thousandfold.
    Guessed,
}

/// The target share interval and the difficulty bounds.
#[derive(Debug, Clone, Copy)]
pub struct VardiffTarget {
    /// Target time between two shares of a worker.
    pub interval_ms: u64,
    pub minimum: u64,
    pub maximum: u64,
}

/// The difficulty of one session.
#[derive(Debug)]
pub struct Vardiff {
    target: VardiffTarget,
    /// The difficulty at which the worker is estimated to send a share every `target.interval_ms`.
    difficulty: u64,
    /// The fixed difficulty that the miner requested.
    fixed: Option<u64>,
    /// Bounds for a rental service, which apply to the two above.
    rental_range: Option<(u64, u64)>,
    /// The newest job's shortest interval divided by `target.interval_ms`; at least 1.
    interval_factor: f64,
    /// Shares since the last [`Self::demand`].
    new_shares: u32,
    /// Whether the session has had a valid share.
    has_share: bool,
    /// Whether the newest job reflects the last change. No further change is made until then.
    is_applied: bool,
    /// `None` until a job is sent.
    job: Option<SentDifficulty>,
    /// The lowest difficulty for a job. It follows the node's floor until the session is measured.
    floor: u64,
    /// Number of shares until the session can count as measured.
    shares_to_measure: f64,
    is_measured: bool,
    /// See [`EXCESS_SHARES_MAX`].
    excess_shares: f64,
    evidence: Evidence,
    /// The time up to which elapsed time has been added to `evidence`.
    advanced_to: Instant,
    last_share: Instant,
}

/// The difficulty of the newest job.
#[derive(Debug, Clone, Copy)]
struct SentDifficulty {
    difficulty: u64,
    /// The highest difficulty that the job allowed.
    limit: u64,
    is_floor: bool,
}

impl Vardiff {
    /// Starts at `difficulty`, clamped to the bounds, and stays there if `is_fixed`.
    pub fn new(target: VardiffTarget, difficulty: u64, is_fixed: bool, now: Instant) -> Self {
        let difficulty = difficulty.clamp(target.minimum, target.maximum);
        Self {
            target,
            difficulty,
            fixed: is_fixed.then_some(difficulty),
            rental_range: None,
            interval_factor: 1.0,
            new_shares: 0,
            has_share: false,
            is_applied: false,
            job: None,
            floor: 0,
            shares_to_measure: SHARES_TO_MEASURE,
            is_measured: false,
            excess_shares: 0.0,
            evidence: Evidence::default(),
            advanced_to: now,
            last_share: now,
        }
    }

    /// Puts a new session under the node's floor, before its first job.
    pub(crate) fn start_regulated(&mut self, origin: Origin, node_floor: u64) {
        self.floor = node_floor;
        match origin {
            Origin::Stored => self.shares_to_measure = 1.0,
            Origin::Requested => {}
            Origin::Guessed => self.floor = node_floor.max(FIRST_FLOOR),
        }
    }

    pub(crate) fn restrict_for_rental(&mut self, minimum: u64) {
        self.rental_range = Some((minimum, RENTAL_MAXIMUM.max(minimum)));
    }

    /// Returns the difficulty for the next job on a node that is not overloaded.
    pub fn difficulty(&self) -> u64 {
        let difficulty = self.fixed.unwrap_or(self.difficulty);
        self.rental_range
            .map_or(difficulty, |(minimum, maximum)| difficulty.clamp(minimum, maximum))
    }

    /// Returns the difficulty that matches the worker's hashrate, even if it has a fixed one.
    pub(crate) fn estimate(&self) -> u64 {
        self.difficulty
    }

    /// Returns the fixed difficulty that the miner requested, within the pool's bounds.
    pub(crate) fn fixed(&self) -> Option<u64> {
        self.fixed
    }

    /// Returns the difficulty to store, which is shown to the miner and starts its next session. It
    /// is within the newest job's limit, unlike the estimate. Anyone can use a worker's name, so a
    /// session without a valid share must not determine it.
    pub(crate) fn to_store(&self) -> Option<u64> {
        let limit = self.job?.limit;
        (self.fixed.is_none() && self.has_share).then_some(self.difficulty.min(limit))
    }

    /// Records that a job with the current difficulty was sent.
    pub fn applied(&mut self, now: Instant) {
        self.next_job(Duration::ZERO, u64::MAX, now);
    }

    /// Returns the difficulty for a job that is being sent, raised so that shares are at least
    /// `shortest` apart on average, but not above `limit`.
    pub(crate) fn next_job(&mut self, shortest: Duration, limit: u64, now: Instant) -> u64 {
        if self.job.is_none() {
            self.last_share = now;
        }
        self.advance(now);
        self.interval_factor = self.interval_factor_for(shortest).max(1.0);
        self.is_applied = true;
        self.job.insert(self.job_difficulty(shortest, limit)).difficulty
    }

    /// Returns whether a change of the estimate is waiting for the next job.
    pub(crate) fn is_outdated(&self) -> bool {
        self.job.is_some() && !self.is_applied
    }

    /// Returns whether the floor determined the newest job's difficulty.
    pub(crate) fn is_at_floor(&self) -> bool {
        self.job.is_some_and(|job| job.is_floor)
    }

    /// Applies the regulator's decision. Returns whether the session needs a job at once.
    pub(crate) fn follow(&mut self, decision: &Decision) -> bool {
        let fallen = self.floor as f64 * FLOOR_DECAY.powf(decision.relief.as_secs_f64());
        let node_floor = if self.is_measured { 0 } else { decision.floor };
        self.floor = node_floor.max(fallen as u64);
        // A backlog hides how fast the shares arrive. The floor begins to fall with the next
        // decision, which is the first to count this session.
        self.is_measured |= self.shares_to_measure <= 0.0 && !decision.relief.is_zero();
        let Some(sent) = self.job else {
            return false;
        };
        let next = self.job_difficulty(decision.shortest_interval, sent.limit);
        let factor = next.difficulty as f64 / sent.difficulty as f64;
        let must_rise = factor >= URGENT_FACTOR && (decision.is_busy || next.is_floor);
        let may_fall =
            sent.is_floor && (factor <= 1.0 / URGENT_FACTOR || factor < 1.0 && !next.is_floor);
        must_rise || may_fall
    }

    fn job_difficulty(&self, shortest: Duration, limit: u64) -> SentDifficulty {
        let limit = limit.min(self.target.maximum);
        let for_interval = (self.difficulty as f64 * self.interval_factor_for(shortest)) as u64;
        let own = self.difficulty().max(for_interval).min(limit);
        // Only a test pool allows difficulty 1, for miners that do not hash.
        let floor = if self.difficulty() == 1 { 0 } else { self.floor.min(limit) };
        SentDifficulty { difficulty: own.max(floor), limit, is_floor: floor > own }
    }

    /// Returns `shortest` in target intervals.
    fn interval_factor_for(&self, shortest: Duration) -> f64 {
        if self.is_load_test() { 0.0 } else { shortest.as_secs_f64() / self.interval_s() }
    }

    /// At difficulty 1 every hash is a share. Load generators rely on keeping it, and get it only
    /// if the operator allows it.
    fn is_load_test(&self) -> bool {
        self.fixed == Some(1)
    }

    pub(crate) fn is_measured(&self) -> bool {
        self.is_measured
    }

    /// Returns this session's demand for verification; `None` if it is idle or not measured.
    pub(crate) fn demand(&mut self, now: Instant) -> Option<Demand> {
        let shares = std::mem::take(&mut self.new_shares);
        let is_idle = now - self.last_share > self.intervals(IDLE_INTERVALS);
        let job = self.job.filter(|_| self.is_measured && !is_idle && !self.is_load_test())?;
        Some(Demand {
            wanted_per_s: self.hashrate() / self.difficulty().min(job.limit) as f64,
            expected_per_s: self.hashrate() / job.difficulty as f64,
            shares,
        })
    }

    /// Records a share that meets the difficulty of its job.
    pub fn record(&mut self, share_difficulty: u64, now: Instant) {
        let Some(job) = self.job else {
            return;
        };
        self.advance(now);
        let waited = now - std::mem::replace(&mut self.last_share, now);
        self.new_shares = self.new_shares.saturating_add(1);
        self.has_share = true;
        // Shares for the previous job may still arrive after a change. Easier ones count in
        // proportion. A harder one counts as a single share, because it may be luck.
        let weight = (share_difficulty as f64 / job.difficulty as f64).min(1.0);
        self.check_estimate(weight, waited.as_secs_f64() * self.hashrate() / job.difficulty as f64);
        self.evidence.share(weight);
        self.adjust();
    }

    /// Counts a share toward being measured, or against it if far fewer were expected. The floor
    /// then protects the node long before the evidence has corrected the estimate.
    fn check_estimate(&mut self, weight: f64, expected: f64) {
        self.shares_to_measure -= weight;
        self.excess_shares = (self.excess_shares + weight - 2.0 * expected).max(0.0);
        if self.excess_shares > EXCESS_SHARES_MAX {
            self.excess_shares = 0.0;
            self.shares_to_measure = SHARES_TO_MEASURE;
            self.is_measured = false;
        }
    }

    fn hashrate(&self) -> f64 {
        self.difficulty as f64 / self.interval_s()
    }

    /// Records that the pool did not process a share. This is no evidence about the worker, and
    /// lowering its difficulty would send more shares to an overloaded pool.
    pub(crate) fn hold(&mut self, now: Instant) {
        self.evidence.forget_wait();
        self.advanced_to = now;
        self.last_share = now;
    }

    /// Checks a worker that may be idle, and returns whether the difficulty changed.
    pub fn tick(&mut self, now: Instant) -> bool {
        if now - self.last_share < self.intervals(FIRST_CHECK_INTERVALS) {
            return false;
        }
        self.advance(now);
        let before = self.difficulty();
        self.adjust();
        self.difficulty() != before
    }

    /// Returns when [`Self::tick`] should be called next.
    pub fn next_check(&self, now: Instant) -> Instant {
        let first_check = self.last_share + self.intervals(FIRST_CHECK_INTERVALS);
        if first_check > now { first_check } else { now + self.intervals(CHECK_INTERVALS) }
    }

    fn intervals(&self, count: f64) -> Duration {
        Duration::from_millis(self.target.interval_ms).mul_f64(count * self.interval_factor)
    }

    fn interval_s(&self) -> f64 {
        self.target.interval_ms as f64 / 1_000.0
    }

    fn advance(&mut self, now: Instant) {
        let passed = now.saturating_duration_since(self.advanced_to);
        // A worker cannot find shares before its first job.
        if let Some(job) = self.job {
            self.evidence.wait(passed.as_secs_f64(), job.difficulty);
        }
        self.advanced_to = now;
    }

    /// Returns the strength of evidence that is required to change the difficulty.
    fn strength_needed(&self) -> f64 {
        let settled = (FALSE_ALARM_S / self.interval_s()).ln().max(STRENGTH_AT_START);
        let share = (f64::from(self.evidence.count()) / SHARES_TO_SETTLE).min(1.0);
        STRENGTH_AT_START + (settled - STRENGTH_AT_START) * share
    }

    fn adjust(&mut self) {
        if !self.is_applied {
            return;
        }
        let finding = self.evidence.strongest(self.interval_s() / self.difficulty as f64);
        let is_rise_early = finding.is_too_many()
            && finding.expected < RISE_INTERVALS
            && finding.shares < RISE_SHARES
            && !finding.covers_all_history();
        if finding.strength <= self.strength_needed() || is_rise_early {
            return;
        }
        let next = self.difficulty as f64 * finding.ratio().clamp(STEP_DOWN, STEP_UP);
        // The cast to an integer saturates, and the bounds are integers.
        let next = (next as u64).clamp(self.target.minimum, self.target.maximum);
        if next != self.difficulty {
            // If something else determines the job's difficulty, no job is due for this change.
            let is_own = self.job.is_some_and(|job| job.difficulty == self.difficulty);
            self.is_applied = self.fixed.is_some() || !is_own;
            self.difficulty = next;
            self.evidence.forget_before(&finding);
        }
    }
}

#[cfg(test)]
mod tests;
