//! `raftpool status`

mod report;
mod text;

use std::process::ExitCode;

use clap::Args;
use raftpool_server::system::now_ms;

use super::examples;
use crate::arguments::{OutputFormat, QueryArgs};
use report::Report;

/// Show whether the pool works, its main figures and its problems
///
/// Shows for every coin whether miners can mine, the hashrate, the recent shares and blocks, the
/// next payout, and the wallet's balance beside what the pool owes. The nodes and the last backup
/// follow, and then each problem with its next step.
///
/// Exit codes: 0 if the pool works; 1 if miners can mine, but payouts are delayed or a problem
/// needs attention; 2 if a coin cannot be mined on any node that this one reaches, as without a
/// quorum; 3 if this node is not running or does not respond.
#[derive(Debug, Args)]
#[command(after_help = examples::STATUS)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    query: QueryArgs,
    /// Print JSON, like `--output json`
    #[arg(long, conflicts_with = "output")]
    json: bool,
}

pub(super) async fn execute(StatusArgs { query, json }: &StatusArgs) -> anyhow::Result<ExitCode> {
    let report = Report::collect(&query.node.client()?).await;
    if *json || query.output == OutputFormat::Json {
        println!("{}", serde_json::to_string_pretty(&report)?);
    } else {
        print!("{}", text::describe(&report, now_ms()));
    }
    Ok(ExitCode::from(report.state as u8))
}
