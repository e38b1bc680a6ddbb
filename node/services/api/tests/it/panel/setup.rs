//! What the to-do list needs to name a missing step before anything fails.

use anyhow::{Context, Result};
use raftpool_api::PoolMetadata;
use raftpool_api::cluster::connect_types::Connect;
use raftpool_api::cluster::miner_addresses::public_name_problems;
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_base::time::HOUR_MS;
use raftpool_health::NodeHealth;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{CredentialKind, Role, SecondFactorRule, SetTotp};
use raftpool_ledger::testing::{as_user, log_in, manage_user};
use raftpool_ledger::users::DELAY_MS;
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{OWNER_ID, PanelFixture, send_request};
use super::health::cluster;
use crate::support::{BOB, NOW_MS};

/// Checks that the panel announces exactly what the ledger then does with a change and with a
/// pause, and returns the end of the wait.
async fn announced(fixture: &PanelFixture, session: &str, is_blocked: bool) -> Result<Value> {
    let (_, operator) = send_request(fixture.request_as(session, Method::GET, "/operator")).await?;
    let blocked = operator["blocked_by_second_factor"].as_array().context("a list")?;
    assert_eq!(blocked.contains(&json!("/admin/v1/holds")), is_blocked);
    assert!(!blocked.contains(&json!("/admin/v1/payouts/pause")));
    let hold = json!({"address": BOB, "is_held": true});
    fixture.post(session, "/holds", hold, if is_blocked { "forbidden" } else { "ok" }).await?;
    fixture.post(session, "/payouts/pause", json!({}), "ok").await?;
    Ok(operator["second_factor_counts_from_ms"].clone())
}

#[tokio::test]
async fn changes_that_need_2fa_are_announced_until_it_counts() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let pool = &fixture.pool;
    assert_eq!(announced(&fixture, "owner", false).await?, Value::Null);
    let rule = SecondFactorRule::Required;
    pool.propose(fixture.settings_change(|it| it.set_operator_second_factor(rule))?)?;
    assert_eq!(announced(&fixture, "owner", true).await?, Value::Null);

    pool.clock.advance(HOUR_MS);
    pool.propose(log_in(OWNER_ID, CredentialKind::PanelSession, "later"))?;
    let totp = SetTotp { sealed_secret: b"secret".into(), ..SetTotp::default() };
    pool.propose(as_user("later", Change::SetTotp(totp)))?;
    assert_eq!(announced(&fixture, "later", true).await?, NOW_MS + HOUR_MS + DELAY_MS);
    pool.propose(manage_user(OWNER_ID, Action::SetRole(Role::Owner.into())))?;
    assert_eq!(announced(&fixture, "later", false).await?, Value::Null);
    Ok(())
}

#[tokio::test]
async fn footer_link_counts_as_a_contact() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    assert_eq!(fixture.read("/operator").await?["has_contact"], false);
    let links = json!({"links": [{"label": "Contact", "url": "mailto:pool@pool.example"}]});
    fixture.post("owner", "/branding", links, "ok").await?;
    assert_eq!(fixture.read("/operator").await?["has_contact"], true);
    Ok(())
}

/// Returns node 2's status of three nodes, each with a `miner_host`, an `api_url` and a port.
async fn named(nodes: [(Option<&str>, Option<&str>, u16); 3]) -> Result<ClusterStatus> {
    let mut status = ClusterStatus { node_id: 2, ..cluster(NodeHealth::default()).await };
    for (node, (host, api_url, port)) in status.nodes.iter_mut().zip(nodes) {
        let public = node.public.as_mut().context("public information")?;
        public.api_url = api_url.map(Into::into);
        (public.endpoints[0].host, public.endpoints[0].port) = (host.map(Into::into), port);
    }
    Ok(status)
}

/// Returns the nodes whose endpoints `/api/v1/connect` lists.
fn offered(status: ClusterStatus) -> Vec<u64> {
    let nodes = Connect::new(&PoolMetadata::default(), status).nodes.into_iter();
    nodes.filter(|node| !node.endpoints.is_empty()).map(|node| node.id).collect()
}

#[tokio::test]
async fn missing_or_repeated_names_are_reported_and_offered_once() -> Result<()> {
    let mut unnamed = named([(None, None, 1); 3]).await?;
    let missing = [1, 2, 3].map(|id| format!("node {id} has no public name"));
    assert_eq!(public_name_problems(&unnamed), missing);
    assert_eq!(offered(unnamed.clone()), [2]);
    unnamed.nodes.truncate(1);
    assert!(public_name_problems(&unnamed).is_empty());

    let site = Some("https://A.example:8000");
    let repeated =
        named([(Some("a.example"), None, 1), (Some("b.example"), site, 1), (None, site, 1)])
            .await?;
    let problem = "node 3 has the same public name as node 1 (a.example)";
    assert_eq!(public_name_problems(&repeated), [problem]);
    assert_eq!(offered(repeated), [1, 2]);

    let distinct =
        named([(Some("a.example"), None, 1), (None, site, 2), (Some("c.example"), site, 1)])
            .await?;
    assert!(public_name_problems(&distinct).is_empty());
    assert_eq!(offered(distinct), [1, 2, 3]);
    Ok(())
}
