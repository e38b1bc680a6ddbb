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

#[tokio::test]
async fn preview_needs_the_whole_proof_and_consumes_none_of_it() -> Result<()> {
    for is_by_mail in [false, true] {
        let (pool, browser) = setup().await?;
        let phone = Phone::set_up(&pool, &browser).await?;
        browser.own(NAME, ALICE).await?;
        add_confirmed(&pool, &browser, "mail", MAILBOX).await?;
        pool.clock.advance(2 * DAY_MS);
        let factors = json!({"password": PASSWORD, "code": phone.recovery_codes[0]});
        browser.post(&path("step-up"), factors).await?.expect(204)?;
        browser.own(NAME, BOB).await?;
        let preview = async |mut body: Value, code: &str| {
            body.as_object_mut().unwrap().remove("password");
            body["code"] = code.into();
            pool.browser().post(&path("reset/preview"), body).await
        };
        let mut body =
            if is_by_mail { by_mail(&pool).await? } else { by_wallet(&pool, NAME, ALICE).await? };
        assert_eq!(preview(body.clone(), "").await?.code(), "second_factor_required");
        preview(body.clone(), &phone.recovery_codes[0]).await?.expect(401)?;
        let code = phone.code(&pool);
        preview(by_wallet(&pool, NAME, BOB).await?, &code).await?.expect(409)?;
        let removed =
            json!([{"kind": "ownership", "address": BOB, "name": null, "set_at_ms": null}]);
        assert_eq!(preview(body.clone(), &code).await?.expect(200)?["removed"], removed);
        let securing = browser.post(&path("secure/preview"), json!({})).await?;
        assert_eq!(securing.expect(200)?["removed"], removed);

        body["code"] = code.into();
        reset(&pool, &body).await?.expect(204)?;
        assert_ne!(preview(body, &phone.recovery_codes[1]).await?.status, 200);
    }
    Ok(())
}

#[tokio::test]
async fn reset_needs_the_current_app_unless_the_user_did_not_set_it_up() -> Result<()> {
    for reverts in [false, true] {
        let (pool, browser) = setup().await?;
        let (old_at_ms, old) = (pool.clock.now_ms(), Phone::set_up(&pool, &browser).await?);
        browser.own(NAME, ALICE).await?;
        let (new_at_ms, new) = (pool.clock.now_ms(), Phone::set_up(&pool, &browser).await?);
        let (used, other) = if reverts { (&old, &new) } else { (&new, &old) };
        let mut body = by_wallet(&pool, NAME, ALICE).await?;
        body["reverts_factors"] = reverts.into();
        let factors = json!({
            "has_totp": true, "has_passkey": false, "has_recovery_code": true,
            "are_previous": reverts, "changed_at_ms": new_at_ms,
        });
        assert_eq!(reset(&pool, &body).await?.expect(401)?["factors"], factors);
        body["code"] = other.code(&pool).into();
        assert_eq!(reset(&pool, &body).await?.code(), "login_wrong");

        body["code"] = used.code(&pool).into();
        let mut proof = body.clone();
        proof.as_object_mut().context("a body")?.remove("password");
        let preview = pool.browser().post(&path("reset/preview"), proof).await?.expect(200)?;
        let app = |at_ms| json!({"kind": "app", "address": null, "name": null, "set_at_ms": at_ms});
        if reverts {
            assert_eq!(preview["removed"], json!([app(new_at_ms)]));
            assert_eq!(preview["restored"], json!([app(old_at_ms)]));
        } else {
            assert_eq!(preview["kept"][0], app(new_at_ms));
            assert_eq!([&preview["removed"], &preview["restored"]], [&json!([]); 2]);
        }
        reset(&pool, &body).await?.expect(204)?;
        pool.clock.advance(totp::STEP_MS);
        for (phone, status) in [(other, 401), (used, 201)] {
            let login = json!({"name": NAME, "password": NEW_PASSWORD, "code": phone.code(&pool)});
            pool.browser().post(&path("session"), login).await?.expect(status)?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn code_that_the_preview_accepted_lasts_as_long_as_that_reset() -> Result<()> {
    let (pool, browser) = setup().await?;
    Phone::set_up(&pool, &browser).await?;
    browser.own(NAME, ALICE).await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    let mut body = by_wallet(&pool, NAME, ALICE).await?;
    let proof = json!({"wallet": body["wallet"], "code": phone.code(&pool)});
    let preview = pool.browser().post(&path("reset/preview"), proof).await?.expect(200)?;
    body["receipt"] = preview["receipt"].clone();
    pool.clock.advance(5 * MINUTE_MS);

    let mut another = by_wallet(&pool, NAME, ALICE).await?;
    another["receipt"] = preview["receipt"].clone();
    let mut reverting = body.clone();
    reverting["reverts_factors"] = true.into();
    for misused in [another, reverting] {
        assert_eq!(reset(&pool, &misused).await?.code(), "second_factor_required");
    }
    reset(&pool, &body).await?.expect(204).map(drop)
}

#[tokio::test]
async fn only_the_former_app_or_a_former_recovery_code_ends_a_lost_phone() -> Result<()> {
    for has_phone in [false, true] {
        let (pool, browser) = setup().await?;
        let old = Phone::set_up(&pool, &browser).await?;
        browser.own(NAME, ALICE).await?;
        let new = Phone::set_up(&pool, &browser).await?;
        let codes = browser.post(&path("recovery-codes"), Value::Null).await?.expect(201)?;
        let security = browser.get(&path("security")).await?.expect(200)?;
        assert_eq!(security["pending"][0]["can_complete"], true, "{security}");

        let end = path("former-factors/end");
        for added in [json!(new.code(&pool)), codes["recovery_codes"][0].clone()] {
            assert_eq!(browser.post(&end, json!({"code": added})).await?.code(), "login_wrong");
        }
        let code = if has_phone { json!(old.code(&pool)) } else { json!(old.recovery_codes[0]) };
        browser.post(&end, json!({"code": code})).await?.expect(204)?;
        assert_eq!(browser.get(&path("security")).await?.expect(200)?["pending"], json!([]));

        pool.clock.advance(totp::STEP_MS);
        let mut body = by_wallet(&pool, NAME, ALICE).await?;
        body["reverts_factors"] = true.into();
        body["code"] = old.code(&pool).into();
        assert_eq!(reset(&pool, &body).await?.code(), "login_wrong");
    }
    Ok(())
}

#[tokio::test]
async fn reset_cannot_guess_the_code_of_a_replaced_app() -> Result<()> {
    let (pool, browser) = setup().await?;
    let old = Phone::set_up(&pool, &browser).await?;
    browser.own(NAME, ALICE).await?;
    let new = Phone::set_up(&pool, &browser).await?;
    let mut body = by_wallet(&pool, NAME, ALICE).await?;
    body["reverts_factors"] = true.into();
    let right = old.code(&pool);
    body["code"] = if right == "000000" { "000001" } else { "000000" }.into();
    for _ in 0..8 {
        assert_ne!(reset(&pool, &body).await?.status, 204);
    }
    body["code"] = right.into();
    assert_eq!(reset(&pool, &body).await?.code(), "too_many_requests");
    // The guesses do not delay the current app.
    let current = json!({"password": PASSWORD, "code": new.code(&pool)});
    browser.post(&path("step-up"), current).await?.expect(204)?;
    body["code"] = old.recovery_codes[0].clone().into();
    reset(&pool, &body).await?.expect(204).map(drop)
}

#[tokio::test]
async fn preview_names_the_channel_that_it_removes() -> Result<()> {
    let (pool, browser) = setup().await?;
    browser.own(NAME, ALICE).await?;
    pool.clock.advance(2 * DAY_MS);
    browser.post(&path("step-up"), json!({"password": PASSWORD})).await?.expect(204)?;
    add_confirmed(&pool, &browser, "mail", MAILBOX).await?;
    let preview = browser.post(&path("secure/preview"), json!({})).await?.expect(200)?;
    let removed = &preview["removed"][0];
    assert_eq!([&removed["kind"], &removed["name"]], ["channel", MAILBOX], "{preview}");
    Ok(())
}
