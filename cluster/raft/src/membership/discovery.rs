//! Handles members whose address changes.
//!
//! A node with a new address reports it to the leader, and nodes that cannot reach each other try
//! the seed addresses in their configurations.
//!
//! Certificates, not addresses, establish identity. A wrong address only costs a member its
//! connection, so members are trusted to report their own.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::ChangeMembers;
use parking_lot::Mutex;
use raftpool_store::PoolNode;
use tokio::time::Instant;

use crate::membership::Change;
use crate::monitor::every;
use crate::network::{ANY_NODE, PeerAddress, peer};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, Route, rejected};

/// Interval between address checks.
const INTERVAL: Duration = Duration::from_secs(1);
/// Number of ticks after startup, or after losing a member, in which every tick runs a check. After
/// that, only every tenth does.
const FREQUENT_CHECKS: u32 = 60;
/// Time without contact after which members are searched for at other addresses.
const NO_CONTACT_MAX: Duration = Duration::from_secs(2);
/// Delay before reporting the same address again after a rejection.
const REJECTED_REPORT_INTERVAL: Duration = Duration::from_secs(10);
/// Delay before reporting the same address again after the leader accepted it but changed nothing.
const ACCEPTED_REPORT_INTERVAL: Duration = Duration::from_secs(60);
/// Timeout of a report to one member.
const REPORT_TIMEOUT: Duration = Duration::from_secs(8);

/// Time and result of the latest report of this node's address.
#[derive(Debug, Default)]
pub(crate) struct AddressReport {
    last: Mutex<Option<(Instant, Result<(), String>)>>,
}

/// Checks the addresses of this node and its peers until the node stops.
pub(crate) async fn run_discovery(node: Weak<RaftNode>) {
    let mut interval = every(INTERVAL);
    let is_due = |ticks: u32| ticks <= FREQUENT_CHECKS || ticks.is_multiple_of(10);
    let mut ticks = 0_u32;
    let mut searches = 0_u32;
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade().filter(|node| node.stop_reason().is_none()) else {
            return;
        };
        node.refresh_members();
        ticks = ticks.wrapping_add(1);
        if is_due(ticks) {
            node.check_for_duplicate().await;
        }
        if node.stop_reason().is_some() {
            return;
        }
        searches = if node.has_lost_contact() { searches.wrapping_add(1) } else { 0 };
        if searches > 0 && is_due(searches) {
            node.discover_members().await;
        }
        node.report_new_address().await;
    }
}

impl RaftNode {
    /// Describes why peers cannot reach this node. Returns `None` if they can, whether at the
    /// configured address or another one.
    pub(crate) fn address_problem(&self) -> Option<String> {
        let own_id = self.config.identity.node_id;
        let known = self.registry.address_of(own_id)?;
        let since_contact = self.time_since_leader_contact();
        if since_contact <= NO_CONTACT_MAX + INTERVAL {
            return None;
        }
        if self.is_leader() {
            let seconds = since_contact.as_secs();
            return Some(format!(
                "cannot reach a majority of the voters: no contact for {seconds} s"
            ));
        }
        let mut text = format!(
            "cannot reach the leader: no contact for {} s; the other members expect this node at \
             {known}",
            since_contact.as_secs()
        );
        if known != self.address {
            let report = self.address_report.last.lock();
            let reason = match report.as_ref() {
                None => "no member has been notified yet",
                Some((_, Ok(()))) => "the leader has been notified",
                Some((_, Err(reason))) => reason,
            };
            text = format!("{text}, but its address is {}: {reason}", self.address);
        }
        Some(text)
    }

    /// Returns whether a member that this node needs is unresponsive.
    fn has_lost_contact(&self) -> bool {
        let own_id = self.config.identity.node_id;
        if self.is_leader() {
            let members = self.members_here();
            let mut others = members.iter().filter(|member| member.node_id != own_id);
            others.any(|member| !member.is_responsive())
        } else {
            self.time_since_leader_contact() > NO_CONTACT_MAX
        }
    }

    /// Searches the seed addresses for unresponsive members. This lets nodes reconnect after all of
    /// their addresses have changed.
    async fn discover_members(&self) {
        let seeds = self.config.seeds();
        if seeds.is_empty() {
            return;
        }
        let lost = self.lost_members().await;
        if lost.is_empty() {
            return;
        }
        let request = seeds.iter().map(|seed| async move {
            let status = self.query_status((ANY_NODE, seed)).await.ok()?;
            Some((status.node_id, seed))
        });
        for (node_id, seed) in join_all(request).await.into_iter().flatten() {
            // Call it again by node ID, so that it has to prove its identity.
            if lost.contains(&node_id) && self.query_status((node_id, seed)).await.is_ok() {
                tracing::info!(
                    node = node_id,
                    address = seed,
                    "found a member at a different address"
                );
                self.registry.override_address(node_id, Some(seed.clone()));
            }
        }
    }

    /// Returns the unresponsive members that this node needs.
    async fn lost_members(&self) -> Vec<u64> {
        let members = self.members_here().into_iter();
        let others = members.filter(|member| member.node_id != self.config.identity.node_id);
        let missed: Vec<_> = if self.is_leader() {
            others.filter(|member| !member.is_responsive()).collect()
        } else {
            others.collect()
        };
        let request = missed.iter().map(|member| async move {
            let node_id = member.node_id;
            let address = &member.address;
            let dial_address = self.registry.dial_address(node_id, address);
            if self.query_status((node_id, &dial_address)).await.is_ok() {
                return None;
            }
            if dial_address != *address && self.query_status((node_id, address)).await.is_ok() {
                self.registry.override_address(node_id, None);
                return None;
            }
            Some(node_id)
        });
        join_all(request).await.into_iter().flatten().collect()
    }

    /// Reports this node's address to the leader, through any responsive member, if it differs from
    /// the one in the membership.
    async fn report_new_address(&self) {
        let node_id = self.config.identity.node_id;
        let known = self.registry.address_of(node_id);
        if self.address.is_empty() || known.is_none_or(|known| known == self.address) {
            *self.address_report.last.lock() = None;
            return;
        }
        let is_reported = self.address_report.last.lock().as_ref().is_some_and(|(at, report)| {
            let interval = match report {
                Ok(()) => ACCEPTED_REPORT_INTERVAL,
                Err(_) => REJECTED_REPORT_INTERVAL,
            };
            at.elapsed() < interval
        });
        if is_reported {
            return;
        }
        let address = self.address.clone();
        let change = Change::Move(peer::Move { node_id, address });
        let report = if self.is_leader() {
            self.change_for_peer(change, Route::begin(node_id)).await
        } else {
            self.report_via_peers(&change).await
        };
        let report = match report {
            Ok(()) => Ok(()),
            // Retry on the next tick.
            Err(ChangeError::NotLeader(reason)) => {
                tracing::debug!(reason, "cannot report this node's address to a leader");
                return;
            }
            Err(error) => Err(error.to_string()),
        };
        if let Err(reason) = &report {
            let address = &self.address;
            tracing::warn!(address, reason, "the cluster rejected this node's address");
        }
        *self.address_report.last.lock() = Some((Instant::now(), report));
    }

    /// Sends the change to each member in turn, starting with the presumed leader.
    async fn report_via_peers(&self, change: &Change) -> Result<(), ChangeError> {
        let leader = self.leadership.borrow().leader_id;
        let mut others = self.trusted_members();
        others.sort_by_key(|id| Some(*id) != leader);
        for other in others {
            let dial_address = self.registry.dial_address(other, "");
            let route = Route::begin(self.config.identity.node_id).next();
            let request = self.forward_change(change, (other, &dial_address), route);
            match tokio::time::timeout(REPORT_TIMEOUT, request).await {
                Err(_) | Ok(Err(ChangeError::NotLeader(_))) => {}
                Ok(result) => return result,
            }
        }
        Err(ChangeError::NotLeader("no member is responding".to_owned()))
    }

    /// Records a member's new address, unless it is still reachable at the old one.
    pub(crate) async fn move_here(&self, node_id: u64, address: String) -> Result<(), ChangeError> {
        if let Err(error) = address.parse::<PeerAddress>() {
            return rejected(error.to_string());
        }
        let stored = self.stored_membership();
        let members = stored.membership();
        let Some(node) = members.get_node(&node_id) else {
            return rejected(format!("node {node_id} is not a member"));
        };
        let mut others = members.nodes().filter(|(id, _)| **id != node_id);
        if let Some((other, _)) = others.find(|(_, node)| node.peer_address == address) {
            return rejected(format!("node {other} already uses address {address}"));
        }
        let before = &node.peer_address;
        if *before == address {
            return Ok(());
        }
        let at_new = self.query_status((node_id, &address)).await;
        let at_old = self.query_status((node_id, before)).await;
        match (&at_new, &at_old) {
            (Ok(new), Ok(old)) if new.instance != old.instance => {
                return rejected(format!(
                    "node {node_id} is running twice: one process is at {before} and another at \
                     {address}"
                ));
            }
            // The node has several addresses. Keep the one that was chosen when it was added.
            (_, Ok(_)) => return Ok(()),
            (Err(error), Err(_)) => {
                return rejected(format!("the node is not reachable at {address} either: {error}"));
            }
            (Ok(_), Err(_)) => {}
        }
        let node = PoolNode { peer_address: address.clone(), ..node.clone() };
        let change = ChangeMembers::SetNodes(BTreeMap::from([(node_id, node)]));
        self.write_membership(&stored, change, true).await?;
        tracing::info!(node = node_id, address, "member address changed");
        Ok(())
    }
}
