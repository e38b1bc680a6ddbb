//! Tests that sessions belong to the cluster rather than to one node.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::account::{PASSWORD, Visitor};
use raftpool_tests::cluster::ClusterPool;
use serde_json::json;

use super::scene::{App, api, three_nodes};

const NEW_PASSWORD: &str = "nine fans turn in the attic";

#[tokio::test(flavor = "multi_thread")]
async fn a_session_begins_once_ends_everywhere_and_outlives_its_node() -> Result<()> {
    let pool = three_nodes(String::new()).await?;
    let members = pool.members();
    let nodes = members.iter().map(|member| api(&member.process));
    let nodes = nodes.collect::<Result<Vec<_>>>()?;
    a_code_at_all_nodes_at_once_opens_one_session(&nodes).await?;
    a_changed_password_ends_the_other_sessions_everywhere(&nodes).await?;
    nobody_is_logged_out_by_the_death_of_the_leader_that_served(&pool).await
}

async fn a_code_at_all_nodes_at_once_opens_one_session(nodes: &[SocketAddr]) -> Result<()> {
    let mut first = Visitor::register(nodes[0], "racer").await?;
    let app = App::set_up(&mut first).await?;
    let body = json!({"name": "racer", "password": PASSWORD, "code": app.next_code()});
    let tries = nodes
        .iter()
        .map(async |node| Visitor::new(*node).send("POST", "/session", body.clone()).await);
    let replies = try_join_all(tries).await?;
    let mut statuses: Vec<u16> = replies.iter().map(|reply| reply.status).collect();
    statuses.sort_unstable();
    ensure!(statuses == [201, 401, 401], "{replies:?}");
    let security = first.get("/security").await?.expect(200)?;
    let sessions = security["sessions"].as_array().context("sessions")?;
    ensure!(sessions.len() == 2, "the first and one more: {security}");
    Ok(())
}

async fn a_changed_password_ends_the_other_sessions_everywhere(nodes: &[SocketAddr]) -> Result<()> {
    let mut changing = Visitor::register(nodes[0], "changer").await?;
    let mut other = Visitor::new(nodes[1]);
    other.log_in("changer", PASSWORD).await?.expect(201)?;
    for node in nodes {
        other.at(*node).get("").await?.expect(200)?;
    }
    let body = json!({"password": NEW_PASSWORD});
    changing.send("PUT", "/password", body).await?.expect(204)?;
    for node in nodes.iter().rev() {
        other.at(*node).get("").await?.is_refused("login_required")?;
        changing.at(*node).get("").await?.expect(200)?;
    }
    let mut third = Visitor::new(nodes[2]);
    third.log_in("changer", PASSWORD).await?.is_refused("login_wrong")?;
    third.log_in("changer", NEW_PASSWORD).await?.expect(201).map(drop)
}

async fn nobody_is_logged_out_by_the_death_of_the_leader_that_served(
    pool: &ClusterPool,
) -> Result<()> {
    let leader = pool.member(pool.leader().await?)?;
    let visitor = Visitor::register(api(&leader.process)?, "stayer").await?;
    leader.process.kill().await;
    let survivors = pool.running().await;
    ensure!(survivors.len() == 2);
    for member in survivors {
        let mut visitor = visitor.at(api(&member.process)?);
        ensure!(visitor.get("").await?.expect(200)?["name"] == "stayer");
        let group = json!({"name": format!("made on node {}", member.id)});
        visitor.send("POST", "/groups", group).await?.expect(201)?;
    }
    Ok(())
}
