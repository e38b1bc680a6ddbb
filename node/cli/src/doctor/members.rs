//! Compares the configurations with which the cluster's members run.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_api::cluster::types::ClusterNode;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::finding::Finding;

/// A member that does not report a value is left out of its comparison.
pub(super) async fn examine(client: &AdminClient) -> Vec<Finding> {
    let nodes = client.get(paths::CLUSTER).await.map(|status| status.nodes).unwrap_or_default();
    shared_api_urls(&nodes).into_iter().chain(missing_channels(&nodes)).collect()
}

fn shared_api_urls(nodes: &[ClusterNode]) -> Vec<Finding> {
    let mut ids_by_url = BTreeMap::<String, Vec<u64>>::new();
    for node in nodes {
        if let Some(url) = node.public.as_ref().and_then(|public| public.api_url.as_ref()) {
            ids_by_url.entry(url.to_lowercase()).or_default().push(node.id);
        }
    }
    let advice = "give each node its own URL, and put the pool's in `accounts.url`; see `raftpool \
                  help https`";
    ids_by_url
        .into_iter()
        .filter(|(_, ids)| ids.len() > 1)
        .map(|(url, ids)| {
            let message =
                format!("{} share {url}, so the site cannot fail over between them", list(&ids));
            Finding::warning("public.api_url", message, advice)
        })
        .collect()
}

/// Any voter may become the leader, which sends the notifications.
fn missing_channels(nodes: &[ClusterNode]) -> Vec<Finding> {
    let voters: Vec<_> = nodes
        .iter()
        .filter(|node| node.is_voter)
        .filter_map(|node| Some((node.id, node.notification_channels.as_ref()?)))
        .collect();
    let channels: BTreeSet<_> = voters.iter().flat_map(|(_, channels)| *channels).collect();
    let advice = "copy [notifications] and its credentials to every voter, and restart them one at \
                  a time";
    let mut findings = Vec::new();
    for channel in channels {
        let ids: Vec<_> =
            voters.iter().filter(|(_, own)| !own.contains(channel)).map(|(id, _)| *id).collect();
        if !ids.is_empty() {
            let message = format!(
                "the {channel} channel is missing on {}; a leader without it cannot deliver its \
                 alarms and notifications",
                list(&ids)
            );
            findings.push(Finding::warning("notifications", message, advice));
        }
    }
    findings
}

fn list(ids: &[u64]) -> String {
    let noun = if ids.len() == 1 { "node" } else { "nodes" };
    format!("{noun} {}", Vec::from_iter(ids.iter().map(u64::to_string)).join(", "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn voter(id: u64, api_url: Option<&str>, channels: Option<&[&str]>) -> ClusterNode {
        let node = json!({
            "id": id, "address": "", "reachable": true, "serving": true, "role": "follower",
            "is_voter": true, "errors": [], "notification_channels": channels,
            "is_mining_only": false, "unreachable_ids": [],
            "public": {"api_url": api_url, "endpoints": []},
        });
        serde_json::from_value(node).unwrap()
    }

    #[test]
    fn only_nodes_with_the_same_api_url_are_named() {
        let urls = [
            Some("https://a.example"),
            Some("https://b.example"),
            Some("https://A.example"),
            None,
            None,
        ];
        let nodes = Vec::from_iter((1..).zip(urls).map(|(id, url)| voter(id, url, None)));
        let found = shared_api_urls(&nodes);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].seen.starts_with("nodes 1, 3 share https://a.example"), "{found:?}");
    }

    #[test]
    fn channel_is_missed_only_on_voters_that_report_theirs() {
        let found = missing_channels(&[
            voter(1, None, Some(&["webhook"])),
            voter(2, None, Some(&["mail", "webhook"])),
            voter(3, None, None),
            ClusterNode { is_voter: false, ..voter(4, None, Some(&[])) },
        ]);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].seen.starts_with("the mail channel is missing on node 1;"), "{found:?}");
    }
}
