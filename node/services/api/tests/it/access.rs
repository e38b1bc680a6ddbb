//! Access control under stolen sessions, replayed challenges, network partitions and request
//! floods.

use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CreateToken, FinalizeVersion};
use raftpool_ledger::compose;
use raftpool_ledger::testing::set_paused;
use raftpool_testkit::ClusterHooks;
use reqwest::Method;
use serde_json::{Value, json};

use crate::doubles::{FaultyCluster, ReadMode};
use crate::owners::{
    challenge_text, change, create_session, miner_path, open, send, sign, status_and_code,
};
use crate::support::{ALICE, NOW_MS, TestPool};

fn finalize(pool: &TestPool) -> anyhow::Result<()> {
    pool.propose(Body::FinalizeVersion(FinalizeVersion {
        version: 3,
        reason: "all are new".into(),
        term: 1,
    }))?;
    Ok(())
}

/// Advances the ledger time without advancing the node's clock.
fn advance_ledger_time(pool: &TestPool, since_ms: u64) -> anyhow::Result<()> {
    let command = compose("test", NOW_MS + since_ms, set_paused(false, "time goes by"));
    pool.cluster.propose_now(command)?;
    Ok(())
}

#[tokio::test]
async fn partitioned_node_does_not_serve_owner_settings() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let path = miner_path(ALICE, "settings");
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(read.status(), 200);
    // The session may have been closed on another node without this one knowing.
    pool.cluster.fail_linearize("no majority answers");
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(status_and_code(read).await?, (503, "not_confirmed".into()));
    pool.cluster.heal();
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(read.status(), 200);
    Ok(())
}

#[tokio::test]
async fn commands_that_would_be_rejected_are_not_proposed() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = challenge_text(&pool, ALICE).await?;
    let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
    let opened: Value = opened.error_for_status()?.json().await?;
    let session = opened["session"].as_str().context("a session")?;
    let before = pool.cluster.proposal_count();
    let rejected = (409, "refused".to_owned());
    for _ in 0..10 {
        let again = open(&pool, ALICE, &text, &sign(&text)).await?;
        assert_eq!(status_and_code(again).await?, rejected, "a replayed text");
        let low = json!({ "payout_threshold_atomic": "49999" });
        let low = change(&pool, session, low).await?;
        assert_eq!(status_and_code(low).await?, rejected, "below the pool's threshold");
    }
    assert_eq!(pool.cluster.proposal_count(), before);
    Ok(())
}

#[tokio::test]
async fn challenge_expires_by_later_of_clock_and_ledger_time() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = challenge_text(&pool, ALICE).await?;
    open(&pool, ALICE, &text, &sign(&text)).await?.error_for_status()?;
    // The session has expired and its challenge is forgotten, but this node's clock has not moved.
    advance_ledger_time(&pool, 31 * MINUTE_MS)?;
    let again = open(&pool, ALICE, &text, &sign(&text)).await?;
    assert_eq!(status_and_code(again).await?, (400, "challenge_refused".into()));
    // A new challenge is valid regardless of the node's clock.
    create_session(&pool, ALICE).await.map(drop)
}

#[tokio::test]
async fn challenge_is_bound_to_site_purpose_and_cluster() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = challenge_text(&pool, ALICE).await?;
    for part in ["one.pool.example", "change the settings of", ALICE, "c1"] {
        ensure!(text.contains(part), "{part} is not in: {text}");
    }
    let rejected = (400, "challenge_refused".to_owned());
    let elsewhere = text.replace("one.pool.example", "evil.example");
    let other_cluster = text.replace("Raftpool c1", "Raftpool c2");
    let (_, time_and_nonce) = text.split_once(", time ").context("a time")?;
    let no_site =
        format!("Raftpool sign-in for {ALICE} at the pool of xet:pool, time {time_and_nonce}");
    for text in [elsewhere, other_cluster, no_site] {
        let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
        assert_eq!(status_and_code(opened).await?, rejected, "{text}");
    }
    let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
    assert_eq!(opened.status(), 201);
    Ok(())
}

#[tokio::test]
async fn sign_out_frees_a_slot_and_all_sessions_can_be_revoked() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    finalize(&pool)?;
    let one = miner_path(ALICE, "session");
    for _ in 0..9 {
        let session = create_session(&pool, ALICE).await?;
        let closed = send(&pool, Method::DELETE, &one, Some(&session), None).await?;
        assert_eq!(closed.status(), 204);
    }
    let stolen = create_session(&pool, ALICE).await?;
    let own = create_session(&pool, ALICE).await?;
    let all = miner_path(ALICE, "sessions");
    let ended = send(&pool, Method::DELETE, &all, Some(&own), None).await?;
    assert_eq!(ended.status(), 204);
    let expired = (401, "session_required".to_owned());
    for session in [stolen, own] {
        let after = change(&pool, &session, json!({ "is_hidden": true })).await?;
        assert_eq!(status_and_code(after).await?, expired);
    }
    Ok(())
}

#[tokio::test]
async fn signer_can_end_other_sessions_even_with_mixed_versions() -> anyhow::Result<()> {
    for is_finalized in [false, true] {
        let pool = TestPool::filled().await?;
        if is_finalized {
            finalize(&pool)?;
        }
        let mut stolen = Vec::new();
        for _ in 0..7 {
            stolen.push(create_session(&pool, ALICE).await?);
        }
        let text = challenge_text(&pool, ALICE).await?;
        let body = json!({ "text": text, "signature": sign(&text), "end_others": true });
        let path = miner_path(ALICE, "session");
        let opened = send(&pool, Method::POST, &path, None, Some(&body)).await?;
        let opened: Value = opened.error_for_status()?.json().await?;
        let own = opened["session"].as_str().context("a session")?;
        for session in &stolen {
            let after = change(&pool, session, json!({ "is_hidden": true })).await?;
            assert_eq!(after.status(), 401);
        }
        let undone = change(&pool, own, json!({ "is_hidden": false })).await?;
        assert_eq!(undone.status(), 200);
    }
    Ok(())
}

#[tokio::test]
async fn control_characters_in_names_are_rejected_or_stripped() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = create_session(&pool, ALICE).await?;
    let tokens = miner_path(ALICE, "tokens");
    let before = pool.cluster.proposal_count();
    for body in [
        json!({ "label": "two\nlines" }),
        json!({ "label": "\u{1b}[2J" }),
        json!({ "worker": "a\u{202e}b" }),
        json!({ "worker": "no such name" }),
    ] {
        let created = send(&pool, Method::POST, &tokens, Some(&session), Some(&body)).await?;
        assert_eq!(status_and_code(created).await?, (400, "bad_body".into()), "{body}");
    }
    assert_eq!(pool.cluster.proposal_count(), before);
    // The variation selector that a keyboard adds to an emoji is not a user error.
    let body = json!({ "label": " garage \u{2764}\u{fe0f}" });
    let created = send(&pool, Method::POST, &tokens, Some(&session), Some(&body)).await?;
    assert_eq!(created.status(), 201);
    pool.propose(Body::CreateToken(CreateToken {
        miner: ALICE.into(),
        token_hash: vec![255; 32],
        label: "old\n\u{202e}one".into(),
        ..CreateToken::default()
    }))?;
    let settings = miner_path(ALICE, "settings");
    let read = send(&pool, Method::GET, &settings, Some(&session), None).await?;
    let read: Value = read.json().await?;
    let labels: Vec<_> = read["tokens"]
        .as_array()
        .context("tokens")?
        .iter()
        .map(|token| token["label"].clone())
        .collect();
    ensure!(labels.contains(&json!("garage \u{2764}")), "{labels:?}");
    ensure!(labels.contains(&json!("old one")), "{labels:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_downloads_do_not_block_summary_or_sign_in() -> anyhow::Result<()> {
    let mut slow = None;
    let pool = TestPool::over(
        |_| {},
        |inner| {
            let cluster = FaultyCluster::over(inner);
            slow = Some(cluster.clone());
            cluster.handle()
        },
    );
    let (pool, slow) = (Arc::new(pool.await?), slow.context("it was wrapped")?);
    pool.set_up()?;
    pool.credit(ALICE, "garage", 300)?;

    slow.set_for_new_reads(ReadMode::Hang);
    let mut downloads = tokio::task::JoinSet::new();
    for _ in 0..16 {
        let pool = Arc::clone(&pool);
        let path = miner_path(ALICE, "rewards.csv");
        downloads.spawn(async move { pool.get(&path).await.map(|response| response.status()) });
    }
    // Wait until each download is either reading or rejected as busy.
    let (mut rejected, hanging) = (0, slow.hanging());
    while *hanging.borrow() + rejected < 16 {
        let response =
            tokio::time::timeout(std::time::Duration::from_millis(20), downloads.join_next());
        if let Ok(Some(response)) = response.await {
            assert_eq!(response??, 503);
            rejected += 1;
        }
    }
    slow.set_for_new_reads(ReadMode::Work);
    let seen = pool.get("/api/v1/pool").await?.status();
    let session = create_session(&pool, ALICE).await;
    slow.set(ReadMode::Work);
    assert_eq!(seen, 200, "the pool");
    session.context("signing in").map(drop)
}

#[tokio::test]
async fn clients_behind_trusted_proxy_have_separate_rate_limits() -> anyhow::Result<()> {
    for (is_trusted, seen) in [(true, [200, 429, 200]), (false, [200, 200, 200])] {
        let pool = TestPool::with(|config| {
            config.requests_per_minute_per_ip_max = 2;
            if is_trusted {
                config.proxied_from = vec!["127.0.0.0/8".parse().expect("a network")];
            }
        });
        let pool = pool.await?;
        pool.set_up()?;
        let mut statuses = Vec::new();
        for client_ip in ["192.0.2.1", "192.0.2.1", "192.0.2.2"] {
            let headers = [("x-forwarded-for", client_ip)];
            let response = pool.get_with("/api/v1/pool", &headers).await?;
            statuses.push(response.status().as_u16());
        }
        assert_eq!(statuses, seen, "named: {is_trusted}");
    }
    Ok(())
}
