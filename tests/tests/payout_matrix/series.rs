//! Runs rounds in sequence. Each cluster is reused for several rounds, and is discarded if one
//! fails.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use raftpool_devnet::Dialect;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, SHORT_ELECTION_TIMEOUT_MS};
use raftpool_tests::environment;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::scenario::hashing_options;
use serde_json::json;

/// Maximum rounds per cluster. Later rounds are slower, because there is more history to audit.
const ROUNDS_MAX: usize = 29;

/// The results of all rounds.
#[derive(Default)]
pub struct Report {
    /// Number of rounds in which the leader crashed.
    pub crashed: usize,
    /// Failed combinations and their errors.
    pub failed: Vec<String>,
    rounds: usize,
    clusters: usize,
    duration: Duration,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} combinations in {} clusters, in {} of them the leader died on its way, {} failed; \
             {:.1} s",
            self.rounds,
            self.clusters,
            self.crashed,
            self.failed.len(),
            self.duration.as_secs_f64()
        )
    }
}

/// Runs one round per combination, continuing after failures. `round` returns whether the leader
/// crashed.
pub async fn run_in_clusters<C: fmt::Display + Copy>(
    combinations: &[C],
    round: impl AsyncFn(&ClusterPool, C) -> Result<bool>,
) -> Report {
    let (mut report, started) = (Report::default(), Instant::now());
    let mut remaining = combinations;
    while !remaining.is_empty() {
        report.clusters += 1;
        let done = run_in_one_cluster(remaining, &round, &mut report).await;
        remaining = &remaining[done..];
    }
    report.duration = started.elapsed();
    report
}

/// Runs combinations on one cluster until a round fails or the limit is reached. Returns the number
/// consumed.
async fn run_in_one_cluster<C: fmt::Display + Copy>(
    combinations: &[C],
    round: impl AsyncFn(&ClusterPool, C) -> Result<bool>,
    report: &mut Report,
) -> usize {
    let pool = match start().await {
        Ok(pool) => pool,
        Err(error) => {
            report.failed.push(format!("start a cluster: {error:#}"));
            return combinations.len();
        }
    };
    let mut done = 0;
    for combination in combinations.iter().take(ROUNDS_MAX) {
        let started = Instant::now();
        done += 1;
        report.rounds += 1;
        let dialect = dialect_of(report.rounds);
        let outcome = match set_dialect(&pool, dialect).await {
            Ok(()) => round(&pool, *combination).await,
            Err(error) => Err(error),
        };
        let seconds = started.elapsed().as_secs_f64();
        match outcome {
            Ok(has_crashed) => {
                report.crashed += usize::from(has_crashed);
                let note = if has_crashed { "" } else { ", NOT MET" };
                println!("{combination} ({dialect}): paid once{note}; {seconds:.1} s");
            }
            Err(error) => {
                println!("{combination} ({dialect}): FAILED; {seconds:.1} s: {error:#}");
                let failure = format!("{combination} ({dialect}): {error:#}");
                report.failed.push(failure);
                pool.keep_files();
                return done;
            }
        }
    }
    if let Err(error) = stop(&pool).await {
        println!("after {done} rounds: FAILED: {error:#}");
        report.failed.push(format!("after {done} rounds: {error:#}"));
        pool.keep_files();
    }
    done
}

/// Returns the dialect of the daemon and the wallet for a round: the configured one, or each in
/// turn.
fn dialect_of(round: usize) -> Dialect {
    environment::dialect().unwrap_or(Dialect::ALL[round % Dialect::ALL.len()])
}

async fn set_dialect(pool: &ClusterPool, dialect: Dialect) -> Result<()> {
    let body = json!({"dialect": dialect});
    pool.network.control("dialect", body).await.map(drop)
}

async fn start() -> Result<Arc<ClusterPool>> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions {
            // With this fee the wallet could cover every payout twice, so only the pool's logic
            // prevents that.
            pplns_fee_bps: 6_000,
            // Each injected wallet timeout lasts this long.
            wallet_timeout_ms: 1_000,
            ..hashing_options()
        },
        has_crash_file: true,
        // Every round waits for an election, and tolerates unplanned ones.
        election_timeout_ms: SHORT_ELECTION_TIMEOUT_MS,
        ..ClusterOptions::default()
    })
    .await?;
    let first = json!({"count": 2});
    pool.network.control("produce_blocks", first).await?;
    Ok(pool)
}

/// Stops all nodes cleanly and verifies each ledger (guarantee P4).
async fn stop(pool: &ClusterPool) -> Result<()> {
    let members = pool.members();
    let stopped = join_all(members.iter().map(|member| member.process.stop())).await;
    for (member, is_clean) in members.iter().zip(stopped) {
        ensure!(is_clean, "node {} did not stop cleanly", member.id);
        let verified = member.process.verify_ledger();
        verified.with_context(|| format!("node {}", member.id))?;
    }
    Ok(())
}
