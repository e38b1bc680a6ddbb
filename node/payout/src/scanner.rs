//! Scans the network's stable blocks in order, resuming from the position stored in the ledger.
//!
//! Each block range yields a published sample of transaction fees. Every block that pays the pool
//! is also looked up in the ledger: an orphaned block is reopened, and an unknown one is reported.
//! The scanner never moves funds.
//!
//! Ranges have a fixed number of blocks, so that every node uses the same boundaries. Each range is
//! read between two reads of the tip, and is cross-checked with a second daemon if there is one.

mod reading;
mod strays;
mod sums;

use std::sync::Arc;

use raftpool_coin::payout::ChainBlock;
use raftpool_ledger::Rejection;
use raftpool_ledger::command::{PublishNetworkSample, command::Body};
use raftpool_ledger::view::NetworkFees;

use crate::PayoutPoint;
use crate::alarm::{AlarmKind, Alarms};
use crate::chain::Tip;
use crate::context::{Context, Proposal};
use crate::control_loop::ControlLoop;
use crate::obstacle::Obstacle;
use crate::scanner::reading::{Stretch, Unreadable};
use crate::scanner::sums::Sums;
use crate::sightings::Sightings;
use crate::status::ScanStep;
use crate::wallet_start;

/// The control loop that reads the network's stable blocks.
pub struct Scanner {
    ctx: Arc<Context>,
    alarms: Arc<Alarms>,
    /// Ranges that the daemons could not provide, keyed by first topoheight.
    unreadable: Sightings<u64>,
    /// The end of the newest sample at the time the orphaned blocks were last checked.
    looked_at: Option<u64>,
    /// The last topoheight scanned beyond the newest sample.
    ahead: Option<u64>,
    /// The tip at which the record of the wallet's history was last refreshed.
    refreshed_at: Option<u64>,
}

impl ControlLoop for Scanner {
    type Step = ScanStep;

    const NAME: &'static str = "scans";

    /// Reads the next range, and either publishes its sample or reports one of its blocks.
    async fn step(&mut self) -> ScanStep {
        if self.ctx.leading_term().is_none() {
            self.unreadable.clear();
            (self.looked_at, self.ahead) = (None, None);
            *self.ctx.looked_up_to.lock() = None;
            self.alarms.clear_all();
            return ScanStep::NotLeading;
        }
        match self.advance().await {
            Ok(step) => step,
            Err(obstacle) => ScanStep::Waiting(obstacle.to_string()),
        }
    }
}

impl Scanner {
    pub fn new(ctx: Arc<Context>, alarms: Arc<Alarms>) -> Self {
        let unreadable = Sightings::new(ctx.config.sighting_gap);
        Self { ctx, alarms, unreadable, looked_at: None, ahead: None, refreshed_at: None }
    }

    async fn advance(&mut self) -> Result<ScanStep, Obstacle> {
        let (settings, fees, strays, reserve) = self.ctx.read(|view| {
            let (settings, fees) = (view.settings()?, view.network_fees()?);
            Ok((settings, fees, view.stray_counts()?, view.reserve()?))
        })?;
        self.show_strays(strays.unacknowledged);
        let settings = settings.ok_or(Obstacle::NoSettings)?;
        crate::pps_reserve::show(&self.alarms, &settings, reserve, self.ctx.now_ms());
        self.ctx.check_identity(&settings.network, &settings.pool_address, &self.alarms)?;
        let before = self.ctx.synced_tip(&self.alarms).await?;
        self.refresh_wallet_history(&before).await;
        if let Some(step) = self.look_at_orphaned(&before, fees).await? {
            return Ok(step);
        }
        let topoheight = fees.map(|fees| fees.last_topoheight);
        let stretch = self.next_stretch(fees, &before);
        if stretch.last > before.stable_topoheight {
            return self.look_ahead(topoheight, stretch.first, &before).await;
        }
        let (stretch, blocks) = match self.read_stretch(stretch, &before).await? {
            Some(read) => read,
            None => return Ok(ScanStep::UpToDate { topoheight }),
        };
        let after = self.check_still_stable(stretch).await?;
        let sums = self.sum_up(&blocks, &after)?;
        self.compare(stretch, &blocks).await?;
        for paid in self.paid_to_the_pool(&blocks) {
            if let Some(step) = self.take_up(&paid).await? {
                return Ok(step);
            }
        }
        self.publish(stretch, &sums).await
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
    fn next_stretch(&self, fees: Option<NetworkFees>, tip: &Tip) -> Stretch {
        let first = match fees {
            Some(fees) => fees.last_topoheight.saturating_add(1),
            None => tip
                .stable_topoheight
                .saturating_sub(self.ctx.chain.coin.params().network_blocks_kept - 1),
        };
        Stretch::new(first, self.ctx.config.sample_blocks, fees.is_none())
    }

    /// Scans stable blocks that do not fill a sample yet for pool blocks, each once. After a
    /// restore, this finds missing blocks without waiting for the next sample.
    async fn look_ahead(
        &mut self,
        sampled: Option<u64>,
        first: u64,
        tip: &Tip,
    ) -> Result<ScanStep, Obstacle> {
        let stable = tip.stable_topoheight;
        let first = first.max(self.ahead.map_or(0, |ahead| ahead.saturating_add(1)));
        if first <= stable {
            let stretch = Stretch::new(first, stable - first + 1, false);
            let blocks = match reading::read(&*self.ctx.chain.daemons, stretch, tip).await {
                Ok(blocks) => blocks,
                Err(Unreadable::Failed(obstacle)) => return Err(obstacle),
                // The next sample waits for these blocks and reports the problem.
                Err(Unreadable::Pruned(_)) => {
                    return Ok(ScanStep::UpToDate { topoheight: sampled });
                }
            };
            self.check_still_stable(stretch).await?;
            let paid = self.paid_to_the_pool(&blocks);
            if !paid.is_empty() {
                self.compare(stretch, &blocks).await?;
            }
            for paid in paid {
                if let Some(step) = self.take_up(&paid).await? {
                    return Ok(step);
                }
            }
            self.ahead = Some(stable);
        }
        let topoheight = sampled.max(self.ahead);
        *self.ctx.looked_up_to.lock() = topoheight;
        Ok(ScanStep::UpToDate { topoheight })
    }

    /// Rereads the tip after a range was read, and checks that the range is still stable.
    async fn check_still_stable(&self, stretch: Stretch) -> Result<Tip, Obstacle> {
        let after = self.ctx.synced_tip(&self.alarms).await?;
        if after.stable_topoheight < stretch.last {
            let (last, stable) = (stretch.last, after.stable_topoheight);
            let position = self.ctx.chain.coin.position_name();
            let detail =
                format!("{position} {last} was stable, but the stable {position} is now {stable}");
            return Err(Obstacle::Inconsistent(detail));
        }
        Ok(after)
    }

    /// Reads the blocks of `range`, or of the first range that the daemons have not pruned. Returns
    /// `None` if that range is not stable yet.
    async fn read_stretch(
        &mut self,
        stretch: Stretch,
        tip: &Tip,
    ) -> Result<Option<(Stretch, Vec<ChainBlock>)>, Obstacle> {
        let pruned = match reading::read(&*self.ctx.chain.daemons, stretch, tip).await {
            Ok(blocks) => {
                self.unreadable.clear();
                self.alarms.clear(AlarmKind::HistoryPruned);
                return Ok(Some((stretch, blocks)));
            }
            Err(Unreadable::Failed(obstacle)) => return Err(obstacle),
            Err(Unreadable::Pruned(pruned)) => pruned,
        };
        // Skipping is permanent, and an unpruned daemon may be only briefly unreachable.
        let sightings = self.unreadable.add(&stretch.first);
        let detail = format!("blocks from topoheight {} onwards are unavailable", stretch.first);
        let obstacle = Obstacle::Pruned { pruned, detail };
        let now_ms = self.ctx.now_ms();
        self.alarms.raise(AlarmKind::HistoryPruned, obstacle.to_string(), now_ms);
        if sightings < self.ctx.config.orphan_sightings {
            return Err(obstacle);
        }
        let shown = stretch.from(pruned, self.ctx.config.sample_blocks);
        tracing::warn!(
            first_topoheight = stretch.first,
            shown_from = shown.first,
            "blocks that no daemon can provide are excluded from network fee statistics; pool \
             blocks among them cannot be detected"
        );
        if shown.last > tip.stable_topoheight {
            return Ok(None);
        }
        match reading::read(&*self.ctx.chain.daemons, shown, tip).await {
            Ok(blocks) => Ok(Some((shown, blocks))),
            Err(Unreadable::Failed(obstacle)) => Err(obstacle),
            Err(Unreadable::Pruned(_)) => Err(obstacle),
        }
    }

    fn sum_up(&self, blocks: &[ChainBlock], tip: &Tip) -> Result<Sums, Obstacle> {
        match Sums::of(blocks, tip.reward_max_atomic, self.ctx.chain.currency) {
            Ok(sums) => {
                self.alarms.clear(AlarmKind::ImplausibleReward);
                Ok(sums)
            }
            Err(obstacle) => {
                let (detail, now_ms) = (obstacle.to_string(), self.ctx.now_ms());
                self.alarms.raise(AlarmKind::ImplausibleReward, detail, now_ms);
                Err(obstacle)
            }
        }
    }

    /// Succeeds if another daemon reports the same blocks, or if no other daemon responds.
    async fn compare(&self, stretch: Stretch, blocks: &[ChainBlock]) -> Result<(), Obstacle> {
        let daemons = self.ctx.chain.coin.opinions();
        // The first daemon is usually the one that provided the blocks.
        for daemon in daemons.iter().skip(1) {
            let Some(others) = reading::opinion(&**daemon, stretch).await else {
                continue;
            };
            let Some(detail) = reading::difference(blocks, &others, &self.ctx.chain) else {
                break;
            };
            let daemon = daemon.name();
            let obstacle = Obstacle::DaemonsDisagree { daemon, detail };
            let now_ms = self.ctx.now_ms();
            self.alarms.raise(AlarmKind::DaemonsDisagree, obstacle.to_string(), now_ms);
            return Err(obstacle);
        }
        self.alarms.clear(AlarmKind::DaemonsDisagree);
        Ok(())
    }

    async fn publish(&self, stretch: Stretch, sums: &Sums) -> Result<ScanStep, Obstacle> {
        let body = Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight: stretch.first,
            last_topoheight: stretch.last,
            blocks: stretch.blocks(),
            fees_atomic: sums.fees_atomic,
            rewards_atomic: sums.rewards_atomic,
            fees_max_atomic: sums.fees_max_atomic,
            unreadable_blocks: stretch.unreadable,
        });
        let (before, after) = (PayoutPoint::BeforeSample, PayoutPoint::AfterSample);
        self.propose(Proposal { step: "publish_network_sample", before, after, body }).await?;
        Ok(ScanStep::Published {
            first_topoheight: stretch.first,
            last_topoheight: stretch.last,
            fees_atomic: sums.fees_atomic,
            currency: self.ctx.chain.currency,
        })
    }

    async fn propose(&self, proposal: Proposal) -> Result<(), Obstacle> {
        match self.ctx.propose(proposal).await {
            Ok(_) => {
                self.alarms.clear(AlarmKind::CommandRefused);
                Ok(())
            }
            Err(obstacle) => {
                // Another leader got there first, or the problem is reported elsewhere.
                let is_ordinary = matches!(
                    obstacle,
                    Obstacle::Rejected {
                        rejection: Rejection::NetworkSampleGap { .. }
                            | Rejection::NetworkSampleOverlap { .. }
                            | Rejection::StrayBlocksFull { .. }
                            | Rejection::BlockNotOrphaned(_)
                            | Rejection::BlockWeightsGone(_),
                        ..
                    }
                );
                if matches!(obstacle, Obstacle::Rejected { .. }) && !is_ordinary {
                    let (detail, now_ms) = (obstacle.to_string(), self.ctx.now_ms());
                    self.alarms.raise(AlarmKind::CommandRefused, detail, now_ms);
                }
                Err(obstacle)
            }
        }
    }
}
