//! A pool that was started from a released example keeps running, and `doctor` reports its address.

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use serde_json::Value;

const EXAMPLE: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
const OWN: &str = "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l";

#[tokio::test(flavor = "multi_thread")]
async fn pool_with_the_released_example_address_starts_and_doctor_reports_it() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let node = NodeProcess::new("node", directory.path(), Vec::new())?;
    let text = format!(
        r#"
pool = {{ network = "mainnet", address = "{EXAMPLE}" }}
node.data_directory = "data"
daemon.urls = ["http://{}"]
stratum.listen = ["127.0.0.1:0"]
api.listen = "127.0.0.1:0"
health.listen = "127.0.0.1:0"
"#,
        free_address()
    );
    std::fs::write(node.config_file(), text)?;
    ensure_contains(&node.run_cli(&["config", "check"], &[])?, "comes from an example")?;
    ensure_contains(&advice(&node)?, "raftpool config init")?;

    node.run_cli(&["pool", "create"], &["--yes"])?;
    node.start(&[]).await?;
    node.retry_cli(&["pool", "show"], &[]).await?;
    ensure!(node.stop().await, "the node did not stop cleanly");
    node.replace_in_config(EXAMPLE, OWN)?;
    ensure_contains(&advice(&node)?, "move its data and backup directories away")?;

    let old = tempfile::tempdir()?;
    for name in ["data", "data-backups"] {
        if directory.path().join(name).exists() {
            std::fs::rename(directory.path().join(name), old.path().join(name))?;
        }
    }
    node.run_cli(&["pool", "create"], &["--yes"])?;
    node.start(&[]).await?;
    ensure_contains(&node.retry_cli(&["pool", "show"], &[]).await?, OWN)
}

/// Returns what `doctor` advises about the pool's address, which must be a problem.
fn advice(node: &NodeProcess) -> Result<String> {
    let output = run(&["doctor", &node.config_file().display().to_string(), "--output", "json"])?;
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    let finding =
        findings.iter().find(|it| it["subject"] == "pool.address").context("no finding")?;
    ensure!(finding["severity"] == "problem", "{finding}");
    Ok(finding["advice"].to_string())
}
