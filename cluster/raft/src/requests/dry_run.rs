//! Dry runs of commands. The leader applies a command to a scratch copy of its ledger before
//! logging it, because a logged command that cannot be applied would stop every node on every
//! start.

use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command_name;
use raftpool_ledger::view::LedgerView;
use raftpool_store::Proposal;
use tokio::time::Instant;

use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, rejected};

/// How long a failed dry run stays in the status. The leader's periodic tasks retry their commands
/// much sooner.
const REPORT_DURATION: Duration = Duration::from_secs(600);

/// The most recent dry run failure.
#[derive(Default)]
pub(crate) struct FailedDryRun(Mutex<Option<(Instant, String)>>);

impl FailedDryRun {
    pub(crate) fn recent(&self) -> Option<String> {
        let newest = self.0.lock().clone();
        newest.and_then(|(at, text)| (at.elapsed() < REPORT_DURATION).then_some(text))
    }
}

impl RaftNode {
    /// Rejects the proposal if applying it fails. Share batches are skipped, because they are most
    /// of the load and a dry run would double it, unless their `origin` is a mining-only node.
    pub(crate) async fn dry_run(
        &self,
        proposal: &Proposal,
        origin: u64,
    ) -> Result<(), ChangeError> {
        let leadership = *self.leadership.borrow();
        let name = match &proposal.command().body {
            None => return Ok(()),
            Some(Body::CreditShares(_)) if !self.registry.is_mining_only(origin) => return Ok(()),
            Some(_) if !leadership.is_leader() => return Ok(()),
            Some(body) => command_name(body),
        };
        let reader = self.reader.clone();
        let proposal = proposal.clone();
        let trial = move || {
            let mut failure = None;
            // Ignore read errors: if the state cannot be opened, the write fails too.
            let _ = reader.read(&mut |state| {
                let result = LedgerView::new(state).dry_run(proposal.command(), leadership.term);
                failure = result.err().map(|error| crate::error::chain(&error));
                Ok(())
            });
            failure
        };
        // A new blocking thread inherits its creator's priority, and later applies entries. The
        // caller may serve visitors, so a thread of consensus creates it.
        let trial = self.runtime.spawn(async { tokio::task::spawn_blocking(trial).await });
        let failure = match trial.await.flatten() {
            Ok(Some(failure)) => failure,
            Err(error) if error.is_panic() => "applying it causes a panic".to_owned(),
            Ok(None) => return Ok(()),
            Err(_) => return rejected("the node is stopping"),
        };
        let text = format!("{name} was not proposed, because it would stop every node: {failure}");
        tracing::error!(command = name, failure, "command failed its dry run");
        *self.failed_dry_run.0.lock() = Some((Instant::now(), text.clone()));
        rejected(text)
    }
}
