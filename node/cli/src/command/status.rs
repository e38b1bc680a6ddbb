//! `raftpool status`

mod report;
mod text;

use clap::Args;
use raftpool_health::Verdict;
use raftpool_server::system::now_ms;

use super::examples;
use crate::arguments::ConfigArgs;
use crate::contract::{Exit, Report};
use report::PoolReport;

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
    node: ConfigArgs,
}

pub(super) async fn execute(StatusArgs { node }: &StatusArgs) -> anyhow::Result<Report> {
    let report = PoolReport::collect(&node.client()?.giving_up_after_hang(), &node.config).await;
    let exit = match report.state {
        Verdict::Working => Exit::Success,
        Verdict::NeedsAttention => Exit::Failure,
        Verdict::Stopped => Exit::Critical,
        Verdict::Unknown => Exit::Unreachable,
    };
    Ok(Report::new(text::describe(&report, now_ms()), &report).with_exit(exit))
}
