//! `raftpool doctor`

use clap::Args;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::config::{Config, environment};
use raftpool_server::finding::{Severity, format_findings};

use super::examples;
use crate::arguments::ConfigArgs;
use crate::contract::{Exit, Report};
use crate::doctor::examine;

/// Diagnose a running node, or a host before a node starts on it
///
/// Checks resource limits, disk, clock, ports, DNS names, remote storage, certificates and the cluster, and the
/// daemons, wallet and payouts of every coin. Reports each problem with a remedy, most severe first, and changes nothing.
///
/// Exit codes: 0 if all checks pass; 1 if there are warnings; 2 if the node cannot work.
#[derive(Debug, Args)]
#[command(after_help = examples::DOCTOR)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    node: ConfigArgs,
}

pub(super) async fn execute(DoctorArgs { node }: &DoctorArgs) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&node.config, environment()?)?;
    let client = AdminClient::new(&config, &node.config)?.giving_up_after_hang();
    let findings = examine(&config, &client).await;
    let exit = match findings.first().map(|finding| finding.severity) {
        Some(Severity::Problem) => Exit::Critical,
        Some(Severity::Warning) => Exit::Failure,
        _ => Exit::Success,
    };
    Ok(Report::new(format_findings(&findings), &findings).with_exit(exit))
}
