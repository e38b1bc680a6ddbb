//! The history on a chain with outputs, where a wallet knows the payees only of the transactions
//! that it built itself.
//!
//! A transaction has the payees of a payout if it spends the payout's anchor and sends exactly its
//! total. For any other, the operator must name them or write it off.

use raftpool_coin_traits::payout::{Input, WalletSpend};
use raftpool_ledger::view::Payout;

use super::{History, Spend, payees_of, unconfirmed, unknown};
use crate::audit::Depth;
use crate::chain::slots::UnknownSpend;
use crate::chain::{PoolWallet, Tip};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// Number of recent payouts searched for a match, in addition to the open ones.
const SEARCH_DEPTH: usize = 256;

pub(super) async fn read(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    tip: &Tip,
    depth: Depth,
    wallet: &PoolWallet,
) -> Result<History, WaitReason> {
    let mut from = wallet_start::find(ctx).await?.topoheight;
    let mut payouts = Vec::new();
    let mut gaps = Vec::new();
    let mut sent = if depth == Depth::All {
        payouts = ctx.read(|view| view.stored_payouts(None, SEARCH_DEPTH))?;
        // Read before the history, so that a transaction executed in between appears in both
        // rather than in neither.
        if has_unknown_pending(ctx, snapshot, wallet).await? {
            gaps.push(WaitReason::UnknownPending);
        }
        wallet.all_spends(from).await?
    } else {
        from = from.max(first_unaudited(ctx, snapshot, tip));
        wallet.spends(from).await?
    };
    sent.retain(|spend| spend.topoheight >= from);
    let payouts = Vec::from_iter(snapshot.open.iter().chain(&payouts));
    // Matched transactions come first, because recording them frees the amounts that their payouts
    // hold in flight.
    sent.sort_by_key(|spend| (matching_payout(&payouts, spend).is_none(), spend.topoheight));
    let mut spends = unconfirmed(ctx, sent)?;
    for Spend { sent, is_known, record, .. } in &mut spends {
        sent.transfers.clear();
        record.inputs = sent.inputs.iter().map(|input| input.to_vec()).collect();
        record.amount_atomic = sent.amount_atomic;
        if let Some(payout) = matching_payout(&payouts, sent).filter(|_| !*is_known) {
            record.payees = payees_of(payout);
        }
    }
    let is_anchor = |input: &Input| snapshot.open.iter().any(|it| it.inputs.first() == Some(input));
    let (in_slots, others): (Vec<_>, Vec<_>) =
        unknown(&spends).partition(|spend| spend.inputs.iter().any(is_anchor));
    Ok(History {
        newest_unknown: others.iter().map(|it| it.topoheight).max().map(UnknownSpend::AtHeight),
        has_unrecorded_slot: !in_slots.is_empty(),
        spends,
        nonces: None,
        gaps,
    })
}

/// Returns the height of the oldest open payout or the newest one, whose reservation followed an
/// audit of everything before it.
fn first_unaudited(ctx: &Context, snapshot: &LedgerSnapshot, tip: &Tip) -> u64 {
    let reserved = snapshot.open.iter().map(|payout| payout.reserved_height);
    let reserved = reserved.fold(snapshot.newest_reserved_height, u64::min);
    // What was not stable at that time may have been replaced since.
    let margin =
        tip.topoheight.saturating_sub(tip.stable_topoheight).max(ctx.config.wallet_lag_max);
    reserved.min(tip.topoheight).saturating_sub(margin)
}

/// A payout explains its pending inputs only if the daemons have one of its stored transactions. The
/// lost cluster may have replaced it with one that has the same inputs and more payees.
async fn has_unknown_pending(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    wallet: &PoolWallet,
) -> Result<bool, WaitReason> {
    let mut pending = wallet.pending_inputs().await?;
    for payout in &snapshot.open {
        if !pending.iter().any(|input| payout.inputs.contains(input)) {
            continue;
        }
        let is_pending = !ctx.chain.mempools(payout).await?.has_gap;
        if is_pending || ctx.chain.executions(payout).await?.iter().any(Option::is_some) {
            pending.retain(|input| !payout.inputs.contains(input));
        }
    }
    Ok(!pending.is_empty())
}

fn matching_payout<'a>(payouts: &[&'a Payout], spend: &WalletSpend) -> Option<&'a Payout> {
    payouts.iter().copied().find(|payout| {
        let total: u64 = payout.payees.iter().map(|payee| payee.transfer_atomic).sum();
        let anchor = payout.inputs.first();
        total == spend.amount_atomic && anchor.is_some_and(|anchor| spend.inputs.contains(anchor))
    })
}
