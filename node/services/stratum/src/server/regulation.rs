//! Runs the regulator of [`crate::difficulty::load`] on the server's sessions, and exports its
//! metrics.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::config::StratumConfig;
use crate::difficulty::load::{Demand, Regulator};
use crate::shared::Shared;

const TICK: Duration = Duration::from_secs(1);
/// Per-tick decay factor of the exported utilization.
const UTILIZATION_MEMORY: f64 = 0.8;

pub(super) struct Regulation {
    shared: Arc<Shared>,
    regulator: Regulator,
    threads: usize,
    target: Duration,
    /// Total number of hashes and their time in seconds, as of the last tick.
    hashed: (u64, f64),
}

impl Regulation {
    pub(super) fn new(shared: Arc<Shared>, config: &StratumConfig) -> Self {
        let longest = Duration::from_millis(config.share_interval_max_ms);
        Self {
            shared,
            regulator: Regulator::new(config.verifier_threads, longest),
            threads: config.verifier_threads,
            target: Duration::from_millis(config.target_share_interval_ms),
            hashed: (0, 0.0),
        }
    }

    pub(super) async fn run(mut self, drain: CancellationToken) {
        let mut last = Instant::now();
        let gauge = self.shared.metrics.load.share_interval.clone();
        gauge.set(self.target.as_secs_f64());
        while drain.run_until_cancelled(sleep(TICK)).await.is_some() {
            let now = Instant::now();
            let passed_s = (now - std::mem::replace(&mut last, now)).as_secs_f64();
            self.measure(passed_s);
            let interval = self.regulator.decide(&self.demands(now), passed_s);
            if interval != self.shared.shortest_interval.get() {
                tracing::info!(?interval, "minimum share interval changed");
                self.shared.shortest_interval.set(interval);
                gauge.set(interval.max(self.target).as_secs_f64());
            }
        }
    }

    fn measure(&mut self, passed_s: f64) {
        let metrics = &self.shared.metrics;
        let time = &metrics.hash_time;
        let hashed = (time.get_sample_count(), time.get_sample_sum());
        let before = std::mem::replace(&mut self.hashed, hashed);
        let took_s = hashed.1 - before.1;
        self.regulator.note_hashes(hashed.0 - before.0, took_s);
        let capacity = self.regulator.capacity_per_s();
        metrics.load.capacity.set(capacity.unwrap_or(0.0));
        let busy = (took_s / passed_s / self.threads as f64).min(1.0);
        let utilization = &metrics.load.utilization;
        utilization.set(busy + (utilization.get() - busy) * UTILIZATION_MEMORY);
    }

    /// Counts only proven connections. Logins and invalid shares cost nothing, and must not raise
    /// the difficulty of others.
    fn demands(&self, now: Instant) -> Vec<Demand> {
        let clients: Vec<_> = self.shared.clients.lock().values().cloned().collect();
        let proven = clients.iter().filter(|client| client.is_proven());
        proven.filter_map(|client| client.vardiff.lock().as_mut()?.demand(now)).collect()
    }
}
