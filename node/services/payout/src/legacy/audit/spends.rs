//! Finds transactions that the wallet has sent and the ledger does not know. They may have paid
//! miners, as after a restore, so a further payout could pay them twice (guarantee P3).

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{NonceSource, Slots, WalletSpend};
use raftpool_ledger::command::{Difference, DifferenceKind};

use super::difference;
use crate::chain::slots::{Nonces, PayoutSlot, UnknownSpend};
use crate::chain::{PoolWallet, Tip};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// The wallet's recent transactions, compared with the ledger.
pub(crate) struct Spends {
    pub(crate) unknown: Vec<Difference>,
    /// The newest unknown transaction, except those in the slot of an open payout, which that
    /// payout reports.
    pub(crate) newest: Option<UnknownSpend>,
    /// The nonces that were examined, if the chain has any.
    pub(crate) nonces: Option<Nonces>,
    /// Whether the slot of an unconfirmed payout was used in a way that may have paid balances.
    has_unrecorded_slot: bool,
}

impl Spends {
    pub(crate) async fn find(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        tip: &Tip,
        wallet: Result<&PoolWallet, &WaitReason>,
    ) -> Result<Self, WaitReason> {
        match ctx.chain.coin.slots() {
            Slots::Nonces(account) => by_nonce(ctx, snapshot, account, wallet.ok()).await,
            Slots::Outputs(_) => {
                by_history(ctx, snapshot, tip, wallet.map_err(Clone::clone)?).await
            }
        }
    }

    /// Fails while balances may include amounts that were paid in the slot of an open or
    /// abandoned payout.
    pub(crate) fn check_open_slots(&self) -> Result<(), WaitReason> {
        if self.has_unrecorded_slot { Err(WaitReason::UnknownSpend) } else { Ok(()) }
    }
}

/// Returns the lowest nonce that the ledger does not record as used.
pub(crate) async fn first_nonce(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
) -> Result<u64, WaitReason> {
    match snapshot.nonce_floor {
        0 => Ok(wallet_start::find(ctx).await?.nonce),
        floor => Ok(floor),
    }
}

/// Returns the transactions of a history that belong to no payout, newest first.
pub(crate) fn unrecorded(
    ctx: &Context,
    history: &[WalletSpend],
) -> Result<Vec<WalletSpend>, WaitReason> {
    let mut unknown = Vec::new();
    for spend in history {
        if ctx.read(|view| view.payout_id_of(&spend.hash))?.is_none() {
            unknown.push(spend.clone());
        }
    }
    unknown.sort_by_key(|spend| std::cmp::Reverse((spend.topoheight, spend.hash)));
    Ok(unknown)
}

pub(crate) fn to_difference(spend: &WalletSpend) -> Difference {
    let amount_atomic = spend.amount_atomic.saturating_add(spend.fee_atomic);
    Difference {
        hash: spend.hash.to_vec(),
        ..difference(DifferenceKind::UnknownSpend, amount_atomic)
    }
}

async fn by_nonce(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    account: &dyn NonceSource,
    wallet: Option<&PoolWallet>,
) -> Result<Spends, WaitReason> {
    let first = first_nonce(ctx, snapshot).await?;
    let nonces = Nonces::read(account).await?;
    if nonces.top < first {
        return Err(WaitReason::SlotBehind { expected: first, found: nonces.top });
    }
    let mut own = BTreeSet::from_iter(snapshot.open.iter().map(|payout| payout.nonce));
    for payout in snapshot.executable_abandoned.iter().filter(|it| it.nonce < nonces.top) {
        if ctx.chain.executions(payout).await?.iter().any(Option::is_some) {
            own.insert(payout.nonce);
        }
    }
    let newest_below = |end: u64| (first..end).rev().find(|nonce| !own.contains(nonce));
    let newest = newest_below(nonces.stable);
    if newest.is_none() && newest_below(nonces.top).is_some() {
        return Err(nonces.unsettled());
    }
    // The history only adds names and amounts, and a peer's wallet does not serve it.
    let mut history = match wallet.filter(|wallet| wallet.is_own() && first < nonces.stable) {
        Some(wallet) => wallet.spends(first).await.unwrap_or_default(),
        None => Vec::new(),
    };
    history.retain(|spend| (first..nonces.stable).contains(&spend.nonce));
    for spend in history.iter().filter(|spend| own.contains(&spend.nonce)) {
        // Its amount would look like a shortfall.
        if ctx.chain.execution(spend.hash).await?.is_none() {
            let detail = format!("the wallet's {} is not executed", hex::encode(spend.hash));
            return Err(WaitReason::Inconsistent(detail));
        }
    }
    let mut unknown = Vec::from_iter(unrecorded(ctx, &history)?.iter().map(to_difference));
    if unknown.is_empty() && newest.is_some() {
        unknown.push(difference(DifferenceKind::UnknownSpend, 0));
    }
    Ok(Spends {
        unknown,
        newest: newest.map(UnknownSpend::AtNonce),
        nonces: Some(nonces),
        has_unrecorded_slot: own.range(..nonces.top).next().is_some(),
    })
}

/// Reads the history since the oldest open payout or the newest one, whose reservation followed an
/// audit of everything before it.
async fn by_history(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    tip: &Tip,
    wallet: &PoolWallet,
) -> Result<Spends, WaitReason> {
    let reserved = snapshot.open.iter().map(|payout| payout.reserved_height);
    let reserved = reserved.fold(snapshot.newest_reserved_height, u64::min);
    // What was not stable at that time may have been replaced since.
    let margin =
        tip.topoheight.saturating_sub(tip.stable_topoheight).max(ctx.config.wallet_lag_max);
    let from = reserved
        .min(tip.topoheight)
        .saturating_sub(margin)
        .max(wallet_start::find(ctx).await?.topoheight);
    let mut history = wallet.spends(from).await?;
    history.retain(|spend| spend.topoheight >= from);
    let unknown = unrecorded(ctx, &history)?;
    let is_anchor =
        |input: &_| snapshot.open.iter().any(|it| PayoutSlot::of(it) == PayoutSlot::Anchor(*input));
    let newest = unknown.iter().find(|spend| !spend.inputs.iter().any(is_anchor));
    Ok(Spends {
        newest: newest.map(|spend| UnknownSpend::AtHeight(spend.topoheight)),
        unknown: unknown.iter().map(to_difference).collect(),
        nonces: None,
        has_unrecorded_slot: unknown.iter().flat_map(|spend| &spend.inputs).any(is_anchor),
    })
}
