use super::*;
use crate::testing::{
    Exchange, FakeEndpoint, POOL, Reply, assert_contains, exchange, recorded_calls,
};

const TIMEOUT: Duration = Duration::from_secs(10);
const FIRST_PAYOUT: &str = "payout 1: build, no broadcast";

fn client(endpoint: &FakeEndpoint) -> WalletClient {
    WalletClient::new(&endpoint.url, "u", "p", Network::Devnet, TIMEOUT).expect("a plain URL")
}

async fn replay(exchanges: Vec<Exchange>) -> (FakeEndpoint, WalletClient) {
    let endpoint = FakeEndpoint::replaying(exchanges).await;
    let client = client(&endpoint);
    (endpoint, client)
}

fn any(method: &str) -> Exchange {
    exchange("wallet", method, "")
}

/// Returns the exchanges that precede a build, followed by `build`.
fn build_script(build: Exchange) -> Vec<Exchange> {
    vec![any("get_network"), any("get_address"), any("clear_tx_cache"), build]
}

fn transfers(recorded: &Exchange) -> Vec<Transfer> {
    let list = recorded.request["params"]["transfers"].as_array();
    let transfer = |transfer: &Value| Transfer {
        destination: Address::deserialize(&transfer["destination"]).expect("a recorded address"),
        amount_atomic: transfer["amount"].as_u64().unwrap_or_default(),
    };
    list.into_iter().flatten().map(transfer).collect()
}

fn nonce(recorded: &Exchange) -> u64 {
    recorded.request["params"]["nonce"].as_u64().unwrap_or_default()
}

fn fee(recorded: &Exchange) -> u64 {
    recorded.response["result"]["fee"].as_u64().unwrap_or_default()
}

#[tokio::test]
async fn recorded_wallet_state_is_read_with_authentication() -> anyhow::Result<()> {
    let script = vec![
        any("get_network"),
        any("get_address"),
        any("is_online"),
        any("get_topoheight"),
        any("get_balance"),
        any("clear_tx_cache"),
    ];
    let (endpoint, client) = replay(script).await;
    assert_eq!(client.address().await?, POOL);
    assert!(client.is_online().await?);
    assert_eq!(client.topoheight().await?, 44);
    assert_eq!(client.balance_atomic().await?, 1_930_235_666);
    client.clear_transaction_cache().await?;
    assert!(endpoint.authorizations().iter().all(|header| header.as_deref() == Some("Basic dTpw")));
    assert_eq!(endpoint.requests()[0].get("params"), None);
    assert_eq!(endpoint.requests()[4]["params"], json!({"asset": "0".repeat(64)}));
    assert!(!format!("{client:?}").contains("\"p\""));
    Ok(())
}

#[tokio::test]
async fn recorded_history_yields_nonce_fee_and_amount() -> anyhow::Result<()> {
    let end = Exchange::synthetic("list_transactions", json!({"jsonrpc": "2.0", "result": []}));
    let (_endpoint, client) = replay(vec![any("list_transactions"), end]).await;
    let spends = client.spends(0).await?;
    let summary = |spend: &WalletSpend| {
        let amount = spend.transfers[0].amount_atomic;
        (spend.nonce, spend.fee_atomic, amount)
    };
    assert_eq!(summary(&spends[0]), (1, 125_000, 1_000_000));
    assert_eq!(summary(&spends[1]), (0, 230_000, 100_000_000));
    assert_eq!(spends[0].topoheight, 46);
    assert!(spends[0].timestamp_ms > Some(1_700_000_000_000), "{spends:?}");
    Ok(())
}

/// How a fake wallet pages through its history.
#[derive(Debug, Clone, Copy, PartialEq)]
enum WalletBehavior {
    /// Applies `skip` before filtering by kind, like the official wallet.
    Official,
    /// Returns at most seven entries, regardless of the requested limit.
    Bounded,
    /// Ignores topoheight filters and returns its newest entries.
    Old,
    /// Ignores the filters by kind.
    Unfiltered,
}

/// Entry kinds and the request parameters that select them.
const KINDS: [(&str, &str); 4] = [
    ("outgoing", "accept_outgoing"),
    ("coinbase", "accept_coinbase"),
    ("burn", "accept_burn"),
    ("incoming_blob", "accept_blob"),
];

/// Creates a history with `coinbases` coinbase entries and one incoming blob before each spend.
fn entries(spends: u64, coinbases: u64) -> Vec<Value> {
    let mut topoheight = 0;
    let mut entries = Vec::new();
    let mut add = |kind: &str, content: Value| {
        topoheight += 1;
        entries.push(json!({"hash": format!("{topoheight:064x}"), "topoheight": topoheight,
            "timestamp": 0, kind: content}));
    };
    for nonce in 0..spends {
        for _ in 0..coinbases {
            add("coinbase", json!({"reward": 1}));
        }
        add("incoming_blob", json!({"from": POOL, "destinations": [], "data": null}));
        match nonce % 5 {
            4 => add("burn", json!({"asset": NATIVE_ASSET, "amount": 1, "fee": 1, "nonce": nonce})),
            _ => add("outgoing", json!({"transfers": [], "fee": 1, "nonce": nonce})),
        }
    }
    entries.reverse();
    entries
}

fn list(entries: &[Value], params: &Value, behavior: WalletBehavior) -> Value {
    let number = |name: &str| params[name].as_u64();
    let last = number("max_topoheight").filter(|_| behavior != WalletBehavior::Old);
    let is_requested = |entry: &&Value| {
        let kind = KINDS.iter().find(|(kind, _)| !entry[kind].is_null());
        let accept = kind.map(|(_, accept)| &params[accept]);
        behavior == WalletBehavior::Unfiltered
            || accept.is_none_or(|accept| *accept != json!(false))
    };
    let bound = if behavior == WalletBehavior::Bounded { 7 } else { u64::MAX };
    let limit = number("limit").unwrap_or(u64::MAX).min(bound);
    entries
        .iter()
        .filter(|entry| last.is_none_or(|last| entry["topoheight"].as_u64() <= Some(last)))
        .skip(number("skip").unwrap_or(0) as usize)
        .filter(is_requested)
        .take(limit as usize)
        .cloned()
        .collect()
}

/// Returns the nonces read from a generated history, and the number of requests sent.
async fn read_nonces(
    behavior: WalletBehavior,
    (spends, coinbases): (u64, u64),
    from_nonce: u64,
) -> anyhow::Result<(Vec<u64>, usize)> {
    let entries = entries(spends, coinbases);
    let respond =
        move |request: &Value| Reply::result(list(&entries, &request["params"], behavior));
    let endpoint = FakeEndpoint::start(respond).await;
    let client = client(&endpoint);
    let spends = client.spends(from_nonce).await?;
    let nonces = spends.iter().map(|spend| spend.nonce).collect();
    Ok((nonces, endpoint.count("list_transactions")))
}

#[tokio::test]
async fn all_spends_are_read_under_every_pagination_behavior() -> anyhow::Result<()> {
    for behavior in [
        WalletBehavior::Official,
        WalletBehavior::Bounded,
        WalletBehavior::Old,
        WalletBehavior::Unfiltered,
    ] {
        for (spends, coinbases) in [(0, 0), (1, 0), (20, 0), (250, 0), (120, 20)] {
            let expected: Vec<u64> = (0..spends).rev().collect();
            let (nonces, _) = read_nonces(behavior, (spends, coinbases), 0).await?;
            assert_eq!(nonces, expected, "{behavior:?}, {coinbases} coinbases between");
        }
    }
    Ok(())
}

#[tokio::test]
async fn history_is_read_only_back_to_requested_nonce() -> anyhow::Result<()> {
    let (nonces, requests) = read_nonces(WalletBehavior::Official, (250, 3), 240).await?;
    assert_eq!(nonces[..10], [249, 248, 247, 246, 245, 244, 243, 242, 241, 240]);
    // Incoming blobs fill half of each page.
    assert_eq!(requests, 2);
    Ok(())
}

#[tokio::test]
async fn oversized_page_is_requested_in_parts() -> anyhow::Result<()> {
    let entries = entries(30, 0);
    let endpoint = FakeEndpoint::start(move |request| {
        let params = &request["params"];
        match params["limit"].as_u64() {
            // Transfers may carry extra data of any length.
            Some(6..) => Reply::Raw(200, vec![b' '; 5 * 1024 * 1024]),
            _ => Reply::result(list(&entries, params, WalletBehavior::Official)),
        }
    })
    .await;
    let client = client(&endpoint);
    assert_eq!(client.spends(0).await?.len(), 30);
    Ok(())
}

#[tokio::test]
async fn non_transfer_spend_is_reported_with_its_kind() -> anyhow::Result<()> {
    let entries = entries(5, 0);
    let respond = move |request: &Value| {
        Reply::result(list(&entries, &request["params"], WalletBehavior::Official))
    };
    let endpoint = FakeEndpoint::start(respond).await;
    let client = client(&endpoint);
    let uses: Vec<Option<String>> =
        client.spends(3).await?.into_iter().map(|s| s.other_use).collect();
    assert_eq!(uses[..2], [Some("burn".to_owned()), None]);
    Ok(())
}

#[tokio::test]
async fn recorded_fee_estimate_is_read() -> anyhow::Result<()> {
    let recorded = any("estimate_fees");
    let (endpoint, client) = replay(vec![recorded.clone()]).await;
    assert_eq!(client.estimate_fee_atomic(&transfers(&recorded)).await?, 230_000);
    assert_eq!(endpoint.requests()[0]["params"], recorded.request["params"]);
    Ok(())
}

#[tokio::test]
async fn every_recorded_build_passes_the_checks() -> anyhow::Result<()> {
    let (mut built, mut largest) = (0, 0);
    for recorded in recorded_calls("build_transaction") {
        if !recorded.response["result"]["tx_as_hex"].is_string() {
            continue;
        }
        let requested = transfers(&recorded);
        let (endpoint, client) = replay(build_script(recorded.clone())).await;
        let transaction = client.build(&requested, nonce(&recorded), fee(&recorded)).await?;
        let result = &recorded.response["result"];
        assert_eq!(transaction.hash.to_string(), result["hash"]);
        assert_eq!(transaction.bytes.len(), result["size"]);
        assert_eq!(transaction.source, POOL);
        assert_eq!(transaction.fee_atomic, result["fee"]);
        assert_eq!(transaction.reference_topoheight, result["reference"]["topoheight"]);
        let expected: Vec<(String, u64)> = requested
            .iter()
            .map(|transfer| (transfer.destination.to_string(), transfer.amount_atomic))
            .collect();
        assert_eq!(transaction.transfers, expected);
        let sent = &endpoint.requests()[3]["params"];
        assert_eq!((&sent["broadcast"], &sent["tx_as_hex"]), (&json!(false), &json!(true)));
        assert_eq!(sent["nonce"], json!(nonce(&recorded)));
        assert_eq!(sent["transfers"], recorded.request["params"]["transfers"]);
        // The fee limit must equal the fee, so that the chain cannot charge more.
        let exactly = fee(&recorded);
        assert_eq!(sent["fee"], json!({"fixed": exactly}));
        assert_eq!(sent["fee_limit"], json!(exactly));
        built += 1;
        largest = largest.max(requested.len());
    }
    assert!(built >= 10);
    assert_eq!(largest, 255);
    Ok(())
}

#[tokio::test]
async fn the_cache_is_cleared_before_every_build() -> anyhow::Result<()> {
    let recorded = exchange("wallet", "build_transaction", FIRST_PAYOUT);
    let (endpoint, client) = replay(build_script(recorded.clone())).await;
    client.build(&transfers(&recorded), 0, fee(&recorded)).await?;
    assert_eq!(
        endpoint.methods(),
        ["get_network", "get_address", "clear_tx_cache", "build_transaction"]
    );
    Ok(())
}

#[tokio::test]
async fn build_that_differs_from_request_is_rejected() {
    let good = exchange("wallet", "build_transaction", FIRST_PAYOUT);
    let requested = transfers(&good);
    let other = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
    let (hash, payees, unexpected) =
        ("BuiltWrongHash", "BuiltWrongTransfers", "UnexpectedResponse");
    for (field, value, expected) in [
        ("/hash", json!("1".repeat(64)), hash),
        ("/tx_as_hex", json!("00"), hash),
        ("/tx_as_hex", json!("zz"), unexpected),
        ("/tx_as_hex", Value::Null, unexpected),
        ("/nonce", json!(1), "BuiltWrongNonce"),
        ("/source", json!(other), "BuiltWrongSource"),
        ("/data/transfers", json!([]), payees),
        ("/data/transfers/1/destination", json!(other), payees),
        ("/data/transfers/0/asset", json!("1".repeat(64)), payees),
        ("/data", json!({"burn": {}}), unexpected),
        ("/fee", json!(1), unexpected),
        // With full blocks, the chain would charge more than the ledger has recorded.
        ("/fee_limit", json!(u64::MAX), unexpected),
    ] {
        let mut exchange = good.clone();
        *exchange.response["result"].pointer_mut(field).expect(field) = value;
        let (_endpoint, client) = replay(build_script(exchange)).await;
        let error = client.build(&requested, 0, fee(&good)).await.expect_err(expected);
        assert!(format!("{error:?}").starts_with(expected), "{error:?}");
        assert_contains(&error, "wallet 127.0.0.1:");
    }
}

#[tokio::test]
async fn recorded_build_errors_include_their_kind() {
    let mut seen = 0;
    for recorded in recorded_calls("build_transaction") {
        if !recorded.response["error"].is_object() {
            continue;
        }
        let (_endpoint, client) = replay(build_script(recorded.clone())).await;
        let error = client.build(&[], 2, 1).await.expect_err("refused");
        assert!(!error.is_ambiguous());
        let kind = recorded.response["error"]["kind"].as_str().unwrap_or_default();
        assert_contains(&error, kind);
        seen += 1;
    }
    assert!(seen >= 5);
}

#[tokio::test]
async fn bad_credentials_and_wrong_network_are_reported() -> anyhow::Result<()> {
    let denied = exchange("wallet", "get_address", "no credentials");
    let endpoint = FakeEndpoint::start(move |_| Reply::Raw(denied.status, Vec::new())).await;
    let client = WalletClient::new(&endpoint.url, "u", "wrong", Network::Devnet, TIMEOUT)?;
    let error = client.address().await.expect_err("401");
    assert_contains(&error, "401");
    assert!(!error.is_ambiguous());

    let (endpoint, _) = replay(build_script(any("get_balance"))).await;
    let client = WalletClient::new(&endpoint.url, "u", "p", Network::Testnet, TIMEOUT)?;
    let error = client.build(&[], 0, 1).await.expect_err("another network");
    assert!(
        error.to_string().ends_with("is on devnet, but the pool is configured for testnet"),
        "{error}"
    );
    assert_eq!(endpoint.count("build_transaction"), 0);
    Ok(())
}
