//! Chaos tests: runs a whole cluster under faults with miners, payouts and register clients, and
//! audits the result.
//!
//! A run forms a cluster, applies load, executes a fault schedule, heals all faults, and checks
//! liveness under each partial fault. Once the cluster is healthy and idle, it compares the
//! responses that clients received with the ledger and the simulated chain. Indeterminate responses
//! are counted as "unknown" and never dropped; they only widen the range of allowed outcomes.
//!
//! Violations are collected instead of returned immediately, so that one run reports all of them.

mod audit;
mod fault;
mod liveness;
mod load;
mod locations;
mod nemesis;
mod register;
mod schedule;
mod tally;
mod timeline;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_devnet::Dialect;
use serde_json::json;

use crate::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, SHORT_ELECTION_TIMEOUT_MS};
use crate::processes::PoolOptions;
use crate::{environment, wait};

pub use fault::{Fault, NodeRole, PartialFault, ShareFault};
pub use load::{Load, LoadOptions, NodeSelection};
pub use locations::MinerLocations;
pub use nemesis::Nemesis;
pub use register::{Action, Clients, History, Linearizability, RegisterOptions};
pub use schedule::{Schedule, Step};
pub use tally::{Tallies, Tally};
pub use timeline::Timeline;

/// Interval between blocks of other miners. The chain must advance for payouts to complete.
const FOREIGN_BLOCK_EVERY_MS: u64 = 300;
/// How far other miners' clocks are ahead. The network tolerates this, so the pool's blocks must
/// too.
const FOREIGN_CLOCK_AHEAD_MS: u64 = 1_500;
/// Shares that must be accepted before and after the faults for a run to be meaningful.
const PROGRESS_SHARES: u64 = 20;
/// Minimum number of reads, and of writes, for a meaningful linearizability check.
const OPERATIONS_MIN: usize = 10;

/// Configuration of a run.
#[derive(Debug, Clone)]
pub struct RunOptions {
    pub cluster: ClusterOptions,
    pub load: LoadOptions,
    pub register: RegisterOptions,
    /// Seeds all randomness except the schedule.
    pub seed: u64,
    /// Maximum time for the cluster to recover after the faults end.
    pub recovery_timeout: Duration,
    /// How long the liveness check waits for a due payout before it reports a violation.
    pub confirmation_timeout: Duration,
    /// Whether to keep the files of a run with violations.
    pub keeps_files: bool,
}

impl RunOptions {
    /// Options for a run in which shares are hashed, and some are blocks that get paid out.
    pub fn with_payouts(seed: u64) -> Self {
        Self {
            cluster: ClusterOptions {
                pool: PoolOptions {
                    // With the shares below, a block about every three seconds.
                    network_difficulty: 100,
                    stable_depth: 6,
                    share_difficulty: 1,
                    hashing: true,
                    // One for every node that a schedule can add.
                    backends: 9,
                    dialect: dialect_for_seed(seed),
                    ..PoolOptions::default()
                },
                has_clock_file: true,
                election_timeout_ms: SHORT_ELECTION_TIMEOUT_MS,
                seed,
                ..ClusterOptions::default()
            },
            load: LoadOptions {
                miners: 8,
                depth: 16,
                // Every share is hashed, and a slow core verifies only 100 a second.
                shares_per_second: 4,
                password: "d=1",
                selection: NodeSelection::Roaming,
            },
            register: RegisterOptions::default(),
            seed,
            recovery_timeout: HEALING_DEADLINE,
            confirmation_timeout: HEALING_DEADLINE,
            keeps_files: true,
        }
    }

    /// Options for a run with maximum share volume and no hashing.
    pub fn with_volume(seed: u64) -> Self {
        Self {
            cluster: ClusterOptions {
                snapshot_entries: 100_000,
                log_entries_kept: 50_000,
                election_timeout_ms: SHORT_ELECTION_TIMEOUT_MS,
                seed,
                ..ClusterOptions::default()
            },
            load: LoadOptions {
                miners: 12,
                depth: 32,
                shares_per_second: 1_000,
                password: "x",
                selection: NodeSelection::Roaming,
            },
            register: RegisterOptions::default(),
            seed,
            recovery_timeout: HEALING_DEADLINE,
            confirmation_timeout: HEALING_DEADLINE,
            keeps_files: true,
        }
    }
}

/// Returns the simulated network's dialect for a run with payouts: the one set in the environment,
/// or else one derived from the seed.
pub fn dialect_for_seed(seed: u64) -> Dialect {
    let drawn = seed / 10 % Dialect::ALL.len() as u64;
    environment::dialect().unwrap_or(Dialect::ALL[drawn as usize])
}

/// Result of a run.
#[derive(Debug, Clone)]
pub struct Report {
    /// Share responses, summed over all miners.
    pub shares: Tally,
    /// Number of payouts, each of which executed exactly once.
    pub payouts: u64,
    /// Numbers of register reads, writes, and writes with an unknown outcome.
    pub register: (usize, usize, usize),
    /// The longest time from a payout being due to its confirmation, under each partial fault.
    pub confirmations: Vec<(PartialFault, Duration)>,
    pub violations: Vec<String>,
}

impl Report {
    /// Returns a one-line summary.
    pub fn summary(&self) -> String {
        let (reads, writes, unknown) = self.register;
        let Tally { accepted, rejected, unknown: unknown_shares } = self.shares;
        format!(
            "{accepted} shares accepted, {rejected} refused, {unknown_shares} unknown; {} payouts; \
             {reads} reads and {writes} writes, {unknown} of them unknown; {} violations",
            self.payouts,
            self.violations.len()
        )
    }

    /// Returns an error that lists all violations, if there are any.
    pub fn ensure_clean(&self) -> Result<()> {
        let list = self.violations.join("\n");
        ensure!(self.violations.is_empty(), "{list}");
        Ok(())
    }
}

/// Executes one run. On failure, the files of all processes are kept if `keeps_files` is set.
///
/// Violations are returned in the report; an error means that the run could not be set up.
pub async fn run(options: RunOptions, schedule: &Schedule, is_sequential: bool) -> Result<Report> {
    let timeline = Timeline::start();
    let pool = ClusterPool::start(options.cluster.clone()).await?;
    timeline.note("the cluster is formed");
    let keeps_files = options.keeps_files;
    let run = Run { pool: pool.clone(), timeline, options };
    let report = run.execute(schedule, is_sequential).await;
    let is_clean = report.as_ref().is_ok_and(|report| report.violations.is_empty());
    if keeps_files && !is_clean {
        pool.keep_files();
    }
    report
}

struct Run {
    pool: Arc<ClusterPool>,
    timeline: Timeline,
    options: RunOptions,
}

impl Run {
    async fn execute(&self, schedule: &Schedule, is_sequential: bool) -> Result<Report> {
        let network = &self.pool.network;
        network.control("produce_blocks", json!({"count": 2})).await?;
        let nemesis = Nemesis::new(&self.pool, &self.timeline, is_sequential);
        let tallies = Tallies::default();
        // On an idle chain and without load, so that no delay can make these shares stale.
        for fault in &schedule.shares {
            self.record(nemesis.inject_share_fault(*fault, &tallies).await);
        }
        let mining = json!({"every_ms": FOREIGN_BLOCK_EVERY_MS,
            "ahead_ms": FOREIGN_CLOCK_AHEAD_MS});
        network.control("auto_mine", mining).await?;
        let seed = self.options.seed;
        let load = Load::start_with(&self.pool, &self.options.load, seed, tallies);
        let clients = Clients::start(&self.pool, &self.options.register, seed).await?;
        self.expect_progress(&load, HEALING_DEADLINE, "before any fault").await;

        let (links, nodes) =
            tokio::join!(nemesis.run(&schedule.links), nemesis.run(&schedule.nodes));
        for lane in [links, nodes] {
            self.record(lane);
        }
        self.record(nemesis.heal().await);
        self.expect_progress(&load, self.options.recovery_timeout, "after everything was mended")
            .await;
        if self.options.cluster.pool.hashing {
            self.record(self.wait_for_settled_block().await);
        }
        let confirmations = self.check_partial_faults(&nemesis, &schedule.partial, &load).await;
        if is_sequential {
            self.record(clients.wait_for_operations(OPERATIONS_MIN).await);
        }

        let (history, errors) = clients.stop().await;
        for error in errors {
            self.record::<()>(Err(error));
        }
        let tallies = load.stop().await;
        self.timeline.note("miners and readers have stopped");
        let payouts = self.audit(&tallies).await;
        self.check_history(&history).await?;
        Ok(Report {
            shares: tallies.total(),
            payouts: payouts.unwrap_or_default(),
            register: history.counts(),
            confirmations,
            violations: self.timeline.violations(),
        })
    }

    async fn expect_progress(&self, load: &Load, recovery_timeout: Duration, when: &str) {
        match load.wait_for_shares(PROGRESS_SHARES, recovery_timeout).await {
            true => self.timeline.note(format_args!("shares count {when}")),
            false => self.timeline.violation(format_args!(
                "{PROGRESS_SHARES} shares were not accepted within {recovery_timeout:?} {when}"
            )),
        }
    }

    /// Keeps the miners running until a block is settled. Blocks are found by chance, and on a busy
    /// machine most of them arrive too late to be ordered.
    async fn wait_for_settled_block(&self) -> Result<()> {
        wait::until("a block is settled", self.options.recovery_timeout, || async {
            for member in self.pool.running().await {
                let pool = member.process.api("/api/v1/pool").await?;
                if pool["totals"]["blocks_settled"].as_u64() > Some(0) {
                    return Ok(Some(()));
                }
            }
            Ok(None)
        })
        .await
    }

    async fn check_history(&self, history: &History) -> Result<()> {
        let checked = history.clone();
        let result = tokio::task::spawn_blocking(move || checked.check());
        match result.await.context("check the history")? {
            Linearizability::Linearizable => {}
            Linearizability::Violated(history) => self
                .timeline
                .violation(format_args!("reads and writes are not linearizable:\n{history}")),
            Linearizability::Undecided => {
                self.timeline.violation("the search for an order of reads and writes took too long")
            }
        }
        Ok(())
    }

    /// Records an error as a violation.
    fn record<T>(&self, result: Result<T>) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(error) => {
                self.timeline.violation(format_args!("{error:#}"));
                None
            }
        }
    }
}
