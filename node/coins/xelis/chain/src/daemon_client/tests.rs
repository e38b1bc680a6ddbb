use raftpool_xelis_pow::Algorithm;

use super::*;
use crate::testing::{
    Exchange, FakeEndpoint, POOL, Reply, assert_contains, exchange, pool, recorded_calls,
};

mod blocks;
mod rewards;
mod transactions;

use transactions::with_generic_errors;

const TIMEOUT: Duration = Duration::from_secs(10);

fn client(endpoint: &FakeEndpoint) -> DaemonClient {
    DaemonClient::new(&endpoint.url, Network::Devnet, TIMEOUT).expect("a plain URL")
}

/// Starts a daemon that replays these recorded exchanges in order.
async fn replay(exchanges: &[&Exchange]) -> (FakeEndpoint, DaemonClient) {
    let exchanges = exchanges.iter().copied().cloned().collect();
    let endpoint = FakeEndpoint::replaying(exchanges).await;
    let client = client(&endpoint);
    (endpoint, client)
}

async fn responding_with(reply: Reply) -> (FakeEndpoint, DaemonClient) {
    let endpoint = FakeEndpoint::start(move |_| reply.clone()).await;
    let client = client(&endpoint);
    (endpoint, client)
}

fn hash(text: &str) -> Hash {
    text.parse().expect("a hash")
}

#[tokio::test]
async fn fork_schedule_is_read() -> anyhow::Result<()> {
    let (_endpoint, client) = replay(&[&exchange("daemon", "get_hard_forks", "")]).await;
    assert_eq!(client.hard_forks().await?, BTreeMap::from([(6, 0)]));
    Ok(())
}

#[tokio::test]
async fn info_is_read_and_the_network_checked() -> anyhow::Result<()> {
    let recorded = exchange("daemon", "get_info", "");
    let (endpoint, client) = replay(&[&recorded, &recorded]).await;
    let info = client.info().await?;
    assert_eq!(info.network, Network::Devnet);
    assert_eq!((info.height, info.topoheight), (8, 8));
    assert_eq!((info.stable_height, info.stable_topoheight), (0, 0));
    assert_eq!(info.difficulty.to_string(), "10000");
    assert_eq!((info.block_time_target_ms, info.miner_reward_atomic), (5000, 43_869_008));
    assert_eq!(info.version, "1.23.0-8a75b219");
    assert_eq!(endpoint.requests()[0].get("params"), None);

    let mainnet = DaemonClient::new(&endpoint.url, Network::Mainnet, TIMEOUT)?;
    let error = mainnet.info().await.expect_err("another network");
    let expected =
        format!("daemon {} is on devnet, but the pool is configured for mainnet", mainnet.name());
    assert_eq!(error.to_string(), expected);
    Ok(())
}

#[tokio::test]
async fn sync_status_distinguishes_disabled_p2p_from_other_errors() -> anyhow::Result<()> {
    let mut off = exchange("daemon", "p2p_status", "");
    let topoheight = exchange("daemon", "get_topoheight", "");
    let alone = SyncStatus { our_topoheight: 8, best_topoheight: None, peers: 0 };
    for response in [off.response.clone(), with_generic_errors(&off.response)] {
        off.response = response;
        let (_endpoint, client) = replay(&[&off, &topoheight]).await;
        assert_eq!(client.sync_status().await?, alone);
    }
    for (code, kind) in
        [(-32603, "INTERNAL_ERROR"), (-32004, "POISON_ERROR"), (-32601, "METHOD_NOT_FOUND")]
    {
        let (_endpoint, client) =
            responding_with(Reply::error(code, kind, "P2p is not running")).await;
        assert!(client.sync_status().await.is_err());
    }
    Ok(())
}

#[tokio::test]
async fn best_topoheight_is_capped_at_the_peer_median() -> anyhow::Result<()> {
    for (best, median, expected) in
        [(1_000_000, Some(120), 120), (120, Some(130), 120), (120, None, 120)]
    {
        let (_endpoint, client) = responding_with(Reply::result(json!({
            "peer_count": 9, "max_peers": 32, "tag": null, "peer_id": 1,
            "our_topoheight": 119, "best_topoheight": best, "median_topoheight": median,
        })))
        .await;
        let status = client.sync_status().await?;
        assert_eq!(
            status,
            SyncStatus { our_topoheight: 119, best_topoheight: Some(expected), peers: 9 }
        );
    }
    Ok(())
}

#[tokio::test]
async fn every_recorded_template_is_read() -> anyhow::Result<()> {
    let templates: Vec<Exchange> = recorded_calls("get_block_template")
        .filter(|exchange| exchange.response["result"].is_object())
        .collect();
    assert!(templates.len() >= 4);
    for recorded in templates {
        let result = &recorded.response["result"];
        let (endpoint, client) = replay(&[&recorded]).await;
        let template = client.template(&pool()).await?;
        assert_eq!(template.height, result["height"]);
        assert_eq!(template.topoheight, result["topoheight"]);
        assert_eq!(template.difficulty.to_string(), result["difficulty"]);
        assert_eq!(template.algorithm, Algorithm::V3);
        assert_eq!(template.work_hash, template.header.work_hash());
        assert_eq!(hex::encode(template.header.encode()), result["template"]);
        assert_eq!(endpoint.requests()[0]["params"], json!({"address": POOL}));
    }
    Ok(())
}

#[tokio::test]
async fn inconsistent_template_is_rejected() {
    let good = exchange("daemon", "get_block_template", "").response["result"].clone();
    for (field, value, problem) in [
        ("height", json!(10), "height 9"),
        ("algorithm", json!("xel/v9"), "unknown algorithm"),
        ("difficulty", json!("0"), "difficulty `0`"),
        ("template", json!("0600"), "truncated after 2 bytes"),
    ] {
        let mut response = good.clone();
        response[field] = value;
        let (_endpoint, client) = responding_with(Reply::result(response)).await;
        let error = client.template(&pool()).await.expect_err(problem);
        assert_contains(&error, problem);
    }
    let (_endpoint, client) = responding_with(Reply::result(good)).await;
    let own = Address::parse(
        "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
        Network::Devnet,
    );
    let error = client.template(&own.expect("an address")).await.expect_err("another key");
    assert_contains(&error, "pays a different miner key");
}

#[tokio::test]
async fn difficulties_beyond_64_bits_are_read() -> anyhow::Result<()> {
    let mut recorded = exchange("daemon", "get_info", "");
    let difficulty = "13604590213622082452820230";
    recorded.response["result"]["difficulty"] = json!(difficulty);
    let (_endpoint, client) = replay(&[&recorded]).await;
    assert_eq!(client.info().await?.difficulty.to_string(), difficulty);
    Ok(())
}

#[tokio::test]
async fn recorded_block_submissions_are_classified() -> anyhow::Result<()> {
    let mut seen = [0; 3];
    for recorded in recorded_calls("submit_block") {
        let bytes = hex::decode(recorded.param("block_template"))?;
        let Ok(header) = BlockHeader::decode(&bytes) else {
            continue;
        };
        let (endpoint, client) = replay(&[&recorded]).await;
        let response = client.submit_block(&header).await?;
        let sent = &endpoint.requests()[0]["params"];
        assert_eq!(*sent, json!({"block_template": recorded.param("block_template")}));
        let error = &recorded.response["error"];
        match response {
            SubmitBlockResponse::Accepted => {
                assert_eq!(recorded.response["result"], true);
                seen[0] += 1;
            }
            SubmitBlockResponse::AlreadyInChain => {
                assert_eq!(error["kind"], "ALREADY_IN_CHAIN");
                seen[1] += 1;
            }
            SubmitBlockResponse::Rejected { kind, message } => {
                assert_eq!((&error["kind"], &error["message"]), (&json!(kind), &json!(message)));
                seen[2] += 1;
            }
        }
    }
    assert!(seen.iter().all(|count| *count > 0), "{seen:?}");
    Ok(())
}

#[tokio::test]
async fn rejected_block_known_to_the_daemon_is_already_in_chain() -> anyhow::Result<()> {
    let header = client_header().await?;
    let rejection = Reply::error(-32004, "UNSPECIFIED", "Computer says no");
    let mut known = exchange("daemon", "get_block_by_hash", "").response;
    known["result"]["hash"] = json!(header.block_hash());
    for (lookup, is_in_chain) in
        [(Reply::Rpc(known), true), (Reply::error(-32004, "UNSPECIFIED", "no"), false)]
    {
        let rejection = rejection.clone();
        let endpoint = FakeEndpoint::start(move |request| match request["method"].as_str() {
            Some("submit_block") => rejection.clone(),
            _ => lookup.clone(),
        })
        .await;
        let response = client(&endpoint).submit_block(&header).await?;
        assert_eq!(response == SubmitBlockResponse::AlreadyInChain, is_in_chain, "{response:?}");
    }
    Ok(())
}

#[tokio::test]
async fn daemon_failure_on_block_submission_is_an_error() -> anyhow::Result<()> {
    let header = client_header().await?;
    for (reply, is_ambiguous) in [
        (Reply::result(json!(false)), true),
        (Reply::error(-32601, "METHOD_NOT_FOUND", "getwork is off"), false),
        (Reply::error(-32004, "DATABASE_ERROR", "the disk is full"), false),
    ] {
        let (_endpoint, client) = responding_with(reply).await;
        let error = client.submit_block(&header).await.expect_err("no answer");
        assert_eq!(error.is_ambiguous(), is_ambiguous, "{error}");
    }
    Ok(())
}

async fn client_header() -> anyhow::Result<BlockHeader> {
    let recorded = exchange("daemon", "get_block_template", "");
    let (_endpoint, client) = replay(&[&recorded]).await;
    Ok(client.template(&pool()).await?.header)
}

#[tokio::test]
async fn missing_nonce_is_zero() -> anyhow::Result<()> {
    let exchange = Exchange::synthetic("has_nonce", json!({"result": {"exist": false}}));
    let (_endpoint, client) = replay(&[&exchange]).await;
    assert_eq!(client.nonce(&pool()).await?, 0);
    let (_endpoint, client) =
        responding_with(Reply::error(-32004, "UNSPECIFIED", "not found")).await;
    assert!(client.nonce(&pool()).await.is_err());
    Ok(())
}

#[tokio::test]
async fn recorded_nonces_are_read() -> anyhow::Result<()> {
    let present = exchange("daemon", "has_nonce", "");
    for (note, expected) in [("", 0), ("one pending", 0), ("executed", 1), ("after the rewind", 2)]
    {
        let (_endpoint, client) = replay(&[&present, &exchange("daemon", "get_nonce", note)]).await;
        assert_eq!(client.nonce(&pool()).await?, expected, "{note}");
    }
    Ok(())
}

/// Queries the stable nonce from a scripted daemon. `changes` lists the account's entries from
/// newest to oldest, as (nonce, topoheight, previous topoheight).
async fn stable_nonce(
    stable_topoheight: u64,
    changes: &[(u64, Option<u64>, Option<u64>)],
) -> (FakeEndpoint, Result<u64, ChainError>) {
    let mut info = exchange("daemon", "get_info", "");
    info.response["result"]["stable_topoheight"] = json!(stable_topoheight);
    let mut script = vec![info, exchange("daemon", "has_nonce", "")];
    for (index, (nonce, topoheight, previous)) in changes.iter().enumerate() {
        let method = if index == 0 { "get_nonce" } else { "get_nonce_at_topoheight" };
        let result =
            json!({"nonce": nonce, "topoheight": topoheight, "previous_topoheight": previous});
        script.push(Exchange::synthetic(method, json!({"result": result})));
    }
    let endpoint = FakeEndpoint::replaying(script).await;
    let response = client(&endpoint).stable_nonce(&pool()).await;
    (endpoint, response)
}

#[tokio::test]
async fn the_stable_nonce_is_found_by_walking_back() -> anyhow::Result<()> {
    let changes =
        [(3, Some(73), Some(46)), (2, Some(46), Some(45)), (1, None, Some(1)), (0, Some(1), None)];
    for (stable_topoheight, expected, steps) in
        [(80, 3, 0), (73, 3, 0), (72, 2, 1), (46, 2, 1), (45, 1, 2), (20, 0, 3)]
    {
        let (endpoint, nonce) = stable_nonce(stable_topoheight, &changes).await;
        assert_eq!(nonce?, expected, "stable at {stable_topoheight}");
        assert_eq!(endpoint.count("get_nonce_at_topoheight"), steps);
    }
    let (_, before_the_account) = stable_nonce(0, &changes).await;
    assert_eq!(before_the_account?, 0);
    Ok(())
}

#[tokio::test]
async fn inconsistent_nonce_history_is_an_error() {
    for changes in [
        vec![(3, None, Some(46))],
        vec![(3, Some(73), Some(73))],
        vec![(3, Some(73), Some(46)), (2, Some(45), Some(1))],
        vec![(3, Some(73), Some(46)), (2, Some(46), Some(80))],
        vec![(3, Some(73), Some(46))],
    ] {
        let (_, nonce) = stable_nonce(20, &changes).await;
        assert!(nonce.is_err(), "{changes:?}");
    }
}
