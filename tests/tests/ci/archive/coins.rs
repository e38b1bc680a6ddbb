//! Two coins with different decimals, archived from one ledger into one directory (guarantees P4,
//! P8).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_archive::{ArchiveDirectory, Archiver, ArchiverDeps, Holdings};
use raftpool_leader::ControlLoop;
use raftpool_ledger::archive::{ArchivedState, Segment, Stage, Table};
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::{CoinCluster, CoinId, CoinState};
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::{
    MemoryCluster, SAMPLE_COIN, add_coin, finalize_version, sample_coin, sample_coin_settings,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, compose};
use raftpool_tests::history::{History, NEW_YEAR, Standalone, address};

const COINS: [(CoinId, &str); 2] = [(CoinId::DEFAULT, "xelis"), (SAMPLE_COIN, "monero")];
/// Enough days for January and February to be due for archiving.
const DAYS: u64 = 163;
const ROUNDS: usize = 20;

#[tokio::test(flavor = "multi_thread")]
async fn each_coin_has_its_own_files_hash_chain_and_balances() -> Result<()> {
    let (cluster, root) = (Arc::new(MemoryCluster::new()), tempfile::tempdir()?);
    let histories = mine_both(&cluster).await?;
    let directory = Arc::new(ArchiveDirectory::new(root.path()));
    let holdings = Holdings::new(directory.clone());
    let served = || COINS.map(|(coin, _)| served_history(&cluster, &directory, coin).ok());
    let before = served();
    ensure!(before.iter().all(Option::is_some) && before[0] != before[1]);

    let mut archivers = Vec::new();
    for ((coin, name), history) in COINS.into_iter().zip(&histories) {
        ensure!(segments(history)?.is_empty(), "another coin sealed {name}");
        archivers.push(Archiver::new(ArchiverDeps {
            coin,
            coin_name: name.into(),
            cluster: CoinCluster::wrap(cluster.clone(), coin),
            clock: history.writer.clone(),
            holdings: holdings.clone(),
            peers: Arc::new(Standalone),
            remote: None,
            scrub_interval: Duration::MAX,
            grace_period: Duration::ZERO,
            step_hook: None,
        }));
        // The first coin's archiver runs again, and must not touch the second coin's files.
        for _ in 0..ROUNDS {
            for archiver in &mut archivers {
                let report = archiver.step().await;
                let is_healthy = report.stalled.is_none() && report.unusable_files.is_empty();
                ensure!(is_healthy, "{report:?}");
            }
        }
        ensure!(served() == before, "pruning {name} changed the history");
    }

    let mut hashes = BTreeSet::new();
    for ((_, name), history) in COINS.into_iter().zip(&histories) {
        let (segments, mut previous_hash) = (segments(history)?, Vec::new());
        ensure!(segments.len() == 2, "{segments:?}");
        for segment in segments {
            ensure!(segment.stage == Stage::Pruned && segment.previous_hash == previous_hash);
            for (table, file) in Table::ALL.into_iter().zip(&segment.files) {
                ensure!(file.name.starts_with(&format!("{name}/")), "{}", file.name);
                directory.check_rows(file, table)?;
            }
            ensure!(hashes.insert(segment.hash.clone()));
            previous_hash = segment.hash;
        }
    }
    let violations = histories[0].writer.view(|view| view.verify())?;
    ensure!(violations.is_empty(), "{violations:?}");

    std::fs::remove_dir_all(root.path().join("monero"))?;
    let restarted = ArchiveDirectory::new(root.path());
    ensure!(served_history(&cluster, &restarted, SAMPLE_COIN).is_err());
    ensure!(Some(served_history(&cluster, &restarted, CoinId::DEFAULT)?) == before[0]);
    Ok(())
}

/// Creates histories for two coins with the same addresses, days and block hashes, but different
/// amounts.
async fn mine_both(cluster: &Arc<MemoryCluster>) -> Result<[History; 2]> {
    let settings = Settings { history_days: 100, ..sample_coin_settings() };
    let finalize = finalize_version(cluster.leadership().term);
    cluster.propose(compose("test", 0, finalize)).await?;
    let first = History::begin(cluster.clone(), settings.clone(), NEW_YEAR, (3, 1)).await?;
    let addition = add_coin(sample_coin(), sample_coin_settings());
    first.writer.propose(addition).await?;
    let handle = CoinCluster::wrap(cluster.clone(), SAMPLE_COIN);
    let second = History::begin(handle, settings, NEW_YEAR, (2, 2)).await?;
    let mut histories = [first, second];
    for _ in 0..DAYS {
        for history in &mut histories {
            history.advance_days(1).await?;
        }
    }
    Ok(histories)
}

fn segments(history: &History) -> Result<Vec<Segment>> {
    history.writer.view(|view| view.segments())
}

/// Formats a coin's accounts, and the balances, statements and credits of its first two miners.
fn served_history(
    cluster: &MemoryCluster,
    archive: &ArchiveDirectory,
    coin: CoinId,
) -> Result<String> {
    Ok(read(cluster, |state| {
        let state = ArchivedState::new(state, archive);
        let state = CoinState::new(&state, coin);
        let view = LedgerView::new(&state);
        let mut text = format!("{:?}", view.accounts()?);
        for miner in [0, 1].map(address) {
            let balance_atomic = view.miner(&miner)?.map(|it| it.balance_atomic);
            let statement = view.statement(&miner, None, usize::MAX)?;
            let credits = view.credits(&miner, None, 200)?;
            text += &format!("{balance_atomic:?} {statement:?} {credits:?}");
        }
        Ok(text)
    })?)
}
