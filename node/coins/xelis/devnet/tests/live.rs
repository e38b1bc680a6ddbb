//! Tests of events, getwork and persistence across restarts.

use std::collections::{BTreeMap, BTreeSet};

use crate::common::*;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_devnet::{Devnet, Endpoint, Fault, FaultKind};
use serde_json::{Value, json};

fn field_names(value: &Value) -> BTreeSet<String> {
    value.as_object().map(|fields| fields.keys().cloned().collect()).unwrap_or_default()
}

#[tokio::test]
async fn subscription_responses_match_recording() {
    let devnet = start(config(1)).await;
    let mut socket = events(&devnet, &[]).await;
    devnet.control().produce_blocks(8, None).unwrap();
    let lines = recorded("daemon-events.jsonl");
    let is_early = |line: &&Value| line["t_ms"].as_u64().unwrap() < 1_795_349_196_000;
    let mut responses = BTreeMap::new();
    for line in lines.iter().filter(is_early) {
        if line["dir"] == "client->server" {
            socket.send(line["msg"].to_string()).await;
        } else if line["dir"] == "server->client" {
            let response = socket.next().await.unwrap();
            responses.insert(response["id"].as_u64().unwrap(), (response, line["msg"].clone()));
        }
    }
    assert_eq!(responses.len(), 13);
    for (response, expected) in responses.values() {
        for part in ["/result", "/error/code", "/error/kind", "/error/message"] {
            assert_eq!(response.pointer(part), expected.pointer(part), "{response}");
        }
    }
    let response = socket.notify("unsubscribe", "new_block").await;
    assert_eq!(response["result"], true);
    let response = socket.notify("unsubscribe", "new_block").await;
    assert_eq!(response["error"]["code"], -1);
}

#[tokio::test]
async fn events_have_the_recorded_fields() {
    let mut expected = BTreeMap::new();
    for line in recorded("daemon-events.jsonl") {
        if let Some(name) = line["msg"]["result"]["event"].as_str() {
            expected.insert(name.to_owned(), field_names(&line["msg"]["result"]));
        }
    }
    assert_eq!(expected.len(), 8, "{expected:?}");
    let devnet = start(config(1)).await;
    let control = devnet.control();
    fund(&devnet, 30);
    let wanted: Vec<&str> = expected.keys().map(String::as_str).collect();
    let mut socket = events(&devnet, &wanted).await;
    submit(&devnet, &build(&devnet, 0).await).await;
    control.produce_blocks(1, None).unwrap();
    while !expected.is_empty() {
        let event = socket.next().await.unwrap()["result"].clone();
        if let Some(fields) = expected.remove(event["event"].as_str().unwrap()) {
            assert_eq!(field_names(&event), fields, "{event}");
        }
    }
}

#[tokio::test]
async fn orphaned_block_emits_event() {
    let devnet = start(config(1)).await;
    devnet.control().produce_blocks(10, None).unwrap();
    let mut socket = events(&devnet, &["block_orphaned"]).await;
    let victim = devnet.control().state().top_hash;
    devnet.control().orphan(victim).unwrap();
    let event = socket.next().await.unwrap()["result"].clone();
    assert_eq!(event["block_hash"], victim.to_string());
    assert_eq!(event["old_topoheight"], 10);
}

#[tokio::test]
async fn faults_apply_to_websocket_calls() {
    let devnet = start(config(1)).await;
    let mut socket = events(&devnet, &[]).await;
    socket.send(request("get_height", Value::Null)).await;
    assert_eq!(socket.next().await.unwrap()["result"], 0);
    devnet.control().fault(Fault::once(
        Endpoint::Daemon,
        "get_height",
        FaultKind::AnswerLostAfterDoing,
    ));
    socket.send(request("get_height", Value::Null)).await;
    assert_eq!(socket.next().await, None);
}

#[tokio::test]
async fn getwork_rejections_match_recording() {
    let devnet = start(config(1_000_000_000)).await;
    let pool = devnet.control().wallet_address();
    let mut socket: Option<Socket> = None;
    let mut rejected = None;
    let mut job = Value::Null;
    for line in recorded("getwork-errors.jsonl") {
        let message = &line["msg"];
        match line["dir"].as_str().unwrap() {
            "connect" => {
                let path = message.as_str().unwrap().replace(POOL, &pool);
                let url = format!("{}{path}", devnet.daemon_ws_url());
                match tokio_tungstenite::connect_async(&url).await {
                    Ok(_) => socket = Some(Socket::connect(&url).await),
                    Err(tokio_tungstenite::tungstenite::Error::Http(response)) => {
                        rejected = Some(*response);
                    }
                    Err(error) => panic!("{error}"),
                }
            }
            "http" => {
                let response = rejected.take().unwrap();
                assert_eq!(response.status().as_u16(), message["status"]);
                let body = response.into_body().unwrap_or_default();
                assert_eq!(String::from_utf8(body).unwrap(), message["body"]);
            }
            "client->server" => {
                // The recorded work belongs to the recorded job, so substitute ours.
                let text = message.to_string();
                let own = job["new_job"]["miner_work"].as_str().unwrap();
                let text = replace_work(&text, own);
                socket.as_mut().unwrap().send(text).await;
            }
            _ => {
                let response = socket.as_mut().unwrap().next().await.unwrap();
                assert_eq!(field_names(&response), field_names(message), "{response}");
                if message.get("block_rejected").is_some() {
                    assert_eq!(&response, message);
                } else {
                    assert_eq!(field_names(&response["new_job"]), field_names(&message["new_job"]));
                    job = response;
                }
            }
        }
    }
    // The last two messages were not submissions, and the connection must still be usable.
    let params = json!({ "miner_work": "zz" });
    let mut socket = socket.unwrap();
    socket.send(params.to_string()).await;
    assert_eq!(socket.next().await.unwrap()["block_rejected"], "Invalid hex");
}

/// Replaces the recorded work in a message with ours, truncated to the same length.
fn replace_work(text: &str, own: &str) -> String {
    let Ok(mut message) = serde_json::from_str::<Value>(text) else {
        return text.to_owned();
    };
    for field in ["miner_work", "block_template"] {
        if let Some(work) = message[field].as_str()
            && work.starts_with("09c9549bd46e")
        {
            message[field] = json!(own[..work.len()]);
        }
    }
    message.to_string()
}

#[tokio::test]
async fn getwork_miner_finds_a_block_and_gets_the_next_job() {
    let devnet = start(config(4)).await;
    let pool = devnet.control().wallet_address();
    let url = format!("{}/getwork/{pool}/rig1", devnet.daemon_ws_url());
    let mut socket = Socket::connect(&url).await;
    let job = socket.next().await.unwrap()["new_job"].clone();
    assert_eq!((&job["height"], &job["algorithm"]), (&json!(1), &json!("xel/v3")));
    let bytes = hex::decode(job["miner_work"].as_str().unwrap()).unwrap();
    let work = MinerWork::from_bytes(&bytes.try_into().unwrap());
    let work = solve(work, &job, true);
    socket.send(json!({ "miner_work": hex::encode(work.to_bytes()) }).to_string()).await;
    assert_eq!(socket.next().await.unwrap(), "block_accepted");
    assert_eq!(socket.next().await.unwrap()["new_job"]["height"], 2);
    assert_eq!(devnet.control().state().top_hash, work.block_hash());
}

#[tokio::test]
async fn state_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let mut settings = config(1);
    settings.state_file = Some(folder.path().join("devnet.json"));
    let devnet = start(settings.clone()).await;
    let control = devnet.control();
    fund(&devnet, 30);
    for nonce in 0..2 {
        submit(&devnet, &build(&devnet, nonce).await).await;
        if nonce == 0 {
            control.produce_blocks(1, None).unwrap();
        }
    }
    control.produce_side_block(None).unwrap();
    let before = control.state();
    // Either of the last two blocks can be the best one.
    assert_eq!(before.executed.len() + before.mempool.len(), 2);
    devnet.shutdown().await.unwrap();

    let devnet = start(settings).await;
    let after = devnet.control().state();
    assert_eq!(after, before);
    devnet.control().produce_blocks(2, None).unwrap();
    assert_eq!(devnet.control().state().executed.len(), 2);
}

#[tokio::test]
async fn state_is_written_while_running() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("devnet.json");
    let mut settings = config(1);
    settings.state_file = Some(path.clone());
    let devnet = start(settings).await;
    devnet.control().produce_blocks(3, None).unwrap();
    let is_written = async {
        while !path.exists() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(DEADLINE, is_written).await.expect("the state file was not written");
}

#[tokio::test]
async fn invalid_state_file_is_reported_and_left_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("devnet.json");
    let mut settings = config(1);
    settings.state_file = Some(path.clone());
    start(settings.clone()).await.shutdown().await.unwrap();
    let good = std::fs::read_to_string(&path).unwrap();
    let cases = [
        (good[..good.len() / 2].to_owned(), "is corrupt"),
        (good.replacen("\"format\":1", "\"format\":2", 1), "has format 2"),
        (good.replacen("devnet", "mainnet", 1), "cannot be used"),
        ("[]".to_owned(), "is corrupt"),
    ];
    for (content, wanted) in cases {
        std::fs::write(&path, &content).unwrap();
        let error = Devnet::start(settings.clone()).await.err().unwrap().to_string();
        assert!(error.contains("devnet.json") && error.contains(wanted), "{error}");
        assert_eq!(std::fs::read_to_string(&path).unwrap(), content, "the file must be left alone");
    }
}
