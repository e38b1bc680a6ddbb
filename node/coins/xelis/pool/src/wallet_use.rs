//! Finds out whether the pool's wallet has earned a block or paid anybody.
//!
//! A reinstalled host may have a pruned daemon and a wallet without history, so the evidence is the
//! account's nonce and balance. The history only explains a balance as deposits.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use raftpool_adapter::WalletUse;
use raftpool_adapter::config::ChainConfig;
use raftpool_adapter::finding::error_chain;
use raftpool_xelis_chain::{
    Address, ChainReader, DaemonClient, HealthSettings, Network, Wallet, WalletClient,
    without_credentials,
};

use super::chain::wallet_daemons;
use super::{network_of, peers_needed};

/// The pool's account according to a current daemon.
struct Account {
    /// `None` if the account has never received anything.
    nonce: Option<u64>,
    topoheight: u64,
}

pub(super) async fn find(config: &ChainConfig) -> anyhow::Result<Option<WalletUse>> {
    let network = network_of(config)?;
    let mut errors = Vec::new();
    for url in &config.daemon.urls {
        match read_account(config, network, url).await {
            Ok(Account { nonce: None, .. }) => return Ok(None),
            Ok(Account { nonce: Some(1..), .. }) => return Ok(Some(WalletUse::Paid)),
            Ok(Account { topoheight, .. }) => {
                return check_funds(config, network, topoheight).await;
            }
            Err(error) => errors.push(error_chain(error)),
        }
    }
    bail!("{}", errors.join("; "))
}

async fn read_account(
    config: &ChainConfig,
    network: Network,
    url: &str,
) -> anyhow::Result<Account> {
    let daemon = DaemonClient::new(url, network, Duration::from_millis(config.daemon.timeout_ms))?;
    let url = without_credentials(url);
    // This fails on another network.
    daemon.info().await?;
    let status = daemon.sync_status().await?;
    let topoheight = status.our_topoheight;
    let behind = status.best_topoheight.map_or(0, |best| best.saturating_sub(topoheight));
    ensure!(peers_needed(config, network).are_met_by(&status), "daemon {url} has no peers");
    ensure!(
        behind <= HealthSettings::default().behind_max,
        "daemon {url} is {behind} blocks behind its peers"
    );
    let nonce = daemon.registered_nonce(&Address::parse(&config.pool.address, network)?).await?;
    Ok(Account { nonce, topoheight })
}

/// Checks the origin of the funds of an account that has never sent any.
async fn check_funds(
    config: &ChainConfig,
    network: Network,
    topoheight: u64,
) -> anyhow::Result<Option<WalletUse>> {
    let section = config.wallet.as_ref().with_context(|| {
        format!("it has received funds, and [{}] is missing", config.key("wallet"))
    })?;
    let wallet = WalletClient::new(
        &section.url,
        section.username.as_deref().unwrap_or_default(),
        config.wallet_password.as_deref().unwrap_or_default(),
        network,
        Duration::from_millis(section.timeout_ms),
    )?
    .with_daemons(&wallet_daemons(config, section));
    let address = wallet.address().await?;
    ensure!(address == config.pool.address, "the configured wallet has another address, {address}");
    // A wallet that has started before its daemon stays offline.
    if !wallet.is_online().await? {
        wallet.reconnect().await.context("the wallet is offline")?;
    }
    let scanned = wallet.topoheight().await?;
    ensure!(scanned >= topoheight, "the wallet is at topoheight {scanned} of {topoheight}");
    // In this order, a deposit that arrives in between does not look like a reward.
    let balance_atomic = wallet.balance_atomic().await?;
    let deposits_atomic = wallet.deposits_atomic().await?;
    origin_of_funds(balance_atomic, deposits_atomic)
}

/// A wallet that cannot fetch or decrypt its balance reports 0, and still advances its topoheight.
/// The account has received something and has spent nothing, so too low a balance is no evidence.
fn origin_of_funds(balance_atomic: u64, deposits_atomic: u64) -> anyhow::Result<Option<WalletUse>> {
    ensure!(
        balance_atomic > 0 && balance_atomic >= deposits_atomic,
        "its account has received funds that the wallet does not show"
    );
    Ok((balance_atomic > deposits_atomic).then_some(WalletUse::UnexplainedFunds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_balance_that_equals_its_deposits_is_of_a_new_wallet() {
        assert_eq!(origin_of_funds(700, 700).unwrap(), None);
        assert_eq!(origin_of_funds(701, 700).unwrap(), Some(WalletUse::UnexplainedFunds));
        for (balance_atomic, deposits_atomic) in [(0, 0), (0, 700), (699, 700)] {
            assert!(origin_of_funds(balance_atomic, deposits_atomic).is_err(), "{balance_atomic}");
        }
    }
}
