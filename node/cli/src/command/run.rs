//! `raftpool run`

mod diverged;
mod supervisor;

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use raftpool_server::config::{Config, ConfigError, environment};
use raftpool_server::host::open_files::OpenFiles;
use raftpool_server::host::service;
use raftpool_server::host::unix_user::{NotOwner, ensure_owner};
use raftpool_server::node::{LastStop, Node, Runtimes};
use raftpool_server::process::write_addresses;
use raftpool_server::shutdown::{ShutdownRequest, ShutdownSignal, ignore_hangups};
use raftpool_server::system::log_as_configured;

use super::TestHooksLoader;
use super::examples;

/// Start a pool node
///
/// The node stores its ledger in the configured data directory, accepts miner connections, serves
/// the API, settles found blocks and sends payouts. On Ctrl-C or SIGTERM, it moves its miners to
/// other nodes and shuts down gracefully; a second signal stops it immediately. SIGHUP is ignored.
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

impl RunArgs {
    pub(super) fn new(config: PathBuf) -> Self {
        Self { config, addresses_file: None, exit_on_stdin_close: false }
    }
}

pub(super) fn execute(args: &RunArgs, load_hooks: TestHooksLoader) -> anyhow::Result<()> {
    let mut config = Config::load(&args.config, environment()?)?;
    raftpool_server::log_queue::install().context("cannot start the log thread")?;
    log_as_configured(&config.raw.log)
        .map_err(|problem| ConfigError::Value { key: "log.filter".into(), problem })?;
    for warning in config.warnings() {
        tracing::warn!(doubt = warning, "possible configuration mistake");
    }
    check_user(&config)?;
    raftpool_server::host::files::restrict_umask();
    config.raw.fit_wildcards_to_host();
    OpenFiles::raise(&config.raw).fit(&mut config.raw);
    let runtime = raftpool_server::system::runtime()?;
    let consensus = raftpool_server::system::consensus_runtime()?;
    let visitors = raftpool_server::system::visitors_runtime()?;
    let runtimes =
        Runtimes { consensus: consensus.handle().clone(), visitors: visitors.handle().clone() };
    let last = LastStop::read(&config.raw.node.data_directory);
    let served = runtime.block_on(async {
        ignore_hangups()?;
        match last.filter(|last| last.is_ledger_wrong) {
            Some(last) => diverged::serve_probes(args, &config, &last).await,
            None => serve(args, config, load_hooks, &runtimes).await,
        }
    });
    // Do not wait for the remaining tasks: a blocking read of standard input may never return.
    runtime.shutdown_background();
    consensus.shutdown_background();
    visitors.shutdown_background();
    served
}

/// Outside the service, the node's user would lack the secrets and ports that systemd provides.
fn check_user(config: &Config) -> anyhow::Result<()> {
    ensure_owner(&config.raw.node.data_directory).map_err(|mut error| {
        if let Some(NotOwner { advice, .. }) = error.downcast_mut()
            && service::is_config(&config.file)
            && !service::is_this_process()
        {
            *advice = format!("start the node with `{}`", service::start_command(&config.file));
        }
        error
    })
}

async fn serve(
    args: &RunArgs,
    config: Config,
    load_hooks: TestHooksLoader,
    runtimes: &Runtimes,
) -> anyhow::Result<()> {
    // A repair can make the start take hours. Until then a signal ends the process, which is safe.
    let node = supervisor::while_starting(Node::start(config, load_hooks()?, runtimes)).await?;
    let mut stop = ShutdownSignal::listen(args.exit_on_stdin_close)?;
    // Keep the watchdog until the very end, so that a node that hangs during shutdown is killed
    // too.
    let _watchdog = supervisor::notify_ready();
    let result = tokio::select! {
        () = wait_for_shutdown(&node, &mut stop) => Ok(()),
        reason = node.failed() => {
            if !node.is_removed() {
                node.record_failure(&reason).await;
                abort_process(&reason)
            }
            tracing::warn!(reason, "stopping");
            Ok(())
        }
        served = serve_miners(args, &node) => served,
    };
    node.shutdown().await;
    result?;
    tracing::info!("stopped");
    Ok(())
}

/// Waits for a shutdown request. After a signal, disconnects the miners gracefully, unless a second
/// signal arrives.
async fn wait_for_shutdown(node: &Node, stop: &mut ShutdownSignal) {
    let request = stop.received().await;
    supervisor::notify_stopping();
    match request {
        ShutdownRequest::StdinClosed => {
            tracing::info!(reason = "standard input closed", "stopping")
        }
        ShutdownRequest::BySignal(reason) => {
            tracing::info!(reason, "stopping; send another signal to stop immediately");
            tokio::select! {
                () = node.drain_for_shutdown() => {}
                _ = stop.received() => tracing::info!("stopping immediately"),
            }
        }
    }
}

/// Aborts the process. A graceful shutdown saves nothing once the disk or the ledger has failed.
/// The database's threads may also be stuck in a write.
fn abort_process(reason: &str) -> ! {
    eprintln!("raftpool: the node has stopped: {reason}");
    raftpool_server::log_queue::flush();
    raftpool_server::shutdown::abort()
}

/// Serves miners and publishes address changes. Returns only on error.
async fn serve_miners(args: &RunArgs, node: &Node) -> anyhow::Result<()> {
    // A cluster node may wait a long time to be added, so publish its addresses first: they are
    // needed to add it.
    if node.addresses().peer.is_some() {
        publish_addresses(args, node)?;
    }
    node.serve().await?;
    loop {
        publish_addresses(args, node)?;
        node.addresses_changed().await;
    }
}

fn publish_addresses(args: &RunArgs, node: &Node) -> anyhow::Result<()> {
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
