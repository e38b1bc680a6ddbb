//! Checks that the Miningcore and xelis-pool read APIs report the ledger's values in their own
//! formats.

mod cryptonote;
mod limits;
mod privacy;

use anyhow::{Result, ensure};
use raftpool_base::time::DAY_MS;
use serde_json::{Value, json};

use crate::support::{ALICE, BOB, NOW_MS, TestPool};

const POOL: &str = "/api/pools/xel1";
const POOL_V2: &str = "/api/v2/pools/xel1";
const NOW: &str = "2027-01-15T08:00:00Z";

async fn get(pool: &TestPool, path: &str) -> Result<Value> {
    let response = pool.get(path).await?;
    ensure!(response.status() == 200, "{path}: {}", response.status());
    ensure!(response.headers()["content-type"] == "application/json");
    Ok(response.json().await?)
}

/// Returns one field of every row.
fn column(rows: &Value, field: &str) -> Value {
    let rows = rows.as_array().into_iter().flatten();
    rows.map(|row| row[field].clone()).collect()
}

#[tokio::test]
async fn miningcore_describes_the_pool_under_each_configured_id() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.credit(BOB, "rig", 900_000)?;
    let native = pool.json("/api/v1/pool").await?;
    let listed = get(&pool, "/api/pools").await?;
    assert_eq!(column(&listed["pools"], "id"), json!(["xel1"]));
    let info = &listed["pools"][0];
    assert_eq!(*info, get(&pool, POOL).await?["pool"]);
    assert_eq!(listed, get(&pool, "/api/pools/").await?);
    assert!(native["hashrate"].as_u64() > Some(0));
    let vardiff = json!({"minDiff": 1_000.0, "maxDiff": 9_000_000.0});
    for (pointer, expected) in [
        ("/coin/symbol", json!("XEL")),
        ("/ports", json!({"5077": {"difficulty": 50_000.0, "varDiff": vardiff, "tls": false}})),
        ("/paymentProcessing/minimumPayment", json!(0.0005)),
        ("/paymentProcessing/payoutScheme", json!("PPLNS")),
        ("/paymentProcessing/payoutSchemeConfig/factor", json!(2.0)),
        ("/poolFeePercent", json!(1.0)),
        ("/address", json!("xet:pool")),
        ("/poolStats/connectedMiners", json!(2)),
        ("/poolStats/poolHashrate", native["hashrate"].clone()),
        ("/poolStats/sharesPerSecond", json!(0)),
        ("/networkStats/blockHeight", json!(50)),
        ("/topMiners/0/miner", json!(BOB)),
        ("/totalPaid", json!(0.00698)),
        ("/totalBlocks", json!(5)),
        ("/totalConfirmedBlocks", json!(2)),
        ("/totalPendingBlocks", json!(2)),
        ("/blockReward", json!(0.01000001)),
        ("/lastPoolBlockTime", json!(NOW)),
    ] {
        assert_eq!(info.pointer(pointer), Some(&expected), "{pointer}");
    }
    assert_eq!(info["networkStats"].get("connectedPeers"), None);
    let alias = get(&pool, "/api/pools/xel1-solo").await?;
    assert_eq!(alias["pool"]["id"], "xel1-solo");
    let miners = get(&pool, &format!("{POOL}/miners?page=1&pageSize=1")).await?;
    assert_eq!(column(&miners, "miner"), json!([ALICE]));
    Ok(())
}

#[tokio::test]
async fn miningcore_pages_and_filters_blocks() -> Result<()> {
    let pool = TestPool::filled().await?;
    for (path, heights) in [
        ("blocks".to_owned(), json!([105, 104, 103, 202, 201])),
        ("blocks?PAGE=1&pagesize=2&_=7".into(), json!([103, 202])),
        ("blocks?state=Orphaned&State=confirmed".into(), json!([103, 202, 201])),
        ("blocks?state=pending&page=1&pageSize=1".into(), json!([104])),
        (format!("miners/{ALICE}/blocks?page=2&pageSize=2"), json!([201])),
        (format!("miners/{BOB}/blocks"), json!([])),
    ] {
        let blocks = get(&pool, &format!("{POOL}/{path}")).await?;
        assert_eq!(column(&blocks, "blockHeight"), heights, "{path}");
    }
    let hash = "02".repeat(32);
    let effort = pool.json(&format!("/api/v1/blocks/{hash}")).await?["effort"].clone();
    let effort: f64 = effort.as_str().unwrap_or_default().parse()?;
    let block = json!({
        "poolId": "xel1", "blockHeight": 202, "networkDifficulty": 1024.0, "status": "confirmed",
        "confirmationProgress": 1.0, "effort": effort, "transactionConfirmationData": hash,
        "reward": 0.01000001, "infoLink": format!("https://explorer.example/{hash}"),
        "hash": hash, "miner": ALICE, "created": NOW,
    });
    assert_eq!(
        get(&pool, &format!("{POOL_V2}/blocks?state=confirmed&pageSize=1")).await?,
        json!({"result": [block], "success": true, "itemCount": 2, "pageCount": 2})
    );
    let page = get(&pool, &format!("{POOL_V2}/blocks?pageSize=2")).await?;
    assert_eq!([&page["itemCount"], &page["pageCount"]], [5, 2]);
    Ok(())
}

#[tokio::test]
async fn miningcore_reports_confirmed_payments_and_the_unpaid_balance() -> Result<()> {
    let pool = TestPool::filled().await?;
    let payments = get(&pool, &format!("{POOL}/payments")).await?;
    assert_eq!(column(&payments, "amount"), json!([0.00399, 0.00299]));
    assert_eq!(
        get(&pool, &format!("{POOL}/miners/{BOB}/payments")).await?,
        json!([{
            "coin": "XEL", "address": BOB, "amount": 0.00299,
            "transactionConfirmationData": "a1".repeat(32), "created": NOW,
        }])
    );
    let alice = format!("{POOL}/miners/{ALICE}");
    let native = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
    let unpaid_atomic = crate::support::decimal(&native["balance_atomic"])? + 100_000;
    let summary = get(&pool, &alice).await?;
    assert_eq!(summary["pendingBalance"], unpaid_atomic as f64 / 1e8);
    let changes = get(&pool, &format!("{alice}/balancechanges")).await?;
    // The transfer, and half of the network fee of 800.
    assert_eq!(changes[0]["amount"], -0.003994);
    assert_eq!(changes[0]["usage"], "payout_confirmed");
    let amounts = changes.as_array().into_iter().flatten();
    let sum: f64 = amounts.filter_map(|change| change["amount"].as_f64()).sum();
    assert_eq!((sum * 1e8).round(), unpaid_atomic as f64);
    let settings = get(&pool, &format!("{alice}/settings")).await?;
    assert_eq!(settings, json!({"paymentThreshold": 0.0005}));

    pool.clock.advance(86_400_000);
    pool.confirm(2)?;
    let summary = get(&pool, &alice).await?;
    assert_eq!([&summary["totalPaid"], &summary["todayPaid"]], [0.00498, 0.00099]);
    assert_eq!(summary["lastPayment"], "2027-01-16T08:00:00Z");
    assert_eq!([&summary["totalConfirmedBlocks"], &summary["totalPendingBlocks"]], [2, 2]);
    assert_eq!(
        get(&pool, &format!("{alice}/earnings/daily")).await?,
        json!([
            {"amount": 0.00099, "date": "2027-01-16T00:00:00Z"},
            {"amount": 0.00399, "date": "2027-01-15T00:00:00Z"},
        ])
    );
    Ok(())
}

#[tokio::test]
async fn charts_divide_work_by_elapsed_time_and_show_idle_time_as_zero() -> Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    pool.credit(BOB, "rig", 3_600_000)?;
    let bob = format!("{POOL}/miners/{BOB}");
    let native = pool.json(&format!("/api/v1/miners/{BOB}/workers/rig")).await?;
    let current = &get(&pool, &bob).await?["performance"]["workers"]["rig"];
    assert_eq!(current["hashrate"], native["hashrate"]);

    pool.clock.advance(1_800_000);
    let stats = get(&pool, &format!("{POOL}/performance")).await?;
    assert_eq!(column(&stats["stats"], "poolHashrate"), json!([2_000]));
    assert_eq!(column(&stats["stats"], "created"), json!([NOW]));
    let chart = &get(&pool, "/stats").await?["chart"]["hashrate"];
    assert_eq!(column(chart, "h"), json!([6_000, 0, 0]));
    assert_eq!(chart[1]["t"], NOW_MS / 1_000 + 600);
    assert_eq!(get(&pool, &format!("/stats/{BOB}")).await?["hr_chart"], *chart);

    pool.clock.advance(5_400_000);
    let samples = get(&pool, &format!("{bob}/performance?MODE=day")).await?;
    let rig = column(&column(&samples, "workers"), "rig");
    assert_eq!(column(&rig, "hashrate"), json!([1_000, 0]));
    let summary = get(&pool, &bob).await?;
    assert_eq!(summary["performanceSamples"], samples);
    assert_eq!(summary.get("performance"), None, "the worker is offline");
    Ok(())
}

#[tokio::test]
async fn xelis_pool_reports_the_pool_and_a_miner() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.record_block_worth(6, 2_000_000)?;
    let (now, transaction) = (NOW_MS / 1_000, "a1".repeat(32));
    let native = pool.json("/api/v1/pool").await?;
    assert_eq!(pool.get("/ping").await?.text().await?, "pong");
    assert_eq!(
        get(&pool, "/info").await?,
        json!({"pool_fee_percent": 1.0, "payment_threshold": 0.0005})
    );
    assert_eq!(
        get(&pool, "/ministats").await?,
        json!({
            "pool_hr": native["hashrate"], "connected_addresses": 2, "connected_workers": 3,
            "last_block_time": now,
        })
    );
    let stats = get(&pool, "/stats").await?;
    assert_eq!([&stats["height"], &stats["num_blocks_found"]], [50, 6]);
    assert_eq!(stats["reward"], 1.45);
    assert_eq!(
        stats["last_block"],
        json!({"height": 106, "timestamp": now, "reward": 2_000_000, "hash": "06".repeat(32)})
    );
    assert_eq!(
        column(&stats["recent_blocks_found"], "height"),
        json!([106, 105, 104, 103, 102, 101])
    );
    assert_eq!(
        stats["withdrawals"],
        json!([{"txid": transaction, "time": now, "amount": 0.00698, "destinations": 2}])
    );
    let native = pool.json(&format!("/api/v1/miners/{BOB}")).await?;
    let xel = |field: &str| crate::support::decimal(&native[field]).map(|n| n as f64 / 1e8);
    assert!(xel("immature_atomic")? > 0.0);
    assert_eq!(
        get(&pool, &format!("/stats/{BOB}+50000")).await?,
        json!({
            "hashrate": native["hashrates"]["ten_minutes"], "balance": xel("balance_atomic")?,
            "balance_pending": xel("immature_atomic")?, "paid": 0.00299, "hr_chart": [],
            "withdrawals": [{"txid": transaction, "time": now, "amount": 0.00299}],
        })
    );
    Ok(())
}

#[tokio::test]
async fn an_empty_ledger_gives_empty_lists() -> Result<()> {
    let pool = TestPool::empty().await?;
    assert_eq!(get(&pool, POOL).await?["pool"]["topMiners"], json!([]));
    assert_eq!(get(&pool, &format!("{POOL}/blocks")).await?, json!([]));
    assert_eq!(get(&pool, "/stats").await?["chart"]["hashrate"], json!([]));
    Ok(())
}

/// The fields are those that Miningcore.WebUI, miningcore-ui and xelis-pool's page read unchecked.
#[tokio::test]
async fn front_ends_get_every_number_that_they_chart_or_format() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.clock.advance(2 * 3_600_000 + 120_000);
    pool.credit(BOB, "rig", 900_000)?;
    let network = get(&pool, POOL).await?["pool"]["networkStats"]["networkDifficulty"].clone();
    let stats = &get(&pool, &format!("{POOL}/performance")).await?["stats"];
    assert_eq!(column(stats, "connectedMiners"), json!([2, 0, 1]));
    assert_eq!(column(stats, "networkDifficulty"), json!([1024.0, 1024.0, network]));
    assert_eq!(stats[0]["networkHashrate"], 1024.0 / 5.0);

    let chart = &get(&pool, "/stats").await?["chart"];
    for (series, latest) in [("addresses", [2, 0, 1]), ("workers", [3, 0, 1])] {
        let counts: Vec<u64> = serde_json::from_value(chart[series].clone())?;
        assert!(counts.len() == 25 && counts.ends_with(&latest), "{series}: {counts:?}");
    }
    let miner = get(&pool, &format!("{POOL}/miners/{BOB}")).await?;
    assert!(miner["pendingShares"].as_f64() > Some(0.0), "{miner}");
    assert_eq!(get(&pool, &format!("{POOL}/miners/xet:nobody")).await?["pendingShares"], 0);
    Ok(())
}

#[tokio::test]
async fn past_day_does_not_count_the_miners_of_its_first_hour() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.clock.advance(DAY_MS - NOW_MS % DAY_MS + 120_000);
    pool.credit(BOB, "rig", 900_000)?;
    let stats = &get(&pool, &format!("{POOL}/performance?r=Month&i=Day")).await?["stats"];
    assert_eq!(column(stats, "connectedMiners"), json!([null, 1]));
    Ok(())
}
