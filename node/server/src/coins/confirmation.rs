//! Confirms a coin's network and address before the ledger stores them, because rewards mined to a
//! wrong address are lost.

use anyhow::{Context, ensure};

use crate::config::CoinConfig;

/// Checks that a configured daemon is on the configured network and that the configured wallet has
/// the configured address. Fails if either is missing or unreachable. `config` must include its
/// secrets.
pub async fn confirm_identity(config: &CoinConfig) -> anyhow::Result<()> {
    let (sections, address_key) = (&config.sections, config.key("pool.address"));
    ensure!(
        sections.wallet.is_some(),
        "no wallet has confirmed {address_key}: this node has no [{}] section",
        config.key("wallet")
    );
    let checked = config.kind.check_network(config).await;
    let unresponsive = checked.with_context(|| config.key("daemon.urls"))?;
    ensure!(
        unresponsive.len() < sections.daemon.urls.len(),
        "no daemon has confirmed {}: {}",
        config.key("pool.network"),
        unresponsive.join("; ")
    );
    let address = config.kind.wallet_address(config).await;
    let address = address.with_context(|| format!("no wallet has confirmed {address_key}"))?;
    ensure!(
        address == sections.pool.address,
        "{address_key} is {}, but the wallet's address is {address}",
        sections.pool.address
    );
    Ok(())
}
