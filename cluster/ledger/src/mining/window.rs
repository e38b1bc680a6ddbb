//! The PPLNS window: a queue of the most recent scores, up to a limit.
//!
//! Each command appends one entry per miner. When the total exceeds the limit, the oldest entries
//! are removed and the last of them is shortened, so that the total equals the limit. Until then
//! the window holds all work, and a block's reward is shared over that work. Per-miner sums are
//! maintained incrementally.

pub(crate) mod verify;
pub(crate) mod view;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::command::Settings;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::invariant::broken;
use crate::mining::score::BLOCK_SCORE;
use crate::storage::arithmetic::add_wide;
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::key;
use crate::storage::record::{decode_u128, each, encode_u128};
use crate::storage::state::{Direction, StateError};

/// Maximum number of entries that one command removes in addition to the number it appended.
///
/// If the settings make the window much smaller, it shrinks over several commands, which bounds the
/// work per command.
pub const ENTRIES_TRIMMED_MAX: usize = 10_000;

/// Returns the window's limit as a score.
pub fn window_score(settings: &Settings) -> u128 {
    u128::from(settings.pplns_window_milli) * BLOCK_SCORE / 1_000
}

/// Appends `scores`, one per miner number and in order, then trims the window to its limit.
pub(crate) fn append(
    draft: &mut Draft<'_>,
    settings: &Settings,
    scores: &[(u64, u128)],
) -> Result<(), CommandError> {
    let mut window = draft.get_or_default(&key::window())?;
    let mut total = decode_u128(&window.total_score)?;
    let mut changes: BTreeMap<u64, ScoreDelta> = BTreeMap::new();
    for &(miner, gained) in scores.iter().filter(|(_, score)| *score > 0) {
        let entry = row::WindowEntry {
            miner,
            score: encode_u128(gained),
            index: draft.entry.index,
            time_ms: draft.time_ms,
        };
        draft.put(key::window_entry(window.next_entry), &entry);
        window.next_entry += 1;
        total = add_wide(total, gained, "window total")?;
        changes.insert(entry.miner, ScoreDelta { gained, lost: 0 });
    }
    let excess = total.saturating_sub(window_score(settings));
    let entries_max = ENTRIES_TRIMMED_MAX + scores.len();
    total -= trim(draft, &mut window, excess, entries_max, &mut changes)?;
    update_sums(draft, changes)?;
    window.total_score = encode_u128(total);
    draft.put(key::window(), &window);
    Ok(())
}

/// The change in one miner's sum.
#[derive(Default)]
struct ScoreDelta {
    gained: u128,
    lost: u128,
}

/// Removes up to `excess` of the oldest work from at most `entries_max` entries. Returns the amount
/// removed.
fn trim(
    draft: &mut Draft<'_>,
    window: &mut row::Window,
    excess: u128,
    entries_max: usize,
    changes: &mut BTreeMap<u64, ScoreDelta>,
) -> Result<u128, CommandError> {
    if excess == 0 {
        return Ok(0);
    }
    let mut remaining = excess;
    for (number, mut entry) in oldest_entries(draft, window.first_entry, excess, entries_max)? {
        let score = decode_u128(&entry.score)?;
        let removed = score.min(remaining);
        remaining -= removed;
        if removed == score {
            draft.delete(key::window_entry(number));
            window.first_entry = number + 1;
        } else {
            entry.score = encode_u128(score - removed);
            draft.put(key::window_entry(number), &entry);
        }
        // Cannot overflow, because the entries sum to the total.
        changes.entry(entry.miner).or_default().lost += removed;
    }
    Ok(excess - remaining)
}

/// Updates the per-miner sums, with one write each.
fn update_sums(
    draft: &mut Draft<'_>,
    changes: BTreeMap<u64, ScoreDelta>,
) -> Result<(), CommandError> {
    for (miner, ScoreDelta { gained, lost }) in changes {
        let key = key::window_sum(miner);
        let sum = draft.get_or_default(&key)?;
        let sum = add_wide(decode_u128(&sum.score)?, gained, "miner score in the window")?;
        match sum.checked_sub(lost) {
            Some(0) => draft.delete(key),
            Some(score) => draft.put(key, &row::Score { score: encode_u128(score) }),
            None => return Err(underflow_error(miner, lost).into()),
        }
    }
    Ok(())
}

/// Returns the oldest entries whose scores add up to `target`, limited to `entries_max` entries.
fn oldest_entries(
    draft: &Draft<'_>,
    first: u64,
    target: u128,
    entries_max: usize,
) -> Result<Vec<(u64, row::WindowEntry)>, StateError> {
    let mut found = 0_u128;
    let mut entries = Vec::new();
    let range = key::window_entries_from(first);
    each(draft.state(), range, Direction::Ascending, |key, entry| {
        found = found.saturating_add(decode_u128(&entry.score)?);
        let number =
            key::number_after_kind(key).ok_or(crate::storage::record::damaged("window entry"))?;
        entries.push((number, entry));
        let is_done = found >= target || entries.len() >= entries_max;
        Ok(if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok(entries)
}

fn underflow_error(miner: u64, lost: u128) -> ApplyError {
    broken("L8", format!("miner {miner} would lose {lost}, which exceeds its score in the window"))
}
