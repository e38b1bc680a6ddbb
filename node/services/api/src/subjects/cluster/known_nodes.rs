//! What this node remembers of the cluster from its latest poll.

use std::collections::BTreeSet;

use tokio::sync::watch;

use super::types::{ClusterNode, ClusterStatus, Nodes};
use crate::foundation::App;

#[derive(Default)]
pub(crate) struct KnownNodes {
    /// Base URLs of the nodes' APIs, each with its node's ID.
    api_urls: watch::Sender<BTreeSet<(String, u64)>>,
    /// Empty before the first poll.
    cluster_id: watch::Sender<String>,
}

impl KnownNodes {
    /// Records a poll, and returns its public description.
    pub(crate) fn update(&self, status: ClusterStatus) -> Nodes {
        self.api_urls.send_modify(|urls| *urls = current_urls(urls, &status.nodes));
        // Set this last, so that tasks waiting for the cluster ID also see the URLs.
        self.cluster_id.send_replace(status.cluster_id.clone());
        self.public_nodes(status)
    }

    /// Returns the known base URLs at which browsers reach the nodes' APIs.
    pub(crate) fn api_urls(&self) -> Vec<String> {
        let mut urls = Vec::from_iter(self.api_urls.borrow().iter().map(|(url, _)| url.clone()));
        urls.dedup();
        urls
    }

    /// Describes the nodes to the public. A node that is cut off adds the URLs that it remembers, so
    /// that its site can offer the other servers.
    pub(crate) fn public_nodes(&self, status: ClusterStatus) -> Nodes {
        let mut nodes = Nodes::from(status);
        if nodes.is_cut_off {
            let known = self.api_urls.borrow();
            for node in nodes.items.iter_mut().filter(|node| node.api_url.is_none()) {
                node.api_url =
                    known.iter().find(|(_, id)| *id == node.id).map(|(url, _)| url.clone());
            }
        }
        nodes
    }

    /// Returns the cluster ID, waiting for the first poll of the nodes if necessary.
    pub(crate) async fn cluster_id(&self) -> Option<String> {
        let mut known = self.cluster_id.subscribe();
        let known = known.wait_for(|id| !id.is_empty()).await;
        known.ok().map(|id| id.clone())
    }

    /// Returns the main site's URL if this node is mining-only and knows it.
    pub(crate) fn main_site_url(&self, app: &App) -> Option<String> {
        if !app.control.is_mining_only() {
            return None;
        }
        app.about.main_site_url.clone().or_else(|| self.api_urls().into_iter().next())
    }
}

/// Returns the API URLs of the members that are not mining-only, with their IDs.
///
/// A member that does not respond keeps its known URL, because pages should still try it. Any other
/// former URL is dropped, because it may have a new owner, and signed messages may name these URLs.
fn current_urls(known: &BTreeSet<(String, u64)>, nodes: &[ClusterNode]) -> BTreeSet<(String, u64)> {
    let url_of = |node: &ClusterNode| match &node.public {
        Some(public) => public.api_url.clone().map(|url| (url, node.id)),
        None => known.iter().find(|(_, id)| *id == node.id).cloned(),
    };
    nodes.iter().filter(|node| !node.is_mining_only).filter_map(url_of).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn node(id: u64, public: &Value, is_mining_only: bool) -> ClusterNode {
        let node = json!({
            "id": id, "address": "", "reachable": true, "serving": true, "role": "follower",
            "is_voter": true, "is_mining_only": is_mining_only, "errors": [], "public": public,
            "unreachable_ids": [],
        });
        serde_json::from_value(node).unwrap()
    }

    #[test]
    fn only_an_unreachable_member_keeps_its_former_url() {
        let known = ["down", "renamed", "restricted", "removed"].map(str::to_owned);
        let nodes = [
            node(1, &Value::Null, false),
            node(2, &json!({"api_url": "new", "endpoints": []}), false),
            node(3, &Value::Null, true),
        ];
        let urls = current_urls(&known.into_iter().zip(1..).collect(), &nodes);
        assert_eq!(urls, [("down".to_owned(), 1), ("new".to_owned(), 2)].into());
    }
}
