//! `raftpool doctor`

use std::process::ExitCode;

use clap::Args;
use raftpool_server::config::{Config, environment};
use raftpool_server::finding::{Severity, format_findings};

use super::examples;
use crate::arguments::{OutputFormat, QueryArgs};
use crate::doctor::examine;

/// Exit code when the node cannot work or is not working.
const EXIT_PROBLEM: u8 = 2;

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
    query: QueryArgs,
}

pub(super) async fn execute(DoctorArgs { query: args }: &DoctorArgs) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(&args.node.config, environment()?)?;
    let findings = examine(&config, &args.node.config).await?;
    match args.output {
        OutputFormat::Text => print!("{}", format_findings(&findings)),
        OutputFormat::Json => println!("{}", serde_json::to_string_pretty(&findings)?),
    }
    Ok(match findings.first().map(|finding| finding.severity) {
        Some(Severity::Problem) => ExitCode::from(EXIT_PROBLEM),
        Some(Severity::Warning) => ExitCode::FAILURE,
        _ => ExitCode::SUCCESS,
    })
}
