//! Compatibility with ledger exports written by earlier releases.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{cli_error, ensure_contains, run_cli};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::Pool;
use raftpool_tests::scenario::{PoolView, find_block, hashing_options, mine_until_paid};
use raftpool_tests::upgrade::{Release, run_cli_with};
use serde_json::{Value, json};

use super::admin::check_fields;

const PLAIN: &str = "export.jsonl";
const TABLE: &str = "export.csv";
/// The export of a pool with incentives. 0.1.0 has none.
const INCENTIVES: &str = "export-incentives.jsonl";

/// Finds a block and pays it out.
pub(crate) async fn fill_ledger(pool: PoolView<'_>) -> Result<()> {
    let blocks = json!({"count": 2});
    pool.network.control("produce_blocks", blocks).await?;
    pool.node.wait_for_stratum().await?;
    find_block(pool).await?;
    mine_until_paid(pool).await
}

async fn record(release: Release, program: &Path) -> Result<()> {
    let (directory, options) = (tempfile::tempdir()?, hashing_options().without_gap());
    let network = &SimulatedNetwork::start(directory.path(), &options).await?;
    let node =
        &NodeProcess::new("node", directory.path(), Vec::new())?.with_program(program.into());
    let config = configuration::standalone(&options, &network.addresses, network.password_file());
    fs::write(node.config_file(), &config)?;
    node.start(&[]).await?;
    fill_ledger(PoolView { network, node }).await?;
    let run = |command| run_cli_with(program, command, &node.config_file());
    let plain = run("ledger export")?;
    release.write_fixture(TABLE, run("ledger export --format=csv")?.as_bytes())?;
    let incentives = "[settings]\nincentives.referral_bps = 1000";
    fs::write(node.config_file(), config.replace("[settings]", incentives))?;
    run("pool apply --yes")?;
    release.write_fixture(INCENTIVES, run("ledger export")?.as_bytes())?;
    release.write_fixture(PLAIN, plain.as_bytes())
}

fn read(release: Release, name: &str) -> Result<String> {
    Ok(String::from_utf8(release.read_fixture(name)?)?)
}

pub(super) fn rows(export: &str) -> Result<Vec<Value>> {
    let rows = export.lines().map(serde_json::from_str);
    Ok(rows.collect::<Result<_, _>>()?)
}

/// Checks that the export replays, and that it fails to replay if an entry is removed.
fn check_replay(export: &str, file: &Path) -> Result<()> {
    let replay = ["ledger", "replay", &file.display().to_string()];
    fs::write(file, export)?;
    ensure_contains(&run_cli(&replay)?, "every balance is")?;
    let mut lines = export.lines();
    let payout = lines.find(|line| line.contains("\"payout_confirmed\""));
    let payout = format!("{}\n", payout.context("there is no payout")?);
    fs::write(file, export.replace(&payout, ""))?;
    cli_error(&replay).map(drop)
}

/// Checks that every current row is of a kind that the release wrote, and has that kind's fields.
fn check_readable(current: &str, released: &str) -> Result<()> {
    let (current, released) = (rows(current)?, rows(released)?);
    ensure!(current[0]["format"] == released[0]["format"]);
    for row in &current {
        let is_same_kind =
            |other: &&Value| (&other["row"], &other["kind"]) == (&row["row"], &row["kind"]);
        let template = released.iter().find(is_same_kind);
        let mut template = template.with_context(|| format!("unknown row {row}"))?.clone();
        // The affected accounts differ from row to row.
        if let Some(amounts) = template.get_mut("amounts") {
            *amounts = json!({});
        }
        check_fields(&template, row).with_context(|| row.to_string())?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn released_exports_replay_and_current_format_matches() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    fill_ledger((&pool).into()).await?;
    let current = pool.node.run_cli(&["ledger", "export"], &[])?;
    let table = pool.node.run_cli(&["ledger", "export"], &["--format=csv"])?;
    let file = pool.directory().join(PLAIN);
    let previous = Release::Previous;
    if let Some(program) = previous.program_to_record(PLAIN)? {
        record(previous, &program).await?;
    }
    for release in Release::ALL {
        check_replay(&read(release, PLAIN)?, &file).context(release.version())?;
        if release != Release::First {
            check_replay(&read(release, INCENTIVES)?, &file).context(release.version())?;
        }
        ensure!(table.lines().next() == read(release, TABLE)?.lines().next());
    }
    check_readable(&current, &read(previous, PLAIN)?)
}
