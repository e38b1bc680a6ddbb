//! Connects XELIS to the server: its configuration, daemons, wallet, mining server and payouts.
//!
//! Start reading at [`Xelis`], which describes the coin, and at [`XelisChain`], which runs it.
//!
//! | Module | Contents |
//! |---|---|
//! | `daemons`, `wallets` | Let a node use another node's daemons and wallet, over at most one hop |
//! | `clock` | Reads the time from the chain |
//! | `wallet_use` | Finds out whether the wallet has served a pool before |
//! | `doctor` | Checks the daemons and the wallet for `raftpool doctor` |

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod chain;
mod clock;
mod daemons;
mod doctor;
mod wallet_use;
mod wallets;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use raftpool_adapter::clock::ChainClock;
use raftpool_adapter::config::ChainConfig;
use raftpool_adapter::finding::Finding;
use raftpool_adapter::{
    Chain, ChainConstants, ChainDeps, CoinKind, Explorer, Recipient, WalletUse,
};
use raftpool_coin_traits::Addresses;
use raftpool_config::ConfigError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::Coin;
use raftpool_xelis_chain::{
    Address, BLOCK_TIME_MS, ChainError, Daemon, DaemonClient, Network, PeersNeeded, RpcTransport,
    STABLE_HEIGHTS, WalletClient,
};
use raftpool_xelis_mining::XelisAddresses;

use clock::XelisClock;

pub use chain::XelisChain;

/// A coin on a XELIS network.
#[derive(Debug)]
pub struct Xelis {
    coin: Coin,
    defaults: &'static str,
    now_ms: fn() -> u64,
}

impl Xelis {
    /// `defaults` is as in [`CoinKind::defaults`], and `now_ms` reads the node's time.
    pub fn new(coin: Coin, defaults: &'static str, now_ms: fn() -> u64) -> Self {
        Self { coin, defaults, now_ms }
    }
}

impl CoinKind for Xelis {
    fn coin(&self) -> &Coin {
        &self.coin
    }

    fn defaults(&self) -> &'static str {
        self.defaults
    }

    fn local_daemon_url(&self, _: &str) -> &'static str {
        // The daemon has the same default on every network.
        "http://127.0.0.1:8080"
    }

    fn explorer(&self, network: &str) -> Option<Explorer> {
        let origin = match parse_network(network).ok()? {
            Network::Mainnet => "https://explorer.xelis.io",
            Network::Testnet => "https://testnet-explorer.xelis.io",
            Network::Stagenet | Network::Devnet => return None,
        };
        Some(Explorer {
            origin,
            block_path: "/block/{hash}",
            transaction_path: "/tx/{hash}",
            address_path: Some("/account/{address}"),
        })
    }

    fn network(&self, name: &str) -> Result<String, String> {
        parse_network(name).map(|network| network.to_string())
    }

    fn pool_address(&self, network: &str, text: &str) -> Result<String, String> {
        let address = Address::parse(text, parse_network(network)?);
        Ok(address.map_err(|error| error.to_string())?.to_string())
    }

    fn addresses(&self, network: &str) -> Result<Arc<dyn Addresses>, String> {
        Ok(Arc::new(XelisAddresses::new(parse_network(network)?)))
    }

    fn recipient(&self, network: &str, address: &str) -> Recipient {
        split_integrated(network, address).unwrap_or_else(|| Recipient::plain(address))
    }

    fn constants(&self, network: &str) -> ChainConstants {
        ChainConstants {
            address_prefix: parse_network(network).map_or("", Network::prefix),
            block_time_ms: BLOCK_TIME_MS,
            stability_heights: STABLE_HEIGHTS,
            algorithm: "XelisHash",
            family: "xelis",
        }
    }

    fn check(&self, config: &ChainConfig) -> Result<(), ConfigError> {
        let timeout = Duration::from_secs(1);
        let network = parse_network(&config.pool.network)
            .map_err(|problem| ConfigError::value("pool.network", problem))?;
        for url in &config.daemon.urls {
            DaemonClient::new(url, network, timeout)
                .map_err(|error| ConfigError::value("daemon.urls", error.with_causes()))?;
        }
        let Some(wallet) = &config.wallet else {
            return Ok(());
        };
        WalletClient::new(&wallet.url, "", "", network, timeout)
            .map_err(|error| ConfigError::value("wallet.url", error.with_causes()))?;
        match wallet.username {
            Some(_) => Ok(()),
            None => Err(ConfigError::value(
                "wallet.username",
                "must be set, with `password_file`, because the wallet requires authentication",
            )),
        }
    }

    fn check_network<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<Vec<String>>> {
        Box::pin(reject_wrong_network(config))
    }

    fn wallet_address<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<String>> {
        Box::pin(async move {
            let wallet = chain::wallet_client(config, network_of(config)?, None)?;
            Ok(wallet.context("no wallet is configured")?.address().await?)
        })
    }

    fn wallet_use<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<Option<WalletUse>>> {
        Box::pin(wallet_use::find(config))
    }

    fn diagnose<'a>(&'a self, config: &'a ChainConfig) -> BoxFuture<'a, Vec<Finding>> {
        Box::pin(doctor::diagnose(config, self.now_ms))
    }

    fn clocks(&self, config: &ChainConfig) -> anyhow::Result<Vec<Box<dyn ChainClock>>> {
        Ok(daemon_clients(config)?.into_iter().map(|it| Box::new(XelisClock(it)) as _).collect())
    }

    fn connect(&self, deps: ChainDeps) -> anyhow::Result<Arc<dyn Chain>> {
        Ok(Arc::new(XelisChain::connect(deps, self.now_ms, None)?))
    }
}

fn parse_network(name: &str) -> Result<Network, String> {
    name.parse().map_err(|_| {
        format!("invalid network `{name}`: expected mainnet, testnet, stagenet or devnet")
    })
}

/// Splits an integrated address into its plain address and data. Returns `None` for any other text.
fn split_integrated(network: &str, text: &str) -> Option<Recipient> {
    let network = parse_network(network).ok()?;
    let address = Address::parse_payee(text, network).ok();
    let address = address.filter(Address::is_integrated)?;
    let plain = Address::from_key(*address.public_key(), network).ok()?;
    Some(Recipient {
        address: plain.to_string(),
        data: address.data_json().map(|data| data.to_string()),
    })
}

fn network_of(config: &ChainConfig) -> anyhow::Result<Network> {
    parse_network(&config.pool.network).map_err(anyhow::Error::msg)
}

/// Returns whether a daemon must have peers to be used.
fn peers_needed(config: &ChainConfig, network: Network) -> PeersNeeded {
    match config.daemon.peers_needed {
        None => PeersNeeded::on(network),
        Some(true) => PeersNeeded::Always,
        Some(false) => PeersNeeded::Never,
    }
}

fn daemon_clients(config: &ChainConfig) -> anyhow::Result<Vec<Arc<dyn Daemon>>> {
    daemon_clients_through(config, None)
}

fn daemon_clients_through(
    config: &ChainConfig,
    transport: Option<&Arc<dyn RpcTransport>>,
) -> anyhow::Result<Vec<Arc<dyn Daemon>>> {
    let (section, network) = (&config.daemon, network_of(config)?);
    let timeout = Duration::from_millis(section.timeout_ms);
    let mut daemons: Vec<Arc<dyn Daemon>> = Vec::new();
    for url in &section.urls {
        let client =
            DaemonClient::new(url, network, timeout).with_context(|| config.key("daemon.urls"))?;
        daemons.push(Arc::new(client.with_transport(transport.cloned())));
    }
    Ok(daemons)
}

async fn reject_wrong_network(config: &ChainConfig) -> anyhow::Result<Vec<String>> {
    let mut unresponsive = Vec::new();
    let daemons = daemon_clients(config)?;
    for daemon in daemons {
        match daemon.info().await {
            Ok(info) => tracing::info!(
                daemon = daemon.name(), network = %info.network, height = info.height,
                version = info.version, "connected to the chain"
            ),
            Err(error @ ChainError::WrongNetwork { .. }) => return Err(error.into()),
            Err(error) => unresponsive.push(error.with_causes()),
        }
    }
    Ok(unresponsive)
}
