//! Which members can reach each other.
//!
//! A cluster works while its leader reaches everyone, but survives that leader only if the others
//! reach each other. Every node therefore reports the results of its pings. A link over which nothing
//! could commit in time counts as missing.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use crate::membership::Member;
use crate::network::Purpose;
use crate::network::peer::{Links, StatusResponse};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, rejected};

/// Time within which the other members have pinged a node that was started or added.
const FIRST_PING_WITHIN: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the members that have responded, unless they have just started, and those that this node
/// hears or a responding voter reaches. There is one response for each member.
pub(crate) fn running_ids(
    members: &[Member],
    responses: &[Result<StatusResponse, String>],
    is_heard: impl Fn(u64) -> bool,
) -> Vec<u64> {
    let survey = || members.iter().zip(responses);
    let is_reached = |id: u64| {
        survey()
            .filter(|(member, _)| member.is_voter)
            .filter_map(|(_, response)| response.as_ref().ok()?.links.as_ref())
            .any(|links| links.reachable_ids.contains(&id))
    };
    survey()
        .filter(|(member, response)| match response {
            Ok(status) => Duration::from_millis(status.uptime_ms) >= FIRST_PING_WITHIN,
            Err(_) => is_heard(member.node_id) || is_reached(member.node_id),
        })
        .map(|(member, _)| member.node_id)
        .collect()
}

/// Returns the `running` members that `node` cannot reach.
pub(crate) fn unreachable_ids(node: &StatusResponse, running: &[u64]) -> Vec<u64> {
    let Some(links) = &node.links else {
        return Vec::new();
    };
    running.iter().copied().filter(|id| links.unreachable_ids.contains(id)).collect()
}

impl RaftNode {
    pub(crate) fn links(&self) -> Links {
        let mut links = Links::default();
        for id in self.other_members() {
            let peer = self.peers.get(id);
            // Unlike a suspect channel, a failed probe is certain enough to show to operators.
            let has_failed_probe = peer.pings.get(&Purpose::Probe) == Some(&false);
            match peer.is_reachable() {
                Some(true) if !has_failed_probe && !peer.is_too_slow => {
                    links.reachable_ids.push(id)
                }
                Some(_) => links.unreachable_ids.push(id),
                None => {}
            }
        }
        links
    }

    /// Waits briefly until each of the `new` voters and each of the running `voters` have reached
    /// each other. Otherwise rejects the change, and names a missing link.
    pub(crate) async fn check_links(
        &self,
        voters: &BTreeSet<u64>,
        new: &BTreeSet<u64>,
    ) -> Result<(), ChangeError> {
        let deadline = Instant::now() + FIRST_PING_WITHIN;
        loop {
            let Err(reason) = self.query_links(self.members_here(), voters, new).await else {
                return Ok(());
            };
            if Instant::now() >= deadline {
                return rejected(reason);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// `members` must be the leader's view, because only it knows who is responsive.
    pub(crate) async fn query_links(
        &self,
        mut members: Vec<Member>,
        voters: &BTreeSet<u64>,
        new: &BTreeSet<u64>,
    ) -> Result<(), String> {
        members.retain(|it| {
            new.contains(&it.node_id) || voters.contains(&it.node_id) && it.is_responsive()
        });
        for status in join_all(members.iter().map(|member| self.status_of(member))).await {
            let StatusResponse { node_id: from, links: Some(links), .. } = status? else {
                continue;
            };
            for to in members.iter().filter(|to| to.node_id != from) {
                let is_new = new.contains(&from) || new.contains(&to.node_id);
                if is_new && !links.reachable_ids.contains(&to.node_id) {
                    return Err(format!(
                        "node {from} cannot reach node {} at {} within {} ms: open the peer port \
                         between all voters, and check the round trip",
                        to.node_id,
                        to.address,
                        self.round_trip_max().as_millis()
                    ));
                }
            }
        }
        Ok(())
    }
}
