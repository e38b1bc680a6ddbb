//! Calls that bypass the nodes. Every failure names the method and the field.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use raftpool_server::system::local_http_client;
use raftpool_testkit::free_address;
use raftpool_tests::processes::DEADLINE;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::programs::{Daemon, RPC_PASSWORD, RPC_USERNAME, Wallet};

/// A JSON-RPC client that shares no code with the pool's.
pub(super) struct Rpc {
    pub(super) address: SocketAddr,
    http: reqwest::Client,
}

pub(super) struct Response {
    method: &'static str,
    result: Value,
}

impl Rpc {
    /// Reserves the address of a program that is about to start.
    pub(super) fn reserve() -> Result<Self> {
        // The programs close idle connections, and are restarted.
        let http = local_http_client().pool_max_idle_per_host(0).timeout(DEADLINE).build()?;
        Ok(Self { address: free_address(), http })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub(super) async fn call(&self, method: &'static str, params: Value) -> Result<Response> {
        let response = self
            .http
            .post(format!("{}/json_rpc", self.url()))
            .basic_auth(RPC_USERNAME, Some(RPC_PASSWORD))
            .json(&json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}))
            .send()
            .await
            .and_then(reqwest::Response::error_for_status);
        let body: Value = response.context(method)?.json().await.context(method)?;
        let result = body.get("result").with_context(|| format!("{method} failed: {body}"))?;
        Ok(Response { method, result: result.clone() })
    }
}

impl Response {
    /// Returns the field at a path such as `0/hash`, or the whole result if the path is empty.
    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let Self { method, result } = self;
        let field = result
            .pointer(format!("/{path}").trim_end_matches('/'))
            .with_context(|| format!("the response to {method} has no `{path}`: {result}"))?;
        T::deserialize(field).with_context(|| self.describe(path, field))
    }

    pub(super) fn check(&self, path: &str, expected: impl Into<Value>) -> Result<()> {
        let (found, expected): (Value, Value) = (self.get(path)?, expected.into());
        ensure!(found == expected, "{}, expected {expected}", self.describe(path, &found));
        Ok(())
    }

    fn describe(&self, path: &str, found: &Value) -> String {
        let field = if path.is_empty() { "result" } else { path };
        format!("`{field}` of {} is {found}", self.method)
    }
}

/// Checks the fields that the pool reads as optional, so that no node would report their absence.
/// `tx` is the wallet's only transaction, and is executed.
pub(super) async fn check_optional_fields(
    daemon: &Daemon,
    wallet: &Wallet,
    tx: &Value,
) -> Result<()> {
    let (daemon, account) = (&daemon.rpc, json!({"address": wallet.address}));
    daemon.call("get_info", Value::Null).await?.check("pruned_topoheight", Value::Null)?;
    daemon.call("p2p_status", Value::Null).await?.get::<u64>("median_topoheight")?;
    daemon.call("get_nonce", account).await?.get::<u64>("previous_topoheight")?;
    let known = daemon.call("get_transactions", json!({"tx_hashes": [tx]})).await?;
    known.get::<String>("0/executed_in_block")?;
    known.check("0/fee_limit", known.get::<u64>("0/fee")?)?;
    let history = wallet.rpc.call("list_transactions", json!({"accept_coinbase": false})).await?;
    history.get::<u64>("0/timestamp")?;
    history.get::<Value>("0/outgoing/transfers/0/extra_data").map(drop)
}
