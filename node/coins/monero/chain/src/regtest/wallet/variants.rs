//! Wallet variants for tests: view-only, restricted, and one that relays its own transactions like
//! another pool's wallet.

use std::path::Path;

use serde_json::json;

use super::{FILE, RegtestWallet, launch};
use crate::regtest::{RegtestDaemon, RegtestError};
use crate::{Address, Hash, Network, Wallet};

impl RegtestWallet {
    /// Starts a second process with the same address and view key, but no spend key.
    pub async fn view_only(
        &self,
        directory: &Path,
        daemon: &RegtestDaemon,
    ) -> Result<Self, RegtestError> {
        let (process, client) = launch(directory, daemon).await?;
        let params = json!({
            "filename": FILE, "password": "", "restore_height": 0,
            "address": self.address.as_str(), "viewkey": self.client.view_key().await?,
        });
        client.command("generate_from_keys", params).await?;
        Self::new(process, client).await
    }

    /// Restarts the wallet on the same port with `--restricted-rpc`.
    pub async fn restrict(&mut self) -> Result<(), RegtestError> {
        self.client.store().await?;
        let arguments = &mut self.process.arguments;
        arguments.retain(|argument| !argument.starts_with("--wallet-dir"));
        let added = ["--restricted-rpc", "--wallet-file", FILE, "--password", ""];
        arguments.extend(added.map(String::from));
        self.process.restart().await?;
        self.client = Wallet::new(self.process.transport(), Network::Regtest);
        Ok(())
    }

    /// Builds and relays a transaction. The wallet records its destinations.
    pub async fn send(&self, payees: &[(&Address, u64)]) -> Result<Hash, RegtestError> {
        let destinations = payees
            .iter()
            .map(|(address, amount)| json!({"address": address.as_str(), "amount": amount}));
        let params = json!({"destinations": Vec::from_iter(destinations), "priority": 1});
        Ok(self.client.field("transfer", params, "tx_hash").await?)
    }
}
