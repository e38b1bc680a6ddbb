//! Runs the regulator of [`crate::difficulty::load`] on the server's sessions, and exports its
//! metrics.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::config::StratumConfig;
use crate::difficulty::load::{LoadReport, Regulator, Sample};
use crate::shared::Shared;

/// Time between two decisions, and the least that a backlog shortens it to.
const TICK: Duration = Duration::from_secs(1);
const TICK_MIN: Duration = Duration::from_millis(100);
/// Per-second decay factor of the exported utilization.
const UTILIZATION_MEMORY: f64 = 0.8;

pub(super) struct Regulation {
    shared: Arc<Shared>,
    regulator: Regulator,
    threads: usize,
    target: Duration,
}

impl Regulation {
    pub(super) fn new(shared: Arc<Shared>, config: &StratumConfig) -> Self {
        let longest = Duration::from_millis(config.section.share_interval_max_ms);
        Self {
            shared,
            regulator: Regulator::new(config.section.verifier_threads, longest),
            threads: config.section.verifier_threads,
            target: Duration::from_millis(config.section.target_share_interval_ms),
        }
    }

    pub(super) async fn run(mut self, drain: CancellationToken) {
        let mut last = Instant::now();
        let share_interval_s = self.target.as_secs_f64();
        self.publish(LoadReport { share_interval_s, ..LoadReport::default() });
        while drain.run_until_cancelled(self.wait_for_tick(last)).await.is_some() {
            let now = Instant::now();
            self.regulate(now, now - last);
            last = now;
        }
    }

    async fn wait_for_tick(&self, last: Instant) {
        if timeout(TICK, self.shared.load.backlog.notified()).await.is_ok() {
            sleep(TICK_MIN.saturating_sub(last.elapsed())).await;
        }
    }

    fn regulate(&mut self, now: Instant, passed: Duration) {
        let load = &self.shared.load;
        let clients: Vec<_> = self.shared.clients.lock().values().cloned().collect();
        // Logins and invalid shares cost nothing, and must not raise the difficulty of others.
        let proven = clients.iter().filter(|client| client.is_proven());
        let demands: Vec<_> =
            proven.filter_map(|client| client.vardiff.lock().as_mut()?.demand(now)).collect();
        let sample = load.take_sample();
        let decision = self.regulator.decide(&sample, &demands, passed);

        let interval_before = load.shortest_interval();
        load.publish(&decision, self.regulator.backlog_shares());
        if load.shortest_interval() != interval_before {
            tracing::info!(interval = ?load.shortest_interval(), "minimum share interval changed");
        }
        for client in &clients {
            client.follow(&decision);
        }
        self.publish(self.measure(&sample, passed));
    }

    fn measure(&self, sample: &Sample, passed: Duration) -> LoadReport {
        let before = self.shared.load.report.lock().utilization;
        let busy = (sample.hashing.div_duration_f64(passed) / self.threads as f64).min(1.0);
        let memory = UTILIZATION_MEMORY.powf(passed.as_secs_f64());
        LoadReport {
            capacity_per_s: self.regulator.capacity_per_s(),
            utilization: busy + (before - busy) * memory,
            share_interval_s: self.regulator.actual_interval_s().max(self.target.as_secs_f64()),
        }
    }

    fn publish(&self, report: LoadReport) {
        *self.shared.load.report.lock() = report;
        let metrics = &self.shared.metrics.load;
        metrics.share_interval.set(report.share_interval_s);
        metrics.capacity.set(report.capacity_per_s.unwrap_or(0.0));
        metrics.utilization.set(report.utilization);
    }
}
