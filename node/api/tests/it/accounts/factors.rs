//! TOTP, recovery codes and step-up authentication.

use super::*;

#[tokio::test]
async fn password_alone_is_insufficient_with_totp() -> Result<()> {
    let (pool, browser) = setup().await?;
    let offer = browser.post(&path("totp"), Value::Null).await?;
    assert!(offer.text("uri")?.starts_with("otpauth://totp/Test%20pool:farm?secret="));
    let mistyped = json!({"secret": offer.text("secret")?, "code": "000000"});
    browser.put(&path("totp"), mistyped).await?.expect(400)?;
    assert_eq!(security(&browser).await?["has_totp"], false);

    let phone = Phone::set_up(&pool, &browser).await?;
    let code = phone.code(&pool);
    for (code, error_code) in [
        ("", "second_factor_required"),
        ("000000", "login_wrong"),
        (&format!("{} {}", &code[..3], &code[3..]), ""),
        (&code, "login_wrong"),
    ] {
        assert_eq!(log_in_with(pool.browser(), code).await?.code(), error_code, "{code}");
    }
    pool.clock.advance(totp::STEP_MS);
    let only_code = json!({"name": NAME, "password": "", "code": phone.code(&pool)});
    pool.browser().post(&path("session"), only_code).await?.expect(401)?;
    let stepped = browser.post(&path("step-up"), json!({"password": PASSWORD})).await?;
    assert_eq!(stepped.code(), "second_factor_required");
    browser.delete(&path("totp")).await?.expect(204)?;
    pool.browser().log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn code_used_on_two_nodes_at_once_opens_one_session() -> Result<()> {
    let (pool, browser) = setup().await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    for (code, sessions) in [(&phone.code(&pool), 2), (&phone.recovery_codes[0], 3)] {
        let there = async |browser| log_in_with(browser, code).await;
        let here = async { log_in_with(pool.browser(), code).await?.expect(201) };
        assert_eq!(race_with(&pool, &pool.browser(), there, here).await?.code(), "login_wrong");
        assert_eq!(security(&browser).await?["sessions"].as_array().map(Vec::len), Some(sessions));
    }
    Ok(())
}

#[tokio::test]
async fn wrong_codes_lock_totp_on_all_nodes_but_not_recovery_codes() -> Result<()> {
    let (pool, browser) = setup().await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    for _ in 0..7 {
        log_in_with(pool.browser(), "000000").await?;
    }
    let other = other_node(&pool).await?;
    let right = log_in_with(other.browser(), &phone.code(&pool)).await?;
    assert!(right.headers.contains_key("retry-after"), "{right:?}");
    assert_eq!(right.expect(429)?, log_in_with(other.browser(), "000000").await?.body);
    log_in_with(other.browser(), &phone.recovery_codes[0]).await?.expect(201).map(drop)
}

#[tokio::test]
async fn recovery_code_works_once_and_until_regenerated() -> Result<()> {
    let (pool, browser) = setup().await?;
    let codes = Phone::set_up(&pool, &browser).await?.recovery_codes;
    log_in_with(pool.browser(), &codes[3].to_uppercase()).await?.expect(201)?;
    log_in_with(pool.browser(), &codes[3]).await?.expect(401)?;
    let new_phone = Phone::set_up(&pool, &browser).await?;
    assert!(new_phone.recovery_codes.is_empty());
    assert_eq!(security(&browser).await?["recovery_codes_left"], 9);
    let new = browser.post(&path("recovery-codes"), Value::Null).await?.expect(201)?;
    log_in_with(pool.browser(), &codes[4]).await?.expect(401)?;
    let code = new["recovery_codes"][9].as_str().context("ten codes")?;
    log_in_with(pool.browser(), code).await?.expect(201).map(drop)
}
