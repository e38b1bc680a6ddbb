//! Protocol tests: recorded XMRig conversations, logins, bad input and draining.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use raftpool_ledger::testing::Fault;
use serde_json::{Value, json};

use crate::harness::{
    CONVERSATIONS, MINER, POOL, Pool, assert_error, decode_hex, parse_conversation,
};

/// An integrated address of `POOL`.
const INTEGRATED: &str = "4GsSmqv2sam8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7fz3PSfL2A4nGPVXRSS";

/// Compares a job with the recorded one and maps the recorded job ID to the new one.
fn compare_job(ours: &Value, recorded: &Value, ids: &mut HashMap<String, Value>) {
    let fields = |job: &Value| -> HashSet<String> {
        let job = job.as_object().unwrap();
        job.keys().cloned().collect()
    };
    assert_eq!(fields(ours), fields(recorded));
    assert_eq!(ours["algo"], recorded["algo"]);
    assert_eq!(ours["seed_hash"], recorded["seed_hash"]);
    assert_eq!(ours["target"], "51b81e05");
    let blob = decode_hex(&ours["blob"]);
    assert_eq!(blob.len(), decode_hex(&recorded["blob"]).len());
    // With a nonzero nonce XMRig would leave the last byte fixed, and a proxy could not split the
    // nonce space.
    assert_eq!(blob[39..43], [0; 4]);
    ids.insert(recorded["job_id"].to_string(), ours["job_id"].clone());
}

#[tokio::test]
async fn xmrigs_recorded_conversations_are_replayed() {
    for conversation in CONVERSATIONS {
        let pool = Pool::start_with(|config, _| {
            config.section.minimum_difficulty = 50;
            config.section.starting_difficulty = 50;
            config.section.maximum_difficulty = 50;
        })
        .await;
        let mut socket = pool.socket().await;
        let (mut ids, mut response) = (HashMap::<String, Value>::new(), Value::Null);
        for (is_from_miner, mut line) in parse_conversation(conversation) {
            if line["method"] == "submit" {
                let params = &mut line["params"];
                let (nonce, hash) = (decode_hex(&params["nonce"]), decode_hex(&params["result"]));
                let hash = hash.try_into().unwrap();
                pool.hasher.0.lock().recorded.insert(nonce, hash);
                let job_id = ids[&params["job_id"].to_string()].clone();
                params["job_id"] = job_id;
            }
            if is_from_miner {
                response = socket.request(&line.to_string()).await;
            } else if line["method"] == "job" {
                pool.grow(|_| {}).await;
                let job = socket.read().await;
                assert_eq!(job["method"], "job");
                compare_job(&job["params"], &line["params"], &mut ids);
            } else if line["id"] == 1 {
                let result = &response["result"];
                assert!(result["id"].is_string() && result["status"] == "OK");
                assert_eq!(result["extensions"], json!(["algo", "keepalive"]));
                compare_job(&result["job"], &line["result"]["job"], &mut ids);
            } else {
                assert_eq!(response, line);
            }
        }
        assert_eq!(pool.credited("rig1"), 4);
        assert!(pool.server.sessions()[0].agent.starts_with("XMRig/6.26.0"));
    }
}

#[tokio::test]
async fn rejected_login_reports_cause_and_disconnects() {
    let pool = Pool::start().await;
    let xelis = "xel:sfvczzkh9ma8pm6y0r0krxvrmycvnftevxepshc2x747wjzhd48sq66yh5r";
    for (params, expected) in [
        (
            json!({"login": xelis}),
            "invalid address: this looks like a XELIS address (this port is for Monero)",
        ),
        (json!({"login": &MINER[1..]}), "found 94"),
        (json!({"login": INTEGRATED}), "of its own wallet"),
        (json!({"login": MINER, "algo": ["cn/r"]}), "requires rx/0"),
        (json!([]), "must begin with your wallet address"),
    ] {
        let mut socket = pool.socket().await;
        let response = socket.call("login", params).await;
        assert_error(&response, expected);
        assert_eq!(response["id"], 1);
        assert_eq!(socket.read().await, Value::Null);
    }
    let params = json!({"login": POOL, "rigid": "rack7", "algo": "RandomX"});
    let mut socket = pool.socket().await;
    assert_eq!(socket.call("login", params).await["result"]["status"], "OK");
    assert_eq!(pool.server.sessions()[0].worker, "rack7");
}

#[tokio::test]
async fn a_self_select_login_is_told_to_remove_the_option_and_can_then_mine() {
    let pool = Pool::start().await;
    let mut socket = pool.socket().await;
    let login = socket.call("login", json!({"login": MINER, "mode": "self-select"})).await;
    assert_error(&login, "remove --self-select");
    assert_eq!(socket.read().await, Value::Null);
    pool.connect(1).await.unwrap().mine_share().await.unwrap();
}

#[tokio::test]
async fn an_integrated_address_of_another_wallet_can_mine() {
    let pool = Pool::start_with(|_, monero| {
        let other = raftpool_monero_chain::Address::parse(MINER, monero.network);
        monero.pool_address = other.unwrap();
    })
    .await;
    let login = format!("{INTEGRATED}+1");
    let miner = raftpool_monero_mining::miner::Miner::connect(pool.address(), &login, None).await;
    miner.unwrap().mine_share().await.unwrap();
    assert_eq!(pool.last_share().miner, INTEGRATED);
}

#[tokio::test]
async fn bad_requests_get_errors_and_malformed_lines_disconnect() {
    let pool = Pool::start().await;
    let mut socket = pool.socket().await;
    let subscribe = socket.call("mining.subscribe", json!(["miner"])).await;
    assert_error(&subscribe, "this port is for Monero miners");
    for method in ["submit", "getjob"] {
        assert_error(&socket.call(method, json!({})).await, "log in first");
    }
    let login = socket.call("login", json!({"login": MINER})).await;
    let id = &login["result"]["job"]["job_id"];
    let nonce = "00000000";
    for (params, expected) in [
        (json!({"job_id": id, "nonce": "000000"}), "the nonce must"),
        (json!({"job_id": id, "nonce": nonce, "result": "zz"}), "the result must"),
        (json!({"nonce": nonce}), "requires a job_id"),
        (json!({"job_id": "job1", "nonce": nonce}), "job not found"),
    ] {
        assert_error(&socket.call("submit", params).await, expected);
    }
    let keepalive = socket.call("keepalived", json!({})).await;
    assert_eq!(keepalive["result"]["status"], "KEEPALIVED");
    for _ in 0..8 {
        let response = socket.request("GET / HTTP/1.1").await;
        assert_error(&response, "not a JSON request");
        assert!(response["method"].is_string(), "XMRig would not show it");
    }
    assert_eq!(socket.read().await, Value::Null);
}

#[tokio::test]
async fn jobs_are_unique_and_evicted_job_is_stale() {
    let pool = Pool::start().await;
    let mut socket = pool.socket().await;
    let mut jobs = Vec::new();
    for _ in 0..2 {
        let login = socket.call("login", json!({"login": MINER})).await;
        jobs.push(login["result"]["job"].clone());
    }
    for _ in 0..32 {
        jobs.push(socket.call("getjob", json!({})).await["result"].clone());
    }
    for field in ["job_id", "blob"] {
        let values: HashSet<_> = jobs.iter().map(|job| job[field].as_str()).collect();
        assert_eq!(values.len(), 34, "{field}");
    }
    let share = json!({"job_id": jobs[0]["job_id"], "nonce": "00000000"});
    assert_error(&socket.call("submit", share).await, "stale share");
}

#[tokio::test]
async fn a_node_that_cannot_commit_redirects_its_miners_and_rejects_logins() {
    let target = Some(("pool.example".to_owned(), 3333));
    let pool = Pool::start_with(|_, monero| monero.reconnect_to = target).await;
    let mut socket = pool.socket().await;
    socket.call("login", json!({"login": MINER})).await;
    let no_leader = || std::future::ready(Err("no leader".to_owned()));
    tokio::select! {
        () = pool.availability.monitor(no_leader, || Ok(())) => {}
        _ = pool.availability.until_unavailable() => {}
    }
    assert_eq!(socket.read().await["method"], "client.reconnect");
    assert_error(&socket.read().await, "cannot store shares");
    assert_eq!(socket.read().await, Value::Null);
    assert_error(&pool.socket().await.read().await, "cannot store shares");
}

/// Like XMRig 6.26 and 6.27, this rig leaves a node only when its connection ends (guarantee P6).
#[tokio::test]
async fn a_rig_without_a_response_timeout_is_disconnected_while_its_share_is_pending() {
    let pool = Pool::start().await;
    let mut rig = pool.socket().await;
    let login = rig.call("login", json!({"login": format!("{MINER}+1")})).await;
    pool.memory.fail_next(usize::from(u16::MAX), Fault::UnknownLost);
    let share = json!({"job_id": login["result"]["job"]["job_id"], "nonce": "00000000"});
    rig.send(&json!({"id": 2, "method": "submit", "params": share}).to_string()).await;
    assert_eq!(rig.call("keepalived", json!({})).await["result"]["status"], "KEEPALIVED");
    let no_leader = || std::future::ready(Err("no leader".to_owned()));
    tokio::select! {
        () = pool.availability.monitor(no_leader, || Ok(())) => {}
        _ = pool.availability.until_unavailable() => {}
    }
    // XMRig only logs an error, so the rig reads on until the end of the stream.
    loop {
        let message = rig.read().await;
        if message.is_null() {
            break;
        }
        assert!(message["result"].is_null(), "{message}");
    }
}

#[tokio::test]
async fn a_drain_redirects_miners_only_to_a_configured_address() {
    for target in [None, Some(("pool.example".to_owned(), 3333))] {
        let is_redirected = target.is_some();
        let pool = Pool::start_with(|_, monero| monero.reconnect_to = target).await;
        let mut socket = pool.socket().await;
        socket.call("login", json!({"login": MINER})).await;
        pool.server.drain_handle().disconnect_all(Duration::ZERO).await;
        if is_redirected {
            let message = socket.read().await;
            assert_eq!(message["method"], "client.reconnect");
            assert_eq!(message["params"], json!(["pool.example", "3333"]));
        }
        assert!(socket.read().await["error"]["message"].is_string());
        assert_eq!(socket.read().await, Value::Null);
        pool.server.shutdown().await;
    }
}

#[tokio::test]
async fn password_names_the_worker_and_only_a_known_worker_may_resemble_a_payment_id() {
    const ID: &str = "0123456789abcdef";
    let pool = Pool::start().await;
    let mut socket = pool.socket().await;
    let params = json!({"login": MINER, "pass": "rack7:anna@mail.example"});
    assert_eq!(socket.call("login", params).await["result"]["status"], "OK");
    assert_eq!(pool.server.sessions()[0].worker, "***7");

    pool.connect(1).await.unwrap().mine_share().await.unwrap();
    let mut share = pool.last_share();
    let log_in = async |separator: char| {
        let params = json!({"login": format!("{MINER}{separator}{ID}"), "pass": "x"});
        pool.socket().await.call("login", params).await
    };
    for separator in ['.', '+'] {
        assert_error(&log_in(separator).await, "use your exchange's integrated address");
    }
    // An earlier release credited this worker.
    share.worker = ID.into();
    pool.credit(share);
    assert_eq!(log_in('.').await["result"]["status"], "OK");
}
