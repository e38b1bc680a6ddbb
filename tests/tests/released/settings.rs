//! Settings between a command line and a node of which one is of an earlier release.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::command::holds;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::upgrade::Release;

const NEWER: [&str; 3] = [
    "registration = \"closed\"",
    "payout_two_approvals = true",
    "incentives.referral_bps = 1000",
];

#[tokio::test(flavor = "multi_thread")]
async fn the_released_command_line_works_beside_newer_settings_and_leaves_them() -> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let pool = Pool::start(PoolOptions::default()).await?;
    let text = fs::read_to_string(pool.config_file())?;
    let file = pool.config_file().with_file_name("released.toml");
    fs::write(
        &file,
        text.replace("[settings]", "[settings]\nsolo_fee_bps = 77"),
    )?;
    pool.node.apply(&NEWER.join("\n"))?;
    for (words, expected) in [
        ("pool show", "settings.solo_fee_bps = 100"),
        ("pool apply --yes", "are in force since"),
        ("pool apply --yes", "nothing to change"),
        ("pool history", "+ settings.solo_fee_bps = 77"),
        ("pool accounts", "bonus"),
        ("payout status", "payees at a time"),
    ] {
        let mut command = Command::new(&old);
        let output = command.args(words.split(' ')).arg(&file).output()?;
        ensure!(output.status.success(), "{words}: {output:?}");
        holds(&String::from_utf8(output.stdout)?, expected)?;
    }
    let shown = pool.node.tell(&["pool", "show"], &[])?;
    NEWER.iter().try_for_each(|line| holds(&shown, line))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_released_node_is_given_the_settings_that_it_knows() -> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let pool = Pool::start(PoolOptions::default()).await?;
    pool.node.kill().await;
    let directory = tempfile::tempdir()?;
    let node = NodeProcess::new("released", directory.path(), Vec::new())?;
    let node = node.with_program(old);
    fs::copy(pool.config_file(), node.config_file())?;
    node.start(&[]).await?;
    holds(&node.apply("solo_fee_bps = 77")?, "applied the settings")?;
    ensure!(node.apply(NEWER[2]).is_err());
    let refused = node.refusal(&["pool", "apply"], &["--yes"])?;
    holds(&refused, "does not support settings.incentives")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_previous_command_line_operates_a_new_node() -> Result<()> {
    let Some(old) = Release::Second.program()? else {
        return Ok(());
    };
    let pool = Pool::start(PoolOptions::default()).await?;
    pool.node.apply(&NEWER.join("\n"))?;
    for (words, expected) in [
        ("pool show", NEWER[1]),
        ("pool apply --yes", "nothing to change"),
        ("cluster status", env!("CARGO_PKG_VERSION")),
        ("payout status", "payees at a time"),
        ("ledger verify", "every invariant holds"),
    ] {
        let mut command = Command::new(&old);
        let output = command
            .args(words.split(' '))
            .arg(pool.config_file())
            .output()?;
        holds(&String::from_utf8(output.stdout)?, expected)?;
    }
    Ok(())
}
