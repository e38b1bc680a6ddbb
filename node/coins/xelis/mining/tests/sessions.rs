//! Subscribe, authorize, also with an integrated address, and all other messages except shares.

use bech32::{Bech32, Hrp};
use raftpool_ledger::command::Scheme;
use raftpool_ledger::testing::finalize_version;
use raftpool_testkit::eventually;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_testkit::*;
use serde_json::json;

#[tokio::test]
async fn login_messages_have_expected_order_and_format() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    client.send(r#"{"id":0,"method":"mining.subscribe","params":["a",["xel/v3"]]}"#).await;
    let subscribed = client.raw_line().await.unwrap();
    let response: serde_json::Value = serde_json::from_str(&subscribed).unwrap();
    let [session, extra_nonce] = [0, 1].map(|i| response["result"][i].as_str().unwrap().to_owned());
    let key = hex::encode(template(100).header.miner_key);
    assert!(!session.is_empty());
    assert_eq!(extra_nonce.len(), 64);
    assert_eq!(
        subscribed,
        format!("{{\"id\":0,\"result\":[\"{session}\",\"{extra_nonce}\",32,\"{key}\"]}}")
    );

    client
        .send(&format!(r#"{{"id":2,"method":"mining.authorize","params":["{MINER}","rig","x"]}}"#))
        .await;
    assert_eq!(client.raw_line().await.unwrap(), r#"{"id":2,"result":true}"#);
    assert_eq!(
        client.raw_line().await.unwrap(),
        r#"{"id":null,"method":"mining.set_difficulty","params":[1]}"#
    );
    let template = template(100);
    let notify = client.raw_line().await.unwrap();
    let job = notify.split('"').nth(9).unwrap();
    assert!(
        job.len() == 16 && job.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b))
    );
    let timestamp_ms = u64::from_str_radix(notify.split('"').nth(11).unwrap(), 16).unwrap();
    assert!(timestamp_ms - template.header.timestamp_ms < 256);
    assert_eq!(
        notify,
        format!(
            "{{\"id\":null,\"method\":\"mining.notify\",\"params\":[\"{job}\",\"{:016x}\",\"{}\",\"xel/v3\",true]}}",
            timestamp_ms, template.work_hash
        )
    );
}

#[tokio::test]
async fn extra_nonces_differ_between_connections_and_starts() {
    let cluster = GatedCluster::new();
    let first = Pool::over(config(), cluster.clone(), 1).await;
    let second = Pool::over(config(), cluster, 2).await;
    let mut seen = std::collections::HashSet::new();
    for pool in [&first, &first, &second, &second] {
        assert!(seen.insert(pool.miner(MINER, "x").await.extra_nonce));
    }
}

#[tokio::test]
async fn all_user_name_formats_are_parsed_into_sessions() {
    let pool = Pool::start().await;
    let _plain = pool.miner(MINER, "x").await;
    let _worker = pool.miner(&format!("{MINER}.rig1"), "").await;
    let _both = pool.miner(&format!("{MINER}+2.rig2"), "x").await;
    let _password = pool.miner(&format!("{OTHER_MINER}/rig3"), "d=3").await;
    let sessions = pool.server.sessions();
    assert!(sessions.iter().all(|one| one.agent == "test/1.0"));
    let seen: Vec<_> =
        sessions.iter().map(|one| (&*one.address, &*one.worker, one.difficulty)).collect();
    let expected =
        [(MINER, "default", 1), (MINER, "rig1", 1), (MINER, "rig2", 2), (OTHER_MINER, "rig3", 3)];
    assert_eq!(seen, expected);
    assert_eq!(pool.server.connections(), 4);
}

#[tokio::test]
async fn invalid_addresses_get_specific_errors() {
    let pool = Pool::start().await;
    for (address, expected) in [
        ("xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz", "xet"),
        ("xet:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz", "checksum"),
        ("XET:SFVCZZKH9MA8PM6Y0R0KRXVRMYCVNFTEVXEPSHC2X747WJZHD48SQ66YH5R", ""),
        (&reencoded(&[0xff; 32], &[0]), "public key"),
        (&reencoded(&[0; 32], &[0]), "empty"),
        (&reencoded(&[1; 32], &[0, 0]), ""),
        ("", "address"),
        ("rig1", ""),
    ] {
        let mut client = pool.connect().await;
        client
            .send(&format!(
                r#"{{"id":2,"method":"mining.authorize","params":["{address}","w","x"]}}"#
            ))
            .await;
        let (code, message) = rejection(&client.line().await);
        assert_eq!(code, 24, "{address}: {message}");
        assert!(message.contains(expected) && message.len() > 15, "{address}: {message}");
    }
    assert!(pool.server.sessions().is_empty());
}

/// Encodes an arbitrary payload as an address with a valid checksum.
fn reencoded(key: &[u8; 32], tail: &[u8]) -> String {
    let payload = [key.as_slice(), tail].concat();
    let text = bech32::encode::<Bech32>(Hrp::parse("xet").unwrap(), &payload).unwrap();
    text.replacen('1', ":", 1)
}

#[tokio::test]
async fn connection_closes_after_three_failed_logins() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    for _ in 0..3 {
        client.send(r#"{"id":2,"method":"mining.authorize","params":["nobody"]}"#).await;
    }
    client.assert_closed_with("\"code\":24").await;
    eventually("it is gone", || pool.server.connections() == 0).await;
}

#[tokio::test]
async fn password_selects_scheme_and_unavailable_ones_are_rejected() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "scheme=solo").await;
    assert!(is_accepted(&client.share(1).await));
    let proposals = pool.cluster.memory.proposals();
    let shares = proposals.iter().find_map(|command| match &command.body {
        Some(raftpool_ledger::command::command::Body::CreditShares(credit)) => Some(&credit.shares),
        _ => None,
    });
    assert_eq!(shares.unwrap()[0].scheme(), Scheme::Solo);

    let mut other = pool.connect().await;
    other.send(&authorization(2, MINER, "scheme=pps")).await;
    assert_rejected(&other.line().await, 24, "pps");
}

#[tokio::test]
async fn ledger_rejection_of_share_includes_reason() {
    let pool = Pool::with_invalid_reward().await;
    let mut client = pool.miner(MINER, "x").await;
    // The share was never credited, so its resubmission is not a duplicate.
    for _ in 0..2 {
        assert_rejected(&client.share(1).await, 20, "expected_reward_atomic");
    }
}

#[tokio::test]
async fn second_authorize_must_use_same_address() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    assert!(is_accepted(&client.authorize(&worker("other"), "x").await));
    assert_eq!(rejection(&client.authorize(OTHER_MINER, "x").await).0, 24);
    assert_eq!(pool.server.sessions()[0].address, MINER);
}

#[tokio::test]
async fn second_authorize_with_different_settings_is_rejected() {
    let pool = Pool::start().await;
    pool.new_template(template_of(101, 100_000));
    let mut client = pool.miner(MINER, "scheme=solo,d=2").await;
    let cases = [
        ("x", None),
        ("d=2,scheme=solo", None),
        ("sd=7", None),
        ("scheme=pplns", Some("scheme")),
        ("d=3", Some("difficulty")),
        ("d=2,scheme=pplns", Some("scheme")),
        ("scheme=nonsense", Some("nonsense")),
    ];
    for (password, expected) in cases {
        let response = client.authorize(&worker("other"), password).await;
        match expected {
            None => assert_eq!(response["result"], true, "{password}: {response}"),
            Some(expected) => assert_rejected(&response, 24, expected),
        }
    }
    let job = client.job.clone().unwrap();
    let nonce = client.find_nonce(&job, 2, true, 0);
    assert!(is_accepted(&client.submit(&job.id, nonce).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().work, 2);
}

#[tokio::test]
async fn rejections_are_counted_by_reason() {
    let pool = Pool::start().await;
    let _present = pool.miner(MINER, "x").await;
    let mut client = pool.connect().await;
    let authorize = |user, password| authorization(2, user, password);
    for (line, reason) in [
        (authorize("nobody", "x"), "address"),
        (authorize(MINER, "scheme=nonsense"), "scheme"),
        ("hello".to_owned(), "malformed"),
        (
            r#"{"id":1,"method":"mining.subscribe","params":["old",["xel/v2"]]}"#.to_owned(),
            "algorithm",
        ),
        (authorize(MINER, "scheme=fpps"), "scheme"),
    ] {
        let before = pool.metric("refusals_total", Some(reason));
        client.send(&line).await;
        rejection(&client.line().await);
        if reason == "algorithm" {
            assert_eq!(client.line().await["method"], "mining.print");
        }
        let counted = pool.metric("refusals_total", Some(reason)) - before;
        assert_eq!(counted, 1.0, "{line}");
    }
    assert_eq!(pool.metric("refusals_total", None), 5.0);
}

#[tokio::test]
async fn other_messages_do_not_close_connection() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    for line in [
        r#"{"id":5,"method":"mining.pong"}"#,
        r#"{"id":6,"method":"mining.hashrate","params":[1000]}"#,
        r#"{"id":null,"method":"mining.hashrate","params":[1000]}"#,
        r#"{"id":7,"method":"mining.extranonce.subscribe","params":[]}"#,
        "",
        r#"{"id":"s","method":"mining.nonsense","params":[]}"#,
        r#"{"id":1,"result":"pong"}"#,
        "{\"id\":8,\"method\":\"mining.ping\"}\r",
    ] {
        client.send(line).await;
    }
    assert_eq!(client.line().await, json!({"id":6,"result":true}));
    assert_eq!(client.line().await, json!({"id":7,"result":true}));
    let response = client.line().await;
    assert_eq!((response["id"].as_str(), rejection(&response).0), (Some("s"), 20));
    assert_eq!(client.line().await, json!({"id":8,"method":"mining.pong"}));
}

#[tokio::test]
async fn idle_miners_are_pinged_with_id_one() {
    let pool = Pool::configured(|config| config.limits.ping_interval_ms = 20).await;
    let mut client = pool.miner(MINER, "x").await;
    assert_eq!(client.raw_line().await.unwrap(), PING);
    assert_eq!(client.raw_line().await.unwrap(), PING);
}

#[tokio::test]
async fn new_templates_become_jobs_and_old_ones_are_refreshed() {
    let pool = Pool::configured(|config| config.limits.job_refresh_ms = 50).await;
    let mut client = pool.miner(MINER, "x").await;
    let first = client.job.clone().unwrap();
    let refreshed = client.next_job().await;
    assert_eq!(refreshed.work_hash, first.work_hash);
    assert!(refreshed.timestamp_ms > first.timestamp_ms && refreshed.id != first.id);
    pool.new_template(template(101));
    while client.next_job().await.work_hash != template(101).work_hash.0 {}
}

#[tokio::test]
async fn miner_connected_before_first_template_waits_for_it() {
    let pool = Pool::without_template(config(), GatedCluster::new(), 1).await;
    let mut client = pool.connect().await;
    client.login(MINER, "x").await;
    pool.new_template(template(100));
    assert_eq!(client.next_job().await.work_hash, template(100).work_hash.0);
    assert_eq!(client.difficulty, 1);
}

#[tokio::test]
async fn subscribe_without_current_algorithm_is_rejected() {
    let pool = Pool::start().await;
    let _other = pool.miner(MINER, "x").await;
    let mut client = pool.connect().await;
    client.send(r#"{"id":1,"method":"mining.subscribe","params":["old",["xel/v2"]]}"#).await;
    assert_rejected(&client.line().await, 20, "xel/v3");
    assert_eq!(client.line().await["method"], "mining.print");
}

#[tokio::test]
async fn pool_without_settings_rejects_login() {
    let cluster = GatedCluster::without_settings();
    let pool = Pool::over(config(), cluster, 1).await;
    let mut client = pool.connect().await;
    client.send(&authorization(2, MINER, "x")).await;
    assert_rejected(&client.line().await, 20, "not set up");
}

#[tokio::test]
async fn share_in_flight_gets_response_before_shutdown() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    let id = pool.cluster.hold_proposal(client.send_share(&job.id, 1)).await;
    let stopping = tokio::spawn(pool.server.shutdown());
    pool.cluster.open();
    assert!(is_accepted(&client.response(id).await));
    client.assert_closed_with("this node is shutting down").await;
    stopping.await.unwrap();
}

/// Returns an integrated address with the longest possible string as its data.
fn integrated(plain: &str) -> String {
    let plain = Address::parse(plain, Network::Devnet).unwrap();
    let address = plain.with_json(&json!("7".repeat(255)), Network::Devnet);
    address.unwrap().as_str().to_owned()
}

#[tokio::test]
async fn integrated_address_has_own_balance() {
    let cluster = GatedCluster::new();
    let pool = Pool::over(config(), cluster.clone(), 1).await;
    let address = integrated(MINER);
    cluster.command(0, finalize_version(1));
    let mut client = pool.miner(&format!("{address}.rig1"), "x").await;
    assert!(is_accepted(&client.share(1).await));
    let mut getwork = pool.getwork_miner(&address, "rig2").await;
    let work = getwork.job.as_ref().unwrap().solve(0, 1, true, 0);
    assert_eq!(getwork.submit(&work).await, Ok(()));
    assert_eq!(pool.ledger_miner(&address).unwrap().shares, 2);
    assert!(pool.ledger_miner(MINER).is_none());

    let own = pool.connect().await.authorize(&integrated(POOL), "x").await;
    assert_rejected(&own, 24, "its own wallet");
}

#[tokio::test]
async fn address_with_128_bit_number_is_rejected_with_reason() {
    let cluster = GatedCluster::new();
    let pool = Pool::over(config(), cluster.clone(), 1).await;
    cluster.command(0, finalize_version(1));
    let key = *Address::parse(MINER, Network::Devnet).unwrap().public_key();
    // The number by itself, and as the only item of a list.
    for tags in [&[0, 6][..], &[1, 1, 0, 6][..]] {
        let data = [tags, &1_u128.to_be_bytes()].concat();
        let address = Address::with_data(key, data, Network::Devnet).unwrap();
        let response = pool.connect().await.authorize(address.as_str(), "x").await;
        assert_rejected(&response, 24, "128-bit number");
    }
}
