//! Builds a node's own commands, and proposes a command until its outcome is known.

use std::time::Duration;

use raftpool_ledger::cluster::ProposeError;
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::{Cluster, Outcome, compose};
use tokio::time::{Instant, sleep, timeout_at};

/// Builds a command whose author is this node.
pub fn node_command(cluster: &dyn Cluster, now_ms: u64, body: Body) -> Command {
    compose(format!("node {}", cluster.leadership().node_id), now_ms, body)
}

/// Proposes `command`, and again after each of `pauses`, until it has an outcome.
///
/// Every attempt carries the same IDs, so an attempt that was stored although its response was lost
/// is not credited twice (guarantee P2). A command without IDs must be safe to apply twice.
///
/// # Errors
///
/// Fails when the pauses run out, the deadline passes or the node stops. The error is
/// [`ProposeError::NotAccepted`] only if no attempt can have been stored.
pub async fn propose_until_known(
    cluster: &dyn Cluster,
    command: &Command,
    mut pauses: impl Iterator<Item = Duration>,
    deadline: Option<Instant>,
) -> Result<Outcome, ProposeError> {
    const LATE: &str = "the deadline has passed";
    let mut failure = ProposeError::NotAccepted(LATE.into());
    while deadline.is_none_or(|deadline| Instant::now() < deadline) {
        let error = match within(deadline, cluster.propose(command.clone())).await {
            Some(Ok(committed)) => return Ok(committed.outcome),
            Some(Err(error @ ProposeError::Stopped(_))) => return Err(error),
            Some(Err(error)) => error,
            None => return Err(ProposeError::Unknown(LATE.into())),
        };
        tracing::debug!(%error, "a proposal has no outcome yet");
        failure = match (failure, error) {
            (earlier @ ProposeError::Unknown(_), ProposeError::NotAccepted(_)) => earlier,
            (_, latest) => latest,
        };
        let Some(pause) = pauses.next() else { break };
        within(deadline, sleep(pause)).await;
    }
    Err(failure)
}

async fn within<F: Future>(deadline: Option<Instant>, future: F) -> Option<F::Output> {
    match deadline {
        Some(deadline) => timeout_at(deadline, future).await.ok(),
        None => Some(future.await),
    }
}

#[cfg(test)]
mod tests {
    use std::iter::{repeat, repeat_n};

    use raftpool_ledger::testing::{Fault, MemoryCluster, change_settings, sample_settings};

    use super::*;

    const PAUSE: Duration = Duration::from_secs(1);

    fn failing(faults: &[Fault]) -> (MemoryCluster, Command) {
        let cluster = MemoryCluster::new();
        for fault in faults {
            cluster.fail_next(1, *fault);
        }
        let command = node_command(&cluster, 1, change_settings(sample_settings()));
        (cluster, command)
    }

    #[tokio::test(start_paused = true)]
    async fn same_command_is_proposed_until_it_has_an_outcome() {
        let (cluster, command) = failing(&[Fault::NotAccepted, Fault::UnknownLost]);
        let outcome = propose_until_known(&cluster, &command, repeat_n(PAUSE, 2), None).await;
        assert_eq!(outcome, Ok(Outcome::Done));
        assert_eq!(cluster.proposals(), vec![command; 3]);
    }

    #[tokio::test(start_paused = true)]
    async fn command_that_may_be_stored_is_never_reported_as_not_accepted() {
        let (cluster, command) = failing(&[Fault::UnknownApplied, Fault::NotAccepted]);
        let outcome = propose_until_known(&cluster, &command, repeat_n(PAUSE, 1), None).await;
        assert!(matches!(outcome, Err(ProposeError::Unknown(_))), "{outcome:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_proposed_after_the_deadline() {
        let (cluster, command) = failing(&[Fault::NotAccepted; 2]);
        let deadline = Some(Instant::now() + PAUSE * 3 / 2);
        let outcome = propose_until_known(&cluster, &command, repeat(PAUSE), deadline).await;
        assert!(matches!(outcome, Err(ProposeError::NotAccepted(_))), "{outcome:?}");
        assert_eq!(cluster.proposal_count(), 2);
    }
}
