//! Checks the price and the amount of the work that mining-only nodes claim (guarantee P16).
//!
//! Every node remembers what it has recently offered its own miners (`offers`). The leader accepts
//! work that it or another trusted node could have offered, so it needs no jobs or history of its own.
//! It then charges the work to the region's `allowance`, which follows from its `cap`.
//!
//! A rejected command is not in the log, and its node proposes it again, so a region that is briefly
//! ahead of the voters loses nothing. A mining-only node also keeps having a sample of its current job
//! checked, and releases its miners while the leader objects: at once if it is above its cap.

mod allowance;
mod cap;
mod offers;
mod screen;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use prost::Message;
use raftpool_alarms::Alarm;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, CreditShares};
use raftpool_ledger::view::LedgerView;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{CheckWorkResponse, NodeRequest, NodeResponse};
use raftpool_raft::RaftNode;
use raftpool_stratum::{Availability, ShareLimit, StratumConfig};
use tokio::time::{Instant, sleep};

use crate::coins::Chain;
use crate::system::now_ms;
use cap::PoolHashrate;
use offers::{Job, Offers};
use screen::{Screen, Standing};

/// How often a node records its job and terms.
const RECORD_INTERVAL: Duration = Duration::from_millis(250);
/// Timeout of the leader's request to a trusted node.
const PEER_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout of a mining-only node's request, during which the leader may make its own.
const LEADER_TIMEOUT: Duration = Duration::from_secs(2);

/// One coin's checks of regional work.
pub struct Regions {
    raft: Arc<RaftNode>,
    coin: CoinId,
    offers: Mutex<Offers>,
    hashrate: Mutex<PoolHashrate>,
    screen: Mutex<Screen>,
}

impl Regions {
    pub(super) fn new(raft: Arc<RaftNode>, coin: CoinId, block_time_ms: u64) -> Arc<Self> {
        let offers = Mutex::new(Offers::new(block_time_ms));
        Arc::new(Self { raft, coin, offers, hashrate: Mutex::default(), screen: Mutex::default() })
    }

    /// Records what this node's mining server offers. Never returns.
    pub(super) async fn record_offers(self: Arc<Self>, chain: Arc<dyn Chain>, own: StratumConfig) {
        let limit = ShareLimit {
            window_shares_min: own.limits.window_shares_min,
            minimum_difficulty: own.section.minimum_difficulty,
        };
        loop {
            // An unreadable ledger stops the node elsewhere.
            let offer = read(&*self.raft, |state| {
                LedgerView::new(state).in_coin(self.coin, |view| view.offer())
            });
            let job = chain.template().zip(offer.ok().flatten());
            let job = job.and_then(|(template, offer)| Job::new(&template, offer, limit));
            let job = job.filter(|_| chain.conditions().iter().all(|it| it.is_satisfied()));
            self.offers.lock().record(job, own.section.grace_heights, Instant::now());
            sleep(RECORD_INTERVAL).await;
        }
    }

    /// Decides, on the leader, whether a command of the mining-only node `node_id` enters the log.
    pub(super) async fn admit(&self, node_id: u64, command: &Command) -> Result<(), String> {
        let price = self.check_price(command).await;
        let standing = self.standing(command)?;
        self.screen.lock().admit(node_id, command, price, standing, Instant::now())
    }

    /// Checks a sample of a mining-only node, or work that the leader has not offered itself.
    pub(super) async fn respond(&self, from_node: u64, command: &Command) -> CheckWorkResponse {
        if !self.raft.is_mining_only(from_node) {
            return response_of(self.offers.lock().check(command, Instant::now()));
        }
        let price = self.check_price(command).await;
        let is_price_valid = price.is_ok();
        match self.standing(command) {
            Ok(Standing { cap, .. }) => {
                let result = self.screen.lock().check_sample(from_node, price, cap, Instant::now());
                let is_above_cap = is_price_valid && result.is_err();
                CheckWorkResponse { is_above_cap, ..response_of(result) }
            }
            Err(problem) => response_of(Err(problem)),
        }
    }

    /// Fails if this node is mining-only, and the leader objects to its current job or its hashrate.
    /// A missing response is no objection: the leader still checks every batch.
    pub(super) async fn check_own_work(&self, availability: &Availability) -> Result<(), String> {
        let response = self.request_sample_check().await.unwrap_or_default();
        let problem = response.problem.map(|it| format!("the leader rejects its work: {it}"));
        availability.set_objection(problem.clone().filter(|_| response.is_above_cap));
        problem.map_or(Ok(()), Err)
    }

    pub(super) fn alarms(&self) -> Vec<Alarm> {
        self.screen.lock().alarms(Instant::now())
    }

    /// Passes if any trusted node could have offered the command's work.
    async fn check_price(&self, command: &Command) -> Result<(), String> {
        let mut result = self.offers.lock().check(command, Instant::now());
        if result.is_ok() {
            return result;
        }
        let has_current_job = self.offers.lock().has_current_job();
        let mut requests = FuturesUnordered::new();
        for node_id in self.raft.trusted_members() {
            requests.push(self.request_check(node_id, command, PEER_TIMEOUT));
        }
        while let Some(response) = requests.next().await {
            match response.map(|it| it.problem) {
                Some(None) => return Ok(()),
                Some(Some(problem)) if !has_current_job => result = Err(problem),
                _ => {}
            }
        }
        result
    }

    /// Returns the leader's response to a sample of this node's job, if the node is mining-only.
    async fn request_sample_check(&self) -> Option<CheckWorkResponse> {
        let leadership = self.raft.leadership();
        if !self.raft.is_mining_only(leadership.node_id) {
            return None;
        }
        let share = self.offers.lock().largest_share()?;
        let batch = CreditShares { shares: vec![share], ..CreditShares::default() };
        let body = Some(Body::CreditShares(batch));
        let command = Command { coin: self.coin.field(), body, ..Command::default() };
        self.request_check(leadership.leader_id?, &command, LEADER_TIMEOUT).await
    }

    /// Returns a trusted node's response, or `None` if it gives none.
    async fn request_check(
        &self,
        node_id: u64,
        command: &Command,
        timeout: Duration,
    ) -> Option<CheckWorkResponse> {
        let request = NodeRequest { request: Some(Request::CheckWork(command.encode_to_vec())) };
        let response = self.raft.call_peer(node_id, request.encode_to_vec().into(), timeout).await;
        match NodeResponse::decode(response.ok()?).ok()?.response? {
            Response::CheckWork(checked) => Some(checked),
            _ => None,
        }
    }

    fn standing(&self, command: &Command) -> Result<Standing, String> {
        let largest_share = self.offers.lock().largest_share();
        let standing = read(&*self.raft, |state| {
            LedgerView::new(state).in_coin(self.coin, |view| {
                let cap = self.hashrate.lock().cap(view, largest_share.as_ref(), now_ms())?;
                Standing::read(view, command, cap)
            })
        });
        standing.map_err(|error| error.to_string())
    }
}

fn response_of(result: Result<(), String>) -> CheckWorkResponse {
    CheckWorkResponse { problem: result.err(), is_above_cap: false }
}
