//! The history on a chain with nonces.
//!
//! The daemons tell how many nonces are used, and the wallet tells which transaction used each. The
//! history is complete only if both account for every nonce.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::NonceSource;

use super::{History, Spend, unconfirmed};
use crate::audit::Depth;
use crate::chain::PoolWallet;
use crate::chain::slots::{Nonces, UnknownSpend};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// The nonces of the ledger and of the chain.
pub(crate) struct NonceRange {
    /// The lowest nonce that the ledger does not record as used.
    pub(crate) first: u64,
    /// It records none from here on. A reopened payout may have a lower one.
    floor: u64,
    pub(crate) chain: Nonces,
}

impl NonceRange {
    pub(crate) async fn read(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        account: &dyn NonceSource,
    ) -> Result<Self, WaitReason> {
        let floor = match snapshot.nonce_floor {
            0 => wallet_start::find(ctx).await?.nonce,
            floor => floor,
        };
        let first = snapshot.open.first().map_or(floor, |open| open.nonce.min(floor));
        Ok(Self { first, floor, chain: Nonces::read(account).await? })
    }
}

pub(super) async fn read(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    depth: Depth,
    account: &dyn NonceSource,
    wallet: Result<&PoolWallet, WaitReason>,
) -> Result<History, WaitReason> {
    let NonceRange { first, floor, chain: nonces } =
        NonceRange::read(ctx, snapshot, account).await?;
    if nonces.top < floor {
        return Err(WaitReason::SlotBehind { expected: floor, found: nonces.top });
    }
    let own = own_nonces(ctx, snapshot, nonces.top).await?;
    let newest_below = |end: u64| (floor..end).rev().find(|nonce| !own.contains(nonce));
    let newest = newest_below(nonces.stable);
    if newest.is_none() && newest_below(nonces.top).is_some() {
        return Err(nonces.unsettled());
    }
    let used = (first..nonces.stable).filter(|nonce| *nonce >= floor || own.contains(nonce));
    let used = BTreeSet::from_iter(used);
    let mut sent = match (depth, wallet) {
        (Depth::All, wallet) => wallet?.all_spends(first).await?,
        // The wallet only adds names and amounts, and a peer's does not serve them.
        (Depth::Recent, Ok(wallet)) if wallet.is_own() && !used.is_empty() => {
            wallet.spends(first).await.unwrap_or_default()
        }
        (Depth::Recent, _) => Vec::new(),
    };
    sent.retain(|spend| used.contains(&spend.nonce));
    sent.sort_by_key(|spend| spend.nonce);
    for spend in sent.iter().filter(|spend| own.contains(&spend.nonce)) {
        // Its amount would look like a shortfall.
        if ctx.chain.execution(spend.hash).await?.is_none() {
            return Err(WaitReason::NotFinal(hex::encode(spend.hash)));
        }
    }
    let mut gaps = Vec::new();
    if depth == Depth::All {
        gaps.extend(nonces.free_slot().err());
        let named = BTreeSet::from_iter(sent.iter().map(|spend| spend.nonce));
        gaps.extend(used.difference(&named).copied().map(WaitReason::NonceUnmatched));
    }
    let mut spends = unconfirmed(ctx, sent)?;
    for Spend { sent, record, .. } in &mut spends {
        record.nonce = sent.nonce;
        record.is_written_off = sent.transfers.iter().all(|to| to.amount_atomic == 0);
    }
    Ok(History {
        spends,
        newest_unknown: newest.map(UnknownSpend::AtNonce),
        has_unrecorded_slot: own.range(..nonces.top).next().is_some(),
        nonces: Some(nonces),
        gaps,
    })
}

/// Returns the nonces of the open payouts, and of the abandoned ones that have executed.
async fn own_nonces(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    next_nonce: u64,
) -> Result<BTreeSet<u64>, WaitReason> {
    let mut own = BTreeSet::from_iter(snapshot.open.iter().map(|payout| payout.nonce));
    for payout in snapshot.executable_abandoned.iter().filter(|it| it.nonce < next_nonce) {
        if ctx.chain.executions(payout).await?.iter().any(Option::is_some) {
            own.insert(payout.nonce);
        }
    }
    Ok(own)
}
