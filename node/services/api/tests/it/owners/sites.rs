//! Where an owner can sign in: only at one of the pool's own sites, and only over HTTPS.

use anyhow::{Context, Result};
use raftpool_api::ApiConfig;
use reqwest::Method;
use serde_json::{Value, json};

use super::{create_session, miner_path, sign};
use crate::browser::Browser;
use crate::support::{ALICE, TestPool, keys};

/// Starts another node behind a trusted proxy.
async fn behind_proxy(pool: &TestPool) -> Result<TestPool> {
    let proxies = vec!["127.0.0.1/32".parse()?];
    pool.add_node(keys(), |config: &mut ApiConfig| config.proxied_from = proxies, |it| it).await
}

fn page_at(pool: &TestPool, site: &str) -> Browser {
    let browser = pool.browser().with("x-forwarded-proto", "https");
    browser.with("host", site).with("origin", &format!("https://{site}"))
}

fn signed(text: &str) -> Value {
    json!({"text": text, "signature": sign(text)})
}

#[tokio::test]
async fn every_owner_endpoint_requires_https() -> Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let remote = pool.browser().with_bearer(&session).with("host", "one.pool.example");
    let document: Value = serde_json::from_str(raftpool_api::openapi_json())?;
    let mut checked = 0;
    for (template, operations) in document["paths"].as_object().context("paths")? {
        let operations = operations.as_object().context("operations")?.iter();
        for (method, _) in operations.filter(|(_, it)| it["tags"] == json!(["owners"])) {
            let path = template.replace("{address}", ALICE).replace("{worker}", "garage");
            let path = path.replace("{id}", "1111111111111111");
            let method: Method = method.to_uppercase().parse()?;
            let reply = remote.request(method.clone(), &path, Value::Null).await?;
            assert_eq!(reply.code(), "tls_required", "{method} {path}");
            checked += 1;
        }
    }
    assert!(checked > 10, "{checked}");
    Ok(())
}

#[tokio::test]
async fn challenge_of_one_node_opens_a_session_at_another_only_for_a_pool_site() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    let (first, second) = (behind_proxy(&pool).await?, behind_proxy(&pool).await?);
    let (challenge, session) = (miner_path(ALICE, "challenge"), miner_path(ALICE, "session"));
    for (site, named) in [
        ("pool.example", "pool.example"),
        ("one.pool.example", "one.pool.example"),
        ("prizes.example", "pool.example"),
    ] {
        let text = page_at(&first, site).post(&challenge, Value::Null).await?.text("text")?;
        assert!(text.starts_with(&format!("Sign in at {named} to ")), "{text}");
        let foreign = signed(&text.replace(named, "prizes.example"));
        let rejected = page_at(&second, "prizes.example").post(&session, foreign).await?;
        assert_eq!(rejected.code(), "challenge_refused");
        page_at(&second, site).post(&session, signed(&text)).await?.expect(201)?;
    }
    Ok(())
}

#[tokio::test]
async fn foreign_site_gets_no_address_password_reset_or_return_link() -> Result<()> {
    let pool = behind_proxy(&TestPool::with_accounts().await?).await?;
    crate::gateways::offer_gateways(&pool)?;
    let own = page_at(&pool, "pool.example");
    let account = json!({"name": "carol", "password": crate::browser::PASSWORD});
    own.post("/api/v1/account", account).await?.expect(201)?;
    let foreign = own.with("host", "prizes.example").with("origin", "https://prizes.example");
    let text_for = async |purpose| {
        let issued = foreign.sign(purpose, "carol", ALICE).await?;
        let text = issued["text"].as_str().context("a text")?;
        anyhow::Ok(text.replace("at pool.example", "at prizes.example"))
    };
    let address = format!("/api/v1/account/addresses/{ALICE}");
    let proof = signed(&text_for("own").await?);
    assert_eq!(
        foreign.put(&format!("{address}/ownership"), proof).await?.code(),
        "challenge_refused"
    );

    own.own("carol", ALICE).await?;
    let text = text_for("reset").await?;
    let wallet = json!({"name": "carol", "address": ALICE, "text": text, "signature": sign(&text)});
    let reset = json!({"wallet": wallet, "password": "another long pass phrase"});
    assert_eq!(foreign.post("/api/v1/account/reset", reset).await?.code(), "challenge_refused");

    let (onboarding, body) = (format!("{address}/stripe-onboarding"), json!({"country": "US"}));
    assert_eq!(foreign.post(&onboarding, body.clone()).await?.code(), "cross_site");
    let url = own.post(&onboarding, body).await?.text("url")?;
    assert!(url.ends_with("return=https://pool.example/account/payouts"), "{url}");
    Ok(())
}
