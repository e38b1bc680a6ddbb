//! A CLI and a node from different releases, and the compatibility of their exports.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::Pool;
use raftpool_tests::scenario::hashing_options;
use raftpool_tests::upgrade::Release;

use crate::quick::released::export::fill_ledger;
use crate::quick::released::settings::{operate_current_node, operate_released_node};

#[tokio::test(flavor = "multi_thread")]
async fn previous_cli_works_with_current_node_and_keeps_other_settings() -> Result<()> {
    operate_current_node(&Release::Previous.program()?).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn current_cli_works_with_previous_node() -> Result<()> {
    operate_released_node(&Release::Previous.program()?).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn old_and_new_cli_exports_are_compatible() -> Result<()> {
    let old = Release::Previous.program()?;
    let pool = Pool::start(hashing_options()).await?;
    fill_ledger((&pool).into()).await?;
    let released = |args: &[&str]| {
        let output = Command::new(&old).arg("ledger").args(args).output()?;
        anyhow::Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
    };
    let export = |format| pool.node.run_cli(&["ledger", "export"], &[format]);
    let config = pool.config_file().display().to_string();
    let file = pool.directory().join("ledger.jsonl").display().to_string();

    let table = export("--format=csv")?;
    ensure_contains(&table, "payout_confirmed")?;
    ensure!(table == released(&["export", &config, "--format=csv"])?);
    for text in [export("--format=json")?, released(&["export", &config])?] {
        fs::write(&file, text)?;
        ensure_contains(&run_cli(&["ledger", "replay", &file])?, "every balance is")?;
        ensure_contains(&released(&["replay", &file])?, "every balance is")?;
    }

    pool.node.apply_settings("incentives.referral_bps = 1000")?;
    fs::write(&file, export("--format=json")?)?;
    ensure_contains(&run_cli(&["ledger", "replay", &file])?, "every balance is")?;
    ensure_contains(&released(&["replay", &file])?, "every balance is")
}
