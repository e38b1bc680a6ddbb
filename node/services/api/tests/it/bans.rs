//! Bans over the admin socket.

use anyhow::{Context, ensure};
use raftpool_api::control::Connections;
use raftpool_api::node::types::{NodeBan, WorkerSource};
use raftpool_ledger::Outcome;
use raftpool_ledger::testing::ban_worker;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use crate::socket::{TestAdmin, by_otto};
use crate::support::{ALICE, BOB, NOW_MS};

impl TestAdmin {
    async fn list(&self, query: &str) -> anyhow::Result<Value> {
        self.socket.get(&format!("/admin/v1/bans{query}")).await
    }

    async fn lift(&self, body: &Value) -> anyhow::Result<(u16, Value)> {
        let path = "/admin/v1/bans/lift";
        self.socket.try_post(path, body).await
    }

    /// Creates a ban, which lasts one minute unless the body has a duration.
    async fn create_ban(&self, mut body: Value) -> anyhow::Result<(u16, Value)> {
        if body["duration_ms"].is_null() {
            body["duration_ms"] = json!(60_000);
        }
        let path = "/admin/v1/bans";
        self.socket.try_post(path, &by_otto(body)).await
    }

    fn ban(&self, miner: &str, worker: &str) -> anyhow::Result<()> {
        let outcome = self.pool.propose(ban_worker(
            miner,
            worker,
            "41 of its 50 shares were bad",
            NOW_MS + 600_000,
        ))?;
        ensure!(outcome == Outcome::Done, "{outcome:?}");
        Ok(())
    }
}

fn lift_worker(miner: &str, worker: &str) -> Value {
    json!({"author": "otto", "reason": "a cable", "miner": miner, "worker": worker})
}

#[tokio::test]
async fn cluster_wide_and_local_bans_are_listed() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let nothing = admin.list("").await?;
    ensure!(nothing["bans"] == json!([]), "{nothing}");
    ensure!(nothing["of_this_node"] == json!([]), "{nothing}");

    admin.ban(ALICE, "garage")?;
    admin.ban(BOB, "")?;
    let reason = "invalid shares".to_owned();
    *admin.socket.bans.0.lock().ok().context("poisoned")? =
        vec![NodeBan::of_worker(BOB.into(), "w".into(), reason, NOW_MS + 1_000)];
    let all = admin.list("").await?;
    ensure!(all["in_force"] == json!(2), "{all}");
    let alice = all["bans"].as_array().and_then(|bans| {
        let is_alice = |ban: &&Value| ban["miner"] == json!(ALICE);
        bans.iter().find(is_alice)
    });
    let alice = alice.context("no ban of Alice")?;
    ensure!(alice["worker"] == json!("garage"), "{alice}");
    ensure!(alice["until_ms"] == json!(NOW_MS + 600_000), "{alice}");
    ensure!(all["of_this_node"][0]["worker"] == json!("w"), "{all}");
    ensure!(all["next_after_miner"].is_null(), "{all}");
    let first = &all["bans"][0];
    let query = format!(
        "?after_miner={}&after_worker={}",
        first["miner"].as_str().context("no miner")?,
        first["worker"].as_str().context("no worker")?
    );
    let rest = admin.list(&query).await?;
    ensure!(rest["bans"].as_array().map(Vec::len) == Some(1), "{rest}");

    let metrics = admin.pool.get("/metrics").await?.text().await?;
    ensure!(metrics.contains("raftpool_bans 2"), "{metrics}");
    Ok(())
}

#[tokio::test]
async fn incomplete_cursor_error_names_missing_parameter() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    for (present, missing) in [("after_miner", "after_worker"), ("after_worker", "after_miner")] {
        let path = format!("/admin/v1/bans?{present}=a");
        let (status, problem) = admin.socket.request(Method::GET, &path, None).await?;
        ensure!(status == 400, "{status} {problem}");
        ensure!(problem["parameter"] == missing, "{problem}");
    }
    Ok(())
}

#[tokio::test]
async fn ban_is_lifted_once_with_author_and_reason() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    admin.ban(ALICE, "garage")?;
    let (status, response) = admin.lift(&lift_worker(ALICE, "garage")).await?;
    ensure!(status == 200 && response["change"] == json!("ban_lifted"), "{response}");
    let state = admin.pool.cluster.state();
    let view = LedgerView::new(&state);
    ensure!(view.ban(ALICE, "garage", NOW_MS)?.is_none());
    let audit = view.audits(None, 1)?.pop().context("no audit")?;
    ensure!((&*audit.author, &*audit.reason) == ("otto", "a cable"), "{audit:?}");

    let (status, response) = admin.lift(&lift_worker(ALICE, "garage")).await?;
    ensure!(status == 409, "{response}");
    let detail = response["detail"].as_str().context("no detail")?;
    ensure!(detail.contains("is not banned"), "{detail}");
    Ok(())
}

#[tokio::test]
async fn local_bans_are_lifted_on_their_node() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let (reason, until_ms) = ("test".to_owned(), NOW_MS + 1_000);
    let worker = NodeBan::of_worker(BOB.into(), "w".into(), reason, until_ms);
    *admin.socket.bans.0.lock().ok().context("poisoned")? = vec![worker];
    let request = json!({"author": "otto", "reason": "a cable", "ip": "2001:db8::"});
    for (request, wanted) in [
        (&request, 409),
        (&lift_worker(BOB, "w"), 200),
        (&lift_worker(BOB, "w"), 409),
        (&json!({"author": "otto", "reason": "r", "worker": "w"}), 400),
        (&json!({"author": "otto", "reason": "r", "ip": "nonsense"}), 400),
        (&json!({"author": "otto", "reason": "", "ip": "2001:db8::"}), 400),
    ] {
        let (status, response) = admin.lift(request).await?;
        ensure!(status == wanted, "{request}: {status} {response}");
    }
    ensure!(admin.list("").await?["of_this_node"] == json!([]));
    Ok(())
}

#[tokio::test]
async fn addresses_and_networks_are_banned_listed_audited_and_lifted() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let balance = format!("/admin/v1/miners/{ALICE}");
    let before = admin.socket.get(&balance).await?["balance_atomic"].take();
    let (_, address) = admin.create_ban(json!({"address": "XET:ALICE", "worker": "*"})).await?;
    assert_eq!(address["change"], "address_banned", "{address}");
    let (_, network) = admin.create_ban(json!({"network": "::ffff:203.0.113.7/120"})).await?;
    assert_eq!(network["target"], "203.0.113.0/24", "{network}");

    let all = admin.list("").await?;
    assert_eq!(all["in_force"], 2);
    assert_eq!(all["broad"][0]["miner"], ALICE);
    assert_eq!(all["broad"][1]["network"], "203.0.113.0/24");
    let changes = admin.socket.get("/admin/v1/changes").await?;
    assert_eq!(changes["items"][0]["change"], "network_banned");
    assert_eq!(changes["items"][1]["address"], ALICE);
    let public = format!("/api/v1/miners/{ALICE}/workers/attic");
    assert_eq!(admin.pool.json(&public).await?["state"], "banned");
    assert_eq!(admin.socket.get(&balance).await?["balance_atomic"], before);

    let (status, response) = admin.lift(&lift_worker(ALICE, "attic")).await?;
    assert_eq!(status, 409);
    assert!(response.to_string().contains("ban on the address"), "{response}");
    for body in [json!({"miner": ALICE}), json!({"network": "203.0.113.9/24"})] {
        let body = by_otto(body);
        assert_eq!(admin.lift(&body).await?.0, 200);
        assert_eq!(admin.lift(&body).await?.0, 409);
    }
    assert_eq!(admin.list("").await?["broad"], json!([]));
    Ok(())
}

#[tokio::test]
async fn suspicious_ban_warns_and_invalid_ban_is_rejected() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let (_, known) = admin.create_ban(json!({"address": ALICE, "worker": "attic"})).await?;
    assert_eq!(known["change"], "worker_banned");
    assert!(known["warning"].is_null(), "{known}");
    let shorter = json!({"address": ALICE, "worker": "attic", "duration_ms": 1_000});
    for (body, status, text) in [
        (json!({"address": ALICE, "worker": "atic"}), 200, "spelling"),
        (json!({"address": "xet:nobody"}), 200, "never mined"),
        (shorter, 200, "a longer ban"),
        (json!({"network": "10.0.0.0/8"}), 400, "too wide"),
        (json!({"address": BOB, "worker": ""}), 400, "worker: "),
        (json!({"address": BOB, "network": "::1"}), 400, "either"),
        (json!({"address": BOB, "duration_ms": 0}), 400, "one year"),
    ] {
        let (found, response) = admin.create_ban(body).await?;
        assert_eq!(found, status, "{response}");
        assert!(response.to_string().contains(text), "{response}");
    }
    Ok(())
}

#[tokio::test]
async fn ledger_and_connected_workers_are_merged_across_pages() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let source =
        WorkerSource { node_id: 2, ip: "203.0.113.7".into(), connections: 1, user_agent: None };
    let connected = ["attic", "cellar"].map(|name| ((0, name.to_owned()), vec![source.clone()]));
    *admin.socket.control.connections.lock().expect("no panic") =
        Connections { by_worker: connected.into(), unavailable_node_ids: vec![3] };
    let path = format!("/admin/v1/miners/{ALICE}/workers?limit=2");
    let first = admin.socket.get(&path).await?;
    assert_eq!(first["items"][0]["sources"][0]["ip"], "203.0.113.7");
    assert_eq!(first["items"][1]["name"], "cellar");
    assert!(first["items"][1]["last_share_at_ms"].is_null(), "{first}");
    assert_eq!(first["next_after"], "cellar");
    assert_eq!(first["summary"]["workers"], 3);
    assert_eq!(first["unavailable_node_ids"], json!([3]));
    let last = admin.socket.get(&format!("{path}&after=cellar")).await?;
    assert_eq!(last["items"][0]["name"], "garage");
    assert_eq!(last["items"][0]["sources"], json!([]));
    assert!(last["next_after"].is_null(), "{last}");
    Ok(())
}

#[tokio::test]
async fn top_miners_are_ranked_by_hashrate_with_their_share_of_the_pool() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    admin.pool.credit(ALICE, "attic", 30_000_000)?;
    admin.pool.credit(BOB, "rig", 10_000_000)?;
    let top = admin.socket.get("/admin/v1/miners/top?limit=1").await?;
    assert_eq!(top["items"].as_array().map(Vec::len), Some(1), "{top}");
    let first = &top["items"][0];
    assert_eq!(first["address"], ALICE);
    assert_eq!(first["workers"], 2);
    let share: f64 = first["share_of_pool"].as_str().context("no share")?.parse()?;
    assert!((0.74..0.76).contains(&share), "{first}");
    Ok(())
}

#[tokio::test]
async fn pool_workers_are_paged_by_whole_miners_with_their_own_connections() -> anyhow::Result<()> {
    let admin = TestAdmin::start().await?;
    let miners = admin.socket.get("/admin/v1/miners").await?;
    let address =
        |position: usize| miners["items"][position]["address"].as_str().context("no miner");
    let (first, second) = (address(0)?, address(1)?);
    admin.pool.credit(second, "rig", 10_000_000)?;
    let user_agent = Some("XMRig/6".to_owned());
    let source = WorkerSource { node_id: 2, ip: "203.0.113.7".into(), connections: 1, user_agent };
    let connected = ["new", "rig"].map(|name| ((1, name.to_owned()), vec![source.clone()]));
    admin.pool.credit(first, "rig", 1_000)?;
    admin.socket.control.connections.lock().expect("no panic").by_worker = connected.into();
    let page = admin.socket.get("/admin/v1/workers").await?;
    let rows = page["items"].as_array().context("no items")?.iter();
    let programs = rows.filter(|row| row["sources"][0]["user_agent"] == "XMRig/6");
    let found = programs.map(|row| json!([row["address"], row["name"], row["hashrate"] != 0]));
    assert_eq!(
        Vec::from_iter(found),
        [json!([second, "new", false]), json!([second, "rig", true])]
    );
    assert!(page["next_after"].is_null(), "{page}");

    admin.socket.control.connections.lock().expect("no panic").by_worker.clear();
    admin.pool.credit_farm(first, 1_000)?;
    let farm = admin.socket.get("/admin/v1/workers").await?;
    assert!(farm["items"].as_array().is_some_and(|items| items.len() > 1_000));
    assert_eq!(farm["next_after"], first);
    let rest = admin.socket.get(&format!("/admin/v1/workers?after={first}")).await?;
    assert_eq!(rest["items"][0]["address"], second);
    assert!(rest["next_after"].is_null(), "{rest}");
    Ok(())
}
