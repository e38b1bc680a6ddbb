//! `raftpool demo`: a whole pool on one machine and one screen.
//!
//! Real processes of this very program (a simulated network, three nodes, three miners) talk over
//! loopback as they would in production; the screen reads the public API of a node that lives.

mod directory;
mod network;
mod operator;
mod pool;
mod screen;
mod story;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::{Args, Subcommand};
use raftpool_devnet::Dialect;
use rustix::process::{Pid, Signal, kill_process};

use crate::arguments::dialect;
use network::Layout;
use pool::DemoPool;
use screen::Screen;
use story::Story;

/// How often the screen is brought up to date.
const REFRESH: Duration = Duration::from_millis(1_000);

/// Show a whole pool at work on a simulated XELIS network
///
/// Starts a simulated network, a cluster of three nodes and three miners with real hashing, and
/// shows the nodes, shares, blocks, maturity, balances and payouts on one screen, with where
/// to make an account and how to log in to the operators' panel. Kill a node
/// with `raftpool demo kill 1` in another terminal and watch the others go on. Ctrl-C ends
/// everything; the next run continues where this one stopped.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct DemoArgs {
    /// What to do to a demo that runs
    #[command(subcommand)]
    action: Option<DemoAction>,
    /// How to run one
    #[command(flatten)]
    run: DemoRunArgs,
}

/// What to do to a demo that runs.
#[derive(Debug, Subcommand)]
pub(crate) enum DemoAction {
    /// Kill one of the nodes, as a crash would; the demo starts it again after 20 seconds
    Kill {
        /// Number of the node
        #[arg(value_parser = clap::value_parser!(u32).range(1..=3))]
        node: u32,
        /// Where the demo keeps its data and logs
        #[arg(long, value_name = "DIRECTORY", default_value = ".demo")]
        directory: PathBuf,
    },
}

/// How the demo runs.
#[derive(Debug, Args)]
pub(crate) struct DemoRunArgs {
    /// Where the demo keeps its data and logs
    #[arg(long, value_name = "DIRECTORY", default_value = ".demo")]
    directory: PathBuf,
    /// Begin anew: remove what earlier runs left in the directory
    #[arg(long)]
    fresh: bool,
    /// Share of a core that each of the three miners uses, in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 40, value_parser = clap::value_parser!(u8).range(1..=100))]
    load: u8,
    /// End by itself when this many payouts were confirmed since the start
    #[arg(long, value_name = "COUNT")]
    until_payouts: Option<u64>,
    /// Words of the simulated daemon and wallet, as for `raftpool devnet`
    #[arg(long, default_value_t, value_parser = dialect(), ignore_case = true)]
    dialect: Dialect,
    /// Print lines as things happen instead of drawing a screen (default when not on a terminal)
    #[arg(long)]
    plain: bool,
}

/// Runs the demo until Ctrl-C, or until the wanted number of payouts; or does something to one
/// that runs.
pub(super) async fn execute(args: &DemoArgs) -> anyhow::Result<ExitCode> {
    match &args.action {
        Some(DemoAction::Kill { node, directory }) => kill(directory, *node)?,
        None => run(&args.run).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn run(args: &DemoRunArgs) -> anyhow::Result<()> {
    if args.fresh {
        directory::clear(&args.directory)?;
    }
    println!("Starting a simulated XELIS network, three nodes and three miners ...");
    let mut pool = DemoPool::start(args).await?;
    let result = show(args, &mut pool).await;
    println!("Stopping ...");
    pool.stop().await;
    result?;
    println!(
        "Stopped. Data and logs are in {}; run the demo again to continue, or with --fresh to begin anew.",
        args.directory.display()
    );
    Ok(())
}

/// Kills a node of the demo that runs in `directory`.
fn kill(directory: &Path, node: u32) -> anyhow::Result<()> {
    let file = Layout::process_file(directory);
    let Ok(text) = std::fs::read(&file) else {
        bail!("no demo runs in {}", directory.display());
    };
    let ids: BTreeMap<String, i32> =
        serde_json::from_slice(&text).with_context(|| format!("read {}", file.display()))?;
    let id = ids.get(&node.to_string());
    let Some(id) = id.and_then(|id| Pid::from_raw(*id)) else {
        bail!("node {node} is not running");
    };
    kill_process(id, Signal::KILL).with_context(|| format!("kill node {node}"))?;
    println!("node {node} is killed; the demo starts it again in 20 seconds");
    Ok(())
}

async fn show(args: &DemoRunArgs, pool: &mut DemoPool) -> anyhow::Result<()> {
    let mut screen = Screen::new(args.plain);
    let mut story = Story::default();
    let mut ticks = tokio::time::interval(REFRESH);
    let interrupted = tokio::signal::ctrl_c();
    tokio::pin!(interrupted);
    loop {
        tokio::select! {
            _ = ticks.tick() => {}
            _ = &mut interrupted => return Ok(()),
        }
        pool.look_after().await?;
        // While all nodes are away there is nothing to show.
        let Some(scene) = pool.scene().await? else {
            continue;
        };
        story.follow(&scene);
        let drawn = screen.draw(&scene, &mut story, &pool.away());
        if crate::output::is_closed() {
            return Ok(());
        }
        drawn?;
        if args
            .until_payouts
            .is_some_and(|wanted| story.payouts_confirmed() >= wanted)
        {
            return Ok(());
        }
    }
}
