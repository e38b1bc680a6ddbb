//! Worker groups and private worker names over HTTP.

mod stats;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, CreditShares, Share};
use raftpool_ledger::testing::sample_share;
use raftpool_ledger::{Clock, Outcome, compose};
use serde_json::{Value, json};

use crate::browser::Browser;
use crate::support::{ALICE, BOB, NETWORK_DIFFICULTY, TestPool};

const GROUPS: &str = "/api/v1/account/groups";
const WORKERS: &str = "/api/v1/account/workers";

/// Creates an account that follows two addresses, which have the workers `attic`, `garage` and
/// `rig`.
pub async fn farm() -> Result<(TestPool, Browser)> {
    let pool = TestPool::with_accounts().await?;
    let farm = pool.register("farm").await?;
    farm.follow(ALICE).await?;
    farm.follow(BOB).await?;
    Ok((pool, farm))
}

pub async fn create_group(browser: &Browser, name: &str, prefixes: &[&str]) -> Result<u64> {
    let prefixes: Vec<_> = prefixes.iter().map(|text| json!({ "text": text })).collect();
    let group = json!({ "name": name, "prefixes": prefixes });
    let created = browser.post(GROUPS, group).await?.expect(201)?;
    created["id"].as_u64().context("no id")
}

/// Proposes a command with the pool clock's current time.
pub fn propose(pool: &TestPool, body: Body) -> Result<()> {
    let command = compose("test", pool.clock.now_ms(), body);
    let outcome = pool.cluster.propose_now(command)?.outcome;
    ensure!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    Ok(())
}

/// Returns the given field of every row.
pub fn column(list: &Value, field: &str) -> Value {
    let rows = list.as_array().into_iter().flatten();
    rows.map(|row| row[field].clone()).collect()
}

fn share(miner: &str, worker: &str, difficulty: u64) -> Share {
    Share { worker: worker.into(), ..sample_share(miner, difficulty, NETWORK_DIFFICULTY) }
}

/// Credits one share to each worker.
fn credit_workers(
    pool: &TestPool,
    miner: &str,
    workers: &[impl AsRef<str>],
    difficulty: u64,
) -> Result<()> {
    for chunk in workers.chunks(1_000) {
        let shares = chunk.iter().map(|name| share(miner, name.as_ref(), difficulty));
        let batch =
            BatchId { node_id: 2, epoch: 1, sequence: pool.cluster.proposal_count() as u64 };
        let credit =
            CreditShares { batch: Some(batch), shares: shares.collect(), workers: Vec::new() };
        propose(pool, Body::CreditShares(credit))?;
    }
    Ok(())
}

async fn list_workers(browser: &Browser, query: &str) -> Result<Value> {
    let page = browser.get(&format!("{WORKERS}?{query}")).await?.expect(200)?;
    Ok(column(&page["items"], "name"))
}

async fn members(browser: &Browser, group: u64) -> Result<Value> {
    list_workers(browser, &format!("group={group}")).await
}

async fn change(browser: &Browser, workers: &[(&str, &str)], mut change: Value) -> Result<u16> {
    let to_json =
        |(address, worker): &(&str, &str)| json!({ "address": address, "worker": worker });
    change["workers"] = workers.iter().map(to_json).collect();
    Ok(browser.patch(WORKERS, change).await?.status)
}

#[tokio::test]
async fn token_creates_fills_renames_and_deletes_multi_address_group() -> Result<()> {
    let (_pool, farm) = farm().await?;
    let token_client = farm.token(false).await?;
    let id = create_group(&token_client, " North ", &["new-"]).await?;
    assert!(id < 1 << 53, "JavaScript would round {id}");
    let both = [(ALICE, "attic"), (" XET:BOB ", "rig")];
    assert_eq!(change(&token_client, &both, json!({ "group": id })).await?, 204);
    assert_eq!(members(&token_client, id).await?, json!(["attic", "rig"]));
    assert_eq!(members(&token_client, 0).await?, json!(["garage"]));

    let path = format!("{GROUPS}/{id}");
    token_client.patch(&path, json!({ "name": "<b>Süd</b>" })).await?.expect(204)?;
    let groups = farm.get(GROUPS).await?.expect(200)?;
    assert_eq!(groups["items"][0]["name"], "<b>Süd</b>");
    assert_eq!(groups["items"][0]["prefixes"][0]["text"], "new-");

    token_client.delete(&path).await?.expect(204)?;
    token_client.delete(&path).await?.expect(404)?;
    assert_eq!(members(&farm, 0).await?, json!(["attic", "garage", "rig"]));
    Ok(())
}

#[tokio::test]
async fn longest_prefix_wins_unless_worker_is_assigned_manually() -> Result<()> {
    let (pool, farm) = farm().await?;
    let racks = create_group(&farm, "Racks", &[" RACK* "]).await?;
    let second = create_group(&farm, "Second", &["rack2-"]).await?;
    credit_workers(&pool, ALICE, &["rack1-a", "Rack2-a"], 10)?;
    credit_workers(&pool, BOB, &["rack2-b"], 10)?;
    assert_eq!(members(&farm, racks).await?, json!(["rack1-a"]));
    assert_eq!(members(&farm, second).await?, json!(["Rack2-a", "rack2-b"]));

    change(&farm, &[(BOB, "rack2-b")], json!({ "group": 0 })).await?;
    assert_eq!(members(&farm, second).await?, json!(["Rack2-a"]));
    change(&farm, &[(BOB, "rack2-b")], json!({ "by_prefix": true })).await?;
    assert_eq!(members(&farm, second).await?, json!(["Rack2-a", "rack2-b"]));

    let whole = json!({ "prefixes": [{ "text": "*", "address": BOB }] });
    farm.patch(&format!("{GROUPS}/{racks}"), whole).await?.expect(204)?;
    assert_eq!(members(&farm, racks).await?, json!(["rig"]));
    Ok(())
}

#[tokio::test]
async fn groups_and_private_names_are_visible_only_to_account_and_links() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = create_group(&farm, "North", &["attic"]).await?;
    let attic = [(ALICE, "attic")];
    change(&farm, &attic, json!({ "private_name": "Über Oma" })).await?;
    let (link, other) = (farm.link().await?, pool.register("other").await?);
    other.follow(ALICE).await?;
    let group = format!("{GROUPS}/{id}");
    for path in
        [format!("{group}/series"), format!("{group}/earnings"), format!("{WORKERS}?group={id}")]
    {
        let read = link.get(&path).await?;
        assert!(read.headers["cache-control"].to_str()?.contains("no-store"));
        read.expect(200)?;
        other.get(&path).await?.expect(404)?;
        pool.problem(&path, 401).await?;
    }
    assert_eq!(list_workers(&link, "search=über").await?, json!(["attic"]));
    assert_eq!(list_workers(&other, "search=über").await?, json!([]));
    let public = pool.json(&format!("/api/v1/miners/{ALICE}/workers")).await?;
    assert!(!public.to_string().contains("Oma"));
    let export = farm.get("/api/v1/account/export").await?.expect(200)?.to_string();
    assert!(export.contains("Oma") && export.contains("North"));

    link.delete(&group).await?.expect(403)?;
    other.delete(&group).await?.expect(404)?;
    assert_eq!(change(&link, &attic, json!({ "group": 0 })).await?, 403);
    assert_eq!(change(&other, &attic, json!({ "group": id })).await?, 404);
    Ok(())
}

#[tokio::test]
async fn cleared_workers_reappear_with_their_next_share() -> Result<()> {
    let (pool, farm) = farm().await?;
    pool.clock.advance(2 * HOUR_MS);
    credit_workers(&pool, ALICE, &["garage"], 10)?;
    assert_eq!(list_workers(&farm, "only=offline").await?, json!(["attic", "rig"]));
    let before = farm.get(GROUPS).await?.expect(200)?;
    let old = json!({ "silent_since_ms": pool.clock.now_ms() - HOUR_MS });
    farm.put(&format!("{WORKERS}/cleared"), old).await?.expect(204)?;
    assert_eq!(list_workers(&farm, "").await?, json!(["garage"]));
    let after = &farm.get(GROUPS).await?.expect(200)?["ungrouped"];
    assert_eq!(after["workers"], json!({ "active": 1, "offline": 0, "banned": 0 }));
    assert_eq!(after["cleared"], 2);
    assert_eq!(after["work"], before["ungrouped"]["work"]);

    credit_workers(&pool, BOB, &["rig"], 10)?;
    assert_eq!(list_workers(&farm, "only=cleared").await?, json!(["attic"]));
    change(&farm, &[(ALICE, "attic")], json!({ "is_cleared": false })).await?;
    assert_eq!(list_workers(&farm, "").await?, json!(["attic", "garage", "rig"]));
    Ok(())
}

#[tokio::test]
async fn pagination_lists_every_worker_of_every_address_once() -> Result<()> {
    let (pool, farm) = farm().await?;
    credit_workers(&pool, BOB, &["", "attic"], 10)?;
    let mut query = String::new();
    for name in ["attic", "garage", "", "attic", "rig"] {
        let page = farm.get(&format!("{WORKERS}?limit=1{query}")).await?.expect(200)?;
        assert_eq!(column(&page["items"], "name"), json!([name]));
        assert_eq!(page["next_after"].is_null(), name == "rig");
        query = format!("&after={}", page["next_after"].as_str().unwrap_or(""));
    }
    Ok(())
}

#[tokio::test]
async fn invalid_requests_are_rejected_with_cause_and_not_proposed() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = create_group(&farm, "North", &["n-"]).await?;
    let proposals = pool.cluster.proposal_count();
    let with = |prefix| json!({ "name": "South", "prefixes": [prefix] });
    for (group, status, cause) in [
        (json!({ "name": " " }), 400, "name: "),
        (json!({ "name": "two\nlines" }), 400, "a single line"),
        (json!({ "name": "ü".repeat(33) }), 400, "66 bytes"),
        (json!({ "name": "NORTH" }), 409, "name"),
        (with(json!({ "text": "N-" })), 409, "prefix"),
        (with(json!({ "text": "*-gpu" })), 400, "cannot match any worker"),
        (with(json!({ "text": "s", "address": "xet:x" })), 400, "does not track"),
    ] {
        let problem = farm.post(GROUPS, group).await?.expect(status)?;
        assert!(problem["detail"].to_string().contains(cause), "{problem}");
    }
    let (rig, into) = ((BOB, "rig"), json!({ "group": id }));
    for (workers, request, status) in [
        (vec![], into.clone(), 400),
        (vec![rig; 1_001], into.clone(), 400),
        (vec![rig, (BOB, "typo")], into, 409),
        (vec![rig], json!({}), 400),
        (vec![rig], json!({ "group": id, "by_prefix": true }), 400),
    ] {
        assert_eq!(change(&farm, &workers, request).await?, status);
    }
    farm.get(&format!("{GROUPS}?address=xet:x")).await?.expect(400)?;
    farm.get(&format!("{GROUPS}/North/series")).await?.expect(400)?;
    assert_eq!(pool.cluster.proposal_count(), proposals);
    Ok(())
}

#[tokio::test]
async fn taken_name_or_prefix_is_reported_at_its_field() -> Result<()> {
    let (_pool, farm) = farm().await?;
    create_group(&farm, "North", &["rack"]).await?;
    for (name, prefix, field) in [("North", "shed", "name"), ("South", "RACK", "prefixes")] {
        let group = json!({ "name": name, "prefixes": [{ "text": prefix }] });
        assert_eq!(farm.post(GROUPS, group).await?.expect(409)?["parameter"], field);
    }
    Ok(())
}
