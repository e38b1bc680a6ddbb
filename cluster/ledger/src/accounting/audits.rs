//! The audit log: a permanent record of the author, time and reason of each manual change.

use std::ops::ControlFlow;

use raftpool_proto::command::Settings;
use raftpool_proto::ledger as row;
use row::audit::Change;

use crate::accounting::draft::Draft;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, each};
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// Records a change in the audit log.
pub(crate) fn audit(draft: &mut Draft<'_>, reason: &str, change: Change) -> Result<()> {
    let index = draft.entry.index;
    let mut audit = row::Audit {
        index,
        time_ms: draft.time_ms,
        author: draft.author.to_owned(),
        reason: reason.to_owned(),
        change: Some(change),
        ..row::Audit::default()
    };
    if draft.has_rule(Rule::CompleteAuditLog)? {
        audit.author_id = draft.author_id;
        if let Some(mut first) = draft.get(&key::audit(index))? {
            first.more.push(row::Audit { change: audit.change, ..row::Audit::default() });
            audit = first;
        }
    }
    audit.undone = draft.undone;
    draft.put(key::audit(index), &audit);
    Ok(())
}

/// An entry of the audit log.
#[derive(Debug, Clone, PartialEq)]
pub struct Audit {
    /// Log index of the command.
    pub index: u64,
    /// Ledger time.
    pub time_ms: u64,
    pub author: String,
    /// ID of the author's account, which distinguishes it from later accounts with the same name.
    pub author_id: Option<u64>,
    pub reason: String,
    pub change: Change,
    /// Further changes by the same command.
    pub more: Vec<Change>,
    /// What the command meant for payments, if it concerned any.
    pub undone: Option<row::Undone>,
    /// For a change of the price, the one that was valid before, if that is recorded.
    pub replaced_price: Option<row::ReplacedPrice>,
}

impl LedgerView<'_> {
    /// Returns audit entries below log index `before`, newest first.
    pub fn audits(&self, before: Option<u64>, limit: usize) -> Result<Vec<Audit>> {
        let range = key::audits_below(before.unwrap_or(u64::MAX));
        self.page_rev(range, limit, |_, audit| {
            let change = |change: Option<Change>| change.ok_or_else(|| damaged("audit"));
            let more = audit.more.into_iter().map(|further| change(further.change));
            Ok(Audit {
                author_id: (audit.author_id > 0).then_some(audit.author_id),
                more: more.collect::<Result<_>>()?,
                undone: audit.undone,
                replaced_price: audit.replaced_price,
                index: audit.index,
                time_ms: audit.time_ms,
                author: audit.author,
                reason: audit.reason,
                change: change(audit.change)?,
            })
        })
    }

    /// Returns the settings in effect before log index `index`, if they were set within the
    /// preceding `changes_max` audit entries.
    pub fn settings_before(&self, index: u64, changes_max: usize) -> Result<Option<Settings>> {
        let mut found = None;
        let mut count = 0;
        let range = key::audits_below(index);
        each(self.state, range, Direction::Descending, |_, audit| {
            count += 1;
            if let Some(Change::Settings(settings)) = audit.change {
                found = Some(settings);
            }
            Ok(if found.is_some() || count >= changes_max {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        Ok(found)
    }

    /// Returns the ledger time of the first settings, with which the pool was created. A restore
    /// preserves it.
    pub fn created_at_ms(&self) -> Result<Option<u64>> {
        let mut first = None;
        let all = key::audits_below(u64::MAX);
        each(self.state, all, Direction::Ascending, |_, audit| {
            first = Some(audit.time_ms);
            Ok(ControlFlow::Break(()))
        })?;
        Ok(first)
    }

    /// Returns the settings in effect at `time_ms` according to the audit log. Changes within the
    /// same millisecond cannot be distinguished.
    pub fn settings_at(&self, time_ms: u64) -> Result<Option<Settings>> {
        let mut found = None;
        each(
            self.state,
            key::audits_below(u64::MAX),
            Direction::Descending,
            |_, audit| match audit.change {
                Some(Change::Settings(settings)) if audit.time_ms <= time_ms => {
                    found = Some(settings);
                    Ok(ControlFlow::Break(()))
                }
                _ => Ok(ControlFlow::Continue(())),
            },
        )?;
        Ok(found)
    }
}
