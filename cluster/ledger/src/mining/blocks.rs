//! Records found blocks, together with the miners' weights at that moment.

mod delay;
pub mod distribution;
mod effort;
mod orphans;
pub(crate) mod rewards;
pub(crate) mod settlement;
pub(crate) mod verify;
pub(crate) mod view;
pub mod weights;

pub use delay::{BlockDelays, BlockOutcomes, DELAY_BLOCKS_MAX, DELAY_CLASSES, delay_class};
pub(crate) use distribution::{distribute, distribute_several};
pub use effort::RecentEffort;
pub(crate) use orphans::{orphan, reopen};
pub(crate) use settlement::settle;

use raftpool_proto::command::{Account, NameSource, RecordBlock, Scheme, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::check::{check_hash, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::mining::shares::schemes::{AdmittedShare, SchemeSelector};
use crate::mining::{luck, score, shares, strays};
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::encode_u128;
use crate::storage::version::Rule;
use weights::BLOCKS_KEPT;

/// Records a found block and the share that found it. Returns the block, or `None` if it was
/// recorded before.
///
/// A block is too valuable to be subject to the rules for new work, so it is recorded even if its
/// scheme is no longer offered.
pub(crate) fn record(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RecordBlock,
) -> Result<Option<row::Block>, CommandError> {
    check_hash("hash", &command.hash)?;
    if draft.get(&key::block_number(&command.hash))?.is_some() {
        return Ok(None);
    }
    let Some(share) = &command.share else {
        return Err(invalid("share", "is missing").into());
    };
    let mut selector = SchemeSelector::new(settings);
    let work = score::check(draft, share)?;
    let admitted = selector.admit_finder(draft, work)?;
    selector.close(draft);
    shares::credit_work(draft, settings, &[admitted])?;

    let (number, effort_score) = draft.change(key::totals(), |totals| {
        totals.blocks = add(totals.blocks, 1, "number of blocks")?;
        Ok((totals.blocks, std::mem::take(&mut totals.round_score)))
    })?;
    let weights_total = match admitted.scheme {
        Scheme::Solo | Scheme::Pps | Scheme::Fpps => 0,
        Scheme::Unspecified | Scheme::Pplns => weights::freeze(draft, number, admitted.work.miner)?,
    };
    let records_window = draft.has_rule(Rule::BlockWindow)?;
    let mut block = row::Block {
        number,
        window_milli: if records_window { settings.pplns_window_milli } else { 0 },
        effort_score,
        weights_total: encode_u128(weights_total),
        found_at_ms: draft.time_ms,
        fee_bps: admitted.rates.fee_bps,
        donation_bps: admitted.rates.donation_bps,
        ..new_row(command, admitted)
    };
    // Beyond a miner's limit on workers, no record says that the name must be hidden.
    if admitted.work.name_source == NameSource::Password
        && draft.view().worker_row(&block.miner, &block.worker)?.is_none()
    {
        block.worker.clear();
    }
    store_maturing(draft, &block)?;
    luck::count_found(draft, &block)?;
    Ok(Some(block))
}

/// Stores a block that awaits settlement.
pub(crate) fn store_maturing(
    draft: &mut Draft<'_>,
    block: &row::Block,
) -> Result<(), CommandError> {
    let number = block.number;
    let reference = row::Reference { number };
    draft.put(key::block(number), block);
    draft.put(key::block_number(&block.hash), &reference);
    draft.put(key::block_maturing(number), &reference);
    record_expected_reward(draft, block)?;
    expire_old_weights(draft, number)?;
    strays::remove_by_hash(draft, &block.hash)
}

fn new_row(command: &RecordBlock, admitted: AdmittedShare<'_>) -> row::Block {
    let AdmittedShare { work, scheme, .. } = admitted;
    row::Block {
        hash: command.hash.clone(),
        height: command.height,
        miner: work.miner.to_owned(),
        worker: work.worker.to_owned(),
        scheme: scheme.into(),
        network_difficulty: encode_u128(work.network_difficulty),
        heights_late: command.heights_late,
        node_id: command.node_id,
        expected_atomic: work.expected_reward_atomic,
        ..row::Block::default()
    }
}

/// Records the block's expected reward, which stays immature until the block is final.
fn record_expected_reward(draft: &mut Draft<'_>, block: &row::Block) -> Result<(), CommandError> {
    draft.begin_entry(EntryKind::BlockFound, Subject::Block(block.number), "");
    draft.transfer(Account::Expected, Account::Immature, block.expected_atomic)
}

/// Expires the weights of the block that now has enough newer blocks. If that block is not final
/// yet, its weights expire when it becomes final.
fn expire_old_weights(draft: &mut Draft<'_>, newest: u64) -> Result<(), CommandError> {
    let Some(old) = newest.checked_sub(BLOCKS_KEPT) else {
        return Ok(());
    };
    match draft.get(&key::block(old))? {
        Some(block) if is_done(&block) => weights::expire(draft, &block),
        _ => Ok(()),
    }
}

/// Returns whether the block is orphaned, or settled and fully distributed.
pub(crate) fn is_done(block: &row::Block) -> bool {
    match &block.end {
        None => false,
        Some(row::block::End::Settled(settled)) => settled.next_miner == 0,
        Some(row::block::End::Orphaned(_)) => true,
    }
}
