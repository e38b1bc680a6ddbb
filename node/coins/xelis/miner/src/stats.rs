//! A miner's counters and status line.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use raftpool_xelis_pow::{Algorithm, Difficulty};

use crate::config::PoolAddress;

/// Window over which the hashrate is averaged.
const RATE_WINDOW: Duration = Duration::from_secs(10);
/// Interval between samples of the hash count.
pub(crate) const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of distinct rejection reasons. Further ones share one entry.
const REASONS_MAX: usize = 32;
const OTHER_REASONS: &str = "other reasons";

/// A miner's statistics since its start. Reconnecting does not reset them.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct MinerStats {
    pub hashes: u64,
    /// Hashes per second over the last ten seconds.
    pub hashrate: f64,
    pub accepted: u64,
    /// Rejected shares, by the pool's message.
    pub rejected: BTreeMap<String, u64>,
    /// Shares that got no response, because the connection ended or the pool was too slow.
    pub lost: u64,
    /// Expected hashes per share of the newest job.
    pub difficulty: Option<Difficulty>,
    /// Algorithm of the newest job.
    pub algorithm: Option<Algorithm>,
    /// The current pool, or the last one tried.
    pub pool: Option<PoolAddress>,
    /// Whether the miner has a live, authorized connection.
    pub connected: bool,
    /// The reason for the last connection failure or disconnect.
    pub last_error: Option<String>,
}

impl MinerStats {
    pub fn rejected_total(&self) -> u64 {
        self.rejected.values().sum()
    }
}

/// Formats the statistics as one line, without a trailing newline.
pub fn status_line(stats: &MinerStats) -> String {
    let mut line = format!(
        "{}, {} accepted, {} rejected",
        format_hashrate(stats.hashrate),
        stats.accepted,
        stats.rejected_total()
    );
    let main_reason = stats.rejected.iter().max_by_key(|(_, count)| **count);
    if let Some((reason, _)) = main_reason {
        line += &format!(" ({reason})");
    }
    if stats.lost > 0 {
        line += &format!(", {} lost", stats.lost);
    }
    if let (Some(algorithm), Some(difficulty)) = (stats.algorithm, stats.difficulty) {
        line += &format!(", {algorithm} difficulty {difficulty}");
    }
    match (&stats.pool, stats.connected, &stats.last_error) {
        (Some(pool), true, _) => line += &format!(", {pool}"),
        (Some(pool), false, Some(error)) => line += &format!(", not connected to {pool}: {error}"),
        (Some(pool), false, None) => line += &format!(", connecting to {pool}"),
        (None, _, _) => line += ", no pool yet",
    }
    line
}

fn format_hashrate(hashes_per_second: f64) -> String {
    match hashes_per_second {
        rate if rate >= 1e6 => format!("{:.2} MH/s", rate / 1e6),
        rate if rate >= 1e3 => format!("{:.2} kH/s", rate / 1e3),
        rate => format!("{rate:.1} H/s"),
    }
}

/// The counters behind [`MinerStats`], shared by the threads and the connection.
#[derive(Debug)]
pub(crate) struct Counters {
    hashes: AtomicU64,
    lost: AtomicU64,
    /// All statistics except those that the hashing threads update.
    state: Mutex<MinerStats>,
    /// Recent hash counts, oldest first.
    samples: Mutex<VecDeque<(Instant, u64)>>,
}

impl Counters {
    pub(crate) fn new() -> Self {
        Self {
            hashes: AtomicU64::new(0),
            lost: AtomicU64::new(0),
            state: Mutex::default(),
            samples: Mutex::new(VecDeque::from([(Instant::now(), 0)])),
        }
    }

    pub(crate) fn count_hash(&self) {
        self.hashes.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn count_lost(&self, shares: u64) {
        self.lost.fetch_add(shares, Ordering::Relaxed);
    }

    pub(crate) fn count_accepted(&self) {
        self.state.lock().accepted += 1;
    }

    pub(crate) fn count_rejected(&self, reason: &str) {
        let rejected = &mut self.state.lock().rejected;
        let is_new = !rejected.contains_key(reason);
        let reason = if is_new && rejected.len() >= REASONS_MAX { OTHER_REASONS } else { reason };
        *rejected.entry(reason.to_owned()).or_default() += 1;
    }

    pub(crate) fn record_job(&self, algorithm: Algorithm, difficulty: Difficulty) {
        let mut state = self.state.lock();
        state.algorithm = Some(algorithm);
        state.difficulty = Some(difficulty);
    }

    pub(crate) fn record_connecting(&self, pool: &PoolAddress) {
        self.state.lock().pool = Some(pool.clone());
    }

    pub(crate) fn record_connected(&self, pool: &PoolAddress) {
        let mut state = self.state.lock();
        state.pool = Some(pool.clone());
        state.connected = true;
    }

    pub(crate) fn record_disconnected(&self, reason: Option<&str>) {
        let mut state = self.state.lock();
        state.connected = false;
        if let Some(reason) = reason {
            state.last_error = Some(reason.to_owned());
        }
    }

    /// Samples the hash count. Must be called every [`SAMPLE_INTERVAL`].
    pub(crate) fn sample(&self, now: Instant) {
        let hashes = self.hashes.load(Ordering::Relaxed);
        let mut samples = self.samples.lock();
        samples.push_back((now, hashes));
        // Keep one sample at or before the start of the window as the baseline.
        while samples.get(1).is_some_and(|(time, _)| now.duration_since(*time) >= RATE_WINDOW) {
            samples.pop_front();
        }
    }

    pub(crate) fn stats(&self, now: Instant) -> MinerStats {
        let hashes = self.hashes.load(Ordering::Relaxed);
        let hashrate = self.samples.lock().front().map_or(0.0, |(since, before)| {
            let seconds = now.saturating_duration_since(*since).as_secs_f64();
            if seconds > 0.0 { hashes.saturating_sub(*before) as f64 / seconds } else { 0.0 }
        });
        MinerStats {
            hashes,
            hashrate,
            lost: self.lost.load(Ordering::Relaxed),
            ..self.state.lock().clone()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashrate_covers_last_ten_seconds() {
        let counters = Counters::new();
        let start = Instant::now();
        let at = |millis: u64| start + Duration::from_millis(millis);
        for step in 0..60u64 {
            for _ in 0..if step < 30 { 100 } else { 10 } {
                counters.count_hash();
            }
            counters.sample(at(500 * (step + 1)));
        }
        let stats = counters.stats(at(30_000));
        assert_eq!(stats.hashes, 30 * 100 + 30 * 10);
        assert!((19.0..=21.0).contains(&stats.hashrate), "{}", stats.hashrate);
    }

    #[test]
    fn distinct_rejection_reasons_are_bounded() {
        let counters = Counters::new();
        for number in 0..1000 {
            counters.count_rejected(&format!("reason {number}"));
        }
        let stats = counters.stats(Instant::now());
        assert_eq!(stats.rejected_total(), 1000);
        assert_eq!(stats.rejected.len(), REASONS_MAX + 1);
    }

    #[test]
    fn status_line_reflects_state() {
        let counters = Counters::new();
        let line =
            || status_line(&MinerStats { hashrate: 1234.5, ..counters.stats(Instant::now()) });
        assert_eq!(line(), "1.23 kH/s, 0 accepted, 0 rejected, no pool yet");
        let pool: PoolAddress = "pool:1".parse().unwrap();
        counters.record_connecting(&pool);
        assert!(line().ends_with("connecting to pool:1"), "{}", line());
        counters.record_connected(&pool);
        counters.record_job(Algorithm::V3, Difficulty::from_u64(500).unwrap());
        counters.count_accepted();
        counters.count_rejected("stale");
        counters.count_lost(2);
        assert_eq!(
            line(),
            "1.23 kH/s, 1 accepted, 1 rejected (stale), 2 lost, xel/v3 difficulty 500, pool:1"
        );
        counters.record_disconnected(Some("connection refused"));
        assert!(line().ends_with("not connected to pool:1: connection refused"), "{}", line());
    }
}
