//! Transaction fees of the network's blocks, stored as samples that anyone can check against the
//! chain.
//!
//! Schemes that pay for expected fees need a reproducible figure. The leader scans the network's
//! stable blocks in order and publishes the sums for each range. The newest samples are kept, and
//! their average is a trimmed mean:
//!
//! 1. Sort the samples by mean fees per block, with the earlier sample first on a tie.
//! 2. Drop a tenth of them, rounded down, from each end, so that a few outliers move the average no
//!    more than the nearest ordinary samples would.
//! 3. Divide the total fees of the remaining samples by their total blocks, rounding down.
//!
//! `testdata/network_fees.txt` has a worked example that also runs as a test. The average is stored
//! in a separate record that changes only with a new sample, so crediting a share reads nothing
//! else.

pub(crate) mod verify;
pub(crate) mod view;

use std::ops::ControlFlow;

use raftpool_proto::command::PublishNetworkSample;
use raftpool_proto::ledger as row;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::storage::coin::CoinParams;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::{each, load};
use crate::storage::state::{Direction, StateError, StateRead};

/// Maximum number of samples kept, in case they are shorter than usual.
pub const NETWORK_SAMPLES_KEPT: u64 = 1_440;
/// Maximum number of blocks per sample.
pub const SAMPLE_BLOCKS_MAX: u64 = 1_440;

/// One in this many samples is dropped from each end.
const TRIM_DIVISOR: usize = 10;

/// Returns the published average fees per block, or 0 if there is no sample.
pub(crate) fn average_fees_atomic(state: &dyn StateRead) -> Result<u64, StateError> {
    let fees = load(state, &key::network_fees())?;
    Ok(fees.unwrap_or_default().average_fees_atomic)
}

pub(crate) fn publish(
    draft: &mut Draft<'_>,
    command: &PublishNetworkSample,
) -> Result<Outcome, CommandError> {
    check(command, &draft.coin)?;
    let sample = row::NetworkSample {
        first_topoheight: command.first_topoheight,
        last_topoheight: command.last_topoheight,
        fees_atomic: command.fees_atomic,
        rewards_atomic: command.rewards_atomic,
        fees_max_atomic: command.fees_max_atomic,
        unreadable_blocks: command.unreadable_blocks,
        published_at_ms: draft.time_ms,
    };
    let existing = draft.get(&key::network_fees())?;
    match existing {
        None if command.unreadable_blocks != 0 => {
            return Err(invalid("unreadable_blocks", "must be 0 in the first sample").into());
        }
        None => {}
        Some(fees) if !is_next_sample(draft, &fees, &sample)? => {
            return Ok(Outcome::Done);
        }
        Some(_) => {}
    }
    draft.put(key::network_sample(sample.first_topoheight), &sample);
    keep_newest(draft)?;
    Ok(Outcome::Done)
}

fn check(sample: &PublishNetworkSample, coin: &CoinParams) -> Result<(), Rejection> {
    // A longer sample would be dropped immediately, losing the scan position.
    let blocks_max = SAMPLE_BLOCKS_MAX.min(coin.network_blocks_kept);
    if !(1..=blocks_max).contains(&sample.blocks) {
        return Err(invalid("blocks", format!("must be 1 to {blocks_max}")));
    }
    let last = sample.first_topoheight.checked_add(sample.blocks - 1);
    if last != Some(sample.last_topoheight) || last == Some(u64::MAX) {
        return Err(invalid("last_topoheight", "must be first_topoheight + blocks - 1"));
    }
    for (field, amount) in
        [("fees_atomic", sample.fees_atomic), ("rewards_atomic", sample.rewards_atomic)]
    {
        if amount > coin.supply_max_atomic {
            return Err(invalid(field, "must not exceed the maximum supply"));
        }
    }
    let mean_at_most = u128::from(sample.fees_max_atomic) * u128::from(sample.blocks);
    if sample.fees_max_atomic > sample.fees_atomic || u128::from(sample.fees_atomic) > mean_at_most
    {
        return Err(invalid(
            "fees_max_atomic",
            "must be the highest per-block fee included in fees_atomic",
        ));
    }
    Ok(())
}

/// Returns `true` for the next sample and `false` for a duplicate. Rejects gaps and overlaps.
fn is_next_sample(
    draft: &Draft<'_>,
    fees: &row::NetworkFees,
    sample: &row::NetworkSample,
) -> Result<bool, CommandError> {
    let provided = sample.first_topoheight;
    let expected = fees.last_topoheight.saturating_add(1);
    match provided.checked_sub(expected) {
        Some(gap) if gap == sample.unreadable_blocks => Ok(true),
        Some(_) => Err(Rejection::NetworkSampleGap { provided, expected }.into()),
        None => {
            let known = draft.get(&key::network_sample(provided))?;
            let is_same = known.is_some_and(|known| {
                let published_at_ms = sample.published_at_ms;
                *sample == row::NetworkSample { published_at_ms, ..known }
            });
            if is_same {
                Ok(false)
            } else {
                Err(Rejection::NetworkSampleOverlap { provided, expected }.into())
            }
        }
    }
}

/// Drops the oldest samples that exceed the limits, and updates the summary.
fn keep_newest(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let mut kept = all(draft.state())?;
    let mut blocks: u64 = kept.iter().map(block_count).sum();
    let mut dropped = 0;
    let blocks_max = draft.coin.network_blocks_kept;
    while blocks > blocks_max || (kept.len() - dropped) as u64 > NETWORK_SAMPLES_KEPT {
        let oldest = &kept[dropped];
        draft.delete(key::network_sample(oldest.first_topoheight));
        blocks -= block_count(oldest);
        dropped += 1;
    }
    kept.drain(..dropped);
    draft.put(key::network_fees(), &summary(&kept));
    Ok(())
}

/// Returns all samples, oldest first.
pub(crate) fn all(state: &dyn StateRead) -> Result<Vec<row::NetworkSample>, StateError> {
    let mut samples = Vec::new();
    let range = key::network_samples();
    each(state, range, Direction::Ascending, |_, sample| {
        samples.push(sample);
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(samples)
}

/// Summarizes samples, which must be ordered oldest first.
pub(crate) fn summary(samples: &[row::NetworkSample]) -> row::NetworkFees {
    let counted = counted(samples);
    let blocks: u64 = counted.iter().copied().map(block_count).sum();
    // At most 1,440 samples, each below 2^63.
    let fees: u128 = counted.iter().map(|sample| u128::from(sample.fees_atomic)).sum();
    row::NetworkFees {
        average_fees_atomic: average(fees, blocks),
        samples: samples.len() as u64,
        blocks: samples.iter().map(block_count).sum(),
        first_topoheight: samples.first().map_or(0, |sample| sample.first_topoheight),
        last_topoheight: samples.last().map_or(0, |sample| sample.last_topoheight),
    }
}

/// Returns the samples that remain after trimming, sorted by mean fees.
pub(crate) fn counted(samples: &[row::NetworkSample]) -> Vec<&row::NetworkSample> {
    let mut sorted: Vec<&row::NetworkSample> = samples.iter().collect();
    sorted.sort_by(|one, other| {
        // Cross-multiply to compare the means without dividing.
        let left = u128::from(one.fees_atomic) * u128::from(block_count(other));
        let right = u128::from(other.fees_atomic) * u128::from(block_count(one));
        left.cmp(&right).then(one.first_topoheight.cmp(&other.first_topoheight))
    });
    let trimmed = sorted.len() / TRIM_DIVISOR;
    sorted[trimmed..sorted.len() - trimmed].to_vec()
}

fn average(fees: u128, blocks: u64) -> u64 {
    let average = fees.checked_div(u128::from(blocks)).unwrap_or(0);
    // The mean cannot exceed the largest fee, which fits in a `u64`.
    u64::try_from(average).unwrap_or(u64::MAX)
}

pub(crate) fn block_count(sample: &row::NetworkSample) -> u64 {
    sample.last_topoheight - sample.first_topoheight + 1
}
