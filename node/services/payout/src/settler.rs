//! Tracks each found block by its hash until it is settled or orphaned.
//!
//! Any ambiguous daemon response means waiting. A block is settled on one consistent, stable
//! observation that every other trusted daemon confirms. It is orphaned only if it is repeatedly
//! missing, well past stability, on all configured daemons, which must be up to date and cannot
//! have pruned it.

mod backlog;
mod distribution;
mod findings;
mod payment;

use std::sync::Arc;

use raftpool_leader::{ControlLoop, leading_term, time};
use raftpool_ledger::Rejection;
use raftpool_ledger::command::{OrphanBlock, SettleBlock, command::Body};
use raftpool_ledger::view::Block;
use tokio::time::Instant;

use crate::CrashPoint;
use crate::alarm::{AlarmKind, Alarms};
use crate::chain::Tip;
use crate::chain::blocks::{BlockObservation, BlockRules};
use crate::context::{Context, Proposal};
use crate::control_loop::yield_to_shares;
use crate::observations::ObservationCounter;
use crate::settler::findings::Findings;
use crate::status::BlockStep;
use crate::wait_reason::WaitReason;

pub(crate) use backlog::await_settlement;
pub use payment::Payment;
pub(crate) use payment::payment;

/// The control loop for found blocks.
pub struct BlockSettler {
    ctx: Arc<Context>,
    alarms: Arc<Alarms>,
    missing: ObservationCounter<[u8; 32]>,
    /// The number of the block last acted on. The next step starts after it, so that one stuck
    /// block cannot starve the others.
    after: u64,
    /// Whether the last step made a block final, so that the next one looks for another.
    is_settling: bool,
    /// The end of the pause after a pass over the miners.
    next_pass_at: Option<time::Instant>,
}

impl ControlLoop for BlockSettler {
    type Step = BlockStep;

    /// Inspects the maturing blocks and settles or orphans at most one of them.
    async fn step(&mut self) -> BlockStep {
        if leading_term(&*self.ctx.cluster).is_none() {
            self.missing.clear();
            self.alarms.clear_all();
            return BlockStep::NotLeading;
        }
        let began = Instant::now();
        let step = match self.advance().await {
            Ok(step) => step,
            Err(reason) => BlockStep::Waiting(reason.to_string()),
        };
        // A full pass means that settlement is behind, so it does not pause.
        if step.acted() && self.ctx.read(|view| view.next_pass()).is_ok_and(|pass| pass.has_room) {
            yield_to_shares(began.elapsed()).await;
        }
        step
    }
}

impl BlockSettler {
    pub fn new(ctx: Arc<Context>, alarms: Arc<Alarms>) -> Self {
        let missing = ObservationCounter::new(ctx.config.observation_gap);
        Self { ctx, alarms, missing, after: 0, is_settling: false, next_pass_at: None }
    }

    async fn advance(&mut self) -> Result<BlockStep, WaitReason> {
        // A daemon's failure must not hold up blocks that are already settled.
        if std::mem::take(&mut self.is_settling)
            && self.ctx.read(|view| view.next_pass())?.has_room
            && let Ok(step) = self.settle_next().await
            && step.acted()
        {
            return Ok(step);
        }
        match self.distribute().await? {
            Some(step) => Ok(step),
            None => self.settle_next().await,
        }
    }

    async fn settle_next(&mut self) -> Result<BlockStep, WaitReason> {
        let (settings, mut blocks) =
            self.ctx.read(|view| Ok((view.settings()?, view.blocks_maturing()?)))?;
        self.ctx.metrics.blocks_maturing.set(i64::try_from(blocks.len()).unwrap_or(i64::MAX));
        self.missing.retain(|hash| blocks.iter().any(|block| block.hash == *hash));
        if blocks.is_empty() {
            Findings::default().update_alarms(&self.alarms, self.ctx.now_ms());
            self.alarms.clear(AlarmKind::CommandRejected);
            self.alarms.clear(AlarmKind::NoWallet);
            return Ok(BlockStep::NothingMaturing);
        }
        let settings = settings.ok_or(WaitReason::NoSettings)?;
        self.ctx.check_identity(&settings.network, &settings.pool_address, &self.alarms)?;
        let before = self.ctx.synced_tip(&self.alarms).await?;
        let maturing = blocks.len();
        blocks.retain(|block| block.height <= before.stable_height);
        if self.awaits_pass(blocks.len())? {
            return Ok(BlockStep::Maturing { blocks: maturing });
        }
        self.check_wallet(&blocks).await?;
        let start = blocks.iter().position(|block| block.number > self.after).unwrap_or(0);
        blocks.rotate_left(start);
        let mut findings = Findings::default();
        for block in &blocks {
            match self.evaluate_block(block, &before).await {
                Ok(BlockObservation::Settle { amount_atomic, topoheight, .. }) => {
                    return self.settle(block, amount_atomic, topoheight).await;
                }
                Ok(BlockObservation::Orphan { reason }) => return self.orphan(block, reason).await,
                Ok(outcome) => findings.record(block, &outcome, self.ctx.chain.currency),
                Err(reason) => findings.fail(reason),
            }
        }
        findings.update_alarms(&self.alarms, self.ctx.now_ms());
        findings.problem.map_or(Ok(BlockStep::Maturing { blocks: maturing }), Err)
    }

    /// Fails with an alarm while blocks are due and the coin cannot recognize them without a wallet.
    async fn check_wallet(&mut self, due: &[Block]) -> Result<(), WaitReason> {
        if !due.is_empty()
            && let Err(error) = self.ctx.chain.coin.prepare_settlement().await
        {
            let detail = format!(
                "blocks cannot be settled: {error}; configure or start a wallet on any node"
            );
            self.alarms.raise(AlarmKind::NoWallet, detail.clone(), self.ctx.now_ms());
            return Err(WaitReason::PaymentUnknown(detail));
        }
        self.alarms.clear(AlarmKind::NoWallet);
        Ok(())
    }

    /// Evaluates one block between two reads of the tip. A block is orphaned only if it is missing
    /// on every configured daemon.
    async fn evaluate_block(
        &mut self,
        block: &Block,
        before: &Tip,
    ) -> Result<BlockObservation, WaitReason> {
        let seen = self.ctx.chain.block(block.hash).await?;
        let after = self.ctx.synced_tip(&self.alarms).await?;
        let rules = BlockRules::between(&self.ctx, before, &after)?;
        let outcome = rules.evaluate(&*self.ctx.chain.daemons, block, seen.as_ref()).await?;
        if !matches!(outcome, BlockObservation::Orphan { .. }) {
            self.missing.forget(&block.hash);
        }
        match outcome {
            BlockObservation::Settle { .. } => {
                let chain = &self.ctx.chain;
                Ok(chain.cross_check_settlement(block, outcome, &rules).await)
            }
            BlockObservation::Orphan { reason } => {
                let observations = self.missing.add(&block.hash);
                if observations < self.ctx.config.orphan_observations {
                    let block = hex::encode(block.hash);
                    tracing::debug!(block, sightings = observations, reason, "block is missing");
                    return Ok(BlockObservation::Wait);
                }
                let outcome = BlockObservation::Orphan { reason };
                let chain = &self.ctx.chain;
                chain.cross_check_orphaning(block, outcome, &rules).await
            }
            other => Ok(other),
        }
    }

    async fn settle(
        &mut self,
        block: &Block,
        amount_atomic: u64,
        topoheight: u64,
    ) -> Result<BlockStep, WaitReason> {
        let hash = hex::encode(block.hash);
        let body = Body::SettleBlock(SettleBlock {
            hash: block.hash.to_vec(),
            amount_atomic,
            topoheight,
            reason: String::new(),
        });
        let (before, after) = (CrashPoint::BeforeSettle, CrashPoint::AfterSettle);
        self.propose(block, Proposal { step: "settle_block", before, after, body }).await?;
        self.ctx.metrics.blocks_settled.inc();
        tracing::info!(
            block = hash,
            height = block.height,
            topoheight,
            amount_atomic,
            finder = block.miner,
            heights_late = block.heights_late,
            "block settled"
        );
        Ok(BlockStep::Settled { hash, amount_atomic, currency: self.ctx.chain.currency })
    }

    async fn orphan(&mut self, block: &Block, reason: String) -> Result<BlockStep, WaitReason> {
        let hash = hex::encode(block.hash);
        let body = Body::OrphanBlock(OrphanBlock {
            hash: block.hash.to_vec(),
            reason: reason.clone(),
            keeps_weights: true,
            is_manual: false,
        });
        let (before, after) = (CrashPoint::BeforeOrphan, CrashPoint::AfterOrphan);
        self.propose(block, Proposal { step: "orphan_block", before, after, body }).await?;
        self.ctx.metrics.blocks_orphaned.inc();
        tracing::info!(
            block = hash,
            height = block.height,
            finder = block.miner,
            heights_late = block.heights_late,
            reason,
            "block orphaned"
        );
        Ok(BlockStep::Orphaned { hash, reason })
    }

    async fn propose(&mut self, block: &Block, proposal: Proposal) -> Result<(), WaitReason> {
        self.after = block.number;
        match self.ctx.propose(proposal).await {
            Ok(_) => {
                self.is_settling = true;
                self.alarms.clear(AlarmKind::CommandRejected);
                Ok(())
            }
            Err(reason) => {
                // Another node, or an earlier attempt whose response was lost, got there first.
                let done = matches!(
                    reason,
                    WaitReason::Rejected { rejection: Rejection::BlockFinal(_), .. }
                );
                if matches!(reason, WaitReason::Rejected { .. }) && !done {
                    let detail = format!("block {}: {reason}", hex::encode(block.hash));
                    self.alarms.raise(AlarmKind::CommandRejected, detail, self.ctx.now_ms());
                }
                Err(reason)
            }
        }
    }
}
