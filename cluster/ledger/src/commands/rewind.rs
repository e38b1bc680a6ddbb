//! Rewinds the ledger time after a faulty clock has moved it ahead.
//!
//! Timestamps after the correct time are clamped to it, which preserves order and changes no
//! amounts. A single command reads every timestamped record, which is acceptable for a rare repair.

mod money;
mod sales;
mod user_records;
mod work;

use std::ops::ControlFlow;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::RewindTime;
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::commands::archive;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key, Range};
use crate::storage::outcome::Outcome;
use crate::storage::record::{Record, each};
use crate::storage::state::{Direction, StateError};

pub(crate) fn rewind(draft: &mut Draft<'_>, command: &RewindTime) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let now = Now(command.time_ms);
    if now.0 == 0 || now.0 >= draft.time_ms {
        return Err(invalid("time_ms", "must be earlier than the current ledger time").into());
    }
    let by_ms = draft.time_ms - now.0;
    draft.time_ms = now.0;
    draft.in_each_coin(|draft| rewind_coin(draft, now))?;
    user_records::rewind_global(draft, now)?;
    rewrite_one(draft, key::finalized_version(), |version| {
        now.cap(&mut version.time_ms);
    })?;
    rewrite_one(draft, key::node_invitations(), |record| {
        for invitation in &mut record.invitations {
            now.shift(&mut invitation.created_at_ms, &mut invitation.expires_at_ms);
        }
    })?;
    draft.put(key::rewound(), &row::Reference { number: now.0 });
    audit(draft, &command.reason, row::audit::Change::TimeRewound(by_ms))?;
    Ok(Outcome::Done)
}

fn rewind_coin(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    archive::segments::check_rewind(draft, now.0)?;
    money::rewind(draft, now)?;
    sales::rewind(draft, now)?;
    work::rewind(draft, now)?;
    user_records::rewind(draft, now)?;
    rewrite(draft, key::audits_below(u64::MAX), |audit| {
        now.cap(&mut audit.time_ms);
    })?;
    rewrite_one(draft, key::beginning(), |restore| {
        now.cap(&mut restore.time_ms);
        now.cap(&mut restore.kept_until_ms);
        for work in &mut restore.work {
            now.cap(&mut work.restored_at_ms);
            if let Some(time_ms) = &mut work.window_time_ms {
                now.cap(time_ms);
            }
        }
    })?;
    Ok(())
}

/// The correct time, in milliseconds since the Unix epoch.
#[derive(Clone, Copy)]
struct Now(u64);

impl Now {
    fn day(self) -> u64 {
        self.0 / DAY_MS
    }

    fn cap(self, time_ms: &mut u64) {
        *time_ms = self.0.min(*time_ms);
    }

    fn cap_day(self, day: &mut u64) {
        *day = self.day().min(*day);
    }

    /// Moves a period that starts in the future so that it starts now, keeping its length.
    fn shift(self, since_ms: &mut u64, until_ms: &mut u64) {
        *until_ms = until_ms.saturating_sub(since_ms.saturating_sub(self.0));
        self.cap(since_ms);
    }
}

/// A record that a rewind changes.
struct Changed<R> {
    key: Key<R>,
    before: R,
    after: R,
}

/// Returns the records of a range that `change` modifies, without writing them.
fn collect_changes<R: Record + Clone + PartialEq>(
    draft: &Draft<'_>,
    range: Range<R>,
    mut change: impl FnMut(&mut R),
) -> Result<Vec<Changed<R>>, StateError> {
    let mut found = Vec::new();
    each(draft.state(), range, Direction::Ascending, |key, before| {
        let mut after = before.clone();
        change(&mut after);
        if after != before {
            let key = Key::from_bytes(key.to_vec());
            found.push(Changed { key, before, after });
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(found)
}

/// Applies `change` to a range in place. Only for records that are not indexed by time.
fn rewrite<R: Record + Clone + PartialEq>(
    draft: &mut Draft<'_>,
    range: Range<R>,
    change: impl FnMut(&mut R),
) -> Result<(), StateError> {
    for Changed { key, after, .. } in collect_changes(draft, range, change)? {
        draft.put(key, &after);
    }
    Ok(())
}

fn rewrite_one<R: Record>(
    draft: &mut Draft<'_>,
    key: Key<R>,
    change: impl FnOnce(&mut R),
) -> Result<(), StateError> {
    if let Some(mut record) = draft.get(&key)? {
        change(&mut record);
        draft.put(key, &record);
    }
    Ok(())
}
