//! Settles found blocks with the reward that the chain paid.

use raftpool_proto::command::{Account, Scheme, Settings, SettleBlock};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::audit::Change;
use row::block::End;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::fees::{self, Fee, set_aside_bps};
use crate::accounting::journal::{Subject, remaining_supply_atomic, waiting};
use crate::accounting::recovery;
use crate::mining::blocks::weights::{self, BLOCKS_KEPT};
use crate::mining::blocks::{distribution, is_done};
use crate::mining::reserve;
use crate::storage::arithmetic::{add, basis_points};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::damaged;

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
            waiting::track_block(draft, &mut finder.miner, block.number, shared)?;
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
            settled = distribution::begin(draft, &block, settled, set_aside_bps)?;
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
fn audit_confirmation(draft: &mut Draft<'_>, command: &SettleBlock) -> Result<(), CommandError> {
    if !command.reason.is_empty() {
        check_reason(&command.reason)?;
        let confirmed = row::BlockConfirmed {
            hash: command.hash.clone(),
            amount_atomic: command.amount_atomic,
        };
        audit(draft, &command.reason, Change::BlockConfirmed(confirmed))?;
    }
    Ok(())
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
        return Err(Rejection::UnknownBlock(hex::encode(hash)).into());
    };
    let block = draft.get(&key::block(reference.number))?;
    Ok(block.ok_or_else(|| damaged("block"))?)
}

/// Returns a recorded block, or rejects the command if the block is final.
pub(crate) fn open_block(draft: &Draft<'_>, hash: &[u8]) -> Result<row::Block, CommandError> {
    let block = find_block(draft, hash)?;
    match block.end {
        None => Ok(block),
        Some(_) => Err(Rejection::BlockFinal(hex::encode(hash)).into()),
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
pub(super) fn expire_weights_if_old(
    draft: &mut Draft<'_>,
    block: &row::Block,
    newest: u64,
) -> Result<(), CommandError> {
    let is_old = block.number.saturating_add(BLOCKS_KEPT) <= newest;
    if is_old && is_done(block) { weights::expire(draft, block) } else { Ok(()) }
}
