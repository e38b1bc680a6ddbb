//! `raftpool miner`: the CPU miner, and the operator commands that manage a miner of the pool.

mod adjust;
mod list;
mod pay;
mod settings;

use std::time::Duration;

use anyhow::{Context, bail};
use clap::{Args, Subcommand};
use raftpool_client::coin_option::CoinOption;
use raftpool_server::shutdown;
use raftpool_xelis_miner::{Miner, MinerConfig, PoolAddress, Timing, status_line};

use super::examples;
use crate::contract::{Report, UsageError};
use settings::{SetMinerArgs, ShowMinerArgs};

const STATUS_INTERVAL: Duration = Duration::from_secs(10);

/// List and manage the pool's miners, or run a CPU miner
///
/// The CPU miner mines XELIS over stratum. With several pools, it connects to the first one that
/// responds and switches back when a preferred pool recovers.
///
/// `raftpool miner list`, `show`, `set`, `adjust` and `pay` are operator commands. They connect to
/// the running node that the configuration file describes, through the admin socket (`admin.sock`
/// in its data directory).
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(after_help = examples::MINER)]
pub(crate) struct MinerCommand {
    #[command(subcommand)]
    action: Option<MinerAction>,
    #[command(flatten)]
    mine: Option<MinerArgs>,
}

/// Operator commands for the pool's miners.
#[derive(Debug, Subcommand)]
pub(crate) enum MinerAction {
    /// List the miners with their hashrate, online workers and balance, largest first
    ///
    /// Miners without hashrate follow in the order of their balance. Hidden miners are included.
    List(list::ListArgs),
    /// Show a miner's funds, its next and recent payouts, and its payout settings
    Show(ShowMinerArgs),
    /// Set a miner's payout threshold and payout scheme
    ///
    /// Omitted options keep their current value. The threshold cannot be lower than the pool's. The
    /// scheme applies to shares that do not specify one.
    Set(SetMinerArgs),
    /// Credit or debit a miner's balance
    ///
    /// The amount moves from or to one of the pool's accounts, appears in the miner's statement, and
    /// can be undone with `raftpool pool reverse`. A credit repays the miner's debt first.
    Adjust(adjust::AdjustArgs),
    /// Pay a miner's balance once, even if it is below the payout threshold
    ///
    /// The next payout sends the balance to the miner's own address. The request expires after seven
    /// days, for example if the balance is too small for its part of the network fee.
    Pay(pay::PayArgs),
}

#[derive(Debug, Args)]
pub(crate) struct MinerArgs {
    /// Pool to mine on; repeat for failover pools, in order of preference
    #[arg(long = "pool", short = 'o', value_name = "HOST:PORT", required = true)]
    pools: Vec<String>,
    /// Your XELIS address
    #[arg(long, short = 'a')]
    address: String,
    /// Worker name
    #[arg(long, short = 'w', default_value = "default")]
    worker: String,
    /// Password: `x`, a token, or options such as `d=1000` and `scheme=solo`
    #[arg(long, short = 'p', default_value = "x")]
    password: String,
    /// Number of mining threads; defaults to the number of cores
    #[arg(long, short = 't')]
    threads: Option<usize>,
    /// CPU usage of each thread, in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 100, value_parser = clap::value_parser!(u8).range(1..=100))]
    load: u8,
    /// Stop when standard input is closed
    #[arg(long)]
    exit_on_stdin_close: bool,
}

pub(super) async fn execute(command: &MinerCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match (&command.action, &command.mine) {
        (Some(MinerAction::List(args)), _) => list::execute(args, option).await,
        (Some(MinerAction::Show(args)), _) => settings::show(args, option).await,
        (Some(MinerAction::Set(args)), _) => settings::set(args, option).await,
        (Some(MinerAction::Adjust(args)), _) => adjust::execute(args, option).await,
        (Some(MinerAction::Pay(args)), _) => pay::execute(args, option).await,
        (None, Some(args)) => mine(args).await,
        (None, None) => bail!(UsageError(
            "specify --pool and --address to mine, or use `list`, `show`, `set`, `adjust` or `pay`"
                .into()
        )),
    }
}

async fn mine(args: &MinerArgs) -> anyhow::Result<Report> {
    raftpool_server::system::log_to_stderr("info");
    let miner = Miner::start(configuration(args)?).context("cannot start the miner")?;
    let mut events = miner.events();
    let mut ticks = tokio::time::interval(STATUS_INTERVAL);
    let stopped = shutdown::requested(args.exit_on_stdin_close);
    tokio::pin!(stopped);
    loop {
        tokio::select! {
            reason = &mut stopped => {
                println!("stopping: {}", reason?);
                break;
            }
            // A lagging receiver only misses some output lines.
            Ok(event) = events.recv() => println!("{event}"),
            _ = ticks.tick() => println!("{}", status_line(&miner.stats())),
        }
    }
    miner.shutdown().await;
    Ok(Report::none())
}

fn configuration(args: &MinerArgs) -> anyhow::Result<MinerConfig> {
    let pools: Result<Vec<PoolAddress>, _> = args.pools.iter().map(|pool| pool.parse()).collect();
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    Ok(MinerConfig {
        pools: pools.context(UsageError("invalid --pool".into()))?,
        address: args.address.clone(),
        worker: args.worker.clone(),
        password: args.password.clone(),
        threads: args.threads.unwrap_or(cores),
        agent: concat!("raftpool-miner/", env!("CARGO_PKG_VERSION")).into(),
        nonce_seed: rand::random(),
        throttle: (args.load < 100).then(|| f32::from(args.load) / 100.0),
        timing: Timing::default(),
    })
}
