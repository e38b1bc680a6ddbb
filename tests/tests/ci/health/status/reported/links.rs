//! What node 1 says when links fail.

use anyhow::{Result, ensure};
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Nodes};
use raftpool_health::evaluate;
use raftpool_server::system::now_ms;
use raftpool_tests::command::{ensure_contains, run};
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
THIS NODE IS CUT OFF, and cannot tell whether the pool works. Try another node.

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

#[tokio::test(flavor = "multi_thread")]
async fn host_that_explains_all_symptoms_is_the_only_problem_and_can_be_stopped() -> Result<()> {
    let (mut stalled, mut closed, mut lossy) = (healthy()?, led_by(Some(2))?, led_by(Some(2))?);
    for node in &mut stalled.nodes[1..] {
        node.serving = false;
        report(node, "not_replicating")?;
    }
    cut_off(&mut closed.nodes[0])?;
    closed.nodes[1..].iter_mut().for_each(|node| node.unreachable_ids = vec![1]);
    lossy.nodes[0].serving = false;
    lossy.nodes[1..].iter_mut().for_each(lose_report);
    for cluster in [stalled, closed, lossy] {
        let node = serve(cluster)?;
        let (_, printed) = status(&node.config, &[])?;
        ensure!(printed.matches("-> ").count() == 1, "{printed}");
        ensure_contains(&printed, "node 1: its links to several nodes fail")?;
        ensure_contains(&printed, "raftpool help LinkFaulty")?;
        let printed = check(&node)?;
        ensure_contains(&printed, "node 1  can be stopped")?;
        ensure!(printed.matches("must not be stopped").count() == 2, "{printed}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_is_not_blamed_for_a_dead_voter_nor_on_the_word_of_mining_only_nodes() -> Result<()>
{
    let mut cluster = healthy()?;
    for id in [4, 5] {
        let voter = ClusterNode { id, unreachable_ids: vec![1], ..cluster.nodes[1].clone() };
        cluster.nodes.push(ClusterNode { is_voter: false, is_mining_only: true, ..voter });
    }
    report(&mut cluster.nodes[1], "not_replicating")?;
    hide(&mut cluster.nodes[2]);
    let printed = check(&serve(cluster)?)?;
    ensure!(!printed.contains("its links"), "{printed}");
    ensure_contains(&printed, "node 1  must not be stopped")
}

fn check(node: &MockNode) -> Result<String> {
    let output = run(&["cluster", "check", &node.config.display().to_string()])?;
    Ok(String::from_utf8(output.stdout)?)
}

fn led_by(leader_id: Option<u64>) -> Result<ClusterStatus> {
    let mut cluster = ClusterStatus { leader_id, ..healthy()? };
    for node in &mut cluster.nodes {
        node.role = if Some(node.id) == leader_id { "leader" } else { "follower" }.into();
        node.lag = leader_id.map(|_| 0);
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
