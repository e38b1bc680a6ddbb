//! Monero's networks, addresses and configuration. The runtime is in `chain.rs`.

mod chain;
mod clock;
mod config;
mod doctor;
mod peers;

use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_coin::Addresses;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::Coin;
use raftpool_monero_chain::{MoneroAddresses, TARGET_BLOCK_TIME};
use raftpool_monero_payout::{BLOCK_STABILITY_BLOCKS, PAYEES_PER_TRANSACTION};
use schemars::schema_for;

use super::{Chain, ChainConstants, ChainDeps, CoinKind};
use crate::clock::ChainClock;
use crate::config::{CoinConfig, ConfigError};
use crate::finding::Finding;
use chain::MoneroChain;
use clock::MoneroClock;
use config::{Options, parse_network};

#[derive(Debug)]
pub(super) struct Monero(Coin);

impl Monero {
    pub(super) fn new(coin: Coin) -> Self {
        Self(coin)
    }
}

impl CoinKind for Monero {
    fn coin(&self) -> &Coin {
        &self.0
    }

    fn defaults(&self) -> &'static str {
        config::DEFAULTS
    }

    fn options_schema(&self) -> Option<serde_json::Value> {
        Some(schema_for!(Options).to_value())
    }

    fn local_daemon_url(&self) -> &'static str {
        "http://127.0.0.1:18081"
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

    fn check(&self, config: &CoinConfig) -> Result<(), ConfigError> {
        config::check(config)
    }

    fn check_network<'a>(
        &'a self,
        config: &'a CoinConfig,
    ) -> BoxFuture<'a, anyhow::Result<Vec<String>>> {
        Box::pin(reject_wrong_network(config))
    }

    fn wallet_address<'a>(
        &'a self,
        config: &'a CoinConfig,
    ) -> BoxFuture<'a, anyhow::Result<String>> {
        Box::pin(async move {
            let wallet = config::wallet(config, config.wallet_password.clone())?;
            let wallet = wallet.context("no wallet is configured")?;
            Ok(wallet.address().await?.to_string())
        })
    }

    fn diagnose<'a>(&'a self, config: &'a CoinConfig) -> BoxFuture<'a, Vec<Finding>> {
        Box::pin(doctor::diagnose(config))
    }

    fn clock(&self, config: &CoinConfig) -> anyhow::Result<Box<dyn ChainClock>> {
        Ok(Box::new(MoneroClock(config::daemons(config)?)))
    }

    fn connect(&self, deps: ChainDeps) -> anyhow::Result<Arc<dyn Chain>> {
        Ok(Arc::new(MoneroChain::connect(deps)?))
    }
}

async fn reject_wrong_network(config: &CoinConfig) -> anyhow::Result<Vec<String>> {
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
