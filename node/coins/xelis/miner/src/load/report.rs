//! The results of a load test, in serializable and human-readable form.

mod text;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::config::{LoadConfig, Rate};
use super::resource_usage::ResourceUsage;
use super::share::{ShareKind, ShareResult};
use super::tally::{DurationHistogram, Tally};

/// Fraction of its cores above which the generator may have been the bottleneck.
const BUSY_CORES_FRACTION: f64 = 0.85;
/// Generator lag above which latencies reflect the generator rather than the pool, if it also
/// exceeds [`LAG_FRACTION_MAX`].
const LAG_MS_MAX: f64 = 5.0;
/// Maximum fraction of the latency that generator lag may account for.
const LAG_FRACTION_MAX: f64 = 0.25;
/// Maximum number of jobs reported individually.
const JOBS_MAX: usize = 64;

/// Quantiles of a duration, in milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Quantiles {
    /// Number of samples. If it is 0, all other fields are 0.
    pub count: u64,
    pub p50_ms: f64,
    pub p90_ms: f64,
    pub p99_ms: f64,
    pub p999_ms: f64,
    pub max_ms: f64,
}

impl Quantiles {
    pub(super) fn of(DurationHistogram(histogram): &DurationHistogram) -> Self {
        let at = |quantile| histogram.value_at_quantile(quantile) as f64 / 1_000.0;
        Self {
            count: histogram.len(),
            p50_ms: at(0.5),
            p90_ms: at(0.9),
            p99_ms: at(0.99),
            p999_ms: at(0.999),
            max_ms: histogram.max() as f64 / 1_000.0,
        }
    }
}

/// Outcomes of the shares of one kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindReport {
    pub sent: u64,
    pub accepted: u64,
    pub refused: u64,
    /// Accepted or rejected shares whose response was wrong for their kind.
    pub unexpected: u64,
    /// Shares that had no response when the connection or the test ended.
    pub unanswered: u64,
}

/// The work of valid shares, in expected hashes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkReport {
    pub accepted: u64,
    /// Work that was rejected or got no response, and that of miners whom the pool turned away.
    pub lost: u64,
}

/// The rejections with one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RejectionReport {
    /// The kind of the rejected shares.
    pub kind: ShareKind,
    /// The error code. Getwork has none.
    pub code: Option<i64>,
    /// The pool's message, with every number replaced by `#`.
    pub words: String,
    pub count: u64,
    /// Whether this rejection is correct for this kind of share.
    pub is_expected: bool,
}

/// The fan-out of one job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobReport {
    /// Address of the pool that sent the job.
    pub pool: String,
    /// Sequence number within that pool, starting at 1.
    pub number: u64,
    /// Number of miners that received the job after an earlier one.
    pub miners: u64,
    /// Delay of each receipt after the first.
    pub delay: Quantiles,
}

/// Job fan-out, as medians over the jobs that reached at least half of a pool's miners.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct FanOutReport {
    /// Number of such jobs.
    pub jobs: u64,
    /// Time from the first receipt until half of the miners had the job.
    pub p50_ms: f64,
    /// Time from the first receipt until 99% of the miners had the job.
    pub p99_ms: f64,
    /// Time from the first receipt to the last.
    pub last_ms: f64,
    /// Maximum time from the first receipt to the last, over all jobs.
    pub worst_last_ms: f64,
}

/// The load generator's own resource usage.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct GeneratorReport {
    /// User and system CPU time over the whole test.
    pub cpu_s: f64,
    /// Average number of cores used while sending shares.
    pub cores_used: f64,
    /// Number of available cores.
    pub cores: u64,
    /// Time that threads spent waiting for a core while sending shares.
    pub waited_for_core_s: f64,
    /// Memory per emulated miner once all were connected.
    pub memory_per_connection_bytes: u64,
    /// Memory of the process at the end.
    pub memory_bytes: u64,
    /// Delay in sending shares that was caused only by the generator.
    pub lag: Quantiles,
    /// Whether the generator, rather than the pool, may have been the bottleneck.
    pub is_bottleneck: bool,
}

/// The results of a load test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoadReport {
    /// Number of emulated miners.
    pub connections: u64,
    /// Miners connected when share submission started.
    pub connected: u64,
    /// Miners connected at the end.
    pub connected_at_end: u64,
    /// Time until every miner had completed its first connection attempt.
    pub connecting_s: f64,
    /// Time from a connection's scheduled start to its first job.
    pub connects: Quantiles,
    /// Like `connects`, for miners that had been connected before.
    pub reconnects: Quantiles,
    /// Failed connection attempts by reason.
    pub connect_failures: BTreeMap<String, u64>,
    /// Connections lost during the test, by reason.
    pub disconnects: BTreeMap<String, u64>,
    /// Duration of share submission.
    pub measured_s: f64,
    /// Target shares per second. `None` unless a fixed rate was configured.
    pub asked_per_second: Option<f64>,
    pub accepted_per_second: f64,
    pub shares: BTreeMap<ShareKind, KindReport>,
    /// Work in each second since the first miner began to connect.
    #[serde(default)]
    pub work_by_second: Vec<WorkReport>,
    /// Rejected shares by reason.
    pub refusals: Vec<RejectionReport>,
    /// Shares that were due but never sent, because too many were in flight.
    pub overdue: u64,
    /// Time from an accepted share's scheduled submission to its response.
    pub latency: Quantiles,
    /// Time from a rejected share's scheduled submission to its response.
    pub refusal_latency: Quantiles,
    pub fan_out: FanOutReport,
    /// The most recent jobs.
    pub jobs: Vec<JobReport>,
    /// Messages received per second, over the whole test.
    pub messages_in_per_second: f64,
    /// Shares sent per second, over the whole test.
    pub messages_out_per_second: f64,
    /// Total jobs received by all miners.
    pub jobs_received: u64,
    /// The generator's own resource usage.
    pub own: GeneratorReport,
    /// Conditions that make the results unreliable.
    pub warnings: Vec<String>,
}

/// The raw data from which a report is computed.
pub(super) struct Measurements<'a> {
    pub(super) config: &'a LoadConfig,
    pub(super) tally: Tally,
    pub(super) jobs: Vec<JobReport>,
    pub(super) connecting: Duration,
    pub(super) measured: Duration,
    pub(super) connected: usize,
    pub(super) connected_at_end: usize,
    /// Resource usage before connecting, when share submission started, and at the end.
    pub(super) costs: [ResourceUsage; 3],
    pub(super) cores: usize,
}

impl LoadReport {
    pub(super) fn new(measured: Measurements<'_>) -> Self {
        let Measurements { config, tally, .. } = &measured;
        let seconds = measured.measured.as_secs_f64();
        let whole = seconds + measured.connecting.as_secs_f64();
        let shares = kinds(tally);
        let accepted: u64 = shares.values().map(|kind| kind.accepted).sum();
        let latency = Quantiles::of(&tally.accepted);
        let own = own(&measured, &latency);
        let mut report = Self {
            connections: config.connections as u64,
            connected: measured.connected as u64,
            connected_at_end: measured.connected_at_end as u64,
            connecting_s: measured.connecting.as_secs_f64(),
            connects: Quantiles::of(&tally.connects),
            reconnects: Quantiles::of(&tally.reconnects),
            connect_failures: tally.connect_failures.clone(),
            disconnects: tally.disconnects.clone(),
            measured_s: seconds,
            asked_per_second: match config.rate {
                Rate::PerSecond(rate) => Some(rate),
                Rate::Idle | Rate::Hashrate(_) | Rate::Saturate => None,
            },
            accepted_per_second: rate_per_second(accepted, seconds),
            shares,
            work_by_second: tally.work.clone(),
            refusals: rejections(tally),
            overdue: tally.overdue,
            latency,
            refusal_latency: Quantiles::of(&tally.rejected),
            fan_out: fan_out(&measured.jobs, config),
            jobs: measured.jobs[measured.jobs.len().saturating_sub(JOBS_MAX)..].to_vec(),
            messages_in_per_second: rate_per_second(tally.messages_in, whole),
            messages_out_per_second: rate_per_second(tally.messages_out, whole),
            jobs_received: tally.jobs_in,
            own,
            warnings: Vec::new(),
        };
        report.warnings = warnings(&report);
        report
    }

    /// Returns the number of accepted shares of all kinds.
    pub fn accepted(&self) -> u64 {
        self.shares.values().map(|kind| kind.accepted).sum()
    }

    /// Returns the percentage of work lost in these seconds, or `None` if there was no work.
    pub fn lost_percent(&self, seconds: std::ops::Range<usize>) -> Option<f64> {
        let work = || self.work_by_second.iter().take(seconds.end).skip(seconds.start);
        let lost: f64 = work().map(|work| work.lost as f64).sum();
        let all = lost + work().map(|work| work.accepted as f64).sum::<f64>();
        (all > 0.0).then(|| 100.0 * lost / all)
    }

    /// Returns the number of shares of all kinds that got no response.
    pub fn unanswered(&self) -> u64 {
        self.shares.values().map(|kind| kind.unanswered).sum()
    }

    /// Returns the number of responses that were wrong for the share's kind.
    pub fn unexpected(&self) -> u64 {
        self.shares.values().map(|kind| kind.unexpected).sum()
    }
}

fn rate_per_second(count: u64, seconds: f64) -> f64 {
    count as f64 / seconds.max(0.001)
}

fn kinds(tally: &Tally) -> BTreeMap<ShareKind, KindReport> {
    let mut kinds: BTreeMap<ShareKind, KindReport> = BTreeMap::new();
    for (kind, count) in &tally.sent {
        kinds.entry(*kind).or_default().sent = *count;
    }
    for (kind, count) in &tally.unanswered {
        kinds.entry(*kind).or_default().unanswered = *count;
    }
    for ((kind, result), count) in &tally.results {
        let report = kinds.entry(*kind).or_default();
        match result {
            ShareResult::Accepted => report.accepted += count,
            ShareResult::Rejected { .. } => report.refused += count,
        }
        if !result.is_expected_for(*kind) {
            report.unexpected += count;
        }
    }
    kinds
}

fn rejections(tally: &Tally) -> Vec<RejectionReport> {
    let all = tally.results.iter();
    let rejection = |((kind, result), count): (&(ShareKind, ShareResult), &u64)| match result {
        ShareResult::Accepted => None,
        ShareResult::Rejected { code, message } => Some(RejectionReport {
            kind: *kind,
            code: *code,
            words: message.clone(),
            count: *count,
            is_expected: result.is_expected_for(*kind),
        }),
    };
    all.filter_map(rejection).collect()
}

fn fan_out(jobs: &[JobReport], config: &LoadConfig) -> FanOutReport {
    let half = config.connections.div_ceil(2 * config.pools.len()) as u64;
    // The count includes the first recipient, which also had an earlier job.
    let whole: Vec<&JobReport> = jobs.iter().filter(|job| job.miners >= half).collect();
    let median = |metric: fn(&Quantiles) -> f64| {
        let mut values: Vec<f64> = whole.iter().map(|job| metric(&job.delay)).collect();
        values.sort_by(f64::total_cmp);
        values.get(values.len() / 2).copied().unwrap_or(0.0)
    };
    let lasts = whole.iter().map(|job| job.delay.max_ms);
    FanOutReport {
        jobs: whole.len() as u64,
        p50_ms: median(|delay| delay.p50_ms),
        p99_ms: median(|delay| delay.p99_ms),
        last_ms: median(|delay| delay.max_ms),
        worst_last_ms: lasts.fold(0.0, f64::max),
    }
}

fn own(measured: &Measurements<'_>, latency: &Quantiles) -> GeneratorReport {
    let [before, begun, end] = measured.costs;
    let seconds = measured.measured.as_secs_f64().max(0.001);
    let cores_used = end.cpu.saturating_sub(begun.cpu).as_secs_f64() / seconds;
    let grown = begun.resident_bytes.saturating_sub(before.resident_bytes);
    let lag = Quantiles::of(&measured.tally.lag);
    let is_late = lag.p99_ms > LAG_MS_MAX && lag.p99_ms > LAG_FRACTION_MAX * latency.p99_ms;
    GeneratorReport {
        cpu_s: end.cpu.saturating_sub(before.cpu).as_secs_f64(),
        cores_used,
        cores: measured.cores as u64,
        waited_for_core_s: end.waited.saturating_sub(begun.waited).as_secs_f64(),
        memory_per_connection_bytes: grown / (measured.connected as u64).max(1),
        memory_bytes: end.resident_bytes,
        lag,
        is_bottleneck: is_late || cores_used > BUSY_CORES_FRACTION * measured.cores as f64,
    }
}

fn warnings(report: &LoadReport) -> Vec<String> {
    let mut warnings = Vec::new();
    if report.own.is_bottleneck {
        warnings.push(format!(
            "the load generator, not the pool, may have been the bottleneck: it used {:.2} of {} \
             cores and sent shares {:.1} ms late (p99)",
            report.own.cores_used, report.own.cores, report.own.lag.p99_ms
        ));
    }
    if report.connected < report.connections {
        warnings.push(format!(
            "{} of {} miners were not connected when share submission started",
            report.connections - report.connected,
            report.connections
        ));
    }
    if report.overdue > 0 {
        warnings.push(format!(
            "{} scheduled shares were never sent, because too many were awaiting a response",
            report.overdue
        ));
    }
    if report.unexpected() > 0 {
        warnings.push(format!(
            "{} responses did not match the expected result for the share",
            report.unexpected()
        ));
    }
    warnings
}

#[cfg(test)]
mod tests;
