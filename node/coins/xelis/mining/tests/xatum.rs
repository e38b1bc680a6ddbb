//! Xatum: compatibility with its miners, and share validation.

use raftpool_stratum::Encryption;
use raftpool_testkit::{eventually, hide_stalls, with_timeout};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_mining::XATUM;
use raftpool_xelis_testkit::tls::Transport::{Plain, Tls};
use raftpool_xelis_testkit::xatum::*;
use raftpool_xelis_testkit::*;

use super::getwork::invalid_works;

/// The reference miner increments the job's nonce, changes nothing else, and keeps mining after a
/// share.
#[tokio::test]
async fn reference_miner_mines_over_tls() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_miner("x").await;
    let job = client.job.clone().unwrap();
    let template = template(100);
    assert_eq!((&*job.algorithm, job.difficulty), ("xel/2", 1));
    assert_eq!(job.work.work_hash, template.work_hash.0);
    assert!(job.work.timestamp_ms - template.header.timestamp_ms < 256, "a secret offset");
    assert_eq!(job.work.miner_key, template.header.miner_key);
    for nonce in 1..=5 {
        let (work, hash) = job.solve(1, true, nonce);
        assert_eq!(client.submit(&work, &hash).await, Ok(()));
    }
    assert_eq!(pool.ledger_worker(MINER, "x").unwrap().shares, 5);
    let session = &pool.server.sessions()[0];
    assert_eq!((&*session.agent, session.accepted), ("XelMiner ALPHA", 5));
    assert_eq!(pool.metric("arrivals_total", Some("tls")), 1.0);
}

/// tnn-miner reverses its hash and omits the message type for shares.
#[tokio::test]
async fn tnn_miner_mines() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_client(Tls).await;
    client
        .send(&format!(
            r#"shake~{{"addr":"{MINER}+256","work":"tnn","agent":"tnn-miner 0.5","algos":["xel/1","xel/v3"]}}"#
        ))
        .await;
    // The network difficulty caps the share difficulty, so it must be higher.
    let job = client.next_job().await;
    assert_eq!((&*job.algorithm, job.difficulty), ("xel/v3", 256));
    let (work, mut hash) = job.solve(256, true, 0);
    hash.reverse();
    let line = submission(&work, &hash);
    client.send(line.strip_prefix("submit~").unwrap()).await;
    assert_eq!(client.response().await, Ok(()));
    assert_eq!(pool.ledger_worker(MINER, "tnn").unwrap().shares, 1);
}

#[tokio::test]
async fn proxy_may_change_only_timestamp_and_extra_nonce_tail() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_miner("w").await;
    let other = pool.xatum_miner("w").await.job.unwrap().work;
    let work = client.job.clone().unwrap().work;
    let mut modified = work;
    modified.timestamp_ms += 1_000;
    modified.extra_nonce[28..].fill(0xff);
    assert_eq!(client.submit(&modified, &hash_of(&modified)).await, Ok(()));

    for (expected, work) in invalid_works(work, other) {
        let reason = client.submit(&work, &hash_of(&work)).await.unwrap_err();
        assert!(reason.contains(expected), "{reason}");
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn claimed_hash_is_never_trusted_to_accept_share() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_client(Tls).await;
    client.handshake(&format!("{MINER}+4"), "w").await;
    let job = client.next_job().await;
    let (low, low_hash) = job.solve(4, false, 0);
    let (good, good_hash) = job.solve(4, true, 0);
    let rejected =
        Err("low difficulty share: the job requires difficulty 4; check the algorithm and the \
            hardware"
            .to_owned());

    // The claimed hash misses the difficulty, so the share is not hashed.
    let mut low_in_both_byte_orders = low_hash;
    low_in_both_byte_orders[31] |= 0xc0;
    assert_eq!(client.submit(&low, &low_in_both_byte_orders).await, rejected);
    assert_eq!(pool.histogram("hash_seconds"), 0);
    // A claimed hash that meets the difficulty is not trusted.
    assert_eq!(client.submit(&low, &[0; 32]).await, rejected);
    assert_eq!(client.submit(&low, &good_hash).await, rejected);
    assert_eq!(client.submit(&good, &good_hash).await, Ok(()));
    let duplicate = Err("duplicate share".to_owned());
    assert_eq!(client.submit(&good, &good_hash).await, duplicate);
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
    assert_eq!(pool.metric("shares_total", Some("low_difficulty")), 3.0);
    // A malformed hash is treated as absent.
    let (again, _) = job.solve(4, true, good.nonce + 1);
    let line = submission(&again, &[0; 32]).replace(&"00".repeat(32), "none");
    client.send(&line).await;
    assert_eq!(client.response().await, Ok(()));
}

#[tokio::test]
async fn late_shares_are_stale_only_after_grace_period() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_miner("w").await;
    let old = client.job.clone().unwrap().work;
    for (height, should_accept) in [(103, true), (104, false), (125, false)] {
        let newest = template(height);
        pool.new_template(newest.clone());
        while client.job.as_ref().unwrap().work.work_hash != newest.work_hash.0 {
            client.next_job().await;
        }
        let share = MinerWork { nonce: height, ..old };
        match (client.submit(&share, &hash_of(&share)).await, should_accept) {
            (Ok(()), true) => {}
            (Err(reason), false) if height == 104 => assert!(reason.contains("4 blocks")),
            (Err(reason), false) => assert!(reason.contains("at least 25 blocks old"), "{reason}"),
            (response, _) => panic!("{height}: {response:?}"),
        }
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn block_is_submitted_with_miners_changes() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_miner("w").await;
    pool.new_template(template_of(101, 2));
    let mut job = client.next_job().await;
    job.work.timestamp_ms += 200;
    let (block, hash) = job.solve(2, true, 0);
    assert_eq!(client.submit(&block, &hash).await, Ok(()));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    let header = pool.daemon.blocks.lock()[0].clone();
    assert_eq!((header.miner_work(), header.height), (block, 101));
    assert_eq!(pool.totals().blocks, 1);
}

#[tokio::test]
async fn invalid_first_message_closes_connection() {
    let pool = Pool::one_port().await;
    let share = submission(&MinerWork::from_bytes(&[0; 112]), &[0; 32]);
    let wrong = MINER.replacen("sfv", "sfw", 1);
    for (line, expected) in [
        (&*share, "the handshake must be sent first"),
        ("ping~{}", "the handshake must be sent first"),
        ("shake~[]", "requires a JSON object"),
        ("shake~{\"work\":\"w\"}", "`addr`"),
        (&format!(r#"shake~{{"addr":"{wrong}"}}"#), "invalid address"),
        (
            &format!(r#"shake~{{"addr":"{MINER}","algos":["rx/0","xel/1"]}}"#),
            "this pool mines xel/v3",
        ),
        (&format!(r#"shake~{{"addr":"{MINER}","pass":"scheme=prop"}}"#), "unknown scheme"),
    ] {
        let mut client = pool.xatum_client(Tls).await;
        client.send(line).await;
        // Continue as if the handshake had succeeded.
        client.send(&share).await;
        client.assert_closed_with(expected).await;
    }
    assert_eq!(pool.server.sessions(), []);
    assert_eq!(pool.metric("shares_total", None), 0.0);
}

#[tokio::test]
async fn handshake_supports_stratum_user_and_password_options() {
    let pool = Pool::one_port().await;
    pool.new_template(template_of(101, 100_000));
    let mut client = pool.xatum_client(Tls).await;
    client.send(&format!(r#"shake~{{"addr":"{MINER}.rig1+9","pass":"scheme=solo"}}"#)).await;
    let job = client.next_job().await;
    assert_eq!((&*job.algorithm, job.difficulty), ("xel/2", 9));
    let (work, hash) = job.solve(9, true, 0);
    assert_eq!(client.submit(&work, &hash).await, Ok(()));
    let miner = pool.ledger_miner(MINER).unwrap();
    assert_eq!((miner.shares, miner.window_score), (1, 0), "solo");
    assert_eq!(&*pool.server.sessions()[0].worker, "rig1");
}

#[tokio::test]
async fn stratum_and_xatum_share_a_port_with_and_without_tls() {
    let pool = Pool::one_port().await;
    let mut stratum = pool.miner(OTHER_MINER, "x").await;
    let mut encrypted = pool.xatum_miner("tls").await;
    // As if behind a TLS-terminating proxy.
    let mut plain = pool.xatum_client(Plain).await;
    plain.send("").await;
    plain.handshake(MINER, "plain").await;
    plain.next_job().await;
    let job = stratum.job.clone().unwrap();
    assert!(is_accepted(&stratum.submit(&job.id, 1).await));
    for client in [&mut encrypted, &mut plain] {
        let (work, hash) = client.job.clone().unwrap().solve(1, true, 0);
        assert_eq!(client.submit(&work, &hash).await, Ok(()));
    }
    // A connection cannot switch protocols.
    stratum.send("ping~{}").await;
    assert_eq!(rejection(&stratum.line().await).0, 20);
}

#[tokio::test]
async fn xatum_only_port_has_short_hello_timeout() {
    hide_stalls();
    let pool = Pool::with_tls(Encryption::Both, |config| {
        config.listeners[0].protocol = XATUM;
        config.section.connections_max = 3;
        config.section.reserve_for_known_percent = 0;
    })
    .await;
    let mut miner = pool.xatum_miner("w").await;
    let mut stratum = pool.xatum_client(Tls).await;
    stratum.send(SUBSCRIBE).await;
    let (text, _) = stratum.last_print().await.unwrap();
    assert!(text.contains("share requires") || text.contains("handshake"), "{text}");
    // On other ports, the hello timeout would outlast the test's deadline.
    let mut unresponsive = pool.xatum_client(Tls).await;
    unresponsive.assert_closed_with("timed out").await;
    let (work, hash) = miner.job.clone().unwrap().solve(1, true, 0);
    assert_eq!(miner.submit(&work, &hash).await, Ok(()));

    let mut more = [pool.xatum_miner("a").await, pool.xatum_miner("b").await];
    for miner in &mut more {
        let (work, hash) = miner.job.clone().unwrap().solve(1, true, 0);
        assert_eq!(miner.submit(&work, &hash).await, Ok(()));
    }
    let mut one_more = pool.xatum_client(Plain).await;
    one_more.assert_closed_with("connection limit").await;
}

#[tokio::test]
async fn garbage_closes_only_offending_connection() {
    let pool = Pool::one_port().await;
    let mut honest = pool.xatum_miner("honest").await;
    let mut client = pool.xatum_miner("w").await;
    let deep = format!("submit~{}", "[".repeat(15_000));
    // Unknown message types do not count as malformed.
    for line in ["hashrate~{\"h\":1}", "", "pong~{}", "pong~", "print~7"] {
        client.send(line).await;
    }
    for line in [
        "hello",
        "~",
        "submit~{",
        &deep,
        "submit~{\"data\":7}",
        "shake~{\"addr\":\"x\"}",
        "[1]",
        "SUBMIT~{}",
    ] {
        client.send(line).await;
        let message = client.received().await;
        assert!(matches!(message, ServerMessage::Print(_, 2)), "{line:.20}: {message:?}");
    }
    assert_eq!(client.received().await, ServerMessage::Closed);

    let mut client = pool.xatum_miner("w").await;
    for data in ["", "zz", "?"] {
        client.send(&format!(r#"submit~{{"data":"{data}"}}"#)).await;
        assert!(client.response().await.unwrap_err().contains("112 bytes"));
    }
    client.send(&"a".repeat(20 * 1024)).await;
    let (text, level) = client.last_print().await.unwrap_or(("long".into(), 3));
    assert!(text.contains("long") && level == 3, "{text}");
    let mut client = pool.xatum_miner("w").await;
    client.send_bytes(b"submit~\xff\xfe\n").await;
    let (text, _) = client.last_print().await.unwrap();
    assert!(text.contains("not text"), "{text}");
    for reason in ["malformed", "oversized", "binary"] {
        pool.until_disconnects(reason, 1.0).await;
    }
    let (work, hash) = honest.job.clone().unwrap().solve(1, true, 0);
    assert_eq!(honest.submit(&work, &hash).await, Ok(()));
}

#[tokio::test]
async fn unresponsive_miner_is_pinged_and_closed() {
    hide_stalls();
    let pool = Pool::with_tls(Encryption::Both, |config| {
        config.limits.idle_timeout_ms = 400;
        config.limits.ping_interval_ms = 100;
    })
    .await;
    let mut alive = pool.xatum_miner("alive").await;
    let unresponsive = pool.xatum_miner("silent").await;
    let response = async {
        loop {
            match alive.received().await {
                ServerMessage::Ping => alive.send("pong~{}").await,
                ServerMessage::Job(_) => {}
                other => panic!("{other:?}"),
            }
        }
    };
    tokio::select! {
        () = response => {}
        () = pool.until_disconnects("idle", 1.0) => {}
    }
    drop(unresponsive);
    assert_eq!(pool.server.sessions()[0].worker, "alive");
    alive.send("ping~{}").await;
}

#[tokio::test]
async fn share_in_flight_gets_response_before_shutdown() {
    let pool = Pool::one_port().await;
    let mut client = pool.xatum_client(Tls).await;
    client.handshake(MINER, "w").await;
    let (work, hash) = client.next_job().await.solve(1, true, 0);
    pool.cluster.hold_proposal(client.send(&submission(&work, &hash))).await;
    let (cluster, shutdown) = (pool.cluster.clone(), tokio::spawn(pool.server.shutdown()));
    cluster.open();
    assert_eq!(client.response().await, Ok(()));
    client.assert_closed_with("this node is shutting down").await;
    with_timeout(shutdown).await.unwrap();
}

#[tokio::test]
async fn xatum_tls_port_rejects_plaintext_with_hint() {
    let pool = Pool::with_tls(Encryption::Tls, |config| {
        config.listeners[0].protocol = XATUM;
    })
    .await;
    let mut plain = pool.xatum_client(Plain).await;
    plain.handshake(MINER, "w").await;
    let last = plain.last_print().await;
    assert!(last.is_none_or(|(text, _)| text.contains("requires TLS")));
    let counted = pool.disconnects("plain_on_tls");
    assert_eq!(counted, 1.0);
}
