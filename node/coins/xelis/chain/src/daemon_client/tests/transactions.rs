//! Tests that a transaction's status is the same with every daemon release, and with a daemon whose
//! errors have no kind and different messages.

use serde_json::{Value, json};

use super::{client, hash, replay, responding_with};
use crate::daemon::{Execution, SubmitTransactionResponse};
use crate::testing::{Exchange, FakeEndpoint, POOL, Reply, exchange, exchanges_in, recorded_calls};
use crate::{ChainError, DaemonClient, Hash, PayoutDaemon};

/// Returns an exchange that was recorded with a daemon release after 1.23.
fn after_1_23(method: &str, note: &str) -> Exchange {
    exchanges_in(include_str!("../../../testdata/daemon-after-1.23.jsonl"))
        .find(|exchange| exchange.method() == method && exchange.note == note)
        .unwrap_or_else(|| panic!("{method} ({note})"))
}

/// Replaces the kind and message of an error response with uninformative ones.
pub(super) fn with_generic_errors(response: &Value) -> Value {
    let mut response = response.clone();
    if response["error"].is_object() {
        response["error"]["kind"] = json!("UNSPECIFIED");
        response["error"]["message"] = json!("Computer says no");
    }
    response
}

/// A daemon's responses about one transaction, by method.
#[derive(Clone)]
struct Responses {
    executor: Value,
    transactions: Value,
    pending: Value,
    submit: Value,
}

impl Responses {
    /// Returns the responses of version 1.23 that were recorded with these notes.
    fn recorded(executor: &str, transaction: &str, pending: &str) -> (Hash, Self) {
        let transaction = exchange("daemon", "get_transaction", transaction);
        let known = transaction.response.get("result");
        let responses = Self {
            executor: exchange("daemon", "get_transaction_executor", executor).response,
            transactions: json!({"result": [known]}),
            pending: exchange("daemon", "get_mempool_cache", pending).response,
            submit: json!({"result": true}),
        };
        (hash(&transaction.param("hash")), responses)
    }

    fn with_generic_errors(&self) -> Self {
        Self {
            executor: with_generic_errors(&self.executor),
            transactions: with_generic_errors(&self.transactions),
            pending: with_generic_errors(&self.pending),
            submit: with_generic_errors(&self.submit),
        }
    }

    async fn serve(&self) -> (FakeEndpoint, DaemonClient) {
        let responses = self.clone();
        let block = exchange("daemon", "get_block_by_hash", "").response;
        let endpoint = FakeEndpoint::start(move |request| {
            let response = match request["method"].as_str().unwrap_or_default() {
                "get_transaction_executor" => &responses.executor,
                "get_transactions" => &responses.transactions,
                "get_mempool_cache" => &responses.pending,
                "submit_transaction" => &responses.submit,
                "get_block_by_hash" => {
                    let mut block = block.clone();
                    block["result"]["hash"] = request["params"]["hash"].clone();
                    return Reply::Rpc(block);
                }
                other => return Reply::error(-32601, "METHOD_NOT_FOUND", other),
            };
            Reply::Rpc(response.clone())
        })
        .await;
        let client = client(&endpoint);
        (endpoint, client)
    }
}

const NOTHING: &str = "no pending transaction";
const UNKNOWN: &str = "unknown transaction";
const EXECUTED: &str = "executed, not stable";
const REWOUND: &str = "after the rewind";

/// Recorded states: the notes of the executor, transaction and mempool exchanges, whether the
/// transaction was executed, and whether it was pending.
const STATES: [(&str, &str, &str, bool, bool); 5] = [
    (UNKNOWN, UNKNOWN, NOTHING, false, false),
    (UNKNOWN, "built but never sent", NOTHING, false, false),
    ("pending", "pending", "one pending", false, true),
    (EXECUTED, EXECUTED, NOTHING, true, false),
    (REWOUND, REWOUND, NOTHING, false, false),
];

#[tokio::test]
async fn recorded_states_are_detected_regardless_of_error_text() -> anyhow::Result<()> {
    for (executor, transaction, pending, is_executed, is_pending) in STATES {
        let (tx, responses) = Responses::recorded(executor, transaction, pending);
        for responses in [responses.with_generic_errors(), responses] {
            let (_endpoint, client) = responses.serve().await;
            let execution = client.execution(tx).await?;
            assert_eq!(execution.is_some(), is_executed, "{transaction}");
            assert_eq!(client.is_pending(tx).await?, is_pending, "{transaction}");
            if let Some(execution) = execution {
                let result = &responses.executor["result"];
                assert_eq!(execution.topoheight, result["block_topoheight"]);
                assert_eq!(execution.block_hash.to_string(), result["block_hash"]);
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn releases_after_1_23_are_supported() -> anyhow::Result<()> {
    let rejection = after_1_23("get_transaction_executor", "unknown transaction");
    let unknown = after_1_23("get_transactions", "unknown transaction: null");
    let tx = hash(&rejection.param("hash"));
    let (_endpoint, client) = replay(&[&rejection, &unknown, &unknown]).await;
    assert_eq!(client.execution(tx).await?, None);
    assert!(!client.is_pending(tx).await?);

    let rejection = after_1_23("get_transaction_executor", "pending, not executed");
    let known = after_1_23("get_transactions", "pending, not executed");
    let tx = hash(&rejection.param("hash"));
    let (endpoint, client) = replay(&[&rejection, &known, &known]).await;
    assert_eq!(client.execution(tx).await?, None);
    assert!(client.is_pending(tx).await?);
    assert_eq!(endpoint.requests()[1]["params"], known.request["params"]);

    let executed = after_1_23("get_transaction_executor", "an executed one");
    let (_endpoint, client) = replay(&[&executed]).await;
    let execution = client.execution(hash(&executed.param("hash"))).await?;
    assert_eq!(execution.map(|execution| execution.topoheight), Some(1383));
    for (note, expected) in [
        ("sent", SubmitTransactionResponse::Accepted),
        ("sent again", SubmitTransactionResponse::AlreadyPending),
    ] {
        let sent = after_1_23("submit_transaction", note);
        let (_endpoint, client) = replay(&[&sent]).await;
        let bytes = hex::decode(sent.param("data"))?;
        assert_eq!(client.submit_transaction(&bytes).await?, expected);
        // This hash is used to query the transaction's status.
        assert_eq!(Hash::of(&bytes), tx);
    }
    Ok(())
}

#[tokio::test]
async fn execution_lookup_falls_back_to_the_transaction() -> anyhow::Result<()> {
    let mut known = after_1_23("get_transactions", "an executed one and an unknown one");
    let executed = known.response["result"][0].clone();
    known.response["result"] = json!([executed]);
    let (tx, executor) = (&executed["hash"], &executed["executed_in_block"]);
    let tx = hash(tx.as_str().unwrap_or_default());
    let rejection = after_1_23("get_transaction_executor", "unknown transaction");
    let mut block = exchange("daemon", "get_block_by_hash", "");
    block.response["result"]["hash"] = executor.clone();
    let (_endpoint, client) = replay(&[&rejection, &known, &block]).await;
    let expected = Execution {
        block_hash: hash(executor.as_str().unwrap_or_default()),
        topoheight: block.response["result"]["topoheight"].as_u64().unwrap_or(0),
    };
    assert_eq!(client.execution(tx).await?, Some(expected));

    // The block was removed from the order between the requests.
    for field in ["topoheight", "miner_reward", "total_fees"] {
        block.response["result"][field] = Value::Null;
    }
    let (_endpoint, client) = replay(&[&rejection, &known, &block]).await;
    assert_eq!(client.execution(tx).await?, None);
    // The response is for a different transaction than the requested one.
    let (_endpoint, client) = replay(&[&rejection, &known]).await;
    assert!(client.execution(Hash([1; 32])).await.is_err());
    Ok(())
}

#[tokio::test]
async fn daemon_failure_on_transaction_lookup_is_an_error() {
    for reply in [
        Reply::error(-32004, "POISON_ERROR", "Poison Error: lock"),
        Reply::error(-32004, "DATABASE_ERROR", "Unexpected error on database"),
        Reply::error(-32603, "INTERNAL_ERROR", "Data not found on disk"),
        Reply::error(-32004, "UNSPECIFIED", "every question is refused"),
        Reply::Raw(500, b"not found".to_vec()),
        Reply::result(json!([])),
        Reply::result(json!([null, null])),
    ] {
        let (_endpoint, client) = responding_with(reply).await;
        assert!(client.execution(Hash([1; 32])).await.is_err());
        assert!(client.is_pending(Hash([1; 32])).await.is_err());
    }
}

#[tokio::test]
async fn requeued_transaction_of_an_orphaned_block_is_pending() -> anyhow::Result<()> {
    let (tx, mut responses) = Responses::recorded(REWOUND, REWOUND, "one pending");
    responses.pending["result"]["txs"] = json!([Hash([1; 32]), tx]);
    let (endpoint, client) = responses.serve().await;
    assert!(client.is_pending(tx).await?);
    assert_eq!(endpoint.requests()[1]["params"], json!({"address": POOL}));
    Ok(())
}

#[tokio::test]
async fn recorded_transaction_submissions_are_classified() -> anyhow::Result<()> {
    let mut seen = std::collections::BTreeMap::new();
    for recorded in recorded_calls("submit_transaction") {
        let (endpoint, client) = replay(&[&recorded]).await;
        let bytes = hex::decode(recorded.param("data"))?;
        let response = client.submit_transaction(&bytes).await?;
        let sent = &endpoint.requests()[0]["params"]["data"];
        assert_eq!(*sent, json!(recorded.param("data")));
        let error = recorded.response["error"]["kind"].as_str().unwrap_or("none");
        let expected = match error {
            "none" => "Accepted",
            "TX_ALREADY_IN_MEMPOOL" => "AlreadyPending",
            "TX_ALREADY_IN_BLOCKCHAIN" => "AlreadyExecuted",
            "TX_NONCE_ALREADY_USED" | "INVALID_NONCE" => "NonceConflict",
            "INVALID_REFERENCE_BLOCK_HEIGHT" => "TryLater",
            "INVALID_TX_FEE" | "INVALID_SIGNATURE" | "INVALID_PARAMS" => "Rejected",
            other => panic!("unexpected kind {other}"),
        };
        let name = format!("{response:?}");
        assert!(name.starts_with(expected), "{error}: {name}");
        *seen.entry(expected).or_insert(0) += 1;
    }
    assert_eq!(seen.len(), 6, "{seen:?}");
    Ok(())
}

#[tokio::test]
async fn unspecified_rejection_is_classified_from_chain_state() -> anyhow::Result<()> {
    // A complete transaction of the pool, so that its hash and account are real.
    let sent = after_1_23("submit_transaction", "sent");
    let bytes = hex::decode(sent.param("data"))?;
    let known = after_1_23("get_transactions", "pending, not executed").response;
    let executor = after_1_23("get_transaction_executor", "an executed one").response;
    let not_executed = after_1_23("get_transaction_executor", "unknown transaction").response;
    let unknown = after_1_23("get_transactions", "unknown transaction: null").response;
    let none_pending = after_1_23("get_mempool_cache", "nothing pending").response;
    let another_pending = exchange("daemon", "get_mempool_cache", "one pending").response;
    let failure = json!({"error": {"code": -32603, "message": "no"}});
    for (executor, transactions, pending, expected) in [
        (&executor, &unknown, &none_pending, "AlreadyExecuted"),
        (&not_executed, &known, &none_pending, "AlreadyPending"),
        (&not_executed, &unknown, &another_pending, "NonceConflict"),
        (&not_executed, &unknown, &none_pending, "Rejected"),
        (&not_executed, &failure, &none_pending, "TryLater"),
        (&not_executed, &unknown, &failure, "TryLater"),
    ] {
        let rejection = after_1_23("submit_transaction", "sent again").response;
        let responses = Responses {
            executor: executor.clone(),
            transactions: transactions.clone(),
            pending: pending.clone(),
            submit: rejection,
        };
        let (endpoint, client) = responses.with_generic_errors().serve().await;
        let response = format!("{:?}", client.submit_transaction(&bytes).await?);
        assert!(response.starts_with(expected), "{expected}: {response}");
        if expected == "Rejected" {
            let account = after_1_23("get_mempool_cache", "nothing pending");
            let request = endpoint.requests().pop().unwrap_or_default();
            assert_eq!(request["params"], account.request["params"]);
        }
    }
    Ok(())
}

#[tokio::test]
async fn daemon_failure_on_transaction_submission_is_an_error() {
    for (code, kind) in [
        (-32603, "INTERNAL_ERROR"),
        (-32001, "INVALID_CONTEXT"),
        (-32601, "METHOD_NOT_FOUND"),
        (-32004, "DATABASE_ERROR"),
    ] {
        let (_endpoint, client) =
            responding_with(Reply::error(code, kind, "nonce already used")).await;
        let response: Result<_, ChainError> = client.submit_transaction(&[1]).await;
        assert!(response.is_err(), "{kind}: {response:?}");
    }
}
