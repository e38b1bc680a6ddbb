//! Checks that the aggregates of groups and accounts, and the states of their workers, agree with
//! the public API.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::Clock;
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::testing::{ban_worker, record_block, settle_block};
use serde_json::{Value, json};

use super::{
    GROUPS, WORKERS, change, column, create_group, credit_workers, farm, list_workers, propose,
    share,
};
use crate::browser::{Browser, PASSWORD};
use crate::support::{ALICE, BOB, TestPool, decimal};

/// Shares, work and stale shares, keyed by interval start.
type Sums = BTreeMap<u64, (u64, u128, u64)>;

fn add(sums: &mut Sums, series: &Value) -> Result<()> {
    let number = |value: &Value| value.as_u64().unwrap_or(0);
    for span in series["items"].as_array().context("no spans")? {
        let sum = sums.entry(number(&span["start_ms"])).or_default();
        sum.0 += number(&span["shares"]);
        sum.1 += decimal(&span["work"])?;
        sum.2 += number(&span["rejects"]["stale"]);
    }
    Ok(())
}

async fn read(browser: &Browser, group: u64, endpoint: &str) -> Result<Value> {
    browser.get(&format!("{GROUPS}/{group}/{endpoint}")).await?.expect(200)
}

async fn earned_by(pool: &TestPool, miner: &str) -> Result<u128> {
    decimal(&pool.json(&format!("/api/v1/miners/{miner}")).await?["earned_atomic"])
}

#[tokio::test]
async fn group_stats_and_series_are_sums_of_its_workers() -> Result<()> {
    let (pool, farm) = farm().await?;
    // The group has most workers of one address and few of the other, since the two cases are
    // summed differently.
    let id = create_group(&farm, "North", &["n", "attic"]).await?;
    let members = [(ALICE, "attic"), (ALICE, "n1"), (ALICE, "n2"), (BOB, "n3")];
    let others = [(ALICE, "garage"), (BOB, "rig"), (BOB, "s1")];
    for (turn, (miner, worker)) in (1..=40).zip(members.iter().chain(&others).cycle()) {
        pool.clock.advance(HOUR_MS / 7);
        credit_workers(&pool, miner, &[worker], turn * 20)?;
        pool.reject(miner, worker, RejectReason::Stale, turn % 3)?;
    }
    credit_workers(&pool, ALICE, &["n1", "n2"], 1_000)?;
    for step in ["ten_minutes", "hour", "day"] {
        let (mut group_sums, mut worker_sums) = (Sums::new(), Sums::new());
        add(&mut group_sums, &read(&farm, id, &format!("series?step={step}")).await?)?;
        for (miner, worker) in members {
            let path = format!("/api/v1/miners/{miner}/series?step={step}&worker={worker}");
            add(&mut worker_sums, &pool.json(&path).await?)?;
        }
        assert!(!group_sums.is_empty());
        assert_eq!(group_sums, worker_sums, "{step}");
    }
    let stats = &farm.get(GROUPS).await?.expect(200)?["items"][0]["figures"];
    for field in ["/hashrate", "/shares", "/rejects/stale"] {
        let mut sum = 0;
        for (miner, worker) in members {
            let worker = pool.json(&format!("/api/v1/miners/{miner}/workers/{worker}")).await?;
            sum += worker.pointer(field).and_then(Value::as_u64).context(field)?;
        }
        assert!(sum > 0, "{field}");
        assert_eq!(stats.pointer(field), Some(&json!(sum)), "{field}");
    }
    for query in ["before_ms=0", "since_ms=18446744073709551615"] {
        assert_eq!(read(&farm, id, &format!("series?{query}")).await?["items"], json!([]));
    }
    Ok(())
}

#[tokio::test]
async fn retired_workers_stay_in_the_history_of_their_own_group() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = create_group(&farm, "North", &["n", "attic"]).await?;
    let earned = earned_by(&pool, ALICE).await?;
    pool.clock.advance(7 * 24 * HOUR_MS);
    farm.log_in("farm", PASSWORD).await?;
    credit_workers(&pool, ALICE, &["n1"], 50)?;
    assert_eq!(super::members(&farm, id).await?, json!(["n1"]));
    assert_eq!(
        column(&read(&farm, id, "series?step=day").await?["items"], "work"),
        json!(["200", "50"])
    );
    let earnings = read(&farm, id, "earnings").await?;
    assert_eq!(decimal(&earnings["items"][7]["earned_atomic"])?, earned / 5);
    Ok(())
}

#[tokio::test]
async fn daily_credits_are_split_by_that_days_work() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = create_group(&farm, "North", &["attic"]).await?;
    // Day 1: the group does 200 of the address's 1,000 units of work. The day also has payouts.
    let first = earned_by(&pool, ALICE).await?;
    // Day 2: the group does three quarters of the work, and the statement lines exceed a single
    // read.
    pool.clock.advance(24 * HOUR_MS);
    credit_workers(&pool, ALICE, &["attic"], 600)?;
    for number in 10..210 {
        let found = share(ALICE, "garage", 1);
        propose(&pool, record_block([number; 32], 200 + u64::from(number), found))?;
        propose(&pool, settle_block([number; 32], 1_000_000, 400 + u64::from(number)))?;
    }
    let second = earned_by(&pool, ALICE).await? - first;
    // Day 3: a block settles, but there is no work.
    pool.clock.advance(24 * HOUR_MS);
    propose(&pool, settle_block([4; 32], 1_000_000, 900))?;
    let third = earned_by(&pool, ALICE).await? - first - second;
    assert!(first > 0 && second > 0 && third > 0);

    let alice_endpoint = format!("earnings?address={ALICE}");
    for (group, endpoint, days) in [
        (id, "earnings", [third * 3 / 4, second * 3 / 4, first / 5, 0]),
        (0, &alice_endpoint, [third / 4, second / 4, first * 4 / 5, 0]),
    ] {
        let earnings = read(&farm, group, endpoint).await?;
        assert_eq!(earnings["is_shortened"], false);
        for (days_ago, expected) in days.into_iter().enumerate() {
            assert_eq!(decimal(&earnings["items"][days_ago]["earned_atomic"])?, expected);
        }
    }
    Ok(())
}

#[tokio::test]
async fn large_account_gets_partial_response_and_can_query_the_rest() -> Result<()> {
    let (pool, farm) = farm().await?;
    let names: Vec<_> = (0..8_500).map(|n| format!("{}-{n:04}", n % 2)).collect();
    for miner in ["xet:x", "xet:y", "xet:z"] {
        credit_workers(&pool, miner, &names, 1)?;
        farm.follow(miner).await?;
    }
    let id = create_group(&farm, "Half", &["1-"]).await?;
    let all = farm.get(GROUPS).await?.expect(200)?;
    assert_eq!(all["is_complete"], false);
    assert_eq!(all["items"][0]["figures"]["shares"], 8_500);
    let many: Vec<_> = names[..1_000].iter().map(|name| ("xet:z", name.as_str())).collect();
    assert_eq!(change(&farm, &many, json!({ "group": id })).await?, 204);
    let rest = farm.get(&format!("{GROUPS}?address=xet:z")).await?.expect(200)?;
    assert_eq!(rest["is_complete"], true);
    assert_eq!(rest["items"][0]["figures"]["shares"], 4_750);

    let page = farm.get(&format!("{WORKERS}?search=8499")).await?.expect(200)?;
    assert_eq!(column(&page["items"], "address"), json!(["xet:x", "xet:y"]));
    let after = page["next_after"].as_str().context("no next page")?;
    assert_eq!(
        list_workers(&farm, &format!("search=8499&after={after}")).await?,
        json!(["1-8499"])
    );

    pool.clock.advance(20 * HOUR_MS);
    credit_workers(&pool, "xet:x", &["1-0001"], 1)?;
    let series = "series?step=ten_minutes&address=xet:x";
    let newest = read(&farm, id, series).await?;
    assert_eq!(column(&newest["items"], "shares"), json!([1]));
    let older = format!("{series}&before_ms={}", newest["next_before_ms"]);
    let older = read(&farm, id, &older).await?;
    assert_eq!(column(&older["items"], "shares"), json!([4_250]));
    assert_eq!(older["next_before_ms"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn day_above_read_limit_is_omitted_rather_than_understated() -> Result<()> {
    let (pool, farm) = farm().await?;
    for miner in (0..90).map(|number| format!("xet:m{number}")) {
        credit_workers(&pool, &miner, &["n"], 10)?;
        farm.follow(&miner).await?;
    }
    let id = create_group(&farm, "North", &["n"]).await?;
    for height in 1_000..1_570_u64 {
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&height.to_be_bytes());
        propose(&pool, record_block(hash, height, share(ALICE, "garage", 1)))?;
        propose(&pool, settle_block(hash, 1_000_000, height))?;
    }
    pool.clock.advance(24 * HOUR_MS);
    let all = read(&farm, id, "earnings").await?;
    assert_eq!(all["is_shortened"], true);
    assert_eq!(column(&all["items"], "earned_atomic"), json!(["0"]));
    let one = read(&farm, id, "earnings?address=xet:m7").await?;
    assert_eq!(decimal(&one["items"][1]["earned_atomic"])?, earned_by(&pool, "xet:m7").await?);
    Ok(())
}

const SERIES: &str = "/api/v1/account/series?step=day";
const EARNINGS: &str = "/api/v1/account/earnings";
const PAYOUTS: &str = "/api/v1/account/payouts";

fn total(list: &Value, field: &str) -> Result<u128> {
    let items = list["items"].as_array().context("no items")?;
    items.iter().map(|item| decimal(&item[field])).sum()
}

#[tokio::test]
async fn account_totals_are_sums_of_its_addresses() -> Result<()> {
    let (pool, farm) = farm().await?;
    credit_workers(&pool, "xet:stranger", &["rig"], 700)?;
    let (mut total_work, mut earned, mut sent) = (0, 0, 0);
    let mut ids = Vec::new();
    for address in [ALICE, BOB] {
        let path = format!("/api/v1/miners/{address}");
        let series = pool.json(&format!("{path}/series?step=day")).await?;
        let payouts = pool.json(&format!("{path}/payouts")).await?;
        total_work += total(&series, "work")?;
        earned += decimal(&pool.json(&path).await?["earned_atomic"])?;
        sent += total(&payouts, "transfer_atomic")?;
        let items = payouts["items"].as_array().context("no payouts")?;
        ids.extend(items.iter().map(|item| item["payout"]["id"].as_u64()));
    }
    assert!(total_work > 0 && earned > 0 && sent > 0);
    ids.sort_unstable();
    ids.dedup();
    ids.reverse();

    let link = farm.link().await?;
    let series = link.get(SERIES).await?.expect(200)?;
    let earnings = link.get(EARNINGS).await?.expect(200)?;
    let payouts = link.get(PAYOUTS).await?.expect(200)?;
    assert_eq!(total(&series, "work")?, total_work);
    assert_eq!(total(&earnings, "earned_atomic")?, earned);
    assert_eq!(total(&payouts, "transfer_atomic")?, sent);
    let listed = column(&payouts["items"], "payout");
    assert_eq!(column(&listed, "id"), json!(ids));
    Ok(())
}

#[tokio::test]
async fn totals_need_a_login_and_are_empty_without_addresses() -> Result<()> {
    let (pool, _) = farm().await?;
    let other = pool.register("other").await?;
    for (path, field) in
        [(SERIES, "work"), (EARNINGS, "earned_atomic"), (PAYOUTS, "transfer_atomic")]
    {
        pool.problem(path, 401).await?;
        assert_eq!(total(&other.get(path).await?.expect(200)?, field)?, 0);
    }
    Ok(())
}

#[tokio::test]
async fn stopped_and_banned_workers_are_not_online_in_any_response() -> Result<()> {
    let (pool, farm) = farm().await?;
    pool.clock.advance(2 * HOUR_MS);
    for _ in 0..3 {
        pool.clock.advance(60_000);
        credit_workers(&pool, ALICE, &["new"; 12], 10)?;
    }
    pool.clock.advance(300_000);
    credit_workers(&pool, ALICE, &["attic", "garage"], 10)?;
    propose(&pool, ban_worker(ALICE, "attic", "invalid shares", pool.clock.now_ms() + HOUR_MS))?;

    let miner = format!("/api/v1/miners/{ALICE}");
    let workers = pool.json(&format!("{miner}/workers")).await?;
    let states = column(&workers["items"], "state");
    assert_eq!(states, json!(["banned", "ok", "offline"]));
    let sums = pool.json(&miner).await?;
    let counts = ["active", "offline", "banned"].map(|state| sums["workers"][state].as_u64());
    assert_eq!(counts, [Some(1), Some(2), Some(1)]);
    assert_eq!(list_workers(&farm, "only=active").await?, json!(["garage"]));
    assert_eq!(
        farm.get(GROUPS).await?.expect(200)?["ungrouped"]["workers"],
        json!({ "active": 1, "offline": 3, "banned": 1 })
    );
    let active = json!({ "miners": 1, "workers": 1 });
    assert_eq!(pool.json("/api/v1/pool").await?["active"], active);
    Ok(())
}
