//! `raftpool demo`: runs a complete pool on one machine and shows it on one screen.
//!
//! The simulated network, three nodes and the miners are separate processes of this binary. They
//! communicate over loopback as they would in production. The screen reads the public API of any
//! running node.

mod account;
mod api;
mod balancer;
mod directory;
mod event_log;
mod frame;
mod gateway;
mod history;
mod mailbox;
mod miners;
mod monero;
mod network;
mod operator;
mod pool;
mod price;
mod retarget;
mod screen;
mod snapshot;
mod startup;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, bail};
use clap::{Args, Subcommand, ValueEnum};
use raftpool_server::process::DevnetAddresses;
use raftpool_xelis_devnet::Dialect;
use rustix::process::{Pid, Signal, kill_process};
use tokio::time::MissedTickBehavior;

use crate::devnet::dialect;
use event_log::EventLog;
use network::Layout;
use pool::DemoPool;
use screen::{AccessInfo, Screen};

const DEFAULT_DIRECTORY: &str = ".demo";

/// Screen refresh interval.
const REFRESH: Duration = Duration::from_millis(1_000);

const EXAMPLES: &str = r"Examples:
  # Start the demo, or resume the previous run
  raftpool demo

  # Start from scratch and exit after the first payout
  raftpool demo --fresh --until-payouts 1

  # Mine Monero as well, with the real monerod on a private chain
  raftpool demo --coins xelis,monero

  # In another terminal, simulate a crash of node 1
  raftpool demo kill 1";

/// Run a complete pool on a simulated XELIS network
///
/// Starts a simulated network, a three-node cluster and miners that do real hashing. A new pool
/// has a week of sample history. One screen shows the URLs and logins for the site and the admin
/// panel, the nodes, blocks and payouts, and the emails that the pool sends. To test failover, run
/// `raftpool demo kill 1` in another terminal; the URLs keep working. Ctrl-C stops everything; the
/// next run resumes from the saved state.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
#[command(after_help = EXAMPLES)]
pub struct DemoArgs {
    #[command(subcommand)]
    action: Option<DemoAction>,
    #[command(flatten)]
    run: DemoRunArgs,
}

#[derive(Debug, Subcommand)]
pub(crate) enum DemoAction {
    /// Kill a node to simulate a crash; the demo restarts it after 20 seconds
    Kill {
        /// Node ID
        #[arg(value_parser = clap::value_parser!(u32).range(1..=3))]
        node: u32,
        /// Directory for the demo's data and logs
        #[arg(long, value_name = "DIRECTORY", default_value = DEFAULT_DIRECTORY)]
        directory: PathBuf,
    },
    /// Stop a node's wallet; if that node is the leader, it pays with another node's wallet
    StopWallet(WalletArgs),
    /// Restart a node's wallet
    StartWallet(WalletArgs),
}

/// Whose wallet.
#[derive(Debug, Args)]
pub(crate) struct WalletArgs {
    /// Node ID
    #[arg(value_parser = clap::value_parser!(u32).range(1..=3))]
    node: u32,
    /// Directory for the demo's data and logs
    #[arg(long, value_name = "DIRECTORY", default_value = DEFAULT_DIRECTORY)]
    directory: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct DemoRunArgs {
    /// Directory for the demo's data and logs
    #[arg(long, value_name = "DIRECTORY", default_value = DEFAULT_DIRECTORY)]
    directory: PathBuf,
    /// Start from scratch: remove the files of earlier runs from the directory
    #[arg(long)]
    fresh: bool,
    /// Coins to mine: xelis, or xelis,monero. Monero needs monerod and monero-wallet-rpc, and stays
    /// in the pool until --fresh
    #[arg(long, value_name = "COINS", value_delimiter = ',', value_parser = coin, default_value = "xelis")]
    coins: Vec<DemoCoin>,
    /// CPU usage of the miners, in percent of three cores
    #[arg(long, value_name = "PERCENT", default_value_t = 40, value_parser = clap::value_parser!(u8).range(1..=100))]
    load: u8,
    /// Do not adapt the network's difficulty, because the browser tests set it
    #[arg(long, hide = true)]
    keep_difficulty: bool,
    /// Exit after this many payouts of each coin have been confirmed in this run
    #[arg(long, value_name = "COUNT")]
    until_payouts: Option<u64>,
    /// Response format of the simulated daemon and wallet, as for `raftpool devnet`
    #[arg(long, default_value_t, value_parser = dialect(), ignore_case = true)]
    dialect: Dialect,
    /// Print events line by line instead of drawing a screen (default when the output is not a
    /// terminal)
    #[arg(long)]
    plain: bool,
    /// Omit the sample account and price. A new pool starts empty, without incentives, with three
    /// workers, and finds a block about every 20 seconds
    #[arg(long)]
    no_sample_data: bool,
    /// Start a simulated PayPal, and offer it to miners unless --no-sample-data is given
    #[arg(long)]
    gateway: bool,
}

/// A coin of the demo. Every pool has XELIS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DemoCoin {
    #[value(alias = "xel")]
    Xelis,
    #[value(alias = "xmr")]
    Monero,
}

fn coin(text: &str) -> Result<DemoCoin, &'static str> {
    DemoCoin::from_str(text.trim(), true).map_err(|_| "expected xelis or monero")
}

/// Runs the demo until Ctrl-C or the requested number of payouts, or applies an action to a running
/// demo.
pub async fn execute(args: &DemoArgs) -> anyhow::Result<()> {
    match &args.action {
        Some(DemoAction::Kill { node, directory }) => kill(directory, *node)?,
        Some(DemoAction::StopWallet(args)) => switch_wallet(args, false).await?,
        Some(DemoAction::StartWallet(args)) => switch_wallet(args, true).await?,
        None => run(&args.run).await?,
    }
    Ok(())
}

async fn run(args: &DemoRunArgs) -> anyhow::Result<()> {
    // A coin stays in the ledger permanently.
    let had_monero = !args.fresh && directory::has(&args.directory, monero::NAME);
    let has_monero = had_monero || args.coins.contains(&DemoCoin::Monero);
    if has_monero {
        monero::check_programs()?;
    }
    if args.fresh || history::was_interrupted(&args.directory) {
        directory::clear(&args.directory)?;
    }
    println!("Starting a simulated XELIS network, three nodes and miners ...");
    if has_monero {
        println!("Starting monerod and its wallet on a private chain ...");
    }
    let (mut pool, access) = DemoPool::start(args, has_monero).await?;
    let result = show(args, &mut pool, access).await;
    println!("Stopping ...");
    pool.stop().await;
    result?;
    println!(
        "Stopped. Data and logs are in {}; run the demo again to resume, or add --fresh to start \
         from scratch.",
        args.directory.display()
    );
    Ok(())
}

/// Generates a password of the minimum length that the pool accepts, so that a login fits on one
/// row. The demo listens only on loopback addresses.
fn new_password() -> String {
    let groups = rand::random::<[u16; 4]>().map(|bits| format!("{:03x}", bits >> 4));
    groups.join("-")
}

/// Kills a node of the demo that runs in `directory`.
fn kill(directory: &Path, node: u32) -> anyhow::Result<()> {
    let file = Layout::process_file(directory);
    let Ok(text) = std::fs::read(&file) else {
        bail!("no demo is running in {}", directory.display());
    };
    let ids: BTreeMap<String, i32> =
        serde_json::from_slice(&text).with_context(|| format!("cannot read {}", file.display()))?;
    let id = ids.get(&node.to_string());
    let Some(id) = id.and_then(|id| Pid::from_raw(*id)) else {
        bail!("node {node} is not running");
    };
    kill_process(id, Signal::KILL).with_context(|| format!("cannot kill node {node}"))?;
    println!("killed node {node}; the demo restarts it in 20 seconds");
    Ok(())
}

async fn switch_wallet(args: &WalletArgs, is_on: bool) -> anyhow::Result<()> {
    let no_demo = || format!("no demo is running in {}", args.directory.display());
    let text = std::fs::read(Layout::network_file_in(&args.directory)).with_context(no_demo)?;
    let network: DevnetAddresses = serde_json::from_slice(&text).with_context(no_demo)?;
    let request = raftpool_server::system::local_http_client()
        .build()?
        .post(format!("{}/control/wallet", network.control))
        .json(&serde_json::json!({"wallet": args.node - 1, "on": is_on}));
    request.send().await.with_context(no_demo)?.error_for_status()?;
    let state = if is_on { "running" } else { "stopped" };
    println!("the wallet of node {} is {state}", args.node);
    Ok(())
}

async fn show(args: &DemoRunArgs, pool: &mut DemoPool, access: AccessInfo) -> anyhow::Result<()> {
    let coins = 1 + usize::from(access.monero_stratum.is_some());
    let mut screen = Screen::new(access, args.plain);
    let mut event_log = EventLog::default();
    let mut ticks = tokio::time::interval(REFRESH);
    // After a stall, a burst of requests would only hit the rate limit.
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let interrupted = tokio::signal::ctrl_c();
    tokio::pin!(interrupted);
    loop {
        // The restart of a node can take any time.
        let supervised = async {
            ticks.tick().await;
            pool.supervise().await
        };
        tokio::select! {
            biased;
            _ = &mut interrupted => return Ok(()),
            result = supervised => result?,
        }
        // There is nothing to show while all nodes are down.
        let Some(snapshot) = pool.snapshot().await? else {
            continue;
        };
        pool.retarget(&snapshot).await;
        event_log.update(&snapshot);
        for line in pool.take_events() {
            event_log.add(line);
        }
        let drawn = screen.draw(&snapshot, &mut event_log, &pool.pending_restarts());
        if raftpool_server::terminal::output::is_closed() {
            return Ok(());
        }
        drawn?;
        if args.until_payouts.is_some_and(|wanted| event_log.has_payouts(wanted, coins)) {
            return Ok(());
        }
    }
}
