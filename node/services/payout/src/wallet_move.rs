//! Chain checks that must pass before a coin moves to another wallet (guarantee P3).

use crate::context::Context;
use crate::driver::abandoned::is_defunct;
use crate::wait_reason::WaitReason;

const MINERS_PER_PAGE: usize = 256;

/// Returns the miners' addresses that belong to the pool's wallet. Some forms, such as Monero's
/// subaddresses, can be recognized only with the wallet's keys, and therefore only before a move.
pub(crate) async fn own_addresses(ctx: &Context) -> Result<Vec<String>, WaitReason> {
    ctx.check_wallet_is_current()?;
    let coin = &ctx.chain.coin;
    // The wallet may be lost, which must not prevent the move.
    if let Err(error) = coin.prepare_settlement().await {
        tracing::warn!(%error, "cannot recognize all addresses of the pool's wallet");
    }
    let mut own = Vec::new();
    let mut after = None;
    loop {
        let page = ctx.read(|view| view.miners(after.as_deref(), MINERS_PER_PAGE))?;
        let Some(last) = page.last() else {
            return Ok(own);
        };
        after = Some(last.address.clone());
        own.extend(page.into_iter().map(|miner| miner.address).filter(|it| coin.is_pool(it)));
        tokio::task::yield_now().await;
    }
}

/// Returns the forcibly abandoned payouts that can no longer execute, because another transaction
/// has irreversibly used their nonce or anchor, or because the chain has dropped the anchor.
pub(crate) async fn defunct_payout_ids(ctx: &Context) -> Result<Vec<u64>, WaitReason> {
    let chain = &ctx.chain;
    let mut defunct = Vec::new();
    for id in ctx.read(|view| view.executable_abandoned_ids())? {
        ctx.check_wallet_is_current()?;
        let Some(payout) = ctx.read(|view| view.stored_payout(id))? else {
            continue;
        };
        let tip = chain.trusted_tip().await?;
        let slot = chain.slot_of(&payout, &tip).await?.state;
        let executions = chain.executions(&payout).await?;
        if executions.iter().all(Option::is_none) && is_defunct(ctx, &payout, slot, &tip).await? {
            defunct.push(id);
        }
    }
    Ok(defunct)
}
