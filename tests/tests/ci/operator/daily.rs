//! The commands that say what the pool has earned and who mines, and the periods of an export.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until_paid};
use serde_json::{Value, json};

const EXPORT: &[&str] = &["ledger", "export"];

#[tokio::test(flavor = "multi_thread")]
async fn lists_show_miners_workers_blocks_and_income() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    let items = |command: &[&str], options: &[&str]| -> Result<Vec<Value>> {
        Ok(serde_json::from_value(node.run_cli_json(command, options)?["items"].take())?)
    };
    ensure!(node.run_cli(&["miner", "list"], &[])? == "no miners\n");
    let hash = find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let mut rig = node.connect_miner(MINERS[1], "shed", "x").await?;
    rig.withhold_blocks(hashing_options().network_difficulty).await?;
    ensure!(rig.accepted > 0, "rejected: {:?}", rig.rejected);

    let miners = items(&["miner", "list"], &[])?;
    let hashrates = Vec::from_iter(miners.iter().map(|miner| miner["hashrate"].as_u64()));
    ensure!(miners.len() == 2 && hashrates[0] >= hashrates[1], "{miners:?}");
    ensure!(items(&["miner", "list"], &["--limit=1"])?.len() == 1);
    ensure_contains(&node.run_cli(&["miner", "list"], &[])?, MINERS[1])?;

    ensure!(items(&["worker", "list"], &[])?.len() == 2);
    for options in [&[][..], &[MINERS[1]]] {
        let text = node.run_cli(&["worker", "list"], options)?;
        let row = text.lines().find(|line| line.starts_with("  shed")).context("no worker")?;
        ensure!(row.ends_with("UTC  1     raftpool-tests/1"), "{text}");
        ensure!(text.contains("finder") == options.is_empty(), "{text}");
    }

    let blocks = items(&["block", "list"], &["--since=1h"])?;
    let [block] = &blocks[..] else { anyhow::bail!("{blocks:?}") };
    let found = json!([block["hash"], block["status"], block["miner"], block["worker"]]);
    ensure!(found == json!([hash, "settled", MINERS[0], "finder"]), "{block}");
    ensure!(items(&["block", "list"], &["--until=1h"])?.is_empty());
    ensure_contains(&node.run_cli(&["block", "list"], &[])?, &format!("{}.finder", MINERS[0]))?;

    let reward = atomic(&block["amount_atomic"]).context("no reward")?;
    let income = node.run_cli_json(&["pool", "income"], &["--by=month", "--since=yesterday"])?;
    ensure!(atomic(&income["total"]["blocks_atomic"]) == Some(reward), "{income}");
    // The pool's fee is 1 %.
    ensure!(atomic(&income["total"]["pplns_fees_atomic"]) == Some(reward / 100), "{income}");
    ensure!(items(&["pool", "income"], &["--until=yesterday"])?.is_empty());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn export_rejects_a_period_or_file_that_could_mean_another() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    for (options, cause) in [
        (&["--since=1799020800"][..], "bare number"),
        (&["--until=20270104"], "bare number"),
        (&["--since=2027-01-05", "--until=2027-01-04"], "the period is empty"),
        (&["--output=json"], "names a file"),
        (&["--output=csv"], "names a file"),
        (&["--json"], "needs --output FILE"),
    ] {
        ensure_contains(&node.usage_error(EXPORT, options)?, cause)?;
    }
    ensure!(node.run_cli(EXPORT, &["--output=-"])?.starts_with(r#"{"row":"head""#));
    let file = pool.directory().join("ledger.jsonl").display().to_string();
    let report = node.run_cli(EXPORT, &["--json", "--output", &file, "--since=24h"])?;
    ensure!(serde_json::from_str::<Value>(&report)? == json!({"file": file}), "{report}");

    node.append_to_config("[misspelled]\nkey = 5\n")?;
    for verb in ["export", "verify", "archive"] {
        node.run_cli(&["ledger", verb], &[])?;
    }
    Ok(())
}
