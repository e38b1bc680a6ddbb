//! Scans the network's stable blocks in order, resuming from the position stored in the ledger.
//!
//! Each block range yields a published sample of transaction fees. Every block that pays the pool
//! is also looked up in the ledger: an orphaned block is reopened, and an unknown one is reported.
//! The scanner never moves funds.
//!
//! Ranges have a fixed number of blocks, so that every node uses the same boundaries. Each range is
//! read between two reads of the tip, and is cross-checked with a second daemon if there is one.

pub(crate) mod orphans;
mod reading;
mod rescan;
mod strays;
mod sums;
pub(crate) mod unscanned;

use std::sync::Arc;

use raftpool_coin_traits::payout::ChainBlock;
use raftpool_leader::{ControlLoop, leading_term};
use raftpool_ledger::Rejection;
use raftpool_ledger::command::{PublishNetworkSample, command::Body};
use raftpool_ledger::view::NetworkFees;

use crate::CrashPoint;
use crate::alarm::{AlarmKind, Alarms};
use crate::chain::Tip;
use crate::chain::pruning::oldest_block;
use crate::context::{Context, Proposal};
use crate::observations::ObservationCounter;
use crate::scanner::orphans::OrphanChecks;
use crate::scanner::reading::{BlockRange, RangeError};
use crate::scanner::sums::RangeTotals;
use crate::status::ScanStep;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// The control loop that reads the network's stable blocks.
pub struct Scanner {
    ctx: Arc<Context>,
    alarms: Arc<Alarms>,
    /// Ranges that the daemons could not provide, keyed by first topoheight.
    unreadable: ObservationCounter<u64>,
    orphans: OrphanChecks,
    /// The last topoheight scanned beyond the newest sample.
    scanned_ahead: Option<u64>,
    /// The tip at which the record of the wallet's history was last refreshed.
    refreshed_at: Option<u64>,
}

impl ControlLoop for Scanner {
    type Step = ScanStep;

    /// Reads the next range, and either publishes its sample or reports its blocks.
    async fn step(&mut self) -> ScanStep {
        if leading_term(&*self.ctx.cluster).is_none() {
            self.unreadable.clear();
            self.orphans = OrphanChecks::default();
            self.scanned_ahead = None;
            *self.ctx.scanned_up_to.lock() = None;
            self.alarms.clear_all();
            return ScanStep::NotLeading;
        }
        match self.advance().await {
            Ok(step) => step,
            Err(reason) => ScanStep::Waiting(reason.to_string()),
        }
    }
}

impl Scanner {
    pub fn new(ctx: Arc<Context>, alarms: Arc<Alarms>) -> Self {
        let unreadable = ObservationCounter::new(ctx.config.observation_gap);
        Self {
            ctx,
            alarms,
            unreadable,
            orphans: OrphanChecks::default(),
            scanned_ahead: None,
            refreshed_at: None,
        }
    }

    async fn advance(&mut self) -> Result<ScanStep, WaitReason> {
        let (settings, fees, strays, reserve) = self.ctx.read(|view| {
            let settings = view.settings()?;
            let fees = view.network_fees()?;
            Ok((settings, fees, view.stray_counts()?, view.reserve()?))
        })?;
        self.update_stray_alarm(strays.unacknowledged)?;
        let settings = settings.ok_or(WaitReason::NoSettings)?;
        crate::pps_reserve::update_alarms(&self.alarms, reserve, self.ctx.now_ms());
        crate::luck::update_alarm(&self.ctx, &self.alarms)?;
        let identity =
            self.ctx.check_identity(&settings.network, &settings.pool_address, &self.alarms);
        // After a move, this node's progress says nothing about the new wallet's blocks.
        identity.inspect_err(|_| *self.ctx.scanned_up_to.lock() = None)?;
        let before = self.ctx.synced_tip(&self.alarms).await?;
        self.refresh_wallet_history(&before).await;
        if let Some(step) = self.rescan(&before).await? {
            return Ok(step);
        }
        let topoheight = fees.map(|fees| fees.last_topoheight);
        if let Some(step) = self.recheck_orphans(&before, topoheight).await? {
            return Ok(step);
        }
        let range = self.next_range(fees, &before).await?;
        if range.last > before.stable_topoheight {
            return self.scan_ahead(topoheight, range.first, &before).await;
        }
        let (range, blocks) = match self.read_range(range, &before).await? {
            Some(read) => read,
            None => return Ok(ScanStep::UpToDate { topoheight }),
        };
        let after = self.check_still_stable(range).await?;
        let sums = self.sum_blocks(&blocks, &after)?;
        self.cross_check(range, &blocks).await?;
        if let Some(step) = self.handle_pool_blocks(&blocks).await? {
            return Ok(step);
        }
        self.publish(range, &sums).await
    }

    /// Records the wallet's start long before a payout needs it, so that early backups include it.
    /// A failure does not block the scan; a later reservation or reconciliation hits the same error
    /// and reports it.
    async fn refresh_wallet_history(&mut self, tip: &Tip) {
        if self.refreshed_at == Some(tip.topoheight) {
            return;
        }
        match wallet_start::refresh(&self.ctx).await {
            Ok(()) => self.refreshed_at = Some(tip.topoheight),
            Err(problem) => tracing::debug!(%problem, "cannot record the wallet's history"),
        }
    }

    /// Returns the next range, which may not be stable yet.
    async fn next_range(
        &self,
        fees: Option<NetworkFees>,
        tip: &Tip,
    ) -> Result<BlockRange, WaitReason> {
        let first = match fees {
            Some(fees) => fees.last_topoheight.saturating_add(1),
            None => self.first_topoheight(tip).await?,
        };
        Ok(BlockRange::new(first, self.ctx.config.sample_blocks, fees.is_none()))
    }

    /// Returns where a ledger without samples starts. If it was restored, its lost blocks may be
    /// older than those that the fee statistics need.
    async fn first_topoheight(&self, tip: &Tip) -> Result<u64, WaitReason> {
        let chain = &self.ctx.chain;
        let recent =
            tip.stable_topoheight.saturating_sub(chain.coin.params().network_blocks_kept - 1);
        // Blocks from before the pool would only add to the fee statistics, so they need no alarm.
        if let Some(pruned) = tip.pruned_topoheight.filter(|pruned| *pruned > recent)
            && strays::covers_pool(&self.ctx, &oldest_block(&*chain.daemons, pruned).await?)?
        {
            return Ok(pruned);
        }
        let (restore, created_at_ms) =
            self.ctx.read(|view| Ok((view.last_restore()?, view.created_at_ms()?)))?;
        let Some(since_ms) = restore.and(created_at_ms).filter(|_| recent > 0) else {
            return Ok(recent);
        };
        match wallet_start::first_block_since(chain, tip, since_ms).await {
            // Reading from here raises the alarm for pruned blocks.
            Err(WaitReason::Pruned { .. }) => Ok(0),
            first => Ok(first?.min(recent)),
        }
    }

    /// Scans stable blocks that do not fill a sample yet for pool blocks, each once. After a
    /// restore, this finds missing blocks without waiting for the next sample.
    async fn scan_ahead(
        &mut self,
        sampled: Option<u64>,
        first: u64,
        tip: &Tip,
    ) -> Result<ScanStep, WaitReason> {
        let stable = tip.stable_topoheight;
        let first = first
            .max(self.scanned_ahead.map_or(0, |scanned_ahead| scanned_ahead.saturating_add(1)));
        if first <= stable {
            let range = BlockRange::new(first, stable - first + 1, false);
            let blocks = match reading::read(&*self.ctx.chain.daemons, range, tip).await {
                Ok(blocks) => blocks,
                Err(RangeError::Failed(reason)) => return Err(reason),
                // The next sample waits for these blocks and reports the problem.
                Err(RangeError::Pruned(_)) => {
                    return Ok(ScanStep::UpToDate { topoheight: sampled });
                }
            };
            self.check_still_stable(range).await?;
            if !self.pool_blocks(&blocks).is_empty() {
                self.cross_check(range, &blocks).await?;
            }
            if let Some(step) = self.handle_pool_blocks(&blocks).await? {
                return Ok(step);
            }
            self.scanned_ahead = Some(stable);
        }
        let topoheight = sampled.max(self.scanned_ahead);
        *self.ctx.scanned_up_to.lock() = topoheight;
        Ok(ScanStep::UpToDate { topoheight })
    }

    /// Rereads the tip after a range was read, and checks that the range is still stable.
    async fn check_still_stable(&self, range: BlockRange) -> Result<Tip, WaitReason> {
        let after = self.ctx.synced_tip(&self.alarms).await?;
        if after.stable_topoheight < range.last {
            let last = range.last;
            let stable = after.stable_topoheight;
            let position = self.ctx.chain.coin.position_name();
            let detail =
                format!("{position} {last} was stable, but the stable {position} is now {stable}");
            return Err(WaitReason::Inconsistent(detail));
        }
        Ok(after)
    }

    /// Reads the blocks of `range`, or of the first range that the daemons have not pruned. Returns
    /// `None` if that range is not stable yet.
    async fn read_range(
        &mut self,
        range: BlockRange,
        tip: &Tip,
    ) -> Result<Option<(BlockRange, Vec<ChainBlock>)>, WaitReason> {
        let pruned = match reading::read(&*self.ctx.chain.daemons, range, tip).await {
            Ok(blocks) => {
                self.unreadable.clear();
                self.alarms.clear(AlarmKind::HistoryPruned);
                return Ok(Some((range, blocks)));
            }
            Err(RangeError::Failed(reason)) => return Err(reason),
            Err(RangeError::Pruned(pruned)) => pruned,
        };
        // Skipping is permanent, and an unpruned daemon may be only briefly unreachable.
        let observations = self.unreadable.add(&range.first);
        let detail = format!("blocks from topoheight {} onwards are unavailable", range.first);
        let reason = WaitReason::Pruned { pruned, detail };
        let now_ms = self.ctx.now_ms();
        self.alarms.raise(AlarmKind::HistoryPruned, reason.to_string(), now_ms);
        // After a restore, these blocks include the lost ones.
        if observations < self.ctx.config.orphan_observations
            || self.ctx.read(|view| view.awaits_recovery())?
        {
            return Err(reason);
        }
        let available = range.skip_to(pruned, self.ctx.config.sample_blocks);
        tracing::warn!(
            first_topoheight = range.first,
            shown_from = available.first,
            "blocks that no daemon can provide are excluded from network fee statistics; pool \
             blocks among them cannot be detected"
        );
        if available.last > tip.stable_topoheight {
            return Ok(None);
        }
        match reading::read(&*self.ctx.chain.daemons, available, tip).await {
            Ok(blocks) => Ok(Some((available, blocks))),
            Err(RangeError::Failed(reason)) => Err(reason),
            Err(RangeError::Pruned(_)) => Err(reason),
        }
    }

    fn sum_blocks(&self, blocks: &[ChainBlock], tip: &Tip) -> Result<RangeTotals, WaitReason> {
        match RangeTotals::from_blocks(blocks, tip.reward_max_atomic, self.ctx.chain.currency) {
            Ok(sums) => {
                self.alarms.clear(AlarmKind::ImplausibleReward);
                Ok(sums)
            }
            Err(reason) => {
                let detail = reason.to_string();
                let now_ms = self.ctx.now_ms();
                self.alarms.raise(AlarmKind::ImplausibleReward, detail, now_ms);
                Err(reason)
            }
        }
    }

    /// Succeeds if another daemon reports the same blocks, or if no other daemon responds.
    async fn cross_check(
        &self,
        range: BlockRange,
        blocks: &[ChainBlock],
    ) -> Result<(), WaitReason> {
        let daemons = self.ctx.chain.coin.trusted_daemons();
        // The first daemon is usually the one that provided the blocks.
        for daemon in daemons.iter().skip(1) {
            let Some(others) = reading::read_for_cross_check(&**daemon, range).await else {
                continue;
            };
            let Some(detail) = reading::first_difference(blocks, &others, &self.ctx.chain) else {
                break;
            };
            let daemon = daemon.name();
            let reason = WaitReason::DaemonsDisagree { daemon, detail };
            let now_ms = self.ctx.now_ms();
            self.alarms.raise(AlarmKind::DaemonsDisagree, reason.to_string(), now_ms);
            return Err(reason);
        }
        self.alarms.clear(AlarmKind::DaemonsDisagree);
        Ok(())
    }

    async fn publish(&self, range: BlockRange, sums: &RangeTotals) -> Result<ScanStep, WaitReason> {
        let body = Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight: range.first,
            last_topoheight: range.last,
            blocks: range.blocks(),
            fees_atomic: sums.fees_atomic,
            rewards_atomic: sums.rewards_atomic,
            fees_max_atomic: sums.fees_max_atomic,
            unreadable_blocks: range.unreadable,
        });
        let (before, after) = (CrashPoint::BeforeSample, CrashPoint::AfterSample);
        self.propose(Proposal { step: "publish_network_sample", before, after, body }).await?;
        Ok(ScanStep::Published {
            first_topoheight: range.first,
            last_topoheight: range.last,
            fees_atomic: sums.fees_atomic,
            currency: self.ctx.chain.currency,
        })
    }

    async fn propose(&self, proposal: Proposal) -> Result<(), WaitReason> {
        match self.ctx.propose(proposal).await {
            Ok(_) => {
                self.alarms.clear(AlarmKind::CommandRejected);
                Ok(())
            }
            Err(reason) => {
                // Another leader got there first, or the problem is reported elsewhere.
                let is_ordinary = matches!(
                    reason,
                    WaitReason::Rejected {
                        rejection: Rejection::NetworkSampleGap { .. }
                            | Rejection::NetworkSampleOverlap { .. }
                            | Rejection::BlockNotOrphaned(_)
                            | Rejection::BlockWeightsGone(_),
                        ..
                    }
                );
                if matches!(reason, WaitReason::Rejected { .. }) && !is_ordinary {
                    let detail = reason.to_string();
                    let now_ms = self.ctx.now_ms();
                    self.alarms.raise(AlarmKind::CommandRejected, detail, now_ms);
                }
                Err(reason)
            }
        }
    }
}
