//! Retires worker names that are no longer in use.
//!
//! A retired worker's record moves to another key, so lists, counts and limits neither include nor
//! read it. Its history, label and group stay (guarantee P8), and the record moves back when the
//! name is used again (guarantee P7).

pub(crate) mod verify;
mod view;

use raftpool_base::time::DAY_MS;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::miners::load_intact;
use crate::mining::series::{Rejects, start_of};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::record::{damaged, keys, load_readable, text};
use crate::storage::state::StateError;

/// Time without an accepted or rejected share after which a name is retired.
pub const RETIRED_AFTER_MS: u64 = 7 * DAY_MS;

/// Number of workers that the search for idle names visits each minute.
pub const WORKERS_PER_STEP: usize = 1_024;

/// Visits the next workers of the pool and retires the idle ones. An index by the time of the last
/// share would avoid the search, but every share would have to update it.
pub(crate) fn step(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let cursor = draft.get(&key::retirement_cursor())?;
    let range = key::all_workers_after(cursor.as_ref());
    let mut visited = Vec::new();
    for found in keys(draft.state(), range, WORKERS_PER_STEP)? {
        let address = key::leading_address(found.as_bytes());
        let miner = text(address.ok_or_else(|| damaged("worker key"))?)?;
        let worker = text(key::worker_name(found.as_bytes(), &miner))?;
        // This is part of a share batch, which another address's corrupt record must not stop.
        if let Some(record) = load_readable(draft.state(), &found)?
            && draft.time_ms.saturating_sub(last_used_ms(&record)) >= RETIRED_AFTER_MS
            && load_intact(draft.state(), &miner)?.is_some()
        {
            retire(draft, &miner, &worker)?;
        }
        visited.push(row::RetirementCursor { miner, worker });
    }
    if let Some(last) = visited.get(WORKERS_PER_STEP - 1) {
        draft.put(key::retirement_cursor(), last);
    } else if cursor.is_some() {
        draft.delete(key::retirement_cursor());
    }
    Ok(())
}

/// Retires a name, unless it is retired already. Rejects a name that has no record.
pub(crate) fn retire(draft: &mut Draft<'_>, address: &str, name: &str) -> Result<(), CommandError> {
    let Some(mut worker) = draft.view().worker_row(address, name)? else {
        return Err(Rejection::UnknownWorker { miner: address.into(), worker: name.into() }.into());
    };
    if worker.retired_at_ms.is_some() {
        return Ok(());
    }
    worker.retired_at_ms = Some(draft.time_ms);
    draft.delete(key::worker(address, name));
    draft.put(key::retired_worker(address, name), &worker);
    draft.put_mark(key::retirement(address, draft.time_ms, name));
    change_rejects(draft, address, &worker, u64::wrapping_add)?;
    draft.change(key::miner(address), |miner| {
        miner.workers = miner.workers.saturating_sub(1);
        Ok(())
    })
}

/// Removes and returns a retired worker's record, which the caller must store as a current one.
pub(crate) fn take(
    draft: &mut Draft<'_>,
    address: &str,
    name: &str,
) -> Result<Option<row::Worker>, StateError> {
    let Some(mut worker) = draft.get(&key::retired_worker(address, name))? else {
        return Ok(None);
    };
    draft.delete(key::retired_worker(address, name));
    draft.delete(key::retirement(address, worker.retired_at_ms(), name));
    change_rejects(draft, address, &worker, u64::wrapping_sub)?;
    worker.retired_at_ms = None;
    Ok(Some(worker))
}

/// A rejected share has no timestamp of its own, but it starts a span.
fn last_used_ms(worker: &row::Worker) -> u64 {
    worker.last_share_ms.max(worker.running.as_ref().map_or(0, start_of))
}

fn change_rejects(
    draft: &mut Draft<'_>,
    address: &str,
    worker: &row::Worker,
    combine: fn(u64, u64) -> u64,
) -> Result<(), StateError> {
    if worker.rejects.is_empty() {
        return Ok(());
    }
    let key = key::retired_rejects(address);
    let mut record = draft.get_or_default(&key)?;
    combine_rejects(&mut record.rejects, worker, combine);
    if record.rejects.is_empty() {
        draft.delete(key);
    } else {
        draft.put(key, &record);
    }
    Ok(())
}

/// Callers use wrapping arithmetic, because a saturated sum could not be undone.
fn combine_rejects(sums: &mut Rejects, worker: &row::Worker, combine: fn(u64, u64) -> u64) {
    for (reason, count) in &worker.rejects {
        let sum = sums.entry(*reason).or_default();
        *sum = combine(*sum, *count);
    }
    sums.retain(|_, sum| *sum > 0);
}
