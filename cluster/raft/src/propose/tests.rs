use std::path::Path;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{change_settings, credit_shares, sample_settings, sample_share};
use raftpool_ledger::{Outcome, compose};

use super::*;
use crate::network::peer::outcome::Kind;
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
async fn what_this_node_has_not_applied_at_that_very_place_is_unknown() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let settings = command(change_settings(sample_settings()));
    node.propose_command(settings).await.unwrap();
    let Committed { index, term, outcome } = node.propose_command(batch()).await.unwrap();
    assert!(matches!(
        outcome,
        Outcome::SharesCredited { credited: 1, refused } if refused.len() == 1 && refused[0].0 == 1
    ));
    let place = Place { index, term };
    node.applied_here(place, deadline()).await.unwrap();
    let of_another_leader = Place { term: term + 1, ..place };
    let unknown = node.applied_here(of_another_leader, deadline()).await;
    assert!(matches!(unknown, Err(ChangeError::Unknown(_))));
    node.shutdown().await;

    let node = start(directory.path()).await;
    let unknown = node.applied_here(place, deadline()).await;
    assert!(matches!(unknown, Err(ChangeError::Unknown(_))));
    let again = node.propose_command(batch()).await.unwrap();
    assert_eq!(again.outcome, Outcome::AlreadyCredited);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_who_does_not_say_where_a_command_comes_from_is_told_what_came_of_it() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let request = |command: &Command, origin| peer::ProposeRequest {
        command: command.encode_to_vec().into(),
        hops: 1,
        timeout_ms: 10_000,
        origin,
    };
    let settings = command(change_settings(sample_settings()));
    let old = node.propose_for_peer(request(&settings, 0), 2).await;
    let told = old.unwrap().outcome.unwrap();
    assert_eq!(told.kind(), Kind::SettingsChanged);
    let old = node.propose_for_peer(request(&batch(), 0), 2).await;
    let told = old.unwrap().outcome.unwrap();
    assert_eq!((told.kind(), told.credited), (Kind::SharesCredited, 1));
    assert_eq!(told.refused[0].position, 1);
    let new = node.propose_for_peer(request(&batch(), 2), 2).await;
    assert_eq!(new.unwrap().outcome, None);
    node.shutdown().await;
}
