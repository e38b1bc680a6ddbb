//! A mainnet node with test settings starts, overrides them, and reports them everywhere.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_server::system::SystemClock;
use raftpool_testkit::free_address;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::wait;
use serde_json::Value;

const KEYS: [&str; 2] = ["stratum.verification", "gateways.paypal"];

/// Returns the JSON output of a command that exits with an error because of its findings.
fn report(node: &NodeProcess, command: &[&str]) -> Result<Value> {
    let file = node.config_file();
    let file = file.to_str().context("a path in UTF-8")?;
    let output = run(&[command, &[file, "--output", "json"][..]].concat())?;
    ensure!(!output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).with_context(|| format!("{output:?}"))
}

fn find<'a>(findings: &'a Value, field: &str, value: &str) -> Option<&'a Value> {
    findings.as_array()?.iter().find(|it| it[field] == value)
}

#[tokio::test(flavor = "multi_thread")]
async fn mainnet_node_ignores_and_reports_test_settings() -> Result<()> {
    let paypal = Fake::paypal(Arc::new(SystemClock)).await?;
    let directory = tempfile::tempdir()?;
    let secret = directory.path().join("secret");
    std::fs::write(&secret, SECRET)?;
    let node = NodeProcess::new("node", directory.path(), Vec::new())?;
    let text = format!(
        r#"
[pool]
network = "mainnet"
address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz"
[node]
data_directory = "data"
[daemon]
urls = ["http://{daemon}"]
[stratum]
listen = ["127.0.0.1:0"]
verification = "without-hashing"
[api]
listen = "127.0.0.1:0"
[health]
listen = "127.0.0.1:0"
[settings.gateway]
providers = ["paypal"]
[gateways.paypal]
client_id = {CLIENT_ID:?}
secret_file = {secret:?}
url = {url:?}
"#,
        daemon = free_address(),
        url = paypal.url(),
    );
    std::fs::write(node.config_file(), text)?;
    let checked = node.run_cli(&["config", "check"], &[])?;
    let doctor = report(&node, &["doctor"])?;
    for key in KEYS {
        ensure_contains(&checked, &format!("critical: {key}: "))?;
        let finding = find(&doctor, "subject", key).context(key)?;
        ensure!(finding["severity"] == "problem", "{finding}");
    }

    node.start(&[]).await?;
    let findings = wait::until("the leader reports the gateway", DEADLINE, || async {
        let findings = report(&node, &["cluster", "status"])?["findings"].take();
        let is_reported = find(&findings, "runbook", "GatewayUnavailable").is_some();
        Ok(is_reported.then_some(findings))
    })
    .await?;
    let gateway = find(&findings, "runbook", "GatewayUnavailable").context("no finding")?;
    ensure_contains(&gateway.to_string(), "the leader cannot pay: it has a sandbox")?;
    // Its miners are paid on chain.
    let status = report(&node, &["cluster", "status"])?;
    ensure!(status["nodes"][0]["vitals"]["delayed_providers"] == serde_json::json!([]), "{status}");
    let finding = find(&findings, "runbook", "TestModeOnMainnet").context("no finding")?;
    ensure!(finding["severity"] == "critical", "{finding}");
    for key in KEYS {
        ensure_contains(&finding.to_string(), key)?;
    }
    Ok(())
}
