//! Command version checks and finalization.
//!
//! A command whose version is not finalized is rejected before it reaches the log. The leader
//! finalizes a version by querying every member, with membership changes blocked, and then writing
//! a finalization command. Nodes added later must support the version too.
//!
//! A member therefore never encounters an unsupported command, unless its binary is downgraded
//! after finalization.

mod timer;

use raftpool_ledger::cluster::{ReadError, read};
use raftpool_ledger::command::{Command, FinalizeVersion, command::Body};
use raftpool_ledger::version::{FinalizedVersion, check_finalized};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{FIRST_COMMAND_VERSION, Outcome, compose, version_needed};

use crate::error::RaftNodeError;
use crate::membership::{Change, Member};
use crate::network::peer;
use crate::network::peer_rpc::NodeStatus;
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, rejected};

pub(crate) use timer::run_auto_finalize;

impl RaftNode {
    /// Returns the highest usable command version as of this node's applied index.
    pub fn finalized_version(&self) -> Result<FinalizedVersion, ReadError> {
        read(self, |state| LedgerView::new(state).finalized_version())
    }

    /// Returns the reason why `version` cannot be finalized, if any: this node or another member
    /// does not support it, or a member is unreachable.
    pub async fn finalization_blocker(&self, version: u32) -> Option<String> {
        let id = self.config.identity.node_id;
        let known = self.config.command_version;
        if version > known {
            return Some(too_old(id, known, version));
        }
        let survey = self.member_statuses().await;
        if survey.is_empty() {
            return Some(format!("node {id} is not a member of a cluster"));
        }
        find_blocker(&survey, version)
    }

    /// Enables commands up to `version` after every member has confirmed support for it.
    /// Idempotent.
    ///
    /// # Errors
    ///
    /// Returns [`ChangeError::Rejected`] if a member does not support the version or is
    /// unreachable. Other errors are as for membership changes.
    pub async fn finalize(
        &self,
        version: u32,
        author: &str,
        reason: &str,
    ) -> Result<(), ChangeError> {
        let finalized = self.finalized_version();
        if finalized.is_ok_and(|finalized| finalized.version >= version) {
            return Ok(());
        }
        // Check locally first, which names an unreachable member even if there is no leader.
        if let Some(blocker) = self.finalization_blocker(version).await {
            return rejected(blocker);
        }
        let finalize =
            peer::Finalize { version, author: author.to_owned(), reason: reason.to_owned() };
        self.change(Change::Finalize(finalize)).await
    }

    /// Finalizes a version on the leader, which blocks membership changes meanwhile.
    pub(crate) async fn finalize_here(&self, request: peer::Finalize) -> Result<(), ChangeError> {
        let version = request.version;
        // Several members may ask at once.
        if self.finalized_version().is_ok_and(|finalized| finalized.version >= version) {
            return Ok(());
        }
        // The term fences the command, because another leader may have a different membership.
        let term = self.leadership.borrow().term;
        if let Some(blocker) = self.finalization_blocker(version).await {
            return rejected(blocker);
        }
        let now_ms = self.config.clock.as_ref().map_or(0, |clock| clock.now_ms());
        let finalize = FinalizeVersion { version, reason: request.reason, term };
        let command = compose(request.author, now_ms, Body::FinalizeVersion(finalize));
        let committed = self.propose_as_leader(command).await;
        let committed = committed.map_err(|error| match error {
            // The node is overloaded, so the request can be retried.
            ChangeError::Rejected(reason) => ChangeError::NotLeader(reason),
            error => error,
        })?;
        match committed.outcome {
            Outcome::Done => {
                tracing::info!(version, "command version finalized");
                Ok(())
            }
            Outcome::Rejected(rejection) => Err(ChangeError::Rejected(rejection.to_string())),
            other => {
                Err(ChangeError::Rejected(format!("unexpected outcome of finalization: {other:?}")))
            }
        }
    }

    /// Rejects a command that some member may not support.
    pub(crate) fn check_version(&self, command: &Command) -> Result<(), ChangeError> {
        let Some(body) = &command.body else {
            return Ok(());
        };
        if matches!(body, Body::FinalizeVersion(_)) {
            let reason = "a version can be finalized only with `raftpool cluster finalize`, which \
                          checks that every member supports it";
            return rejected(reason);
        }
        let needed = version_needed(body);
        // Fast path for almost all commands, which avoids a state read.
        if needed <= FIRST_COMMAND_VERSION {
            return Ok(());
        }
        match self.finalized_version() {
            Ok(finalized) => check_finalized(needed, finalized.version)
                .or_else(|rejection| rejected(rejection.to_string())),
            Err(error) => rejected(error.to_string()),
        }
    }

    /// Rejects this node's own commands while the ledger is below its floor. Those of other nodes
    /// pass, so that nodes of the previous release keep serving under this one as their leader.
    pub(crate) fn check_floor(&self) -> Result<(), ChangeError> {
        let finalized = self.finalized_version().or_else(|error| rejected(error.to_string()))?;
        check_finalized(self.config.version_floor, finalized.version)
            .or_else(|rejection| rejected(rejection.to_string()))
    }

    /// Rejects a joining node that does not support the finalized version.
    pub(crate) fn check_joining_version(
        &self,
        status: &peer::StatusResponse,
    ) -> Result<(), ChangeError> {
        let finalized = self.finalized_version();
        let finalized = finalized.map_err(|error| ChangeError::NotLeader(error.to_string()))?;
        let known = status.command_version;
        if known >= finalized.version {
            return Ok(());
        }
        rejected(too_old(status.node_id, known, finalized.version))
    }

    /// Fails if the ledger's finalized version is newer than this binary supports.
    pub(crate) fn check_own_version(&self) -> Result<(), RaftNodeError> {
        let finalized = self.finalized_version();
        let finalized = finalized.map_err(|error| self.consensus_error(error.to_string()))?;
        let known = self.config.command_version;
        if finalized.version <= known {
            return Ok(());
        }
        Err(RaftNodeError::NewerCommands { finalized: finalized.version, known })
    }
}

fn too_old(node_id: u64, known: u32, wanted: u32) -> String {
    format!(
        "node {node_id} supports command versions up to {known}, not version {wanted}: upgrade \
         node {node_id} first"
    )
}

fn find_blocker(survey: &[(Member, Result<NodeStatus, String>)], version: u32) -> Option<String> {
    survey.iter().find_map(|(member, status)| {
        let id = member.node_id;
        match status {
            Err(reason) => Some(format!(
                "node {id} is unreachable and may be running an older version: {reason}"
            )),
            Ok(status) if status.command_version < version => {
                Some(too_old(id, status.command_version, version))
            }
            Ok(_) => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node_id: u64) -> Member {
        Member {
            node_id,
            address: String::new(),
            is_voter: node_id < 3,
            is_mining_only: false,
            is_leader: node_id == 1,
            matched_index: None,
            lag: None,
            is_stalled: false,
            since_contact_ms: None,
        }
    }

    fn status(command_version: u32) -> Result<NodeStatus, String> {
        Ok(NodeStatus {
            role: String::new(),
            term: 1,
            leader_id: Some(1),
            last_log_index: 0,
            applied_index: 0,
            command_format: 1,
            command_version,
            finalized_version: 1,
            checkpoints: Vec::new(),
            unreachable_ids: Vec::new(),
        })
    }

    #[test]
    fn blocker_names_the_outdated_or_unreachable_member() {
        let survey = |last| vec![(member(1), status(2)), (member(2), status(3)), (member(3), last)];
        assert_eq!(find_blocker(&survey(status(2)), 2), None);
        let old = find_blocker(&survey(status(1)), 2).unwrap();
        assert!(old.contains("node 3 supports command versions up to 1"), "{old}");
        let unreachable = find_blocker(&survey(Err("refused".into())), 2).unwrap();
        assert!(unreachable.contains("node 3 is unreachable"), "{unreachable}");
        let ahead = find_blocker(&survey(status(2)), 3).unwrap();
        assert!(ahead.contains("node 1 supports command versions up to 2"), "{ahead}");
    }
}
