//! Keeps connections to the other members open, and logs when one goes and when it returns.
//!
//! Opening a connection takes two round trips. Between regions, a vote that had to wait for them
//! would miss its deadline.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use tokio_util::task::AbortOnDropHandle;

use crate::member_registry::MemberRegistry;
use crate::monitor::every;
use crate::network::{Channels, Purpose};
use crate::node::RaftNode;

const PING_INTERVAL: Duration = Duration::from_secs(1);
/// How soon a new member or voter is noticed.
const MEMBERS_INTERVAL: Duration = Duration::from_millis(250);

/// Runs a task for each other member until the node is dropped.
pub(crate) async fn keep_in_contact(node: Weak<RaftNode>, channels: Arc<Channels>) {
    let mut interval = every(MEMBERS_INTERVAL);
    let mut tasks = BTreeMap::new();
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        node.refresh_members();
        let voters: Vec<_> = node.raft.voter_ids().collect();
        let is_voter = voters.contains(&node.config.identity.node_id);
        let others = node.other_members().into_iter();
        let peers: Vec<_> = others.map(|id| (id, is_voter && voters.contains(&id))).collect();
        tasks.retain(|peer, _| peers.contains(peer));
        for (node_id, are_voters) in peers {
            tasks.entry((node_id, are_voters)).or_insert_with(|| {
                let pings = ping(channels.clone(), node.registry.clone(), node_id, are_voters);
                AbortOnDropHandle::new(tokio::spawn(pings))
            });
        }
    }
}

/// Pings a member. Between voters, it uses every channel that a leader change needs.
async fn ping(channels: Arc<Channels>, registry: Arc<MemberRegistry>, node: u64, are_voters: bool) {
    const PURPOSES: [Purpose; 3] = [Purpose::Forward, Purpose::Control, Purpose::Replication];
    let mut interval = every(PING_INTERVAL);
    loop {
        interval.tick().await;
        let address = registry.dial_address(node, "");
        let count = if are_voters && channels.is_reachable(node) { PURPOSES.len() } else { 1 };
        let mut pings = Vec::new();
        for purpose in PURPOSES.into_iter().take(count) {
            pings.push(channels.ping((node, &address), purpose));
        }
        let results = join_all(pings).await;
        let is_reachable = results.iter().any(Result::is_ok);
        if !channels.set_reachable(node, is_reachable) {
            continue;
        }
        match results.first() {
            Some(Err(error)) if !is_reachable => {
                tracing::warn!(node, %error, "peer is unreachable");
            }
            _ => {
                tracing::info!(node, "peer is reachable again");
                interval.reset_immediately();
            }
        }
    }
}
