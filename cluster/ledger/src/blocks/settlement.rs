//! Settles found blocks with the reward that the chain paid.
//!
//! The reward is distributed in order of miner number, to a limited number of miners per command.
//! The remainder waits in the undistributed account until the next command.

use raftpool_proto::ledger as row;
use row::EntryKind;
use row::audit::Change;
use row::block::End;

use crate::accounts::funds::remaining_supply_atomic;
use crate::arithmetic::{add, add_wide, basis_points, share_of, subtract};
use crate::audits::audit;
use crate::blocks::is_done;
use crate::blocks::weights::{self, BLOCKS_KEPT};
use crate::check::{check_hash, check_reason, hex, invalid};
use crate::command::{Account, DistributeBlock, Scheme, Settings, SettleBlock};
use crate::draft::Draft;
use crate::error::CommandError;
use crate::incentives::fees::{self, Fee};
use crate::incentives::rules::set_aside_bps;
use crate::invariant::broken;
use crate::journal::Subject;
use crate::payouts::recovery;
use crate::record::{damaged, decode_u128, encode_u128};
use crate::strays::repayment;
use crate::{Outcome, Rejection, key, reserve};

/// Number of weight records that one command distributes.
pub const STEPS_PER_COMMAND: usize = 1;

/// Records a block's reward and distributes as much of it as one command may. The amounts are the
/// same whether an operator or the leader proposes the settlement.
pub(crate) fn settle(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &SettleBlock,
) -> Result<Outcome, CommandError> {
    let mut block = open_block(draft, &command.hash)?;
    block.is_moved |= draft.journal.is_marking;
    draft.journal.is_marking = block.is_moved;
    let amount_atomic = command.amount_atomic;
    check_amount(draft, amount_atomic)?;
    audit_confirmation(draft, command)?;
    draft.begin_entry(EntryKind::BlockSettled, Subject::Block(block.number), &command.reason);
    draft.transfer(Account::Immature, Account::Expected, block.expected_atomic)?;
    let mut settled = row::Settled {
        amount_atomic,
        topoheight: command.topoheight,
        settled_at_ms: draft.time_ms,
        ..row::Settled::default()
    };
    let set_aside_bps = set_aside_bps(settings);
    let is_offset = draft.view().may_be_paid(&block)?;
    if is_offset {
        recovery::offset_through_today(draft, settings)?;
    }
    match block.scheme() {
        Scheme::Pps | Scheme::Fpps => {
            settled.reserve_atomic = amount_atomic;
            draft.transfer(Account::Income, Account::Reserve, amount_atomic)?;
            reserve::record_income(draft, &block, amount_atomic)?;
            if is_offset {
                recovery::record_reserve_income(draft, amount_atomic)?;
            }
        }
        Scheme::Solo => {
            let fee = take_fee(draft, &block, &mut settled)?;
            let shared = amount_atomic.saturating_sub(settled.fee_atomic);
            let mut finder = draft.open_miner(&block.miner)?;
            draft.transfer_for(&mut finder, Account::Income, Account::Mature, shared)?;
            if is_offset {
                recovery::offset(draft, &mut finder, shared)?;
            }
            let set_aside_atomic = fees::record(draft, &mut finder, &fee, set_aside_bps)?;
            draft.transfer(fee.account, Account::Incentives, set_aside_atomic)?;
            draft.close_miner(finder)?;
            settled.distributed_atomic = shared;
        }
        Scheme::Unspecified | Scheme::Pplns => {
            let fee = take_fee(draft, &block, &mut settled)?;
            if set_aside_bps > 0 {
                // Keep the fee out of the operator's reach until every miner's part of it is known.
                draft.transfer(fee.account, Account::Incentives, fee.kept_atomic)?;
                settled.unassigned_fee_atomic = fee.kept_atomic;
            }
            let shared = amount_atomic.saturating_sub(settled.fee_atomic);
            draft.transfer(Account::Income, Account::Undistributed, shared)?;
            settled.repayment = draft.view().repayment(&block, shared)?;
            distribute_some(draft, &block, &mut settled, set_aside_bps)?;
        }
    }
    let is_distributed = settled.next_miner == 0;
    block.end = Some(End::Settled(settled));
    close(draft, &block, |totals| &mut totals.blocks_settled)?;
    if !is_distributed {
        let reference = row::Reference { number: block.number };
        draft.put(key::block_undistributed(block.number), &reference);
    }
    Ok(Outcome::Done)
}

/// Audits a manual confirmation. Only an operator's command has a reason.
fn audit_confirmation(ledger: &mut Draft<'_>, command: &SettleBlock) -> Result<(), CommandError> {
    if !command.reason.is_empty() {
        check_reason(&command.reason)?;
        let confirmed = row::BlockConfirmed {
            hash: command.hash.clone(),
            amount_atomic: command.amount_atomic,
        };
        audit(ledger, &command.reason, Change::BlockConfirmed(confirmed))?;
    }
    Ok(())
}

/// Distributes the next part of a settled block. Does nothing if the block is fully distributed.
pub(crate) fn distribute(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &DistributeBlock,
) -> Result<Outcome, CommandError> {
    let mut block = find_block(draft, &command.hash)?;
    let Some(End::Settled(mut settled)) = block.end.take() else {
        return Err(Rejection::BlockNotSettled(hex(&command.hash)).into());
    };
    if settled.next_miner == 0 {
        return Ok(Outcome::Done);
    }
    draft.journal.is_marking = block.is_moved;
    let subject = Subject::Block(block.number);
    draft.begin_entry(EntryKind::BlockDistributed, subject, "");
    // Incentives enabled after the settlement get none of this block's fee.
    let set_aside_bps = match settled.unassigned_fee_atomic {
        0 => 0,
        _ => set_aside_bps(settings),
    };
    distribute_some(draft, &block, &mut settled, set_aside_bps)?;
    let is_distributed = settled.next_miner == 0;
    block.end = Some(End::Settled(settled));
    draft.put(key::block(block.number), &block);
    if is_distributed {
        draft.delete(key::block_undistributed(block.number));
        let totals = draft.get_or_default(&key::totals())?;
        expire_weights_if_old(draft, &block, totals.blocks)?;
    }
    Ok(Outcome::Done)
}

/// Takes the pool fee from a block's reward and splits off the donation.
fn take_fee(
    draft: &mut Draft<'_>,
    block: &row::Block,
    settled: &mut row::Settled,
) -> Result<Fee, CommandError> {
    settled.fee_atomic = basis_points(settled.amount_atomic, block.fee_bps);
    settled.donation_atomic = basis_points(settled.fee_atomic, block.donation_bps);
    let kept = settled.fee_atomic.saturating_sub(settled.donation_atomic);
    let account = match block.scheme() {
        Scheme::Solo => Account::FeesSolo,
        _ => Account::FeesPplns,
    };
    draft.transfer(Account::Income, account, kept)?;
    draft.transfer(Account::Income, Account::Donations, settled.donation_atomic)?;
    Ok(Fee { amount_atomic: settled.fee_atomic, kept_atomic: kept, account })
}

/// Credits as many miners as one command may. All divisions round down, and the remainder goes to
/// the rounding account after the last miner.
fn distribute_some(
    draft: &mut Draft<'_>,
    block: &row::Block,
    settled: &mut row::Settled,
    set_aside_bps: u32,
) -> Result<(), CommandError> {
    let total = weights::total(block)?;
    let shared = settled.amount_atomic.saturating_sub(settled.fee_atomic);
    let kept = settled.fee_atomic.saturating_sub(settled.donation_atomic);
    let (number, first) = (block.number, settled.next_miner);
    let mut records = weights::read(draft.state(), number, first, STEPS_PER_COMMAND + 1)?;
    let next = records.split_off(records.len().min(STEPS_PER_COMMAND));
    let mut weight_sum = decode_u128(&settled.distributed_weights)?;
    let is_offset = draft.view().may_be_paid(block)?;
    for (miner, weight) in records.into_iter().flatten() {
        weight_sum = add_wide(weight_sum, weight, "block weights")?;
        let part = share_of(shared, weight, total);
        let fee = (set_aside_bps > 0).then(|| Fee {
            amount_atomic: share_of(settled.fee_atomic, weight, total),
            kept_atomic: share_of(kept, weight, total),
            account: Account::FeesPplns,
        });
        let fee = fee.filter(|fee| fee.amount_atomic > 0);
        if part == 0 && fee.is_none() {
            continue;
        }
        let mut open = draft.open_miner_by_number(miner)?;
        draft.transfer_for(&mut open, Account::Undistributed, Account::Mature, part)?;
        if let Some(repayment) = &mut settled.repayment {
            let unpaid_atomic = part.saturating_sub(open.miner.prepaid_atomic);
            recovery::repay(draft, &mut open, repayment::take(repayment, unpaid_atomic))?;
        }
        if is_offset {
            let max_atomic = draft.view().offset_max_atomic(settled.repayment)?;
            recovery::offset(draft, &mut open, part.min(max_atomic))?;
        }
        if let Some(fee) = fee {
            let set_aside_atomic = fees::record(draft, &mut open, &fee, set_aside_bps)?;
            let unassigned = &mut settled.unassigned_fee_atomic;
            *unassigned = subtract(*unassigned, set_aside_atomic, "block fee")?;
        }
        draft.close_miner(open)?;
        settled.distributed_atomic =
            add(settled.distributed_atomic, part, "distributed block reward")?;
    }
    settled.distributed_weights = encode_u128(weight_sum);
    let next = next.first().and_then(|weights| weights.first());
    settled.next_miner = next.map_or(0, |(miner, _)| *miner);
    if settled.next_miner == 0 {
        if weight_sum != total {
            let detail = format!(
                "weights of block {number} sum to {weight_sum}, but the frozen total is {total}"
            );
            return Err(broken("L9", detail).into());
        }
        let remainder = shared.checked_sub(settled.distributed_atomic);
        let remainder = remainder.ok_or_else(|| {
            broken("L4", format!("block {number} distributes more than its reward"))
        })?;
        settled.rounding_atomic = remainder;
        draft.transfer(Account::Undistributed, Account::Rounding, remainder)?;
        let unassigned = std::mem::take(&mut settled.unassigned_fee_atomic);
        draft.transfer(Account::Incentives, Account::FeesPplns, unassigned)?;
    }
    Ok(())
}

/// Rejects impossible amounts, so that a bad daemon response cannot create funds.
fn check_amount(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    if amount_atomic == 0 {
        return Err(invalid(
            "amount_atomic",
            "must be above 0: a stable block always has a reward",
        )
        .into());
    }
    let remaining_supply = remaining_supply_atomic(draft)?;
    if amount_atomic > remaining_supply {
        let problem = format!(
            "must be at most {}, or total block rewards would exceed the maximum supply",
            draft.coin.currency.amount(remaining_supply)
        );
        return Err(invalid("amount_atomic", problem).into());
    }
    Ok(())
}

pub(crate) fn find_block(draft: &Draft<'_>, hash: &[u8]) -> Result<row::Block, CommandError> {
    check_hash("hash", hash)?;
    let Some(reference) = draft.get(&key::block_number(hash))? else {
        return Err(Rejection::UnknownBlock(hex(hash)).into());
    };
    let block = draft.get(&key::block(reference.number))?;
    Ok(block.ok_or_else(|| damaged("block"))?)
}

/// Returns a recorded block, or rejects the command if the block is final.
pub(crate) fn open_block(draft: &Draft<'_>, hash: &[u8]) -> Result<row::Block, CommandError> {
    let block = find_block(draft, hash)?;
    match block.end {
        None => Ok(block),
        Some(_) => Err(Rejection::BlockFinal(hex(hash)).into()),
    }
}

/// Stores a final block and increments its counter.
pub(crate) fn close(
    draft: &mut Draft<'_>,
    block: &row::Block,
    counter: impl FnOnce(&mut row::Totals) -> &mut u64,
) -> Result<(), CommandError> {
    draft.put(key::block(block.number), block);
    draft.delete(key::block_maturing(block.number));
    let newest = draft.change(key::totals(), |totals| {
        let count = counter(totals);
        *count = add(*count, 1, "number of final blocks")?;
        Ok(totals.blocks)
    })?;
    expire_weights_if_old(draft, block, newest)
}

/// Expires the weights of a block that became final after its retention period.
fn expire_weights_if_old(
    draft: &mut Draft<'_>,
    block: &row::Block,
    newest: u64,
) -> Result<(), CommandError> {
    let is_old = block.number.saturating_add(BLOCKS_KEPT) <= newest;
    match is_old && is_done(block) {
        true => weights::expire(draft, block),
        false => Ok(()),
    }
}
