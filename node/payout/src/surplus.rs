//! Computes the wallet's balance in excess of the ledger's accounts, which is the upper limit for a
//! deposit.

use crate::context::Context;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// Number of attempts if the wallet's balance changes during the query.
const ATTEMPTS: usize = 3;

/// Returns the surplus in atomic units, negative for a deficit. Unacknowledged stray blocks belong
/// to their miners and are not counted as surplus.
pub(crate) async fn surplus_atomic(ctx: &Context) -> Result<i128, WaitReason> {
    if ctx.chain.has_outputs() {
        // Record the funding first, so that any backup containing a deposit can detect a wallet
        // that lacks it.
        wallet_start::record_missing(ctx).await?;
    }
    ctx.chain.rescans.hurry(ctx.config.wallet_timeout);
    for _ in 1..ATTEMPTS {
        match compute_surplus(ctx).await {
            Err(WaitReason::WalletMoved) => {}
            result => return result,
        }
    }
    compute_surplus(ctx).await
}

async fn compute_surplus(ctx: &Context) -> Result<i128, WaitReason> {
    ctx.linearize().await?;
    let (accounts, open, maturing, strays) = ctx.read(|view| {
        let maturing = view.blocks_maturing()?;
        let maturing: Vec<_> = maturing.iter().map(|block| block.hash).collect();
        let (accounts, strays) = (view.accounts()?, view.stray_blocks()?);
        Ok((accounts, view.open_payouts()?, maturing, strays))
    })?;
    let chain = &ctx.chain;
    let tip = chain.trusted_tip().await?;
    let wallet = ctx.trusted_wallet(tip.topoheight).await?;
    let holdings = wallet.holdings(&maturing).await?;
    let mut surplus = i128::from(holdings.balance_atomic) - i128::from(holdings.unsettled_atomic);
    surplus -= accounts.expected_in_wallet_atomic();
    for stray in strays.iter().filter(|stray| stray.acknowledgement.is_none()) {
        surplus -= i128::from(stray.amount_atomic);
    }
    // An executed payout leaves the wallet before the ledger confirms it.
    for (payout, fee_atomic) in chain.spent_on(&open, &holdings).await? {
        let transfers = payout.payees.iter().map(|payee| payee.transfer_atomic);
        surplus += i128::from(transfers.sum::<u64>() + fee_atomic);
    }
    Ok(surplus)
}
