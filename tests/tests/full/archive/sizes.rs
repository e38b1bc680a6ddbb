//! Tests the size of the archive, the rows that queries decode, and files of both layouts in one directory.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_archive::ArchiveDirectory;
use raftpool_ledger::archive::{ArchivedCluster, Table};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::{MemoryCluster, finalize_at, sample_settings};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Rule, compose};
use raftpool_tests::environment::number;
use raftpool_tests::history::{History, Measurement, NEW_YEAR, address, archive_due_months};

use super::queries;

/// The history benchmark at a small size.
#[tokio::test(flavor = "multi_thread")]
async fn pruning_frees_the_state_and_queries_decode_only_their_rows() -> Result<()> {
    const PAGE_ROWS: u64 = 8_192;
    let (miners, blocks) = (number("RAFTPOOL_BENCH_MINERS", 200)?, 300);
    let found = Measurement::run(miners, blocks, false).await?;
    println!("{found}");
    ensure!(found.sizes.ratio() < 0.8, "the archive is too large");
    let rows = |table| found.sizes.segment.file(table).map_or(0, |file| file.rows);
    for [_, pruned] in &found.miner_queries {
        let rows_max = 2 * PAGE_ROWS + rows(Table::Entries);
        ensure!(pruned.lines >= 50 && pruned.decoded_rows <= rows_max, "{}", pruned.name);
    }
    let others = [Table::Entries, Table::DailyWork, Table::Credits].map(rows);
    let rows_max = rows(Table::Lines) + others.iter().sum::<u64>();
    ensure!(found.full_export[1].decoded_rows <= rows_max, "an export decodes rows twice");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn documented_queries_and_views_read_both_layouts_together() -> Result<()> {
    let (cluster, root) = (Arc::new(MemoryCluster::new()), tempfile::tempdir()?);
    let finalize = |version| {
        let body = finalize_at(version, cluster.leadership().term);
        cluster.propose_now(compose("test", 0, body))
    };
    finalize(Rule::PagedArchive.version() - 1)?;
    let settings = Settings { history_days: 100, ..sample_settings() };
    let mut history = History::begin(cluster.clone(), settings, NEW_YEAR, (3, 1)).await?;
    history.advance_days(133).await?;
    archive_due_months(cluster.clone(), root.path()).await?;
    finalize(Rule::PagedArchive.version())?;
    history.advance_days(30).await?;
    let reader =
        ArchivedCluster::wrap(cluster.clone(), Arc::new(ArchiveDirectory::new(root.path())));
    let statement =
        || read(&*reader, |state| LedgerView::new(state).statement(&address(1), None, 1_000));
    let before = statement()?;
    archive_due_months(cluster.clone(), root.path()).await?;
    ensure!(statement()? == before, "the statement differs");

    let segments = read(&*cluster, |state| LedgerView::new(state).segments())?;
    ensure!(segments.len() == 2, "{segments:?}");
    for (segment, is_paged) in segments.iter().zip([false, true]) {
        let file = root.path().join(&segment.file(Table::Weights).context("no weights")?.name);
        let sql = format!("SELECT encodings FROM parquet_metadata('{}')", file.display());
        let columns = queries::run(root.path(), &sql)?;
        ensure!(columns[0].to_string().contains("DELTA") == is_paged, "{columns:?}");
        let (block, day) = (segment.range.first_block + 9, segment.range.end_day - 10);
        queries::recompute(&root.path().join("xelis"), block, &address(1), day)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn documented_query_counts_a_growing_farms_active_days_under_both_rules() -> Result<()> {
    let (miner, day) = (address(0), NEW_YEAR + 28);
    let mut counts = Vec::new();
    for version in [Rule::LastingLoyalty.version() - 1, Rule::LastingLoyalty.version()] {
        let (cluster, root) = (Arc::new(MemoryCluster::new()), tempfile::tempdir()?);
        cluster.propose_now(compose("test", 0, finalize_at(version, cluster.leadership().term)))?;
        let settings = Settings { history_days: 100, ..sample_settings() };
        let mut history = History::begin(cluster.clone(), settings, NEW_YEAR, (3, 1)).await?;
        history.advance_quiet_days(10).await?;
        history.advance_days(123).await?;
        let credits = read(&*cluster, |state| LedgerView::new(state).credits(&miner, None, 200))?;
        let credit = credits.iter().find(|it| it.day == day).context("no credit")?;
        archive_due_months(cluster.clone(), root.path()).await?;
        let is_lasting = Rule::LastingLoyalty.applies_at(version);
        let row = queries::rebate(&root.path().join("xelis"), &miner, day, is_lasting)?;
        ensure!(row["loyal_days"] == credit.loyal_days, "{row} instead of {credit:?}");
        counts.push(credit.loyal_days);
    }
    ensure!(counts[0] < counts[1], "{counts:?}");
    Ok(())
}
