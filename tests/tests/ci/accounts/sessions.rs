//! Tests that sessions belong to the cluster rather than to one node.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::ClusterPool;
use serde_json::json;

use crate::fixtures::accounts::{TotpApp, api, three_nodes};

const NEW_PASSWORD: &str = "nine fans turn in the attic";

#[tokio::test(flavor = "multi_thread")]
async fn sessions_are_consistent_across_the_cluster() -> Result<()> {
    let pool = three_nodes(String::new()).await?;
    let members = pool.members();
    let nodes = members.iter().map(|member| api(&member.process));
    let nodes = nodes.collect::<Result<Vec<_>>>()?;
    concurrent_use_of_one_code_opens_one_session(&nodes).await?;
    password_change_ends_other_sessions_on_all_nodes(&nodes).await?;
    session_survives_leader_crash(&pool).await
}

async fn concurrent_use_of_one_code_opens_one_session(nodes: &[SocketAddr]) -> Result<()> {
    let mut first = TestBrowser::register(nodes[0], "racer").await?;
    let app = TotpApp::set_up(&mut first).await?;
    let body = json!({"name": "racer", "password": PASSWORD, "code": app.next_code()});
    let attempts = nodes
        .iter()
        .map(async |node| TestBrowser::new(*node).send("POST", "/session", body.clone()).await);
    let replies = try_join_all(attempts).await?;
    let mut statuses: Vec<u16> = replies.iter().map(|reply| reply.status).collect();
    statuses.sort_unstable();
    ensure!(statuses == [201, 401, 401], "{replies:?}");
    let security = first.get("/security").await?.expect(200)?;
    let sessions = security["sessions"].as_array().context("sessions")?;
    ensure!(sessions.len() == 2, "the first and one more: {security}");
    Ok(())
}

async fn password_change_ends_other_sessions_on_all_nodes(nodes: &[SocketAddr]) -> Result<()> {
    let mut changing = TestBrowser::register(nodes[0], "changer").await?;
    let mut other = TestBrowser::new(nodes[1]);
    other.log_in("changer", PASSWORD).await?.expect(201)?;
    for node in nodes {
        other.with_node(*node).get("").await?.expect(200)?;
    }
    let body = json!({"password": NEW_PASSWORD});
    changing.send("PUT", "/password", body).await?.expect(204)?;
    for node in nodes.iter().rev() {
        other.with_node(*node).get("").await?.expect_error("login_required")?;
        changing.with_node(*node).get("").await?.expect(200)?;
    }
    let mut third = TestBrowser::new(nodes[2]);
    third.log_in("changer", PASSWORD).await?.expect_error("login_wrong")?;
    third.log_in("changer", NEW_PASSWORD).await?.expect(201).map(drop)
}

async fn session_survives_leader_crash(pool: &ClusterPool) -> Result<()> {
    let leader = pool.member(pool.leader().await?)?;
    let browser = TestBrowser::register(api(&leader.process)?, "stayer").await?;
    leader.process.kill().await;
    let survivors = pool.running().await;
    ensure!(survivors.len() == 2);
    for member in survivors {
        let mut browser = browser.with_node(api(&member.process)?);
        ensure!(browser.get("").await?.expect(200)?["name"] == "stayer");
        let group = json!({"name": format!("made on node {}", member.id)});
        browser.send("POST", "/groups", group).await?.expect(201)?;
    }
    Ok(())
}
