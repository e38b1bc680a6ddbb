//! Determines where the pool's own history begins in its wallet.
//!
//! Earlier spends belong to the wallet's previous user, and the ledger must account for every later
//! one (guarantee P3). The start is stored once. Until then, as in an old backup, it is derived.
//! The current tip is used only for a ledger that cannot have lost a payout.

use std::collections::BTreeMap;

use raftpool_coin_traits::payout::{ChainBlock, Slots};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::{RecordWalletHistory, command::Body};
use raftpool_ledger::view::{LedgerView, WalletFunding, WalletHistory, WalletStart};

use crate::chain::pruning::is_genesis;
use crate::chain::slots::Nonces;
use crate::chain::{Chain, Tip};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// How far the pool's clock may have been ahead of block timestamps.
const CLOCK_MARGIN_MS: u64 = 60_000;
/// A wallet adopted within this time after a restore may already have been used by the lost
/// cluster.
const READOPTION_MS: u64 = 86_400_000;
/// A timestamp only has to exceed the median of this many blocks, so timestamps may be out of order
/// within that window.
const UNORDERED_BLOCKS: u64 = 60;

/// The ledger's information about the start.
struct StartEvidence {
    history: WalletHistory,
    /// The slot and height of the wallet's first payout.
    first_payout: Option<WalletStart>,
    /// For a restored ledger, the earliest time at which the lost cluster could have paid from the
    /// wallet.
    lost_since_ms: Option<u64>,
    must_reconcile: bool,
}

impl StartEvidence {
    fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let history = view.wallet_history()?;
        let since_ms = history.since_ms;
        let must_reconcile = view.must_reconcile_payouts()?;
        let first_payout = view.stored_payout(history.first_payout_id)?;
        let restore = view.in_coin(CoinId::DEFAULT, |view| view.last_restore())?;
        let restore = restore.filter(|it| since_ms <= it.time_ms.saturating_add(READOPTION_MS));
        Ok(Self {
            history,
            first_payout: first_payout.map(|payout| WalletStart {
                topoheight: payout.reserved_height,
                nonce: payout.nonce,
            }),
            lost_since_ms: restore
                .map(|restore| restore.kept_until_ms.min(since_ms))
                .or(must_reconcile.then_some(since_ms)),
            must_reconcile,
        })
    }

    fn is_complete(&self, chain: &Chain) -> bool {
        self.history.start.is_some() && (self.history.funding.is_some() || !chain.has_outputs())
    }
}

/// Returns the first topoheight and nonce that belong to the pool, without proposing anything.
pub(crate) async fn find(ctx: &Context) -> Result<WalletStart, WaitReason> {
    let evidence = ctx.read(StartEvidence::read)?;
    if let Some(start) = evidence.history.start.or(evidence.first_payout) {
        return Ok(start);
    }
    let tip = ctx.chain.trusted_tip().await?;
    let Some(since_ms) = evidence.lost_since_ms else {
        return at_tip(&ctx.chain, &tip).await;
    };
    match at_time(&ctx.chain, &tip, since_ms.saturating_sub(CLOCK_MARGIN_MS)).await {
        // A reconciliation on a node with a wallet has already found no payout.
        Err(WaitReason::NoWallet) if !evidence.must_reconcile => at_tip(&ctx.chain, &tip).await,
        start => start,
    }
}

/// Stores the start and the funding if the ledger lacks them.
pub(crate) async fn record_missing(ctx: &Context) -> Result<(), WaitReason> {
    let evidence = ctx.read(StartEvidence::read)?;
    if evidence.is_complete(&ctx.chain) { Ok(()) } else { record(ctx).await }
}

/// Like [`record_missing`], but also corrects the funding until the first payout. A reorganization
/// may have undone it, or a wallet with a longer history may have become available.
pub(crate) async fn refresh(ctx: &Context) -> Result<(), WaitReason> {
    let evidence = ctx.read(StartEvidence::read)?;
    let may_change = evidence.first_payout.is_none() && ctx.chain.has_outputs();
    if may_change || !evidence.is_complete(&ctx.chain) { record(ctx).await } else { Ok(()) }
}

async fn record(ctx: &Context) -> Result<(), WaitReason> {
    ctx.linearize().await?;
    let stored = ctx.read(|view| view.wallet_history())?;
    let command = RecordWalletHistory {
        pool_address: ctx.chain.pool().to_owned(),
        start: match stored.start {
            Some(_) => None,
            None => Some(find(ctx).await?),
        },
        funding: if ctx.chain.has_outputs() {
            new_funding(ctx, stored.funding).await?
        } else {
            None
        },
        rescanned_topoheight: 0,
    };
    if command.start.is_some() || command.funding.is_some() {
        let body = Body::RecordWalletHistory(command);
        ctx.commit("record_wallet_history", body).await?;
    }
    Ok(())
}

/// Returns the oldest output of any wallet, unless the stored funding is at least as old and still
/// on the chain.
async fn new_funding(
    ctx: &Context,
    stored: Option<WalletFunding>,
) -> Result<Option<WalletFunding>, WaitReason> {
    let Some((tx_hash, topoheight)) = ctx.chain.oldest_output().await else {
        return Ok(None);
    };
    if let Some(stored) = stored.filter(|stored| stored.topoheight <= topoheight)
        && let Ok(hash) = <[u8; 32]>::try_from(stored.tx_hash)
        && (hash == tx_hash || ctx.chain.execution(hash).await?.is_some())
    {
        return Ok(None);
    }
    Ok(Some(WalletFunding { tx_hash: tx_hash.to_vec(), topoheight }))
}

async fn at_tip(chain: &Chain, tip: &Tip) -> Result<WalletStart, WaitReason> {
    Ok(WalletStart {
        topoheight: tip.topoheight.saturating_add(1),
        nonce: match chain.coin.slots() {
            Slots::Nonces(account) => Nonces::read(account).await?.free_slot()?,
            Slots::Outputs(_) => 0,
        },
    })
}

async fn at_time(chain: &Chain, tip: &Tip, time_ms: u64) -> Result<WalletStart, WaitReason> {
    let next_nonce = match chain.coin.slots() {
        Slots::Nonces(account) => Some(Nonces::read(account).await?.top),
        Slots::Outputs(_) => None,
    };
    if next_nonce == Some(0) {
        // The account has never spent anything, so no old blocks are needed.
        return Ok(WalletStart::default());
    }
    let topoheight = first_block_since(chain, tip, time_ms).await?;
    let nonce = match next_nonce {
        Some(next_nonce) => first_nonce_since(chain, topoheight, next_nonce).await?,
        None => 0,
    };
    Ok(WalletStart { topoheight, nonce })
}

/// Returns the topoheight of the first block with a timestamp at or after `time_ms`, or of the next
/// block if there is none.
pub(crate) async fn first_block_since(
    chain: &Chain,
    tip: &Tip,
    time_ms: u64,
) -> Result<u64, WaitReason> {
    let blocks = |first, last| async move {
        let blocks = chain.daemons.ordered_blocks(first, last).await;
        blocks.map_err(WaitReason::daemon("ordered blocks"))
    };
    let is_since = |block: &ChainBlock| block.timestamp_ms >= time_ms;
    let lowest = tip.pruned_topoheight.unwrap_or(0);
    let (mut low, mut high) = (lowest, tip.topoheight.saturating_add(1));
    while low < high {
        let middle = low + (high - low) / 2;
        if blocks(middle, middle).await?.iter().all(is_since) {
            high = middle
        } else {
            low = middle + 1
        }
    }
    let first = low.saturating_sub(UNORDERED_BLOCKS).max(lowest);
    if first < low {
        let earlier = blocks(first, low - 1).await?.iter().position(is_since);
        low = earlier.map_or(low, |position| first + position as u64);
    }
    if low == lowest && lowest > 0 && !blocks(lowest, lowest).await?.iter().any(is_genesis) {
        return Err(WaitReason::Pruned {
            pruned: lowest,
            detail: "cannot tell the pool's payouts from the wallet's earlier transactions; use a \
                     daemon that has the blocks since the pool was created"
                .to_owned(),
        });
    }
    Ok(low)
}

/// Walks back from the account's next nonce. A gap is an error, because the start is stored permanently.
async fn first_nonce_since(chain: &Chain, topoheight: u64, next: u64) -> Result<u64, WaitReason> {
    let wallet = chain.wallet.as_ref().ok_or(WaitReason::NoWallet)?;
    let found = wallet.address().await;
    let found = found.map_err(WaitReason::wallet("address"))?;
    if found != chain.pool() {
        let wanted = chain.pool().to_owned();
        return Err(WaitReason::WalletAddress { found, wanted });
    }
    let spends = wallet.spends(0).await;
    let spends = spends.map_err(WaitReason::wallet("history"))?;
    let executed_at = BTreeMap::from_iter(spends.iter().map(|it| (it.nonce, it.topoheight)));
    for nonce in (0..next).rev() {
        match executed_at.get(&nonce) {
            Some(at) if *at < topoheight => return Ok(nonce + 1),
            Some(_) => {}
            None => {
                return Err(WaitReason::WalletHistory(format!(
                    "nonce {nonce} was used, but the wallet's history has no matching transaction: \
                     rescan the wallet, then try again"
                )));
            }
        }
    }
    Ok(0)
}
