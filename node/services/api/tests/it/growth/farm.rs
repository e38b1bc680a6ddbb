//! A farm's summary and stream read as many rows with 5,000 workers as with 500, and stay true.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use raftpool_ledger::Cluster;
use raftpool_ledger::command::Share;
use raftpool_ledger::testing::{credit_shares, finalize_version, sample_share};
use raftpool_ledger::worker_state::OFFLINE_AFTER_MIN_MS;
use serde_json::{Value, json};

use super::Counting;
use crate::events::Client;
use crate::support::{ALICE, TestPool, hold_clock, keys};

/// Twice the time for which the totals of 5,000 workers are reused.
const SECONDS: usize = 40;

/// The responses of the API that have the totals of an address's workers, but not the workers.
const SUMMARIES: [&str; 3] = [
    "/api/v1/miners/xet:alice",
    "/api/v1/miners/xet:alice/incentives",
    "/api/v1/account/addresses",
];

#[tokio::test(start_paused = true)]
async fn summary_and_stream_read_no_more_rows_for_ten_times_the_workers() -> Result<()> {
    let _clock = hold_clock();
    let (small, large) = (watch(500).await?, watch(5_000).await?);
    println!("rows a second for the summaries and the stream: {small:?}, then {large:?}");
    for (small, large) in small.into_iter().zip(large) {
        assert!(large <= small + small / 10, "{small} rows a second, then {large}");
    }
    Ok(())
}

/// Returns the rows a second that the summaries and the stream read while a farm mines.
async fn watch(workers: usize) -> Result<[usize; 2]> {
    let mut farm = Farm::start(workers).await?;
    let browser = farm.pool.register("farm").await?;
    browser.follow(ALICE).await?;
    let mut stream = Client::open(&farm.pool, &format!("miner:{ALICE}"), None).await?;
    stream.until("miner").await?;
    let (mut rows, mut listed) = ([0; 2], BTreeSet::new());
    farm.take_rows();
    for second in 0..SECONDS {
        farm.pool.clock.advance(1_000);
        farm.mine(second..second + 1)?;
        for path in SUMMARIES {
            browser.get(path).await?.expect(200)?;
        }
        farm.pool.get("/stats/xet:alice").await?.error_for_status()?;
        rows[0] += farm.take_rows();
        tokio::time::advance(Duration::from_secs(1)).await;
        let event = stream.until("miner").await?.pop().context("no event")?.data;
        rows[1] += farm.take_rows();
        assert_eq!(event["miner"]["shares"], workers + second + 1);
        let names = event["workers"].as_array().into_iter().flatten();
        listed.extend(names.filter(|it| it["shares"] == 2).map(|it| it["name"].to_string()));
    }
    assert!(listed.len() > SECONDS / 2, "shares between two lists were omitted: {listed:?}");
    Ok(rows.map(|rows| rows / SECONDS))
}

#[tokio::test]
async fn reused_totals_name_their_index_and_yield_to_min_index() -> Result<()> {
    let mut farm = Farm::start(500).await?;
    let first = farm.summary("").await?;
    assert_eq!(first["workers"]["index"], Value::Null);
    farm.mine(500..501)?;

    farm.take_rows();
    let reused = farm.summary("").await?;
    assert!(farm.take_rows() < 500);
    assert_eq!(reused["shares"], 501);
    assert_eq!(reused["workers"]["count"], 500);
    assert_eq!(reused["workers"]["index"], first["index"]);

    let current = farm.summary(&format!("?min_index={}", reused["index"])).await?;
    assert!(farm.take_rows() > 500);
    assert_eq!(current["workers"]["count"], 501);
    assert_eq!(current["workers"]["index"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn stopped_rig_of_a_farm_is_offline_without_delay() -> Result<()> {
    let mut farm = Farm::start(500).await?;
    // The pool waits longer for a worker with few shares.
    (0..50).try_for_each(|_| farm.mine(0..1))?;
    let mut offline_after = async |time_ms| {
        farm.pool.clock.advance(time_ms);
        farm.mine(1..500)?;
        anyhow::Ok(farm.summary("").await?["workers"]["offline"].clone())
    };
    assert_eq!(offline_after(OFFLINE_AFTER_MIN_MS - 1).await?, json!(0));
    assert_eq!(offline_after(1).await?, json!(1));
    Ok(())
}

struct Farm {
    pool: TestPool,
    rows: Arc<AtomicUsize>,
    batches: u64,
}

impl Farm {
    async fn start(workers: usize) -> Result<Self> {
        let rows = Arc::new(AtomicUsize::new(0));
        let count = |inner| Arc::new(Counting { inner, rows: rows.clone() }) as Arc<dyn Cluster>;
        let pool = TestPool::empty().await?.add_node(keys(), |_| {}, count).await?;
        pool.set_up()?;
        pool.propose(finalize_version(1))?;
        let mut farm = Self { pool, rows, batches: 0 };
        farm.mine(0..workers)?;
        Ok(farm)
    }

    /// Credits a share to each of the numbered workers.
    fn mine(&mut self, workers: Range<usize>) -> Result<()> {
        let share =
            |number| Share { worker: format!("rig{number}"), ..sample_share(ALICE, 1, 1 << 20) };
        for shares in Vec::from_iter(workers.map(share)).chunks(1_000) {
            self.batches += 1;
            self.pool.propose(credit_shares(self.batches, shares.to_vec()))?;
        }
        Ok(())
    }

    async fn summary(&self, query: &str) -> Result<Value> {
        self.pool.json(&format!("/api/v1/miners/{ALICE}{query}")).await
    }

    fn take_rows(&self) -> usize {
        self.rows.swap(0, Ordering::Relaxed)
    }
}
