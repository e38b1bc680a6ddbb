//! Failures of clocks, certificates, disks and mail relays while no operator is watching.

mod certificates;
mod clocks;
pub(crate) mod damage;
mod health;
mod links;
mod poison;
mod price;
mod process;
mod random_damage;
mod stripe;

use anyhow::{Context, Result};
use raftpool_tests::command::run;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::wait;
use serde_json::Value;

/// Runs a command for a node, and returns its exit code and combined output.
fn run_command(node: &NodeProcess, command: &[&str], options: &[&str]) -> Result<(i32, String)> {
    let config = node.config_file().display().to_string();
    let output = run(&[command, &[&config], options].concat())?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    Ok((output.status.code().context("it was killed")?, printed))
}

fn status(node: &NodeProcess) -> Result<Value> {
    let (_, printed) = run_command(node, &["cluster", "status"], &["--output", "json"])?;
    serde_json::from_str(&printed).context(printed)
}

fn alert_summary(node: &NodeProcess, alert: &str) -> Result<Option<String>> {
    let status = status(node)?;
    let mut findings = status["findings"].as_array().context("findings")?.iter();
    let found = findings.find(|finding| finding["runbook"] == alert);
    Ok(found.map(|finding| finding["summary"].to_string()))
}

/// Waits until the alert appears in the node's status and metrics, and returns its summary.
async fn alert(node: &NodeProcess, alert: &str) -> Result<String> {
    let series = format!("raftpool_health_findings{{alert=\"{alert}\"}}");
    wait::until(alert, DEADLINE, || async {
        if node.metric(&series).await? > 0.0 { alert_summary(node, alert) } else { Ok(None) }
    })
    .await
}

async fn wait_until_alert_clears(node: &NodeProcess, alert: &str) -> Result<()> {
    wait::until_true(&format!("{alert} ends"), || async {
        Ok(alert_summary(node, alert)?.is_none())
    })
    .await
}

async fn wait_until_serving(node: &NodeProcess) -> Result<()> {
    wait::until("the node serves miners", DEADLINE, || async {
        let is_ready = node.probe("/readyz?for=stratum").await? == 200;
        // A cluster member can be ready before it has written its mining address to the file.
        Ok((is_ready && node.stratum().is_some()).then_some(()))
    })
    .await
}
