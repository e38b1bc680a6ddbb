//! Tests of a pool's workflow against the simulated network, over real sockets.

use crate::common::*;
use raftpool_xelis_chain::{BlockHeader, Hash};
use raftpool_xelis_devnet::{Endpoint, Fault, FaultKind, NetworkState};
use raftpool_xelis_pow::Algorithm;
use serde_json::{Value, json};

async fn template(url: &str, address: &str) -> (BlockHeader, Value) {
    let response = call_ok(url, "get_block_template", json!({ "address": address })).await;
    (header(&response), response)
}

/// Mines a block with real work and submits it.
async fn mine(url: &str, address: &str) -> Hash {
    let (header, response) = template(url, address).await;
    let header = header.with_work(&solve(header.miner_work(), &response, true));
    let params = submission(&header);
    assert_eq!(call_ok(url, "submit_block", params.clone()).await, true);
    assert_eq!(call_error_kind(url, "submit_block", params).await, "ALREADY_IN_CHAIN");
    header.block_hash()
}

async fn block(url: &str, hash: Hash) -> Value {
    call_ok(url, "get_block_by_hash", json!({ "hash": hash })).await
}

#[tokio::test]
async fn block_is_mined_matures_and_pays_out() {
    let devnet = start(config(4)).await;
    let (daemon, wallet) = (devnet.daemon_url(), devnet.wallet_url());
    let pool = get(&wallet, "get_address").await.as_str().unwrap().to_owned();
    let hash = mine(&daemon, &pool).await;
    let found = block(&daemon, hash).await;
    assert_eq!((&found["block_type"], &found["miner"]), (&json!("Normal"), &json!(pool)));

    devnet.control().produce_blocks(30, None).unwrap();
    assert_eq!(block(&daemon, hash).await["block_type"], "Sync");
    let stable = get(&daemon, "get_stable_topoheight").await.as_u64().unwrap();
    assert!(block(&daemon, hash).await["topoheight"].as_u64().unwrap() <= stable);
    let income = found["miner_reward"].as_u64().unwrap();
    assert_eq!(get(&wallet, "get_balance").await, income);

    let payees = [devnet.control().address_from_seed("a"), devnet.control().address_from_seed("b")];
    let payments = [(payees[0].as_str(), 1_000_000), (payees[1].as_str(), 2_000_000)];
    let estimate =
        call_ok(&wallet, "estimate_fees", json!({ "transfers": transfers(&payments) })).await;
    let built = call_ok(&wallet, "build_transaction", build_params(&payments, 0)).await;
    assert_eq!((&built["fee"], &built["size"]), (&estimate, &json!(1_865)));
    let bytes = hex::decode(built["tx_as_hex"].as_str().unwrap()).unwrap();
    let tx = built["hash"].as_str().unwrap();
    assert_eq!(blake3::hash(&bytes).to_hex().as_str(), tx);

    let data = json!({ "data": built["tx_as_hex"] });
    assert_eq!(call_ok(&daemon, "submit_transaction", data.clone()).await, true);
    assert_eq!(
        call_error_kind(&daemon, "submit_transaction", data.clone()).await,
        "TX_ALREADY_IN_MEMPOOL"
    );
    let executing = mine(&daemon, &pool).await;
    assert_eq!(
        call_error_kind(&daemon, "submit_transaction", data).await,
        "TX_ALREADY_IN_BLOCKCHAIN"
    );
    let executor = call_ok(&daemon, "get_transaction_executor", json!({ "hash": tx })).await;
    assert_eq!(executor["block_hash"], executing.to_string());
    assert_eq!(block(&daemon, executing).await["total_fees"], estimate);

    let state = devnet.control().state();
    assert_eq!(state.executed.len(), 1);
    assert_eq!(state.executed[0].payments[1], (payees[1].clone(), 2_000_000));
    let over_http = reqwest::get(format!("{}/control/state", devnet.control_url())).await.unwrap();
    assert_eq!(over_http.json::<NetworkState>().await.unwrap(), state);
    devnet.shutdown().await.unwrap();
}

#[tokio::test]
async fn block_with_insufficient_work_is_rejected() {
    for algorithm in [Algorithm::V1, Algorithm::V2, Algorithm::V3] {
        let mut config = config(1_000);
        config.algorithm = algorithm;
        let devnet = start(config).await;
        let url = devnet.daemon_url();
        let (header, response) = template(&url, &devnet.control().foreign_address()).await;
        assert_eq!(response["algorithm"], algorithm.to_string());
        assert_eq!(response["difficulty"], "1000");
        let work = solve(header.miner_work(), &response, false);
        let params = json!({
            "block_template": response["template"], "miner_work": hex::encode(work.to_bytes()),
        });
        assert_eq!(call_error_kind(&url, "submit_block", params).await, "INVALID_DIFFICULTY");
        devnet.control().set_difficulty(2);
        mine(&url, &devnet.control().foreign_address()).await;
    }
}

#[tokio::test]
async fn difficulty_above_64_bits_is_a_decimal_string() {
    let difficulty = u128::from(u64::MAX) * 1_000;
    let devnet = start(config(difficulty)).await;
    let info = get(&devnet.daemon_url(), "get_info").await;
    assert_eq!(info["difficulty"], difficulty.to_string());
}

#[tokio::test]
async fn wallet_caches_built_transactions_until_cleared() {
    let devnet = start(config(1)).await;
    let pool = fund(&devnet, 30);
    let wallet = devnet.wallet_url();
    let payee = devnet.control().address_from_seed("a");
    let mut accounts = devnet.control().state().accounts.into_iter();
    let own = accounts.find(|account| account.nonce == 0 && account.address == pool);
    let balance = own.unwrap().stable_balance_atomic;
    let half = [(payee.as_str(), balance * 2 / 3)];
    let first = call_ok(&wallet, "build_transaction", build_params(&half, 0)).await;
    assert_eq!(
        call_error_kind(&wallet, "build_transaction", build_params(&half, 0)).await,
        "PROOF"
    );
    assert_eq!(get(&wallet, "clear_tx_cache").await, true);
    let second = call_ok(&wallet, "build_transaction", build_params(&half, 0)).await;
    assert_ne!(first["hash"], second["hash"]);
    devnet.control().stop_wallet(0).await.unwrap();
    assert!(post(&wallet, None, request("get_address", Value::Null)).await.is_err());
    devnet.control().start_wallet(0).await.unwrap();
    call_ok(&wallet, "build_transaction", build_params(&half, 0)).await;
    assert!(devnet.control().state().mempool.is_empty(), "nothing may be sent by building");
}

#[tokio::test]
async fn wallet_requires_credentials_and_reports_offline() {
    let devnet = start(config(1)).await;
    let body = request("get_address", Value::Null);
    for login in [None, Some(("wallet", "wrong"))] {
        assert_eq!(post(&devnet.wallet_url(), login, body.clone()).await.unwrap().0, 401);
    }
    assert_eq!(get(&devnet.wallet_url(), "is_online").await, true);
    control(&devnet, "wallet_online", json!({ "online": false })).await;
    assert_eq!(get(&devnet.wallet_url(), "is_online").await, false);
    control(&devnet, "wallet_online", json!({ "online": true })).await;
    control(&devnet, "daemon", json!({ "running": false })).await;
    assert_eq!(get(&devnet.wallet_url(), "is_online").await, false);
}

#[tokio::test]
async fn wallet_history_lists_transfers_with_nonce() {
    let devnet = start(config(1)).await;
    let pool = fund(&devnet, 30);
    let wallet = devnet.wallet_url();
    let payee = devnet.control().address_from_seed("a");
    let built = build(&devnet, 0).await;
    submit(&devnet, &built).await;
    let pending = get(&wallet, "get_pending_transactions").await;
    assert_eq!(pending[0]["hash"], built["hash"]);
    devnet.control().produce_blocks(1, None).unwrap();
    let list = call_ok(&wallet, "list_transactions", json!({ "accept_coinbase": false })).await;
    assert_eq!(list.as_array().unwrap().len(), 1);
    assert_eq!(list[0]["outgoing"]["nonce"], 0);
    assert_eq!(list[0]["outgoing"]["transfers"][0]["destination"], payee);
    let coinbases = json!({ "accept_outgoing": false, "accept_incoming": false, "limit": 3 });
    let list = call_ok(&wallet, "list_transactions", coinbases).await;
    assert_eq!(list.as_array().unwrap().len(), 3);
    assert!(list[0]["coinbase"]["reward"].as_u64().unwrap() > 0);
    assert_eq!(get(&wallet, "get_address").await, pool);
}

#[tokio::test]
async fn foreign_spend_uses_up_the_nonce() {
    let devnet = start(config(1)).await;
    fund(&devnet, 30);
    let built = build(&devnet, 0).await;
    let data = json!({ "data": built["tx_as_hex"] });
    call_ok(&devnet.daemon_url(), "submit_transaction", data.clone()).await;
    let spent = control(&devnet, "foreign_spend", json!({ "amount_atomic": 7 })).await;
    let state = devnet.control().state();
    assert_eq!(state.executed.len(), 1);
    assert_eq!(json!(state.executed[0].hash), spent["hash"]);
    assert_eq!(
        call_error_kind(&devnet.daemon_url(), "submit_transaction", data).await,
        "INVALID_NONCE"
    );
}

#[tokio::test]
async fn injected_faults_take_effect() {
    let devnet = start(config(1)).await;
    fund(&devnet, 30);
    let daemon = devnet.daemon_url();
    let built = build(&devnet, 0).await;
    let body = request("submit_transaction", json!({ "data": built["tx_as_hex"] }));
    let send = || post(&daemon, None, body.clone());
    let inject =
        |kind| devnet.control().fault(Fault::once(Endpoint::Daemon, "submit_transaction", kind));

    inject(FaultKind::AnswerLostBeforeDoing);
    assert!(send().await.is_err());
    inject(FaultKind::Http500);
    assert_eq!(send().await.unwrap().0, 500);
    let rejecting_fault = json!({
        "endpoint": "daemon", "method": "submit_transaction", "kind": "refuse",
        "error_kind": "MEMPOOL_MEMORY_LIMIT",
    });
    control(&devnet, "fault", rejecting_fault).await;
    let (_, text) = send().await.unwrap();
    assert!(text.contains("MEMPOOL_MEMORY_LIMIT"), "{text}");
    assert!(devnet.control().state().mempool.is_empty(), "none of these may be carried out");

    inject(FaultKind::AnswerLostAfterDoing);
    assert!(send().await.is_err());
    assert_eq!(devnet.control().state().mempool.len(), 1);
    devnet.control().drop_mempool();
    inject(FaultKind::TimeOutAfterDoing);
    let mut hanging = Box::pin(send());
    // The request has its own deadline, which also ends this loop if it is never executed.
    let mut is_executed = false;
    while !is_executed {
        is_executed = devnet.control().state().mempool.len() == 1;
        let wait = std::time::Duration::from_millis(150);
        let response = tokio::time::timeout(wait, &mut hanging).await;
        assert!(response.is_err(), "{response:?}");
    }
    drop(hanging);
    assert!(devnet.control().state().faults.is_empty());
    let (_, text) = send().await.unwrap();
    assert!(text.contains("TX_ALREADY_IN_MEMPOOL"), "{text}");
}

#[tokio::test]
async fn stalled_and_dropped_transactions_do_not_execute() {
    let devnet = start(config(1)).await;
    fund(&devnet, 30);
    let daemon = devnet.daemon_url();
    let built = build(&devnet, 0).await;
    let data = json!({ "data": built["tx_as_hex"] });
    control(&devnet, "stall_execution", json!({ "stalled": true })).await;
    call_ok(&daemon, "submit_transaction", data.clone()).await;
    control(&devnet, "produce_blocks", json!({ "count": 3 })).await;
    assert!(devnet.control().state().executed.is_empty());
    let dropped = control(&devnet, "drop_mempool", json!({})).await;
    assert_eq!(dropped["dropped"], 1);
    let unknown = call(&daemon, "get_transaction", json!({ "hash": built["hash"] })).await;
    assert_eq!(unknown["error"]["code"], -32_004);
    control(&devnet, "stall_execution", json!({ "stalled": false })).await;
    call_ok(&daemon, "submit_transaction", data).await;
    control(&devnet, "produce_blocks", json!({})).await;
    assert_eq!(devnet.control().state().executed.len(), 1);
}

#[tokio::test]
async fn daemons_share_a_chain_until_one_is_partitioned() {
    let devnet = start_with_two_daemons().await;
    let urls = devnet.daemon_urls();
    let height = async |index: usize| get(&urls[index], "get_height").await;
    devnet.control().produce_blocks(3, None).unwrap();
    assert_eq!((height(0).await, height(1).await), (json!(3), json!(3)));

    control(&devnet, "sync", json!({ "daemon": 1, "synced": false })).await;
    devnet.control().produce_blocks(5, None).unwrap();
    let own = mine(&urls[1], &devnet.control().foreign_address()).await;
    assert_eq!((height(0).await, height(1).await), (json!(8), json!(4)));
    let status = get(&urls[1], "p2p_status").await;
    assert_eq!((&status["our_topoheight"], &status["best_topoheight"]), (&json!(4), &json!(8)));
    assert_eq!(
        call_error_kind(&urls[0], "get_block_by_hash", json!({ "hash": own })).await,
        "INVALID_PARAMS"
    );

    control(&devnet, "sync", json!({ "daemon": 1, "synced": true })).await;
    devnet.control().produce_blocks(1, None).unwrap();
    assert_eq!(block(&urls[0], own).await["block_type"], "Side");
    assert_eq!(height(0).await, height(1).await);

    control(&devnet, "daemon", json!({ "daemon": 0, "running": false })).await;
    assert!(post(&urls[0], None, request("get_height", Value::Null)).await.is_err());
    assert_eq!(height(1).await, json!(9));
    control(&devnet, "daemon", json!({ "daemon": 0, "running": true })).await;
    assert_eq!(height(0).await, json!(9));
}

#[tokio::test]
async fn invalid_control_calls_are_rejected() {
    let devnet = start(config(1)).await;
    let assert_rejected =
        |call, params, reason| assert_control_rejected(&devnet, call, params, reason);
    assert_rejected("rewind", json!({ "count": 5 }), "cannot rewind 5 blocks").await;
    let bad_address = json!({ "miner": "xel:bad" });
    assert_rejected("produce_blocks", bad_address, "not a valid address on this network").await;
    assert_rejected("nonsense", json!({}), "nonsense").await;
    let fourth = json!({ "daemon": 3, "on": true });
    assert_rejected("daemon", fourth, "daemon 3 does not exist").await;
    assert_rejected("rewind", json!({ "cuont": 5 }), "cuont").await;
}

#[tokio::test]
async fn auto_mining_moves_the_chain() {
    let mut config = config(1);
    config.auto_mine_every_ms = Some(5);
    let devnet = start(config).await;
    let mut socket = events(&devnet, &["stable_height_changed"]).await;
    assert_eq!(socket.next().await.unwrap()["result"]["new_stable_height"], 1);
    control(&devnet, "auto_mine", json!({ "every_ms": null, "difficulty": 77 })).await;
    let info = get(&devnet.daemon_url(), "get_info").await;
    assert_eq!(info["difficulty"], "77");
}
