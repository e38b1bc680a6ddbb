//! Checks that no public response contains a hidden miner's address or amount. The endpoints are taken from
//! the OpenAPI document, so new ones are covered automatically.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{OrphanBlock, ReleasePayout, Scheme};
use raftpool_ledger::testing::{
    change_settings, record_block, sample_share, set_paused, settle_block,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::events::Client;
use crate::incentives::{SUNDAY, advance_days, rules, set_rules};
use crate::owners::{change, create_session};
use crate::support::{ALICE, BOB, TestPool, decimal};

const CAROL: &str = "xet:carol";

/// Ends the responses of one path of an endpoint.
const PATH_END: char = '\0';

/// Public endpoints that are not in the OpenAPI document.
const OTHER_PATHS: [&str; 17] = [
    "/",
    "/livez",
    "/readyz",
    "/readyz?verbose",
    "/metrics",
    "/info",
    "/ministats",
    "/stats",
    "/stats/{address}",
    "/api/pools",
    "/api/pools/xel1",
    "/api/pools/xel1/miners",
    "/api/pools/xel1/blocks",
    "/api/pools/xel1/payments",
    "/api/pools/xel1/miners/{address}/payments",
    "/api/v2/pools/xel1/blocks",
    "/api/v2/pools/xel1/payments",
];

/// Public endpoints for which the test pool has no data. Their error responses are checked instead.
const WITHOUT_DATA: [&str; 3] = [
    "/api/v1/account/unsubscribe/{token}",
    "/api/v1/branding/logo/{hash}",
    "/api/v1/referral-codes/{code}",
];

/// Creates a pool in which Alice has work, blocks, payouts and a bonus, and appears in every reason
/// and alarm.
async fn pool_with_alice_everywhere() -> Result<TestPool> {
    let pool = TestPool::with_accounts().await?;
    set_rules(&pool, Some(rules()))?;
    pool.credit(CAROL, "rig", 100)?;
    pool.credit(ALICE, "garage", 400)?;
    pool.record_block_worth(6, 1_000_000)?;
    let mut solo = sample_share(ALICE, 100, 1_024);
    solo.set_scheme(Scheme::Solo);
    pool.propose(record_block([7; 32], 107, solo))?;
    pool.propose(settle_block([7; 32], 200_000_000, 207))?;
    pool.record_block_worth(8, 1_000_000)?;
    pool.confirm(2)?;
    advance_days(&pool, 3)?;
    pool.credit(ALICE, "garage", 200)?;

    let reason = format!("cannot pay {ALICE}: see payee:{ALICE}, ({ALICE}).");
    pool.reserve(3, &[(ALICE, 100_000), (BOB, 100_000)])?;
    pool.propose(Body::ReleasePayout(ReleasePayout {
        payout_id: 3,
        reason: reason.clone(),
        term: 1,
        ..ReleasePayout::default()
    }))?;
    pool.propose(Body::OrphanBlock(OrphanBlock {
        hash: vec![8; 32],
        reason: reason.clone(),
        ..OrphanBlock::default()
    }))?;
    pool.propose(set_paused(true, &reason))?;
    pool.info.payout_alarms.lock().expect("no panic").push(reason);
    Ok(pool)
}

pub async fn hide_alice(pool: &TestPool) -> Result<()> {
    let session = create_session(pool, ALICE).await?;
    let response = change(pool, &session, json!({"is_hidden": true})).await?;
    response.error_for_status()?;
    Ok(())
}

fn hide_everyone(pool: &TestPool) -> Result<()> {
    let mut settings = LedgerView::new(&pool.cluster.state()).settings()?.context("settings")?;
    settings.miners_hidden = true;
    pool.propose(change_settings(settings)).map(drop)
}

/// Expands a path template for each of the pool's blocks or payouts, with Bob as the miner.
fn expand_path(template: &str) -> BTreeSet<String> {
    let instance = |number: u8| {
        let parts = template.split('/').map(|part| match part {
            "{address}" => BOB.to_owned(),
            "{worker}" => "rig".to_owned(),
            "{day}" => SUNDAY.to_string(),
            "{hash}" => format!("{number:02x}").repeat(32),
            part if part.starts_with('{') => number.to_string(),
            part => part.to_owned(),
        });
        parts.collect::<Vec<_>>().join("/")
    };
    (1..=8).map(instance).collect()
}

/// Fetches all pages at one item per page, so that every cursor appears. Returns whether the
/// request succeeded, and the concatenated headers and bodies.
async fn pages(pool: &TestPool, path: &str, operation: &Value) -> Result<(bool, String)> {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let names: Vec<_> = parameters.filter_map(|it| it["name"].as_str()).collect();
    let mut fixed = Vec::new();
    if names.contains(&"limit") && names.iter().any(|it| ["after", "before"].contains(it)) {
        fixed.push("limit=1".to_owned());
    }
    if names.contains(&"amount_atomic") {
        fixed.push("amount_atomic=1000000".to_owned());
    }
    let (mut all, mut cursor) = (String::new(), None);
    loop {
        let query: Vec<_> = fixed.iter().cloned().chain(cursor).collect();
        let url = format!("{path}?{}", query.join("&"));
        let response = pool.get(url.trim_end_matches('?')).await?;
        let is_success = response.status().is_success();
        all += &format!("{:?}", response.headers());
        let text = response.text().await?;
        all += &text;
        let body: Value = serde_json::from_str(&text).unwrap_or_default();
        cursor = match (body["next_after"].as_str(), body["next_before"].as_u64()) {
            (Some(after), _) => Some(format!("after={after}")),
            (_, Some(before)) => Some(format!("before={before}")),
            _ => return Ok((is_success, all)),
        };
    }
}

/// Returns the event stream's full history and the state of each topic, once. The server's next tick
/// can repeat a state at any moment.
async fn events(pool: &TestPool) -> Result<String> {
    let topics = format!("pool,blocks,payouts,nodes,miner:{BOB}");
    let mut client = Client::open(pool, &topics, Some("1")).await?;
    let mut events = client.until("miner").await?;
    // A new server may not have polled the nodes yet.
    if !events.iter().any(|event| event.name == "nodes") {
        events.extend(client.until("nodes").await?.pop());
    }
    for name in ["pool", "blocks", "payouts"] {
        ensure!(events.iter().any(|event| event.name == name), "no {name} in {events:?}");
    }
    Ok(events.iter().map(|event| event.data.to_string()).collect())
}

/// Returns the endpoints that reveal `secret` to a client that knows only Bob's address.
async fn endpoints_exposing(pool: &TestPool, secret: &str) -> Result<BTreeSet<String>> {
    let mut responses = public_responses(pool).await?;
    responses.retain(|_, text| text.contains(secret));
    Ok(responses.into_keys().collect())
}

/// Returns what each endpoint tells a client that knows only Bob's address.
async fn public_responses(pool: &TestPool) -> Result<BTreeMap<String, String>> {
    let document: Value = serde_json::from_str(raftpool_api::openapi_json())?;
    let documented = document["paths"].as_object().context("paths")?.iter();
    let documented = documented.map(|(template, item)| (template.as_str(), &item["get"]));
    let documented = documented.filter(|(_, operation)| !operation.is_null());
    let others = OTHER_PATHS.map(|template| (template, &Value::Null));
    let mut found = BTreeMap::new();
    for (template, operation) in documented.chain(others) {
        let (mut text, mut has_data) = (String::new(), false);
        if template == "/api/v1/events" {
            (text, has_data) = (events(pool).await?, true);
        } else {
            for path in expand_path(template) {
                let (is_success, pages) = pages(pool, &path, operation).await?;
                has_data |= is_success;
                text += &pages;
                text.push(PATH_END);
            }
        }
        let needs_login = !operation["security"].is_null();
        ensure!(
            has_data || needs_login || WITHOUT_DATA.contains(&template),
            "{template} was not checked, because it returned no data: {text}"
        );
        found.insert(template.to_owned(), text);
    }
    Ok(found)
}

#[tokio::test]
async fn no_public_response_exposes_hidden_address() -> Result<()> {
    let pool = pool_with_alice_everywhere().await?;
    let before = endpoints_exposing(&pool, ALICE).await?;
    for endpoint in [
        "blocks",
        "blocks/{hash}/proof",
        "blocks/{hash}/shares",
        "bonuses/{day}",
        "events",
        "incidents",
        "miners",
        "miners/top",
        "payouts/{id}",
        "pool",
        "window/shares",
    ] {
        let template = format!("/api/v1/{endpoint}");
        assert!(before.contains(&template), "{template} is not in {before:?}");
    }
    assert!(before.contains("/readyz"));
    hide_alice(&pool).await?;
    assert_eq!(endpoints_exposing(&pool, ALICE).await?, BTreeSet::new());
    let payouts = pool.json("/api/v1/pool").await?["payouts"].take();
    let redacted = "cannot pay [hidden]: see payee:[hidden], ([hidden]).";
    assert_eq!(payouts["paused_reason"], redacted);
    Ok(())
}

#[tokio::test]
async fn hidden_miner_can_verify_own_portion_and_other_rows_are_unchanged() -> Result<()> {
    let pool = pool_with_alice_everywhere().await?;
    let block = format!("/api/v1/blocks/{}", "06".repeat(32));
    let paths = [
        format!("{block}/proof?"),
        format!("{block}/shares?"),
        "/api/v1/window/shares?amount_atomic=1000000&".to_owned(),
    ];
    let mut rows = Vec::new();
    for path in &paths {
        rows.push(pool.json(&format!("{path}limit=9")).await?["items"].take());
    }
    hide_alice(&pool).await?;
    for (path, rows) in paths.iter().zip(rows) {
        let rows = rows.as_array().context("items")?.iter();
        let (own, others): (Vec<_>, Vec<_>) = rows.partition(|row| row["miner"] == ALICE);
        assert_eq!((own.len(), others.len()), (1, 2), "{path}");
        for (query, expected) in [
            ("limit=2".to_owned(), json!(others)),
            (format!("miner={ALICE}"), json!(own)),
            ("miner=xet:nobody".to_owned(), json!([])),
        ] {
            let page = pool.json(&format!("{path}{query}")).await?;
            assert_eq!(page["items"], expected, "{path}{query}");
            assert!(page["next_after"].is_null(), "{path}{query}");
        }
    }
    let proof = pool.json(&format!("{block}/proof?miner={ALICE}")).await?;
    let own = &proof["items"][0];
    let shared = decimal(&proof["shared_atomic"])?;
    let portion = shared * decimal(&own["weight"])? / decimal(&proof["weights_total"])?;
    assert_eq!(decimal(&own["amount_atomic"])?, portion);

    let payout = pool.json("/api/v1/payouts/1").await?;
    assert_eq!(payout["payees"], 2);
    assert_eq!(payout["debit_atomic"], "700000");
    assert_eq!(payout["transfers"][0]["address"], BOB);
    Ok(())
}

#[tokio::test]
async fn pool_that_hides_its_miners_lists_nobody_and_keeps_totals_and_own_figures() -> Result<()> {
    let pool = pool_with_alice_everywhere().await?;
    let window = "/api/v1/window/shares?amount_atomic=1000000";
    let kept = async || {
        let mut values = Vec::new();
        for (path, field) in [
            (format!("/api/v1/blocks/{}/proof?miner={ALICE}", "06".repeat(32)), "items"),
            (format!("/api/v1/miners/{ALICE}"), "luck"),
            (window.to_owned(), "weights_total"),
            ("/api/v1/pool".to_owned(), "totals"),
            ("/api/v1/payouts/1".to_owned(), "fee_atomic"),
        ] {
            values.push(pool.json(&path).await?[field].take());
        }
        ensure!(!values.contains(&Value::Null), "{values:?}");
        Ok(values)
    };
    let before = kept().await?;
    hide_everyone(&pool)?;
    assert_eq!(endpoints_exposing(&pool, ALICE).await?, BTreeSet::new());
    assert_eq!(kept().await?, before);
    for path in ["/api/v1/miners?", &format!("/api/v1/bonuses/{SUNDAY}?"), &format!("{window}&")] {
        let page = pool.json(&format!("{path}limit=1")).await?;
        assert_eq!((&page["items"], &page["next_after"]), (&json!([]), &Value::Null), "{path}");
    }
    Ok(())
}

/// Pays Alice together with Bob, pays her alone, and leaves a third payout open. Returns what a
/// visitor who knows Bob's address can read after each step.
async fn responses_while_paying_alice(debit_atomic: u64) -> Result<Vec<(String, String)>> {
    let pool = pool_with_alice_everywhere().await?;
    pool.propose(set_paused(false, "resolved"))?;
    hide_everyone(&pool)?;
    let steps: [&(dyn Fn() -> Result<()> + Sync); 3] = [
        &|| pool.pay(4, &[(ALICE, debit_atomic), (BOB, 100_000)]).and_then(|()| pool.confirm(4)),
        &|| pool.pay(5, &[(ALICE, debit_atomic)]).and_then(|()| pool.confirm(5)),
        &|| pool.pay(6, &[(ALICE, debit_atomic)]),
    ];
    let mut responses = Vec::new();
    for step in steps {
        step()?;
        responses.extend(public_responses(&pool).await?);
    }
    Ok(responses)
}

/// Returns the values of the JSON fields that can hold an amount, in any of the APIs.
fn amounts_in(text: &str) -> Vec<&str> {
    let is_amount = |field: &&str| {
        let names = ["atomic", "amount", "mature", "in_flight", "paid", "Paid", "balance"];
        names.iter().any(|name| field.contains(name))
    };
    text.split([',', '{', '}']).filter(is_amount).collect()
}

/// If no response depends on an amount, no calculation can recover it.
#[tokio::test]
async fn public_amounts_do_not_depend_on_what_a_hidden_miner_is_paid() -> Result<()> {
    let small = responses_while_paying_alice(123_457).await?;
    let large = responses_while_paying_alice(7_654_321).await?;
    let mut differing = BTreeSet::new();
    for ((endpoint, small), (_, large)) in small.iter().zip(&large) {
        // An operator has to enable the metrics on the public listener.
        if endpoint != "/metrics" && amounts_in(small) != amounts_in(large) {
            differing.insert(endpoint);
        }
    }
    assert_eq!(differing, BTreeSet::new());
    Ok(())
}

/// Returns the amounts in consecutive JSON documents, by their position. Other text is skipped.
fn amounts_by_path(mut text: &str) -> BTreeMap<String, Value> {
    fn collect(path: String, value: Value, found: &mut BTreeMap<String, Value>) {
        match value {
            Value::Object(fields) => {
                for (name, field) in fields {
                    collect(format!("{path}/{name}"), field, found);
                }
            }
            Value::Array(items) => {
                for (position, item) in items.into_iter().enumerate() {
                    collect(format!("{path}/{position}"), item, found);
                }
            }
            _ if amounts_in(&path).is_empty() => {}
            amount => drop(found.insert(path, amount)),
        }
    }
    let mut documents = Vec::new();
    while let Some(start) = text.find('{') {
        let mut stream = serde_json::Deserializer::from_str(&text[start..]).into_iter::<Value>();
        let document = stream.next().and_then(Result::ok);
        text = &text[start + if document.is_some() { stream.byte_offset() } else { 1 }..];
        documents.extend(document.filter(|it| !amounts_in(&it.to_string()).is_empty()));
    }
    let mut found = BTreeMap::new();
    collect(String::new(), documents.into(), &mut found);
    found
}

#[tokio::test]
async fn amount_of_a_hidden_pool_is_true_or_missing_in_every_response() -> Result<()> {
    let mut responses = Vec::new();
    for is_hidden in [false, true] {
        let pool = pool_with_alice_everywhere().await?;
        // Either pool changes its settings, so that both have the same log indexes.
        let mut settings =
            LedgerView::new(&pool.cluster.state()).settings()?.context("settings")?;
        settings.miners_hidden = is_hidden;
        settings.payout_interval_ms += 1;
        pool.propose(change_settings(settings))?;
        pool.propose(set_paused(false, "resolved"))?;
        pool.pay(4, &[(ALICE, 123_457), (BOB, 100_000)])?;
        responses.push(public_responses(&pool).await?);
    }
    let mut withholding = BTreeSet::new();
    for (endpoint, text) in &responses[1] {
        for (text, truth) in text.split(PATH_END).zip(responses[0][endpoint].split(PATH_END)) {
            let shown = amounts_by_path(text);
            for (path, expected) in amounts_by_path(truth) {
                // Only a hidden pool has `accounts.miners_atomic`.
                if expected.is_null() {
                    continue;
                }
                if let Some(amount) = shown.get(&path).filter(|amount| !amount.is_null()) {
                    assert_eq!(amount, &expected, "{endpoint} {path}");
                } else {
                    withholding.insert(endpoint.as_str());
                }
            }
        }
    }
    for endpoint in [
        "/api/pools",
        "/api/pools/xel1",
        "/api/v1/events",
        "/api/v1/miners/{address}/payouts",
        "/api/v1/payouts",
        "/api/v1/payouts/{id}",
        "/api/v1/pool",
    ] {
        assert!(withholding.contains(endpoint), "{endpoint} is not in {withholding:?}");
    }
    Ok(())
}

#[tokio::test]
async fn public_accounts_of_a_hidden_pool_still_add_up() -> Result<()> {
    let pool = TestPool::filled().await?;
    hide_everyone(&pool)?;
    let accounts = pool.json("/api/v1/pool").await?["accounts"].take();
    let sum = |names: &[&str]| -> Result<u128> {
        names.iter().map(|name| decimal(&accounts[format!("{name}_atomic")])).sum()
    };
    // Two blocks have paid the pool, and one payout has cost a network fee of 800.
    assert_eq!(sum(&["income"])?, 2_000_001);
    assert_eq!(sum(&["miners", "pool_fees", "rounding"])?, 2_000_001 - 800);
    let own = pool.json(&format!("/api/v1/miners/{ALICE}/payouts")).await?;
    assert_eq!(own["items"][1]["transfer_atomic"], "399000");
    for query in ["payout=1", "account=in_flight"] {
        let entries = pool.json(&format!("/api/v1/journal?{query}")).await?;
        assert_eq!(entries["items"][0]["amounts"], json!({}), "{query}");
    }
    let of_block = pool.json("/api/v1/journal?block=1").await?["items"].to_string();
    assert!(of_block.contains("\"income\"") && !of_block.contains("\"mature\""), "{of_block}");
    Ok(())
}

#[tokio::test]
async fn pool_that_hides_its_miners_does_not_count_the_winners_of_a_bonus() -> Result<()> {
    let pool = pool_with_alice_everywhere().await?;
    hide_everyone(&pool)?;
    let listed = pool.json("/api/v1/bonuses").await?["items"][0].take();
    let proof = pool.json(&format!("/api/v1/bonuses/{SUNDAY}")).await?["bonus"].take();
    for bonus in [listed, proof] {
        assert_eq!((&bonus["addresses"], &bonus["shared_work"]), (&Value::Null, &Value::Null));
    }
    let own = pool.json(&format!("/api/v1/miners/{ALICE}/bonuses")).await?;
    assert!(decimal(&own["items"][0]["bonus"]["shared_work"])? > 0, "{own}");
    Ok(())
}

#[tokio::test]
async fn transaction_with_one_payee_is_shown_only_with_that_payees_address() -> Result<()> {
    let pool = pool_with_alice_everywhere().await?;
    pool.propose(set_paused(false, "resolved"))?;
    pool.pay(4, &[(ALICE, 100_000)])?;
    pool.confirm(4)?;
    hide_everyone(&pool)?;
    let own = pool.json(&format!("/api/v1/miners/{ALICE}/payouts")).await?;
    let hash = own["items"][0]["payout"]["tx_hash"].as_str().context("the hash")?;
    pool.info.payout_alarms.lock().expect("no panic").push(format!("transaction {hash}: unstable"));
    assert_eq!(endpoints_exposing(&pool, hash).await?, BTreeSet::new());
    let status = pool.get("/readyz").await?.text().await?;
    assert!(status.contains("transaction [hidden]: unstable"), "{status}");
    Ok(())
}

#[tokio::test]
async fn pool_that_hides_its_miners_hides_truncated_addresses_and_amounts() -> Result<()> {
    const ADDRESS: &str = "42ey1afDFnn4886T7196doS9GPMzexD9gXpsZJDwVjeRVdFCSoHnv7KPbBeGpzJBzHRCAs9UxqeoyFQMYbqSWYTfJJQAWDm";
    let pool = TestPool::with_accounts().await?;
    hide_everyone(&pool)?;
    let reason = |start: &str, whole: &str, amount: &str| {
        format!("poolwalletserver:18083 rejects {start}, so {whole} waits for {amount} XEL")
    };
    pool.propose(set_paused(true, &reason(&ADDRESS[..50], ADDRESS, "1.25")))?;
    let payouts = pool.json("/api/v1/pool").await?["payouts"].take();
    assert_eq!(payouts["paused_reason"], reason("[hidden]", "[hidden]", "[hidden]"));
    Ok(())
}
