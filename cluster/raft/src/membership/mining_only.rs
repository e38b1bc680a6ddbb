//! Mining-only nodes: learners on hosts that are not trusted (guarantee P16).
//!
//! The membership says which nodes these are. Their certificates say so too, for the peers that do not
//! know them yet: an empty node, and one that was offline when they joined.
//!
//! `network::gate` decides which calls they may make. This module checks the content of those calls,
//! and reduces their responses to what describes only themselves.

use std::collections::BTreeMap;

use openraft::ChangeMembers;
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{command_name, is_allowed_from_mining_node};
use raftpool_store::PoolNode;
use tokio::sync::MutexGuard;

use crate::membership::Change;
use crate::network::peer;
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, Route, rejected};
use crate::status::Role;

/// The additional name in a mining-only node's certificate. A renewal keeps it.
pub const MINING_ONLY_NAME: &str = "mining-only.raftpool.invalid";

/// Limit on the expected rewards of blocks that are not final. Forged blocks could otherwise overflow
/// that account, and concurrent ones would each pass their dry run. It is far above any real amount,
/// and leaves room for every proposal that can be in flight. Tests lower it, because
/// reaching it takes at least 32,768 blocks.
const IMMATURE_ATOMIC_MAX: u128 = if cfg!(test) { 1 << 41 } else { 1 << 61 };

impl RaftNode {
    /// Returns whether a member, which may be this node, is mining-only. A restriction counts as soon
    /// as this node has stored it, and a new node knows its own role from its certificate.
    pub fn is_mining_only(&self, node_id: u64) -> bool {
        self.refresh_members();
        let own = self.certificates.as_ref().filter(|_| node_id == self.identity().node_id);
        self.registry.is_mining_only(node_id) || own.is_some_and(|it| it.is_for_mining())
    }

    /// Returns the IDs of the other members that are not mining-only, in ascending order.
    pub fn trusted_members(&self) -> Vec<u64> {
        let mut ids = self.other_members();
        ids.retain(|node_id| !self.is_mining_only(*node_id));
        ids
    }

    /// Returns the additional names for a member's next certificate, given those that it asks for.
    pub(crate) fn certificate_names(&self, node_id: u64, requested: Vec<String>) -> Vec<String> {
        if self.is_mining_only(node_id) { vec![MINING_ONLY_NAME.to_owned()] } else { requested }
    }

    /// Makes a learner a mining-only node, permanently.
    ///
    /// # Errors
    ///
    /// Fails for a voter, and as for other membership changes.
    pub async fn restrict(&self, node_id: u64) -> Result<(), ChangeError> {
        self.change(Change::Restrict(peer::Restrict { node_id })).await
    }

    pub(crate) async fn restrict_here(&self, node_id: u64) -> Result<(), ChangeError> {
        let stored = self.stored_membership();
        let Some(node) = stored.membership().get_node(&node_id) else {
            return rejected(format!("node {node_id} is not a member"));
        };
        if stored.membership().voter_ids().any(|voter| voter == node_id) {
            return rejected(format!(
                "node {node_id} is a voter: only a learner can be restricted"
            ));
        }
        if node.is_mining_only {
            return Ok(());
        }
        let node = PoolNode { is_mining_only: true, ..node.clone() };
        let change = ChangeMembers::SetNodes(BTreeMap::from([(node_id, node)]));
        let change = self.with_exposure(&stored, node_id, change);
        self.write_membership(&stored, change, true).await?;
        tracing::info!(node = node_id, "restricted a member to mining");
        Ok(())
    }

    /// Returns the mining-only node that a request came from or through, if there is one.
    pub(crate) fn mining_sender(&self, route: Route, caller: u64) -> Option<u64> {
        [caller, route.origin].into_iter().find(|node_id| self.is_mining_only(*node_id))
    }

    /// Checks a command of the mining-only node `node_id`, and keeps it from advancing ledger time
    /// beyond this node's clock.
    pub(crate) fn screen_command(
        &self,
        command: &mut Command,
        node_id: u64,
    ) -> Result<(), ChangeError> {
        check_command(command, node_id)?;
        if let Some(clock) = &self.config.clock {
            command.proposed_at_ms = command.proposed_at_ms.min(clock.now_ms());
        }
        if !matches!(command.body, Some(Body::RecordBlock(_))) {
            return Ok(());
        }
        let coin = CoinId::new(command.coin);
        let accounts = read(self, |state| LedgerView::new(state).in_coin(coin, |it| it.accounts()));
        match accounts {
            Ok(accounts) if accounts.immature_atomic <= IMMATURE_ATOMIC_MAX => Ok(()),
            Ok(_) => rejected("the rewards of the blocks that are not final are implausibly high"),
            Err(error) => rejected(error.to_string()),
        }
    }

    /// Has the application check a command's price and amount if its `origin` is mining-only.
    pub(crate) async fn admit_work(
        &self,
        command: &Command,
        origin: u64,
    ) -> Result<(), ChangeError> {
        if !self.registry.is_mining_only(origin) {
            return Ok(());
        }
        // This node could be elected before the write, which must not be reached unchecked.
        let Some(service) = self.service.get().filter(|_| self.is_leader()) else {
            return Err(ChangeError::NotLeader("no leader is ready".to_owned()));
        };
        service.admit_work(origin, command).await.map_err(ChangeError::Rejected)
    }

    /// Admits a change from the mining-only node `node_id`, which may report its own address.
    ///
    /// The leader makes one change at a time, so these run one by one, or a flood of them could keep
    /// the node's own removal waiting.
    pub(crate) fn admit_change(
        &self,
        change: &Change,
        node_id: u64,
    ) -> Result<MutexGuard<'_, ()>, ChangeError> {
        if !matches!(change, Change::Move(moved) if moved.node_id == node_id) {
            return rejected(denial(node_id, "change the membership"));
        }
        let busy = |_| ChangeError::NotLeader("another address is being checked".to_owned());
        self.moving_mining_node.try_lock().map_err(busy)
    }
}

/// Returns whether a certificate with these additional names is a mining-only node's.
pub(crate) fn is_certified_for_mining(names: &[String]) -> bool {
    names.iter().any(|name| name == MINING_ONLY_NAME)
}

/// Rejects a command unless it has the shares or a block of `node_id`, under that node's name.
pub(crate) fn check_command(command: &Command, node_id: u64) -> Result<(), ChangeError> {
    let Some(body) = &command.body else {
        return rejected("the command has no body");
    };
    // An operation ID is stored permanently, and would block an operator's command.
    if !is_allowed_from_mining_node(body, node_id) || command.operation.is_some() {
        return rejected(denial(node_id, &format!("propose this {}", command_name(body))));
    }
    if command.author != format!("node {node_id}") {
        return rejected(denial(node_id, "propose in another's name"));
    }
    Ok(())
}

pub(crate) fn denial(node_id: u64, action: &str) -> String {
    format!("node {node_id} is mining-only and cannot {action}")
}

/// Keeps the part of a mining-only node's status that says nothing about the ledger, the membership
/// or other nodes' identity.
pub(crate) fn own_status(node_id: u64, status: peer::StatusResponse) -> peer::StatusResponse {
    let role = if status.role == Role::Stopped.name() { Role::Stopped } else { Role::Learner };
    peer::StatusResponse {
        node_id,
        role: role.name().to_owned(),
        term: status.term,
        is_initialized: status.is_initialized,
        last_log_index: status.last_log_index,
        applied_index: status.applied_index,
        command_format: status.command_format,
        command_version: status.command_version,
        finalized_version: status.finalized_version,
        instance: status.instance,
        uptime_ms: status.uptime_ms,
        certificate_from_ms: status.certificate_from_ms,
        is_certificate_renewed: status.is_certificate_renewed,
        links: status.links,
        ..peer::StatusResponse::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_of_a_mining_only_node_is_that_of_a_learner_unless_it_has_stopped() {
        for (claimed, believed) in [
            (Role::Leader, Role::Learner),
            (Role::Learner, Role::Learner),
            (Role::Stopped, Role::Stopped),
        ] {
            let status = peer::StatusResponse { role: claimed.name().into(), ..Default::default() };
            assert_eq!(own_status(4, status).role, believed.name());
        }
    }

    #[test]
    fn status_of_a_mining_only_node_keeps_its_progress_and_versions() {
        let status = peer::StatusResponse {
            node_id: 4,
            role: Role::Learner.name().into(),
            term: 7,
            is_initialized: true,
            last_log_index: 9,
            applied_index: 8,
            command_format: 1,
            command_version: 14,
            finalized_version: 13,
            instance: 6,
            uptime_ms: 5,
            certificate_from_ms: 3,
            is_certificate_renewed: true,
            ..Default::default()
        };
        assert_eq!(own_status(4, status.clone()), status);
    }
}
