//! Proposal admission, forwarding and outcomes.
//!
//! The leader writes proposals to the log; other nodes forward them to the leader byte for byte.
//! The leader responds with a log position, and the proposing node looks up the outcome at that
//! position in its own state.
//!
//! Guarantee P1: a proposal succeeds only after this node has applied it, and only with the outcome
//! that this node computed at that position. Guarantee P2: after an unknown outcome, the caller
//! proposes the same command again with the same IDs. `tests/outcomes.rs` tests both.

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use openraft::type_config::async_runtime::watch::WatchReceiver;
use openraft::{RaftMetrics, ServerState};
use prost::Message;
use raftpool_ledger::COMMAND_FORMAT;
use raftpool_ledger::cluster::{Committed, ProposeError};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_store::{Proposal, TypeConfig};
use tokio::time::Instant;

use crate::membership::mining_only::check_command;
use crate::network::{PeerClient, peer};
use crate::node::RaftNode;
use crate::requests::admission::{Permit, Source};
use crate::requests::leader::{ChangeError, HOPS_MAX, Route, rejected};

/// Maximum time by which a proposer's clock may be ahead of the leader's.
///
/// Ledger time never goes back, so one wrong clock would stall everything that is scheduled by
/// time. The limit is generous so that a leader with a slow clock does not reject valid commands.
const CLOCK_AHEAD_MAX_MS: u64 = 600_000;

/// Log position of a committed command.
#[derive(Debug, Clone, Copy)]
struct LogPosition {
    index: u64,
    term: u64,
}

impl RaftNode {
    pub(crate) async fn propose_command(
        &self,
        command: Command,
    ) -> Result<Committed, ProposeError> {
        let result = self.propose_anywhere(command).await;
        let result = result.map_err(|error| match error {
            ChangeError::NotLeader(reason) | ChangeError::Rejected(reason) => {
                ProposeError::NotAccepted(reason)
            }
            ChangeError::Unknown(reason) => match self.stop_reason() {
                Some(reason) => ProposeError::Stopped(reason),
                None => ProposeError::Unknown(reason),
            },
        });
        self.admission.count(&result);
        result
    }

    async fn propose_anywhere(&self, command: Command) -> Result<Committed, ChangeError> {
        let own_id = self.config.identity.node_id;
        // The leader would deny it too.
        if self.is_mining_only(own_id) {
            check_command(&command, own_id)?;
        }
        self.check(&command)?;
        self.check_floor()?;
        let permit = self.admit_proposal(&command)?;
        let proposal = Proposal::new(command);
        let deadline = Instant::now() + self.config.propose_timeout;
        let route = Route::begin(own_id);
        let attempt = || self.attempt(&proposal, &permit, deadline, route);
        let position = self.retry_until_accepted(deadline, attempt).await?;
        self.wait_for_outcome(position, deadline).await
    }

    /// Handles a command forwarded by a peer. Makes a single attempt, because the peer retries.
    pub(crate) async fn propose_for_peer(
        &self,
        request: peer::ProposeRequest,
        caller: u64,
    ) -> Result<peer::Committed, ChangeError> {
        let timeout = Duration::from_millis(request.timeout_ms).min(self.config.propose_timeout);
        let deadline = Instant::now() + timeout;
        let mut command = match Command::decode(request.command.clone()) {
            // Fields unknown to this binary would be lost when the command is written to the log.
            Ok(command) if command.encode_to_vec() == request.command => command,
            _ => {
                return rejected(
                    "the leader does not support all fields of the command: upgrade the leader",
                );
            }
        };
        let mut route = Route::from_peer(request.hops, request.origin, caller);
        let mut source = Source::Coin(CoinId::new(command.coin));
        if let Some(node_id) = self.mining_sender(route, caller) {
            self.screen_command(&mut command, node_id)?;
            (route.origin, source) = (node_id, Source::MiningNode(node_id));
        }
        self.check(&command)?;
        self.limit_time(&mut command)?;
        let permit = Arc::new(self.admission.admit(source, command.encoded_len())?);
        let proposal = Proposal::new(command);
        let position = self.attempt(&proposal, &permit, deadline, route).await?;
        Ok(peer::Committed { index: position.index, term: position.term })
    }

    /// Proposes a command if this node is the leader. Does not forward it or check that its version
    /// is finalized.
    pub(crate) async fn propose_as_leader(
        &self,
        command: Command,
    ) -> Result<Committed, ChangeError> {
        let deadline = Instant::now() + self.config.propose_timeout;
        let permit = self.admit_proposal(&command)?;
        let position = self.write(&Proposal::new(command), &permit, deadline).await?;
        self.wait_for_outcome(position, deadline).await
    }

    fn admit_proposal(&self, command: &Command) -> Result<Arc<Permit>, ChangeError> {
        let coin = CoinId::new(command.coin);
        Ok(Arc::new(self.admission.admit(coin, command.encoded_len())?))
    }

    async fn attempt(
        &self,
        proposal: &Proposal,
        permit: &Arc<Permit>,
        deadline: Instant,
        route: Route,
    ) -> Result<LogPosition, ChangeError> {
        if let Some(reason) = self.stop_reason() {
            return Err(ChangeError::Unknown(reason));
        }
        match self.remote_leader() {
            None => {
                self.wait_for_first_acknowledgement().await;
                self.admit_work(proposal.command(), route.origin).await?;
                self.dry_run(proposal, route.origin).await?;
                self.write(proposal, permit, deadline).await
            }
            Some((leader, address)) if route.hops < HOPS_MAX => {
                self.forward_proposal(proposal, (leader, &address), deadline, route.next()).await
            }
            Some((leader, _)) => {
                Err(ChangeError::NotLeader(format!("node {leader} is the leader")))
            }
        }
    }

    /// Waits briefly if this node has just been elected. openraft rejects writes until a majority has
    /// responded to the new leader, and a follower's retry would cost another round trip.
    async fn wait_for_first_acknowledgement(&self) {
        let is_settled = |metrics: &RaftMetrics<TypeConfig>| {
            metrics.state != ServerState::Leader
                || metrics.last_quorum_acked.is_some()
                || metrics.membership_config.voter_ids().eq([metrics.id])
        };
        if is_settled(&self.raft.metrics().borrow_watched()) {
            return;
        }
        let wait = self.raft.wait(Some(self.config.timing.round_trip_max()));
        // After a timeout, the write reports the reason.
        let _ = wait.metrics(is_settled, "a majority has responded").await;
    }

    /// Writes a proposal to the log if this node is the leader.
    async fn write(
        &self,
        proposal: &Proposal,
        permit: &Arc<Permit>,
        deadline: Instant,
    ) -> Result<LogPosition, ChangeError> {
        let raft = self.raft.clone();
        let proposal = proposal.clone();
        let permit = permit.clone();
        // Use a separate task: the caller may stop waiting, but the proposal stays in memory until
        // it completes and must count as in flight until then.
        let write = self.runtime.spawn(async move {
            let result = raft.client_write(proposal).await;
            drop(permit);
            result
        });
        let unknown = |reason: &str| Err(ChangeError::Unknown(reason.to_owned()));
        match tokio::time::timeout_at(deadline, write).await {
            Ok(Ok(Ok(written))) => Ok(LogPosition {
                index: written.log_id.index(),
                term: written.log_id.committed_leader_id().term,
            }),
            Ok(Ok(Err(error))) => Err(ChangeError::from_write(error)),
            Ok(Err(_)) => unknown("the proposal task ended unexpectedly"),
            Err(_) => unknown("not committed in time"),
        }
    }

    /// Forwards a proposal to the leader.
    async fn forward_proposal(
        &self,
        proposal: &Proposal,
        leader: (u64, &str),
        deadline: Instant,
        route: Route,
    ) -> Result<LogPosition, ChangeError> {
        use peer::propose_response::Result as Proposed;
        let timeout = deadline.saturating_duration_since(Instant::now());
        let message = peer::ProposeRequest {
            command: proposal.command().encode_to_vec().into(),
            hops: route.hops,
            origin: route.origin,
            timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
        };
        let call = self.forward(leader, timeout, message, PeerClient::propose);
        match self.await_while_leader(leader.0, call).await?.result {
            Some(Proposed::Committed(peer::Committed { index, term })) => {
                Ok(LogPosition { index, term })
            }
            Some(Proposed::NotLeader(reason)) => Err(ChangeError::NotLeader(reason)),
            Some(Proposed::NotAccepted(reason)) => Err(ChangeError::Rejected(reason)),
            Some(Proposed::Unknown(reason)) => Err(ChangeError::Unknown(reason)),
            None => Err(ChangeError::Unknown("the response has no result".to_owned())),
        }
    }

    /// Waits until this node has applied a committed command, and returns its outcome.
    async fn wait_for_outcome(
        &self,
        LogPosition { index, term }: LogPosition,
        deadline: Instant,
    ) -> Result<Committed, ChangeError> {
        let unknown = |reason: &str| ChangeError::Unknown(format!("entry {index} {reason}"));
        if !self.wait_applied(index, deadline).await {
            return Err(unknown("was not applied on this node in time"));
        }
        match self.reader.outcome(index, term) {
            Some(outcome) => Ok(Committed { index, term, outcome }),
            // This happens after a snapshot is installed, because snapshots contain no outcomes.
            None => Err(unknown("is committed, but its outcome is unknown on this node")),
        }
    }

    /// Waits until this node has applied `index`. Returns `false` if it has not by the deadline.
    pub(crate) async fn wait_applied(&self, index: u64, deadline: Instant) -> bool {
        let mut applied = self.reader.applied();
        let reached = applied.wait_for(|applied| applied.is_some_and(|applied| applied >= index));
        matches!(tokio::time::timeout_at(deadline, reached).await, Ok(Ok(_)))
    }

    /// Keeps a command from advancing ledger time far beyond this node's clock.
    ///
    /// This clock may be the wrong one, so miners' work gets its time and is not lost (guarantee P6).
    /// Other commands are rejected, because their bodies can hold times from the proposer's clock,
    /// such as the end of a session or a ban.
    fn limit_time(&self, command: &mut Command) -> Result<(), ChangeError> {
        let Some(now_ms) = self.config.clock.as_ref().map(|clock| clock.now_ms()) else {
            return Ok(());
        };
        let ahead_ms = command.proposed_at_ms.saturating_sub(now_ms);
        if ahead_ms <= CLOCK_AHEAD_MAX_MS {
            return Ok(());
        }
        if !matches!(command.body, Some(Body::CreditShares(_) | Body::RecordBlock(_))) {
            return rejected(format!(
                "the proposing node's clock is {} s ahead of the leader's: synchronize the clocks",
                ahead_ms / 1_000
            ));
        }
        command.proposed_at_ms = now_ms;
        Ok(())
    }

    /// Rejects commands that would stop every node when applied, or that exceed the size limit.
    fn check(&self, command: &Command) -> Result<(), ChangeError> {
        if let Some(reason) = self.stop_reason() {
            return Err(ChangeError::Unknown(reason));
        }
        if command.format != COMMAND_FORMAT {
            let format = command.format;
            return rejected(format!(
                "unsupported command format {format}: this node uses {COMMAND_FORMAT}"
            ));
        }
        if command.body.is_none() {
            return rejected("the command has no body");
        }
        self.check_version(command)?;
        let bytes = command.encoded_len();
        let bytes_max = self.config.command_bytes_max;
        if bytes > bytes_max {
            return rejected(format!(
                "the command is {bytes} bytes long; the limit is {bytes_max}"
            ));
        }
        Ok(())
    }
}
