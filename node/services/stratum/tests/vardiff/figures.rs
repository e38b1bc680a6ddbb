//! The metrics that are measured for each vardiff rule.

use super::simulation::{JOB_S, Random, Rule, Worker};

const HOUR_S: f64 = 3_600.0;
/// Time limit for convergence. A run that has not converged counts as converging at the limit.
const LIMIT_S: f64 = 2.0 * HOUR_S;
/// Every worker's ideal difficulty before its hashrate changes. Rules never see it.
const IDEAL: f64 = 1e6;

/// One row of the results table.
#[derive(Debug, Default)]
pub(crate) struct Figures {
    /// Difficulty changes per hour in the steady state.
    pub(crate) changes_per_hour: f64,
    /// Mean share interval divided by the target, in the steady state.
    pub(crate) gap: f64,
    /// Standard deviation of ln(difficulty / ideal) in the steady state.
    pub(crate) deviation: f64,
    /// Shares submitted until convergence, from a starting difficulty 1,000 times too low.
    pub(crate) ramp_shares: f64,
    /// Time to converge from a starting difficulty 100 times too high.
    pub(crate) recovery_s: f64,
    /// Time to converge after the hashrate rises tenfold.
    pub(crate) faster_s: f64,
    /// Time to converge after the hashrate falls tenfold.
    pub(crate) slower_s: f64,
}

impl Figures {
    /// Measures a rule. `rule` constructs it from a target interval and a starting difficulty.
    pub(crate) fn measure<R: Rule>(
        rule: impl Fn(f64, f64) -> R,
        target_s: f64,
        seed: u64,
        workers: u64,
    ) -> Self {
        let mut figures = Self::default();
        let mut steady = SteadyState::default();
        let worker = |start: f64, seed: u64| {
            Worker::new(rule(target_s, IDEAL * start), IDEAL / target_s, seed)
        };
        for number in 0..workers {
            let seed = seed.wrapping_mul(1_000_003).wrapping_add(number);
            // Starting at exactly the ideal difficulty would favour rules that rarely adjust.
            let start = 4_f64.powf(2.0 * Random::new(!seed).uniform() - 1.0);
            steady.observe(worker(start, seed));

            let mut ramp = worker(1e-3, seed);
            convergence_s(&mut ramp, IDEAL);
            figures.ramp_shares += ramp.shares as f64;
            figures.recovery_s += convergence_s(&mut worker(100.0, seed), IDEAL);

            for (factor, sum_s) in [(10.0, &mut figures.faster_s), (0.1, &mut figures.slower_s)] {
                let mut worker = worker(1.0, seed);
                worker.run_until(HOUR_S);
                worker.hashes_per_s *= factor;
                *sum_s += convergence_s(&mut worker, IDEAL * factor);
            }
        }
        for sum in [
            &mut figures.ramp_shares,
            &mut figures.recovery_s,
            &mut figures.faster_s,
            &mut figures.slower_s,
        ] {
            *sum /= workers as f64;
        }
        steady.finish(target_s, &mut figures);
        figures
    }
}

/// Returns the seconds until the job's difficulty is within a factor of two of `ideal`. Miners
/// notice a larger error, and ckpool's band tolerates a smaller one indefinitely.
fn convergence_s<R: Rule>(worker: &mut Worker<R>, ideal: f64) -> f64 {
    let start_s = worker.now_s;
    while worker.now_s < start_s + LIMIT_S && (worker.difficulty / ideal).log2().abs() > 1.0 {
        worker.step(start_s + LIMIT_S);
    }
    worker.now_s - start_s
}

/// Steady-state sums over all workers.
#[derive(Default)]
struct SteadyState {
    hours: f64,
    changes: u64,
    shares: u64,
    samples: f64,
    sum: f64,
    sum_of_squares: f64,
}

impl SteadyState {
    const WARM_UP_S: f64 = HOUR_S;
    const OBSERVE_S: f64 = 4.0 * HOUR_S;

    fn observe<R: Rule>(&mut self, mut worker: Worker<R>) {
        worker.run_until(Self::WARM_UP_S);
        let shares = worker.shares;
        let changes = worker.changes;
        while worker.now_s < Self::WARM_UP_S + Self::OBSERVE_S {
            worker.run_until(worker.now_s + JOB_S);
            let log_error = (worker.difficulty / IDEAL).ln();
            self.samples += 1.0;
            self.sum += log_error;
            self.sum_of_squares += log_error * log_error;
        }
        self.hours += Self::OBSERVE_S / HOUR_S;
        self.shares += worker.shares - shares;
        self.changes += worker.changes - changes;
    }

    fn finish(&self, target_s: f64, figures: &mut Figures) {
        let mean = self.sum / self.samples;
        figures.changes_per_hour = self.changes as f64 / self.hours;
        figures.gap = self.hours * HOUR_S / self.shares as f64 / target_s;
        figures.deviation = (self.sum_of_squares / self.samples - mean * mean).sqrt();
    }
}
