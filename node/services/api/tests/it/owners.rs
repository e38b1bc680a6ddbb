//! Address owners over HTTP: ownership proof, sessions and the settings that a session can change.
//!
//! P9: no request can change an address's settings without the address's key.

mod sites;

use anyhow::{Context, ensure};
use raftpool_ledger::testing::finalize_version;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::support::{ALICE, BOB, TestPool};

pub fn miner_path(address: &str, rest: &str) -> String {
    format!("/api/v1/miners/{address}/{rest}")
}

/// Returns a signature that the mock verifier accepts.
pub fn sign(text: &str) -> String {
    hex::encode(&text.as_bytes()[text.len() - 64..])
}

pub async fn send(
    pool: &TestPool,
    method: Method,
    path: &str,
    session: Option<&str>,
    body: Option<&Value>,
) -> anyhow::Result<Response> {
    let mut request = pool.http.request(method, pool.url(path));
    if let Some(session) = session {
        request = request.bearer_auth(session);
    }
    if let Some(body) = body {
        request = request.json(body);
    }
    Ok(request.send().await?)
}

pub async fn status_and_code(response: Response) -> anyhow::Result<(u16, String)> {
    let status = response.status().as_u16();
    let body: Value = response.json().await?;
    let code = body["code"].as_str();
    let code = code.with_context(|| format!("no problem: {body}"))?.to_owned();
    Ok((status, code))
}

pub async fn challenge_text(pool: &TestPool, address: &str) -> anyhow::Result<String> {
    let path = miner_path(address, "challenge");
    let response = send(pool, Method::POST, &path, None, None).await?;
    ensure!(response.status() == 200, "{}", response.status());
    let body: Value = response.json().await?;
    Ok(body["text"].as_str().context("a text")?.to_owned())
}

pub async fn open(
    pool: &TestPool,
    address: &str,
    text: &str,
    signature: &str,
) -> anyhow::Result<Response> {
    let body = json!({ "text": text, "signature": signature });
    let path = miner_path(address, "session");
    send(pool, Method::POST, &path, None, Some(&body)).await
}

pub async fn create_session(pool: &TestPool, address: &str) -> anyhow::Result<String> {
    let text = challenge_text(pool, address).await?;
    let response = open(pool, address, &text, &sign(&text)).await?;
    ensure!(response.status() == StatusCode::CREATED, "{}", response.status());
    ensure!(response.headers()["cache-control"] == "no-store");
    let body: Value = response.json().await?;
    Ok(body["session"].as_str().context("a session")?.to_owned())
}

pub async fn change(pool: &TestPool, session: &str, body: Value) -> anyhow::Result<Response> {
    let path = miner_path(ALICE, "settings");
    send(pool, Method::PATCH, &path, Some(session), Some(&body)).await
}

#[tokio::test]
async fn verified_owner_can_change_every_setting() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let body = json!({
        "payout_threshold_atomic": "60000",
        "scheme": "solo",
        "is_hidden": true,
        "is_token_required": true,
    });
    let settings: Value = change(&pool, &session, body).await?.json().await?;
    for (name, value) in [
        ("payout_threshold_atomic", json!("60000")),
        ("pool_payout_threshold_atomic", json!("50000")),
        ("payout_threshold_max_atomic", json!("1840000000000000")),
        ("scheme", json!("solo")),
        ("schemes_offered", json!(["pplns", "solo"])),
        ("is_hidden", json!(true)),
        ("is_token_required", json!(true)),
        ("tokens", json!([])),
        ("labels", json!([])),
    ] {
        assert_eq!(settings[name], value, "{name}");
    }
    let reset = json!({ "payout_threshold_atomic": null, "scheme": null });
    let settings: Value = change(&pool, &session, reset).await?.json().await?;
    assert_eq!(settings["payout_threshold_atomic"], Value::Null);
    assert_eq!(settings["scheme"], Value::Null);
    assert_eq!(settings["is_hidden"], true, "what is absent stays");
    Ok(())
}

#[tokio::test]
async fn owner_sees_the_fee_and_requests_a_payout() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let path = miner_path(BOB, "payout-request");
    let request = async |session| send(&pool, Method::POST, &path, session, None).await;
    let terms = async |session| {
        let path = miner_path(BOB, "settings");
        let response = send(&pool, Method::GET, &path, Some(session), None).await?;
        anyhow::Ok(response.json::<Value>().await?["payout_request"].take())
    };
    pool.propose(finalize_version(1))?;
    let (own, other) = (create_session(&pool, BOB).await?, create_session(&pool, ALICE).await?);
    let offered = terms(own.as_str()).await?;
    assert_eq!(
        [&offered["state"], &offered["fee_atomic"], &offered["minimum_atomic"]],
        ["available", "1000", "10000"]
    );
    assert_eq!(offered["remainder_atomic"], Value::Null, "earlier payouts do not tell");
    for session in [None, Some(other.as_str())] {
        assert_eq!(request(session).await?.status(), 401);
    }
    let settings: Value = request(Some(own.as_str())).await?.json().await?;
    assert_eq!(settings["payout_request"]["state"], "open");
    assert_eq!(pool.json(&format!("/api/v1/miners/{BOB}")).await?["is_payout_requested"], true);
    Ok(())
}

#[tokio::test]
async fn labels_are_set_and_tokens_are_created_listed_and_revoked() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let label = miner_path(ALICE, "workers/garage/label");
    let body = json!({ "label": "Cellar, left" });
    let set = send(&pool, Method::PUT, &label, Some(&session), Some(&body)).await?;
    let settings: Value = set.json().await?;
    let labels = json!([{ "worker": "garage", "label": "Cellar, left" }]);
    assert_eq!(settings["labels"], labels);
    let worker = pool.json(&miner_path(ALICE, "workers/garage")).await?;
    assert_eq!(worker["label"], "Cellar, left");
    let nobody = miner_path(ALICE, "workers/nobody/label");
    let rejected = send(&pool, Method::PUT, &nobody, Some(&session), Some(&body)).await?;
    assert_eq!(status_and_code(rejected).await?, (409, "refused".into()));

    let tokens = miner_path(ALICE, "tokens");
    let request_body = json!({ "label": "rigs", "worker": "garage" });
    let created = send(&pool, Method::POST, &tokens, Some(&session), Some(&request_body)).await?;
    assert_eq!(created.status(), 201);
    let created: Value = created.json().await?;
    let (token, id) = (created["token"].as_str(), created["id"].as_str());
    let (token, id) = (token.context("a token")?, id.context("an id")?);
    assert!(token.starts_with("rpt_"), "{token}");
    let settings = miner_path(ALICE, "settings");
    let read = send(&pool, Method::GET, &settings, Some(&session), None).await?;
    assert_eq!(read.headers()["cache-control"], "no-store");
    assert!(read.headers().get("etag").is_none());
    let read: Value = read.json().await?;
    assert_eq!(read["tokens"][0]["id"], id);
    assert_eq!(read["tokens"][0]["ending"], token[token.len() - 4..]);
    assert!(!read.to_string().contains(token), "told once");
    let one = miner_path(ALICE, &format!("tokens/{id}"));
    for (status, case) in [(204, "revoked"), (409, "revoked before")] {
        let response = send(&pool, Method::DELETE, &one, Some(&session), None).await?;
        assert_eq!(response.status(), status, "{case}");
    }
    Ok(())
}

#[tokio::test]
async fn session_requires_valid_signature() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = challenge_text(&pool, ALICE).await?;
    let wrong = "00".repeat(64);
    let rejected = status_and_code(open(&pool, ALICE, &text, &wrong).await?).await?;
    assert_eq!(rejected, (401, "signature_wrong".into()));
    let other_address = status_and_code(open(&pool, BOB, &text, &sign(&text)).await?).await?;
    assert_eq!(other_address, (400, "challenge_refused".into()));
    let other_pool = text.replace("Raftpool c1", "Raftpool c2");
    let other_pool =
        status_and_code(open(&pool, ALICE, &other_pool, &sign(&other_pool)).await?).await?;
    assert_eq!(other_pool, (400, "challenge_refused".into()));
    for malformed in ["zz", &"0".repeat(126)] {
        let rejected = status_and_code(open(&pool, ALICE, &text, malformed).await?).await?;
        assert_eq!(rejected, (400, "bad_body".into()), "{malformed}");
    }
    for no_signature in ["", " ", &"0".repeat(513)] {
        let rejected = status_and_code(open(&pool, ALICE, &text, no_signature).await?).await?;
        assert_eq!(rejected, (400, "bad_body".into()), "{no_signature}");
    }
    let first = open(&pool, ALICE, &text, &sign(&text)).await?;
    assert_eq!(first.status(), 201);
    let again = status_and_code(open(&pool, ALICE, &text, &sign(&text)).await?).await?;
    assert_eq!(again, (409, "refused".into()), "a text opens one session");
    let unknown =
        send(&pool, Method::POST, &miner_path("xet:zoe", "challenge"), None, None).await?;
    assert_eq!(status_and_code(unknown).await?, (404, "not_found".into()));
    Ok(())
}

#[tokio::test]
async fn session_covers_one_address_and_ends_when_closed() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let required = (401, "session_required".to_owned());
    let settings = |address: &str| miner_path(address, "settings");
    let bob_response = send(&pool, Method::GET, &settings(BOB), Some(&session), None).await?;
    assert_eq!(status_and_code(bob_response).await?, required);
    let (longer, guess) = (format!("{session}x"), format!("rps_{}", "A".repeat(43)));
    for wrong in [None, Some("x"), Some(longer.as_str()), Some(guess.as_str())] {
        let response = send(&pool, Method::GET, &settings(ALICE), wrong, None).await?;
        assert_eq!(response.headers()["www-authenticate"], "Bearer");
        assert_eq!(status_and_code(response).await?, required);
        let body = json!({ "is_hidden": true });
        let response = send(&pool, Method::PATCH, &settings(ALICE), wrong, Some(&body)).await?;
        assert_eq!(status_and_code(response).await?, required);
    }
    let path = miner_path(ALICE, "session");
    let closed = send(&pool, Method::DELETE, &path, Some(&session), None).await?;
    assert_eq!(closed.status(), 204);
    let after = change(&pool, &session, json!({ "is_hidden": true })).await?;
    assert_eq!(status_and_code(after).await?, required);
    let blocks = pool.json("/api/v1/blocks").await?;
    assert_eq!(blocks["items"][0]["is_finder_hidden"], false);
    Ok(())
}

#[tokio::test]
async fn hidden_miner_appears_in_no_list() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    change(&pool, &session, json!({ "is_hidden": true })).await?.error_for_status()?;
    let blocks = pool.json("/api/v1/blocks").await?;
    assert_eq!(blocks["items"][0]["miner"], Value::Null);
    assert_eq!(blocks["items"][0]["worker"], Value::Null);
    assert_eq!(blocks["items"][0]["is_finder_hidden"], true);
    for list in ["miners", "miners?limit=1", "miners/top?by=window", "blocks"] {
        let text = pool.get(&format!("/api/v1/{list}")).await?.text().await?;
        assert!(!text.contains(ALICE), "{list}: {text}");
        assert!(list == "blocks" || text.contains(BOB), "{list}: {text}");
    }
    let own = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
    assert_eq!(own["address"], ALICE, "who knows the address sees its page");
    Ok(())
}

#[tokio::test]
async fn invalid_bodies_are_rejected_and_change_nothing() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let before = pool.cluster.proposal_count();
    let bodies = [
        json!({ "unknown": 1 }),
        // The session determines the author, and the address determines where payouts go.
        json!({ "is_hidden": true, "author": "otto" }),
        json!({ "is_hidden": true, "payout_address": BOB }),
        json!({ "payout_threshold_atomic": "0" }),
        json!({ "payout_threshold_atomic": 60_000 }),
        json!({ "payout_threshold_atomic": "-1" }),
        json!({ "payout_threshold_atomic": "99999999999999999999999" }),
        json!({ "scheme": "nonsense" }),
        json!({ "scheme": 7 }),
        json!({ "is_hidden": "yes" }),
        json!([]),
        json!({}),
        json!("x"),
        json!({ "scheme": "x".repeat(5_000) }),
    ];
    for body in bodies {
        let response = change(&pool, &session, body.clone()).await?;
        let (status, code) = status_and_code(response).await?;
        assert_eq!((status, code.as_str()), (400, "bad_body"), "{body}");
    }
    assert_eq!(pool.cluster.proposal_count(), before, "nothing was proposed");
    let low = change(&pool, &session, json!({ "payout_threshold_atomic": "49999" })).await?;
    assert_eq!(status_and_code(low).await?, (409, "refused".into()));
    Ok(())
}

#[tokio::test]
async fn only_the_owner_retires_a_worker_which_returns_with_its_next_share() -> anyhow::Result<()> {
    let pool = TestPool::with_accounts().await?;
    let retire = async |worker: &str, session: Option<&str>| {
        let path = miner_path(BOB, &format!("workers/{worker}/retired"));
        anyhow::Ok(send(&pool, Method::PUT, &path, session, None).await?.status())
    };
    let own = create_session(&pool, BOB).await?;
    let foreign = create_session(&pool, ALICE).await?;
    assert_eq!(retire("rig", None).await?, 401);
    assert_eq!(retire("rig", Some(&foreign)).await?, 401);
    assert_eq!(retire("nobody", Some(&own)).await?, 409);
    for _ in 0..2 {
        assert_eq!(retire("rig", Some(&own)).await?, 204);
    }
    let miner = format!("/api/v1/miners/{BOB}");
    for count in [0, 1] {
        let workers = &pool.json(&miner).await?["workers"];
        assert_eq!(workers["count"], count);
        assert_eq!(workers["rejects"], json!({"stale": 3}));
        let list = pool.json(&miner_path(BOB, "workers")).await?;
        assert_eq!(list["items"].as_array().map(Vec::len), Some(count));
        assert_eq!(pool.json(&miner_path(BOB, "workers/rig")).await?["shares"], 1 + count);
        pool.credit(BOB, "rig", 1)?;
    }
    Ok(())
}

#[tokio::test]
async fn wrong_method_returns_allow_header_and_preflight_succeeds() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for (rest, method, allowed) in [
        ("session", Method::GET, "POST, DELETE"),
        ("settings", Method::POST, "GET, HEAD, PATCH"),
        ("tokens", Method::PUT, "POST"),
        ("workers/garage/label", Method::DELETE, "PUT"),
        ("workers", Method::POST, "GET, HEAD"),
    ] {
        let path = miner_path(ALICE, rest);
        let response = send(&pool, method, &path, None, None).await?;
        let allow = response.headers()["allow"].to_str()?.to_owned();
        assert_eq!((response.status().as_u16(), allow.as_str()), (405, allowed), "{rest}");
        let preflight = pool
            .http
            .request(Method::OPTIONS, pool.url(&path))
            .header("origin", "https://other.example")
            .header("access-control-request-method", "PATCH")
            .send()
            .await?;
        assert_eq!(preflight.status(), 204);
        assert_eq!(preflight.headers()["access-control-allow-methods"], allowed);
        let headers = preflight.headers()["access-control-allow-headers"].to_str()?;
        assert!(headers.contains("authorization"), "{headers}");
    }
    Ok(())
}
