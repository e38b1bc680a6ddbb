//! Shared helpers for the tests of the simulated network.

use std::{
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use futures_util::{SinkExt, StreamExt};
use raftpool_xelis_chain::{BlockHeader, MinerWork};
use raftpool_xelis_devnet::{Clock, Devnet, DevnetConfig, DifficultyRule};
use raftpool_xelis_pow::{Difficulty, Hasher};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, tungstenite::Message};

/// Timeout for loopback operations, long enough for a heavily loaded machine.
pub const DEADLINE: Duration = Duration::from_secs(30);

/// The pool's address in the recorded exchanges.
pub const POOL: &str = "xet:hth3pjc4p7dppz7l7y6de6t02j37wy9frfc9yh603lh3v6hdhg8qq485q07";

pub fn recorded(name: &str) -> Vec<Value> {
    let path = format!("{}/testdata/{name}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    text.lines().map(|line| line.parse().unwrap()).collect()
}

fn clock() -> Clock {
    Arc::new(|| {
        let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        u64::try_from(elapsed.as_millis()).unwrap()
    })
}

pub fn config(difficulty: u128) -> DevnetConfig {
    let mut config = DevnetConfig::new(clock(), 7);
    config.difficulty = DifficultyRule::Fixed(difficulty);
    config.getwork_rate_limit_ms = 10;
    config
}

pub async fn start(config: DevnetConfig) -> Devnet {
    Devnet::start(config).await.unwrap()
}

pub async fn start_with_two_daemons() -> Devnet {
    let mut config = config(1);
    config.daemons = 2;
    start(config).await
}

/// Mines `count` blocks to the wallet and returns its address.
pub fn fund(devnet: &Devnet, count: u64) -> String {
    let pool = devnet.control().wallet_address();
    devnet.control().produce_blocks(count, Some(&pool)).unwrap();
    pool
}

/// Posts `body` to a JSON-RPC endpoint and returns the response's status and text.
pub async fn post(
    url: &str,
    login: Option<(&str, &str)>,
    body: String,
) -> reqwest::Result<(u16, String)> {
    let mut request =
        reqwest::Client::new().post(format!("{url}/json_rpc")).body(body).timeout(DEADLINE);
    if let Some((username, password)) = login {
        request = request.basic_auth(username, Some(password));
    }
    let response = request.send().await?;
    Ok((response.status().as_u16(), response.text().await?))
}

pub async fn call(url: &str, method: &str, params: Value) -> Value {
    let body = request(method, params);
    let (status, text) = post(url, Some(("wallet", "wallet")), body).await.unwrap();
    assert_eq!(status, 200, "{method}: {text}");
    serde_json::from_str(&text).unwrap()
}

pub fn request(method: &str, params: Value) -> String {
    json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
}

/// Returns the result of a call that must succeed.
pub async fn call_ok(url: &str, method: &str, params: Value) -> Value {
    let response = call(url, method, params).await;
    assert!(response.get("error").is_none(), "{method}: {response}");
    response["result"].clone()
}

/// Like [`call_ok`], for a method without parameters.
pub async fn get(url: &str, method: &str) -> Value {
    call_ok(url, method, Value::Null).await
}

/// Returns the error kind of a call that must fail.
pub async fn call_error_kind(url: &str, method: &str, params: Value) -> String {
    let response = call(url, method, params).await;
    response["error"]["kind"].as_str().unwrap_or_else(|| panic!("{method}: {response}")).to_owned()
}

/// Returns the response to a control call that must succeed.
pub async fn control(devnet: &Devnet, call: &str, params: Value) -> Value {
    let (is_success, response) = try_control(devnet, call, params).await;
    assert!(is_success, "{call}: {response}");
    response
}

pub async fn assert_control_rejected(devnet: &Devnet, call: &str, params: Value, reason: &str) {
    let (is_success, response) = try_control(devnet, call, params).await;
    let error = response["error"].as_str().unwrap_or_default();
    assert!(!is_success && error.contains(reason), "{call}: {response}");
}

async fn try_control(devnet: &Devnet, call: &str, params: Value) -> (bool, Value) {
    let url = format!("{}/control/{call}", devnet.control_url());
    let request = reqwest::Client::new().post(url).body(params.to_string());
    let response = request.send().await.unwrap();
    (response.status().is_success(), response.json().await.unwrap())
}

pub fn header(template: &Value) -> BlockHeader {
    let bytes = hex::decode(template["template"].as_str().unwrap()).unwrap();
    BlockHeader::decode(&bytes).unwrap()
}

pub fn submission(header: &BlockHeader) -> Value {
    json!({ "block_template": hex::encode(header.encode()) })
}

/// Finds a nonce whose hash meets or misses the difficulty of a template or job.
pub fn solve(mut work: MinerWork, job: &Value, should_meet: bool) -> MinerWork {
    let algorithm = job["algorithm"].as_str().unwrap().parse().unwrap();
    let difficulty: Difficulty = job["difficulty"].as_str().unwrap().parse().unwrap();
    let (target, mut hasher) = (difficulty.target(), Hasher::new());
    while target.is_met_by(&hasher.hash(algorithm, &work.to_bytes()).unwrap()) != should_meet {
        work.nonce += 1;
    }
    work
}

/// Formats payments as the wallet's `transfers` parameter.
pub fn transfers(payments: &[(&str, u64)]) -> Value {
    payments
        .iter()
        .map(|(destination, amount)| {
            json!({ "asset": "0".repeat(64), "amount": amount, "destination": destination })
        })
        .collect()
}

pub fn build_params(payments: &[(&str, u64)], nonce: u64) -> Value {
    json!({
        "transfers": transfers(payments), "fee": { "extra": "none" }, "nonce": nonce,
        "broadcast": false, "tx_as_hex": true,
    })
}

/// Builds a small payment from the wallet to the address of seed "a".
pub async fn build(devnet: &Devnet, nonce: u64) -> Value {
    let params = build_params(&[(&devnet.control().address_from_seed("a"), 5)], nonce);
    call_ok(&devnet.wallet_url(), "build_transaction", params).await
}

/// Submits a built transaction to the daemon, which must accept it.
pub async fn submit(devnet: &Devnet, built: &Value) {
    let data = json!({ "data": built["tx_as_hex"] });
    call_ok(&devnet.daemon_url(), "submit_transaction", data).await;
}

/// Opens the daemon's WebSocket and subscribes to the given events.
pub async fn events(devnet: &Devnet, names: &[&str]) -> Socket {
    let mut socket = Socket::connect(&format!("{}/json_rpc", devnet.daemon_ws_url())).await;
    for event in names {
        assert_eq!(socket.notify("subscribe", event).await["result"], true);
    }
    socket
}

/// A WebSocket to the simulation.
pub struct Socket(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Socket {
    pub async fn connect(url: &str) -> Self {
        Self(tokio_tungstenite::connect_async(url).await.unwrap().0)
    }

    pub async fn send(&mut self, text: impl Into<String>) {
        self.0.send(Message::text(text.into())).await.unwrap();
    }

    /// Sends `subscribe` or `unsubscribe` and returns the response.
    pub async fn notify(&mut self, method: &str, event: &str) -> Value {
        self.send(request(method, json!({ "notify": event }))).await;
        self.next().await.unwrap()
    }

    /// Returns the next text message as JSON, or `None` once the connection has closed.
    pub async fn next(&mut self) -> Option<Value> {
        let next = async {
            loop {
                match self.0.next().await {
                    Some(Ok(Message::Text(text))) => {
                        return Some(serde_json::from_str(&text).unwrap());
                    }
                    Some(Ok(_)) => {}
                    Some(Err(_)) | None => return None,
                }
            }
        };
        tokio::time::timeout(DEADLINE, next).await.expect("no message came")
    }
}
