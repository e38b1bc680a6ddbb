//! A CLI and a node from different releases, and the compatibility of their exports.

use std::fs;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::processes::Pool;
use raftpool_tests::story::hashing_options;
use raftpool_tests::upgrade::Release;

use crate::released::export::fill_ledger;
use crate::released::settings::{operate_current_node, operate_released_node};

#[tokio::test(flavor = "multi_thread")]
async fn every_released_cli_operates_a_current_node_and_keeps_its_newer_settings() -> Result<()> {
    for release in Release::ALL {
        if let Some(cli) = release.program()? {
            let result = operate_current_node(release, &cli).await;
            result.context(release.version())?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_released_node_is_given_the_settings_that_it_knows() -> Result<()> {
    for release in Release::ALL {
        if let Some(program) = release.program()? {
            let result = operate_released_node(release, &program).await;
            result.context(release.version())?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn both_command_lines_write_and_replay_the_same_export_until_there_are_incentives()
-> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let pool = Pool::start(hashing_options()).await?;
    fill_ledger((&pool).into()).await?;
    let released = |words: &[&str]| {
        let output = Command::new(&old).arg("ledger").args(words).output()?;
        anyhow::Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
    };
    let export = |format| pool.node.tell(&["ledger", "export"], &[format]);
    let config = pool.config_file().display().to_string();
    let file = pool.directory().join("books.jsonl").display().to_string();

    let table = export("--format=csv")?;
    holds(&table, "payout_confirmed")?;
    ensure!(table == released(&["export", &config, "--format=csv"])?);
    for text in [export("--format=json")?, released(&["export", &config])?] {
        fs::write(&file, text)?;
        holds(&tell(&["ledger", "replay", &file])?, "every balance is")?;
        holds(&released(&["replay", &file])?, "every balance is")?;
    }

    pool.node.apply("incentives.referral_bps = 1000")?;
    fs::write(&file, export("--format=json")?)?;
    holds(&tell(&["ledger", "replay", &file])?, "every balance is")?;
    holds(&released(&["replay", &file])?, "has format 3")
}
