//! Incentive rules and cost forecasts, over the admin socket and in the panel.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, CreditShares, Share};
use raftpool_ledger::testing::sample_share;
use raftpool_ledger::users::STEP_UP_MS;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use super::scene::{Scene, code};
use crate::socket::by_otto;
use crate::support::{ALICE, NOW_MS};

const SETTINGS: &str = "/admin/v1/settings";
const FORECAST: &str = "/admin/v1/settings/forecast";

/// Returns a request body with the current settings and the given incentive rules.
async fn with(scene: &Scene, rules: Value) -> anyhow::Result<Value> {
    let mut settings = scene.socket.get(SETTINGS).await?["settings"].take();
    settings["incentives"] = rules;
    Ok(json!({"settings": settings}))
}

#[tokio::test]
async fn rules_are_completed_and_spelled_and_empty_ones_are_none() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let rules = json!({
        "tiers": [{"hashrate_min": "9007199254740993", "rebate_bps": 1000}],
        "address_rebates_bps": {"XET:ALICE": 5000},
        "bonus": {"period": " Month"},
    });
    scene.post("owner", "/settings", with(&scene, rules).await?, "ok").await?;
    let whole = json!({
        "tiers": [{"hashrate_min": "9007199254740993", "days_min": 0, "rebate_bps": 1000}],
        "address_rebates_bps": {ALICE: 5000},
        "referral_bps": 0,
        "bonus": {
            "period": "month", "mark_bps": 0, "days_min": 20, "fee_part_bps": 0, "pot_min_atomic": "0",
        },
    });
    assert_eq!(scene.read("/settings").await?["settings"]["incentives"], whole);
    for path in [SETTINGS, "/admin/v1/status", "/admin/v1/changes"] {
        let told = scene.socket.get(path).await?.to_string();
        assert!(!told.contains("incentives"), "to a client that did not ask: {told}");
    }
    let empty = with(&scene, json!({"tiers": [], "referral_bps": 0})).await?;
    scene.socket.post(SETTINGS, &by_otto(empty)).await?;
    let held = LedgerView::new(&scene.pool.cluster.state()).settings()?;
    assert_eq!(held.map(|settings| settings.incentives), Some(None));
    Ok(())
}

#[tokio::test]
async fn the_largest_rules_fit_into_a_request_twice() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let addresses: Value = (0..200).map(|number| (format!("xet:{number:0124}"), 10_000)).collect();
    let tier = json!({"hashrate_min": u64::MAX.to_string(), "days_min": 90, "rebate_bps": 10_000});
    let rules = json!({"address_rebates_bps": addresses, "tiers": vec![tier; 16]});
    let mut body = with(&scene, rules).await?;
    scene.socket.post(SETTINGS, &by_otto(body.clone())).await?;
    body["replaces"] = body["settings"].clone();
    scene.post("owner", "/settings", body, "ok").await?;
    Ok(())
}

#[tokio::test]
async fn a_forecast_refuses_what_a_change_refuses() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    #[rustfmt::skip]
    let cases = [
        (json!({"referral_bps": 6000, "bonus": {"fee_part_bps": 4001}}), 409, "could exceed fee \
            income"),
        (json!({"address_rebates_bps": {"alice": 1}}), 400, "\"alice\": it does not begin with"),
        (json!({"address_rebates_bps": {"XET:A": 1, "xet:a": 2}}), 400, "duplicate address"),
        (json!({"tiers": [{"days_min": 3}]}), 400, "missing field `rebate_bps`"),
        (json!({"bonus": {"period": "year"}}), 400, "expected week or month"),
        (json!({"bonus": {"pot_min_atomic": "-1"}}), 400, "pot_min_atomic: expected a whole"),
        (json!({"referal_bps": 1}), 400, "unknown field `referal_bps`"),
    ];
    for (rules, status, words) in cases {
        let body = with(&scene, rules).await?;
        for (path, body) in [(FORECAST, body.clone()), (SETTINGS, by_otto(body))] {
            let (found, answer) = scene.socket.ask(Method::POST, path, Some(&body)).await?;
            let detail = answer["detail"].as_str().unwrap_or_default();
            assert!(found == status && detail.contains(words), "{path}: {answer}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_forecast_takes_an_owner_but_no_fresh_proof_and_changes_nothing() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let body = with(&scene, json!({"referral_bps": 100})).await?;
    scene.pool.clock.advance(STEP_UP_MS + 1);
    for (session, wanted) in [("ann", "login_required"), ("cashier", "forbidden"), ("owner", "ok")]
    {
        let request = scene.by(session, Method::POST, "/settings/forecast").json(&body);
        assert_eq!(code(request.header("sec-fetch-site", "same-origin")).await?, wanted);
    }
    assert_eq!(scene.read("/settings").await?["settings"]["incentives"]["referral_bps"], 0);
    Ok(())
}

/// Set `RAFTPOOL_TEST_MINERS=100000` to test a larger pool.
#[tokio::test]
async fn two_forecasts_of_many_miners_go_on_beside_each_other() -> anyhow::Result<()> {
    let miners: u64 =
        std::env::var("RAFTPOOL_TEST_MINERS").map_or(Ok(5_000), |text| text.parse())?;
    let scene = Scene::begin().await?;
    for sequence in 1..=miners / 500 {
        let shares = (0..500).map(|number| Share {
            received_at_ms: NOW_MS,
            ..sample_share(&format!("xet:{sequence}x{number}"), 1, 1 << 30)
        });
        scene.pool.propose(Body::CreditShares(CreditShares {
            batch: Some(BatchId { node_id: 2, epoch: 1, sequence }),
            shares: shares.collect(),
            workers: Vec::new(),
        }))?;
    }
    let fees = LedgerView::new(&scene.pool.cluster.state()).accounts()?.fees_pplns_atomic;
    assert!(fees > 1_000);
    scene.pool.clock.advance(86_400_000);
    let for_all = with(&scene, json!({"tiers": [{"rebate_bps": 2500}]})).await?;
    let pot = with(&scene, json!({"bonus": {"fee_part_bps": 1000}})).await?;
    let (mut costs, mut requests) = ([Value::Null, Value::Null], 0);
    while costs[0].is_null() {
        requests += 1;
        assert!(requests < miners / 1_000, "it does not go on");
        for (cost, body) in costs.iter_mut().zip([&for_all, &pot]) {
            *cost = scene.socket.post(FORECAST, body).await?["cost"].take();
        }
    }
    assert!(requests > 1);
    for (cost, part, with_rebate) in [(&costs[0], 4, miners + 2), (&costs[1], 10, 0)] {
        assert_eq!(cost["fees_atomic"], fees.to_string());
        assert_eq!(cost["total_atomic"], (fees / part).to_string());
        assert_eq!(cost["miners"], miners + 2);
        assert_eq!(cost["miners_with_rebate"], with_rebate);
    }
    Ok(())
}
