//! Chain checks that must pass before a coin moves to another wallet (guarantee P3).

use crate::context::Context;
use crate::wait_reason::WaitReason;

/// Returns the forcibly abandoned payouts that can no longer execute, because another transaction
/// has irreversibly used their nonce or anchor.
pub(crate) async fn defunct_payout_ids(ctx: &Context) -> Result<Vec<u64>, WaitReason> {
    let (chain, mut defunct) = (&ctx.chain, Vec::new());
    for id in ctx.read(|view| view.executable_abandoned_ids())? {
        ctx.check_wallet_is_current()?;
        let Some(payout) = ctx.read(|view| view.stored_payout(id))? else {
            continue;
        };
        let tip = chain.trusted_tip().await?;
        let slot = chain.slot_of(&payout, &tip).await?.state;
        let executions = chain.executions(&payout).await?;
        if slot.is_finally_used() && executions.iter().all(Option::is_none) {
            chain.check_not_executed(&payout).await?;
            defunct.push(id);
        }
    }
    Ok(defunct)
}
