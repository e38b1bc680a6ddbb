//! A second coin with 12 decimals alongside the default coin, in one ledger.
//!
//! Both coins have miners with the same addresses, so that any leak between them is visible.

mod operators;

use std::sync::Arc;

use anyhow::{Context, Result};
use prometheus::{IntGauge, Registry};
use raftpool_api::{AdminDeps, CoinDeps, HealthCoinDeps, HealthDeps, HealthServer, PoolMetadata};
use raftpool_coin_traits::Condition;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::{CoinDefinition, Settings};
use raftpool_ledger::testing::{SAMPLE_COIN, add_coin, sample_coin, sample_coin_settings};
use reqwest::Method;
use serde_json::{Value, json};

use crate::doubles::TestNodeInfo;
use crate::metrics::parse;
use crate::owners::{send, sign, status_and_code};
use crate::socket::{AdminSocket, admin_coin_deps, admin_deps, by_otto};
use crate::support::{ALICE, BOB, TestControl, TestIssuer, TestPool, trust_loopback};

const XELIS: &str = "/api/v1";
const MONERO: &str = "/api/v1/coins/monero";
/// 0.6 XMR.
const REWARD_ATOMIC: u64 = 600_000_000_000;

pub fn monero_deps() -> CoinDeps {
    CoinDeps {
        id: SAMPLE_COIN,
        live: Arc::new(TestNodeInfo::default()),
        control: Arc::new(TestControl::default()),
        issuer: Arc::new(TestIssuer::second()),
        about: PoolMetadata { family: "cryptonote", ..PoolMetadata::default() },
        registry: Registry::new(),
    }
}

/// Adds the coin with one settled block. Each of its payouts requires an approval.
pub fn add_monero(pool: &TestPool) -> Result<()> {
    let coin = CoinDefinition { open_payouts_max: 2, ..sample_coin() };
    let settings = Settings { payout_approval_above_atomic: Some(0), ..sample_coin_settings() };
    pool.propose(add_coin(coin, settings))?;
    pool.in_coin(SAMPLE_COIN, || {
        pool.credit(BOB, "cpu", 500)?;
        pool.record_block(9)?;
        pool.settle_block(9, REWARD_ATOMIC)
    })
}

pub async fn two_coins() -> Result<TestPool> {
    let pool = TestPool::with_supported_coin(monero_deps(), |_| {}).await?;
    add_monero(&pool)?;
    Ok(pool)
}

#[tokio::test]
async fn coin_is_served_once_it_is_in_the_ledger() -> Result<()> {
    let pool = TestPool::with_supported_coin(monero_deps(), |_| {}).await?;
    let xelis = json!({
        "name": "xelis", "display_name": "XELIS", "symbol": "XEL", "decimals": 8,
        "is_default": true, "closure": null,
    });
    assert_eq!(pool.json("/api/v1/coins").await?["coins"], json!([xelis]));
    let early = pool.problem(&format!("{MONERO}/pool"), 404).await?;
    let detail = "unknown coin \"monero\"; this node serves: xelis";
    assert_eq!(early["detail"], detail);
    pool.problem("/api/pools/monero", 404).await?;
    let metrics = pool.get("/metrics").await?.text().await?;
    assert!(!metrics.contains("coin=\""), "{metrics}");

    add_monero(&pool)?;
    pool.json(&format!("{MONERO}/pool")).await?;
    pool.json("/api/v1/coins/Monero/pool").await?;
    let monero = json!({
        "name": "monero", "display_name": "Monero", "symbol": "XMR", "decimals": 12,
        "is_default": false, "closure": null,
    });
    let listed = pool.json("/api/v1/coins").await?;
    assert_eq!(listed["coins"], json!([xelis, monero]));
    let unknown = pool.problem("/api/v1/coins/doge/pool", 404).await?;
    let detail = "unknown coin \"doge\"; this node serves: xelis, monero";
    assert_eq!(unknown["detail"], detail);
    let path = "/api/v1/coins/doge/account";
    let posted = send(&pool, Method::POST, path, None, Some(&json!({}))).await?;
    assert_eq!(status_and_code(posted).await?, (404, "not_found".into()));
    pool.problem(&format!("{MONERO}/coins/xelis/pool"), 404).await?;
    let page = pool.get(&format!("/coins/monero/miner/{BOB}")).await?;
    assert!(page.text().await?.starts_with("<!doctype html>"));
    Ok(())
}

#[tokio::test]
async fn each_coin_has_its_own_headline_and_shares_the_name() -> Result<()> {
    let pool = two_coins().await?;
    let socket = AdminSocket::with(AdminDeps {
        coins: [CoinId::DEFAULT, SAMPLE_COIN].map(admin_coin_deps).into(),
        ..admin_deps(&pool.cluster)
    });
    let socket = socket.await?;
    let first = by_otto(json!({"name": "Acme", "headline": "Mine XELIS"}));
    socket.post("/admin/v1/branding", &first).await?;
    let path = format!("{MONERO}/branding");
    assert_eq!(pool.json(&path).await?["headline"], Value::Null);

    let admin = "/admin/v1/coins/monero/branding";
    socket.post(admin, &by_otto(json!({"headline": "Mine Monero"}))).await?;
    assert_eq!(socket.get(admin).await?["headline"], "Mine Monero");
    for (api, page, headline) in
        [(XELIS, "/", "Mine XELIS"), (MONERO, "/coins/monero", "Mine Monero")]
    {
        let branding = pool.json(&format!("{api}/branding")).await?;
        assert_eq!([&branding["name"], &branding["headline"]], ["Acme", headline]);
        let page = pool.get(page).await?.text().await?;
        assert!(page.contains(&format!(r#""headline":"{headline}""#)), "{page}");
    }
    Ok(())
}

#[tokio::test]
async fn unsupported_coin_is_not_listed() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    add_monero(&pool)?;
    let listed = pool.json("/api/v1/coins").await?;
    assert_eq!(listed["coins"].as_array().map(Vec::len), Some(1));
    pool.problem(&format!("{MONERO}/pool"), 404).await?;
    Ok(())
}

#[tokio::test]
async fn each_prefix_shows_only_its_own_coin() -> Result<()> {
    let pool = two_coins().await?;
    let monero_block = "09".repeat(32);
    for (root, blocks, worker, has_block) in [
        (XELIS, 5, "rig", false),
        ("/api/v1/coins/xelis", 5, "rig", false),
        (MONERO, 1, "cpu", true),
    ] {
        let summary = pool.json(&format!("{root}/pool")).await?;
        assert_eq!(summary["totals"]["blocks"], blocks, "{root}");
        let workers = pool.json(&format!("{root}/miners/{BOB}/workers")).await?;
        assert_eq!(workers["items"].as_array().map(Vec::len), Some(1));
        assert_eq!(workers["items"][0]["name"], worker, "{root}");
        let block = pool.get(&format!("{root}/blocks/{monero_block}")).await?;
        assert_eq!(block.status() == 200, has_block, "{root}");
    }
    let fees = pool.json(&format!("{MONERO}/network/fees")).await?;
    assert_eq!(fees["blocks_max"], sample_coin().network_blocks_kept);
    Ok(())
}

#[tokio::test]
async fn downloads_and_miningcore_api_use_coin_decimals() -> Result<()> {
    let pool = two_coins().await?;
    for (root, file, head_end, row_end) in [
        (XELIS, "\"rewards.csv\"", ",is_expected", ",false"),
        (
            MONERO,
            "\"monero-rewards.csv\"",
            ",is_expected,coin,symbol,decimals",
            ",false,monero,XMR,12",
        ),
    ] {
        let path = format!("{root}/miners/{BOB}/rewards.csv");
        let response = pool.get(&path).await?;
        let disposition = response.headers()["content-disposition"].to_str()?;
        assert!(disposition.ends_with(file), "{disposition}");
        let text = response.text().await?;
        let mut lines = text.lines();
        assert!(lines.next().context("a head")?.ends_with(head_end), "{text}");
        assert!(lines.any(|row| row.ends_with(row_end)), "{text}");
    }
    let listed: Value = pool.get("/api/pools").await?.json().await?;
    let (xelis, monero) = (&listed["pools"][0], &listed["pools"][1]);
    assert_eq!([&xelis["id"], &monero["id"]], ["xel1", "monero"]);
    assert_eq!(xelis["coin"]["name"], "Xelis");
    assert_eq!(monero["coin"]["symbol"], "XMR");
    assert_eq!(xelis["blockReward"], 0.01000001);
    assert_eq!(monero["blockReward"], 0.6);
    let blocks: Value = pool.get("/api/pools/monero/blocks").await?.json().await?;
    assert_eq!(blocks[0]["reward"], 0.6);
    let stats: Value = pool.get("/stats").await?.json().await?;
    assert_eq!(stats["num_blocks_found"], 5);
    Ok(())
}

/// P9: a signature or a session for one coin changes nothing in another.
#[tokio::test]
async fn ownership_proof_is_valid_for_one_coin() -> Result<()> {
    let pool = two_coins().await?;
    let at = |root: &str, rest: &str| format!("{root}/miners/{ALICE}/{rest}");
    for (own, other) in [(XELIS, MONERO), (MONERO, XELIS)] {
        let issued = send(&pool, Method::POST, &at(own, "challenge"), None, None).await?;
        let issued: Value = issued.json().await?;
        let text = issued["text"].as_str().context("a text")?;
        let proof = json!({"text": text, "signature": sign(text)});
        let (here, there) = (at(own, "session"), at(other, "session"));
        let replayed = send(&pool, Method::POST, &there, None, Some(&proof)).await?;
        assert_eq!(status_and_code(replayed).await?, (400, "challenge_refused".into()));
        let opened = send(&pool, Method::POST, &here, None, Some(&proof)).await?;
        let opened: Value = opened.json().await?;
        let session = Some(opened["session"].as_str().context("a session")?);
        let change = json!({"is_hidden": true});
        for (root, status) in [(other, 401), (own, 200)] {
            let path = at(root, "settings");
            let changed = send(&pool, Method::PATCH, &path, session, Some(&change)).await?;
            assert_eq!(changed.status(), status, "{own} at {root}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn coin_prefix_does_not_bypass_limits_or_cors() -> Result<()> {
    let pool = TestPool::with_supported_coin(monero_deps(), |config| {
        trust_loopback(config);
        config.requests_per_minute_per_ip_max = 2;
    });
    let pool = pool.await?.with_public_visitor()?;
    add_monero(&pool)?;
    assert_eq!(pool.get("/api/v1/coins").await?.status(), 200);
    for root in [MONERO, "/api/v1/coins/xelis", "/api/v1/coins/doge"] {
        pool.problem(&format!("{root}/pool"), 429).await?;
    }

    let pool = TestPool::with_supported_coin(monero_deps(), |config| {
        trust_loopback(config);
        config.event_streams_per_ip_max = 1;
    });
    let pool = pool.await?.with_public_visitor()?;
    add_monero(&pool)?;
    let stream = pool.get(&format!("{MONERO}/events?topics=blocks")).await?;
    assert_eq!(stream.status(), 200);
    pool.problem("/api/v1/events?topics=blocks", 429).await?;
    for (rest, status, is_shared) in [("account", 401, false), ("pool", 200, true)] {
        let headers = [("x-forwarded-proto", "https")];
        let response = pool.get_with(&format!("{MONERO}/{rest}"), &headers).await?;
        assert_eq!(response.status(), status);
        let origin = response.headers().get("access-control-allow-origin");
        assert_eq!(origin.is_some(), is_shared, "{rest}");
    }
    Ok(())
}

/// Starts the health listener of a node with both coins.
async fn health_listener(pool: &TestPool, monero: HealthCoinDeps) -> Result<HealthServer> {
    let xelis = HealthCoinDeps {
        id: CoinId::DEFAULT,
        live: pool.info.clone(),
        registry: pool.registry.clone(),
    };
    let deps = HealthDeps {
        cluster: pool.cluster.clone(),
        coins: vec![xelis, monero],
        default_coin: Default::default(),
    };
    Ok(HealthServer::start("127.0.0.1:0".parse()?, deps).await?)
}

fn health_deps(coin: &CoinDeps) -> HealthCoinDeps {
    HealthCoinDeps { id: coin.id, live: coin.live.clone(), registry: coin.registry.clone() }
}

#[tokio::test]
async fn outage_of_one_coin_leaves_node_ready_for_the_other() -> Result<()> {
    let info = Arc::new(TestNodeInfo::default());
    let deps = CoinDeps { live: info.clone(), ..monero_deps() };
    let monero = health_deps(&deps);
    let pool = TestPool::with_supported_coin(deps, |_| {}).await?;
    let health = health_listener(&pool, monero).await?;
    let early = format!("http://{}{MONERO}/readyz", health.local_addr());
    let early = pool.http.get(early).send().await?;
    assert_eq!(status_and_code(early).await?, (404, "not_found".into()));

    add_monero(&pool)?;
    for expected in [[200, 200], [200, 503], [503, 200]] {
        for (info, status) in [&pool.info, &info].into_iter().zip(expected) {
            let condition = Condition::new("template_fresh", status == 200, "set by the test");
            *info.template_fresh.lock().expect("lock") = condition;
        }
        for address in [pool.server.local_addr(), health.local_addr()] {
            for (prefix, status) in ["", MONERO].into_iter().zip(expected) {
                for query in ["", "?for=stratum"] {
                    let url = format!("http://{address}{prefix}/readyz{query}");
                    let response = pool.http.get(&url).send().await?;
                    assert_eq!(response.status().as_u16(), status, "{url}");
                }
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn both_listeners_label_second_coin_and_merge_metric_families() -> Result<()> {
    let deps = monero_deps();
    let monero = health_deps(&deps);
    let pool = TestPool::with_supported_coin(deps, |_| {}).await?;
    add_monero(&pool)?;
    for (registry, workers) in [(&pool.registry, 3), (&monero.registry, 4)] {
        let gauge = IntGauge::new("raftpool_stratum_workers", "Workers.")?;
        gauge.set(workers);
        registry.register(Box::new(gauge))?;
    }
    let health = health_listener(&pool, monero).await?;
    for address in [pool.server.local_addr(), health.local_addr()] {
        let response = pool.http.get(format!("http://{address}/metrics")).send();
        let text = response.await?.text().await?;
        let samples = parse(&text)?;
        for (series, value) in [
            ("stratum_workers", 3.0),
            ("stratum_workers{coin=\"monero\"}", 4.0),
            ("account_atomic{account=\"income\"}", 2_000_001.0),
            ("account_atomic{coin=\"monero\",account=\"income\"}", 6e11),
            ("coin_unit_atomic{symbol=\"XEL\"}", 1e8),
            ("coin_unit_atomic{coin=\"monero\",symbol=\"XMR\"}", 1e12),
        ] {
            let found = samples.get(&format!("raftpool_{series}"));
            assert_eq!(found, Some(&value), "{series}");
        }
        assert_eq!(text.matches("# TYPE raftpool_account_atomic ").count(), 1);
        assert_eq!(text.matches("raftpool_build_info{").count(), 1);
    }
    Ok(())
}
