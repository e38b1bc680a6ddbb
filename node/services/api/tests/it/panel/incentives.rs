//! Incentive rules and cost forecasts, over the admin socket and in the panel.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, CreditShares, Share};
use raftpool_ledger::testing::sample_share;
use raftpool_ledger::users::STEP_UP_MS;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{PanelFixture, code};
use crate::socket::by_otto;
use crate::support::{ALICE, NOW_MS};

const SETTINGS: &str = "/admin/v1/settings";
const FORECAST: &str = "/admin/v1/settings/forecast";

/// Returns a request body with the current settings and the given incentive rules.
async fn settings_body(fixture: &PanelFixture, rules: Value) -> anyhow::Result<Value> {
    let mut settings = fixture.socket.get(SETTINGS).await?["settings"].take();
    settings["incentives"] = rules;
    Ok(json!({"settings": settings}))
}

#[tokio::test]
async fn review_says_that_an_unfunded_bonus_pays_nothing() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for (fee_part_bps, pays_nothing) in [(0, true), (1_000, false)] {
        let rules = json!({"bonus": {"period": "month", "fee_part_bps": fee_part_bps}});
        let body = settings_body(&fixture, rules).await?;
        let review = fixture.socket.post("/admin/v1/settings/review", &body).await?;
        assert_eq!(review.to_string().contains("bonus pays nothing"), pays_nothing, "{review}");
    }
    Ok(())
}

#[tokio::test]
async fn rules_are_normalized_and_empty_rules_are_stored_as_none() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let rules = json!({
        "tiers": [{"hashrate_min": "9007199254740993", "rebate_bps": 1000}],
        "address_rebates_bps": {"XET:ALICE": 5000},
        "bonus": {"period": " Month"},
    });
    fixture.post("owner", "/settings", settings_body(&fixture, rules).await?, "ok").await?;
    let normalized = json!({
        "tiers": [{"hashrate_min": "9007199254740993", "days_min": 0, "rebate_bps": 1000}],
        "address_rebates_bps": {ALICE: 5000},
        "referral_bps": 0,
        "bonus": {
            "period": "month", "mark_bps": 0, "days_min": 20, "fee_part_bps": 0, "pot_min_atomic": "0",
        },
    });
    assert_eq!(fixture.read("/settings").await?["settings"]["incentives"], normalized);
    assert_eq!(fixture.socket.get(SETTINGS).await?["settings"]["incentives"], normalized);
    let partial = json!({"settings": {"incentives": {"bonus": {"mark_bps": 0}}}});
    let before = fixture.read("/settings").await?["settings"].take();
    fixture.post("owner", "/settings", partial, "ok").await?;
    assert_eq!(fixture.read("/settings").await?["settings"], before);
    let empty = json!({"tiers": [], "address_rebates_bps": {}, "bonus": null});
    let empty = settings_body(&fixture, empty).await?;
    fixture.socket.post(SETTINGS, &by_otto(empty)).await?;
    let stored = LedgerView::new(&fixture.pool.cluster.state()).settings()?;
    assert_eq!(stored.map(|settings| settings.incentives), Some(None));
    Ok(())
}

#[tokio::test]
async fn the_largest_rules_fit_into_a_request_twice() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let addresses: Value = (0..200).map(|number| (format!("xet:{number:0124}"), 10_000)).collect();
    let tier = json!({"hashrate_min": u64::MAX.to_string(), "days_min": 90, "rebate_bps": 10_000});
    let rules = json!({"address_rebates_bps": addresses, "tiers": vec![tier; 16]});
    let mut body = settings_body(&fixture, rules).await?;
    fixture.socket.post(SETTINGS, &by_otto(body.clone())).await?;
    body["replaces"] = body["settings"].clone();
    fixture.post("owner", "/settings", body, "ok").await?;
    Ok(())
}

#[tokio::test]
async fn forecast_and_change_reject_the_same_rules() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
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
    for (rules, status, expected_detail) in cases {
        let body = settings_body(&fixture, rules).await?;
        for (path, body) in [(FORECAST, body.clone()), (SETTINGS, by_otto(body))] {
            let (found, response) = fixture.socket.try_post(path, &body).await?;
            let detail = response["detail"].as_str().unwrap_or_default();
            assert!(found == status && detail.contains(expected_detail), "{path}: {response}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn forecast_needs_owner_but_no_step_up_and_changes_nothing() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let body = settings_body(&fixture, json!({"referral_bps": 100})).await?;
    fixture.pool.clock.advance(STEP_UP_MS + 1);
    for (session, expected) in
        [("ann", "login_required"), ("cashier", "forbidden"), ("owner", "ok")]
    {
        let request = fixture.request_as(session, Method::POST, "/settings/forecast").json(&body);
        assert_eq!(code(request.header("sec-fetch-site", "same-origin")).await?, expected);
    }
    assert_eq!(fixture.read("/settings").await?["settings"]["incentives"]["referral_bps"], 0);
    Ok(())
}

/// Set `RAFTPOOL_TEST_MINERS=100000` to test a larger pool.
#[tokio::test]
async fn interleaved_forecasts_of_many_miners_both_complete() -> anyhow::Result<()> {
    let miners = raftpool_testkit::setting("RAFTPOOL_TEST_MINERS", 5_000);
    let fixture = PanelFixture::start().await?;
    for sequence in 1..=miners / 500 {
        let shares = (0..500).map(|number| Share {
            received_at_ms: NOW_MS,
            ..sample_share(&format!("xet:{sequence}x{number}"), 1, 1 << 30)
        });
        fixture.pool.propose(Body::CreditShares(CreditShares {
            batch: Some(BatchId { node_id: 2, epoch: 1, sequence }),
            shares: shares.collect(),
            workers: Vec::new(),
        }))?;
    }
    let fees = LedgerView::new(&fixture.pool.cluster.state()).accounts()?.fees_pplns_atomic;
    assert!(fees > 1_000);
    fixture.pool.clock.advance(86_400_000);
    let for_all = settings_body(&fixture, json!({"tiers": [{"rebate_bps": 2500}]})).await?;
    let bonus_only = settings_body(&fixture, json!({"bonus": {"fee_part_bps": 1000}})).await?;
    let (mut costs, mut requests) = ([Value::Null, Value::Null], 0);
    while costs[0].is_null() {
        requests += 1;
        assert!(requests < miners / 1_000, "it does not go on");
        for (cost, body) in costs.iter_mut().zip([&for_all, &bonus_only]) {
            *cost = fixture.socket.post(FORECAST, body).await?["cost"].take();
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
