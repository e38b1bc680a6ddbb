//! Runs a whole cluster in one process and in simulated time, under faults that a seed selects.
//!
//! The nodes run the real ledger, store, Raft, mining server, daemon selection and payout service.
//! Each seed has a process of its own, and the same binary replays it exactly.
//!
//! | Module | Contents |
//! |---|---|
//! | `runtime` | The paused clock, seeded randomness and ordered blocking work |
//! | `network`, `disk`, `chain` | What a node is connected to |
//! | `world`, `node`, `miner`, `operator` | The cluster and its users |
//! | `faults`, `disasters`, `terms`, `scenarios` | What happens in a run |
//! | `model` | What each miner has earned, computed without the pool's code |
//! | `checks` | The guarantees, checked against the miners' receipts and the chain |
//! | `bugs` | Deliberate bugs, which show that the checks work |

#![deny(unsafe_code)]

mod bugs;
mod chain;
mod checks;
mod disasters;
mod disk;
mod faults;
mod miner;
mod model;
mod network;
mod node;
mod operator;
mod runtime;
mod scenarios;
mod terms;
mod world;

use std::process::{Command, ExitCode, Stdio};

use anyhow::Context;
use clap::{Parser, ValueEnum};
use parking_lot::Mutex;

use bugs::Bug;
use faults::Fault;
use scenarios::Scenario;

/// Runs a cluster in simulated time
#[derive(Debug, Parser)]
struct Options {
    /// The seed, or the first of several
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Run this many seeds, and print the event logs of those that fail
    #[arg(long)]
    seeds: Option<u64>,
    /// Seeds to run at a time [default: one for each core]
    #[arg(long, requires = "seeds")]
    jobs: Option<usize>,
    #[arg(long, value_enum, default_value_t = Scenario::Random)]
    scenario: Scenario,
    /// The size of the cluster in the random scenario [default: drawn from 1, 3 and 5]
    #[arg(long)]
    nodes: Option<usize>,
    /// Inject only this fault
    #[arg(long, value_enum)]
    fault: Option<Fault>,
    /// Add a deliberate bug; a series stops at the first seed that finds it
    #[arg(long, value_enum)]
    bug: Option<Bug>,
    /// Also print the nodes' logs, with a filter such as "info,openraft=warn"
    #[arg(long, conflicts_with = "seeds")]
    log: Option<String>,
}

/// The results of a series.
#[derive(Default)]
struct Tally {
    started: u64,
    failed: Vec<u64>,
    simulated_seconds: f64,
    cpu_seconds: f64,
}

fn main() -> anyhow::Result<ExitCode> {
    let options = Options::parse();
    let Some(count) = options.seeds else {
        runtime::run(options.seed, options.log.as_deref(), async || scenarios::run(&options).await)
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let tally = Mutex::new(Tally::default());
    std::thread::scope(|scope| {
        let spawn = |_| scope.spawn(|| run_seeds(&options, count, &tally));
        let workers: Vec<_> = (0..options.jobs.unwrap_or(cores)).map(spawn).collect();
        workers.into_iter().try_for_each(|it| it.join().expect("a worker does not panic"))
    })?;
    let Tally { started, mut failed, simulated_seconds, cpu_seconds } = tally.into_inner();
    failed.sort_unstable();
    println!(
        "{started} seeds, {simulated_seconds:.0} simulated seconds, {cpu_seconds:.1} CPU seconds: \
         {:.1} simulated seconds per CPU second",
        simulated_seconds / cpu_seconds
    );
    if failed.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    println!("failed seeds: {failed:?}");
    Ok(ExitCode::FAILURE)
}

/// Runs one seed after another until the series is complete.
fn run_seeds(options: &Options, count: u64, tally: &Mutex<Tally>) -> anyhow::Result<()> {
    loop {
        let seed = {
            let mut tally = tally.lock();
            if tally.started == count || options.bug.is_some() && !tally.failed.is_empty() {
                return Ok(());
            }
            tally.started += 1;
            options.seed + tally.started - 1
        };
        let mut arguments = vec![format!("--seed={seed}")];
        arguments.extend(argument("scenario", Some(options.scenario)));
        arguments.extend(options.nodes.map(|nodes| format!("--nodes={nodes}")));
        arguments.extend(argument("fault", options.fault));
        arguments.extend(argument("bug", options.bug));
        let mut command = Command::new(std::env::current_exe()?);
        let output = command.args(&arguments).stderr(Stdio::inherit()).output();
        let output = output.context("cannot start a seed's process")?;
        let log = String::from_utf8_lossy(&output.stdout);
        let (simulated_seconds, cpu_seconds) = runtime::parse_cost(&log).unwrap_or_default();
        let mut tally = tally.lock();
        tally.simulated_seconds += simulated_seconds;
        tally.cpu_seconds += cpu_seconds;
        if !output.status.success() {
            tally.failed.push(seed);
            let replay = arguments.join(" ");
            println!(
                "{log}seed {seed} failed ({}); replay: make sim ARGS=\"{replay}\"\n",
                output.status
            );
        }
    }
}

fn argument(name: &str, value: Option<impl ValueEnum>) -> Option<String> {
    Some(format!("--{name}={}", value?.to_possible_value()?.get_name()))
}
