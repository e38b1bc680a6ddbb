//! Access control under stolen sessions, replayed challenges, network partitions and request
//! floods.

use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{FinalizeVersion, MakeToken, PausePayouts};
use raftpool_ledger::compose;
use reqwest::Method;
use serde_json::{Value, json};

use crate::doubles::{OddCluster, Reads};
use crate::owners::{change, code_of, open, path_of, send, session_of, sign, text_for};
use crate::support::{ALICE, NOW_MS, TestPool};

const MINUTE_MS: u64 = 60_000;

fn finalize(pool: &TestPool) -> anyhow::Result<()> {
    pool.propose(Body::FinalizeVersion(FinalizeVersion {
        version: 3,
        reason: "all are new".into(),
        term: 1,
    }))?;
    Ok(())
}

/// Advances the ledger time without advancing the node's clock.
fn let_pass(pool: &TestPool, since_ms: u64) -> anyhow::Result<()> {
    let pause = PausePayouts { reason: "time goes by".into(), ..PausePayouts::default() };
    let command = compose("test", NOW_MS + since_ms, Body::PausePayouts(pause));
    pool.cluster.propose_now(command)?;
    Ok(())
}

#[tokio::test]
async fn a_node_that_is_cut_off_shows_an_owners_settings_to_nobody() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = session_of(&pool, ALICE).await?;
    let path = path_of(ALICE, "settings");
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(read.status(), 200);
    // The session may have been closed on another node without this one knowing.
    pool.cluster.fail_linearize("no majority answers");
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(code_of(read).await?, (503, "not_confirmed".into()));
    pool.cluster.heal();
    let read = send(&pool, Method::GET, &path, Some(&session), None).await?;
    assert_eq!(read.status(), 200);
    Ok(())
}

#[tokio::test]
async fn only_what_can_succeed_becomes_an_entry_of_the_log() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = text_for(&pool, ALICE).await?;
    let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
    let opened: Value = opened.error_for_status()?.json().await?;
    let session = opened["session"].as_str().context("a session")?;
    let before = pool.cluster.proposal_count();
    let refused = (409, "refused".to_owned());
    for _ in 0..10 {
        let again = open(&pool, ALICE, &text, &sign(&text)).await?;
        assert_eq!(code_of(again).await?, refused, "a replayed text");
        let low = json!({ "payout_threshold_atomic": "49999" });
        let low = change(&pool, session, low).await?;
        assert_eq!(code_of(low).await?, refused, "below the pool's threshold");
    }
    assert_eq!(pool.cluster.proposal_count(), before);
    Ok(())
}

#[tokio::test]
async fn a_text_is_as_old_as_the_later_of_two_clocks_says() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let text = text_for(&pool, ALICE).await?;
    open(&pool, ALICE, &text, &sign(&text)).await?.error_for_status()?;
    // The session has expired and its challenge is forgotten, but this node's clock has not moved.
    let_pass(&pool, 31 * MINUTE_MS)?;
    let again = open(&pool, ALICE, &text, &sign(&text)).await?;
    assert_eq!(code_of(again).await?, (400, "challenge_refused".into()));
    // A new challenge is valid regardless of the node's clock.
    session_of(&pool, ALICE).await.map(drop)
}

#[tokio::test]
async fn a_signed_text_names_site_purpose_and_cluster_and_is_good_for_no_other()
-> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let old = text_for(&pool, ALICE).await?;
    ensure!(old.starts_with("Raftpool sign-in for"), "nodes of two releases: {old}");
    finalize(&pool)?;
    let text = text_for(&pool, ALICE).await?;
    for part in ["one.pool.example", "change the settings of", ALICE, "c1"] {
        ensure!(text.contains(part), "{part} is not in: {text}");
    }
    let refused = (400, "challenge_refused".to_owned());
    let elsewhere = text.replace("one.pool.example", "evil.example");
    let other_cluster = text.replace("Raftpool c1", "Raftpool c2");
    for text in [elsewhere, other_cluster, old] {
        let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
        assert_eq!(code_of(opened).await?, refused, "{text}");
    }
    let opened = open(&pool, ALICE, &text, &sign(&text)).await?;
    assert_eq!(opened.status(), 201);
    Ok(())
}

#[tokio::test]
async fn signing_out_properly_makes_room_and_one_request_ends_all_sessions() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    finalize(&pool)?;
    let one = path_of(ALICE, "session");
    for _ in 0..9 {
        let session = session_of(&pool, ALICE).await?;
        let closed = send(&pool, Method::DELETE, &one, Some(&session), None).await?;
        assert_eq!(closed.status(), 204);
    }
    let stolen = session_of(&pool, ALICE).await?;
    let own = session_of(&pool, ALICE).await?;
    let all = path_of(ALICE, "sessions");
    let ended = send(&pool, Method::DELETE, &all, Some(&own), None).await?;
    assert_eq!(ended.status(), 204);
    let over = (401, "session_required".to_owned());
    for session in [stolen, own] {
        let after = change(&pool, &session, json!({ "is_hidden": true })).await?;
        assert_eq!(code_of(after).await?, over);
    }
    Ok(())
}

#[tokio::test]
async fn whoever_signs_can_end_all_other_sessions_also_while_versions_are_mixed()
-> anyhow::Result<()> {
    for is_finalized in [false, true] {
        let pool = TestPool::filled().await?;
        if is_finalized {
            finalize(&pool)?;
        }
        let mut stolen = Vec::new();
        for _ in 0..7 {
            stolen.push(session_of(&pool, ALICE).await?);
        }
        let text = text_for(&pool, ALICE).await?;
        let body = json!({ "text": text, "signature": sign(&text), "end_others": true });
        let path = path_of(ALICE, "session");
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
async fn names_that_break_lines_or_turn_text_around_are_refused_and_old_ones_shown_without()
-> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let session = session_of(&pool, ALICE).await?;
    let tokens = path_of(ALICE, "tokens");
    let before = pool.cluster.proposal_count();
    for body in [
        json!({ "label": "two\nlines" }),
        json!({ "label": "\u{1b}[2J" }),
        json!({ "worker": "a\u{202e}b" }),
        json!({ "worker": "no such name" }),
    ] {
        let made = send(&pool, Method::POST, &tokens, Some(&session), Some(&body)).await?;
        assert_eq!(code_of(made).await?, (400, "bad_body".into()), "{body}");
    }
    assert_eq!(pool.cluster.proposal_count(), before);
    // The variation selector that a keyboard adds to an emoji is not a user error.
    let body = json!({ "label": " garage \u{2764}\u{fe0f}" });
    let made = send(&pool, Method::POST, &tokens, Some(&session), Some(&body)).await?;
    assert_eq!(made.status(), 201);
    pool.propose(Body::MakeToken(MakeToken {
        miner: ALICE.into(),
        token_hash: vec![255; 32],
        label: "old\n\u{202e}one".into(),
        ..MakeToken::default()
    }))?;
    let settings = path_of(ALICE, "settings");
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
async fn downloads_keep_neither_the_pool_nor_signing_in_from_anybody() -> anyhow::Result<()> {
    let mut slow = None;
    let pool = TestPool::over(
        |_| {},
        |inner| {
            let cluster = OddCluster::over(inner);
            slow = Some(cluster.clone());
            cluster
        },
    );
    let (pool, slow) = (Arc::new(pool.await?), slow.context("it was wrapped")?);
    pool.set_up()?;
    pool.credit(ALICE, "garage", 300)?;

    slow.begin(Reads::Hang);
    let mut downloads = tokio::task::JoinSet::new();
    for _ in 0..16 {
        let pool = Arc::clone(&pool);
        let path = path_of(ALICE, "rewards.csv");
        downloads.spawn(async move { pool.get(&path).await.map(|answer| answer.status()) });
    }
    // Wait until each download is either reading or rejected as busy.
    let (mut told, hanging) = (0, slow.hanging());
    while *hanging.borrow() + told < 16 {
        let answer =
            tokio::time::timeout(std::time::Duration::from_millis(20), downloads.join_next());
        if let Ok(Some(answer)) = answer.await {
            assert_eq!(answer??, 503);
            told += 1;
        }
    }
    slow.begin(Reads::Work);
    let seen = pool.get("/api/v1/pool").await?.status();
    let session = session_of(&pool, ALICE).await;
    slow.set(Reads::Work);
    assert_eq!(seen, 200, "the pool");
    session.context("signing in").map(drop)
}

#[tokio::test]
async fn behind_a_named_proxy_each_visitor_has_a_rate_of_his_own() -> anyhow::Result<()> {
    for (is_named, seen) in [(true, [200, 429, 200]), (false, [200, 429, 429])] {
        let pool = TestPool::with(|config| {
            config.requests_per_minute_per_ip_max = 2;
            if is_named {
                config.proxied_from = vec!["127.0.0.0/8".parse().expect("a network")];
            }
        });
        let pool = pool.await?;
        pool.set_up()?;
        let mut answers = Vec::new();
        for visitor in ["192.0.2.1", "192.0.2.1", "192.0.2.2"] {
            let headers = [("x-forwarded-for", visitor)];
            let answer = pool.get_with("/api/v1/pool", &headers).await?;
            answers.push(answer.status().as_u16());
        }
        assert_eq!(answers, seen, "named: {is_named}");
    }
    Ok(())
}
