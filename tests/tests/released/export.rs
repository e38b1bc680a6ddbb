//! Exports of the books between this command line and that of release 0.1.0.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::processes::Pool;
use raftpool_tests::story::{find_block, hashing_options, mine_until_quiet};
use raftpool_tests::upgrade::Release;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn both_command_lines_write_and_replay_the_same_export_until_there_are_incentives()
-> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let pool = Pool::start(hashing_options()).await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    find_block(&pool).await?;
    mine_until_quiet(&pool).await?;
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
