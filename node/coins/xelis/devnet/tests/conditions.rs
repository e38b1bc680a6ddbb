//! Behaviour of official daemons and wallets under adverse conditions, which a pool must tolerate.

use crate::common::*;
use raftpool_xelis_chain::{Address, BlockHeader, Network};
use raftpool_xelis_devnet::{Devnet, Dialect};
use serde_json::{Value, json};

/// One coin, in atomic units.
const COIN: u64 = 100_000_000;

/// Funds both the wallet and the foreign miner, and returns the wallet's address.
fn fund_both(devnet: &Devnet) -> String {
    let pool = fund(devnet, 30);
    devnet.control().produce_blocks(30, None).unwrap();
    pool
}

/// Builds and submits a payment from the wallet to a new account.
async fn pay(devnet: &Devnet, nonce: u64, limit: Option<u64>) -> Value {
    let payee = devnet.control().address_from_seed(&format!("payee {nonce}"));
    let mut params = build_params(&[(&payee, 1_000)], nonce);
    params["fee_limit"] = json!(limit);
    let built = call_ok(&devnet.wallet_url(), "build_transaction", params).await;
    submit(devnet, &built).await;
    built
}

async fn template(devnet: &Devnet) -> BlockHeader {
    let params = json!({ "address": devnet.control().wallet_address() });
    let response = call_ok(&devnet.daemon_url(), "get_block_template", params).await;
    header(&response)
}

#[tokio::test]
async fn history_applies_skip_before_filters() {
    let devnet = start(config(1)).await;
    let pool = fund_both(&devnet);
    for nonce in 0..4 {
        pay(&devnet, nonce, None).await;
        devnet.control().produce_blocks(1, None).unwrap();
        devnet.control().produce_blocks(2, Some(&pool)).unwrap();
    }
    let spends = async |mut params: Value| {
        for unwanted in ["accept_coinbase", "accept_incoming", "accept_blob"] {
            params[unwanted] = json!(false);
        }
        let list = call_ok(&devnet.wallet_url(), "list_transactions", params).await;
        let entries = list.as_array().unwrap().iter();
        let spend =
            |entry: &Value| (entry["outgoing"]["nonce"].clone(), entry["topoheight"].clone());
        entries.map(spend).collect::<Vec<_>>()
    };
    let all = spends(json!({})).await;
    assert_eq!(all.len(), 4);
    assert_eq!(all[0].0, 3);
    // Two of the first three entries are coinbases.
    assert_eq!(spends(json!({ "skip": 3 })).await, all[1..]);
    assert_eq!(spends(json!({ "skip": 2, "limit": 1 })).await, all[..1]);
    let before = all[1].1.as_u64().unwrap() - 1;
    assert_eq!(spends(json!({ "max_topoheight": before })).await, all[2..]);
}

#[tokio::test]
async fn third_party_blob_appears_in_wallet_history() {
    let devnet = start(config(1)).await;
    fund_both(&devnet);
    control(&devnet, "send_blob", json!({})).await;
    devnet.control().produce_blocks(1, None).unwrap();
    let mut spends = json!({ "accept_coinbase": false, "accept_incoming": false, "limit": 5 });
    let list = call_ok(&devnet.wallet_url(), "list_transactions", spends.clone()).await;
    assert_eq!(list.as_array().unwrap().len(), 1);
    assert!(list[0].get("outgoing").is_none());
    let sender = devnet.control().foreign_address();
    assert_eq!(list[0]["incoming_blob"]["from"], sender);
    spends["accept_blob"] = json!(false);
    let list = call_ok(&devnet.wallet_url(), "list_transactions", spends).await;
    assert_eq!(list, json!([]));
}

#[tokio::test]
async fn template_timestamp_may_precede_its_parent() {
    let devnet = start(config(1)).await;
    let mut socket = events(&devnet, &["new_block_template"]).await;
    let ahead = json!({ "ahead_ms": 1_900 });
    control(&devnet, "produce_blocks", ahead).await;
    let parent = get(&devnet.daemon_url(), "get_top_block").await;
    let parent_ms = parent["timestamp"].as_u64().unwrap();
    // The first template gets the parent's timestamp, and later ones get the daemon's time.
    let announced = header(&socket.next().await.unwrap()["result"]);
    assert_eq!(announced.timestamp_ms, parent_ms);
    let requested = template(&devnet).await;
    assert!(requested.timestamp_ms < parent_ms);
    let daemon = devnet.daemon_url();
    assert_eq!(
        call_error_kind(&daemon, "submit_block", submission(&requested)).await,
        "TIMESTAMP_IS_LESS_THAN_PARENT"
    );
    assert_eq!(call_ok(&daemon, "submit_block", submission(&announced)).await, true);
    let too_far = json!({ "ahead_ms": 60_000 });
    let reason = "is greater than current time";
    assert_control_rejected(&devnet, "produce_blocks", too_far, reason).await;
}

#[tokio::test]
async fn daemon_without_peers_forks_and_appears_synced() {
    let devnet = start_with_two_daemons().await;
    devnet.control().produce_blocks(3, None).unwrap();
    let alone = json!({ "daemon": 1, "count": 0 });
    control(&devnet, "peers", alone).await;
    devnet.control().produce_blocks(20, None).unwrap();
    let url = &devnet.daemon_urls()[1];
    let status = get(url, "p2p_status").await;
    assert_eq!(status["peer_count"], 0);
    assert_eq!(status["best_topoheight"], 0);
    assert_eq!(status["median_topoheight"], 3);
    assert_eq!(status["our_topoheight"], 3);
    let params = json!({ "address": devnet.control().wallet_address() });
    let own = header(&call_ok(url, "get_block_template", params).await);
    assert_eq!(call_ok(url, "submit_block", submission(&own)).await, true);
    assert_eq!(get(url, "get_height").await, 4);
    let back = json!({ "daemon": 1, "count": 8 });
    control(&devnet, "peers", back).await;
    assert_eq!(get(url, "get_height").await, 23);
    let status = get(url, "p2p_status").await;
    assert_eq!(status["best_topoheight"], status["our_topoheight"]);
}

#[tokio::test]
async fn two_contract_calls_pay_a_miner_more_than_five_coins() {
    let devnet = start(config(1)).await;
    let pool = fund_both(&devnet);
    let gas = json!({ "gas_atomic": 5 * COIN });
    for _ in 0..2 {
        control(&devnet, "call_contract", gas.clone()).await;
    }
    let found = template(&devnet).await;
    assert_eq!(found.transactions.len(), 2);
    let daemon = devnet.daemon_url();
    assert_eq!(call_ok(&daemon, "submit_block", submission(&found)).await, true);
    let hash = json!({ "hash": found.block_hash().to_string() });
    let block = call_ok(&daemon, "get_block_by_hash", hash).await;
    let fees = block["total_fees"].as_u64().unwrap();
    assert!((7 * COIN..7 * COIN + COIN / 100).contains(&fees), "{fees}");
    assert_eq!(block["total_fees_burned"], 3 * COIN);
    let info = get(&daemon, "get_info").await;
    assert_eq!(info["burned_supply"], 3 * COIN);
    assert_eq!(block["miner"], pool);
}

#[tokio::test]
async fn base_fee_excludes_transactions_with_low_fee_limit() {
    let devnet = start(config(1)).await;
    fund_both(&devnet);
    let low_limit = pay(&devnet, 0, None).await;
    let full = json!({ "per_kib_atomic": 30_000 });
    control(&devnet, "blocks_ask", full).await;
    devnet.control().produce_blocks(3, None).unwrap();
    let state = devnet.control().state();
    assert_eq!((state.mempool.len(), state.executed.len()), (1, 0));
    let usual = json!({ "per_kib_atomic": 10_000 });
    control(&devnet, "blocks_ask", usual).await;
    devnet.control().produce_blocks(1, None).unwrap();
    assert_eq!(devnet.control().state().executed.len(), 1);

    // The chain charges the raised base fee and refunds the rest of the limit.
    let limit = 1_000_000;
    let fee = low_limit["fee"].as_u64().unwrap();
    let high_limit = pay(&devnet, 1, Some(limit)).await;
    let full = json!({ "per_kib_atomic": 100_000 });
    control(&devnet, "blocks_ask", full).await;
    devnet.control().produce_blocks(1, None).unwrap();
    let hash = json!({ "hash": high_limit["hash"] });
    let executed = call_ok(&devnet.daemon_url(), "get_transaction", hash).await;
    let charged = devnet.control().state().executed[1].fee_atomic;
    assert_eq!(charged, fee + 2 * 90_000);
    // The daemon's report omits the fee for the new account.
    assert_eq!(executed["fee_paid"], charged - 100_000);
    assert_eq!(executed["fee_refund"], limit - charged + 100_000);
    let estimate = get(&devnet.daemon_url(), "get_estimated_fee_per_kb").await;
    assert_eq!(estimate["predicated_fee_per_kb"], 100_000);
}

#[tokio::test]
async fn lost_events_are_not_redelivered() {
    let devnet = start(config(1)).await;
    let mut socket = events(&devnet, &["new_block"]).await;
    control(&devnet, "lose_events", json!({ "changes": 2 })).await;
    for _ in 0..3 {
        devnet.control().produce_blocks(1, None).unwrap();
    }
    assert_eq!(socket.next().await.unwrap()["result"]["height"], 3);
}

#[tokio::test]
async fn offline_wallet_fails_build_with_unspecified_error() {
    let devnet = start(config(1)).await;
    fund_both(&devnet);
    devnet.control().set_wallet_online(0, false).unwrap();
    let payee = devnet.control().address_from_seed("a");
    let params = build_params(&[(&payee, 1_000)], 0);
    let kind = call_error_kind(&devnet.wallet_url(), "build_transaction", params).await;
    assert_eq!(kind, "UNSPECIFIED");
}

#[tokio::test]
async fn wallet_estimates_the_fee_of_transfers_that_it_cannot_build() {
    let devnet = start(config(1)).await;
    let (pool, url) = (fund_both(&devnet), devnet.wallet_url());
    let payee = Address::parse(&devnet.control().address_from_seed("a"), Network::Devnet).unwrap();
    let data = [&[0, 6][..], &1_u128.to_be_bytes()].concat();
    let wide = Address::with_data(*payee.public_key(), data, Network::Devnet).unwrap();
    for address in [pool.as_str(), wide.as_str()] {
        let params = json!({ "transfers": transfers(&[(address, 1_000)]) });
        assert!(call_ok(&url, "estimate_fees", params).await.as_u64() > Some(0));
    }
    let params = build_params(&[(&pool, 1_000)], 0);
    let kind = call_error_kind(&url, "build_transaction", params).await;
    assert_eq!(kind, "SENDER_IS_RECEIVER");
    let params = build_params(&[(payee.as_str(), 1_000), (wide.as_str(), 1_000)], 0);
    let body = request("build_transaction", params);
    let response = post(&url, Some(("wallet", "wallet")), body).await;
    assert!(!response.unwrap_err().is_timeout());
    build(&devnet, 0).await;
}

/// Returns the errors for a pending transaction's executor, a repeated submission, an unknown block
/// and missing parameters.
async fn error_responses(devnet: &Devnet, sent: &Value) -> [Value; 4] {
    let daemon = devnet.daemon_url();
    let hash = json!({ "hash": sent["hash"] });
    let again = json!({ "data": sent["tx_as_hex"] });
    let unknown = json!({ "hash": "1".repeat(64) });
    [
        call(&daemon, "get_transaction_executor", hash).await["error"].clone(),
        call(&daemon, "submit_transaction", again).await["error"].clone(),
        call(&daemon, "get_block_by_hash", unknown).await["error"].clone(),
        call(&daemon, "get_transaction_executor", json!({})).await["error"].clone(),
    ]
}

#[tokio::test]
async fn dialects_differ_in_messages_but_not_in_codes() {
    let devnet = start(config(1)).await;
    fund_both(&devnet);
    let sent = pay(&devnet, 0, None).await;
    let plain = error_responses(&devnet, &sent).await;
    assert_eq!(plain[0]["message"], "Transaction not found in any block");
    control(&devnet, "dialect", json!({ "dialect": "other-words" })).await;
    let other = error_responses(&devnet, &sent).await;
    for (plain, other) in plain.iter().zip(&other) {
        assert_eq!(plain["code"], other["code"]);
        assert_ne!(plain["message"], other["message"]);
        assert_eq!(other["message"], "Declined");
    }
    assert_eq!(other[0]["kind"], "UNSPECIFIED");
    assert_eq!(other[1]["kind"], "TX_ALREADY_IN_MEMPOOL");
    assert_eq!(other[2]["kind"], "INVALID_PARAMS");
    assert_eq!(devnet.control().state().daemons[0].dialect, Dialect::OtherWords);
    let unknown = json!({ "dialect": "1.2" });
    assert_control_rejected(&devnet, "dialect", unknown, "other-words").await;
}

#[tokio::test]
async fn lagging_daemon_accepts_block_after_catching_up() {
    let devnet = start_with_two_daemons().await;
    let slower = json!({ "daemon": 1, "synced": false });
    control(&devnet, "sync", slower).await;
    devnet.control().produce_blocks(1, None).unwrap();
    let found = submission(&template(&devnet).await);
    let url = &devnet.daemon_urls()[1];
    assert_eq!(call_error_kind(url, "submit_block", found.clone()).await, "INVALID_TIPS_NOT_FOUND");
    let caught_up = json!({ "daemon": 1, "synced": true });
    control(&devnet, "sync", caught_up).await;
    // An internal daemon failure looks like a rejection, but a retry succeeds.
    let failing = json!({ "endpoint": "daemon", "method": "submit_block", "kind": "refuse" });
    control(&devnet, "fault", failing).await;
    let failure = call(url, "submit_block", found.clone()).await;
    assert_eq!(failure["error"]["code"], -32_004);
    assert_eq!(call_ok(url, "submit_block", found).await, true);
}
