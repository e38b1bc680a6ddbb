//! A JSON-RPC client for the official wallet. The wallet only builds and signs transactions;
//! daemons broadcast them.

mod history;

use std::{sync::Arc, time::Duration};

use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    BoxFuture,
    address::Address,
    error::ChainError,
    hash::Hash,
    network::Network,
    rpc::{Credentials, RpcClient, RpcTransport, read_network},
    wallet::{BuiltTransaction, Transfer, Wallet, WalletSpend},
};

/// The asset ID of XEL, as opposed to the chain's other assets.
const NATIVE_ASSET: Hash = Hash([0; 32]);

/// JSON-RPC over HTTP (Basic authentication) to the official wallet.
#[derive(Debug)]
pub struct WalletClient {
    rpc: RpcClient,
    network: Network,
    /// The daemons to which an offline wallet is reconnected, in order of preference.
    daemon_urls: Vec<String>,
}

impl WalletClient {
    /// Creates a client for the wallet at `url`; `timeout` applies to each request. Building a
    /// transaction for 255 payees takes several seconds, so a minute is a good choice.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid or contains credentials, or if TLS cannot be set up.
    pub fn new(
        url: &str,
        username: &str,
        password: &str,
        network: Network,
        timeout: Duration,
    ) -> Result<Self, ChainError> {
        let credentials =
            Credentials { username: username.to_owned(), password: password.to_owned() };
        Ok(Self {
            rpc: RpcClient::new("wallet", url, Some(credentials), timeout)?,
            network,
            daemon_urls: Vec::new(),
        })
    }

    /// Returns the wallet's release and commit, such as `1.25.0-db59b5c2`.
    ///
    /// # Errors
    ///
    /// Fails if the wallet does not respond.
    pub async fn version(&self) -> Result<String, ChainError> {
        self.rpc.call("get_version", Value::Null).await
    }

    /// Sets the daemons for reconnecting an offline wallet, which uses the first one that it can
    /// reach.
    #[must_use]
    pub fn with_daemons(mut self, urls: &[String]) -> Self {
        // The wallet appends the RPC path itself.
        let base = |url: &String| {
            let url = url.trim_end_matches('/');
            url.trim_end_matches("/json_rpc").to_owned()
        };
        self.daemon_urls = urls.iter().map(base).collect();
        self
    }

    /// Sends the requests through `transport` instead of HTTP, if there is one.
    #[must_use]
    pub fn with_transport(mut self, transport: Option<Arc<dyn RpcTransport>>) -> Self {
        self.rpc.transport = transport;
        self
    }

    async fn connect_to_any(&self) -> Result<(), ChainError> {
        let mut outcome = Err(ChainError::NoHealthyDaemon { problems: Vec::new() });
        for url in &self.daemon_urls {
            let params = json!({"daemon_address": url, "auto_reconnect": true});
            outcome = self.rpc.call::<bool>("set_online_mode", params).await.map(drop);
            // The wallet rejects the call if it has come online in the meantime.
            if self.is_online().await? {
                return Ok(());
            }
        }
        outcome
    }

    async fn read_address(&self) -> Result<String, ChainError> {
        let request = self.rpc.read("get_network", Value::Null, read_network);
        let found = request.await?;
        if found != self.network {
            return Err(ChainError::WrongNetwork {
                endpoint: self.rpc.endpoint().to_owned(),
                expected: self.network,
                found,
            });
        }
        let read = |text: String| {
            Address::parse(&text, self.network)
                .map(|address| address.as_str().to_owned())
                .map_err(|error| error.to_string())
        };
        self.rpc.read("get_address", Value::Null, read).await
    }

    async fn clear_cache(&self) -> Result<(), ChainError> {
        let read = |done: bool| {
            if done { Ok(()) } else { Err("the cache was not cleared".to_owned()) }
        };
        self.rpc.read("clear_tx_cache", Value::Null, read).await
    }

    async fn build_and_check(
        &self,
        transfers: &[Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> Result<BuiltTransaction, ChainError> {
        let own_address = self.read_address().await?;
        // The wallet caches the effects of an unsent transaction, which would invalidate the next
        // one.
        self.clear_cache().await?;
        let params = json!({
            "transfers": transfers_json(transfers),
            "fee": {"fixed": fee_atomic},
            "fee_limit": fee_atomic,
            "nonce": nonce,
            "broadcast": false,
            "tx_as_hex": true,
        });
        let read = |response: BuildResponse| {
            let limit_atomic = response.fee_limit.unwrap_or(response.fee);
            if (response.fee, limit_atomic) != (fee_atomic, fee_atomic) {
                let fee = response.fee;
                return Err(format!(
                    "the fee is {fee} with a limit of {limit_atomic}, expected {fee_atomic} (atomic \
                     units)"
                ));
            }
            match hex::decode(&response.tx_as_hex) {
                Ok(bytes) => Ok((response, bytes)),
                Err(error) => Err(format!("tx_as_hex: {error}")),
            }
        };
        let (response, bytes) = self.rpc.read("build_transaction", params, read).await?;
        self.check(&response, &bytes, &own_address, transfers, nonce)?;
        let to_pair =
            |requested: &Transfer| (requested.destination.to_string(), requested.amount_atomic);
        Ok(BuiltTransaction {
            hash: response.hash,
            bytes,
            source: response.source,
            nonce: response.nonce,
            fee_atomic: response.fee,
            transfers: transfers.iter().map(to_pair).collect(),
            reference_topoheight: response.reference.topoheight,
        })
    }

    fn check(
        &self,
        response: &BuildResponse,
        bytes: &[u8],
        own_address: &str,
        transfers: &[Transfer],
        nonce: u64,
    ) -> Result<(), ChainError> {
        let endpoint = || self.rpc.endpoint().to_owned();
        let computed = Hash::of(bytes);
        if computed != response.hash {
            return Err(ChainError::BuiltWrongHash {
                endpoint: endpoint(),
                claimed: response.hash,
                computed,
            });
        }
        if response.nonce != nonce {
            return Err(ChainError::BuiltWrongNonce {
                endpoint: endpoint(),
                expected: nonce,
                found: response.nonce,
            });
        }
        if response.source != own_address {
            return Err(ChainError::BuiltWrongSource {
                endpoint: endpoint(),
                expected: own_address.to_owned(),
                found: crate::rpc::excerpt(&response.source),
            });
        }
        match first_difference(transfers, &response.data.transfers, self.network) {
            None => Ok(()),
            Some(problem) => Err(ChainError::BuiltWrongTransfers { endpoint: endpoint(), problem }),
        }
    }
}

fn transfers_json(transfers: &[Transfer]) -> Vec<Value> {
    let one = |transfer: &Transfer| {
        json!({
            "asset": NATIVE_ASSET,
            "amount": transfer.amount_atomic,
            "destination": transfer.destination.as_str(),
        })
    };
    transfers.iter().map(one).collect()
}

/// Describes the first difference between the requested and the built transfers. The wallet keeps
/// their order, does not echo the amounts, and splits an integrated address into the plain address
/// and encrypted data.
fn first_difference(
    requested: &[Transfer],
    built: &[BuiltTransfer],
    network: Network,
) -> Option<String> {
    if requested.len() != built.len() {
        return Some(format!("{} transfers instead of {}", built.len(), requested.len()));
    }
    let pairs = requested.iter().zip(built).enumerate();
    for (index, (requested, built)) in pairs {
        let receiver = Address::parse(&built.destination, network).ok();
        if receiver.as_ref().map(Address::public_key) != Some(requested.destination.public_key()) {
            let found = crate::rpc::excerpt(&built.destination);
            return Some(format!(
                "transfer {index} goes to {found}, not {}",
                requested.destination
            ));
        }
        if requested.destination.is_integrated() && built.extra_data.is_null() {
            return Some(format!("transfer {index} is missing the data of its integrated address"));
        }
        if built.asset != NATIVE_ASSET {
            return Some(format!("transfer {index} uses asset {}", built.asset));
        }
    }
    None
}

#[derive(Deserialize)]
struct BuildResponse {
    hash: Hash,
    tx_as_hex: String,
    source: String,
    nonce: u64,
    fee: u64,
    /// Absent in wallets that build transactions of the first version.
    fee_limit: Option<u64>,
    reference: Reference,
    data: BuiltData,
}

#[derive(Deserialize)]
struct Reference {
    topoheight: u64,
}

#[derive(Deserialize)]
struct BuiltData {
    transfers: Vec<BuiltTransfer>,
}

#[derive(Deserialize)]
struct BuiltTransfer {
    asset: Hash,
    destination: String,
    #[serde(default)]
    extra_data: Value,
}

impl Wallet for WalletClient {
    fn name(&self) -> String {
        self.rpc.authority()
    }

    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>> {
        Box::pin(self.read_address())
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>> {
        Box::pin(self.rpc.call("is_online", Value::Null))
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        Box::pin(self.connect_to_any())
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        Box::pin(self.rpc.call("get_topoheight", Value::Null))
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        Box::pin(self.rpc.call("get_balance", json!({"asset": NATIVE_ASSET})))
    }

    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        Box::pin(self.rpc.call("get_nonce", Value::Null))
    }

    fn rescan(&self, from_topoheight: u64) -> BoxFuture<'_, Result<(), ChainError>> {
        let params = json!({"until_topoheight": from_topoheight, "auto_reconnect": true});
        let read = |has_begun: bool| {
            if has_begun { Ok(()) } else { Err("the rescan did not begin".to_owned()) }
        };
        Box::pin(self.rpc.read("rescan", params, read))
    }

    fn spends(&self, from_nonce: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>> {
        Box::pin(self.read_spends(from_nonce))
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>> {
        let params = json!({"transfers": transfers_json(transfers)});
        Box::pin(self.rpc.call("estimate_fees", params))
    }

    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        Box::pin(self.clear_cache())
    }

    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>> {
        Box::pin(self.build_and_check(transfers, nonce, fee_atomic))
    }
}

#[cfg(test)]
mod tests;
