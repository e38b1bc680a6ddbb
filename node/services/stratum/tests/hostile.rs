//! Invalid input and abuse affect only the offending connection (guarantee P9).

use std::time::Duration;

use raftpool_testkit::{eventually, hide_stalls};
use raftpool_xelis_testkit::*;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

/// Asserts that an honest miner's share is accepted.
async fn assert_alive(pool: &Pool) {
    let mut honest = pool.miner(OTHER_MINER, "x").await;
    assert!(is_accepted(&honest.share(1).await));
}

#[tokio::test]
async fn oversized_line_closes_connection() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    let line = vec![b'a'; 64 * 1024];
    let _ = client.writer.write_all(&line).await;
    let last = client.last_line().await;
    assert!(last.is_none_or(|last| last.contains("too long")), "closed with data unread");
    pool.until_disconnects("oversized", 1.0).await;
    assert_alive(&pool).await;
}

#[tokio::test]
async fn line_at_size_limit_is_accepted() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    let head = r#"{"id":1,"method":"mining.ping","params":[""#;
    let padding = "p".repeat(16 * 1024 - head.len() - 3);
    client.send(&format!("{head}{padding}\"]}}")).await;
    assert_eq!(client.line().await["method"], "mining.pong");
}

#[tokio::test]
async fn tls_on_a_plain_port_is_rejected_with_a_hint() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    client.send_bytes(b"\x16\x03\x01\x02\x00\x01\xfc\xff\xfe\n").await;
    client.assert_closed_with("TLS").await;
    pool.until_disconnects("tls_on_plain", 1.0).await;
    assert_alive(&pool).await;
}

#[tokio::test]
async fn repeated_malformed_lines_close_connection() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    let deep = format!(r#"{{"id":1,"method":"m","params":{}"#, "[".repeat(15_000));
    for line in ["hello", "{}x", "[1,2,3]", "GET / HTTP/1.1", &deep, "\0", "42", "\"text\""] {
        client.send(line).await;
        assert_eq!(rejection(&client.line().await).0, 20, "{line:.40}");
    }
    assert_eq!(client.raw_line().await, None);
    pool.until_disconnects("malformed", 1.0).await;
    assert_alive(&pool).await;
}

#[tokio::test]
async fn random_bytes_at_most_close_connection() {
    let pool = Pool::start().await;
    let seed = 0x5eed_u64;
    println!("seed {seed}");
    let mut random = seed;
    for round in 0..40 {
        let mut bytes = Vec::new();
        while bytes.len() < 400 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(99);
            let pieces: [&[u8]; 8] = [
                b"{\"id\":",
                b"\"method\":\"mining.submit\"",
                b"\"params\":[",
                b"\n",
                b"}",
                b"null,",
                b"\"\\ud800\"",
                &random.to_be_bytes(),
            ];
            bytes.extend_from_slice(pieces[usize::try_from((random >> 40) % 8).unwrap()]);
        }
        let mut client = pool.connect().await;
        let _ = client.writer.write_all(&bytes).await;
        let _ = client.writer.shutdown().await;
        client.last_line().await;
        assert_eq!(pool.metric("shares_total", Some("accepted")), 0.0, "round {round}");
    }
    eventually("all are gone", || pool.server.connections() == 0).await;
    assert_alive(&pool).await;
}

#[tokio::test]
async fn incomplete_login_times_out_with_reason() {
    hide_stalls();
    let pool = Pool::configured(|config| config.limits.hello_timeout_ms = 1_000).await;
    let mut idle = pool.connect().await;
    let mut half = pool.connect().await;
    half.send(r#"{"id":1,"method":"mining.subscribe","params":[]}"#).await;
    let mut slow = pool.connect().await;
    slow.send_bytes(b"{\"id\":1,\"meth").await;
    for client in [&mut idle, &mut half, &mut slow] {
        client.assert_closed_with("timed out").await;
    }
    pool.until_disconnects("hello", 3.0).await;
    // The rig's owner cannot read the log, so the site must show the reason too.
    let rejections = pool.server.source_rejections(pool.address().ip());
    let shown: Vec<_> = rejections.iter().map(|one| one.last_message.as_str()).collect();
    assert_eq!(shown, ["the miner did not log in within the time limit"]);
}

#[tokio::test]
async fn idle_miner_is_closed() {
    hide_stalls();
    let pool = Pool::configured(|config| config.limits.idle_timeout_ms = 1_000).await;
    let mut client = pool.miner(MINER, "x").await;
    client.assert_closed_with("no data received from the miner for").await;
    pool.until_disconnects("idle", 1.0).await;
    assert_eq!(pool.server.connections(), 0);
}

#[tokio::test]
async fn miners_are_notified_of_shutdown() {
    let pool = Pool::start().await;
    let mut miner = pool.miner(MINER, "x").await;
    let mut new = pool.connect().await;
    eventually("both are taken", || pool.server.connections() == 2).await;
    pool.server.shutdown().await;
    for client in [&mut miner, &mut new] {
        client.assert_closed_with("this node is shutting down").await;
    }
}

#[tokio::test]
async fn slow_reader_does_not_block_others() {
    let pool = Pool::configured(|config| {
        config.limits.write_timeout_ms = 300;
        config.limits.unproven_requests_per_second = 1_000_000;
    })
    .await;
    let slow = pool.miner(MINER, "x").await;
    let mut writer = slow.writer;
    // Send requests without reading responses until both directions are full.
    let flood = tokio::spawn(async move {
        let line =
            format!("{{\"id\":\"{}\",\"method\":\"mining.ping\"}}\n", "x".repeat(200)).repeat(50);
        while writer.write_all(line.as_bytes()).await.is_ok() {}
    });
    assert_alive(&pool).await;
    let mut honest = pool.miner(OTHER_MINER, "x").await;
    pool.new_template(template(101));
    assert_eq!(honest.next_job().await.work_hash, template(101).work_hash.0);
    // Filling the socket buffers takes tens of thousands of messages, so this has no deadline.
    flood.await.unwrap();
    pool.until_disconnects("slow", 1.0).await;
}

#[tokio::test]
async fn share_flood_does_not_starve_other_miners() {
    let pool = Pool::configured(|config| {
        config.limits.shares_in_flight_per_connection = 500;
        config.limits.unproven_requests_per_second = 1_000_000;
    })
    .await;
    let mut flooder = pool.miner(MINER, "d=1").await;
    let job = flooder.job.clone().unwrap();
    let mut honest = pool.miner(OTHER_MINER, "x").await;
    let lines = share_lines(&job.id, 0..400);
    flooder.send_bytes(lines.as_bytes()).await;
    eventually("the flood is there", || pool.queued_or_hashed() > 300.0).await;
    assert!(is_accepted(&honest.share(1).await));
    assert!(pool.metric("verification_queue", None) > 100.0, "served before the flood was through");
}

#[tokio::test]
async fn only_miners_without_accepted_shares_are_throttled() {
    let pool = Pool::configured(|config| config.limits.unproven_requests_per_second = 2).await;
    let mut worker = pool.miner(MINER, "x").await;
    let job = worker.job.clone().unwrap();
    let mut new_worker = pool.miner(OTHER_MINER, "x").await;
    let pings = |count| "{\"id\":1,\"method\":\"mining.ping\"}\n".repeat(count);
    // The login used two requests of a burst of ten, so the rest would take a minute.
    new_worker.send_bytes(pings(130).as_bytes()).await;
    assert!(is_accepted(&worker.submit(&job.id, 1).await));
    worker.send_bytes(pings(130).as_bytes()).await;
    for nonce in 2..40 {
        assert!(is_accepted(&worker.submit(&job.id, nonce).await));
    }
    let mut pongs = 0;
    while pongs < 8 {
        pongs += u32::from(new_worker.line().await["method"] == "mining.pong");
    }
    let late = new_worker.send_share(&job.id, 1).await;
    let response =
        tokio::time::timeout(Duration::from_millis(300), new_worker.response(late)).await;
    assert!(response.is_err(), "it waits behind the stranger's own requests");
}

#[tokio::test]
async fn shares_over_in_flight_limit_are_rejected_unverified() {
    let pool = Pool::configured(|config| config.limits.shares_in_flight_per_connection = 3).await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    pool.cluster.close();
    let mut ids = Vec::new();
    for nonce in 0..4 {
        ids.push(client.send_share(&job.id, nonce).await);
    }
    assert_rejected(&client.response(ids[3]).await, 20, "too many");
    pool.cluster.open();
    for id in &ids[..3] {
        assert!(is_accepted(&client.response(*id).await));
    }
    assert!(is_accepted(&client.submit(&job.id, 3).await), "unseen, so it may come again");
}

#[tokio::test]
async fn connections_over_per_ip_limit_are_rejected_with_reason() {
    let pool = Pool::configured(|config| config.section.connections_per_ip_max = 2).await;
    let miner = async |nonce| {
        let mut miner = pool.connect_from(PUBLIC_IP).logged_in(MINER, "x").await;
        assert!(is_accepted(&miner.share(nonce).await));
        miner
    };
    let (first, _second) = (miner(1).await, miner(2).await);
    pool.connect_from(PUBLIC_IP).assert_closed_with("too many connections").await;
    drop(first);
    eventually("a place is free", || pool.server.connections() == 1).await;
    miner(3).await;
}

#[tokio::test]
async fn too_many_requests_before_authorization_close_connection() {
    let pool = Pool::configured(|config| config.limits.requests_before_authorization_max = 5).await;
    let mut talker = pool.connect().await;
    for _ in 0..6 {
        talker.send(PING).await;
    }
    talker.assert_closed_with("before authorization").await;
    // The limit does not apply to an authorized miner.
    let mut miner = pool.miner(MINER, "x").await;
    for id in 10..30 {
        let request = format!(r#"{{"id":{id},"method":"mining.hashrate","params":[1]}}"#);
        miner.send(&request).await;
        assert_eq!(miner.response(id).await["result"], true);
    }
}

#[tokio::test]
async fn idle_and_talkative_connections_keep_nobody_at_their_ip_address_out() {
    let pool = Pool::configured(|config| {
        config.section.connections_per_ip_max = 2;
        config.section.connects_per_minute_per_ip_max = 3;
    })
    .await;
    let mut idle = pool.connect_from(PUBLIC_IP).logged_in(MINER, "x").await;
    let mut talker = pool.connect_from(PUBLIC_IP);
    for _ in 0..30 {
        talker.send(PING).await;
        assert_eq!(talker.line().await["method"], "mining.pong");
    }
    let mut honest = pool.connect_from(PUBLIC_IP).logged_in(OTHER_MINER, "x").await;
    assert!(is_accepted(&honest.share(1).await));
    idle.assert_closed_with("this one has no accepted shares").await;
}

#[tokio::test]
async fn reconnect_storm_is_rate_limited_with_reason() {
    let pool = Pool::configured(|config| {
        config.section.connections_per_ip_max = 4;
        config.section.connects_per_minute_per_ip_max = 1;
    })
    .await;
    let mut honest = pool.connect_from(PUBLIC_IP).logged_in(MINER, "x").await;
    for _ in 0..3 {
        pool.connect_from(PUBLIC_IP).logged_in(MINER, "x").await;
    }
    eventually("they are gone", || pool.server.connections() == 1).await;
    let message = pool.connect_from(PUBLIC_IP).last_line().await.unwrap();
    assert!(message.contains("try again in a minute"), "{message}");
    assert_eq!(pool.rejected_connections("too_fast"), 1.0);
    assert!(is_accepted(&honest.share(1).await));
}

#[tokio::test]
async fn closed_connections_leak_no_state() {
    let pool = Pool::start().await;
    for _ in 0..200 {
        drop(TcpStream::connect(pool.address()).await.unwrap());
    }
    eventually("all are gone", || {
        pool.disconnects("client") == 200.0 && pool.server.connections() == 0
    })
    .await;
    assert!(pool.server.sessions().is_empty());
    assert_alive(&pool).await;
}

#[tokio::test]
async fn share_is_credited_after_miner_disconnects() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    pool.cluster.hold_proposal(client.send_share(&job.id, 1)).await;
    drop(client);
    eventually("it is gone", || pool.server.connections() == 0).await;
    pool.cluster.open();
    eventually("it is credited", || {
        pool.ledger_miner(MINER).is_some_and(|miner| miner.shares == 1)
    })
    .await;
    tokio::time::timeout(Duration::from_secs(10), pool.server.shutdown()).await.unwrap();
}
