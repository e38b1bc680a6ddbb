//! Proposes a command until its outcome is known or a deadline passes.
//!
//! The command is built once, so every attempt carries the same IDs. An attempt that was stored
//! although its response was lost is therefore not credited twice (guarantee P2, tested by
//! `batch_with_lost_response_is_credited_once`).

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_leader::propose_until_known;
use raftpool_ledger::cluster::{Clock, Cluster, ProposeError};
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::{Outcome, compose};
use tokio::time::Instant;

const BACKOFF_FIRST: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_millis(500);

/// The reason why a proposal has no outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Undecided {
    /// The command was not stored and never will be.
    NotStored,
    /// The command may have been stored, or may be stored later.
    Unknown,
    /// This node has stopped permanently, and it is unknown whether the command was stored.
    Stopped,
}

/// Proposes commands to the replicated log, with retries.
#[derive(Clone)]
pub(crate) struct Proposer {
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) node_id: u64,
}

impl Proposer {
    pub(crate) fn command(&self, body: Body) -> Command {
        compose(format!("node {}", self.node_id), self.clock.now_ms(), body)
    }

    /// Retries until there is an outcome or `deadline` has passed. Without a deadline, it fails
    /// only if the node has stopped.
    pub(crate) async fn propose(
        &self,
        command: &Command,
        deadline: Option<Instant>,
    ) -> Result<Outcome, Undecided> {
        let pauses = Backoff::new(BACKOFF_FIRST, BACKOFF_MAX).delays();
        let outcome = propose_until_known(&*self.cluster, command, pauses, deadline).await;
        outcome.map_err(|error| match error {
            ProposeError::NotAccepted(_) => Undecided::NotStored,
            ProposeError::Unknown(_) => Undecided::Unknown,
            ProposeError::Stopped(reason) => {
                tracing::error!(reason, "the node's storage or consensus has stopped");
                Undecided::Stopped
            }
        })
    }
}
