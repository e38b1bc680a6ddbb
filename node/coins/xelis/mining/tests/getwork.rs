//! Getwork: compatibility with the official miner and tnn-miner, and share validation.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;

use axum::Extension;
use axum::extract::ConnectInfo;
use axum::http::uri::Scheme;
use futures_util::SinkExt;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use raftpool_testkit::{eventually, hide_stalls, with_timeout};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_mining::getwork_router;
use raftpool_xelis_testkit::getwork::{
    GetworkClient, ServerMessage, assert_upgrade_rejected, serve,
};
use raftpool_xelis_testkit::*;
use serde_json::json;
use tokio_tungstenite::tungstenite::Message;

#[tokio::test]
async fn first_job_matches_daemon_format() {
    let pool = Pool::start().await;
    let client = pool.getwork_miner(&format!("{MINER}+7"), "rig1").await;
    let job = client.job.unwrap();
    let template = template(100);
    assert_eq!(
        (job.height, job.topoheight, job.difficulty),
        (100, 100, 7),
        "real heights, the share's difficulty"
    );
    assert_eq!(job.algorithm, template.algorithm);
    assert_eq!(job.work.work_hash, template.work_hash.0);
    assert!(job.work.timestamp_ms - template.header.timestamp_ms < 256, "a secret offset");
    assert_eq!(job.work.miner_key, template.header.miner_key);
    assert_eq!((job.work.nonce, &job.work.extra_nonce[28..]), (0, &[0; 4][..]));
    let session = &pool.server.sessions()[0];
    assert_eq!((&*session.address, &*session.worker), (MINER, "rig1"));
    assert_eq!((session.difficulty, &*session.agent), (7, "getwork"));
    assert_eq!(pool.metric("workers", None), 1.0);
    assert_eq!(pool.server.connections(), 1);
}

/// Each thread writes its number into the extra nonce, starts at the job's nonce, advances the
/// timestamp, and stops after a share until the next job.
#[tokio::test]
async fn official_miner_mines_with_multiple_threads() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(&format!("{MINER}+3"), "rig1").await;
    let (threads, rounds) = (3, 4);
    for round in 0..rounds {
        let job = client.job.take().expect("the threads would wait for ever");
        for thread in 0..threads {
            let mut job = job.clone();
            // A share may be found before the timestamp is advanced.
            job.work.timestamp_ms += round % 2;
            let share = job.solve(thread, job.difficulty, true, job.work.nonce);
            client.send_work(&share).await;
        }
        let mut responses = 0;
        while responses < threads || client.job.is_none() {
            match client.received().await {
                ServerMessage::Accepted => {
                    responses += 1;
                    client.job = None;
                }
                ServerMessage::Job(_) => {}
                other => panic!("{other:?}"),
            }
        }
    }
    let shares = u64::from(threads) * rounds;
    let work = u128::from(3 * shares);
    let worker = pool.ledger_worker(MINER, "rig1").unwrap();
    assert_eq!((worker.shares, worker.work), (shares, work));
    assert_eq!(pool.server.sessions()[0].accepted, shares);
}

/// tnn-miner byte-swaps its nonces, uses the older field name, ends messages with a line feed,
/// keeps mining after a share, and ignores a job whose height equals its counter.
#[tokio::test]
async fn tnn_miner_mines() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(&format!("{MINER}+1"), "tnn").await;
    let mut job = client.job.clone().unwrap();
    for share in 1..=5_u64 {
        assert_ne!(job.height, share - 1, "the job would be ignored");
        let mut work = job.work;
        work.nonce = (share << 24 | 5).swap_bytes();
        let message = json!({"block_template": hex::encode(work.to_bytes())});
        client.send(format!("{message}\n")).await;
        assert_eq!(client.received().await, ServerMessage::Accepted);
        job = client.next_job().await;
    }
    assert_eq!(pool.ledger_worker(MINER, "tnn").unwrap().shares, 5);
}

#[tokio::test]
async fn every_job_has_unique_extra_nonce() {
    let pool = Pool::start().await;
    let http = pool.serve_http().await;
    let path = format!("/getwork/{MINER}/w");
    let mut seen = std::collections::HashSet::new();
    for _ in 0..2 {
        let mut client = GetworkClient::connect(http, &path).await.unwrap();
        for _ in 0..3 {
            let job = client.next_job().await;
            assert!(seen.insert(job.work.extra_nonce), "the same work twice");
            client.send_work(&job.work).await;
        }
    }
    assert!(seen.insert(pool.miner(MINER, "x").await.extra_nonce));
}

#[tokio::test]
async fn duplicate_share_is_credited_once() {
    let pool = Pool::configured(|config| config.limits.job_refresh_ms = 50).await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let work = client.job.clone().unwrap().work;
    client.send_work(&work).await;
    client.send_work(&work).await;
    let responses = [client.response().await, client.response().await];
    assert!(responses.contains(&Ok(())), "{responses:?}");
    assert!(responses.contains(&Err("duplicate share".into())), "{responses:?}");
    // This also holds when the same work hash was sent again with another timestamp.
    while client.job.as_ref().unwrap().work.timestamp_ms == work.timestamp_ms {
        client.next_job().await;
    }
    assert_eq!(client.submit(&work).await, Err("duplicate share".into()));
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn low_difficulty_rejection_states_required_difficulty() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(&format!("{MINER}+4"), "w").await;
    let job = client.job.clone().unwrap();
    let low = job.solve(0, 4, false, 0);
    for _ in 0..2 {
        let reason = client.submit(&low).await.unwrap_err();
        assert_eq!(
            reason,
            "low difficulty share: the job requires difficulty 4; check the algorithm and the \
            hardware"
        );
    }
    assert!(pool.ledger_miner(MINER).is_none());
    assert_eq!(pool.metric("shares_total", Some("low_difficulty")), 2.0);
}

#[tokio::test]
async fn late_shares_are_stale_only_after_grace_period() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let old = client.job.clone().unwrap().work;
    for (height, should_accept) in [(103, true), (104, false), (125, false)] {
        pool.new_template(template(height));
        while client.job.as_ref().unwrap().height != height {
            client.next_job().await;
        }
        let share = MinerWork { nonce: height, ..old };
        match (client.submit(&share).await, should_accept) {
            (Ok(()), true) => {}
            (Err(reason), false) if height == 104 => assert!(reason.contains("4 blocks")),
            (Err(reason), false) => assert!(reason.contains("at least 25 blocks old"), "{reason}"),
            (response, _) => panic!("{height}: {response:?}"),
        }
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

/// Returns invalid variants of `work`, each with a substring of its rejection message. `other` is
/// work from another connection.
pub fn invalid_works(work: MinerWork, other: MinerWork) -> [(&'static str, MinerWork); 7] {
    let changed = |change: &dyn Fn(&mut MinerWork)| {
        let mut work = work;
        change(&mut work);
        work
    };
    let early = changed(&|work| work.timestamp_ms -= 256);
    // The offset exceeds the test's deadline, so the timestamp cannot become valid.
    let late = changed(&|work| work.timestamp_ms += 30_000);
    let foreign = changed(&|work| work.extra_nonce = other.extra_nonce);
    [
        ("job not found", changed(&|work| work.work_hash[3] ^= 1)),
        ("not the pool's key", changed(&|work| work.miner_key[0] ^= 1)),
        ("extra nonce", changed(&|work| work.extra_nonce[27] ^= 1)),
        ("extra nonce", changed(&|work| work.extra_nonce[0] ^= 1)),
        ("extra nonce", foreign),
        ("earlier than that of the block's parents", early),
        ("ahead of the daemon's clock", late),
    ]
}

#[tokio::test]
async fn work_not_matching_a_sent_job_is_rejected_with_reason() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let other = pool.getwork_miner(MINER, "w").await.job.unwrap().work;
    let work = client.job.clone().unwrap().work;
    for (expected, work) in invalid_works(work, other) {
        let reason = client.submit(&work).await.unwrap_err();
        assert!(reason.contains(expected), "{reason}");
    }
    for (text, expected) in [("zz", "224"), (&"zz".repeat(112), "hexadecimal")] {
        client.send(json!({"miner_work": text}).to_string()).await;
        let reason = client.response().await.unwrap_err();
        assert!(reason.contains(expected), "{reason}");
    }
    assert!(pool.ledger_miner(MINER).is_none());
    let mut modified = work;
    modified.timestamp_ms += 1_000;
    modified.extra_nonce[28..].fill(0xff);
    assert_eq!(client.submit(&modified).await, Ok(()));
}

#[tokio::test]
async fn timestamp_behind_daemon_is_valid_unless_before_parents() {
    hide_stalls();
    let pool = Pool::without_template(config(), GatedCluster::new(), 1).await;
    let template = template(100);
    let tips_ms = template.header.timestamp_ms - 1_000;
    pool.daemon.tips_ms.store(tips_ms, Ordering::Relaxed);
    pool.new_template(template);
    let mut client = pool.getwork_miner(MINER, "w").await;
    let mut work = client.job.clone().unwrap().work;
    work.timestamp_ms = tips_ms;
    assert_eq!(client.submit(&work).await, Ok(()));
    work.timestamp_ms -= 1;
    let reason = client.submit(&work).await.unwrap_err();
    assert!(reason.contains("1 ms earlier"), "{reason}");
}

#[tokio::test]
async fn rejected_login_gets_http_error() {
    let pool = Pool::configured(|config| config.section.connections_per_ip_max = 1).await;
    let remote = ConnectInfo(SocketAddr::from((PUBLIC_IP, 4_444)));
    let http = serve(pool.getwork_routes().layer(Extension(remote))).await;
    let (long, longest) = ("w".repeat(33), "w".repeat(32));
    let wrong_network = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
    for (path, status, expected) in [
        (format!("/getwork/{MINER}x/w"), 400, "invalid address"),
        (format!("/getwork/{wrong_network}/w"), 400, "xet"),
        (format!("/getwork/{MINER}/{long}"), 400, "32 characters"),
        (format!("/getwork/{MINER}"), 404, ""),
        (format!("/getwork/{MINER}/"), 404, ""),
    ] {
        assert_upgrade_rejected(http, &path, status, expected).await;
    }
    let path = format!("/getwork/{MINER}/{longest}");
    let mut first = GetworkClient::connect(http, &path).await.unwrap();
    first.next_job().await;
    let work = first.job.clone().unwrap().work;
    assert_eq!(first.submit(&work).await, Ok(()));
    assert_upgrade_rejected(http, &path, 503, "too many").await;
    // Stratum and getwork share the limit.
    pool.connect_from(PUBLIC_IP).assert_closed_with("too many").await;
    drop(first);
    eventually("the place is free", || pool.server.connections() == 0).await;
    assert!(GetworkClient::connect(http, &path).await.is_ok());
}

#[tokio::test]
async fn session_over_api_tls_is_marked_encrypted() {
    let pool = Pool::start().await;
    let routes = pool.getwork_routes();
    let over_tls = routes.clone().layer(Extension(Scheme::HTTPS));
    for (routes, is_encrypted) in [(routes, false), (over_tls, true)] {
        let path = format!("/getwork/{MINER}/{is_encrypted}");
        let client = GetworkClient::connect(serve(routes).await, &path).await;
        let client = client.unwrap();
        eventually("the miner is in", || !pool.server.sessions().is_empty()).await;
        assert_eq!(pool.server.sessions()[0].is_encrypted, is_encrypted);
        drop(client);
        eventually("it is gone", || pool.server.sessions().is_empty()).await;
    }
}

#[tokio::test]
async fn pool_that_is_not_ready_returns_503() {
    let http = serve(getwork_router(|| None)).await;
    let path = format!("/getwork/{MINER}/w");
    assert_upgrade_rejected(http, &path, 503, "use another").await;

    let pool = Pool::without_template(config(), GatedCluster::without_settings(), 1).await;
    let http = pool.serve_http().await;
    assert_upgrade_rejected(http, &path, 503, "not set up").await;
}

#[tokio::test]
async fn block_is_submitted_with_miners_changes() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    pool.new_template(template_of(101, 2));
    while client.next_job().await.height != 101 {}
    let mut job = client.job.clone().unwrap();
    job.work.timestamp_ms += 200;
    let block = job.solve(513, 2, true, 0);
    assert_eq!(client.submit(&block).await, Ok(()));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    let header = pool.daemon.blocks.lock()[0].clone();
    assert_eq!((header.miner_work(), header.height), (block, 101));
    assert_eq!(pool.totals().blocks, 1);
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
    assert_eq!(client.submit(&block).await, Err("duplicate share".into()));
    assert_eq!(pool.daemon.blocks.lock().len(), 1);
}

#[tokio::test]
async fn non_submissions_get_no_response_and_eventually_close_connection() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let share = client.job.clone().unwrap().work;
    for message in ["hello", "[]", "{\"foo\":1}", "\"block_accepted\"", "", "7"] {
        client.send(message).await;
    }
    client.socket.send(Message::Binary(vec![0; 112].into())).await.unwrap();
    client.send_work(&share).await;
    assert_eq!(client.received().await, ServerMessage::Accepted, "the first answer");
    client.send("once too often").await;
    assert_eq!(client.close_reason().await, "malformed");
    pool.until_disconnects("malformed", 1.0).await;
}

#[tokio::test]
async fn oversized_message_closes_connection() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    client.send("x".repeat(4 * 1024)).await;
    client.send("x".repeat(4 * 1024 + 1)).await;
    client.close_reason().await;
    pool.until_disconnects("oversized", 1.0).await;
}

#[tokio::test]
async fn unresponsive_miner_is_pinged_and_closed() {
    hide_stalls();
    let pool = Pool::configured(|config| {
        config.limits.idle_timeout_ms = 400;
        config.limits.ping_interval_ms = 100;
    })
    .await;
    // A miner that responds to pings stays connected. The library responds while the socket is
    // read.
    let mut alive = pool.getwork_miner(MINER, "alive").await;
    let unresponsive = pool.getwork_miner(MINER, "silent").await;
    tokio::select! {
        _ = alive.close_reason() => panic!("it responded"),
        () = pool.until_disconnects("idle", 1.0) => {}
    }
    drop(unresponsive);
    assert!(alive.pings > 0);
    assert_eq!(pool.server.sessions()[0].worker, "alive");
}

#[tokio::test]
async fn share_in_flight_gets_response_before_shutdown() {
    let pool = Pool::start().await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let share = client.job.clone().unwrap().work;
    pool.cluster.hold_proposal(client.send_work(&share)).await;
    let (cluster, shutdown) = (pool.cluster.clone(), tokio::spawn(pool.server.shutdown()));
    cluster.open();
    assert_eq!(client.received().await, ServerMessage::Accepted);
    let message = client.close_reason().await;
    assert!(message.contains("this node is shutting down"), "{message}");
    with_timeout(shutdown).await.unwrap();
}

#[tokio::test]
async fn shutdown_waits_for_connection_to_close() {
    let pool = Pool::start().await;
    // The client never reads, so it never sends a close frame.
    let _client = pool.getwork_miner(MINER, "w").await;
    let registry = pool.registry.clone();
    with_timeout(pool.server.shutdown()).await;
    let open = metrics(&registry, "connections");
    assert_eq!(open[0].get_gauge().get_value(), 0.0);
}

#[tokio::test]
async fn difficulty_adjusts_and_is_sent_with_each_job() {
    let pool = Pool::configured(|config| config.section.target_share_interval_ms = 60_000).await;
    let mut client = pool.getwork_miner(MINER, "w").await;
    let mut difficulty = 1;
    for _ in 0..50 {
        let job = client.job.clone().unwrap();
        difficulty = job.difficulty;
        if difficulty > 1 {
            break;
        }
        assert_eq!(client.submit(&job.work).await, Ok(()));
    }
    assert!(difficulty > 1, "it never rose");
    assert_eq!(pool.server.sessions()[0].difficulty, difficulty);
}

#[tokio::test]
async fn job_that_overflows_the_socket_is_completed_and_followed_by_the_newest() {
    let pool = Pool::configured(|config| config.limits.write_timeout_ms = 60_000).await;
    // Smaller than a job.
    let (near, far) = tokio::io::duplex(128);
    let remote = ConnectInfo(SocketAddr::from(([127, 0, 0, 1], 1)));
    let routes = TowerToHyperService::new(pool.getwork_routes().layer(Extension(remote)));
    tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(far), routes).with_upgrades());
    let mut slow = GetworkClient::over(near, &format!("/getwork/{MINER}/slow")).await.unwrap();
    slow.next_job().await;
    let mut healthy = pool.getwork_miner(OTHER_MINER, "w").await;
    for height in 101..=104 {
        pool.new_template(template(height));
        while healthy.next_job().await.height != height {}
    }
    assert!(slow.next_job().await.height <= 101);
    let newest = slow.next_job().await;
    assert_eq!(newest.height, 104);
    assert_eq!(slow.submit(&newest.work).await, Ok(()));
}

#[tokio::test]
async fn slow_reader_is_dropped_without_affecting_others() {
    let mut config = config();
    config.limits.write_timeout_ms = 300;
    config.limits.unproven_requests_per_second = 1_000_000;
    // Otherwise the miner would be banned before the buffers fill.
    config.section.bans.invalid_percent = 0;
    let pool = Pool::with(config).await;
    let mut slow = pool.getwork_miner(MINER, "slow").await;
    // Send shares without reading responses until both directions are full.
    let flood = tokio::spawn(async move {
        let share = Message::text(json!({"miner_work": "zz"}).to_string());
        while slow.socket.send(share.clone()).await.is_ok() {}
    });
    let mut honest = pool.getwork_miner(OTHER_MINER, "w").await;
    pool.new_template(template(101));
    while honest.next_job().await.height != 101 {}
    let share = honest.job.clone().unwrap().work;
    assert_eq!(honest.submit(&share).await, Ok(()));
    // Filling the socket buffers takes tens of thousands of messages, so this has no deadline.
    flood.await.unwrap();
    pool.until_disconnects("slow", 1.0).await;
}
