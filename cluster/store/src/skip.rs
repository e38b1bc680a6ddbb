//! Replaces a log entry that the ledger cannot apply with a blank entry, on a stopped node.
//!
//! No node has applied such an entry, so neither it nor any later entry was reported as successful.
//! All other entries are kept, and with them every acknowledged share (guarantee P1).

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;

use openraft::EntryPayload;
use raftpool_base::error::chain;
use raftpool_ledger::state::Overlay;
use raftpool_ledger::{ApplyError, EntryContext, StateError, command_name};
use rocksdb::WriteBatch;
use tokio::sync::mpsc;

use crate::database::{Database, DirectoryClaim, family};
use crate::error::StoreError;
use crate::fail_stop::FailStop;
use crate::files::{self, DirectoryLock};
use crate::log::{Limits, LogCore, key};
use crate::options::StoreOptions;
use crate::record;
use crate::state::{Position, StateView, generation};
use crate::types::Entry;

/// Details of a skipped entry.
#[derive(Debug)]
pub struct SkippedEntry {
    /// Name of the entry's command.
    pub command: &'static str,
    /// The reason why it cannot be applied.
    pub failure: String,
    /// Path of a copy of the original entry.
    pub copy: PathBuf,
}

/// Blanks the entry at `index` after confirming that it fails on this node. Blocks.
///
/// Returns `None` if the entry is already blank, or if this node lacks it and will receive the
/// blank entry from the leader.
///
/// # Errors
///
/// Fails if the node is running, the entry can be applied, or the failure may be specific to this
/// node, such as an outdated binary or a read error.
pub fn skip_entry(options: &StoreOptions, index: u64) -> Result<Option<SkippedEntry>, StoreError> {
    let directory = &options.directory;
    let (open, _released) = mpsc::channel(1);
    let claim = DirectoryClaim { _lock: Arc::new(DirectoryLock::acquire(directory)?), _open: open };
    let raft = Database::open_raft(&directory.join("raft"), options, claim.clone())?;
    let fail_stop = Arc::new(FailStop::new(options));
    let log = LogCore::open(raft, options, fail_stop)?;
    let current = generation::current(&directory.join("state"))?;
    let state = Database::open_state(&current, options, claim)?;
    let applied = Position::read(|key| state.meta(key))?.applied;
    let first = applied.map_or(0, |applied| applied.index() + 1);
    let cannot_skip = |problem: String| StoreError::CannotSkip { index, problem };

    let entries = log.read(first.min(index)..index.saturating_add(1), Limits::NONE)?;
    let entry = entries.last().filter(|last| last.log_id.index() == index);
    if entry.is_some_and(|entry| matches!(entry.payload, EntryPayload::Blank)) {
        return Ok(None);
    }
    if index < first {
        return Err(cannot_skip("this node has already applied it".into()));
    }
    let Some(entry) = entry else {
        return Ok(None);
    };
    let (command, failure) = failure_of_last(&state, &entries).map_err(cannot_skip)?;
    let copy = directory.join(format!("skipped-entry-{index}"));
    files::write_atomically(&copy, &record::encode_entry(entry))?;
    let empty = Entry { log_id: entry.log_id, payload: EntryPayload::Blank };
    let mut batch = WriteBatch::default();
    let entries = log.database.family(family::LOG);
    batch.put_cf(entries, key(index), record::encode_entry(&empty));
    log.database.write("an empty entry", batch)?;
    log.database.sync()?;
    Ok(Some(SkippedEntry { command, failure, copy }))
}

/// Applies the entries in memory and returns the last one's command name and failure. All earlier
/// entries must succeed.
fn failure_of_last(state: &Database, entries: &[Entry]) -> Result<(&'static str, String), String> {
    let snapshot = state.db().snapshot();
    let view = StateView::of(&snapshot, state.family(family::LEDGER));
    let mut overlay = Overlay::new(&view);
    for (position, entry) in entries.iter().enumerate() {
        let EntryPayload::Normal(proposal) = &entry.payload else {
            continue;
        };
        let index = entry.log_id.index();
        let command = proposal.command();
        let term = entry.log_id.committed_leader_id().term;
        let apply = || raftpool_ledger::apply(&mut overlay, EntryContext { index, term }, command);
        let failure = match catch_unwind(AssertUnwindSafe(apply)) {
            Ok(Ok(_)) => continue,
            Ok(Err(
                error @ (ApplyError::State(StateError::Read(_))
                | ApplyError::UnknownBody
                | ApplyError::UnknownFormat { .. }
                | ApplyError::UnknownVersion { .. }),
            )) => return Err(format!("entry {index} fails only on this node: {error}")),
            Ok(Err(error)) => chain(&error),
            Err(_) => "applying it causes a panic".to_owned(),
        };
        if position + 1 < entries.len() {
            return Err(format!("the earlier entry {index} fails first: {failure}"));
        }
        return Ok((command.body.as_ref().map_or("none", command_name), failure));
    }
    Err("it can be applied without error".into())
}
