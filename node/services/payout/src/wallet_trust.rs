//! Checks that a wallet agrees with the ledger before its balance and history are used (guarantees
//! P3 and P4).
//!
//! On an output-based chain, a wallet knows only the history since its restore height. It scans
//! without gaps, so it is enough to check the ledger's oldest and newest entries.
//!
//! On an account-based chain, the balance comes from the daemon and needs no history. However, the
//! wallet refreshes it only when a new block affects the account, so a reorganization leaves it
//! stale. In that case a rescan is requested. A daily limit does need the history, so the wallet's
//! host also requests one if that has a gap.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::{
    ChainBlock, EntryKind, HistoryEntry, NonceSource, Slots, Wallet, WalletError, WalletErrorKind,
};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{Block, BlockStatus, LedgerView, PayoutStatus};
use tokio::time::{Instant, sleep};

use crate::context::Context;
use crate::wait_reason::WaitReason;

/// Number of payouts or blocks searched at each end of the ledger.
const SEARCH_DEPTH: usize = 16;
/// Delay before another rescan of a wallet whose nonce or history is still wrong.
const RESCAN_RETRY: Duration = Duration::from_secs(300);

/// Observation intervals for which a block must stay lost before it causes a rescan. An ordinary
/// side block is unordered until one of the next blocks merges it.
const LOST_GAPS: u32 = 3;
/// Observation intervals between two rescans for lost blocks. The wallet is unusable for one.
const LOST_RESCAN_GAPS: u32 = 6;
const RESCAN_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Schedules rescans. A node that loses this state requests another rescan.
#[derive(Default)]
pub(crate) struct Rescans {
    /// The latest rescan of each wallet, keyed by name.
    latest: Mutex<HashMap<String, Rescan>>,
    /// When each block that is still lost was first seen to be.
    lost_since: Mutex<HashMap<[u8; 32], Instant>>,
    hurried_until: Mutex<Option<Instant>>,
}

struct Rescan {
    /// The signals that this rescan handled and that are still present.
    signals: Vec<StaleSignal>,
    requested_at: Instant,
}

/// A reason to suspect a stale balance.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StaleSignal {
    /// A pool block is not part of the chain. It counts as a new signal once the ledger has
    /// orphaned it, because the wallet's daemon may have learned of it later than this node's.
    LostBlock { hash: [u8; 32], is_orphaned: bool },
    /// The wallet's next nonce, which differs from the chain's.
    Nonce(u64),
}

/// A gap in a wallet's history, as its host last saw it.
pub(crate) struct HistoryGap {
    after_topoheight: u64,
    rescanned_at: Option<Instant>,
}

/// Checks a wallet that is already known to be the pool's and in sync with the chain.
///
/// # Errors
///
/// Returns [`WaitReason::WalletHistory`] if it disagrees with the ledger or the chain, and
/// [`WaitReason::WalletRescanning`] during a rescan.
pub(crate) async fn check(ctx: &Context, wallet: &dyn Wallet) -> Result<(), WaitReason> {
    match ctx.chain.coin.slots() {
        Slots::Nonces(account) => check_balance(ctx, wallet, account).await,
        Slots::Outputs(_) => check_history(ctx, wallet).await,
    }
}

async fn check_history(ctx: &Context, wallet: &dyn Wallet) -> Result<(), WaitReason> {
    let mut entries = ctx.read(expected_entries)?;
    let scanned = query_wallet(ctx, "topoheight", wallet.topoheight()).await?;
    entries.retain(|entry| entry.topoheight <= scanned);
    entries.sort_by_key(|entry| (entry.topoheight, entry.hash));
    entries.dedup();
    for entry in entries {
        if query_wallet(ctx, "history", wallet.has_history_entry(entry)).await? {
            continue;
        }
        // The funding may have been recorded before it was stable, so check its position on the
        // chain.
        let Some(topoheight) = position_of(ctx, entry).await? else {
            continue;
        };
        let moved = HistoryEntry { topoheight, ..entry };
        if moved != entry
            && (topoheight > scanned
                || query_wallet(ctx, "history", wallet.has_history_entry(moved)).await?)
        {
            continue;
        }
        let label = match entry.kind {
            EntryKind::Spend => "payout transaction",
            EntryKind::Reward => "block",
            EntryKind::Income => "funding transaction",
        };
        return Err(WaitReason::WalletHistory(format!(
            "{} lacks the pool's {label} {} at {} {topoheight}, so its balance and history are \
             wrong: restore it from its seed with a restore height before its first transaction",
            wallet.name(),
            hex::encode(entry.hash),
            ctx.chain.coin.position_name()
        )));
    }
    Ok(())
}

/// Returns the current wallet's funding, and its first and newest confirmed payout and settled
/// block.
fn expected_entries(view: &LedgerView<'_>) -> Result<Vec<HistoryEntry>, StateError> {
    let wallet = view.wallet_history()?;
    let funding = wallet.funding.as_ref().and_then(|funding| {
        Some(HistoryEntry {
            kind: EntryKind::Income,
            hash: funding.tx_hash.as_slice().try_into().ok()?,
            topoheight: funding.topoheight,
        })
    });
    let ids = wallet.first_payout_id..view.next_payout_id()?;
    let settled = |block: &Block| match block.status {
        _ if block.pays_former_wallet => None,
        BlockStatus::Settled { topoheight, .. } if block.number >= wallet.first_block_number => {
            Some(reward(block.hash, topoheight))
        }
        _ => None,
    };
    let after_first = wallet.first_block_number + SEARCH_DEPTH as u64;
    let first_blocks = view.blocks(Some(after_first), SEARCH_DEPTH)?;
    let mut first_block = first_blocks.iter().rev().find_map(settled);
    if let Some(start) = wallet.start.filter(|_| first_block.is_none()) {
        // After a restore, the scanner finds the blocks that the backup lacks.
        let strays = view.stray_blocks()?.into_iter();
        let strays = strays
            .filter(|stray| !stray.pays_former_wallet && stray.topoheight >= start.topoheight);
        let first = strays.min_by_key(|stray| stray.topoheight);
        first_block = first.map(|stray| reward(stray.hash, stray.topoheight));
    }
    let entries = [
        funding,
        first_confirmed(view, ids.clone())?,
        first_confirmed(view, ids.rev())?,
        first_block,
        view.blocks(None, SEARCH_DEPTH)?.iter().find_map(settled),
    ];
    Ok(entries.into_iter().flatten().collect())
}

fn reward(hash: [u8; 32], topoheight: u64) -> HistoryEntry {
    HistoryEntry { kind: EntryKind::Reward, hash, topoheight }
}

fn first_confirmed(
    view: &LedgerView<'_>,
    ids: impl Iterator<Item = u64>,
) -> Result<Option<HistoryEntry>, StateError> {
    for id in ids.take(SEARCH_DEPTH) {
        if let Some(PayoutStatus::Confirmed { tx_hash, topoheight, .. }) =
            view.stored_payout(id)?.map(|payout| payout.status)
        {
            return Ok(Some(HistoryEntry { kind: EntryKind::Spend, hash: tx_hash, topoheight }));
        }
    }
    Ok(None)
}

/// Returns an entry's topoheight according to the daemons, or `None` if it is not on the chain.
async fn position_of(ctx: &Context, entry: HistoryEntry) -> Result<Option<u64>, WaitReason> {
    if entry.kind != EntryKind::Reward {
        let execution = ctx.chain.execution(entry.hash).await?;
        return Ok(execution.map(|execution| execution.topoheight));
    }
    let block = ctx.chain.block(entry.hash).await?;
    let ours = block.filter(|block| block.miner == ctx.chain.pool());
    Ok(ours.and_then(|block| Some(block.ordered?.topoheight)))
}

async fn check_balance(
    ctx: &Context,
    wallet: &dyn Wallet,
    account: &dyn NonceSource,
) -> Result<(), WaitReason> {
    let mut signals = lost_blocks(ctx).await?;
    let nonce = query_wallet(ctx, "nonce", wallet.nonce()).await?;
    let top = account.nonce().await.map_err(WaitReason::daemon("nonce"))?;
    let mut wrong_nonce = nonce.filter(|nonce| *nonce != top);
    if wrong_nonce.is_some_and(|nonce| nonce < top) {
        // The wallet may lag an execution by a few blocks, but not a stable one. It is read again,
        // because its first response may be older than that execution.
        let stable = account.stable_nonce().await.map_err(WaitReason::daemon("stable nonce"))?;
        let nonce = query_wallet(ctx, "nonce", wallet.nonce()).await?;
        wrong_nonce = nonce.filter(|nonce| *nonce < stable);
    }
    signals.extend(wrong_nonce.map(StaleSignal::Nonce));
    let name = wallet.name();
    let rescans = &ctx.chain.rescans;
    if rescans.is_due(&name, &signals, ctx.config.observation_gap) {
        let stable_topoheight = ctx.chain.trusted_tip().await?.stable_topoheight;
        rescan(ctx, wallet, stable_topoheight, signals).await?;
        return Err(WaitReason::WalletRescanning);
    }
    // A rescan starts shortly after the wallet responds. From then on the wallet lags until it has
    // finished.
    if rescans.was_requested_within(&name, ctx.config.observation_gap) {
        return Err(WaitReason::WalletRescanning);
    }
    wrong_nonce.map_or(Ok(()), |nonce| {
        Err(WaitReason::WalletHistory(format!(
            "the next nonce of {name} is {nonce} even after a rescan, but the chain's is {top}, so \
             its balance is wrong: check that its daemon is on the same chain, and restart it"
        )))
    })
}

/// Rescans this node's wallet if its daily limit finds the same gap twice in a row. A wallet can
/// report a nonce shortly before it lists the transaction.
///
/// # Errors
///
/// Fails while there is a gap, with [`WaitReason::WalletHistory`] if a rescan has not closed it.
pub(crate) async fn close_gap(
    ctx: &Context,
    wallet: &dyn Wallet,
    last: &mut Option<HistoryGap>,
) -> Result<(), WaitReason> {
    if ctx.chain.has_outputs() {
        return Ok(());
    }
    let Err(error) = wallet.allowance(None).await else {
        *last = None;
        return Ok(());
    };
    let WalletErrorKind::HistoryGap(after_topoheight) = error.kind else {
        return Err(WaitReason::wallet("daily limit")(error));
    };
    let Some(gap) = last.as_mut().filter(|gap| gap.after_topoheight == after_topoheight) else {
        *last = Some(HistoryGap { after_topoheight, rescanned_at: None });
        return Err(WaitReason::wallet("daily limit")(error));
    };
    if gap.rescanned_at.is_some_and(|at| at.elapsed() < RESCAN_RETRY) {
        return Err(WaitReason::WalletHistory(format!(
            "{error}, even after a rescan: run it with `--history-scan-mode all` and an unpruned \
             daemon"
        )));
    }
    rescan(ctx, wallet, after_topoheight, lost_blocks(ctx).await?).await?;
    gap.rescanned_at = Some(Instant::now());
    Err(WaitReason::WalletRescanning)
}

/// Requests a rescan, which reloads the balance and so handles `signals`.
async fn rescan(
    ctx: &Context,
    wallet: &dyn Wallet,
    from_topoheight: u64,
    signals: Vec<StaleSignal>,
) -> Result<(), WaitReason> {
    let scanned = query_wallet(ctx, "topoheight", wallet.topoheight()).await?;
    query_wallet(ctx, "rescan", wallet.rescan(from_topoheight.min(scanned))).await?;
    tracing::warn!(wallet = wallet.name(), from_topoheight, "wallet may be stale; rescanning it");
    ctx.chain.rescans.record(wallet.name(), signals);
    Ok(())
}

/// Prepares an operator's request that needs the exact balance. Any lost block then causes a rescan,
/// even an ordinary side block, so this waits for it instead of failing the request.
pub(crate) async fn require_exact_balance(ctx: &Context) {
    let deadline = Instant::now() + ctx.config.observation_gap.saturating_mul(2);
    let mut has_rescanned = false;
    loop {
        ctx.chain.rescans.hurry(ctx.config.wallet_timeout);
        if ctx.chain.has_outputs() || Instant::now() >= deadline {
            return;
        }
        match ctx.wallet_for_balance().await {
            Err(WaitReason::WalletRescanning) => has_rescanned = true,
            // The wallet lags until it has finished.
            Err(_) if has_rescanned => {}
            // The request reports any other problem.
            _ => return,
        }
        sleep(RESCAN_POLL_INTERVAL).await;
    }
}

/// Returns the lost blocks since the newest settled one, whose reward made the wallet refresh its
/// balance.
async fn lost_blocks(ctx: &Context) -> Result<Vec<StaleSignal>, WaitReason> {
    let (blocks, wallet) =
        ctx.read(|view| Ok((view.blocks(None, SEARCH_DEPTH)?, view.wallet_history()?)))?;
    let mut signals = Vec::new();
    for block in blocks {
        let is_orphaned = match block.status {
            _ if block.number < wallet.first_block_number => break,
            _ if block.pays_former_wallet => continue,
            BlockStatus::Settled { .. } => break,
            BlockStatus::Orphaned { .. } => true,
            BlockStatus::Maturing => false,
        };
        // A block unknown to the daemon may still be propagating.
        let is_unordered = |seen: ChainBlock| seen.ordered.is_none();
        if is_orphaned || ctx.chain.block(block.hash).await?.is_some_and(is_unordered) {
            let hash = block.hash;
            signals.push(StaleSignal::LostBlock { hash, is_orphaned });
        }
    }
    Ok(signals)
}

impl Rescans {
    /// Makes any lost block cause a rescan at once for the next `time`.
    fn hurry(&self, time: Duration) {
        *self.hurried_until.lock() = Some(Instant::now() + time);
    }

    /// Returns whether an unhandled signal needs a rescan now. Also drops signals that have
    /// disappeared, so that they count again if they return.
    fn is_due(&self, wallet: &str, signals: &[StaleSignal], gap: Duration) -> bool {
        let mut unhandled = signals.to_vec();
        let mut is_rested = true;
        if let Some(last) = self.latest.lock().get_mut(wallet) {
            let elapsed = last.requested_at.elapsed();
            let is_retried = |signal: &StaleSignal| {
                elapsed >= RESCAN_RETRY && matches!(signal, StaleSignal::Nonce(_))
            };
            last.signals.retain(|signal| signals.contains(signal) && !is_retried(signal));
            unhandled.retain(|signal| !last.signals.contains(signal));
            is_rested = elapsed >= gap.saturating_mul(LOST_RESCAN_GAPS);
        }
        let lasting = self.lost_for(signals, gap.saturating_mul(LOST_GAPS));
        let is_hurried = self.hurried_until.lock().is_some_and(|until| Instant::now() < until);
        unhandled.iter().any(|signal| match signal {
            StaleSignal::LostBlock { hash, .. } => {
                is_hurried || (is_rested && lasting.contains(hash))
            }
            StaleSignal::Nonce(_) => true,
        })
    }

    /// Records which blocks are lost, and returns those that have been for at least `time`.
    fn lost_for(&self, signals: &[StaleSignal], time: Duration) -> Vec<[u8; 32]> {
        let mut lost_since = self.lost_since.lock();
        let before = std::mem::take(&mut *lost_since);
        for signal in signals {
            if let StaleSignal::LostBlock { hash, .. } = signal {
                lost_since.insert(*hash, before.get(hash).copied().unwrap_or_else(Instant::now));
            }
        }
        lost_since
            .iter()
            .filter(|(_, since)| since.elapsed() >= time)
            .map(|(hash, _)| *hash)
            .collect()
    }

    fn record(&self, wallet: String, signals: Vec<StaleSignal>) {
        let rescan = Rescan { signals, requested_at: Instant::now() };
        self.latest.lock().insert(wallet, rescan);
    }

    fn was_requested_within(&self, wallet: &str, time: Duration) -> bool {
        let rescans = self.latest.lock();
        let last = rescans.get(wallet);
        last.is_some_and(|last| last.requested_at.elapsed() < time)
    }
}

/// Runs a wallet request with the short query timeout.
async fn query_wallet<T>(
    ctx: &Context,
    label: &'static str,
    request: impl Future<Output = Result<T, WalletError>>,
) -> Result<T, WaitReason> {
    match tokio::time::timeout(ctx.config.wallet_timeout, request).await {
        Ok(response) => response.map_err(WaitReason::wallet(label)),
        Err(elapsed) => Err(WaitReason::wallet(label)(elapsed)),
    }
}
