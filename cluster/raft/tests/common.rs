//! Helpers for the node tests.

pub mod cluster;
pub mod log;
pub mod network;
pub mod relay;

use std::path::Path;
use std::sync::{Arc, Mutex};

use raftpool_ledger::cluster::{Committed, ProposeError, read};
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{change_settings, credit_shares, sample_settings, sample_share};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_raft::{ChangeError, Identity, RaftNode, RaftNodeConfig};
use raftpool_testkit::assert_contains;

pub const IDENTITY: Identity = Identity { cluster_id: [0xc1; 16], node_id: 1 };

/// Reasons passed to `on_fatal`.
pub type FatalReasons = Arc<Mutex<Vec<String>>>;

pub fn config(directory: &Path) -> (RaftNodeConfig, FatalReasons) {
    let fatal: FatalReasons = Arc::default();
    let reasons = fatal.clone();
    let on_fatal = move |reason: &str| reasons.lock().unwrap().push(reason.to_owned());
    (RaftNodeConfig::new(directory, IDENTITY, Arc::new(on_fatal)), fatal)
}

pub async fn start(directory: &Path) -> Arc<RaftNode> {
    RaftNode::start(config(directory).0).await.unwrap()
}

pub fn command(body: Body) -> Command {
    compose("test", 1, body)
}

/// Returns the deterministic batch for a sequence number: one share from a miner unique to that
/// batch.
pub fn batch(sequence: u64) -> Command {
    let share = sample_share(&miner_of(sequence), 10, 1_000_000);
    command(credit_shares(sequence, vec![share]))
}

pub fn miner_of(sequence: u64) -> String {
    format!("miner-{sequence}")
}

pub async fn init_ledger(node: &RaftNode) {
    let committed = node.propose(command(change_settings(sample_settings()))).await.unwrap();
    assert_eq!(committed.outcome, Outcome::Done);
}

pub async fn credit(node: &RaftNode, sequence: u64) -> Result<Committed, ProposeError> {
    node.propose(batch(sequence)).await
}

/// Credits batches 1 to `last` sequentially.
pub async fn credit_up_to(node: &RaftNode, last: u64) {
    for sequence in 1..=last {
        credit(node, sequence).await.unwrap();
    }
}

#[track_caller]
pub fn assert_one_credited(Committed { outcome, .. }: &Committed) {
    let is_one = matches!(outcome, Outcome::SharesCredited { credited: 1, .. });
    assert!(is_one, "{outcome:?}");
}

#[track_caller]
pub fn assert_rejected(result: Result<(), ChangeError>, expected: &str) {
    match result {
        Err(ChangeError::Rejected(reason)) => assert_contains(reason, expected),
        other => panic!("{other:?} instead of a refusal with `{expected}`"),
    }
}

/// Returns the ledger's digest and share count.
pub fn summary(node: &RaftNode) -> ([u8; 32], u64) {
    read(node, |state| {
        let view = LedgerView::new(state);
        Ok((view.digest()?, view.totals()?.shares))
    })
    .unwrap()
}

/// Returns how many times the batch with this sequence number was credited.
pub fn credited(node: &RaftNode, sequence: u64) -> u64 {
    let miner = read(node, |state| LedgerView::new(state).miner(&miner_of(sequence))).unwrap();
    miner.map_or(0, |miner| miner.shares)
}
