use std::path::Path;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{change_settings, credit_shares, sample_settings, sample_share};
use raftpool_ledger::{Outcome, compose};

use super::*;
use crate::testing;

async fn start(directory: &Path) -> Arc<RaftNode> {
    let config = testing::config(directory, 1);
    RaftNode::start(config).await.unwrap()
}

fn command(body: Body) -> Command {
    compose("test", 1, body)
}

/// Returns a batch with one valid share and one without a miner.
fn batch() -> Command {
    let shares = ["miner", ""].map(|miner| sample_share(miner, 10, 1_000_000));
    command(credit_shares(1, shares.into()))
}

fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(10)
}

#[tokio::test(flavor = "multi_thread")]
async fn outcome_is_unknown_unless_applied_locally_at_that_position() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let settings = command(change_settings(sample_settings()));
    node.propose_command(settings).await.unwrap();
    let Committed { index, term, outcome } = node.propose_command(batch()).await.unwrap();
    assert!(matches!(
        outcome,
        Outcome::SharesCredited { credited: 1, rejected } if rejected.len() == 1 && rejected[0].0 == 1
    ));
    let position = LogPosition { index, term };
    node.wait_for_outcome(position, deadline()).await.unwrap();
    let of_another_leader = LogPosition { term: term + 1, ..position };
    let unknown = node.wait_for_outcome(of_another_leader, deadline()).await;
    assert!(matches!(unknown, Err(ChangeError::Unknown(_))));
    node.shutdown().await;

    let node = start(directory.path()).await;
    let unknown = node.wait_for_outcome(position, deadline()).await;
    assert!(matches!(unknown, Err(ChangeError::Unknown(_))));
    let again = node.propose_command(batch()).await.unwrap();
    assert_eq!(again.outcome, Outcome::AlreadyCredited);
    node.shutdown().await;
}
