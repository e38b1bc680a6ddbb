//! Bans by bad share ratio: their targets, their messages and the rejections that never count.

use std::time::Duration;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::LiftBan;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::ban_worker;
use raftpool_stratum::{BanConfig, StratumConfig};
use raftpool_testkit::eventually;
use raftpool_xelis_testkit::*;
use serde_json::Value;
use tokio::io::AsyncWriteExt;

/// A difficulty that no test share meets.
const TOO_HARD: &str = "d=1000000000";

fn with_bans(change: impl FnOnce(&mut BanConfig)) -> StratumConfig {
    let mut config = config();
    config.section.bans.shares_min = 10;
    change(&mut config.section.bans);
    config
}

/// Sends low-difficulty shares until one triggers a ban. Returns its response and the connection's
/// last line.
async fn flood(client: &mut Client) -> (Value, String) {
    let job = client.job.clone().unwrap();
    for nonce in 0..200 {
        let line = share_line(1_000 + nonce, &job.id, nonce);
        if client.writer.write_all(line.as_bytes()).await.is_err() {
            break;
        }
        match client.raw_line().await {
            None => break,
            Some(line) if line.contains("banned for") => {
                let last = client.last_line().await.unwrap();
                return (serde_json::from_str(&line).unwrap(), last);
            }
            Some(_) => {}
        }
    }
    panic!("no ban");
}

fn ban_of(pool: &Pool, name: &str) -> Option<raftpool_ledger::view::Ban> {
    pool.read(|view| view.ban(MINER, name, 0))
}

fn lift(pool: &Pool, name: &str) -> Outcome {
    let lift =
        Body::LiftBan(LiftBan { miner: MINER.into(), worker: name.into(), reason: "test".into() });
    pool.cluster.command(1, lift)
}

fn ban_manually(pool: &Pool, name: &str, duration_ms: u64) {
    let now_ms = 1_700_000_000_000;
    let ban = ban_worker(MINER, name, "by hand", now_ms + duration_ms);
    assert_eq!(pool.cluster.command(now_ms, ban), Outcome::Done);
}

/// Returns the response to a login that must be rejected.
async fn rejected(pool: &Pool, name: &str) -> Value {
    let mut client = pool.connect().await;
    client.send_login(&worker(name), "x").await;
    let response = client.response(2).await;
    assert_eq!(client.raw_line().await, None, "closed at once");
    response
}

#[tokio::test]
async fn bad_shares_ban_only_that_worker_with_reason() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let mut honest = pool.miner(&worker("honest"), "x").await;
    let mut bad = pool.miner(&worker("bad"), TOO_HARD).await;
    let mut second_connection = pool.miner(&worker("bad"), "x").await;
    let (response, last) = flood(&mut bad).await;
    assert_rejected(&response, 23, "low difficulty");
    assert_rejected(&response, 23, "banned for another 10 minutes,");
    assert_rejected(&response, 23, "10 of its 10 shares");
    assert!(last.contains("banned for another"), "{last}");
    // The worker's other connection is also closed with the reason.
    second_connection.assert_closed_with("10 of its 10 shares").await;
    pool.until_disconnects("banned", 2.0).await;

    assert_rejected(&rejected(&pool, "bad").await, 24, "banned for another");
    assert_eq!(pool.metric("banned_refusals_total", Some("worker")), 1.0);
    assert_eq!(pool.bans("worker"), 1.0);

    assert!(is_accepted(&honest.share(1).await));
    let mut other = pool.miner(&worker("other"), "x").await;
    assert!(is_accepted(&other.share(2).await));
    eventually("the ledger has the ban", || ban_of(&pool, "bad").is_some()).await;
    let ban = ban_of(&pool, "bad").unwrap();
    assert_eq!(ban.author, "node 1");
    eventually("it is no longer this node's alone", || pool.server.local_bans().is_empty()).await;
}

#[tokio::test]
async fn invalid_shares_on_old_job_count_towards_ban() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let mut bad = pool.miner(&worker("bad"), TOO_HARD).await;
    pool.new_template(template(110));
    eventually("the new template is out", || pool.metric("jobs_sent_total", None) > 1.0).await;
    let job = bad.job.clone().unwrap();
    assert_rejected(&bad.submit(&job.id, 1_000).await, 23, "low difficulty");
    bad.job = Some(job);
    let (_, last) = flood(&mut bad).await;
    assert!(last.contains("10 of its 10 shares"), "{last}");
}

#[tokio::test]
async fn ban_applies_and_is_lifted_on_all_nodes() {
    let first = Pool::with(with_bans(|_| {})).await;
    let second = Pool::over(with_bans(|_| {}), first.cluster.clone(), 2).await;
    let mut remote_miner = second.miner(&worker("bad"), "x").await;
    let mut bad = first.miner(&worker("bad"), TOO_HARD).await;
    flood(&mut bad).await;
    remote_miner.assert_closed_with("10 of its 10 shares").await;
    for pool in [&first, &second] {
        assert_rejected(&rejected(pool, "bad").await, 24, "banned for another");
    }
    assert_eq!(lift(&first, "bad"), Outcome::Done);
    for pool in [&first, &second] {
        eventually("the lifting is known", || {
            pool.metric("bans_lifted_total", Some("worker")) == 1.0
        })
        .await;
        pool.miner(&worker("bad"), "x").await;
    }
}

#[tokio::test]
async fn ban_expires() {
    let pool = Pool::with(with_bans(|_| {})).await;
    ban_manually(&pool, "rig", 200);
    assert_rejected(&rejected(&pool, "rig").await, 24, "by hand");
    // The test clock advances only when read, by one millisecond each time.
    loop {
        let mut client = pool.connect().await;
        client.send_login(&worker("rig"), "x").await;
        if client.next_job_or_end().await {
            return;
        }
    }
}

#[tokio::test]
async fn ban_without_quorum_is_local_and_can_be_lifted() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let mut bad = pool.miner(&worker("bad"), TOO_HARD).await;
    pool.cluster.close();
    flood(&mut bad).await;
    assert_rejected(&rejected(&pool, "bad").await, 24, "banned");
    let bans = pool.server.local_bans();
    assert!(bans.len() == 1 && bans[0].address == MINER && bans[0].worker == "bad", "{bans:?}");
    assert!(pool.server.lift_local_ban(MINER, "bad"));
    assert!(!pool.server.lift_local_ban(MINER, "bad"));
    pool.miner(&worker("bad"), "x").await;
    pool.cluster.open();
}

/// Guarantee P7: rejections caused by a lost node or quorum do not count against the miner.
#[tokio::test]
async fn failover_rejections_do_not_count_towards_ban() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let mut miner = pool.miner(&worker("rig"), "x").await;
    let job = miner.job.clone().unwrap();
    // Shares for jobs from the miner's previous node.
    for nonce in 0..30 {
        let (code, _) = rejection(&miner.submit("00000bad00000001", nonce).await);
        assert_eq!(code, 21);
    }
    // Resubmissions of a share that is waiting for a quorum.
    let waiting = pool.cluster.hold_proposal(miner.send_share(&job.id, 1)).await;
    for _ in 0..30 {
        assert_eq!(rejection(&miner.submit(&job.id, 1).await).0, 22);
    }
    pool.cluster.open();
    assert!(is_accepted(&miner.response(waiting).await));
    // Stale shares.
    pool.new_template(template(110));
    eventually("the new template is out", || pool.metric("jobs_sent_total", None) > 1.0).await;
    for nonce in 100..130 {
        assert_rejected(&miner.submit(&job.id, nonce).await, 21, "stale");
    }
    let job = miner.job.clone().unwrap();
    assert!(is_accepted(&miner.submit(&job.id, 2).await));
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

/// Guarantee P7: a miner may resend a share while the pool is slow to verify it.
#[tokio::test]
async fn duplicates_of_unverified_share_do_not_count_towards_ban() {
    let mut config = with_bans(|_| {});
    config.limits.shares_in_flight_per_connection = 500;
    config.limits.unproven_requests_per_second = 1_000_000;
    let pool = Pool::with(config).await;
    let mut impatient = pool.miner(&worker("rig"), "x").await;
    let mut flooder = pool.miner(OTHER_MINER, "x").await;
    let job = flooder.job.clone().unwrap();
    let flood = share_lines(&job.id, 0..200);
    flooder.send_bytes(flood.as_bytes()).await;
    eventually("the verifiers are busy", || pool.queued_or_hashed() > 150.0).await;
    let copies: String = (1..=30).map(|id| share_line(id, &job.id, 1)).collect();
    impatient.send_bytes(copies.as_bytes()).await;
    let mut accepted = 0;
    for _ in 0..30 {
        let response = impatient.line().await;
        if is_accepted(&response) {
            accepted += 1
        } else {
            assert_eq!(rejection(&response).0, 22, "{response}")
        }
    }
    assert_eq!(accepted, 1);
    assert_eq!(pool.metric("bans_total", None), 0.0);
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn wrong_clock_does_not_count_towards_ban() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let mut client = pool.getwork_miner(MINER, "rig").await;
    let valid = client.job.clone().unwrap().work;
    for nonce in 0..15 {
        for (timestamp_ms, expected) in
            [(valid.timestamp_ms - 2_000, "earlier"), (valid.timestamp_ms + 60_000, "ahead")]
        {
            let mut wrong = valid;
            (wrong.nonce, wrong.timestamp_ms) = (nonce, timestamp_ms);
            let reason = client.submit(&wrong).await.unwrap_err();
            assert!(reason.contains(expected), "{reason}");
        }
    }
    assert_eq!(client.submit(&valid).await, Ok(()));
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

#[tokio::test]
async fn bad_share_ratio_survives_reconnect_and_good_shares_offset_it() {
    let pool = Pool::with(with_bans(|bans| bans.shares_min = 20)).await;
    let bad_shares = async |mut client: Client, count: u64| {
        for nonce in 0..count {
            assert_eq!(rejection(&client.share(nonce).await).0, 23);
        }
        client
    };
    drop(bad_shares(pool.miner(&worker("bad"), TOO_HARD).await, 12).await);
    assert_eq!(pool.metric("bans_total", None), 0.0);
    let mut again = pool.miner(&worker("bad"), TOO_HARD).await;
    let (response, _) = flood(&mut again).await;
    assert_rejected(&response, 23, "20 of its 20 shares");

    // Thirty good shares offset twenty bad ones.
    let mut good = pool.miner(&worker("good"), "x").await;
    for nonce in 0..30 {
        assert!(is_accepted(&good.share(nonce).await));
    }
    bad_shares(pool.miner(&worker("good"), TOO_HARD).await, 20).await;
    assert!(is_accepted(&good.share(31).await));
    assert_eq!(pool.metric("bans_total", None), 1.0);
}

#[tokio::test]
async fn banned_workers_and_garbage_keep_nobody_at_their_ip_address_out() {
    let pool = Pool::with(with_bans(|_| {})).await;
    for ip in [[127, 0, 0, 1], PUBLIC_IP] {
        for number in 0..4 {
            let user = worker(&format!("bad-{}-{number}", ip[0]));
            let mut bad = pool.connect_from(ip).logged_in(&user, "x").await;
            // Duplicates cost no hash, so they need not wait for the suspects' budget.
            for _ in 0..10 {
                bad.share(1).await;
            }
            bad.assert_closed_with("is banned").await;
        }
        for _ in 0..30 {
            let mut client = pool.connect_from(ip);
            client.send_bytes(b"\xff\xfe\xfd\n").await;
            client.last_line().await;
        }
        let mut honest = pool.connect_from(ip).logged_in(OTHER_MINER, "x").await;
        assert!(is_accepted(&honest.share(1).await));
    }
}

#[tokio::test]
async fn bans_can_be_disabled() {
    let pool = Pool::with(with_bans(|bans| bans.invalid_percent = 0)).await;
    let mut bad = pool.miner(MINER, TOO_HARD).await;
    for nonce in 0..30 {
        assert_eq!(rejection(&bad.share(nonce).await).0, 23);
    }
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

#[tokio::test]
async fn last_connections_are_reserved_for_known_workers() {
    let pool = Pool::configured(|config| {
        config.section.connections_max = 10;
        config.section.reserve_for_known_percent = 50;
    })
    .await;
    let mut known = pool.miner(&worker("known"), "x").await;
    assert!(is_accepted(&known.share(1).await));
    drop(known);
    eventually("it is gone", || pool.server.connections() == 0).await;

    let mut new_workers = Vec::new();
    for number in 0..5 {
        new_workers.push(pool.miner(&worker(&format!("new{number}")), "x").await);
    }
    let response = rejected(&pool, "late").await;
    assert_rejected(&response, 20, "reserves its remaining connections for known workers");
    assert_eq!(pool.metric("shed_total", Some("connections")), 1.0);
    let mut known = pool.miner(&worker("known"), "x").await;
    assert!(is_accepted(&known.share(2).await));
}

#[tokio::test]
async fn rejected_sub_worker_does_not_close_proxy() {
    let pool = Pool::configured(|config| {
        config.section.connections_max = 10;
        config.section.reserve_for_known_percent = 50;
    })
    .await;
    ban_manually(&pool, "bad", 600_000);
    let mut proxy = pool.miner(&worker("proxy"), "x").await;
    let mut others = Vec::new();
    for number in 0..4 {
        others.push(pool.miner(&worker(&format!("new{number}")), "x").await);
    }
    let _one_more = pool.connect().await;
    eventually("the node is nearly full", || pool.server.connections() == 6).await;
    assert_eq!(proxy.authorize(&worker("sub"), "x").await["result"], true);
    assert_eq!(pool.metric("shed_total", None), 0.0);
    assert_rejected(&proxy.authorize(&worker("bad"), "x").await, 24, "by hand");
    for _ in 0..6 {
        assert_eq!(rejection(&proxy.authorize("nobody", "x").await).0, 24);
    }
    assert!(is_accepted(&proxy.share(1).await));
    let sessions = pool.server.sessions();
    assert_eq!(sessions[0].worker, "proxy");
}

#[tokio::test]
async fn share_that_waits_too_long_is_rejected_and_can_be_resubmitted() {
    let pool = Pool::configured(|config| config.limits.verification_wait_ms = 20).await;
    let mut miner = pool.miner(MINER, "d=1").await;
    let job = miner.job.clone().unwrap();
    miner.send_bytes(share_lines(&job.id, 0..50).as_bytes()).await;
    let mut expired = None;
    for _ in 0..50 {
        let response = miner.line().await;
        if !is_accepted(&response) {
            assert_rejected(&response, 20, "the pool is busy");
            expired = response["id"].as_u64();
        }
    }
    let nonce = expired.expect("50 hashes take longer than the limit");
    let mut response = miner.share(nonce).await;
    while !is_accepted(&response) {
        assert_rejected(&response, 20, "the pool is busy");
        response = miner.share(nonce).await;
    }
}

#[tokio::test]
async fn one_ip_cannot_fill_verification_queue() {
    let pool = Pool::configured(|config| config.section.unverified_shares_per_ip_max = 5).await;
    let mut flooder = pool.connect_from(PUBLIC_IP).logged_in(MINER, "x").await;
    let job = flooder.job.clone().unwrap();
    let lines = share_lines(&job.id, 0..60);
    flooder.send_bytes(lines.as_bytes()).await;
    let mut accepted = 0;
    let mut rejected = 0;
    while accepted + rejected < 60 {
        let line = flooder.line().await;
        if !line["method"].is_null() {
            continue;
        }
        if is_accepted(&line) {
            accepted += 1;
            continue;
        }
        assert_rejected(&line, 20, "from this IP address");
        rejected += 1;
    }
    assert!(accepted >= 5 && rejected > 0, "{accepted} accepted");
    let counted = pool.metric("verification_refused_total", Some("ip"));
    assert_eq!(counted, f64::from(rejected));
    // The limit is temporary, so later shares are accepted.
    assert!(is_accepted(&flooder.submit(&job.id, 1_000).await));
    tokio::time::timeout(Duration::from_secs(10), pool.server.shutdown()).await.unwrap();
}

/// Worker names are public, so bad shares from an impostor must not get the real worker banned.
#[tokio::test]
async fn impostor_is_disconnected_without_affecting_real_worker() {
    let pool = Pool::with(with_bans(|_| {})).await;
    let impersonate = async |ip| {
        let mut impostor = pool.connect_from(ip).logged_in(&worker("rig"), TOO_HARD).await;
        let job = impostor.job.clone().unwrap();
        for nonce in 0..50 {
            // The server may have closed the connection already.
            let _ = impostor.writer.write_all(share_line(nonce, &job.id, nonce).as_bytes()).await;
            if impostor.raw_line().await.unwrap().contains("this rig of worker rig fails") {
                return;
            }
        }
        panic!("the impostor is still connected");
    };
    let mut owner = pool.miner(&worker("rig"), "d=1").await;
    for nonce in 1..=3 {
        assert!(is_accepted(&owner.share(nonce).await));
    }
    impersonate(PUBLIC_IP).await;
    assert!(is_accepted(&owner.share(100).await));

    // The worker's recent work came from this IP address too.
    drop(owner);
    eventually("the owner has left", || pool.server.connections() == 0).await;
    impersonate([127, 0, 0, 1]).await;
    let mut again = pool.miner(&worker("rig"), "d=1").await;
    assert!(is_accepted(&again.share(101).await));
    assert_eq!(pool.metric("bans_total", None), 0.0);
}
