//! `raftpool run`

mod condemned;
mod supervisor;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::Args;
use rustix::process::{DumpableBehavior, set_dumpable_behavior};

use super::Interfere;
use super::examples;
use crate::config::{Config, ConfigError, environment};
use crate::node::{LastStop, Node};
use crate::process::write_addresses;
use crate::stop::{Asked, Stop};
use crate::system::{OTHER_FILES, log_as_configured};

/// Start a pool node
///
/// The node stores its ledger in the configured data directory, accepts miner connections, serves
/// the API, settles found blocks and sends payouts. On Ctrl-C or SIGTERM, it moves its miners to
/// other nodes and shuts down gracefully; a second signal stops it immediately.
///
/// Exit codes: 64 if the configuration is invalid; 1 if the node failed.
#[derive(Debug, Args)]
#[command(after_help = examples::RUN)]
pub(crate) struct RunArgs {
    /// Configuration file
    config: PathBuf,
    /// Write the listen addresses to this file as JSON once the node is listening
    #[arg(long, value_name = "FILE")]
    addresses_file: Option<PathBuf>,
    /// Stop when standard input is closed, so that the node exits with its parent process
    #[arg(long)]
    exit_on_stdin_close: bool,
}

pub(super) fn execute(args: &RunArgs, interfere: Interfere) -> anyhow::Result<ExitCode> {
    let config = Config::load(&args.config, environment()?)?;
    log_as_configured(&config.raw.log)
        .map_err(|problem| ConfigError::Value { key: "log.filter".into(), problem })?;
    for doubt in config.doubts() {
        tracing::warn!(doubt, "possible configuration mistake");
    }
    crate::owner::must_own(&config.raw.node.data_directory)?;
    crate::files::keep_private();
    let coins = config.raw.coin_configs().into_iter();
    let limits = coins.map(|coin| coin.sections.stratum.connections_max as u64);
    let connections = limits.fold(0, u64::saturating_add);
    if let Err(allowed) = crate::system::allow_open_files(connections + OTHER_FILES) {
        tracing::warn!(
            allowed,
            connections,
            "open file limit is too low for [stratum] connections_max"
        );
    }
    let runtime = super::runtime()?;
    let last = LastStop::read(&config.raw.node.data_directory);
    let served = runtime.block_on(async {
        match last.filter(|last| last.is_ledger_wrong) {
            Some(last) => condemned::show(args, &config, &last).await,
            None => serve(args, config, interfere).await,
        }
    });
    // Not waited for: a read of the standard input may never end.
    runtime.shutdown_background();
    served
}

async fn serve(args: &RunArgs, config: Config, interfere: Interfere) -> anyhow::Result<ExitCode> {
    let mut stop = Stop::listen(args.exit_on_stdin_close)?;
    let node = Node::start(config, interfere()?).await?;
    // Until the very end: a node that hangs while it stops is to be ended as well.
    let _watched = supervisor::tell_ready();
    let ended = tokio::select! {
        () = wind_down(&node, &mut stop) => Ok(()),
        reason = node.failed() => {
            node.leave_word(&reason).await;
            end_at_once(&reason)
        }
        served = serve_miners(args, &node) => served,
    };
    node.shutdown().await;
    ended?;
    tracing::info!("stopped");
    Ok(ExitCode::SUCCESS)
}

/// Waits until the process is to stop. After a signal miners are let go in good order, unless there
/// is a second one.
async fn wind_down(node: &Node, stop: &mut Stop) {
    let asked = stop.asked().await;
    supervisor::tell_stopping();
    match asked {
        Asked::StdinClosed => tracing::info!(reason = "standard input closed", "stopping"),
        Asked::BySignal(reason) => {
            tracing::info!(reason, "stopping; send another signal to stop immediately");
            tokio::select! {
                () = node.leave() => {}
                _ = stop.asked() => tracing::info!("stopping immediately"),
            }
        }
    }
}

/// Ends the process where it stands. Nothing is saved by a graceful stop when the disk or the
/// books have failed, and the database's threads may hang in a write that never returns; a plain
/// exit would run destructors under them.
fn end_at_once(reason: &str) -> ! {
    eprintln!("raftpool: the node has stopped: {reason}");
    // A dump of the memory would hold the keys of certificates and wallets; without this it is
    // left to the system's settings.
    let _ = set_dumpable_behavior(DumpableBehavior::NotDumpable);
    std::process::abort();
}

/// Ends only with an error.
async fn serve_miners(args: &RunArgs, node: &Node) -> anyhow::Result<()> {
    // A node that may wait for long is found by those who could end that.
    if node.addresses().peer.is_some() {
        tell_addresses(args, node)?;
    }
    node.serve().await?;
    loop {
        tell_addresses(args, node)?;
        node.addresses_changed().await;
    }
}

fn tell_addresses(args: &RunArgs, node: &Node) -> anyhow::Result<()> {
    let addresses = node.addresses();
    tracing::info!(
        stratum = ?addresses.stratum,
        api = %addresses.api,
        peer = addresses.peer.map(tracing::field::display),
        health = addresses.health.map(tracing::field::display),
        panel = addresses.panel.map(tracing::field::display),
        "node is listening"
    );
    let Some(file) = &args.addresses_file else {
        return Ok(());
    };
    write_addresses(file, &addresses).with_context(|| format!("cannot write {}", file.display()))
}
