//! The proposing node reads the outcome from its own state, regardless of the leader (guarantees P1
//! and P2).

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::common::cluster::*;
use crate::common::*;
use raftpool_ledger::testing::{credit_shares, revoke_token, sample_share};
use raftpool_ledger::{Cluster, Outcome, Rejection};
use raftpool_store::Fault;
use raftpool_testkit::eventually_async;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_reports_rejected_shares_and_commands() {
    let nodes = Nodes::form(&[1, 2, 3]).await;
    for (sequence, node) in (1..).zip(nodes.all()) {
        let shares = ["one", "", "two"].map(|miner| sample_share(miner, 10, 1_000_000));
        let batch = command(credit_shares(sequence, shares.into()));
        let outcome = node.propose(batch.clone()).await.unwrap().outcome;
        let again = node.propose(batch).await.unwrap().outcome;
        assert_eq!(again, outcome, "what came of it the first time");
        let Outcome::SharesCredited { credited, rejected } = outcome else {
            panic!("{outcome:?}");
        };
        assert_eq!((credited, rejected.len()), (2, 1));
        let (position, reason) = &rejected[0];
        assert_eq!(*position, 1);
        assert_eq!(reason.to_string(), "miner: must not be empty");

        let revoke = command(revoke_token("one", "unknown"));
        let rejected = node.propose(revoke).await.unwrap().outcome;
        let is_known = matches!(rejected, Outcome::Rejected(Rejection::UnknownToken(_)));
        assert!(is_known, "{rejected:?}");
    }
    nodes.assert_converged().await;
}

/// Whether node 2's state writes are paused.
static IS_PAUSED: AtomicBool = AtomicBool::new(false);

struct PauseStateWrites;

impl Fault for PauseStateWrites {
    fn before_state_write(&self) -> io::Result<()> {
        while IS_PAUSED.load(Ordering::SeqCst) {
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn committed_proposal_completes_when_applied_under_the_next_leader() {
    let nodes = Nodes::form_with(&[1, 2, 3], |config| {
        if config.identity.node_id == 2 {
            config.fault = Some(Arc::new(PauseStateWrites));
        }
    })
    .await;
    let first = nodes.get(1);
    let proposer = nodes.get(2);
    first.transfer(1).await.unwrap();
    assert_eq!(nodes.leader().await, 1);
    let term = first.leadership().term;
    IS_PAUSED.store(true, Ordering::SeqCst);
    let proposed = tokio::spawn({
        let proposer = proposer.clone();
        async move { proposer.propose(batch(7)).await }
    });
    eventually_async("the leader has committed it and responded", async || {
        credited(&first, 7) == 1 && first.status().in_flight == 0
    })
    .await;
    // This request uses the same connection, so its response arrives after the proposal's.
    proposer.members().await;
    first.transfer(3).await.unwrap();
    assert_eq!(nodes.leader().await, 3);
    assert!(!proposed.is_finished());
    assert_eq!(credited(&proposer, 7), 0);
    IS_PAUSED.store(false, Ordering::SeqCst);
    let committed = proposed.await.unwrap().unwrap();
    assert_eq!(committed.term, term);
    assert_one_credited(&committed);
    assert_eq!(credited(&proposer, 7), 1);
    nodes.assert_converged().await;
}
