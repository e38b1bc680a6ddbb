//! Guarantee P13: a destination requires the wallet's signature and is visible to its owner and to
//! operators.

use raftpool_base::time::DAY_MS;

use super::*;
use crate::browser::PASSWORD;
use crate::socket::AdminSocket;
use crate::support::{BOB, NOW_MS};

const MINER: &str = "/api/v1/miners/xet:carol";

async fn challenge(browser: &Browser, kind: &str) -> Result<String> {
    let reply = browser.post(&format!("{MINER}/{kind}"), Value::Null).await?;
    reply.text("text")
}

async fn submit(browser: &Browser, body: Value) -> Result<Reply> {
    let path = format!("{MINER}/destination/signature");
    browser.put(&path, body).await
}

/// Returns a browser that is signed in with the wallet and has no account.
async fn wallet(pool: &TestPool) -> Result<Browser> {
    let browser = pool.browser();
    let proof = signed(&challenge(&browser, "challenge").await?);
    let opened = browser.post(&format!("{MINER}/session"), proof).await?;
    Ok(browser.with_bearer(&opened.text("session")?))
}

async fn state(browser: &Browser) -> Result<Value> {
    let methods = read(browser, &format!("{ACCOUNT}/payout-methods")).await?;
    Ok(pick(&methods["items"][0], &["awaits_signature", "obstacle"]))
}

#[tokio::test]
async fn only_signature_over_stored_destination_confirms_it() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    offer_gateways(&pool)?;
    let carol = owner(&pool, "carol", CAROL).await?;
    let path = format!("{MINER}/destination/challenge");
    carol.post(&path, Value::Null).await?.expect(404)?;
    carol.put(&payout_method_path(CAROL), paypal()).await?.expect(204)?;
    let text = challenge(&carol, "destination/challenge").await?;
    let expected = " to send your payouts to PayPal carol@example.org. ";
    assert!(text.contains(expected), "{text}");

    let swapped = json!({"provider": "paypal", "email": "eve@example.org"});
    carol.put(&payout_method_path(CAROL), swapped).await?.expect(204)?;
    let for_settings = signed(&challenge(&carol, "challenge").await?);
    let for_ownership = carol.sign("own", "carol", CAROL).await?;
    let session = wallet(&pool).await?;
    for body in [signed(&text), for_settings, for_ownership] {
        for browser in [&carol, &session] {
            assert_eq!(submit(browser, body.clone()).await?.code(), "challenge_refused");
        }
    }
    let unsigned = challenge(&carol, "destination/challenge").await?;
    let forged = json!({"text": unsigned, "signature": "00".repeat(64)});
    assert_eq!(submit(&session, forged).await?.code(), "signature_wrong");
    let as_login = carol.post(&format!("{MINER}/session"), signed(&text)).await;
    assert_eq!(as_login?.code(), "challenge_refused");

    pool.clock.advance(2 * DAY_MS);
    carol.log_in("carol", PASSWORD).await?.expect(201)?;
    assert_eq!(state(&carol).await?, json!([true, "unsigned"]));
    sign(&carol, MINER).await?;
    assert_eq!(state(&carol).await?, json!([false, null]));
    Ok(())
}

#[tokio::test]
async fn choosing_the_current_destination_again_changes_nothing() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    offer_gateways(&pool)?;
    let carol = owner(&pool, "carol", CAROL).await?;
    choose_paypal(&pool, &carol, CAROL).await?;
    let stored = || LedgerView::new(&pool.cluster.state()).destination(CAROL);
    let before = stored()?;
    let retyped = json!({"provider": "paypal", "email": " Carol@Example.org"});
    carol.put(&payout_method_path(CAROL), retyped).await?.expect(204)?;
    assert_eq!(stored()?, before);
    assert_eq!(state(&carol).await?, json!([false, null]));

    let other = json!({"provider": "paypal", "email": "caroline@example.org"});
    carol.put(&payout_method_path(CAROL), other).await?.expect(204)?;
    let methods = read(&carol, &format!("{ACCOUNT}/payout-methods")).await?;
    let wait = pick(&methods["items"][0], &["awaits_signature", "wallet_payouts_from_ms"]);
    assert_eq!(wait, json!([true, null]), "the wallet is paid at once");
    Ok(())
}

#[tokio::test]
async fn secured_account_needs_new_signature_to_resume_sales() -> Result<()> {
    const NEW: &str = "an entirely different passphrase";
    let pool = TestPool::with_accounts().await?;
    offer_gateways(&pool)?;
    let carol = owner(&pool, "carol", CAROL).await?;
    carol.put(&payout_method_path(CAROL), paypal()).await?.expect(204)?;
    pool.clock.advance(2 * DAY_MS);
    carol.log_in("carol", PASSWORD).await?.expect(201)?;
    let used = signed(&challenge(&carol, "destination/challenge").await?);
    submit(&carol, used.clone()).await?.expect(204)?;

    let (secure, body) = (format!("{ACCOUNT}/secure"), json!({"password": NEW}));
    carol.post(&secure, body).await?.expect(204)?;
    carol.log_in("carol", NEW).await?.expect(201)?;
    assert_eq!(submit(&carol, used).await?.code(), "refused");
    let methods = read(&carol, &format!("{ACCOUNT}/payout-methods")).await?;
    assert_eq!(methods["items"][0]["wallet_payouts_from_ms"], NOW_MS + 9 * DAY_MS);
    assert_eq!(state(&carol).await?, json!([true, "unsigned"]));
    sign(&wallet(&pool).await?, MINER).await?;
    assert_eq!(state(&carol).await?, json!([false, null]));
    Ok(())
}

#[tokio::test]
async fn wallet_and_operators_see_destination_and_wallet_can_remove_it() -> Result<()> {
    let fixture = crate::panel::fixture::PanelFixture::start().await?;
    let pool = &fixture.pool;
    offer_gateways(pool)?;
    let carol = owner(pool, "carol", CAROL).await?;
    carol.put(&payout_method_path(CAROL), paypal()).await?.expect(204)?;
    let shown = json!({
        "provider": "paypal",
        "account": EMAIL,
        "awaits_signature": true,
        "effective_at_ms": NOW_MS + 2 * DAY_MS,
    });
    let (wallet, settings) = (wallet(pool).await?, format!("{MINER}/settings"));
    assert_eq!(read(&wallet, &settings).await?["destination"], shown);
    let miner = fixture.read_as("support", &format!("/miners/{CAROL}")).await?;
    assert_eq!(miner["destination"], shown);
    let account = fixture.read_as("support", "/users/by-name/carol").await?;
    assert_eq!(account["addresses"][0]["destination"], shown);
    let keyless = AdminSocket::over(&pool.cluster).await?;
    let miner = keyless.get(&format!("/admin/v1/miners/{CAROL}")).await?;
    assert_eq!(miner["destination"]["awaits_signature"], true);

    let follower = owner(pool, "bob", BOB).await?;
    follower.follow(CAROL).await?;
    let path = format!("{MINER}/destination");
    let proof = signed(&challenge(&wallet, "destination/challenge").await?);
    for other in [pool.browser(), follower, carol.link().await?] {
        let request = format!("{path}/challenge");
        other.post(&request, Value::Null).await?.expect(401)?;
        submit(&other, proof.clone()).await?.expect(401)?;
        other.delete(&path).await?.expect(401)?;
    }
    assert!(!pool.json(MINER).await?.to_string().contains(EMAIL));

    wallet.delete(&path).await?.expect(204)?;
    assert_eq!(read(&wallet, &settings).await?["destination"], Value::Null);
    assert_eq!(state(&carol).await?, json!([false, "no_destination"]));
    Ok(())
}
