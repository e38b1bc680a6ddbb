//! Derived and live data in responses: the network, mining endpoints, hashrates, worker states,
//! rewards, and rejections of workers that are not in the ledger.

use std::sync::Arc;

use raftpool_api::{ClusterControl, CoinDeps, NodeInfoSource};
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::{Account, Scheme, Settings, Share};
use raftpool_ledger::testing::{
    change_settings, credit_shares, finalize_version, move_funds, sample_settings, sample_share,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::coins::{add_monero, monero_deps};
use crate::doubles::{REJECTED_MINER, TestControl, TestNodeInfo};
use crate::support::{ALICE, BOB, NOW_MS, TestPool, decimal};

#[tokio::test]
async fn network_shows_nodes_view_of_chain() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let network = pool.json("/api/v1/network").await?;
    assert_eq!((&network["name"], &network["address_prefix"]), (&json!("devnet"), &json!("xet")));
    assert_eq!((&network["height"], &network["stable_height"]), (&json!(41), &json!(17)));
    assert_eq!(network["topoheight"], 50);
    assert_eq!(network["difficulty"], "36893488147419103232");
    assert_eq!(network["hashrate"], "7378697629483820646");
    assert_eq!(network["next_reward_atomic"], "145000000");
    assert_eq!(
        (&network["block_time_ms"], &network["template_age_ms"]),
        (&json!(5_000), &json!(1_500))
    );
    let daemons = json!({"configured": 1, "healthy": 1, "heights_apart": null});
    assert_eq!(network["daemons"], daemons);
    Ok(())
}

#[tokio::test]
async fn pool_shows_a_daemons_position_and_an_alarms_kind() -> anyhow::Result<()> {
    let mut node = TestNodeInfo::default().node();
    let mut second = node.daemons[0].clone();
    (second.name, second.healthy) = ("10.9.8.7:8080".into(), false);
    second.problem = Some("cannot reach 10.9.8.7:8080".into());
    node.daemons.push(second);
    node.payout.alarms = vec![raftpool_alarms::AlarmKind::WalletUnusable];
    let live = Arc::new(TestNodeInfo { node: Some(node), ..TestNodeInfo::default() });
    let pool = TestPool::with_deps(NOW_MS, |deps| deps.coins[0].live = live).await?;
    let node = pool.json("/api/v1/pool").await?["node"].take();
    let daemons = json!([
        {"name": "daemon 1", "healthy": true, "height": 41, "problem": null},
        {"name": "daemon 2", "healthy": false, "height": 41, "problem": "the daemon is not in use"},
    ]);
    assert_eq!(node["daemons"], daemons);
    assert_eq!(node["payout_alarms"], json!(["wallet_unusable: A wallet is not working"]));
    Ok(())
}

const LAN_URL: &str = "http://10.9.8.6:8000";

/// Returns a cluster whose nodes mine at a private address.
async fn private_nodes(api_url: &str) -> Arc<TestControl> {
    let mut status = TestControl::default().status().await;
    for public in status.nodes.iter_mut().filter_map(|node| node.public.as_mut()) {
        public.endpoints[0].host = Some("10.9.8.7".into());
        public.api_url = Some(api_url.into());
    }
    Arc::new(TestControl { status: Some(status), ..TestControl::default() })
}

#[tokio::test]
async fn private_mining_address_is_not_offered_to_visitors_from_the_internet() -> anyhow::Result<()>
{
    let coin = CoinDeps { control: private_nodes(LAN_URL).await, ..monero_deps() };
    let pool = TestPool::with_supported_coin(coin, crate::support::trust_loopback).await?;
    let pool = pool.with_public_visitor()?;
    add_monero(&pool)?;
    for path in ["connect", "stats"] {
        let text = pool.get(&format!("/api/v1/coins/monero/{path}")).await?.text().await?;
        assert!(text.contains("5077") && !text.contains("10.9.8.7"), "{path}: {text}");
    }
    Ok(())
}

#[tokio::test]
async fn private_mining_address_is_offered_only_by_a_pool_without_a_public_name()
-> anyhow::Result<()> {
    for (api_url, host, has_site_url, is_shown) in [
        (LAN_URL, "localhost", false, true),
        (LAN_URL, "localhost", true, false),
        (LAN_URL, "pool.onion", false, false),
        ("https://pool.example", "localhost", false, false),
    ] {
        let control = private_nodes(api_url).await;
        let pool = TestPool::with_deps(crate::support::NOW_MS, move |deps| {
            deps.coins[0].control = control;
            deps.accounts.take_if(|_| !has_site_url);
        });
        let pool = pool.await?;
        let text = pool.get_with("/api/v1/connect", &[("host", host)]).await?.text().await?;
        assert!(text.contains("5077") && text.contains("10.9.8.7") == is_shown, "{host}: {text}");
    }
    Ok(())
}

#[tokio::test]
async fn connect_shows_configured_endpoints_and_links() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let connect: Value = pool.get("/api/v1/connect").await?.json().await?;
    assert_eq!(connect["pool_name"], "Test pool");
    assert_eq!(connect["serving_node_id"], 1);
    let node = &connect["nodes"][0];
    assert_eq!(node["api_url"], "https://one.pool.example");
    let endpoint = json!({
        "protocol": "stratum", "host": "one.pool.example", "port": 5077, "encryption": "both",
        "starting_difficulty": "50000", "default_scheme": null,
    });
    assert_eq!(node["endpoints"], json!([endpoint]));
    assert_eq!(connect["links"]["explorer_block_url"], "https://explorer.example/{hash}");
    assert_eq!(connect["links"]["contact_url"], Value::Null);
    let text = connect.to_string();
    assert!(!text.contains("10.0.0.1") && !text.contains("internal"), "{text}");
    Ok(())
}

#[tokio::test]
async fn pool_shows_active_miners_and_payout_queue() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let body = pool.json("/api/v1/pool").await?;
    assert_eq!(body["active"], json!({"miners": 2, "workers": 3}));
    assert_eq!(body["hashrates"]["shares_of_hour"], 8);
    assert!(body["last_block_found_at_ms"].is_u64());
    let miners = pool.json("/api/v1/miners").await?;
    let (mut waiting, mut sum) = (0, 0);
    for miner in miners["items"].as_array().expect("miners") {
        let balance = decimal(&miner["balance_atomic"])?;
        if balance >= 50_000 {
            (waiting, sum) = (waiting + 1, sum + balance);
        }
    }
    assert!(waiting > 0, "nobody waits: {miners}");
    let index = &body["index"];
    let queue = json!({"index": index, "miners": waiting, "amount_atomic": sum.to_string()});
    assert_eq!(body["payouts"]["queue"], queue);
    Ok(())
}

#[tokio::test]
async fn queue_omits_a_balance_that_lacks_the_network_fee() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let state = pool.cluster.state();
    let view = LedgerView::new(&state);
    let largest_atomic = view.miners(None, 10)?.iter().map(|it| it.balance_atomic).max();
    let mut settings = view.settings()?.expect("settings");
    settings.payout_threshold_atomic = largest_atomic.expect("a miner");
    pool.propose(change_settings(settings))?;
    assert_eq!(pool.json("/api/v1/pool").await?["payouts"]["queue"]["miners"], 0);
    Ok(())
}

/// P8: a miner's projected reward can be derived from the exported window.
#[tokio::test]
async fn projected_block_reward_matches_window_share() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    pool.record_block_worth(9, 1_000_000)?;
    let proof = pool.json("/api/v1/window/shares").await?;
    for part in proof["items"].as_array().expect("parts") {
        let address = part["miner"].as_str().unwrap_or_default();
        let miner = pool.json(&format!("/api/v1/miners/{address}")).await?;
        assert_eq!(miner["if_block_now_atomic"], part["amount_atomic"], "{address}");
    }
    assert_eq!(proof["items"].as_array().map(Vec::len), Some(2));
    Ok(())
}

#[tokio::test]
async fn closed_coin_has_no_estimates() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    pool.propose(finalize_version(1))?;
    for is_closed in [true, false] {
        pool.propose(raftpool_ledger::testing::close_coin(is_closed))?;
        let miner = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
        for estimate in ["if_block_now_atomic", "estimated_day_atomic"] {
            assert_eq!(miner[estimate].is_null(), is_closed, "{estimate}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn projected_block_reward_is_the_next_one_before_any_block_and_after_an_orphan()
-> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    pool.credit(ALICE, "rig", 300)?;
    let reward = decimal(&pool.json("/api/v1/network").await?["next_reward_atomic"])?;
    let check = async || {
        let miner = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
        assert_eq!(decimal(&miner["if_block_now_atomic"])?, reward * 99 / 100);
        assert_eq!(decimal(&pool.json("/api/v1/window/shares").await?["amount_atomic"])?, reward);
        anyhow::Ok(())
    };
    check().await?;
    pool.record_block(1)?;
    pool.orphan_block(1)?;
    check().await
}

/// P8: rewards sum to the credited amount.
#[tokio::test]
async fn miner_rewards_sum_to_earned_and_immature_amounts() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for address in [ALICE, BOB] {
        let rewards = pool.json(&format!("/api/v1/miners/{address}/rewards")).await?;
        let items = rewards["items"].as_array().expect("rewards");
        let (mut settled, mut expected) = (0, 0);
        for reward in items {
            let amount = decimal(&reward["amount_atomic"])?;
            if reward["is_expected"] == true {
                expected += amount
            } else {
                settled += amount
            }
            assert_ne!(reward["status"], "orphaned");
        }
        let miner = pool.json(&format!("/api/v1/miners/{address}")).await?;
        assert_eq!(decimal(&miner["earned_atomic"])?, settled, "{address}");
        assert_eq!(decimal(&miner["immature_atomic"])?, expected, "{address}");
    }
    let path = format!("/api/v1/miners/{BOB}/rewards?limit=1");
    let first = pool.json(&path).await?;
    let before = first["next_before"].as_u64().expect("another page");
    let second = pool.json(&format!("{path}&before={before}")).await?;
    assert_eq!(
        (&first["items"][0]["block_number"], &second["items"][0]["block_number"]),
        (&json!(2), &json!(1))
    );
    assert_eq!(second["next_before"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn csv_has_one_line_per_row_and_no_formulas() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let table = async |name: &str| -> anyhow::Result<Vec<String>> {
        let path = format!("/api/v1/miners/{ALICE}/{name}.csv");
        let response = pool.get(&path).await?.error_for_status()?;
        assert_eq!(response.headers()["content-type"], "text/csv; charset=utf-8");
        assert!(response.headers().contains_key("x-raftpool-index"));
        Ok(response.text().await?.lines().map(str::to_owned).collect())
    };
    let payouts = table("payouts").await?;
    assert_eq!(payouts.len(), 3, "{payouts:?}");
    assert!(payouts[0].starts_with("payout_id,status,"), "{payouts:?}");
    assert!(payouts[2].starts_with("1,confirmed,"), "{payouts:?}");
    let rewards = table("rewards").await?;
    assert_eq!(rewards.len(), 3, "{rewards:?}");
    let is_harmless = |field: &str| !field.starts_with(['=', '+', '-', '@']);
    assert!(rewards.iter().chain(&payouts).flat_map(|line| line.split(',')).all(is_harmless));
    pool.problem("/api/v1/miners/xet:nobody/rewards.csv", 404).await?;
    Ok(())
}

#[tokio::test]
async fn statement_csv_ends_with_the_block_and_readable_times_and_amounts() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let response = pool.get(&format!("/api/v1/miners/{BOB}/statement.csv")).await?;
    let text = response.error_for_status()?.text().await?;
    let rows: Vec<Vec<&str>> = text.lines().map(|row| row.split(',').collect()).collect();
    let columns = ["block_height", "block_hash", "date_utc", "fee_coins", "mature_coins"];
    assert_eq!(rows[0][13..19], [&["sold"][..], &columns[..]].concat());
    let reserved = rows.iter().find(|row| row[1] == "payout_reserved").expect("a payout");
    assert_eq!(reserved[14..20], ["", "", "2027-01-15 08:00:00", "", "-0.00300000", "0.00300000"]);
    let oldest = rows.last().expect("a block");
    assert_eq!(oldest[14..16], ["101", "01".repeat(32).as_str()]);
    assert_eq!(oldest[18], format!("0.00{}", oldest[7]));
    Ok(())
}

#[tokio::test]
async fn worker_shows_state_and_local_sessions() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let rig = pool.json(&format!("/api/v1/miners/{BOB}/workers/rig")).await?;
    assert_eq!((&rig["name"], &rig["state"]), (&json!("rig"), &json!("ok")));
    assert_eq!(rig["rejects"], json!({"stale": 3}));
    assert_eq!(rig["sessions_node_id"], 1);
    let session = &rig["sessions"][0];
    assert_eq!(session["user_agent"], "testminer/1");
    assert_eq!((&session["protocol"], &session["is_tls"]), (&json!("stratum"), &json!(true)));
    assert_eq!(session["rejects"], json!({"low_difficulty": 2}));
    let text = rig.to_string();
    assert!(!text.contains("192.0.2"), "addresses of miners are nobody's business: {text}");

    pool.problem(&format!("/api/v1/miners/{BOB}/workers/none"), 404).await?;
    pool.problem("/api/v1/miners/xet:nobody/workers/rig", 404).await?;
    let list = pool.json(&format!("/api/v1/miners/{ALICE}/workers")).await?;
    let states: Vec<_> =
        list["items"].as_array().into_iter().flatten().map(|row| &row["state"]).collect();
    assert_eq!(states, ["ok", "ok"]);
    Ok(())
}

#[tokio::test]
async fn filtered_lists_return_matches_and_next_cursor() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let numbers = async |path: &str| -> anyhow::Result<Vec<u64>> {
        let body = pool.json(path).await?;
        let items = body["items"].as_array().cloned().unwrap_or_default();
        let number = |item: &Value| item["number"].as_u64().or(item["id"].as_u64());
        Ok(items.iter().filter_map(number).collect())
    };
    assert_eq!(numbers("/api/v1/blocks?status=settled").await?, [2, 1]);
    assert_eq!(numbers("/api/v1/blocks?status=orphaned").await?, [3]);
    assert_eq!(numbers("/api/v1/blocks?status=maturing&limit=1").await?, [5]);
    assert_eq!(numbers("/api/v1/blocks?status=maturing&before=5").await?, [4]);
    assert_eq!(numbers(&format!("/api/v1/blocks?miner={BOB}")).await?, [0; 0]);
    assert_eq!(numbers("/api/v1/payouts?status=confirmed").await?, [1]);
    assert_eq!(numbers("/api/v1/payouts?status=signed").await?, [2]);
    let page = pool.json("/api/v1/blocks?status=settled&limit=1").await?;
    assert_eq!(page["next_before"], 2);
    for path in [
        "/api/v1/blocks?status=lost",
        "/api/v1/blocks?miner=a%20b",
        "/api/v1/payouts?status=",
        "/api/v1/miners/top?by=luck",
    ] {
        assert_eq!(pool.problem(path, 400).await?["code"], "bad_parameter", "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn top_miners_are_sorted_by_requested_key() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let order = async |by: &str| -> anyhow::Result<Vec<String>> {
        let body = pool.json(&format!("/api/v1/miners/top?by={by}")).await?;
        let items = body["items"].as_array().cloned().unwrap_or_default();
        Ok(items.iter().filter_map(|item| item["address"].as_str().map(str::to_owned)).collect())
    };
    assert_eq!(order("paid").await?, [ALICE, BOB]);
    assert_eq!(order("hashrate").await?.len(), 2);
    let ahead = "/api/v1/miners/top?min_index=1000";
    assert_eq!(pool.problem(ahead, 503).await?["code"], "index_not_reached");
    Ok(())
}

/// P8: the estimate is based on the network's current values, not on the pool's last block.
#[tokio::test]
async fn earnings_estimate_uses_current_difficulty_and_recent_hashrate() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for (rate, advance_ms) in [("ten_minutes", 0), ("hour", 5_400_000)] {
        pool.clock.advance(advance_ms);
        pool.credit("xet:new", "rig", 1 << 40)?;
        let miner = pool.json("/api/v1/miners/xet:new").await?;
        let network = pool.json("/api/v1/network").await?;
        let block =
            decimal(&network["next_reward_atomic"])? + decimal(&network["average_fees_atomic"])?;
        let hashrate = u128::from(miner["hashrates"][rate].as_u64().unwrap_or(0));
        // Minus the 1% fee.
        let day = hashrate * 86_400 * 99 * block / (decimal(&network["difficulty"])? * 100);
        assert!(day > 0, "{miner}");
        assert_eq!(decimal(&miner["estimated_day_atomic"])?, day, "{rate}");
    }
    Ok(())
}

#[tokio::test]
async fn estimate_of_an_evening_rig_is_its_daily_average_at_any_hour() -> anyhow::Result<()> {
    const HASHRATE: u64 = 3 << 28;
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    let network = pool.json("/api/v1/network").await?;
    let day = u128::from(HASHRATE) * 8 * 3_600 * 99 * decimal(&network["next_reward_atomic"])?
        / (decimal(&network["difficulty"])? * 100);
    let read = async || pool.json(&format!("/api/v1/miners/{ALICE}")).await;
    pool.clock.advance(DAY_MS - NOW_MS % DAY_MS);
    for hour in 0..72 {
        pool.credit(BOB, "rig", 1)?;
        if hour > 24 {
            let estimate = decimal(&read().await?["estimated_day_atomic"])?;
            assert_eq!(estimate, day, "hour {hour}");
        } else if hour > 0 {
            assert_eq!(read().await?["history"], Value::Null, "hour {hour}");
        }
        if hour % 24 < 8 {
            pool.credit(ALICE, "laptop", HASHRATE * 3_600)?;
        }
        pool.clock.advance(HOUR_MS);
    }
    pool.credit(BOB, "rig", 1)?;
    let hours = Vec::from_iter((0..24).map(|hour| if hour < 8 { HASHRATE } else { 0 }));
    let days = [HASHRATE / 3; 2];
    assert_eq!(read().await?["history"], json!({"hours": hours, "days": days, "shares_of_day": 8}));

    pool.clock.advance(8 * DAY_MS);
    pool.credit(ALICE, "laptop", HASHRATE)?;
    assert_eq!(read().await?["history"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn miner_sees_the_scheme_in_effect_and_an_estimate_with_its_fee() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let settings =
        Settings { pps_offered: true, pps_fee_bps: 400, pplns_fee_bps: 100, ..sample_settings() };
    pool.propose(change_settings(settings))?;
    pool.propose(finalize_version(1))?;
    let share = Share {
        scheme: Scheme::Pps.into(),
        expected_reward_atomic: 1_000,
        ..sample_share(ALICE, 1 << 30, 1 << 40)
    };
    // The reserve is empty for the first share.
    for (sequence, scheme, fallback_from, percent) in
        [(1, "pplns", Some("pps"), 99), (2, "pps", None, 96)]
    {
        pool.propose(credit_shares(sequence, vec![share.clone()]))?;
        pool.propose(move_funds(Account::Deposits, Account::Reserve, 1_000_000))?;
        let miner = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
        let workers = pool.json(&format!("/api/v1/miners/{ALICE}/workers")).await?;
        for shown in [&miner, &workers["items"][0]] {
            assert_eq!(shown["scheme"], scheme);
            assert_eq!(shown["fallback_from"], json!(fallback_from));
        }
        let network = pool.json("/api/v1/network").await?;
        let hashrate = u128::from(miner["hashrates"]["ten_minutes"].as_u64().unwrap_or(0));
        let day = hashrate * 86_400 * percent * decimal(&network["next_reward_atomic"])?
            / (decimal(&network["difficulty"])? * 100);
        assert!(day > 0, "{miner}");
        assert_eq!(decimal(&miner["estimated_day_atomic"])?, day, "{scheme}");
    }
    Ok(())
}

#[tokio::test]
async fn miner_unknown_to_ledger_sees_its_rejections() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let rejections_of = async |address: &str| -> anyhow::Result<Value> {
        let path = format!("/api/v1/miners/{address}/refusals");
        Ok(pool.get(&path).await?.error_for_status()?.json().await?)
    };
    let body = rejections_of(REJECTED_MINER).await?;
    assert_eq!((&body["node_id"], &body["is_complete"]), (&json!(1), &json!(true)));
    assert_eq!(body["items"].as_array().map(Vec::len), Some(1));
    let worker = &body["items"][0];
    assert_eq!(worker["name"], "rig <1>");
    assert_eq!(worker["rejects"], json!({"low_difficulty": 3}));
    assert_eq!(worker["logins"], json!({"token": 2}));
    assert_eq!(worker["last_words"], "low difficulty share");
    assert!(worker["first_at_ms"].as_u64() < worker["last_at_ms"].as_u64());

    let other = rejections_of("xet:other").await?;
    assert_eq!(other["items"], json!([]));
    assert_eq!(other["from_your_ip"][0]["last_message"], "a mistake at 127.0.0.1");
    pool.problem("/api/v1/miners/xet:other/refusals?x=1", 400).await?;
    Ok(())
}
