//! Password reset.

use std::time::{Duration, Instant};

use raftpool_base::time::{DAY_MS, MINUTE_MS};

use super::*;
use crate::notifications::add_confirmed;
use crate::support::{ALICE, BOB};

const MAILBOX: &str = "farm@example.org";

async fn by_wallet(pool: &TestPool, name: &str, address: &str) -> Result<Value> {
    let mut wallet = pool.browser().sign("reset", name, address).await?;
    wallet["name"] = name.into();
    wallet["address"] = address.into();
    Ok(json!({"password": NEW_PASSWORD, "wallet": wallet}))
}

/// Requests a reset email and builds a reset request from the link in the next message sent.
async fn by_mail(pool: &TestPool) -> Result<Value> {
    let before = pool.sender.sent().len();
    pool.browser().post(&path("reset-mail"), json!({"name": "Farm"})).await?.expect(202)?;
    let deadline = Instant::now() + Duration::from_secs(60);
    while pool.sender.sent().len() == before {
        anyhow::ensure!(Instant::now() < deadline, "no mail was sent");
        tokio::task::yield_now().await;
    }
    let (recipient, message) = pool.sender.sent().swap_remove(before);
    assert_eq!(recipient.to, MAILBOX);
    let link = message.link.context("a link")?;
    let token = link.strip_prefix("https://pool.example/account/reset#");
    Ok(json!({"password": NEW_PASSWORD, "token": token.context("the configured site")?}))
}

async fn reset(pool: &TestPool, body: &Value) -> Result<Reply> {
    pool.browser().post(&path("reset"), body.clone()).await
}

#[tokio::test]
async fn wallet_of_owned_address_resets_password_once() -> Result<()> {
    let (pool, browser) = setup().await?;
    browser.own(NAME, ALICE).await?;
    browser.follow(BOB).await?;
    let program = browser.token(false).await?;
    let followed = reset(&pool, &by_wallet(&pool, NAME, BOB).await?).await?;
    let unknown = reset(&pool, &by_wallet(&pool, "nobody", ALICE).await?).await?;
    assert_eq!(followed.expect(401)?, unknown.body);
    let body = by_wallet(&pool, NAME, ALICE).await?;
    let mut forged = body.clone();
    forged["wallet"]["signature"] = "00".repeat(64).into();
    assert_eq!(reset(&pool, &forged).await?.code(), "signature_wrong");

    let done = reset(&pool, &body).await?;
    assert!(done.status == 204 && !done.headers.contains_key("set-cookie"), "{done:?}");
    reset(&pool, &body).await?.expect(409)?;
    for ended in [&browser, &program] {
        ended.get(ACCOUNT).await?.expect(401)?;
    }
    browser.log_in(NAME, NEW_PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn reset_link_goes_to_verified_email_is_single_use_and_expires() -> Result<()> {
    let (pool, browser) = setup().await?;
    let unconfirmed = json!({"way": "mail", "to": "typo@example.org"});
    browser.post(&path("contacts"), unconfirmed).await?.expect(201)?;
    add_confirmed(&pool, &browser, "mail", MAILBOX).await?;
    pool.browser().post(&path("reset-mail"), json!({"name": "nobody"})).await?.expect(202)?;
    let old = by_mail(&pool).await?;
    pool.clock.advance(30 * MINUTE_MS);
    assert_eq!(reset(&pool, &old).await?.code(), "challenge_refused");

    let body = by_mail(&pool).await?;
    let token = body["token"].as_str().context("a token")?;
    let forged = format!("{:A<1$}", &token[..60], token.len());
    for token in [&forged, &token[..64], ""] {
        let body = json!({"password": NEW_PASSWORD, "token": token});
        assert_eq!(reset(&pool, &body).await?.code(), "challenge_refused", "{token}");
    }
    reset(&pool, &json!({"password": "short", "token": token})).await?.expect(400)?;
    reset(&other_node(&pool).await?, &body).await?.expect(204)?;
    assert_eq!(reset(&pool, &body).await?.code(), "challenge_refused");
    browser.log_in(NAME, NEW_PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn reset_link_expires_two_days_after_its_email_is_removed() -> Result<()> {
    let (pool, browser) = setup().await?;
    let contact = add_confirmed(&pool, &browser, "mail", MAILBOX).await?;
    browser.delete(&path(&format!("contacts/{contact}"))).await?.expect(204)?;
    pool.clock.advance(2 * DAY_MS - MINUTE_MS);
    let body = by_mail(&pool).await?;
    pool.clock.advance(MINUTE_MS);
    assert_ne!(reset(&pool, &body).await?.status, 204);
    browser.log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn password_reset_does_not_bypass_second_factor() -> Result<()> {
    let (pool, browser) = setup().await?;
    browser.own(NAME, ALICE).await?;
    add_confirmed(&pool, &browser, "mail", MAILBOX).await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    pool.clock.advance(2 * DAY_MS);
    for (mut body, code) in [
        (by_mail(&pool).await?, phone.code(&pool)),
        (by_wallet(&pool, NAME, ALICE).await?, phone.recovery_codes[0].clone()),
    ] {
        assert_eq!(reset(&pool, &body).await?.code(), "second_factor_required");
        body["code"] = "000000".into();
        assert_eq!(reset(&pool, &body).await?.code(), "login_wrong");
        body["code"] = code.into();
        reset(&pool, &body).await?.expect(204)?;
        assert_eq!(browser.log_in(NAME, NEW_PASSWORD).await?.code(), "second_factor_required");
    }
    Ok(())
}
