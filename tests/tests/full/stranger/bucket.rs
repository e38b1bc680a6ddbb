//! A stranger who holds the remote location. `monero::restore` has the same check for Monero.

use std::fs;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::remote::{
    PASSPHRASE, PASSPHRASE_FILE, check_against_holder, files_in, write_passphrase,
};
use raftpool_tests::scenario::{find_block, hashing_options, mine_until_paid};

use crate::fixtures::health::run_command;
use crate::fixtures::join::{address, invite, join, new_host};

const RESTORE: &[&str] = &["backup", "restore"];
const SECTIONS: &str =
    "[backup]\ndirectory = \"backups\"\n[backup.remote]\ndirectory = \"remote\"\n";

/// Returns a pool whose file lacks only the passphrase.
async fn stopped_pool(options: PoolOptions) -> Result<Pool> {
    let mut pool = Pool::start(options).await?;
    pool.node.wait_for_stratum().await?;
    pool.stop_node().await;
    fs::create_dir(pool.directory().join("remote"))?;
    pool.node.append_to_config(SECTIONS)?;
    Ok(pool)
}

async fn start_and_copy(node: &NodeProcess) -> Result<()> {
    node.start(&[]).await?;
    node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |it| it > 0.0).await?;
    Ok(())
}

fn lose_ledger(pool: &Pool) -> Result<()> {
    let remove = |name: &str| fs::remove_dir_all(pool.directory().join(name));
    Ok(["data", "backups"].into_iter().try_for_each(remove)?)
}

#[tokio::test(flavor = "multi_thread")]
async fn holder_of_the_backups_reads_nothing_and_plants_nothing() -> Result<()> {
    let pool = stopped_pool(hashing_options()).await?;
    let node = &pool.node;
    let step = "backup.remote.passphrase_file: is required";
    ensure_contains(&run_command(node, &["config", "check"], &[])?.1, step)?;
    ensure_contains(&node.start_expecting_failure().await?, step)?;
    node.append_to_config(&write_passphrase(pool.directory())?)?;
    start_and_copy(node).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    node.kill().await;
    check_against_holder(node, &pool.directory().join("remote"), &[MINERS[0], PASSPHRASE])?;
    lose_ledger(&pool)?;
    ensure_contains(&node.run_cli(RESTORE, &[])?, "restored the ledger")
}

#[tokio::test(flavor = "multi_thread")]
async fn passphrase_is_copied_by_a_join_called_wrong_and_changed_without_an_upload() -> Result<()> {
    let pool = stopped_pool(PoolOptions::default()).await?;
    let (node, at) = (&pool.node, |name: &str| pool.directory().join(name));
    write_passphrase(pool.directory())?;
    node.append_to_config(&format!("passphrase_file = {PASSPHRASE_FILE:?}\n"))?;
    start_and_copy(node).await?;
    let invitations = invite(node, &["--address", &address()?])?;
    ensure!(node.stop().await);
    start_and_copy(node).await?;
    let host = new_host(&pool, "second")?;
    join(&host, &invitations[0], &address()?)?;
    ensure!(fs::read_to_string(host.config_file().with_file_name(PASSPHRASE_FILE))? == PASSPHRASE);
    node.kill().await;
    let objects =
        || anyhow::Ok([files_in(&at("remote"), "backups")?, files_in(&at("remote"), "files")?]);
    let before = objects()?;

    let new = "a passphrase that is new";
    fs::write(at(PASSPHRASE_FILE), new)?;
    node.start(&[("RAFTPOOL__BACKUP__KEEP", "1")]).await?;
    node.wait_for_metric("raftpool_backup_copy_failures_total", |it| it > 0.0).await?;
    ensure_contains(&node.log(), "wrong passphrase")?;
    ensure_contains(&run_command(node, &["doctor"], &[])?.1, "wrong passphrase")?;
    node.kill().await;
    for command in [&["backup", "list"][..], &["backup", "passphrase", "remove-others"][..]] {
        ensure_contains(&node.cli_error(command, &[])?, "wrong passphrase")?;
    }

    fs::rename(at(PASSPHRASE_FILE), at("new"))?;
    fs::write(at(PASSPHRASE_FILE), PASSPHRASE)?;
    node.run_cli(&["backup", "passphrase", "add"], &["--file", &at("new").display().to_string()])?;
    fs::write(at(PASSPHRASE_FILE), new)?;
    let removed = node.run_cli(&["backup", "passphrase", "remove-others"], &[])?;
    ensure_contains(&removed, "removed 1 key file")?;
    ensure!(objects()? == before);

    lose_ledger(&pool)?;
    fs::write(at(PASSPHRASE_FILE), PASSPHRASE)?;
    ensure_contains(&node.cli_error(RESTORE, &[])?, "wrong passphrase")?;
    fs::write(at(PASSPHRASE_FILE), new)?;
    ensure_contains(&node.run_cli(RESTORE, &[])?, "restored the ledger")
}
