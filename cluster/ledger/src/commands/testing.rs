//! An in-memory [`Cluster`] and sample commands, for testing code that depends only on that trait.
//!
//! Commands are applied synchronously by the real ledger, and tests can inject faults. Proposing
//! from inside a query deadlocks.

mod archive;
mod coins;
mod corrupt;
mod payouts;
mod sales;
mod samples;
mod users;
mod watch;

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{BatchId, Command, CreditShares};

use crate::commands::apply::apply;
use crate::commands::cluster::{
    BoxFuture, BoxStream, Cluster, ClusterEvent, Committed, Leadership, ProposeError, Query,
    ReadError,
};
use crate::storage::coin::CoinId;
use crate::storage::error::{ApplyError, EntryContext};
use crate::storage::outcome::Outcome;
use crate::storage::state::{MemoryState, Overlay};
use watch::Watchers;

pub use crate::commands::dispatch::COMMAND_NAMES;
pub use crate::storage::key::RECORD_KINDS;
pub use archive::MemoryArchive;
pub use coins::*;
pub use corrupt::{corrupt_digest, corrupt_miner};
pub use payouts::*;
pub use sales::*;
pub use samples::*;
pub use users::*;

/// Applies a command and commits its changes. After an error, the state is unchanged.
pub fn apply_entry(
    state: &mut MemoryState,
    entry: EntryContext,
    command: &Command,
) -> Result<Outcome, ApplyError> {
    let mut overlay = Overlay::new(state);
    let outcome = apply(&mut overlay, entry, command)?;
    let changes = overlay.into_changes();
    state.commit(changes);
    Ok(outcome)
}

/// A fault to inject into a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// [`ProposeError::NotAccepted`]; nothing is applied.
    NotAccepted,
    /// [`ProposeError::Unknown`], although the command was applied. Simulates a lost response.
    UnknownApplied,
    /// Like `UnknownApplied`, but the outcomes of earlier batches are also dropped, as after a
    /// snapshot.
    UnknownForgotten,
    /// [`ProposeError::Unknown`], and the command was lost.
    UnknownLost,
}

/// A single-node, in-memory [`Cluster`].
pub struct MemoryCluster {
    inner: Mutex<Inner>,
    watchers: Arc<Watchers>,
}

struct Inner {
    state: MemoryState,
    index: u64,
    leadership: Leadership,
    faults: VecDeque<Fault>,
    linearize_fault: Option<String>,
    read_fault: Option<String>,
    proposals: Vec<Command>,
    /// The outcome of each batch when it was first applied.
    credited: Vec<((CoinId, BatchId), Outcome)>,
    stopped: Option<String>,
}

impl Default for MemoryCluster {
    fn default() -> Self {
        Self::new()
    }
}

impl MemoryCluster {
    /// Creates an empty cluster in which node 1 is the leader in term 1.
    pub fn new() -> Self {
        Self::with_state(MemoryState::default())
    }

    /// Creates a cluster from an existing state, as after a restart.
    pub fn with_state(state: MemoryState) -> Self {
        let index = crate::storage::reader::LedgerView::new(&state).index().unwrap_or_default();
        let leadership = Leadership { node_id: 1, term: 1, leader_id: Some(1) };
        let inner = Inner {
            state,
            index,
            leadership,
            faults: VecDeque::new(),
            linearize_fault: None,
            read_fault: None,
            proposals: Vec::new(),
            credited: Vec::new(),
            stopped: None,
        };
        Self { inner: Mutex::new(inner), watchers: Arc::new(Watchers::new(index, leadership)) }
    }

    /// Makes the next `count` proposals fail.
    pub fn fail_next(&self, count: usize, fault: Fault) {
        self.lock().faults.extend(std::iter::repeat_n(fault, count));
    }

    /// Clears all injected faults.
    pub fn heal(&self) {
        let mut inner = self.lock();
        inner.faults.clear();
        inner.linearize_fault = None;
        inner.read_fault = None;
    }

    /// Makes [`Cluster::linearize`] fail until [`MemoryCluster::heal`].
    pub fn fail_linearize(&self, reason: impl Into<String>) {
        self.lock().linearize_fault = Some(reason.into());
    }

    /// Makes every read fail after running its query, until [`MemoryCluster::heal`].
    pub fn fail_reads(&self, reason: impl Into<String>) {
        self.lock().read_fault = Some(reason.into());
    }

    /// Sets the leader and the term of subsequent entries.
    pub fn set_leadership(&self, leadership: Leadership) {
        self.lock().leadership = leadership;
        self.watchers.leadership(leadership);
    }

    /// Returns all commands proposed so far, including failed ones.
    pub fn proposals(&self) -> Vec<Command> {
        self.lock().proposals.clone()
    }

    pub fn proposal_count(&self) -> usize {
        self.lock().proposals.len()
    }

    /// Returns a copy of the state.
    pub fn state(&self) -> MemoryState {
        self.lock().state.clone()
    }

    /// Synchronous version of [`Cluster::propose`].
    pub fn propose_now(&self, command: Command) -> Result<Committed, ProposeError> {
        let mut inner = self.lock();
        inner.proposals.push(command.clone());
        if let Some(reason) = &inner.stopped {
            return Err(ProposeError::Stopped(reason.clone()));
        }
        let fault = inner.faults.pop_front();
        match fault {
            Some(Fault::NotAccepted) => {
                return Err(ProposeError::NotAccepted("switched off by the test".into()));
            }
            Some(Fault::UnknownLost) => {
                return Err(ProposeError::Unknown("lost by the test".into()));
            }
            Some(Fault::UnknownApplied | Fault::UnknownForgotten) | None => {}
        }
        let committed = inner.commit(&command)?;
        if fault == Some(Fault::UnknownForgotten) {
            inner.credited.clear();
        }
        drop(inner);
        self.watchers.applied(committed.index);
        match fault {
            None => Ok(committed),
            Some(_) => Err(ProposeError::Unknown("answer lost by the test".into())),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        // Ignore poisoning, so that it does not hide the message of a test that panicked inside a
        // query.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inner {
    fn commit(&mut self, command: &Command) -> Result<Committed, ProposeError> {
        let entry = EntryContext { index: self.index + 1, term: self.leadership.term };
        let outcome = apply_entry(&mut self.state, entry, command).map_err(|error| {
            let reason = error.to_string();
            self.stopped = Some(reason.clone());
            ProposeError::Stopped(reason)
        })?;
        self.index = entry.index;
        Ok(Committed {
            index: entry.index,
            term: entry.term,
            outcome: self.first_outcome(command, outcome),
        })
    }

    /// Returns the original outcome for a batch that was already applied, as a real node does.
    fn first_outcome(&mut self, command: &Command, outcome: Outcome) -> Outcome {
        let Some(Body::CreditShares(CreditShares { batch: Some(batch), .. })) = &command.body
        else {
            return outcome;
        };
        let batch = (CoinId::new(command.coin), *batch);
        if outcome == Outcome::AlreadyCredited {
            let first = self.credited.iter().find(|(known, _)| *known == batch);
            return first.map_or(outcome, |(_, first)| first.clone());
        }
        if let Outcome::SharesCredited { .. } = outcome {
            self.credited.push((batch, outcome.clone()));
        }
        outcome
    }
}

impl Cluster for MemoryCluster {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        Box::pin(async move { self.propose_now(command) })
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        let inner = self.lock();
        query(&inner.state)?;
        match &inner.read_fault {
            None => Ok(inner.index),
            Some(reason) => Err(ReadError::NotCurrent(reason.clone())),
        }
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        Box::pin(async move {
            let inner = self.lock();
            match &inner.linearize_fault {
                None => Ok(inner.index),
                Some(reason) => Err(ReadError::NotCurrent(reason.clone())),
            }
        })
    }

    fn leadership(&self) -> Leadership {
        self.lock().leadership
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        Box::pin(self.watchers.subscribe())
    }
}
