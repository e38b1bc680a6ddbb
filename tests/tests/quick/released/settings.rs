//! Admin socket compatibility between a CLI and a node, one of which is from the previous release.
//!
//! The functions that run a released binary record the fixtures, and also serve as the live tests
//! in `upgrade`.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::upgrade::{Release, run_cli_with};

use super::admin::{Exchange, Exchanges, check_fields, send};

const CLI_FIXTURE: &str = "admin-released-cli.json";
const NODE_FIXTURE: &str = "admin-released-node.json";
/// Settings that differ from their defaults, and that a change of another one must keep.
const CUSTOM: [&str; 3] =
    ["registration = \"closed\"", "payout_two_approvals = true", "incentives.referral_bps = 1000"];
const CHANGE: &str = "solo_fee_bps = 77";

async fn start_current_node() -> Result<Pool> {
    let pool = Pool::start(PoolOptions::default()).await?;
    pool.node.apply_settings(&CUSTOM.join("\n"))?;
    wait_until_healthy(&pool.node).await?;
    Ok(pool)
}

async fn wait_until_healthy(node: &NodeProcess) -> Result<()> {
    node.retry_cli(&["cluster", "status"], &[]).await.map(drop)
}

fn check_change_kept_other_settings(pool: &Pool) -> Result<()> {
    let shown = pool.node.run_cli(&["pool", "show"], &[])?;
    ensure_contains(&shown, CHANGE)?;
    CUSTOM.iter().try_for_each(|line| ensure_contains(&shown, line))
}

/// Runs the released CLI against a current node, and returns the exchanges.
pub(crate) async fn operate_current_node(cli: &Path) -> Result<Vec<Exchange>> {
    let pool = start_current_node().await?;
    let config = fs::read_to_string(pool.config_file())?;
    let proxy = pool.directory().join("proxy");
    let exchanges = Exchanges::record(&proxy.join("data"), &pool.directory().join("data"))?;
    let file = proxy.join("pool.toml");
    let config = config.replace("[settings]", &format!("[settings]\n{CHANGE}"));
    fs::write(&file, config)?;
    for (command, expected) in [
        ("pool show", CUSTOM[1]),
        ("pool apply --yes", "applied the settings"),
        ("pool apply --yes", "nothing to change"),
        ("pool history", "+ settings.solo_fee_bps = 77"),
        ("pool accounts", "available fees"),
        ("cluster status", env!("CARGO_PKG_VERSION")),
        ("payout status", "payees per payout"),
        ("ledger verify", "every invariant holds"),
    ] {
        ensure_contains(&run_cli_with(cli, command, &file)?, expected)?;
    }
    check_change_kept_other_settings(&pool)?;
    Ok(exchanges.take())
}

/// Runs the current CLI against a released node, and returns the exchanges.
pub(crate) async fn operate_released_node(program: &Path) -> Result<Vec<Exchange>> {
    let directory = tempfile::tempdir()?;
    let network =
        SimulatedNetwork::start(directory.path(), &PoolOptions::default().without_gap()).await?;
    let node = configure(directory.path(), &network)?.with_program(program.to_owned());
    node.start(&[]).await?;
    wait_until_healthy(&node).await?;
    let proxy = directory.path().join("proxy");
    let exchanges = Exchanges::record(&proxy.join("data"), &directory.path().join("data"))?;
    run_current_cli(&configure(&proxy, &network)?)?;
    Ok(exchanges.take())
}

fn configure(directory: &Path, network: &SimulatedNetwork) -> Result<NodeProcess> {
    let options = PoolOptions::default();
    let config = configuration::standalone(&options, &network.addresses, network.password_file());
    let node = NodeProcess::new("released", directory, Vec::new())?;
    fs::write(node.config_file(), config)?;
    Ok(node)
}

fn run_current_cli(node: &NodeProcess) -> Result<()> {
    ensure_contains(&node.apply_settings(CHANGE)?, "applied the settings")?;
    for (command, expected) in [
        (["pool", "show"], CHANGE),
        (["pool", "history"], "+ settings.solo_fee_bps = 77"),
        (["payout", "status"], "payees per payout"),
        (["ledger", "verify"], "every invariant holds"),
    ] {
        ensure_contains(&node.run_cli(&command, &[])?, expected)?;
    }
    let config = node.config_file().display().to_string();
    let status = run(&["cluster", "status", &config])?;
    ensure!(status.status.success(), "{status:?}");
    ensure_contains(&node.apply_settings(CUSTOM[2])?, "applied the settings")
}

async fn fixture(
    name: &str,
    record: impl AsyncFnOnce(&Path) -> Result<Vec<Exchange>>,
) -> Result<Vec<Exchange>> {
    let release = Release::Previous;
    if let Some(program) = release.program_to_record(name)? {
        let exchanges = record(&program).await?;
        release.write_fixture(name, &serde_json::to_vec_pretty(&exchanges)?)?;
    }
    Ok(serde_json::from_slice(&release.read_fixture(name)?)?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_serves_the_recorded_requests_of_the_previous_cli() -> Result<()> {
    let exchanges = fixture(CLI_FIXTURE, operate_current_node).await?;
    let pool = start_current_node().await?;
    let mut compared_settings = 0;
    for Exchange { request, response } in exchanges {
        let current = send(&pool.directory().join("data"), &request).await?;
        ensure!(current.status == response.status, "{request:?}: {current:?}");
        check_fields(&response.body, &current.body).context(request.target.clone())?;
        let settings = response.body["settings"].as_object();
        let Some(settings) = settings.filter(|_| request.target.starts_with("/admin/")) else {
            continue;
        };
        let current = &current.body["settings"];
        ensure!(settings.iter().all(|(name, value)| current[name] == *value), "{current}");
        compared_settings += 1;
    }
    ensure!(compared_settings > 0, "no response has settings");
    check_change_kept_other_settings(&pool)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cli_works_with_the_recorded_responses_of_the_previous_node() -> Result<()> {
    let root = tempfile::tempdir()?;
    let network = SimulatedNetwork::start(root.path(), &PoolOptions::default()).await?;
    let recorded = fixture(NODE_FIXTURE, operate_released_node).await?;
    let exchanges = Exchanges::serve(&root.path().join("data"), recorded)?;
    run_current_cli(&configure(root.path(), &network)?)?;
    let mut unsent = exchanges.take();
    unsent.retain(|exchange| exchange.request.method != "GET");
    ensure!(unsent.is_empty(), "{unsent:?}");
    Ok(())
}
