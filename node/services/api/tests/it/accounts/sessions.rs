//! Login, failed attempts, session expiry, TOTP, recovery codes and step-up authentication.

use std::time::{Duration, Instant};

use raftpool_base::time::{DAY_MS, MINUTE_MS};

use super::*;

#[tokio::test]
async fn session_survives_node_shutdown_and_ends_on_logout() -> Result<()> {
    let (pool, browser) = setup().await?;
    let other = other_node(&pool).await?;
    pool.server.shutdown().await;
    let browser = browser.moved_to(other.server.local_addr());
    let copy = other.browser().with("cookie", &browser.cookie().context("a cookie")?);
    assert_eq!(copy.get(ACCOUNT).await?.expect(200)?["name"], NAME);
    assert_eq!(copy.get(&path("service")).await?.body["is_logged_in"], true);
    browser.delete(&path("session")).await?.expect(204)?;
    assert_eq!(browser.cookie(), None);
    assert_eq!(copy.get(ACCOUNT).await?.code(), "login_required");
    assert_eq!(copy.get(&path("service")).await?.body["is_logged_in"], false);
    Ok(())
}

#[tokio::test]
async fn only_own_account_lists_and_revokes_sessions() -> Result<()> {
    let (pool, browser) = setup().await?;
    let agent =
        "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 Chrome/140.0 Mobile Safari/537.36";
    let (phone, laptop) = (pool.browser().with("user-agent", agent), pool.browser());
    phone.log_in(NAME, PASSWORD).await?.expect(201)?;
    laptop.log_in(NAME, PASSWORD).await?.expect(201)?;
    let sessions = security(&browser).await?["sessions"].take();
    assert_eq!([0, 1, 2].map(|index| sessions[index]["is_current"] == true), [true, false, false]);
    assert_eq!(sessions[1]["client"], "Chrome on Android, 127.0.0.1");
    let phone_session = path(&format!("sessions/{}", sessions[1]["id"].as_str().context("an id")?));
    pool.register("shed").await?.delete(&phone_session).await?.expect(404)?;
    browser.delete(&phone_session).await?.expect(204)?;
    phone.get(ACCOUNT).await?.expect(401)?;
    laptop.get(ACCOUNT).await?.expect(200)?;
    browser.delete(&path("sessions")).await?.expect(204)?;
    laptop.get(ACCOUNT).await?.expect(401)?;
    browser.get(ACCOUNT).await?.expect(200).map(drop)
}

#[tokio::test]
async fn session_expires_after_one_idle_week_or_four_weeks_total() -> Result<()> {
    let (pool, used) = setup().await?;
    let unused = pool.browser();
    unused.log_in(NAME, PASSWORD).await?.expect(201)?;
    for days in [6, 12, 18, 24, 30] {
        pool.clock.advance(6 * DAY_MS);
        assert_eq!(used.get(ACCOUNT).await?.status == 200, days < 28, "{days}");
        let proposed = pool.cluster.proposal_count();
        used.get(ACCOUNT).await?;
        assert_eq!(pool.cluster.proposal_count(), proposed, "most reads write nothing");
        if days > 7 {
            unused.get(ACCOUNT).await?.expect(401)?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn session_revoked_before_commit_changes_nothing() -> Result<()> {
    let (pool, browser) = setup().await?;
    let owner = pool.browser();
    owner.log_in(NAME, PASSWORD).await?.expect(201)?;
    let click = async |browser: Browser| browser.delete(ACCOUNT).await;
    let ending = async { owner.delete(&path("sessions")).await?.expect(204) };
    assert_eq!(race_with(&pool, &browser, click, ending).await?.code(), "login_required");
    owner.get(ACCOUNT).await?.expect(200).map(drop)
}

#[tokio::test]
async fn password_change_ends_other_sessions_and_in_flight_logins() -> Result<()> {
    let (pool, browser) = setup().await?;
    let other = other_node(&pool).await?;
    let elsewhere = other.browser();
    elsewhere.log_in(NAME, PASSWORD).await?.expect(201)?;
    let late = async |browser: Browser| browser.log_in(NAME, PASSWORD).await;
    let body = json!({"password": NEW_PASSWORD});
    let change = async { browser.put(&path("password"), body).await?.expect(204) };
    assert_eq!(race_with(&pool, &pool.browser(), late, change).await?.code(), "login_wrong");
    assert_eq!(elsewhere.get(ACCOUNT).await?.code(), "login_required");
    browser.get(ACCOUNT).await?.expect(200)?;
    elsewhere.log_in(NAME, PASSWORD).await?.expect(401)?;
    elsewhere.log_in(NAME, NEW_PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn unknown_name_is_indistinguishable_from_wrong_password() -> Result<()> {
    let (first, _) = setup().await?;
    let pool = other_node(&first).await?;
    let proposed = pool.cluster.proposal_count();
    let mut responses = Vec::new();
    for name in [NAME, "nobody", "no name at all"] {
        let began = Instant::now();
        let mut reply = pool.browser().log_in(name, NEW_PASSWORD).await?;
        // Only a lower bound is checked, so load cannot make this flaky.
        assert!(began.elapsed() >= Duration::from_millis(400), "{name}");
        reply.headers.remove("date");
        responses.push((reply.expect(401)?, reply.headers));
    }
    assert!(responses.iter().all(|response| *response == responses[0]), "{responses:?}");
    assert_eq!(pool.cluster.proposal_count(), proposed + 1);
    let metrics = pool.get("/metrics").await?.text().await?;
    assert!(metrics.contains("raftpool_password_hashes_total 3\n"));
    assert!(metrics.contains("raftpool_account_logins_total{result=\"wrong\"} 3\n"));
    Ok(())
}

#[tokio::test]
async fn lockout_applies_on_all_nodes_and_hides_correct_password() -> Result<()> {
    let (pool, browser) = setup().await?;
    // A prompt for the second factor would reveal that the password was correct.
    let phone = Phone::set_up(&pool, &browser).await?;
    let guesser = pool.browser();
    let guesses = (0..7).map(|_| guesser.log_in(NAME, NEW_PASSWORD));
    let wrong = futures_util::future::try_join_all(guesses).await?;
    let proposed = pool.cluster.proposal_count();
    let other = other_node(&pool).await?;
    for password in [PASSWORD, NEW_PASSWORD] {
        assert_eq!(other.browser().log_in(NAME, password).await?.body, wrong[0].body);
    }
    assert_eq!(pool.cluster.proposal_count(), proposed);
    browser.get(ACCOUNT).await?.expect(200)?;
    pool.clock.advance(MINUTE_MS);
    log_in_with(other.browser(), &phone.code(&pool)).await?.expect(201).map(drop)
}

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
