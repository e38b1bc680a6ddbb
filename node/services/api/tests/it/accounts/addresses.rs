//! Tracking and owning addresses.

use super::*;
use crate::browser::signed;
use crate::support::{ALICE, BOB};

const SETTINGS: &str = "/api/v1/miners/xet:alice/settings";
const OWNERSHIP: &str = "/api/v1/account/addresses/xet:alice/ownership";

#[tokio::test]
async fn any_known_address_can_be_followed_and_shows_public_data() -> Result<()> {
    let (pool, browser) = setup().await?;
    for address in ["XET:ALICE", ALICE, BOB] {
        browser.follow(address).await?;
    }
    let unknown = browser.put(&path("addresses/xet:nobody"), Value::Null).await?.expect(404)?;
    assert_eq!(unknown["reason"], "unknown_miner");
    browser.delete(&path("addresses/xet:bob")).await?.expect(204)?;
    let mut public = pool.json("/api/v1/miners/xet:alice").await?;
    let fields = public.as_object_mut().context("a miner")?;
    fields.retain(|name, _| name != "index" && name != "ledger_time_ms");
    let listed = browser.get(&path("addresses")).await?.expect(200)?;
    assert_eq!(listed["items"], json!([{"address": ALICE, "is_owned": false, "miner": public}]));
    Ok(())
}

#[tokio::test]
async fn only_owning_account_session_has_owner_rights() -> Result<()> {
    let (pool, browser) = setup().await?;
    let change = json!({"payout_threshold_atomic": "70000"});
    browser.follow(ALICE).await?;
    assert_eq!(browser.get(SETTINGS).await?.code(), "session_required");
    browser.own(NAME, ALICE).await?;
    for other in [browser.link().await?, browser.token(false).await?] {
        other.get(SETTINGS).await?.expect(401)?;
    }
    let page = browser.with("sec-fetch-site", "same-site");
    page.patch(SETTINGS, change.clone()).await?.expect(401)?;
    let changed = browser.patch(SETTINGS, change.clone()).await?;
    assert_eq!(changed.expect(200)?["payout_threshold_atomic"], "70000");
    assert!(!changed.headers.contains_key("access-control-allow-credentials"));
    browser.post("/api/v1/miners/xet:alice/tokens", json!({})).await?.expect(201)?;
    browser.get("/api/v1/miners/xet:bob/settings").await?.expect(401)?;

    // The wallet can always reassign ownership, even away from a stolen account.
    pool.register("shed").await?.own("shed", ALICE).await?;
    browser.patch(SETTINGS, change).await?.expect(401).map(drop)
}

#[tokio::test]
async fn challenge_is_single_use_and_bound_to_account_and_purpose() -> Result<()> {
    let (_pool, browser) = setup().await?;
    let for_settings = browser.post("/api/v1/miners/xet:alice/challenge", Value::Null).await?;
    for other in [
        signed(&for_settings.text("text")?),
        browser.sign("reset", NAME, ALICE).await?,
        browser.sign("own", "farm2", ALICE).await?,
    ] {
        assert_eq!(browser.put(OWNERSHIP, other).await?.code(), "challenge_refused");
    }
    let valid = browser.sign("own", NAME, ALICE).await?;
    let session = browser.post("/api/v1/miners/xet:alice/session", valid.clone()).await?;
    assert_eq!(session.code(), "challenge_refused");
    let forged = json!({"text": valid["text"], "signature": "00".repeat(64)});
    assert_eq!(browser.put(OWNERSHIP, forged).await?.code(), "signature_wrong");
    browser.put(OWNERSHIP, valid.clone()).await?.expect(204)?;
    browser.put(OWNERSHIP, valid).await?.expect(409).map(drop)
}

#[tokio::test]
async fn challenge_names_accounts_site_when_requested_from_it() -> Result<()> {
    let (pool, _) = setup().await?;
    let node = pool.add_node(keys(), crate::support::trust_loopback, |cluster| cluster).await?;
    let page =
        node.browser().with("x-forwarded-proto", "https").with("origin", "https://pool.example");
    page.log_in(NAME, PASSWORD).await?.expect(201)?;
    let signed = page.sign("own", NAME, ALICE).await?;
    let text = signed["text"].as_str().context("a text")?;
    assert!(text.starts_with("Sign in at pool.example to "), "{text}");
    page.put(OWNERSHIP, signed).await?.expect(204).map(drop)
}

#[tokio::test]
async fn challenge_with_longest_name_and_site_fits_wallet_limit() -> Result<()> {
    let site = format!("{}.example", "s".repeat(56));
    let origin = format!("https://{site}");
    let name = |config: &mut raftpool_api::ApiConfig| {
        crate::support::trust_loopback(config);
        config.cors_origins = vec![origin.clone()];
    };
    let pool = TestPool::with_accounts().await?.add_node(keys(), name, |cluster| cluster).await?;
    for purpose in ["own", "reset"] {
        let browser = pool.browser().with("x-forwarded-proto", "https").with("origin", &origin);
        let signed = browser.sign(purpose, &"n".repeat(32), ALICE).await?;
        let text = signed["text"].as_str().context("a text")?;
        assert!(text.contains(&site) && text.len() <= 255, "{text}");
    }
    Ok(())
}

#[tokio::test]
async fn promoter_proves_a_few_unmined_addresses_and_further_proofs_store_nothing() -> Result<()> {
    let (pool, browser) = setup().await?;
    for number in 0..raftpool_ledger::users::UNMINED_PER_USER_MAX {
        browser.own(NAME, &format!("xet:blog{number}")).await?;
    }
    let index = async || anyhow::Ok(pool.json("/api/v1/pool").await?["index"].take());
    let (proof, before) = (browser.sign("own", NAME, "xet:more").await?, index().await?);
    browser.put(&path("addresses/xet:more/ownership"), proof).await?.expect(409)?;
    assert_eq!(index().await?, before);
    browser.post("/api/v1/miners/xet:more/challenge", Value::Null).await?.expect(404).map(drop)
}
