//! Tests the daemon and wallet clients against recorded responses.

use serde_json::{Value, json};

use super::{ScriptedTransport, daemon, response};
use crate::daemon::{BlockOutcome, BlockStatus, KeyImageStatus, RejectionFlag};
use crate::daemon::{SendOutcome, TransactionStatus};
use crate::wallet::{Payee, Priority, TransferKind, code};
use crate::{Block, Daemon, DaemonSet, Failure, Hash, KeyImage, Network, Wallet, regtest};

fn hash(value: &Value) -> Hash {
    value.as_str().unwrap().parse().unwrap()
}

fn block(header: &str) -> Block {
    let id = hash(&response(header)["result"]["block_header"]["hash"]);
    let (height, blob) = (1, Vec::new());
    Block { id, height, blob }
}

#[tokio::test]
async fn busy_daemon_responses_are_errors() {
    let busy = daemon(&["06/1", "06/2", "06/3", "06/4", "06/5"]);
    assert!(!busy.info().await.unwrap().is_synchronized);
    for error in [
        busy.block_template(&regtest::address(1)).await.unwrap_err(),
        busy.submit_block(&block("04/5")).await.unwrap_err(),
        busy.send_raw_transaction(&[]).await.unwrap_err(),
        busy.tip().await.unwrap_err(),
    ] {
        assert_eq!(error.failure, Failure::Busy);
    }
}

#[tokio::test]
async fn block_is_accepted_only_if_in_main_chain() {
    let (ours, sibling) = (block("04/5"), block("04/3"));
    let submit =
        async |names: &[&str], block: &Block| daemon(names).submit_block(block).await.unwrap();
    assert!(matches!(submit(&["03/1", "04/5"], &ours).await, BlockOutcome::Accepted(_)));
    assert_eq!(submit(&["03/1", "04/5"], &sibling).await, BlockOutcome::NotInMainChain);
    assert_eq!(submit(&["03/1", "04/6"], &ours).await, BlockOutcome::NotInMainChain);
    assert!(matches!(submit(&["03/1"], &ours).await, BlockOutcome::Unverified(_)));
    assert!(matches!(submit(&["03/10"], &ours).await, BlockOutcome::Rejected(_)));
}

#[tokio::test]
async fn headers_must_match_the_request() {
    let id = block("04/3").id;
    assert!(daemon(&["04/3"]).header_by_hash(id).await.unwrap().is_orphan);
    assert!(daemon(&["04/5"]).header_by_hash(id).await.is_err());
    assert!(daemon(&["04/4"]).block_status(id, 1).await.is_err());
    assert_eq!(daemon(&["04/6"]).block_status(id, 1000).await, Ok(BlockStatus::NotReached));
    assert!(daemon(&["04/5"]).header_by_height(2).await.is_err());
    assert_eq!(daemon(&["04/7"]).headers(0..=3).await.unwrap().len(), 4);
    assert!(daemon(&["04/7"]).headers(0..=4).await.is_err());
    let sum = daemon(&["04/10"]).coinbase_sum(1, 3).await.unwrap();
    assert_eq!((sum.emission_atomic, sum.fees_atomic), (105_552_814_276_927, 0));
    assert_eq!(daemon(&["01/6"]).fee_estimate().await.unwrap().per_weight_atomic, 1_200_000);
}

#[tokio::test]
async fn unsupported_fork_is_reported_despite_missing_fields() {
    let fork = json!({"result": {"status": "OK", "blocktemplate_blob": "1111"}});
    let daemon = Daemon::new(ScriptedTransport::new("a", [fork, response("02/5")]));
    let address = regtest::address(1);
    assert_eq!(daemon.block_template(&address).await.unwrap_err().unsupported_fork(), Some(17));
    assert_eq!(daemon.block_template(&address).await.unwrap_err().code(), Some(-12));
}

#[tokio::test]
async fn transaction_outcomes_follow_flags_and_state() {
    for (name, outcome) in [
        ("12/3", SendOutcome::Accepted),
        ("12/4", SendOutcome::AlreadyKnown),
        ("12/14", SendOutcome::DoubleSpend),
        ("16/9", SendOutcome::Rejected(vec![RejectionFlag::InvalidInput])),
        ("19/4", SendOutcome::Rejected(Vec::new())),
    ] {
        assert_eq!(daemon(&[name]).send_raw_transaction(&[]).await, Ok(outcome));
    }
    let id = hash(&response("11/1")["result"]["tx_hash"]);
    for (name, status) in [
        ("12/1", TransactionStatus::Unknown),
        ("12/5", TransactionStatus::InPool { is_relayed: true }),
        ("12/11", TransactionStatus::InBlock { height: 92 }),
    ] {
        assert_eq!(daemon(&[name]).transactions(&[id]).await, Ok(vec![status]));
        assert!(daemon(&[name]).transactions(&[Hash([1; 32])]).await.is_err());
    }
    let images = daemon(&["12/11"]).transaction_key_images(id).await.unwrap().unwrap();
    let spent = daemon(&["12/6"]).is_key_image_spent(&images).await;
    assert_eq!(spent, Ok(vec![KeyImageStatus::SpentInPool; 2]));
    assert!(daemon(&["12/6"]).is_key_image_spent(&images[..1]).await.is_err());
}

#[tokio::test]
async fn only_allowed_calls_are_forwarded() {
    let daemon = daemon(&["01/1", "12/1", "01/1"]);
    for (path, body) in [
        ("/stop_daemon", "{}"),
        ("get_info", "{}"),
        ("/json_rpc", r#"{"method":"get_info","method":"flush_txpool"}"#),
        ("/json_rpc", r#"{"method":"flush_txpool","params":{"txids":[]}}"#),
        ("/json_rpc", r#"{"method":"flush_txpool","params":{"txids":[7]}}"#),
        ("/json_rpc", "["),
    ] {
        assert!(daemon.forward(path, body.as_bytes()).await.is_err(), "{path} {body}");
    }
    assert!(daemon.forward("/json_rpc", br#"{"method":"get_info"}"#).await.is_ok());
    assert!(daemon.forward("/get_transactions", b"{}").await.is_ok());
    let flush =
        serde_json::json!({"method": "flush_txpool", "params": {"txids": ["07".repeat(32)]}});
    let flush = flush.to_string();
    assert!(daemon.forward("/json_rpc", flush.as_bytes()).await.is_ok());
}

#[tokio::test]
async fn forwarded_status_is_shorter_and_means_the_same() {
    let daemon = |reply: &Value| Daemon::new(ScriptedTransport::new("a", [reply.clone()]));
    let mut whole = response("01/1");
    whole["result"]["busy_syncing"] = json!(true);
    whole["result"]["restricted"] = json!(true);
    let lent = daemon(&whole).forward("/json_rpc", br#"{"method":"get_info"}"#).await.unwrap();
    assert!(lent.len() < whole.to_string().len() / 2, "{lent:?}");
    let lent: Value = serde_json::from_slice(&lent).unwrap();
    assert_eq!(daemon(&lent).info().await.unwrap(), daemon(&whole).info().await.unwrap());
}

#[tokio::test]
async fn responses_of_a_bootstrap_node_are_errors_also_when_lent() {
    let passed_on = |name| {
        let mut reply = response(name);
        reply["result"]["untrusted"] = json!(true);
        Daemon::new(ScriptedTransport::new("a", [reply]))
    };
    let lent = passed_on("01/1").forward("/json_rpc", br#"{"method":"get_info"}"#).await.unwrap();
    let lent: Value = serde_json::from_slice(&lent).unwrap();
    for error in [
        passed_on("01/1").info().await.unwrap_err(),
        passed_on("02/2").block_template(&regtest::address(1)).await.unwrap_err(),
        passed_on("04/5").header_by_height(1).await.unwrap_err(),
        Daemon::new(ScriptedTransport::new("b", [lent])).info().await.unwrap_err(),
    ] {
        assert_eq!(error.failure, Failure::Bootstrapping);
    }

    // Its unknown outcome would hide another daemon's rejection, so nothing is sent to it.
    let set = DaemonSet::new(Network::Regtest, vec![passed_on("01/1")]);
    set.poll().await;
    let error = set.send_raw_transaction(&[]).await.outcome().unwrap_err();
    assert!(matches!(error.failure, Failure::Unhealthy(_)), "{error}");
}

#[tokio::test]
async fn the_wallet_builds_without_sending() {
    let script = ScriptedTransport::new("w", ["11/1", "11/1", "14/3"].map(response));
    let wallet = Wallet::new(script.clone(), Network::Regtest);
    let build = async |amount_atomic, count| {
        let address = regtest::address(1);
        let payees = vec![Payee { address, amount_atomic }; count];
        wallet.build_transaction(&payees, Priority::Low).await
    };
    let mut built = build(1_000_000_000_000, 3).await.unwrap();
    assert_eq!(script.requests.lock()[0]["params"]["do_not_relay"], true);
    let listed = response("11/1")["result"]["spent_key_images"]["key_images"].take();
    let mut listed: Vec<KeyImage> = serde_json::from_value(listed).unwrap();
    listed.sort();
    built.key_images.sort();
    assert_eq!((built.key_images, built.fee_atomic), (listed, 3_423_600_000));
    assert!(matches!(build(1, 3).await.unwrap_err().failure, Failure::InvalidResponse(_)));
    assert!(matches!(build(1, 16).await.unwrap_err().failure, Failure::InvalidRequest(_)));
    assert_eq!(build(1, 1).await.unwrap_err().code(), Some(code::NOT_ENOUGH_UNLOCKED_MONEY));
}

#[tokio::test]
async fn the_wallet_reports_its_state() {
    let names = ["10/1", "10/15", "10/17", "10/18", "13/1", "13/18"];
    let wallet = Wallet::new(ScriptedTransport::new("w", names.map(response)), Network::Regtest);
    assert_eq!(wallet.balance().await.unwrap_err().code(), Some(code::NOT_OPEN));
    assert_eq!(wallet.balance().await.unwrap().unlocked_atomic, 70_368_609_960_000);
    assert_eq!(wallet.tip_height().await, Ok(91));
    assert_eq!(wallet.unspent_outputs().await.unwrap()[1].height, 2);
    assert_eq!(wallet.transfers(92..=92).await.unwrap()[0].kind, TransferKind::Out);
    assert_eq!(wallet.transfers(61..=61).await.unwrap()[0].kind, TransferKind::Block);
}
