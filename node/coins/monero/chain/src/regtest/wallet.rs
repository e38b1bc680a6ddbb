//! Runs `monero-wallet-rpc` on a private regtest chain.

mod variants;

use std::{collections::BTreeMap, fs, path::Path};

use serde::Deserialize;
use serde_json::json;

use super::process::{Process, has_option};
use super::{RegtestDaemon, RegtestError};
use crate::{Address, Hash, Login, Network, Wallet};

const PROGRAM: &str = "monero-wallet-rpc";
/// Required by wallets that support it, because a private chain does not follow mainnet's fork
/// heights. Older wallets reject it.
const ANY_FORK_OPTION: &str = "--allow-mismatched-daemon-version";
const FILE: &str = "wallet";
const KEYS_FILE: &str = "wallet.keys";

/// The key that signs a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SigningKey {
    /// The spend key, which proves ownership.
    Spend,
    /// The view key, which does not prove ownership.
    View,
}

/// A running `monero-wallet-rpc` with one open wallet.
///
/// As in production, it scans for new blocks every 20 seconds; [`Wallet::refresh`] scans
/// immediately. The wallet's first call to the daemon after a daemon restart fails.
pub struct RegtestWallet {
    process: Process,
    client: Wallet,
    address: Address,
}

impl RegtestWallet {
    /// Opens the wallet in `directory`, or creates one with new keys there.
    pub async fn start(directory: &Path, daemon: &RegtestDaemon) -> Result<Self, RegtestError> {
        let (process, client) = launch(directory, daemon).await?;
        if process.directory.join(KEYS_FILE).exists() {
            open(&client).await?;
        } else {
            // A wallet that is restored from a Polyseed, the default from 0.19 on, takes the
            // height 0 for a request to estimate one from mainnet's.
            let params =
                json!({"filename": FILE, "password": "", "language": "English", "polyseed": false});
            client.command("create_wallet", params).await?;
        }
        Self::new(process, client).await
    }

    /// Restores a wallet from its [`Self::seed`] into an empty directory, without scanning any
    /// blocks.
    pub async fn restore(
        directory: &Path,
        daemon: &RegtestDaemon,
        seed: &str,
    ) -> Result<Self, RegtestError> {
        Self::restore_from(directory, daemon, seed, 0).await
    }

    /// Like [`Self::restore`], but the wallet ignores blocks below `height`.
    pub async fn restore_from(
        directory: &Path,
        daemon: &RegtestDaemon,
        seed: &str,
        height: u64,
    ) -> Result<Self, RegtestError> {
        let (process, client) = launch(directory, daemon).await?;
        let params =
            json!({"filename": FILE, "password": "", "seed": seed, "restore_height": height});
        client.command("restore_deterministic_wallet", params).await?;
        Self::new(process, client).await
    }

    /// Starts a second process with the same keys from a copy of the files.
    pub async fn duplicate(
        &self,
        directory: &Path,
        daemon: &RegtestDaemon,
    ) -> Result<Self, RegtestError> {
        self.client.store().await?;
        fs::create_dir_all(directory)?;
        for name in [FILE, KEYS_FILE] {
            fs::copy(self.process.directory.join(name), directory.join(name))?;
        }
        Self::start(directory, daemon).await
    }

    async fn new(process: Process, client: Wallet) -> Result<Self, RegtestError> {
        Ok(Self { address: client.address().await?, process, client })
    }

    /// Returns the RPC URL, without credentials.
    pub fn url(&self) -> String {
        self.process.url()
    }

    pub fn login(&self) -> &Login {
        &self.process.login
    }

    /// Returns the RPC client. Clones keep working after a restart, though their first call may
    /// fail.
    pub fn client(&self) -> &Wallet {
        &self.client
    }

    /// Returns the primary address.
    pub fn address(&self) -> &Address {
        &self.address
    }

    /// Returns the mnemonic seed.
    pub async fn seed(&self) -> Result<String, RegtestError> {
        let params = json!({"key_type": "mnemonic"});
        Ok(self.client.field("query_key", params, "key").await?)
    }

    /// Creates the next subaddress. The first has index 1.
    pub async fn create_subaddress(&self) -> Result<Address, RegtestError> {
        let params = json!({"account_index": 0});
        Ok(self.client.address_from("create_address", params).await?)
    }

    /// Scans the chain and returns the total that each of the wallet's addresses has received in
    /// blocks. A payment with a payment ID is attributed to the integrated address.
    pub async fn received(&self) -> Result<BTreeMap<String, u64>, RegtestError> {
        #[derive(Deserialize)]
        struct Incoming {
            address: String,
            payment_id: String,
            amount: u64,
        }
        self.client.refresh().await?;
        let params = json!({"account_index": 0, "in": true});
        let incoming: Option<Vec<Incoming>> =
            self.client.field("get_transfers", params, "in").await?;
        let mut sums = BTreeMap::new();
        for transfer in incoming.unwrap_or_default() {
            let address = match u64::from_str_radix(&transfer.payment_id, 16) {
                Ok(0) | Err(_) => transfer.address,
                Ok(id) => super::integrated_address(&self.address, id).to_string(),
            };
            *sums.entry(address).or_default() += transfer.amount;
        }
        Ok(sums)
    }

    /// Returns the amount that a transaction paid to `address`, as verified by the wallet with the
    /// hex-encoded transaction key.
    pub async fn check_tx_key(
        &self,
        id: Hash,
        key: &str,
        address: &str,
    ) -> Result<u64, RegtestError> {
        let params = json!({"txid": id, "tx_key": key, "address": address});
        Ok(self.client.field("check_tx_key", params, "received").await?)
    }

    /// Signs a message for the subaddress with this index, or for the primary address with index 0.
    pub async fn sign(
        &self,
        message: &str,
        index: u32,
        key: SigningKey,
    ) -> Result<String, RegtestError> {
        let key = match key {
            SigningKey::Spend => "spend",
            SigningKey::View => "view",
        };
        let params = json!({"data": message, "account_index": 0, "address_index": index, "signature_type": key});
        Ok(self.client.field("sign", params, "signature").await?)
    }

    /// Kills the wallet with `SIGKILL`, losing all state since the last [`Wallet::store`].
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Kills the process if it is running, restarts it on the same port and opens the wallet.
    pub async fn restart(&mut self) -> Result<(), RegtestError> {
        self.process.restart().await?;
        self.client = Wallet::new(self.process.transport(), Network::Regtest);
        open(&self.client).await
    }
}

async fn launch(
    directory: &Path,
    daemon: &RegtestDaemon,
) -> Result<(Process, Wallet), RegtestError> {
    let fixed = [
        "--wallet-dir=.",
        "--shared-ringdb-dir=rings",
        "--kdf-rounds=1",
        "--no-dns",
        "--trusted-daemon",
        "--daemon-ssl=disabled",
    ];
    let Login { username, password } = daemon.login();
    let mut arguments = fixed.map(String::from).to_vec();
    arguments.push(format!("--daemon-address=127.0.0.1:{}", daemon.port()));
    arguments.push(format!("--daemon-login={username}:{password}"));
    if has_option(PROGRAM, ANY_FORK_OPTION).await {
        arguments.push(ANY_FORK_OPTION.to_owned());
    }
    let process = Process::start(PROGRAM, directory, arguments).await?;
    let client = Wallet::new(process.transport(), Network::Regtest);
    Ok((process, client))
}

async fn open(client: &Wallet) -> Result<(), RegtestError> {
    let params = json!({"filename": FILE, "password": ""});
    Ok(client.command("open_wallet", params).await?)
}
