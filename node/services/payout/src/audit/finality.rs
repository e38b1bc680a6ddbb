//! Finds settled blocks and confirmed payouts that are no longer on the chain.
//!
//! An entry is lost only if every trusted daemon has a stable chain at its position and lacks it.
//! A block commits to all earlier ones, so the entries that were verified need no further query
//! while the highest of them stays in place.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{Daemon, Slots};
use raftpool_ledger::command::{Difference, DifferenceKind};
use raftpool_ledger::differences::FinalEntry;
use raftpool_ledger::view::PayoutStatus;

use super::difference;
use crate::chain::Chain;
use crate::chain::slots::Nonces;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;

/// Number of consecutive blocks or payouts that must be on the chain for the search to end.
const SEARCH_DEPTH: usize = 64;

/// The entries that were found in their recorded place.
#[derive(Default)]
pub(crate) struct Finality {
    blocks: BTreeSet<FinalEntry>,
    payouts: BTreeSet<FinalEntry>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Presence {
    InPlace,
    /// At another position, or in a part of the chain that the daemon has pruned.
    Elsewhere,
    Missing,
}

impl Finality {
    /// Returns the lost payouts and then the lost blocks, each newest first.
    pub(crate) async fn find_lost(
        &mut self,
        ctx: &Context,
        snapshot: &LedgerSnapshot,
    ) -> Result<Vec<Difference>, WaitReason> {
        let mut lost = search(ctx, snapshot, DifferenceKind::LostPayout, &mut self.payouts).await?;
        lost.extend(freed_nonce(ctx, snapshot).await?);
        lost.extend(search(ctx, snapshot, DifferenceKind::LostBlock, &mut self.blocks).await?);
        Ok(lost)
    }
}

/// Returns why the daemons' word on a loss may not be the network's.
pub(crate) fn doubts(chain: &Chain) -> Vec<String> {
    let untrusted = chain.coin.untrusted_daemons().into_iter().map(|(daemon, problem)| {
        format!("{daemon} has not confirmed the reorganization ({problem})")
    });
    let is_alone = chain.individual_daemons().len() < 2;
    untrusted.chain(is_alone.then(|| "only one daemon reports the reorganization".into())).collect()
}

async fn search(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    kind: DifferenceKind,
    verified: &mut BTreeSet<FinalEntry>,
) -> Result<Vec<Difference>, WaitReason> {
    // Blocks of the new branch keep settling, and must not push a loss out of sight.
    let reported = snapshot.differences.iter().filter(|it| it.kind() == kind && it.number > 0);
    let oldest_reported = reported.map(|it| it.number).min().unwrap_or(u64::MAX);
    loop {
        let found = search_pages(ctx, kind, oldest_reported, verified).await?;
        // Checked last, so that a reorganization during the search is not mistaken for the branch
        // of the earlier results.
        if let Some(highest) = verified.last()
            && presence(&*ctx.chain.daemons, highest).await? != Presence::InPlace
        {
            verified.clear();
            continue;
        }
        *verified = found.in_place;
        return Ok(found.lost);
    }
}

#[derive(Default)]
struct Found {
    in_place: BTreeSet<FinalEntry>,
    lost: Vec<Difference>,
}

async fn search_pages(
    ctx: &Context,
    kind: DifferenceKind,
    oldest_reported: u64,
    verified: &BTreeSet<FinalEntry>,
) -> Result<Found, WaitReason> {
    let mut found = Found::default();
    let mut before = u64::MAX;
    loop {
        let page = ctx.read(|view| match kind {
            DifferenceKind::LostBlock => view.final_blocks(before, SEARCH_DEPTH),
            _ => view.final_payouts(before, SEARCH_DEPTH),
        })?;
        let lost_before = found.lost.len();
        for entry in &page {
            before = entry.number;
            let presence = if verified.contains(entry) {
                Presence::InPlace
            } else {
                presence(&*ctx.chain.daemons, entry).await?
            };
            if presence == Presence::InPlace {
                found.in_place.insert(*entry);
            } else if presence == Presence::Missing {
                let hash = entry.tx_hash.unwrap_or(entry.block_hash).to_vec();
                check_all_lack(&ctx.chain, entry, &hash).await?;
                found.lost.push(Difference {
                    hash,
                    number: entry.number,
                    ..difference(kind, entry.amount_atomic)
                });
            }
        }
        if page.len() < SEARCH_DEPTH
            || (found.lost.len() == lost_before && before <= oldest_reported)
        {
            return Ok(found);
        }
    }
}

/// Fails if the daemon lacks the entry, but its chain is not stable at that position yet.
async fn presence(daemon: &dyn Daemon, entry: &FinalEntry) -> Result<Presence, WaitReason> {
    if let Some(presence) = locate(daemon, entry).await? {
        return Ok(presence);
    }
    let position = entry.topoheight;
    let tip = daemon.info().await.map_err(WaitReason::daemon("chain info"))?.tip;
    if tip.pruned_topoheight.is_some_and(|pruned| position < pruned) {
        return Ok(Presence::Elsewhere);
    }
    if tip.stable_topoheight < position {
        return Err(WaitReason::BelowFinal {
            daemon: daemon.name(),
            stable: tip.stable_topoheight,
            position,
        });
    }
    // "Not found" proves nothing: another block must have taken the position.
    let blocks = daemon.ordered_blocks(position, position).await;
    let blocks = blocks.map_err(WaitReason::daemon("ordered blocks"))?;
    if blocks.iter().all(|block| block.hash == entry.block_hash) {
        return Ok(Presence::InPlace);
    }
    Ok(Presence::Missing)
}

/// Looks an entry up by its hash.
async fn locate(daemon: &dyn Daemon, entry: &FinalEntry) -> Result<Option<Presence>, WaitReason> {
    let is_in_place = if let Some(tx) = entry.tx_hash {
        let execution = daemon.execution(tx).await.map_err(WaitReason::daemon("execution"))?;
        execution.map(|execution| execution.block_hash == entry.block_hash)
    } else {
        let block = daemon.block(entry.block_hash).await.map_err(WaitReason::daemon("block"))?;
        block.and_then(|block| block.ordered).map(|it| it.topoheight == entry.topoheight)
    };
    Ok(is_in_place
        .map(|is_in_place| if is_in_place { Presence::InPlace } else { Presence::Elsewhere }))
}

async fn check_all_lack(chain: &Chain, entry: &FinalEntry, hash: &[u8]) -> Result<(), WaitReason> {
    for daemon in chain.individual_daemons() {
        if presence(&*daemon, entry).await? != Presence::Missing {
            let detail =
                format!("it does not confirm that {} has left the chain", hex::encode(hash));
            return Err(WaitReason::DaemonsDisagree { daemon: daemon.name(), detail });
        }
    }
    Ok(())
}

/// Finds a payout that was abandoned because a transaction used its nonce, if the chain has dropped
/// that transaction and the ledger has used no later nonce.
async fn freed_nonce(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
) -> Result<Option<Difference>, WaitReason> {
    let Slots::Nonces(account) = ctx.chain.coin.slots() else {
        return Ok(None);
    };
    if snapshot.abandoned_ids.is_empty() || Nonces::read(account).await?.top >= snapshot.nonce_floor
    {
        return Ok(None);
    }
    for id in snapshot.abandoned_ids.iter().rev() {
        if let Some(payout) = ctx.read(|view| view.stored_payout(*id))?
            && payout.nonce + 1 == snapshot.nonce_floor
            && matches!(payout.status, PayoutStatus::Abandoned { keeps_nonce: false, .. })
        {
            return Ok(Some(Difference {
                number: *id,
                ..difference(DifferenceKind::LostPayout, 0)
            }));
        }
    }
    Ok(None)
}
