//! Time series of work in the API.

use raftpool_ledger::command::RejectReason;
use serde_json::json;

use crate::support::{ALICE, BOB, NOW_MS, TestPool};

#[tokio::test]
async fn series_report_accepted_and_rejected_shares_by_time_and_worker() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    pool.reject(ALICE, "attic", RejectReason::Duplicate, 2)?;
    for (step, step_ms) in [("ten_minutes", 600_000), ("hour", 3_600_000), ("day", 86_400_000)] {
        let body = pool.json(&format!("/api/v1/pool/series?step={step}")).await?;
        assert_eq!(body["step"], step);
        assert_eq!(body["step_ms"], step_ms);
        let rejects = json!({"duplicate": 2, "stale": 3});
        let span = json!({
            "start_ms": NOW_MS / step_ms * step_ms,
            "shares": 8, "work": "1500", "rejects": rejects,
        });
        assert_eq!(body["items"], json!([span]));
    }
    let first_span = |query: String| {
        let pool = &pool;
        async move {
            let body = pool.json(&format!("/api/v1/miners/{query}")).await?;
            assert_eq!(body["step"], "hour", "by default");
            let span = &body["items"][0];
            anyhow::Ok((span["work"].clone(), span["rejects"].clone()))
        }
    };
    let stale = json!({"stale": 3});
    assert_eq!(first_span(format!("{BOB}/series")).await?, (json!("500"), stale));
    let (attic, duplicate) = (format!("{ALICE}/series?worker=attic"), json!({"duplicate": 2}));
    assert_eq!(first_span(attic).await?, (json!("200"), duplicate));
    let garage = first_span(format!("{ALICE}/series?worker=garage")).await?;
    assert_eq!(garage, (json!("800"), json!({})));
    let later = format!("/api/v1/miners/{BOB}/series?since_ms={}", NOW_MS + 1);
    assert_eq!(pool.json(&later).await?["items"], json!([]));
    Ok(())
}

#[tokio::test]
async fn first_share_time_is_omitted_if_oldest_interval_has_earlier_work() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    let first_share_ms =
        async |path: &str| anyhow::Ok(pool.json(path).await?["first_share_ms"].as_u64());
    let pool_path = "/api/v1/pool/series?step=hour";
    let miner_series = format!("/api/v1/miners/{ALICE}/series?step=hour");
    let worker_series = format!("{miner_series}&worker=attic");
    assert_eq!(first_share_ms(pool_path).await?, None);

    pool.clock.advance(90_000);
    pool.credit(ALICE, "garage", 300)?;
    pool.clock.advance(20_000);
    pool.credit(ALICE, "attic", 200)?;
    assert_eq!(first_share_ms(pool_path).await?, Some(NOW_MS + 90_000));
    assert_eq!(first_share_ms(&miner_series).await?, Some(NOW_MS + 90_000));
    assert_eq!(first_share_ms(&worker_series).await?, Some(NOW_MS + 110_000));

    // Mining resumes after a pause, within the same hour.
    pool.clock.advance(1_200_000);
    pool.credit(ALICE, "attic", 200)?;
    assert_eq!(first_share_ms(pool_path).await?, None);
    assert_eq!(first_share_ms(&worker_series).await?, None);
    assert_eq!(first_share_ms(&miner_series).await?, Some(NOW_MS + 90_000));
    let since_ms = NOW_MS + 600_000;
    let later = format!("/api/v1/miners/{ALICE}/series?step=ten_minutes&since_ms={since_ms}");
    assert_eq!(first_share_ms(&later).await?, None);
    Ok(())
}

#[tokio::test]
async fn unknown_miner_worker_or_step_is_named_in_error() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let unknown = pool.problem("/api/v1/miners/xet:carol/series", 404).await?;
    assert!(unknown["detail"].to_string().contains("xet:carol"));
    let path = format!("/api/v1/miners/{ALICE}/series?worker=cellar");
    let unknown = pool.problem(&path, 404).await?;
    assert!(unknown["detail"].to_string().contains("cellar"));
    let path = "/api/v1/pool/series?step=minute";
    let wrong = pool.problem(path, 400).await?;
    let detail = "invalid value \"minute\": expected one of ten_minutes, hour, day";
    assert_eq!(wrong["detail"], detail);
    pool.problem("/api/v1/pool/series?worker=rig", 400).await?;
    Ok(())
}

#[tokio::test]
async fn block_counts_cover_every_block_of_the_requested_intervals() -> anyhow::Result<()> {
    const HOUR_MS: u64 = 3_600_000;
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    let counts = async |range: &str| {
        let body = pool.json(&format!("/api/v1/pool/block-counts?step=hour{range}")).await?;
        anyhow::Ok(body["items"].clone())
    };
    assert_eq!(counts("").await?, json!([]));

    let (mut numbers, mut expected) = (1..=u8::MAX, Vec::new());
    for (hour, blocks) in (0..).zip([3, 0, 1, 150, 2, 0, 0, 17]) {
        numbers.by_ref().take(blocks).try_for_each(|number| pool.record_block(number))?;
        if blocks > 0 {
            expected.push(json!({"start_ms": NOW_MS + hour * HOUR_MS, "blocks": blocks}));
        }
        pool.clock.advance(HOUR_MS);
    }
    assert_eq!(counts("").await?, json!(expected));
    let range = format!("&since_ms={}&before_ms={}", NOW_MS + 1, NOW_MS + 4 * HOUR_MS);
    assert_eq!(counts(&range).await?, json!(expected[1..3]));
    assert_eq!(counts("&before_ms=0").await?, json!([]));
    Ok(())
}
