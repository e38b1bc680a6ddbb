//! Connects Monero to the server: its configuration, daemons, wallet, mining server and payouts.
//!
//! Start reading at [`Monero`], which describes the coin, and at `chain.rs`, which runs it.
//!
//! | Module | Contents |
//! |---|---|
//! | `config` | The defaults and options of `[coins.monero]` |
//! | `peers` | Lets a node use another node's daemons and wallet, over at most one hop |
//! | `clock` | Reads the time from the chain |
//! | `wallet_use` | Finds out whether the wallet has served a pool before |
//! | `doctor` | Checks the daemons and the wallet for `raftpool doctor` |

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod chain;
mod clock;
mod config;
mod doctor;
mod peers;
mod wallet_use;

use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_adapter::clock::ChainClock;
use raftpool_adapter::config::ChainConfig;
use raftpool_adapter::finding::Finding;
use raftpool_adapter::{Chain, ChainConstants, ChainDeps, CoinKind, Explorer, WalletUse};
use raftpool_coin_traits::Addresses;
use raftpool_config::ConfigError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::Coin;
use raftpool_monero_chain::{MoneroAddresses, Network, TARGET_BLOCK_TIME};
use raftpool_monero_payout::{BLOCK_STABILITY_BLOCKS, PAYEES_PER_TRANSACTION};
use raftpool_monero_randomx::Launcher;
use schemars::schema_for;

use chain::MoneroChain;
use clock::MoneroClock;
use config::{Options, parse_network};

pub use raftpool_monero_chain::coin;

/// The Monero coin.
#[derive(Debug)]
pub struct Monero {
    coin: Coin,
    now_ms: fn() -> u64,
    hasher: fn() -> Launcher,
}

impl Monero {
    /// `now_ms` reads the node's time, and `hasher` returns the launcher of the RandomX process.
    pub fn new(coin: Coin, now_ms: fn() -> u64, hasher: fn() -> Launcher) -> Self {
        Self { coin, now_ms, hasher }
    }
}

impl CoinKind for Monero {
    fn coin(&self) -> &Coin {
        &self.coin
    }

    fn defaults(&self) -> &'static str {
        config::DEFAULTS
    }

    fn options_schema(&self) -> Option<serde_json::Value> {
        Some(schema_for!(Options).to_value())
    }

    fn local_daemon_url(&self, network: &str) -> &'static str {
        match parse_network(network) {
            Ok(Network::Testnet) => "http://127.0.0.1:28081",
            Ok(Network::Stagenet) => "http://127.0.0.1:38081",
            Ok(Network::Mainnet | Network::Regtest) | Err(_) => "http://127.0.0.1:18081",
        }
    }

    fn explorer(&self, network: &str) -> Option<Explorer> {
        let origin = match parse_network(network).ok()? {
            Network::Mainnet => "https://xmrchain.net",
            Network::Testnet => "https://testnet.xmrchain.net",
            Network::Stagenet => "https://stagenet.xmrchain.net",
            Network::Regtest => return None,
        };
        Some(Explorer {
            origin,
            block_path: "/block/{hash}",
            transaction_path: "/tx/{hash}",
            address_path: None,
        })
    }

    fn network(&self, name: &str) -> Result<String, String> {
        Ok(config::ledger_name(parse_network(name)?).to_owned())
    }

    fn pool_address(&self, network: &str, text: &str) -> Result<String, String> {
        Ok(config::parse_pool_address(text, parse_network(network)?)?.to_string())
    }

    fn addresses(&self, network: &str) -> Result<Arc<dyn Addresses>, String> {
        Ok(Arc::new(MoneroAddresses::new(parse_network(network)?)))
    }

    fn payout_payees_max(&self) -> u32 {
        PAYEES_PER_TRANSACTION as u32
    }

    fn constants(&self, _: &str) -> ChainConstants {
        ChainConstants {
            address_prefix: "",
            block_time_ms: TARGET_BLOCK_TIME.as_secs() * 1_000,
            stability_heights: BLOCK_STABILITY_BLOCKS,
            algorithm: "RandomX",
            family: "cryptonote",
        }
    }

    fn check(&self, config: &ChainConfig) -> Result<(), ConfigError> {
        config::check(config)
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
            let wallet = config::wallet(config, config.wallet_password.clone())?;
            let wallet = wallet.context("no wallet is configured")?;
            Ok(wallet.address().await?.to_string())
        })
    }

    fn wallet_use<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<Option<WalletUse>>> {
        Box::pin(wallet_use::find(config, self.now_ms))
    }

    fn diagnose<'a>(&'a self, config: &'a ChainConfig) -> BoxFuture<'a, Vec<Finding>> {
        Box::pin(doctor::diagnose(config, self.now_ms))
    }

    fn clocks(&self, config: &ChainConfig) -> anyhow::Result<Vec<Box<dyn ChainClock>>> {
        Ok(config::daemons(config)?.into_iter().map(|it| Box::new(MoneroClock(it)) as _).collect())
    }

    fn connect(&self, deps: ChainDeps) -> anyhow::Result<Arc<dyn Chain>> {
        Ok(Arc::new(MoneroChain::connect(deps, self.now_ms, self.hasher)?))
    }
}

async fn reject_wrong_network(config: &ChainConfig) -> anyhow::Result<Vec<String>> {
    let mut unresponsive = Vec::new();
    let (network, daemons) = (config::network_of(config)?, config::daemons(config)?);
    for daemon in daemons {
        match daemon.info().await {
            Ok(info) => ensure!(
                info.network == network,
                "daemon {} is on {}, but the pool is on {network}",
                daemon.name(),
                info.network
            ),
            Err(error) => unresponsive.push(error.to_string()),
        }
    }
    Ok(unresponsive)
}
