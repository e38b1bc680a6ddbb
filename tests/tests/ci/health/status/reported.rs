//! Gives the three views the reports of a simulated cluster. `raftpool status` reads them from a mock
//! of the admin socket.

mod links;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, bail, ensure};
use raftpool_alarms::{Alarm, AlarmKind, Effect};
use raftpool_api::cluster::node_types::Daemon;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Nodes};
use raftpool_api::health::PoolHealth;
use raftpool_health::outcomes::{Loss, Outcomes, RecentBlocks};
use raftpool_health::{Gauges, NodeHealth, evaluate, merge_coin_findings};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::testing::SAMPLE_COIN;
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::processes::MINERS;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};

use super::{CASES, Experience, status};

#[tokio::test(flavor = "multi_thread")]
async fn all_views_agree_on_every_reported_cause() -> Result<()> {
    let node = MockNode::start()?;
    node.expect(healthy()?, Experience::Working, None)?;
    for (cause, experience, _) in CASES {
        let mut cluster = healthy()?;
        let spared = if *experience == Experience::Working { 2 } else { 0 };
        for member in &mut cluster.nodes[spared..] {
            member.serving = experience.can_mine();
            report(member, cause)?;
        }
        node.expect(cluster, *experience, Some(cause)).context(*cause)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pool_works_while_one_node_does() -> Result<()> {
    let node = MockNode::start()?;
    let kinds = AlarmKind::ALL.iter().filter(|kind| {
        use Effect::{DisablesDaemons, DisablesWallet, ReleasesMiners};
        matches!(kind.effect(), DisablesDaemons | DisablesWallet | ReleasesMiners)
    });
    for cause in kinds.map(|kind| kind.as_str()).chain(["DrainedTooLong"]) {
        let mut cluster = healthy()?;
        for member in &mut cluster.nodes[1..] {
            member.serving = false;
            report(member, cause)?;
        }
        node.expect(cluster, Experience::Working, Some(cause)).context(cause)?;
    }
    // Nodes that are starting raise no alarm.
    let mut starting = healthy()?;
    starting.nodes.iter_mut().for_each(|member| member.serving = false);
    evaluate(&mut starting, None, now_ms());
    Experience::Unmined.check("the site", &json!(Nodes::from(starting)))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_of_a_healthy_cluster_fits_one_screen() -> Result<()> {
    let node = MockNode::start()?;
    node.expect(healthy()?, Experience::Working, None)?;
    let expected = "\
Miners can mine, and payouts are running.

Mining       on 3 of 3 nodes, with 21 connections
Workers      7 on node 1, 7 on node 2, 7 on node 3
Hashrate     1.23 MH/s
Shares       99.5 % accepted in the last 5 minutes; responses take 12 ms
Last block   5 minutes ago; recently 100 found, 1 orphaned, 97.3 expected
Next payout  in 2 hours 30 minutes: 1.5 XEL to 3 miners
Wallet       12.5 XEL, and the pool owes 2.9 XEL (checked 5 minutes ago)

Nodes        3 of 3 online; node 1 is the leader
Last backup  5 minutes ago; last copy off the node: none

No problems.
";
    assert_eq!(status(&node.config, &[])?, (0, expected.to_owned()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn all_views_name_a_delayed_provider_and_status_lists_what_is_due() -> Result<()> {
    let node = MockNode::start()?;
    let mut cluster = healthy()?;
    cluster.nodes[0].vitals.get_or_insert_default().delayed_providers = vec!["paypal".into()];
    node.respond("cluster", json!(cluster));
    for view in [json!(Nodes::from(cluster.clone())), json!(PoolHealth::new(cluster, "xelis"))] {
        Experience::Delayed.check("the API", &view)?;
        assert_eq!(view["delayed_methods"], json!(["paypal"]));
    }
    let (code, printed) = status(&node.config, &[])?;
    assert_eq!(code, 1);
    ensure_contains(&printed, "Miners can mine, but PAYPAL PAYOUTS ARE DELAYED.")?;
    ensure_contains(&printed, "Next payout  in 2 hours 30 minutes: 1.5 XEL to 3 miners")?;

    let group = |provider: &str, state: &str| {
        json!({"provider": provider, "state": state, "miners": 2,
            "amount_atomic": "700000000"})
    };
    let mut pool = node.responses.lock().expect("no panic")["/admin/v1/pool"].clone();
    pool["payouts"]["queue"]["miners"] = json!(0);
    pool["payouts"]["sales"] = json!([group("paypal", "due"), group("stripe", "daily_limit")]);
    node.respond("pool", pool);
    let expected = "\
Next payout  delayed: 7 XEL to 2 miners through PayPal
             waits for the daily limit: 7 XEL to 2 miners through Stripe
";
    ensure_contains(&status(&node.config, &[])?.1, expected)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coin_without_daemons_is_one_problem_and_leaves_the_other_working() -> Result<()> {
    let (mut first, mut second) = (healthy()?, healthy()?);
    for member in &mut second.nodes {
        member.serving = false;
        for cause in ["no_daemon", "TemplateStale", "standstill"] {
            report(member, cause)?;
        }
    }
    let mut other = Coin { name: "other".into(), display_name: "Other".into(), ..Coin::default() };
    other.params.id = SAMPLE_COIN;
    let mut findings = Vec::new();
    for (coin, cluster) in [(Coin::default(), &mut first), (other.clone(), &mut second)] {
        evaluate(cluster, None, now_ms());
        findings.push((coin, cluster.findings.clone()));
    }
    let node = MockNode::start()?;
    for (path, mut cluster) in [("cluster", first), ("coins/other/cluster", second)] {
        merge_coin_findings(&mut cluster, findings.clone());
        node.respond(path, json!(cluster));
    }
    let coins = [Coin::default(), other].map(raftpool_api::coins::types::CoinSummary::from);
    node.respond("coins", json!({"index": 1, "ledger_time_ms": 1, "coins": coins}));
    let (code, printed) = status(&node.config, &[])?;
    let verdicts = "xelis        Miners can mine, and payouts are running.\n\
                    other        MINERS CANNOT MINE, and PAYOUTS ARE DELAYED.\n";
    ensure!(code == 2 && printed.starts_with(verdicts), "{printed}");
    ensure!(printed.lines().all(|line| line.len() <= 80), "{printed}");
    ensure!(printed.matches("-> ").count() == 1, "{printed}");
    let words = Vec::from_iter(printed.split_whitespace()).join(" ");
    ensure_contains(&words, "CRITICAL node 1: Other: daemon local is not in use: no response yet")?;
    ensure_contains(&words, "(likewise nodes 2, 3) -> see `raftpool help DaemonUnhealthy`")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_loss_is_one_problem_with_its_cause_and_blocks_no_maintenance() -> Result<()> {
    let node = MockNode::start()?;
    // The hashrate behind the loss, a cause on the same node, and the only runbook to follow.
    for (hashrate, cause, runbook) in [
        (49, None, None),
        (50, None, Some("RejectRateHigh")),
        (50, Some("TemplateStale"), Some("TemplateStale")),
    ] {
        let mut cluster = healthy()?;
        cluster.nodes[0].hashrate = Some(1_000_u64.into());
        cluster.nodes[1].vitals.get_or_insert_default().outcomes = Some(Outcomes {
            rejected: Some(Loss { percent: 33, hashrate }),
            delayed: Some(Loss { percent: 90, hashrate }),
            reject_reason: Some("stale".into()),
            ..Outcomes::default()
        });
        if let Some(cause) = cause {
            report(&mut cluster.nodes[1], cause)?;
        }
        node.expect(cluster.clone(), Experience::Working, runbook)?;
        evaluate(&mut cluster, None, now_ms());
        assert_eq!(cluster.problems.is_empty(), cause.is_none());
        let printed: Value = serde_json::from_str(&status(&node.config, &["--json"])?.1)?;
        let panel = json!(PoolHealth::new(cluster, "xelis"));
        for shown in [&printed["problems"], &panel["findings"]] {
            let loss = "33 % of the shares are rejected, most as `stale`";
            ensure!(shown[0].to_string().contains(loss) == runbook.is_some(), "{shown}");
            ensure!(shown[1].is_null(), "{shown}");
        }
    }
    Ok(())
}

fn five_minutes_ago() -> u64 {
    now_ms() - 301_000
}

fn healthy() -> Result<ClusterStatus> {
    let gauges = Gauges {
        backup_at_ms: Some(five_minutes_ago()),
        wallet_atomic: Some(1_250_000_000_u64.into()),
        wallet_at_ms: Some(five_minutes_ago()),
        wallet_owed_atomic: Some(290_000_000_u64.into()),
        ..Gauges::default()
    };
    let blocks = RecentBlocks { found: 100, orphaned: 1, expected_milli: 97_345, orphan_run: None };
    let outcomes = Outcomes {
        accepted_shares: 398,
        rejected_shares: 2,
        response_ms: 12,
        blocks: Some(blocks),
        ..Outcomes::default()
    };
    let vitals = NodeHealth { gauges, outcomes: Some(outcomes), ..NodeHealth::default() };
    let nodes = [(1, "leader"), (2, "follower"), (3, "follower")].map(|(id, role)| {
        json!({
            "id": id, "address": "node:5078", "reachable": true, "serving": true, "role": role,
            "is_voter": true, "connections": 7, "errors": [], "vitals": vitals,
            "is_mining_only": false, "unreachable_ids": [],
        })
    });
    Ok(serde_json::from_value(json!({
        "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy", "leader_id": 1,
        "term": 1, "next_node_id": 4, "nodes": nodes,
        "round_trip_max_ms": 100, "findings": [],
    }))?)
}

/// Changes a node's report as the cause would.
fn report(node: &mut ClusterNode, cause: &str) -> Result<()> {
    let vitals = node.vitals.get_or_insert_default();
    if let Some(kind) = AlarmKind::from_name(cause) {
        vitals.faults.push(Alarm::new(kind, "details").into());
        if kind == AlarmKind::NoDaemon {
            let daemon =
                Daemon { name: "local".into(), healthy: false, height: None, problem: None };
            vitals.daemons.push(daemon);
        }
        return Ok(());
    }
    match cause {
        "DrainedTooLong" => (node.serving, node.drain_phase) = (true, Some("drained".into())),
        "NodeDown" | "InsufficientMembers" => node.reachable = false,
        "NoLeader" => node.role = "candidate".into(),
        "TemplateStale" => vitals.gauges.template_age_ms = Some(61_000),
        // This is in the ledger.
        "PayoutsPaused" => {}
        _ => bail!("cannot report {cause}"),
    }
    Ok(())
}

type Responses = Arc<Mutex<BTreeMap<String, Value>>>;

/// An admin socket with prepared responses.
struct MockNode {
    config: PathBuf,
    responses: Responses,
    _directory: TempDir,
}

impl MockNode {
    fn start() -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let config = directory.path().join("raftpool.toml");
        let text = format!(
            "[pool]\nnetwork = \"devnet\"\naddress = \"{}\"\n[node]\ndata_directory = \".\"\n\
             [daemon]\nurls = [\"http://127.0.0.1:1\"]\n",
            MINERS[0]
        );
        std::fs::write(&config, text)?;
        let listener = UnixListener::bind(directory.path().join("admin.sock"))?;
        let node = Self { config, responses: Responses::default(), _directory: directory };
        let responses = node.responses.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                answer(stream, &responses).await.expect("a response");
            }
        });
        let mut recorded: Value = serde_json::from_str(&read("dashboard/responses.json")?)?;
        let mut pool = recorded["responses"]["/api/v1/pool"].take();
        pool["hashrate"] = json!(1_234_567);
        pool["last_block_found_at_ms"] = json!(five_minutes_ago());
        pool["accounts"]["liabilities_atomic"] = json!("320000000");
        pool["payouts"] = json!({
            "open_payouts": [],
            "next_earliest_at_ms": now_ms() + 9_059_000,
            "queue": {"index": 1, "miners": 3, "amount_atomic": "150000000"},
        });
        node.respond("pool", pool);
        Ok(node)
    }

    fn respond(&self, path: &str, body: Value) {
        self.responses.lock().expect("no panic").insert(format!("/admin/v1/{path}"), body);
    }

    fn expect(
        &self,
        mut cluster: ClusterStatus,
        experience: Experience,
        cause: Option<&str>,
    ) -> Result<()> {
        evaluate(&mut cluster, cause.filter(|cause| *cause == "PayoutsPaused"), now_ms());
        self.respond("cluster", json!(cluster));
        experience.check("the site", &json!(Nodes::from(cluster.clone())))?;
        experience.check("the panel", &json!(PoolHealth::new(cluster, "xelis")))?;
        experience.check_status(&self.config, cause)
    }
}

async fn answer(mut stream: UnixStream, responses: &Responses) -> Result<()> {
    let mut lines = BufReader::new(&mut stream).lines();
    let request = lines.next_line().await?.context("a request")?;
    while lines.next_line().await?.is_some_and(|line| !line.is_empty()) {}
    let path = request.split(' ').nth(1).context("a path")?;
    let body = responses.lock().expect("no panic").get(path).cloned();
    let code = if body.is_some() { 200 } else { 404 };
    let body = body.unwrap_or_default().to_string();
    let length = body.len();
    let head =
        format!("HTTP/1.1 {code} -\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n");
    Ok(stream.write_all((head + &body).as_bytes()).await?)
}
