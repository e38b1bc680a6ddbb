//! Checks the price and the amount of the work that mining-only nodes claim (guarantee P16).
//!
//! Every node remembers what it has recently offered its own miners (`offers`). The leader accepts
//! work that it or another trusted node could have offered, so it needs no jobs or history of its own.
//! It then charges the work to the region's `allowance`, which follows from its `cap`.
//!
//! A rejected command is not in the log, and its node proposes it again, so a region that is briefly
//! ahead of the voters loses nothing. A mining-only node also keeps having a sample of its current job
//! checked, and releases its miners while the leader objects.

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
use raftpool_stratum::{ShareLimit, StratumConfig};
use tokio::time::{Instant, sleep};

use crate::coins::Chain;
use crate::system::now_ms;
use cap::Hashrates;
use offers::{Job, Offers, shares_of};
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
    hashrates: Mutex<Hashrates>,
    screen: Mutex<Screen>,
}

impl Regions {
    pub(super) fn new(raft: Arc<RaftNode>, coin: CoinId, block_time_ms: u64) -> Arc<Self> {
        let offers = Mutex::new(Offers::new(block_time_ms));
        let hashrates = Mutex::new(Hashrates::new(block_time_ms));
        Arc::new(Self { raft, coin, offers, hashrates, screen: Mutex::default() })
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
        let standing = self.standing(command, price.is_ok())?;
        self.screen.lock().admit(node_id, command, price, standing, Instant::now())
    }

    /// Checks a sample of a mining-only node, or work that the leader has not offered itself.
    pub(super) async fn respond(&self, from_node: u64, command: &Command) -> CheckWorkResponse {
        let result = if self.raft.is_mining_only(from_node) {
            let price = self.check_price(command).await;
            self.standing(command, price.is_ok()).and_then(|Standing { cap, .. }| {
                self.screen.lock().check_sample(from_node, price, cap, Instant::now())
            })
        } else {
            self.offers.lock().check(command, Instant::now())
        };
        CheckWorkResponse { problem: result.err() }
    }

    /// Fails if this node is mining-only, and the leader objects to its current job or its hashrate.
    /// A missing response is no objection: the leader still checks every batch.
    pub(super) async fn check_own_work(&self) -> Result<(), String> {
        let leadership = self.raft.leadership();
        if !self.raft.is_mining_only(leadership.node_id) {
            return Ok(());
        }
        let sample = self.offers.lock().largest_share();
        let (Some(share), Some(leader)) = (sample, leadership.leader_id) else {
            return Ok(());
        };
        let batch = CreditShares { shares: vec![share], ..CreditShares::default() };
        let body = Some(Body::CreditShares(batch));
        let command = Command { coin: self.coin.field(), body, ..Command::default() };
        let result = self.request_check(leader, &command, LEADER_TIMEOUT).await.unwrap_or(Ok(()));
        result.map_err(|problem| format!("the leader rejects its work: {problem}"))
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
            match response {
                Some(Ok(())) => return Ok(()),
                Some(problem) if !has_current_job => result = problem,
                _ => {}
            }
        }
        result
    }

    /// Returns a trusted node's result, or `None` if it gives none.
    async fn request_check(
        &self,
        node_id: u64,
        command: &Command,
        timeout: Duration,
    ) -> Option<Result<(), String>> {
        let request = NodeRequest { request: Some(Request::CheckWork(command.encode_to_vec())) };
        let response = self.raft.call_peer(node_id, request.encode_to_vec().into(), timeout).await;
        match NodeResponse::decode(response.ok()?).ok()?.response? {
            Response::CheckWork(checked) => Some(checked.problem.map_or(Ok(()), Err)),
            _ => None,
        }
    }

    fn standing(&self, command: &Command, is_price_confirmed: bool) -> Result<Standing, String> {
        let confirmed = shares_of(command).first().filter(|_| is_price_confirmed);
        let difficulty = self.offers.lock().network_difficulty(confirmed);
        let standing = read(&*self.raft, |state| {
            LedgerView::new(state).in_coin(self.coin, |view| {
                let cap = self.hashrates.lock().cap(view, difficulty, now_ms())?;
                Standing::read(view, command, cap)
            })
        });
        standing.map_err(|error| error.to_string())
    }
}
