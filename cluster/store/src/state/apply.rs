//! Applies a chunk of entries to the state.

use openraft::EntryPayload;
use prost::Message;
use raftpool_ledger::archive::Stage;
use raftpool_ledger::coin::{CoinId, CoinState};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::state::{Changes, Overlay};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{ApplyError, EntryContext, StateError};
use rocksdb::WriteBatch;

use super::checkpoint::{Checkpoint, Checkpoints};
use super::core::{APPLIED, MEMBERSHIP, Position, StateCore};
use super::outcomes::Applied;
use super::read::StateView;
use crate::database::{Database, family};
use crate::error::StoreError;
use crate::progress::DiskOperation;
use crate::record;
use crate::types::{Entry, StoredMembership};

impl StateCore {
    /// Applies entries in order and writes all resulting changes in one batch.
    pub(crate) fn apply(&self, entries: &[Entry]) -> Result<(), StoreError> {
        self.fail_stop.check()?;
        if self.is_stateless {
            return Ok(());
        }
        let mut cache = self.cache.lock();
        let database = self.database()?;
        let snapshot = database.db().snapshot();
        let view = StateView::new(&snapshot, &database);
        let cached = cache.over(&view);
        let mut overlay = Overlay::new(&cached);
        let mut position = self.position.lock().clone();
        let mut outcomes = Vec::with_capacity(entries.len());
        let mut checkpoints = Vec::new();
        let mut has_pruned = false;
        for entry in entries {
            check_order(&position, entry)?;
            position.applied = Some(entry.log_id);
            outcomes.extend(apply_one(&mut overlay, &mut position, entry)?);
            let index = entry.log_id.index();
            has_pruned |=
                ends_pruning(&overlay, entry).map_err(|error| unreadable(index, error))?;
            if let Some(fault) = &self.options.fault {
                let injected = fault.after_apply(index, &mut overlay);
                injected.map_err(|error| unreadable(index, error))?;
            }
            if Checkpoints::is_due(index) {
                let digest = LedgerView::new(&overlay).digest();
                let digest = digest.map_err(|error| unreadable(index, error))?;
                checkpoints.push(Checkpoint { index, digest });
            }
        }
        let changes = overlay.into_changes();
        let batch = batch_of(&database, &changes, &position);
        self.fail_stop.progress().track(DiskOperation::StateWrite, || {
            if let Some(fault) = &self.options.fault {
                fault.before_state_write().map_err(StoreError::write("the state"))?;
            }
            database.write("the state", batch)
        })?;
        cache.update(changes);
        if has_pruned {
            // Nothing writes to the pruned keys again, so RocksDB would keep their space for weeks.
            database.start_compaction();
        }
        let applied = position.applied.map(|applied| applied.index());
        *self.position.lock() = position;
        self.checkpoints.extend(checkpoints);
        // Store the outcomes before publishing the index, because waiters look them up as soon as
        // it changes.
        self.outcomes.extend(outcomes);
        self.applied.send_replace(applied);
        Ok(())
    }
}

/// Returns whether the entry, which was just applied, completed the pruning of a segment.
fn ends_pruning(state: &Overlay<'_>, entry: &Entry) -> Result<bool, StateError> {
    let EntryPayload::Normal(proposal) = &entry.payload else {
        return Ok(false);
    };
    let Some(Body::PruneSegment(prune)) = &proposal.command().body else {
        return Ok(false);
    };
    let state = CoinState::new(state, CoinId::new(proposal.command().coin));
    let segment = LedgerView::new(&state).segment(prune.number)?;
    Ok(segment.is_some_and(|segment| segment.stage == Stage::Pruned))
}

fn unreadable(index: u64, error: StateError) -> StoreError {
    let source = ApplyError::State(error);
    StoreError::Apply { index, source }
}

/// Returns an entry's approximate size in memory and in the batch, in bytes.
pub(super) fn size_of(entry: &Entry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(proposal) => proposal.command().encoded_len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

/// Checks that indexes increase and that a command directly follows the last applied entry.
/// Skipping a command would silently lose money.
fn check_order(position: &Position, entry: &Entry) -> Result<(), StoreError> {
    let found = entry.log_id.index();
    let expected = position.applied.map_or(0, |applied| applied.index() + 1);
    let is_command = matches!(entry.payload, EntryPayload::Normal(_));
    if found < expected || (is_command && found != expected) {
        return Err(StoreError::NotContiguous { found, expected });
    }
    Ok(())
}

/// Applies an entry and returns its outcome if it is a command.
fn apply_one(
    overlay: &mut Overlay<'_>,
    position: &mut Position,
    entry: &Entry,
) -> Result<Option<Applied>, StoreError> {
    match &entry.payload {
        EntryPayload::Blank => Ok(None),
        EntryPayload::Membership(membership) => {
            position.membership = StoredMembership::new(Some(entry.log_id), membership.clone());
            Ok(None)
        }
        EntryPayload::Normal(proposal) => {
            let index = entry.log_id.index();
            let term = entry.log_id.committed_leader_id().term;
            let context = EntryContext { index, term };
            let coin = CoinId::new(proposal.command().coin);
            let batch = match &proposal.command().body {
                Some(Body::CreditShares(credit)) => credit.batch.map(|batch| (coin, batch)),
                _ => None,
            };
            let outcome = raftpool_ledger::apply(overlay, context, proposal.command())
                .map_err(|source| StoreError::Apply { index, source })?;
            Ok(Some(Applied { index, term, batch, outcome }))
        }
    }
}

fn batch_of(database: &Database, changes: &Changes, position: &Position) -> WriteBatch {
    let ledger = database.family(family::LEDGER);
    let meta = database.family(family::META);
    let mut batch = WriteBatch::default();
    for (key, change) in changes {
        match change {
            Some(value) => batch.put_cf(ledger, key, value),
            None => batch.delete_cf(ledger, key),
        }
    }
    if let Some(applied) = &position.applied {
        batch.put_cf(meta, APPLIED, record::encode_log_id(applied));
    }
    batch.put_cf(meta, MEMBERSHIP, record::encode_membership(&position.membership));
    batch
}
