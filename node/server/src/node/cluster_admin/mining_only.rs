//! The application requests that a mining-only node may send, and the command that restricts a learner
//! to them (guarantee P16).

use raftpool_api::MemberChangeStatus;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::RecordTrustChange;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::record_trust_change::Kind;
use raftpool_proto::node::daemon_request::Call;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::{CoinMessage, DaemonRequest};
use raftpool_raft::ChangeError;
use tokio::sync::SemaphorePermit;
use tokio::time::{Instant, sleep};

use super::{CATCH_UP_POLL_INTERVAL, CATCH_UP_TIMEOUT, ClusterAdmin, decode};

/// Maximum number of concurrent requests of all mining-only nodes. It is below each coin's limit for
/// lending its daemons, so that the leader can still borrow them.
pub(super) const REQUESTS_MAX: usize = 16;

impl ClusterAdmin {
    /// Admits a member's request. That of a mining-only node holds a permit while it runs.
    pub(super) fn admit_request(
        &self,
        from_node: u64,
        request: &Request,
    ) -> Result<Option<SemaphorePermit<'_>>, String> {
        if !self.raft.is_mining_only(from_node) {
            return Ok(None);
        }
        if !self.is_for_mining(request) {
            return Err(format!("node {from_node} is mining-only and cannot send this request"));
        }
        let permit = self.mining_requests.try_acquire();
        permit
            .map(Some)
            .map_err(|_| "too many requests of mining-only nodes are in progress".into())
    }

    /// The table of what a mining-only node may request. It is denied anything else.
    fn is_for_mining(&self, request: &Request) -> bool {
        match request {
            // For its public pages, its clock, its copy of the history and the check of its jobs.
            Request::Report(_)
            | Request::Clock(_)
            | Request::Archive(_)
            | Request::CheckWork(_) => true,
            Request::Coin(CoinMessage { coin, message }) => {
                decode(message).is_ok_and(|inner| self.is_for_jobs(CoinId::new(*coin), &inner))
            }
            request => self.is_for_jobs(CoinId::DEFAULT, request),
        }
    }

    /// Returns whether a request only gets jobs from a coin's daemons, or submits a block to them.
    fn is_for_jobs(&self, coin: CoinId, request: &Request) -> bool {
        match request {
            Request::Daemon(DaemonRequest { call: Some(call) }) => matches!(
                call,
                Call::Info(_) | Call::SyncStatus(_) | Call::Template(_) | Call::SubmitBlock(_)
            ),
            Request::Opaque(call) => self.coins.iter().filter(|it| it.id == coin).any(|coin| {
                coin.serving.inspect(|serving| serving.chain.is_mining_request(call)) == Some(true)
            }),
            _ => false,
        }
    }

    pub(super) async fn restrict(
        &self,
        node_id: u64,
        reason: String,
        author: String,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        let members_index = self.raft.members_index();
        self.raft.restrict(node_id).await?;
        if self.is_repeated(members_index, Kind::NodeRestricted, node_id).await {
            let text = format!("node {node_id} is mining-only");
            return Ok(MemberChangeStatus::Unchanged(self.with_rotation(text).await));
        }
        let kind = Kind::NodeRestricted.into();
        let record = RecordTrustChange { kind, node_id, reason, ..RecordTrustChange::default() };
        self.commit(author, Body::RecordTrustChange(record), ChangeError::NotLeader).await?;
        let mut text = format!(
            "node {node_id} is now mining-only, but its host keeps every secret that it had"
        );
        for behind in self.members_behind().await {
            text += &format!("\nnode {behind} may trust node {node_id} until it has caught up");
        }
        Ok(MemberChangeStatus::Done(self.with_rotation(text).await))
    }

    /// Waits briefly for the members to store what this node has applied. Returns those that have not.
    async fn members_behind(&self) -> Vec<u64> {
        let (applied, deadline) =
            (self.raft.status().applied_index, Instant::now() + CATCH_UP_TIMEOUT);
        loop {
            let mut members = self.raft.members().await;
            members.retain(|member| !member.is_mining_only && member.matched_index < applied);
            if members.is_empty() || Instant::now() >= deadline {
                return members.iter().map(|member| member.node_id).collect();
            }
            sleep(CATCH_UP_POLL_INTERVAL).await;
        }
    }
}
