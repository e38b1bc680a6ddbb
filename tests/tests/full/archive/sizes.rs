//! Tests the size of the archive and the rows that queries decode.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::archive::Table;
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
async fn documented_query_counts_a_growing_farms_active_days_under_both_rules() -> Result<()> {
    // Archives keep credits from before the rule.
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
