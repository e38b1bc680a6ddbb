//! Runs the load generator against real nodes and compares its report with the ledger.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::run;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::{tls, wait};
use raftpool_xelis_miner::load::{LoadReport, ShareKind};
use serde_json::json;

/// Longer than any test. Each test stops its load explicitly.
const UNTIL_STOPPED: &str = "--duration=3600";
const SHARES: &str = "raftpool_stratum_shares_total";
const ACCEPTED: &str = "raftpool_stratum_shares_total{result=\"accepted\"}";

/// The load generator requires that every hash is a valid share.
fn options() -> PoolOptions {
    PoolOptions { share_difficulty: 1, hashing: true, ..PoolOptions::default() }
}

/// Returns the rejected shares by error code, from the node's metrics. The ledger counts rejections
/// only for workers that already have an accepted share.
async fn rejections_by_code(node: &NodeProcess) -> Result<BTreeMap<i64, u64>> {
    let mut codes = BTreeMap::<_, u64>::new();
    for (reason, code) in [
        ("malformed", 20),
        ("overloaded", 20),
        ("stale", 21),
        ("job_not_found", 21),
        ("duplicate", 22),
        ("low_difficulty", 23),
    ] {
        let name = format!("raftpool_stratum_shares_total{{result=\"{reason}\"}}");
        *codes.entry(code).or_default() += node.metric(&name).await? as u64;
    }
    codes.retain(|_, count| *count > 0);
    Ok(codes)
}

async fn wait_for_more_shares(node: &NodeProcess, count: u32) -> Result<()> {
    let target = node.metric(ACCEPTED).await? + f64::from(count);
    node.wait_for_metric(ACCEPTED, |value| value >= target).await
}

async fn wait_for_rejections(node: &NodeProcess, kinds: &[ShareKind]) -> Result<()> {
    wait::until_true("every kind is rejected", || async {
        let codes = rejections_by_code(node).await?;
        Ok(kinds.iter().filter_map(|kind| kind.expected_code()).all(|it| codes.contains_key(&it)))
    })
    .await
}

fn reported_rejections(report: &LoadReport) -> BTreeMap<i64, u64> {
    let mut codes = BTreeMap::new();
    for rejection in &report.refusals {
        *codes.entry(rejection.code.unwrap_or(0)).or_default() += rejection.count;
    }
    codes
}

/// Starts a pool that bans no miner for its invalid shares, however long a test runs.
async fn start_without_bans(hashing: bool) -> Result<Pool> {
    let sections = "[stratum.bans]\ninvalid_percent = 0\n".into();
    Pool::start(PoolOptions { hashing, sections, ..options() }).await
}

/// Checks that every share got the response for its kind, and that the node counts the same.
async fn check_shares(pool: &Pool, report: &LoadReport, kinds: &[ShareKind]) -> Result<()> {
    ensure!(report.connect_failures.is_empty() && report.disconnects.is_empty(), "{report}");
    ensure!((report.unanswered(), report.unexpected()) == (0, 0), "{report}");
    for kind in kinds {
        ensure!(report.shares.get(kind).is_some_and(|it| it.sent > 0), "{kind:?}: {report}");
    }
    let counted_shares = pool.node.metric(SHARES).await? as u64;
    ensure!(sent_shares(report) == counted_shares, "the node counted {counted_shares}: {report}");
    let miner = pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure!(miner["shares"] == json!(report.accepted()), "{miner}\n{report}");
    let counted = rejections_by_code(&pool.node).await?;
    ensure!(counted == reported_rejections(report), "{counted:?}\n{report}");
    Ok(())
}

fn sent_shares(report: &LoadReport) -> u64 {
    report.shares.values().map(|kind| kind.sent).sum()
}

/// The node does not hash, because a slow verifier would rightly reject some of this load.
#[tokio::test(flavor = "multi_thread")]
async fn load_report_matches_the_ledger() -> Result<()> {
    const CONNECTIONS: u64 = 40;
    let kinds = Vec::from_iter(ShareKind::ALL.into_iter().filter(|kind| *kind != ShareKind::Low));
    let pool = start_without_bans(false).await?;
    pool.network.produce_blocks(2).await?;
    let load = Loadgen::start(
        &[pool.stratum()],
        MINERS[0],
        &[
            "--connections=40",
            "--connects-per-second=100",
            "--shares-per-second=60",
            // A slow node must not build a backlog that outlasts the run.
            "--in-flight=1",
            UNTIL_STOPPED,
            "--stale-percent=10",
            "--stale-age-jobs=6",
            "--duplicate-percent=10",
            "--malformed-percent=10",
            "--source-addresses=4",
        ],
    )?;
    // The chain grows in step with the load, until stale shares refer to real jobs.
    for _ in 0..7 {
        wait_for_more_shares(&pool.node, 30).await?;
        pool.network.produce_block_for(&[&pool.node]).await?;
    }
    wait_for_more_shares(&pool.node, 30).await?;
    wait_for_rejections(&pool.node, &kinds).await?;
    let report = load.stop().await?;
    ensure!((report.connected, report.connects.count) == (CONNECTIONS, CONNECTIONS), "{report}");
    ensure!(report.asked_per_second == Some(60.0), "{report}");
    ensure!((sent_shares(&report) as f64) < 2.0 * 60.0 * report.measured_s, "{report}");
    ensure!(report.latency.count == report.accepted(), "{report}");
    ensure!(report.latency.p50_ms > 0.0 && report.latency.max_ms >= report.latency.p99_ms);
    ensure!(report.fan_out.jobs >= 3 && report.fan_out.last_ms >= report.fan_out.p50_ms);
    ensure!(report.own.cpu_s > 0.0 && report.own.memory_bytes > 0, "{report}");
    ensure!(report.own.memory_per_connection_bytes < 200_000, "{report}");
    check_shares(&pool, &report, &kinds).await
}

/// Each of the two miners has one share in flight, so a valid share waits for at most one hash.
#[tokio::test(flavor = "multi_thread")]
async fn load_report_matches_the_ledger_for_hashed_shares() -> Result<()> {
    let kinds = [ShareKind::Valid, ShareKind::Low];
    let pool = start_without_bans(true).await?;
    pool.network.produce_blocks(2).await?;
    let arguments = [
        "--connections=2",
        "--source-addresses=2",
        "--in-flight=1",
        "--low-percent=50",
        "--shares-per-second=20",
        UNTIL_STOPPED,
    ];
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    wait_for_rejections(&pool.node, &kinds).await?;
    wait_for_more_shares(&pool.node, 10).await?;
    check_shares(&pool, &load.stop().await?, &kinds).await
}

#[tokio::test(flavor = "multi_thread")]
async fn load_generator_supports_tls_and_getwork() -> Result<()> {
    let pool = Pool::start(PoolOptions { has_tls: true, ..options() }).await?;
    pool.network.produce_blocks(2).await?;
    let [certificate, _] = tls::paths(pool.directory());
    let authority = format!("--tls-ca={}", certificate.display());
    let name = format!("--tls-name={}", tls::NAME);
    let common = ["--connections=8", "--shares-per-second=30", UNTIL_STOPPED];
    let api = pool.node.addresses().context("the node runs")?.api;
    let mut accepted = 0;
    for (target, arguments) in [
        (pool.stratum(), &["--tls", &authority, &name][..]),
        (pool.stratum(), &["--tls", "--tls-insecure", "--saturate", "--in-flight=4"][..]),
        (api, &["--protocol=getwork", "--duplicate-percent=20", "--malformed-percent=20"][..]),
    ] {
        let common = common.iter().filter(|argument| {
            // `--shares-per-second` and `--saturate` are mutually exclusive.
            !(argument.starts_with("--shares") && arguments.contains(&"--saturate"))
        });
        let all: Vec<&str> = common.copied().chain(arguments.iter().copied()).collect();
        let load = Loadgen::start(&[target], MINERS[0], &all)?;
        wait_for_more_shares(&pool.node, 40).await?;
        let report = load.stop().await?;
        ensure!((report.connected, report.unexpected()) == (8, 0), "{report}");
        ensure!(report.unanswered() == 0 && report.accepted() >= 40, "{report}");
        accepted += report.accepted();
    }
    let miner = pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure!(miner["shares"] == json!(accepted), "{accepted}: {miner}");

    let wrong = ["--tls", &authority, "--tls-name=other.example", "--duration=1"];
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &wrong)?;
    let report = load.report_within(Duration::from_secs(1)).await?;
    ensure!(report.connected == 0, "{report}");
    let reasons = format!("{:?}", report.connect_failures);
    ensure!(reasons.contains("TLS"), "{reasons}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn simulated_miners_fail_over_when_their_node_dies() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { hashing: false, ..options() },
        ..ClusterOptions::plain()
    })
    .await?;
    pool.network.produce_blocks(2).await?;
    let nodes = pool.members();
    let nodes = nodes.iter().map(|member| member.process.stratum());
    let nodes: Option<Vec<_>> = nodes.collect();
    let load = Loadgen::start(
        &nodes.context("every node serves miners")?,
        MINERS[0],
        &["--connections=30", "--shares-per-second=100", UNTIL_STOPPED],
    )?;
    let leader = pool.leader().await?;
    let other = pool.member(if leader == 1 { 2 } else { 1 })?;
    let path = format!("/api/v1/miners/{}", MINERS[0]);
    let shares = |min: u64| {
        let (other, path) = (&other, &path);
        wait::until("shares are credited", DEADLINE, move || async move {
            let miner = other.process.api_if_found(path).await?;
            let shares = miner.and_then(|miner| miner["shares"].as_u64());
            Ok(shares.filter(|shares| *shares >= min))
        })
    };
    shares(50).await?;
    pool.member(leader)?.process.kill().await;
    wait::until("all miners are on the other nodes", DEADLINE, || async {
        let mut workers = 0;
        for member in pool.running().await {
            workers += member.process.metric("raftpool_stratum_workers").await? as u64;
        }
        Ok((workers == 30).then_some(()))
    })
    .await?;
    wait_for_more_shares(&other.process, 100).await?;
    let report = load.stop().await?;
    ensure!((report.connected, report.connected_at_end) == (30, 30), "{report}");
    ensure!(report.reconnects.count == 10, "a third had to move: {report}");
    ensure!(report.disconnects.values().sum::<u64>() == 10, "{report}");
    ensure!(report.unexpected() == 0, "{report}");
    // P1 and P2: every accepted share is credited exactly once.
    let (accepted, unacknowledged) = (report.accepted(), report.unanswered());
    let credited = shares(accepted).await?;
    ensure!(credited <= accepted + unacknowledged, "{credited} credited: {report}");
    Ok(())
}

#[test]
fn remote_pool_is_rejected_by_default() -> Result<()> {
    let output = run(&["loadgen", "--pool=198.51.100.7:5077", "--address=xet:a"])?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(!output.status.success() && stderr.contains("not on this machine"), "{stderr}");
    Ok(())
}

/// Waits until the node has lengthened the share interval, and has then accepted 300 more shares.
async fn wait_until_regulated(node: &NodeProcess) -> Result<()> {
    wait::until("the share interval is longer", 5 * DEADLINE, || async {
        let interval_s = node.metric("raftpool_stratum_share_interval_seconds").await?;
        Ok((interval_s > 0.2).then_some(()))
    })
    .await?;
    wait_for_more_shares(node, 300).await
}

/// Guarantee P11. The workers would send 3,000 shares per second, several times the hashing
/// capacity of one thread.
#[tokio::test(flavor = "multi_thread")]
async fn more_workers_than_a_node_can_verify_slow_shares_but_lose_no_work() -> Result<()> {
    let mut pool = Pool::start(PoolOptions {
        hashing: true,
        foreign_block_every_ms: 2_000,
        ..PoolOptions::default()
    })
    .await?;
    pool.stop_node().await;
    pool.start_node(&[
        ("RAFTPOOL__STRATUM__VERIFICATION", "cost-only"),
        ("RAFTPOOL__STRATUM__TARGET_SHARE_INTERVAL_MS", "200"),
    ])
    .await?;
    let arguments = "--connections=600 --workers=600 --source-addresses=20 --hashrate=5000 \
                     --difficulty=0 --duration=3600";
    let arguments = Vec::from_iter(arguments.split_whitespace());
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    wait_until_regulated(&pool.node).await?;
    let report = load.stop().await?;
    ensure!(report.connect_failures.is_empty() && report.disconnects.is_empty(), "{report}");
    ensure!(report.refusals.is_empty() && report.unanswered() == 0, "{report}");
    let accepted: u64 = report.work_by_second.iter().map(|work| work.accepted).sum();
    let credited = pool.api("/api/v1/pool").await?["totals"]["work"].take();
    ensure!(credited == json!(accepted.to_string()), "{credited}, not {accepted}: {report}");
    let shown = pool.node.run_cli(&["doctor"], &[]).unwrap_or_else(|it| it.to_string());
    ensure!(shown.contains("shares per second) in use"), "{shown}");
    Ok(())
}
