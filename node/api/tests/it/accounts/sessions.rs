//! Login, failed attempts and session expiry.

use std::time::{Duration, Instant};

use super::*;

#[tokio::test]
async fn a_session_outlives_its_node_and_ends_with_logging_out() -> Result<()> {
    let (pool, browser) = begin().await?;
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
async fn sessions_are_listed_and_ended_by_their_account_alone() -> Result<()> {
    let (pool, browser) = begin().await?;
    let agent =
        "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 Chrome/140.0 Mobile Safari/537.36";
    let (phone, laptop) = (pool.browser().with("user-agent", agent), pool.browser());
    phone.log_in(NAME, PASSWORD).await?.expect(201)?;
    laptop.log_in(NAME, PASSWORD).await?.expect(201)?;
    let sessions = security(&browser).await?["sessions"].take();
    assert_eq!([0, 1, 2].map(|place| sessions[place]["is_current"] == true), [true, false, false]);
    assert_eq!(sessions[1]["client"], "Chrome on Android, 127.0.0.1");
    let of_phone = path(&format!("sessions/{}", sessions[1]["id"].as_str().context("an id")?));
    pool.register("shed").await?.delete(&of_phone).await?.expect(404)?;
    browser.delete(&of_phone).await?.expect(204)?;
    phone.get(ACCOUNT).await?.expect(401)?;
    laptop.get(ACCOUNT).await?.expect(200)?;
    browser.delete(&path("sessions")).await?.expect(204)?;
    laptop.get(ACCOUNT).await?.expect(401)?;
    browser.get(ACCOUNT).await?.expect(200).map(drop)
}

#[tokio::test]
async fn a_session_ends_after_a_week_unused_and_after_four_in_use() -> Result<()> {
    let (pool, used) = begin().await?;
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
async fn a_session_that_ended_between_click_and_log_changes_nothing() -> Result<()> {
    let (pool, browser) = begin().await?;
    let owner = pool.browser();
    owner.log_in(NAME, PASSWORD).await?.expect(201)?;
    let click = async |browser: Browser| browser.delete(ACCOUNT).await;
    let ending = async { owner.delete(&path("sessions")).await?.expect(204) };
    assert_eq!(overtaken(&pool, &browser, click, ending).await?.code(), "login_required");
    owner.get(ACCOUNT).await?.expect(200).map(drop)
}

#[tokio::test]
async fn a_changed_password_ends_the_other_sessions_everywhere_and_a_log_in_on_its_way()
-> Result<()> {
    let (pool, browser) = begin().await?;
    let other = other_node(&pool).await?;
    let elsewhere = other.browser();
    elsewhere.log_in(NAME, PASSWORD).await?.expect(201)?;
    let late = async |browser: Browser| browser.log_in(NAME, PASSWORD).await;
    let body = json!({"password": NEW_PASSWORD});
    let change = async { browser.put(&path("password"), body).await?.expect(204) };
    assert_eq!(overtaken(&pool, &pool.browser(), late, change).await?.code(), "login_wrong");
    assert_eq!(elsewhere.get(ACCOUNT).await?.code(), "login_required");
    browser.get(ACCOUNT).await?.expect(200)?;
    elsewhere.log_in(NAME, PASSWORD).await?.expect(401)?;
    elsewhere.log_in(NAME, NEW_PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn an_unknown_name_gets_the_words_the_hash_and_the_wait_of_a_wrong_password() -> Result<()> {
    let (first, _) = begin().await?;
    let pool = other_node(&first).await?;
    let proposed = pool.cluster.proposal_count();
    let mut answers = Vec::new();
    for name in [NAME, "nobody", "no name at all"] {
        let began = Instant::now();
        let mut reply = pool.browser().log_in(name, NEW_PASSWORD).await?;
        // Only a lower bound is checked, so load cannot make this flaky.
        assert!(began.elapsed() >= Duration::from_millis(400), "{name}");
        reply.headers.remove("date");
        answers.push((reply.expect(401)?, reply.headers));
    }
    assert!(answers.iter().all(|answer| *answer == answers[0]), "{answers:?}");
    assert_eq!(pool.cluster.proposal_count(), proposed + 1);
    let metrics = pool.get("/metrics").await?.text().await?;
    assert!(metrics.contains("raftpool_password_hashes_total 3\n"));
    assert!(metrics.contains("raftpool_account_logins_total{result=\"wrong\"} 3\n"));
    Ok(())
}

#[tokio::test]
async fn wrong_passwords_lock_it_on_every_node_without_telling_the_right_one() -> Result<()> {
    let (pool, browser) = begin().await?;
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
