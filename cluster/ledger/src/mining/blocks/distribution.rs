//! Distributes settled PPLNS blocks to their miners.
//!
//! Miners are credited in order of their number, a limited number per command, and the rest of the
//! reward waits in the undistributed account. Several blocks can share that pass, which then reads
//! and writes each miner once. Each block keeps its own amounts, journal entries and lines.

use std::collections::VecDeque;

use raftpool_proto::command::{Account, DistributeBlock, DistributeBlocks, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::block::End;

use crate::accounting::draft::Draft;
use crate::accounting::fees::{self, Fee, set_aside_bps};
use crate::accounting::invariant::broken;
use crate::accounting::journal::Subject;
use crate::accounting::miners::OpenMiner;
use crate::accounting::recovery;
use crate::mining::blocks::settlement::{expire_weights_if_old, find_block};
use crate::mining::blocks::weights::{self, MINERS_PER_STEP, Weight};
use crate::mining::strays::repayment;
use crate::storage::arithmetic::{add, add_wide, share_of, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::{damaged, decode_u128, encode_u128};
use crate::storage::version::Rule;

/// The maximum number of blocks that share a pass.
pub const PASS_BLOCKS_MAX: u32 = 8;
/// The credits of all blocks in one command, during which shares wait.
const CREDITS_PER_STEP: usize = 2 * MINERS_PER_STEP;

/// What the next `DistributeBlocks` command can do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pass {
    /// The number of oldest undistributed blocks that can share a pass.
    pub blocks: u32,
    /// Whether each of them has a log index for its journal entry.
    pub has_indexes: bool,
    /// Whether another block may be settled before these are distributed.
    pub has_room: bool,
}

impl LedgerView<'_> {
    pub fn next_pass(&self) -> ViewResult<Pass> {
        let blocks = self.blocks_of_pass()?.len();
        if blocks == 0 {
            return Ok(Pass::default());
        }
        let free_indexes = (self.index()? + 1).saturating_sub(self.last_recorded_index()?);
        Ok(Pass {
            blocks: u32::try_from(blocks).unwrap_or(PASS_BLOCKS_MAX),
            has_indexes: free_indexes >= blocks as u64,
            has_room: blocks < PASS_BLOCKS_MAX as usize
                && blocks == self.blocks_undistributed()?.len(),
        })
    }

    /// A block that repays a restore's advance shares no pass, because its amounts depend on what
    /// the blocks before it have repaid.
    fn blocks_of_pass(&self) -> ViewResult<Vec<row::Block>> {
        let mut blocks = Vec::new();
        if !self.has_rule(Rule::JointDistribution)? {
            return Ok(blocks);
        }
        let waiting = key::blocks_undistributed();
        for number in self.page(waiting, PASS_BLOCKS_MAX as usize, |_, it| Ok(it.number))? {
            let block = self.load(key::block(number))?.ok_or_else(|| damaged("block"))?;
            let repays = matches!(&block.end, Some(End::Settled(it)) if it.repayment.is_some());
            if repays || self.may_be_paid(&block)? {
                break;
            }
            blocks.push(block);
        }
        Ok(blocks)
    }
}

/// Credits the first miners of a block, in the journal entry of its settlement.
pub(super) fn begin(
    draft: &mut Draft<'_>,
    block: &row::Block,
    settled: row::Settled,
    set_aside_bps: u32,
) -> Result<row::Settled, CommandError> {
    let mut step = Step::new(draft, block.clone(), settled, set_aside_bps)?;
    credit_next_miners(draft, std::slice::from_mut(&mut step))?;
    Ok(step.settled)
}

/// Distributes the next part of a settled block. Does nothing if the block is fully distributed.
pub(crate) fn distribute(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &DistributeBlock,
) -> Result<Outcome, CommandError> {
    let block = find_block(draft, &command.hash)?;
    advance(draft, settings, vec![block])
}

/// Distributes the next part of as many of the oldest blocks as have a log index for their entry.
pub(crate) fn distribute_several(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &DistributeBlocks,
) -> Result<Outcome, CommandError> {
    let mut blocks = draft.view().blocks_of_pass()?;
    let free_indexes = draft.entry.index.saturating_sub(draft.view().last_recorded_index()?);
    blocks.truncate(usize::try_from(free_indexes).unwrap_or(usize::MAX));
    blocks.truncate(command.blocks_max as usize);
    advance(draft, settings, blocks)
}

fn advance(
    draft: &mut Draft<'_>,
    settings: &Settings,
    blocks: Vec<row::Block>,
) -> Result<Outcome, CommandError> {
    let mut steps = Vec::new();
    for (indexes_back, mut block) in (0..blocks.len() as u64).rev().zip(blocks) {
        let Some(End::Settled(settled)) = block.end.take() else {
            return Err(Rejection::BlockNotSettled(hex::encode(&block.hash)).into());
        };
        if settled.next_miner == 0 {
            continue;
        }
        // Incentives enabled after the settlement get none of this block's fee.
        let set_aside_bps = match settled.unassigned_fee_atomic {
            0 => 0,
            _ => set_aside_bps(settings),
        };
        let step = Step { indexes_back, ..Step::new(draft, block, settled, set_aside_bps)? };
        step.select_entry(draft);
        draft.begin_entry(EntryKind::BlockDistributed, Subject::Block(step.block.number), "");
        steps.push(step);
    }
    credit_next_miners(draft, &mut steps)?;
    for Step { mut block, settled, .. } in steps {
        let is_distributed = settled.next_miner == 0;
        block.end = Some(End::Settled(settled));
        draft.put(key::block(block.number), &block);
        if is_distributed {
            draft.delete(key::block_undistributed(block.number));
            let totals = draft.get_or_default(&key::totals())?;
            expire_weights_if_old(draft, &block, totals.blocks)?;
        }
    }
    Ok(Outcome::Done)
}

/// Credits miners until one block has had its part of [`CREDITS_PER_STEP`]. A block that is ahead
/// of the others therefore waits for them.
fn credit_next_miners(draft: &mut Draft<'_>, steps: &mut [Step]) -> Result<(), CommandError> {
    let miners = (CREDITS_PER_STEP / steps.len().max(1)).min(MINERS_PER_STEP);
    let limits = steps.iter().filter_map(|step| step.weights.get(miners));
    let end = limits.map(|(miner, _)| *miner).min().unwrap_or(u64::MAX);
    while let Some(miner) = steps.iter().filter_map(Step::next_miner).min()
        && miner < end
    {
        let mut opened = None;
        for step in &mut *steps {
            if let Some(credit) = step.take_credit(miner)? {
                let open = match &mut opened {
                    Some(open) => open,
                    None => opened.insert(draft.open_miner_by_number(miner)?),
                };
                step.credit(draft, open, credit)?;
            }
        }
        if let Some(open) = opened {
            draft.close_miner(open)?;
        }
    }
    steps.iter_mut().try_for_each(|step| step.finish(draft))
}

/// One miner's part of a block.
struct Credit {
    amount_atomic: u64,
    fee: Option<Fee>,
}

/// One block's progress during a command.
struct Step {
    block: row::Block,
    settled: row::Settled,
    /// The weights of the next miners.
    weights: VecDeque<Weight>,
    total_weight: u128,
    credited_weight: u128,
    set_aside_bps: u32,
    is_offset: bool,
    /// The distance of the block's journal entry from the command's log index.
    indexes_back: u64,
}

impl Step {
    fn new(
        draft: &Draft<'_>,
        block: row::Block,
        settled: row::Settled,
        set_aside_bps: u32,
    ) -> Result<Self, CommandError> {
        // One more weight shows where the next step begins.
        let limit = MINERS_PER_STEP + 1;
        let weights = weights::from_miner(draft.state(), block.number, settled.next_miner, limit)?;
        Ok(Self {
            weights: weights.into(),
            total_weight: weights::total(&block)?,
            credited_weight: decode_u128(&settled.distributed_weights)?,
            set_aside_bps,
            is_offset: draft.view().may_be_paid(&block)?,
            indexes_back: 0,
            block,
            settled,
        })
    }

    fn next_miner(&self) -> Option<u64> {
        self.weights.front().map(|(miner, _)| *miner)
    }

    fn shared_atomic(&self) -> u64 {
        self.settled.amount_atomic.saturating_sub(self.settled.fee_atomic)
    }

    fn select_entry(&self, draft: &mut Draft<'_>) {
        draft.journal.indexes_back = self.indexes_back;
        draft.journal.is_marking = self.block.is_moved;
    }

    /// Consumes the weight of `miner` if it is the next one. All divisions round down.
    fn take_credit(&mut self, miner: u64) -> Result<Option<Credit>, CommandError> {
        let Some((_, weight)) = self.weights.pop_front_if(|(next, _)| *next == miner) else {
            return Ok(None);
        };
        self.credited_weight = add_wide(self.credited_weight, weight, "block weights")?;
        let part_of = |amount_atomic| share_of(amount_atomic, weight, self.total_weight);
        let fee_atomic = self.settled.fee_atomic;
        let fee = (self.set_aside_bps > 0).then(|| Fee {
            amount_atomic: part_of(fee_atomic),
            kept_atomic: part_of(fee_atomic.saturating_sub(self.settled.donation_atomic)),
            account: Account::FeesPplns,
        });
        let fee = fee.filter(|fee| fee.amount_atomic > 0);
        let amount_atomic = part_of(self.shared_atomic());
        Ok((amount_atomic > 0 || fee.is_some()).then_some(Credit { amount_atomic, fee }))
    }

    fn credit(
        &mut self,
        draft: &mut Draft<'_>,
        open: &mut OpenMiner,
        Credit { amount_atomic, fee }: Credit,
    ) -> Result<(), CommandError> {
        self.select_entry(draft);
        let settled = &mut self.settled;
        draft.transfer_for(open, Account::Undistributed, Account::Mature, amount_atomic)?;
        if let Some(repayment) = &mut settled.repayment {
            let unpaid_atomic = amount_atomic.saturating_sub(open.miner.prepaid_atomic);
            recovery::repay(draft, open, repayment::take(repayment, unpaid_atomic))?;
        }
        if self.is_offset {
            let max_atomic = draft.view().offset_max_atomic(settled.repayment)?;
            recovery::offset(draft, open, amount_atomic.min(max_atomic))?;
        }
        if let Some(fee) = fee {
            let set_aside_atomic = fees::record(draft, open, &fee, self.set_aside_bps)?;
            let unassigned = &mut settled.unassigned_fee_atomic;
            *unassigned = subtract(*unassigned, set_aside_atomic, "block fee")?;
        }
        settled.distributed_atomic =
            add(settled.distributed_atomic, amount_atomic, "distributed block reward")?;
        Ok(())
    }

    /// Records the progress. After the last miner, the remainder goes to the rounding account.
    fn finish(&mut self, draft: &mut Draft<'_>) -> Result<(), CommandError> {
        self.settled.distributed_weights = encode_u128(self.credited_weight);
        self.settled.next_miner = self.next_miner().unwrap_or(0);
        if self.settled.next_miner > 0 {
            return Ok(());
        }
        let number = self.block.number;
        if self.credited_weight != self.total_weight {
            let detail = format!(
                "weights of block {number} sum to {}, but the frozen total is {}",
                self.credited_weight, self.total_weight
            );
            return Err(broken("L9", detail).into());
        }
        let remainder = self.shared_atomic().checked_sub(self.settled.distributed_atomic);
        let remainder = remainder.ok_or_else(|| {
            broken("L4", format!("block {number} distributes more than its reward"))
        })?;
        self.settled.rounding_atomic = remainder;
        self.select_entry(draft);
        draft.transfer(Account::Undistributed, Account::Rounding, remainder)?;
        let unassigned = std::mem::take(&mut self.settled.unassigned_fee_atomic);
        draft.transfer(Account::Incentives, Account::FeesPplns, unassigned)
    }
}
