//! Having the leader do something, here or elsewhere: who that is, what its answers mean, and when it is
//! asked again.
//!
//! What certainly has not happened, because nobody led it, is asked for again until the time is up.
//! What may have happened is not: only whoever wants it can say that it is the same thing.

use std::time::Duration;

use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, RaftError};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::Cluster;
use raftpool_store::TypeConfig;
use tokio::time::Instant;

use crate::network::AskError;
use crate::node::RaftNode;

/// How often something is passed on at most: to the leader, and from a former leader to the next.
pub(crate) const HOPS_MAX: u32 = 2;
/// Between two tries, unless leadership changes sooner.
const RETRY_PAUSE: Duration = Duration::from_millis(30);

/// What the leader was asked for did not happen, or may not have.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// Nobody led it; it may be tried again.
    #[error("no leader accepted the change: {0}")]
    NotLed(String),
    /// It was refused, and why.
    #[error("rejected: {0}")]
    Refused(String),
    /// It may still happen: look what is there, then ask again.
    #[error("outcome unknown: {0}")]
    Unknown(String),
}

impl ChangeError {
    /// The reason alone.
    pub(crate) fn into_reason(self) -> String {
        match self {
            Self::NotLed(reason) | Self::Refused(reason) | Self::Unknown(reason) => reason,
        }
    }

    /// What openraft's answer to a write means.
    pub(crate) fn of_write(error: RaftError<TypeConfig, ClientWriteError<TypeConfig>>) -> Self {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                Self::NotLed(reason_of(&forward))
            }
            RaftError::APIError(ClientWriteError::LogEntryDiscarded(forward)) => {
                let reason = reason_of(&forward);
                Self::Unknown(format!("the leader changed after the entry was written: {reason}"))
            }
            RaftError::APIError(ClientWriteError::PreconditionFailed(_)) => {
                Self::NotLed("the membership was changed concurrently".to_owned())
            }
            RaftError::APIError(error @ ClientWriteError::ChangeMembershipError(_)) => {
                Self::Refused(error.to_string())
            }
            RaftError::Fatal(fatal) => Self::Unknown(format!("the node has stopped: {fatal}")),
        }
    }
}

pub(crate) fn refused<T>(reason: impl Into<String>) -> Result<T, ChangeError> {
    Err(ChangeError::Refused(reason.into()))
}

impl From<AskError> for ChangeError {
    fn from(error: AskError) -> Self {
        match error {
            AskError::NotSent(reason) => Self::NotLed(reason),
            AskError::Refused(reason) => Self::Refused(reason),
            AskError::NoAnswer(reason) => Self::Unknown(reason),
        }
    }
}

/// The way a command or a change has come.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Route {
    /// The node that wants it.
    pub(crate) origin: u64,
    /// How often it was passed on.
    pub(crate) hops: u32,
}

impl Route {
    /// It begins here.
    pub(crate) fn begin(own_id: u64) -> Self {
        Self { origin: own_id, hops: 0 }
    }

    /// It was passed on by a caller, which may have got it from `origin`.
    pub(crate) fn of_peer(hops: u32, origin: u64, caller: u64) -> Self {
        let origin = match origin {
            0 => caller,
            origin => origin,
        };
        Self { origin, hops }
    }

    /// It is passed on once more.
    pub(crate) fn next(self) -> Self {
        Self { hops: self.hops + 1, ..self }
    }
}

impl RaftNode {
    /// Whether this node leads, as far as it knows.
    pub(crate) fn leads(&self) -> bool {
        self.leadership().is_leader()
    }

    /// Leader and address, when another node leads.
    pub(crate) fn leader_elsewhere(&self) -> Option<(u64, String)> {
        let leader = self.leadership().leader_id?;
        if leader == self.config.identity.node_id {
            return None;
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let node = metrics.membership_config.membership().get_node(&leader)?;
        Some((leader, self.roster.way_to(leader, &node.peer_address)))
    }

    /// Asks again and again until somebody leads it, or the time is up.
    pub(crate) async fn until_led<T, F>(
        &self,
        deadline: Instant,
        ask: impl Fn() -> F,
    ) -> Result<T, ChangeError>
    where
        F: Future<Output = Result<T, ChangeError>>,
    {
        loop {
            match ask().await {
                Err(ChangeError::NotLed(_)) if Instant::now() + RETRY_PAUSE < deadline => {
                    self.pause().await;
                }
                result => return result,
            }
        }
    }

    /// Waits a little, or until leadership changes.
    async fn pause(&self) {
        let mut leadership = self.leadership.clone();
        leadership.mark_unchanged();
        let _ = tokio::time::timeout(RETRY_PAUSE, leadership.changed()).await;
    }

    /// Waits for a leader's answer no longer than it leads: it may be dead without a sign, and the next
    /// one knows whether it wrote anything.
    pub(crate) async fn while_it_leads<T>(
        &self,
        leader: u64,
        answer: impl Future<Output = Result<T, AskError>>,
    ) -> Result<T, ChangeError> {
        let mut leadership = self.leadership.clone();
        let other = leadership.wait_for(|known| known.leader_id.is_some_and(|id| id != leader));
        tokio::select! {
            biased;
            answer = answer => Ok(answer?),
            Ok(_) = other => {
                let reason = format!("node {leader} did not respond and is no longer the leader");
                Err(ChangeError::Unknown(reason))
            }
        }
    }
}

pub(crate) fn reason_of(forward: &ForwardToLeader<TypeConfig>) -> String {
    let leader = match forward.leader_id {
        Some(leader) => format!("node {leader} is the leader"),
        None => "no leader is known".to_owned(),
    };
    match forward.reason {
        ForwardReason::NotLeader => leader,
        ForwardReason::LeadershipTransfer => format!("leadership is being transferred; {leader}"),
        ForwardReason::LeaseExpired => {
            format!("this node is the leader but cannot reach a majority; {leader}")
        }
    }
}
