//! The rigs, and what the pool has told them about each share.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use raftpool_tests::load::{Tallies, Tally};

use super::alerts::Cause;
use super::journal::{Phase, lock};
use super::losses::record_work;
use super::stage::Stage;

/// A worker with an address of its own.
#[derive(Debug, Clone)]
pub struct Rig {
    pub coin: &'static str,
    pub number: u8,
    pub address: String,
    pub scheme: &'static str,
    /// Whether it also sends invalid shares.
    pub is_faulty: bool,
}

pub const WORKER: &str = "rig";
/// Within this time, a block is stable, and the operator has distributed it if it is stray.
const STRAY_BLOCK_TIME: Duration = Duration::from_secs(600);

pub enum Response {
    Accepted,
    Rejected(String),
    /// The connection ended or timed out first.
    Missing,
}

/// What a valid share is to the chain.
pub enum Solution {
    Share,
    Block(String),
    /// The miner cannot tell.
    Unknown,
}

/// A block for whose share a rig has a receipt.
#[derive(Clone)]
pub struct FoundBlock {
    pub finder: Rig,
    pub phase: Phase,
}

#[derive(Default)]
pub struct Receipts {
    pub tallies: Tallies,
    /// By hash.
    blocks: Mutex<BTreeMap<String, FoundBlock>>,
    /// Accepted shares and those without a definite response, by address.
    shares: Mutex<BTreeMap<String, Tally>>,
}

impl Receipts {
    pub fn blocks(&self, coin: &str) -> BTreeMap<String, FoundBlock> {
        let mut blocks = lock(&self.blocks).clone();
        blocks.retain(|_, block| block.finder.coin == coin);
        blocks
    }

    pub fn of(&self, rig: &Rig) -> Tally {
        lock(&self.shares).get(&rig.address).copied().unwrap_or_default()
    }

    fn add(&self, rig: &Rig, tally: Tally) {
        self.tallies.add(&rig.address, WORKER, tally);
        let mut shares = lock(&self.shares);
        let total = shares.entry(rig.address.clone()).or_default();
        total.accepted += tally.accepted;
        total.unknown += tally.unknown;
    }
}

/// Records the response to a valid share that `rig` has sent to a node.
pub fn record(stage: &Stage, rig: &Rig, node_id: u64, solution: Solution, response: &Response) {
    let mut tally = Tally::default();
    match response {
        Response::Accepted => tally.accepted = 1,
        Response::Rejected(message) => tally.count_error(message),
        Response::Missing => tally.unknown = 1,
    }
    stage.receipts.add(rig, tally);
    if !rig.is_faulty {
        record_work(stage, rig.coin, node_id, matches!(response, Response::Accepted));
    }
    let phase = stage.journal.phase();
    match (response, solution) {
        (Response::Accepted, Solution::Block(hash)) => {
            lock(&stage.receipts.blocks).insert(hash, FoundBlock { finder: rig.clone(), phase });
        }
        (Response::Accepted, _) => {}
        (_, Solution::Share) => count_loss(stage, rig, node_id, response),
        (_, Solution::Block(_) | Solution::Unknown) => {
            let cause = stage.alerts.begin(Cause::unrecorded_block(rig.coin));
            stage.alerts.end_in(cause, STRAY_BLOCK_TIME);
            count_loss(stage, rig, node_id, response);
        }
    }
}

fn count_loss(stage: &Stage, rig: &Rig, node_id: u64, response: &Response) {
    let reason = if let Response::Rejected(message) = response { message } else { "no response" };
    let loss = format!("node {node_id} did not accept a valid {} share: {reason}", rig.coin);
    // A node that closes a connection cannot know of a share that is on its way.
    let has_crossed = matches!(response, Response::Missing) && stage.alerts.is_draining(node_id);
    if has_crossed {
        stage.journal.note(loss);
        stage.journal.count("Shares that crossed a draining node's disconnect", 1);
    } else if rig.is_faulty {
        stage.journal.count("Valid shares of the faulty rig that were not accepted", 1);
    } else if stage.journal.phase() == Phase::Calm {
        stage.journal.violation(format!("honest work was lost: {loss}"));
    } else {
        stage.journal.note(loss);
        stage.journal.count("Honest shares not accepted outside the calm half", 1);
    }
}
