//! A mainnet pool whose balances exist on a single disk reports that as a problem.

use std::fs;

use anyhow::{Context, Result};
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::s3::{AwkwardBucket, Fault};

use crate::fixtures::health::{alert, run_command, wait_until_alert_clears};

const POOL: &str = "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l";
const MINER: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";

#[tokio::test(flavor = "multi_thread")]
async fn mainnet_debt_on_a_single_disk_is_a_problem_until_a_copy_has_left_it() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let node = NodeProcess::new("node", directory.path(), Vec::new())?;
    let text = format!(
        r#"
pool = {{ network = "mainnet", address = "{POOL}" }}
node = {{ data_directory = "data", stop_wait_ms = 0, stop_over_ms = 0 }}
daemon.urls = ["http://{}"]
stratum.listen = ["127.0.0.1:0"]
api.listen = "127.0.0.1:0"
health.listen = "127.0.0.1:0"
"#,
        free_address()
    );
    fs::write(node.config_file(), text)?;
    node.start(&[]).await?;
    let balances = directory.path().join("balances.csv").display().to_string();
    fs::write(&balances, format!("address,amount\n{MINER},0.217\n"))?;
    node.retry_cli(&["import"], &[&balances, "--force", "--reason", "test"]).await?;
    ensure_contains(&alert(&node, "NoBackup").await?, "single disk")?;
    ensure_contains(&run_command(&node, &["status"], &[])?.1, "raftpool help NoBackup")?;
    ensure_contains(&run_command(&node, &["doctor"], &[])?.1, "PROBLEM  backup:")?;

    // A location that has no copy changes nothing.
    let bucket = AwkwardBucket::start().await?;
    bucket.set_rule(|_, _| Some(Fault::Deny));
    node.stop().await;
    node.append_to_config(&bucket.section("backup.remote"))?;
    node.start(&[]).await?;
    alert(&node, "NoBackup").await?;

    bucket.heal();
    let runbook = read("ops/runbooks/NoBackup.md")?;
    let (_, fix) = runbook.split_once("## Fix").context("no fix")?;
    let mut name = String::new();
    for command in fix.split('`').filter_map(|code| code.strip_prefix("raftpool ")) {
        let command = command.replace("NAME", &name);
        let printed = node.run_cli_by_default(&Vec::from_iter(command.split(' ')))?;
        name = printed.split(':').next().context("no name")?.to_owned();
    }
    wait_until_alert_clears(&node, "NoBackup").await
}
