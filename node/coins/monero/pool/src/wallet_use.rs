//! Finds out whether the pool's wallet has earned a block or paid anybody. The chain hides both, so
//! only the wallet's history can tell.

use anyhow::{Context, bail, ensure};
use raftpool_adapter::WalletUse;
use raftpool_adapter::config::ChainConfig;
use raftpool_monero_chain::wallet::TransferKind;

use super::config;
use super::doctor::{daemons_and_address, refresh};

/// The number of blocks in the first request for the history. A busy pool's transactions in that
/// week fit into one response.
const FIRST_RANGE_BLOCKS: u64 = 5_000;

pub(super) async fn find(
    config: &ChainConfig,
    now_ms: fn() -> u64,
) -> anyhow::Result<Option<WalletUse>> {
    let wallet = config::wallet(config, config.wallet_password.clone())?;
    let wallet = wallet.with_context(|| format!("[{}] is missing", config.key("wallet")))?;
    let (daemons, pool_address) = daemons_and_address(config)?;
    let daemons = daemons.with_clock(now_ms);
    daemons.poll().await;
    let Some(tip_height) = daemons.healthy().first().map(|(_, info)| info.tip_height) else {
        let problems = daemons
            .statuses()
            .into_iter()
            .map(|member| format!("{} {}", member.daemon.name(), member.health));
        bail!("{}", Vec::from_iter(problems).join("; "));
    };
    let address = wallet.address().await?;
    ensure!(address == pool_address, "the configured wallet has another address, {address}");
    refresh(&wallet).await?;
    let scanned = wallet.tip_height().await?;
    ensure!(scanned >= tip_height, "the wallet is at height {scanned} of {tip_height}");

    // The range grows, so that a new wallet needs only a few requests for millions of blocks.
    let (mut last, mut blocks) = (scanned, FIRST_RANGE_BLOCKS);
    while last > 0 {
        let first = last.saturating_sub(blocks);
        let transfers = wallet.transfers(first..=last).await?;
        let found = transfers.iter().find_map(|transfer| match transfer.kind {
            TransferKind::Block => Some(WalletUse::Earned),
            TransferKind::Out => Some(WalletUse::Paid),
            TransferKind::In => None,
        });
        if found.is_some() {
            return Ok(found);
        }
        (last, blocks) = (first, blocks.saturating_mul(2));
    }
    Ok(None)
}
