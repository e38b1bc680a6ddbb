//! Repeats the commands that change miners, tokens, bans, accounts and the branding.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};

#[tokio::test(flavor = "multi_thread")]
async fn second_change_of_a_miner_token_ban_or_branding_changes_nothing() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, miner) = (&pool.node, MINERS[0]);
    pool.network.produce_blocks(2).await?;
    node.connect_miner(miner, "rig", "x").await?.submit_and_wait(1).await?;

    node.run_cli_twice(&["miner", "set"], &[miner, "--threshold=2.5XEL", "--scheme=solo"])?;
    let same = node.run_cli(&["miner", "set"], &[miner, "--threshold-atomic=250000000"])?;
    ensure_contains(&same, "nothing to change")?;
    node.usage_error(&["miner", "set"], &[miner, "--threshold=25"])?;

    let (create, garage) = (["token", "create"], [miner, "--label=garage", "--days=2"]);
    node.run_cli_twice(&create, &garage)?;
    ensure!(node.run_cli(&create, &garage)?.is_empty(), "a script would take this for a token");
    ensure_contains(&node.cli_error(&create, &garage[..2])?, "another lifetime")?;
    let tokens = node.run_cli_json(&["token", "list"], &[miner])?;
    ensure!(tokens["items"][1].is_null(), "{tokens}");
    let id = tokens["items"][0]["id"].as_str().context("no token")?;
    node.run_cli_twice(&["token", "revoke"], &[miner, id])?;
    node.cli_error(&["token", "revoke"], &[miner, "00112233445566ff"])?;
    node.cli_error(&["token", "revoke"], &[MINERS[1], id])?;
    node.run_cli_twice(&["token", "require"], &[miner])?;
    node.run_cli_twice(&["token", "require"], &[miner, "--off"])?;

    for target in [&["203.0.113.0/24"][..], &[miner], &[miner, "rig"], &[miner, "never-mined"]] {
        node.run_cli_twice(&["ban", "add"], &[target, &["--reason=botnet"]].concat())?;
        ensure!(node.run_cli(&["ban", "list"], &[])?.starts_with("1 ban on all nodes\n"));
        let changed = || anyhow::Ok(node.run_cli_json(&["ban", "lift"], target)?["changed"].take());
        ensure!(changed()? == true && changed()? == false, "{target:?}");
    }
    ensure_contains(&node.cli_error(&["ban", "lift"], &[miner, "never"])?, "no worker or ban")?;
    node.cli_error(&["ban", "lift"], &["xet:nobody"])?;

    let brand = ["--name= Acme", "--accent-colour=ABC", "--link=Help=help@pool.example"];
    node.run_cli_twice(&["branding", "set"], &brand)?;
    node.run_cli_twice(&["branding", "set"], &["--clear=links,logo"])
}

#[tokio::test(flavor = "multi_thread")]
async fn second_change_of_an_account_or_key_file_changes_nothing() -> Result<()> {
    let pool = Pool::start(PoolOptions { has_accounts: true, ..PoolOptions::default() }).await?;
    let node = &pool.node;
    let create = ["account", "create"];
    node.run_cli_twice(&create, &["Alice", "--role=support"])?;
    ensure!(node.run_cli(&create, &["alice", "--role=Support"])?.is_empty());
    ensure_contains(&node.cli_error(&create, &["alice", "--role=owner"])?, "role support")?;
    node.run_cli_twice(&["account", "role"], &["alice", "viewer"])?;
    ensure_contains(&node.run_cli(&["account", "reset-2fa"], &["alice"])?, "nothing to change")?;
    for verb in ["suspend", "resume", "delete"] {
        node.run_cli_twice(&["account", verb], &["alice"])?;
    }
    node.cli_error(&["account", "suspend"], &["alice"])?;

    let file = pool.directory().join("other.key").display().to_string();
    run_cli(&["account", "create-key", &file])?;
    let keys = std::fs::read(&file)?;
    ensure_contains(&run_cli(&["account", "create-key", &file])?, "nothing to change")?;
    ensure!(std::fs::read(&file)? == keys);
    // The configuration is no key file.
    node.cli_error(&["account", "create-key"], &[]).map(drop)
}
