//! Handles blocks that pay the pool but are missing from the ledger or marked as orphaned. They are
//! reopened, or reported as stray if the ledger cannot attribute them to miners.

use raftpool_coin::payout::ChainBlock;
use raftpool_ledger::command::{ReopenBlock, ReportBlock, command::Body};
use raftpool_ledger::view::{BlockStatus, LedgerView, NetworkFees};
use raftpool_ledger::{Rejection, StateError};

use super::Scanner;
use crate::PayoutPoint;
use crate::alarm::AlarmKind;
use crate::chain::Tip;
use crate::context::Proposal;
use crate::obstacle::Obstacle;
use crate::status::ScanStep;

/// Number of recent blocks searched for orphans to recheck.
const ORPHANED_AMONG: usize = 200;
/// Maximum number of orphans rechecked after one sample.
const ORPHANED_MAX: usize = 20;

/// A stable block that pays the pool.
pub(super) struct Paid {
    hash: [u8; 32],
    height: u64,
    topoheight: u64,
    amount_atomic: u64,
    mined_at_ms: u64,
}

impl Scanner {
    pub(super) fn paid_to_the_pool(&self, blocks: &[ChainBlock]) -> Vec<Paid> {
        let pool = self.ctx.chain.pool();
        let ours = blocks.iter().filter(|block| block.miner == pool);
        ours.filter_map(Paid::of).collect()
    }

    /// Checks once per sample whether the chain has paid any orphaned block.
    pub(super) async fn look_at_orphaned(
        &mut self,
        tip: &Tip,
        fees: Option<NetworkFees>,
    ) -> Result<Option<ScanStep>, Obstacle> {
        let scanned = fees.map(|fees| fees.last_topoheight);
        if scanned.is_none() || self.looked_at == scanned {
            return Ok(None);
        }
        let orphaned = self.ctx.read(orphaned)?;
        let pool = self.ctx.chain.pool();
        for hash in orphaned {
            let seen = self.ctx.chain.block(hash).await?;
            let seen = seen.filter(|block| block.miner == pool);
            let Some(paid) = seen.as_ref().and_then(Paid::of) else {
                continue;
            };
            let is_stable =
                paid.height <= tip.stable_height && paid.topoheight <= tip.stable_topoheight;
            if is_stable && let Some(step) = self.take_up(&paid).await? {
                return Ok(Some(step));
            }
        }
        self.looked_at = scanned;
        Ok(None)
    }

    /// Reopens or reports a stable block that pays the pool. Returns `None` if no action is needed.
    pub(super) async fn take_up(&self, paid: &Paid) -> Result<Option<ScanStep>, Obstacle> {
        let known = self.ctx.read(|view| known(view, paid.hash))?;
        match known {
            _ if paid.amount_atomic == 0 => Ok(None),
            Known::InTheBooks | Known::Reported => Ok(None),
            Known::Unknown if self.predates_pool(paid)? => Ok(None),
            Known::Unknown => self.report(paid).await,
            Known::Orphaned => match self.reopen(paid).await {
                Err(Obstacle::Rejected { rejection: Rejection::BlockWeightsGone(_), .. }) => {
                    self.report(paid).await
                }
                answer => answer,
            },
        }
    }

    /// Returns whether a block was mined before the pool was created, and so belongs to the
    /// wallet's previous user, typically another pool. A creation time in the future comes from a
    /// wrong clock and is ignored, so that it cannot hide blocks.
    fn predates_pool(&self, paid: &Paid) -> Result<bool, Obstacle> {
        let created_at_ms = self.ctx.read(|view| view.created_at_ms())?;
        let created_at_ms = created_at_ms.filter(|at_ms| *at_ms <= self.ctx.now_ms());
        Ok(created_at_ms.is_some_and(|at_ms| paid.mined_at_ms < at_ms))
    }

    /// Reopens an orphaned block. The block settler then decides whether to settle it, after
    /// querying every daemon.
    async fn reopen(&self, paid: &Paid) -> Result<Option<ScanStep>, Obstacle> {
        let (hash, topoheight) = (hex::encode(paid.hash), paid.topoheight);
        let position = self.ctx.chain.coin.position_name();
        let body = Body::ReopenBlock(ReopenBlock {
            hash: paid.hash.to_vec(),
            reason: format!("ordered at {position} {topoheight} after being orphaned"),
        });
        let (before, after) = (PayoutPoint::BeforeReopen, PayoutPoint::AfterReopen);
        self.propose(Proposal { step: "reopen_block", before, after, body }).await?;
        tracing::warn!(
            block = hash,
            height = paid.height,
            topoheight,
            "an orphaned block is part of the chain again and was reopened"
        );
        Ok(Some(ScanStep::Reopened { hash }))
    }

    /// Reports a block that the ledger cannot distribute.
    async fn report(&self, paid: &Paid) -> Result<Option<ScanStep>, Obstacle> {
        let hash = hex::encode(paid.hash);
        let body = Body::ReportBlock(ReportBlock {
            hash: paid.hash.to_vec(),
            height: paid.height,
            topoheight: paid.topoheight,
            amount_atomic: paid.amount_atomic,
        });
        let (before, after) = (PayoutPoint::BeforeReport, PayoutPoint::AfterReport);
        let proposed = self.propose(Proposal { step: "report_block", before, after, body });
        match proposed.await {
            Err(Obstacle::Rejected { rejection: Rejection::StrayBlocksFull { .. }, .. }) => {
                // Sampling must continue, and the alarm is already active.
                tracing::error!(
                    block = hash,
                    "cannot report a stray block: the stray block limit has been reached"
                );
                return Ok(None);
            }
            answer => answer?,
        }
        let amount_atomic = paid.amount_atomic;
        tracing::error!(
            block = hash,
            height = paid.height,
            topoheight = paid.topoheight,
            amount_atomic,
            "stray block found: it pays the pool but is not in the ledger"
        );
        Ok(Some(ScanStep::Reported { hash, amount_atomic, currency: self.ctx.chain.currency }))
    }

    pub(super) fn show_strays(&self, unacknowledged: u64) {
        if unacknowledged == 0 {
            self.alarms.clear(AlarmKind::StrayBlocks);
            return;
        }
        let detail = format!(
            "{unacknowledged} blocks pay the pool but are not in the ledger: list them with \
             `raftpool block list-stray`, and credit each with `raftpool block distribute`"
        );
        let now_ms = self.ctx.now_ms();
        self.alarms.raise(AlarmKind::StrayBlocks, detail, now_ms);
    }
}

impl Paid {
    /// Returns `None` if the block is not ordered or its total payment overflows.
    fn of(block: &ChainBlock) -> Option<Self> {
        let ordered = block.ordered?;
        let amount = ordered.miner_reward_atomic.checked_add(ordered.total_fees_atomic);
        Some(Self {
            hash: block.hash,
            height: block.height,
            topoheight: ordered.topoheight,
            amount_atomic: amount?,
            mined_at_ms: block.timestamp_ms,
        })
    }
}

/// The ledger's knowledge of a block.
enum Known {
    Unknown,
    InTheBooks,
    Orphaned,
    Reported,
}

fn known(view: &LedgerView<'_>, hash: [u8; 32]) -> Result<Known, StateError> {
    if view.stray_block(&hash)?.is_some() {
        return Ok(Known::Reported);
    }
    Ok(match view.block(&hash)?.map(|block| block.status) {
        None => Known::Unknown,
        Some(BlockStatus::Orphaned { .. }) => Known::Orphaned,
        Some(_) => Known::InTheBooks,
    })
}

/// Returns the newest orphaned blocks that have not been reported as stray.
fn orphaned(view: &LedgerView<'_>) -> Result<Vec<[u8; 32]>, StateError> {
    let mut hashes = Vec::new();
    for block in view.blocks(None, ORPHANED_AMONG)? {
        let is_orphaned = matches!(block.status, BlockStatus::Orphaned { .. });
        if is_orphaned && hashes.len() < ORPHANED_MAX && view.stray_block(&block.hash)?.is_none() {
            hashes.push(block.hash);
        }
    }
    Ok(hashes)
}
