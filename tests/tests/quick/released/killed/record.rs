//! Records a directory after a power cut, and its whole log for the ledger's replay test.

use std::fmt::Write;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use openraft::{EntryPayload, RaftLogReader};
use prost::Message;
use raftpool_tests::files::{files_under, repository};
use raftpool_tests::processes::{MINERS, tail};
use raftpool_tests::scenario::{
    PoolView, atomic, find_block, hashing_options, mine_until, mine_until_paid,
    wait_for_current_template,
};
use raftpool_tests::upgrade::{Release, run_cli_with};
use raftpool_tests::wait;
use serde_json::json;

use super::super::export::{fill_ledger, rows};
use super::{CHAIN_FILE, EXPORT_FILE, FIXTURE, open_store, position, start_network};

pub async fn record(release: Release, program: &Path) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let (root, data) = (directory.path(), directory.path().join("data"));
    let (mut network, node) = start_network(root).await?;
    let node = node.with_program(program.to_owned());
    // A backup flushes the state, which could then no longer lose its writes.
    node.append_to_config("[backup]\nafter_payouts = false\n")?;
    node.start(&[]).await?;
    let pool = PoolView { network: &network, node: &node };
    fill_ledger(pool).await?;
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > 0.0).await?;
    let write_ahead = write_ahead_file(&data)?;
    let kept_bytes = fs::metadata(&write_ahead)?.len();
    work(pool, program).await.with_context(|| tail(&node.log(), 40))?;
    node.kill().await;
    network.stop().await?;

    let export = run_cli_with(program, "ledger export", &node.config_file())?;
    fs::write(root.join(EXPORT_FILE), &export)?;
    // A killed process loses no write, but a power cut loses those that were not synced.
    File::options().write(true).open(write_ahead)?.set_len(kept_bytes)?;
    let mut archive = tar::Builder::new(Vec::new());
    // RocksDB's text logs are large and never read.
    let files = files_under(&data, |_| false)?.into_iter();
    let files = files.filter(|file| !file.ends_with("LOG"));
    for file in files.chain([root.join(CHAIN_FILE), root.join(EXPORT_FILE)]) {
        archive.append_path_with_name(&file, file.strip_prefix(root)?)?;
    }
    write_log(release, &data, &export).await?;
    release.write_fixture(FIXTURE, &archive.into_inner()?)
}

fn write_ahead_file(data: &Path) -> Result<PathBuf> {
    let mut files = files_under(&data.join("state"), |_| false)?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "log"));
    match files.as_slice() {
        [file] => Ok(file.clone()),
        _ => bail!("expected one write-ahead file: {files:?}"),
    }
}

/// Changes a fee, loses a block, pays a shared and a solo block, and holds an address. Leaves a
/// payout open and a block maturing.
async fn work(pool: PoolView<'_>, program: &Path) -> Result<()> {
    let PoolView { network, node } = pool;
    let run = |command: &str| run_cli_with(program, command, &node.config_file());
    let difficulty = hashing_options().network_difficulty;
    let mine_share = async || {
        wait_for_current_template(pool).await?;
        let mut miner = node.connect_miner(MINERS[1], "rig", "d=1").await?;
        miner.withhold_blocks(difficulty).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    };
    node.replace_in_config("[settings]", "[settings]\nsolo_fee_bps = 77")?;
    run("pool apply --yes")?;

    mine_share().await?;
    let lost = find_block(pool).await?;
    let orphan = || network.control("orphan", json!({"hash": lost}));
    wait::until_ok("the chain drops the block", orphan).await?;
    mine_until(pool, "the block is orphaned", &format!("/api/v1/blocks/{lost}"), |block| {
        (block["status"] == "orphaned").then_some(())
    })
    .await?;

    mine_share().await?;
    find_block(pool).await?;
    wait_for_current_template(pool).await?;
    let mut solo = node.connect_miner(MINERS[1], "solo", "d=1;scheme=solo").await?;
    solo.mine(difficulty).await?;
    ensure!(solo.accepted == 1, "{:?}", solo.rejected);
    mine_until_paid(pool).await?;

    run(&format!("payout hold {} --reason=review", MINERS[1]))?;
    mine_share().await?;
    find_block(pool).await?;
    mine_until(pool, "a payout is open", "/api/v1/pool", |response| {
        atomic(&response["accounts"]["in_flight_atomic"]).filter(|amount| *amount > 0)
    })
    .await?;
    run(&format!("payout unhold {} --reason=reviewed", MINERS[1]))?;
    find_block(pool).await.map(drop)
}

/// Writes the log in the format of `cluster/ledger/tests/released.rs`.
async fn write_log(release: Release, data: &Path, export: &str) -> Result<()> {
    let export = rows(export)?;
    let (last, digest) = position(&export)?;
    let store = open_store(data)?;
    let mut text = String::new();
    for entry in store.log().try_get_log_entries(..=last).await? {
        if let EntryPayload::Normal(proposal) = &entry.payload {
            let (index, term) = (entry.log_id.index(), entry.log_id.committed_leader_id().term);
            let command = hex::encode(proposal.command().encode_to_vec());
            writeln!(text, "{index} {term} {command}")?;
        }
    }
    store.close().await?;
    let directory = repository().join("cluster/ledger/testdata/released").join(release.version());
    fs::create_dir_all(&directory)?;
    Ok(fs::write(directory.join("payouts.txt"), format!("{} {digest}\n", text.trim_end()))?)
}
