//! `raftpool node`

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::{Args, Subcommand};
use raftpool_api::cluster::drain::{DrainRequest, DrainStatus, UndrainRequest};
use raftpool_api::dto::enums::DrainPhase;
use raftpool_api::dto::open_enum::OpenEnum;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::{pluralize, sanitize};

use super::examples;
use crate::arguments::{ConfigArgs, NodeArgs};
use crate::contract::Report;

/// Interval between polls of the drain progress.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Take a node out of service and return it to service, one node at a time
///
/// These commands connect to the running node that the configuration file describes, through the
/// admin socket (`admin.sock` in its data directory). Only the node's user and root have access.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// Move the node's miners to the other nodes, so that it can be stopped safely
    ///
    /// First, `/readyz` starts to fail and the node waits `node.drain_wait_ms` for load balancers
    /// and DNS resolvers to react. It then directs new miners to another node and transfers
    /// leadership. Finally, it disconnects its miners one by one, each after responding to its
    /// pending shares.
    ///
    /// The command shows the progress and exits when all miners have left. The drain continues if
    /// the command is interrupted, and outlasts restarts until `raftpool node undrain`. The
    /// request is rejected unless `raftpool cluster check` allows
    /// stopping the node, and another node serves its miners.
    #[command(after_help = examples::NODE_DRAIN)]
    Drain(DrainArgs),
    /// Return a draining or drained node to service
    Undrain(NodeArgs),
    /// Show whether the node is serving miners, draining or drained
    Status(ConfigArgs),
}

#[derive(Debug, Args)]
pub(crate) struct DrainArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Period over which miners are disconnected, such as 90s or 2m; defaults to
    /// `node.drain_over_ms`
    #[arg(long, value_name = "TIME", value_parser = crate::arguments::duration)]
    over: Option<Duration>,
    /// Drain even if another member is draining or not responding
    #[arg(long)]
    force: bool,
}

pub(super) async fn execute(command: &NodeCommand) -> anyhow::Result<Report> {
    match command {
        NodeCommand::Drain(args) => drain(args).await,
        NodeCommand::Undrain(args) => undrain(args).await,
        NodeCommand::Status(args) => Report::fetch(&args.client()?, paths::NODE, describe).await,
    }
}

async fn drain(args: &DrainArgs) -> anyhow::Result<Report> {
    let client = args.node.client()?;
    let over_ms = args.over.map(|over| over.as_millis());
    let request = DrainRequest {
        author: user_name(),
        over_ms: over_ms.map(u64::try_from).transpose().context("invalid --over")?,
        is_forced: args.force,
    };
    let before = client.get(paths::NODE).await?;
    let mut status = client.post(paths::DRAIN, &request).await?;
    let mut last_printed = String::new();
    while status.drain_phase != Some(DrainPhase::Drained.into()) {
        if status.drain_phase.is_none() {
            bail!("the drain was cancelled: node {} was undrained", status.node_id);
        }
        let text = describe(&status);
        if text != last_printed {
            println!("{text}");
            last_printed = text;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        status = client.get(paths::NODE).await.context("the drain has begun")?;
    }
    let is_repeated =
        before.drain_phase.is_some() && before.outlasts_restart == status.outlasts_restart;
    let text = describe(&status);
    Ok(if is_repeated { Report::unchanged(&text, status) } else { Report::changed(text, status) })
}

async fn undrain(args: &NodeArgs) -> anyhow::Result<Report> {
    let client = AdminClient::from_config_file(&args.config)?;
    let before = client.get(paths::NODE).await?;
    if before.drain_phase.is_none() && !before.outlasts_restart {
        return Ok(Report::unchanged(&describe(&before), &before));
    }
    let status = client.post(paths::UNDRAIN, &UndrainRequest { author: user_name() }).await?;
    ensure!(
        !status.outlasts_restart,
        "node {} is back in service, but a restart would drain it again: see its log, and repeat \
         this command",
        status.node_id
    );
    Ok(Report::changed(describe(&status), &status))
}

fn describe(status: &DrainStatus) -> String {
    let id = status.node_id;
    let leader_note = if status.is_leader { "; it is the leader" } else { "" };
    let miners = pluralize(status.connections, "miner connection");
    let reasons = status.rejection_reasons.iter();
    let reasons: String =
        reasons.map(|it| format!("\n  rejects miners: {}", sanitize(it))).collect();
    match &status.drain_phase {
        None if status.serving => format!("node {id} is serving {miners}{leader_note}{reasons}"),
        None => format!("node {id} is not serving miners{leader_note}{reasons}"),
        Some(OpenEnum::Known(DrainPhase::Waiting)) => {
            format!(
                "node {id} reports not ready and is waiting for load balancers and DNS resolvers; \
                 {miners}{leader_note}"
            )
        }
        Some(OpenEnum::Known(DrainPhase::Leaving)) => {
            format!("node {id} is disconnecting its miners: {miners} left{leader_note}")
        }
        Some(OpenEnum::Known(DrainPhase::Drained)) => {
            let end = if status.outlasts_restart {
                "it stays drained, also after a restart, until `raftpool node undrain`"
            } else {
                "a restart or `raftpool node undrain` ends the drain"
            };
            format!("node {id} is drained and can be stopped{leader_note}\n{end}")
        }
        Some(_) => format!("node {id} is checking with the other nodes whether it can drain"),
    }
}
