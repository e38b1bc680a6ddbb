//! What node 1 says when links fail.

use anyhow::{Result, ensure};
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Nodes};
use raftpool_api::health::evaluate;
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use serde_json::json;

use super::{Experience, MockNode, healthy, report, status};

#[tokio::test(flavor = "multi_thread")]
async fn isolated_node_claims_nothing_about_the_pool() -> Result<()> {
    let mut cluster = led_by(None)?;
    cut_off(&mut cluster.nodes[0])?;
    cluster.nodes[1..].iter_mut().for_each(hide);
    let node = MockNode::start()?;
    node.expect(cluster, Experience::CutOff, Some("InsufficientMembers"))?;
    let expected = "\
THIS NODE IS CUT OFF, and cannot tell whether the pool works. Check another node.

Nodes        1 of 3 reachable from this node; no leader is known
";
    ensure_contains(&status(&node.config, &[])?.1, expected)
}

#[tokio::test(flavor = "multi_thread")]
async fn node_without_a_link_to_the_leader_says_that_others_serve() -> Result<()> {
    let mut cluster = led_by(Some(2))?;
    cut_off(&mut cluster.nodes[0])?;
    cluster.nodes[0].unreachable_ids = vec![2];
    hide(&mut cluster.nodes[1]);
    let (code, printed) = status(&serve(cluster)?.config, &[])?;
    ensure!(code == 1 && !printed.contains("no leader"), "{printed}");
    ensure_contains(&printed, "THIS NODE IS CUT OFF, but miners can mine on other nodes.")?;
    ensure_contains(&printed, "node 2 is the leader")?;
    ensure_contains(&printed, "node 1 cannot reach node 2")
}

#[test]
fn pool_is_stopped_only_once_the_hidden_voter_cannot_be_leading() -> Result<()> {
    let site = |mut cluster| {
        evaluate(&mut cluster, None, now_ms());
        json!(Nodes::from(cluster))
    };
    let mut cluster = led_by(None)?;
    cluster.nodes.iter_mut().for_each(|node| node.serving = false);
    hide(&mut cluster.nodes[2]);
    Experience::CutOff.check("a node that receives heartbeats", &site(cluster.clone()))?;
    let mut led = ClusterStatus { leader_id: Some(1), ..cluster.clone() };
    led.nodes[0].role = "leader".into();
    Experience::Unmined.check("the leader", &site(led))?;
    cluster.nodes[..2].iter_mut().try_for_each(cut_off)?;
    Experience::Stopped.check("a majority without heartbeats", &site(cluster))
}

fn led_by(leader_id: Option<u64>) -> Result<ClusterStatus> {
    let mut cluster = ClusterStatus { leader_id, ..healthy()? };
    for node in &mut cluster.nodes {
        node.role = if Some(node.id) == leader_id { "leader" } else { "follower" }.into();
    }
    Ok(cluster)
}

fn cut_off(node: &mut ClusterNode) -> Result<()> {
    node.serving = false;
    report(node, "cut_off")
}

fn lose_report(node: &mut ClusterNode) {
    (node.serving, node.connections, node.vitals) = (false, None, None);
    node.errors.push("no response".into());
}

fn hide(node: &mut ClusterNode) {
    lose_report(node);
    (node.reachable, node.role) = (false, "unreachable".into());
}

fn serve(mut cluster: ClusterStatus) -> Result<MockNode> {
    evaluate(&mut cluster, None, now_ms());
    let node = MockNode::start()?;
    node.respond("cluster", json!(cluster));
    Ok(node)
}
