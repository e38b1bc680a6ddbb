//! Checks that responses are the same before and after history moves to the archive.

use std::ops::ControlFlow;
use std::sync::Arc;

use anyhow::{Context, Result};
use raftpool_api::ledger::export::selection::Selection;
use raftpool_api::ledger::export::{ExportRow, export};
use raftpool_ledger::archive::{ArchivedCluster, ArchivedState, Table};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::testing::{MemoryArchive, record_block, sample_share, settle_block};
use raftpool_ledger::view::LedgerView;

use crate::support::{ALICE, BOB, TestPool, keys};

async fn responses(pool: &TestPool) -> Result<Vec<String>> {
    let block = "01".repeat(32);
    let mut paths = Vec::from(["journal", "payouts", "payouts/1"].map(String::from));
    paths.extend(["shares", "proof"].map(|it| format!("blocks/{block}/{it}")));
    let pages = ["statement", "rewards", "payouts"].map(|it| format!("miners/{ALICE}/{it}"));
    paths.extend(pages.iter().map(|page| format!("{page}.csv")));
    paths.extend(pages);
    paths.push(format!("miners/{ALICE}/yearly.csv?year=2027"));
    let mut all = Vec::new();
    for path in paths {
        let response = pool.get(&format!("/api/v1/{path}")).await?;
        let text = response.error_for_status()?.text().await?;
        // JSON responses start with the log index, which pruning advances.
        let (_, text) = text.split_once(',').context("empty response")?;
        all.push(text.to_owned());
    }
    Ok(all)
}

fn exported(pool: &TestPool, archive: &MemoryArchive) -> Result<Vec<ExportRow>> {
    let (state, mut rows) = (pool.cluster.state(), Vec::new());
    let state = ArchivedState::new(&state, archive);
    export(&LedgerView::new(&state), &Selection::default(), &mut |row| {
        rows.push(row);
        ControlFlow::Continue(())
    })?;
    Ok(rows.split_off(1))
}

#[tokio::test]
async fn archived_history_is_served_and_missing_file_is_reported() -> Result<()> {
    let (first, archive) = (TestPool::with_accounts().await?, Arc::new(MemoryArchive::default()));
    first.confirm(2)?;
    for _ in 0..140 {
        first.clock.advance(86_400_000);
        first.credit(BOB, "rig", 10)?;
    }
    let pool = first
        .add_node(
            keys(),
            |_| {},
            |cluster| Arc::new(ArchivedCluster::new(cluster, archive.clone())),
        )
        .await?;
    let before = (responses(&pool).await?, exported(&pool, &archive)?);
    let yearly = before.0.last().context("no responses")?;
    assert!(yearly.contains("\n2027-01-15,block_settled,2,"), "{yearly}");

    archive.catch_up(&pool.cluster, CoinId::DEFAULT).map_err(anyhow::Error::msg)?;
    assert_eq!((responses(&pool).await?, exported(&pool, &archive)?), before);
    assert!(archive.take_rows_read() > 0);

    let segments = LedgerView::new(&pool.cluster.state()).segments()?;
    let file = segments[0].file(Table::Entries).context("no file")?;
    archive.remove(file);
    let problem = pool.problem("/api/v1/journal", 503).await?;
    assert_eq!(problem["detail"], "cannot read the archived history; try another node");
    let ancient = format!("/api/v1/miners/{ALICE}/yearly.csv?year=1969");
    pool.problem(&ancient, 400).await.map(drop)
}

#[tokio::test]
async fn csv_links_lead_through_more_than_ten_thousand_blocks() -> Result<()> {
    const BLOCKS: u64 = 10_050;
    let pool = TestPool::with_accounts().await?;
    let first = LedgerView::new(&pool.cluster.state()).totals()?.blocks + 1;
    for number in first..=BLOCKS {
        let mut hash = [0xff; 32];
        hash[..8].copy_from_slice(&number.to_be_bytes());
        pool.propose(record_block(hash, number, sample_share(ALICE, 1_000, 1_000)))?;
        pool.propose(settle_block(hash, 1_000_000, number))?;
    }
    for (file, column) in [("rewards.csv", 0), ("statement.csv", 3)] {
        let (mut query, mut files, mut blocks) = (Some(String::new()), 0, Vec::new());
        while let Some(next) = query {
            let response = pool.get(&format!("/api/v1/miners/{ALICE}/{file}{next}")).await?;
            let link = response.headers().get("link").and_then(|it| it.to_str().ok());
            let target = link.and_then(|it| it.strip_prefix('<')?.strip_suffix(">; rel=\"next\""));
            query = target.map(str::to_owned);
            let text = response.error_for_status()?.text().await?;
            let numbers = text.lines().filter_map(|row| row.split(',').nth(column)?.parse().ok());
            blocks.extend(numbers.filter(|number: &u64| *number >= first));
            files += 1;
        }
        assert_eq!(files, 2, "{file}");
        assert!(blocks.into_iter().eq((first..=BLOCKS).rev()), "{file}");
    }
    Ok(())
}
