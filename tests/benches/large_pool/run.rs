//! One run: a period with blocks, payouts and a backup, and then one without blocks.
//!
//! One follower serves all pages and creates the backup. Costs are measured on the other, and the
//! cost of a block is what that node consumes beyond its rate in the second period.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::pages::{Visitors, Visits};
use raftpool_tests::wait;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep};

use crate::miners::{self, Miner, Tally};
use crate::usage::{Period, Sample, Usage};
use crate::{Figures, Plan, setup};

/// Minimum time for the pages to connect and for caches to fill.
const WARM_UP: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const DAY_SECONDS: f64 = 86_400.0;

struct Phase {
    used: Period,
    shares: Tally,
    visits: Visits,
}

#[derive(Default)]
struct Settlement {
    backlog_max: usize,
    longest_wait: Duration,
    undistributed: usize,
}

pub async fn measure(plan: &Plan) -> Result<Figures> {
    let files = plan.connections + 4 * plan.pages + 1_000;
    raftpool_server::system::raise_open_file_limit(files)
        .ok()
        .context("the open file limit is too low")?;
    let miners = miners::generate(plan.addresses)?;
    let pool = setup::start_cluster(plan, &miners).await?;
    let figures = measure_pool(plan, &pool, &miners).await;
    for member in pool.members() {
        for line in member.process.log().lines().filter(|it| it.contains("releasing miners")) {
            eprintln!("node {}: {line}", member.id);
        }
    }
    figures.inspect_err(|_| pool.keep_files())
}

async fn measure_pool(plan: &Plan, pool: &ClusterPool, miners: &[Miner]) -> Result<Figures> {
    let started = Instant::now();
    let blocks = setup::fill_ledger(plan, pool, miners).await?;
    let record_bytes = setup::stop_nodes(pool).await?;
    setup::restart_nodes(pool).await?;
    let nodes = setup::mining_addresses(pool).await?;
    let leader = pool.leader().await?;
    let visited = pool.member(leader % 3 + 1)?;
    let measured = pool.member(visited.id % 3 + 1)?;
    let mut tasks = JoinSet::new();
    let responses = miners::start(plan, miners, &nodes, &mut tasks).await?;
    let visitors = start_visitors(plan, pool, &visited, miners, &mut tasks).await?;
    // A large pool credits its first block alone, and later ones in groups.
    let (first, blocks) = blocks.split_at(1);
    find_blocks(plan, pool, &measured, first, WARM_UP).await?;
    eprintln!("measuring node {}, after {:.0?} of preparation", measured.id, started.elapsed());

    let term =
        async || wait::until_ok("the term", || measured.process.metric("raftpool_raft_term")).await;
    let first_term = term().await?;
    let mut previous = Sample::take(pool, &measured).await?;
    let mut end_phase = async || {
        let sample = Sample::take(pool, &measured).await?;
        let used = sample.since(&previous);
        previous = sample;
        anyhow::Ok(Phase { used, shares: responses.take(), visits: visitors.take() })
    };
    end_phase().await?;
    let earlier_payouts = payouts(&measured).await?;
    let backup = tokio::spawn(back_up(visited, plan.block_interval));
    let settlement = find_blocks(plan, pool, &measured, blocks, plan.block_interval).await?;
    let busy = end_phase().await?;
    sleep(plan.quiet).await;
    let quiet = end_phase().await?;
    tasks.shutdown().await;

    let mut figures = load_figures(plan, &quiet, &busy);
    figures.extend([
        ("Most blocks waiting for distribution", settlement.backlog_max as f64),
        ("Longest wait for distribution, s", settlement.longest_wait.as_secs_f64()),
        ("Blocks left undistributed", settlement.undistributed as f64),
        ("Payouts", payouts(&measured).await? - earlier_payouts),
        ("Backups", f64::from(backup.await?.inspect_err(|error| eprintln!("{error:#}")).is_ok())),
        ("Elections", term().await? - first_term),
    ]);
    let growth = setup::stop_nodes(pool).await? - record_bytes;
    figures.push((
        "State growth per block, uncompressed, MB",
        growth / 1e6 / (1 + plan.blocks) as f64,
    ));
    Ok(figures.into_iter().map(|(label, value)| (label.to_owned(), value)).collect())
}

/// Opens the pages on `visited` and scrapes every node, until `tasks` is dropped.
async fn start_visitors(
    plan: &Plan,
    pool: &ClusterPool,
    visited: &Member,
    miners: &[Miner],
    tasks: &mut JoinSet<()>,
) -> Result<Visitors> {
    let visitors = Visitors::default();
    let addresses = miners.iter().map(|miner| miner.address.clone()).cycle();
    visitors.open_pages(visited, addresses.take(plan.pages as usize).collect(), tasks).await?;
    for member in pool.members() {
        tasks.spawn(visitors.clone().scrape(member));
    }
    Ok(visitors)
}

/// Records a block in each interval, and waits until `observer` has distributed them all.
async fn find_blocks(
    plan: &Plan,
    pool: &ClusterPool,
    observer: &Member,
    blocks: &[String],
    interval: Duration,
) -> Result<Settlement> {
    let mut settlement = Settlement::default();
    let mut waiting = Vec::new();
    let mut blocks = blocks.iter();
    let mut due = Instant::now();
    loop {
        if Instant::now() >= due {
            if let Some(hash) = blocks.next() {
                setup::record_block(pool, hash, None).await?;
                waiting.push((hash, Instant::now()));
                due += interval;
            } else if waiting.last().is_none_or(|(_, at)| at.elapsed() > plan.settlement_timeout) {
                return Ok(Settlement { undistributed: waiting.len(), ..settlement });
            }
        }
        settlement.backlog_max = settlement.backlog_max.max(waiting.len());
        sleep(POLL_INTERVAL).await;
        while let Some((hash, found_at)) = waiting.first() {
            settlement.longest_wait = settlement.longest_wait.max(found_at.elapsed());
            let block = observer.process.api(&format!("/api/v1/blocks/{hash}")).await;
            if !block.is_ok_and(|block| block["is_handed_out"] == true) {
                break;
            }
            waiting.remove(0);
        }
    }
}

async fn back_up(member: Arc<Member>, delay: Duration) -> Result<String> {
    sleep(delay).await;
    spawn_blocking(move || member.process.run_cli(&["backup", "create"], &[])).await?
}

async fn payouts(member: &Member) -> Result<f64> {
    let newest = wait::until_ok("the payouts", || member.process.api("/api/v1/payouts")).await?;
    Ok(newest["items"][0]["id"].as_f64().unwrap_or(0.0))
}

fn load_figures(plan: &Plan, quiet: &Phase, busy: &Phase) -> Vec<(&'static str, f64)> {
    let rate = |count: f64| count / quiet.used.seconds;
    let per_block = |count: fn(Usage) -> f64| {
        let for_shares = rate(count(quiet.used.node)) * busy.used.seconds;
        (count(busy.used.node) - for_shares) / plan.blocks as f64
    };
    let total = |count: fn(&Phase) -> u64| (count(quiet) + count(busy)) as f64;
    let block_bytes = per_block(|used| used.written_bytes);
    let daily_bytes = DAY_SECONDS * rate(quiet.used.node.written_bytes);
    let daily_block_bytes = block_bytes * DAY_SECONDS / plan.block_interval.as_secs_f64();
    let monthly_traffic = 30.0 * DAY_SECONDS * rate(quiet.used.traffic_bytes);
    let page_days = plan.pages.max(1) as f64 * busy.used.seconds / DAY_SECONDS;
    vec![
        ("Accepted shares per second", rate(quiet.shares.replies.len() as f64)),
        ("Reply p50 without blocks, ms", quiet.shares.reply_ms(50)),
        ("Reply p99 without blocks, ms", quiet.shares.reply_ms(99)),
        ("Reply p50 with blocks, ms", busy.shares.reply_ms(50)),
        ("Reply p99 with blocks, ms", busy.shares.reply_ms(99)),
        ("CPU without blocks and hashing, % of a core", 100.0 * rate(quiet.used.node.cpu_seconds)),
        ("CPU time per block, ms", 1e3 * per_block(|used| used.cpu_seconds)),
        ("Written per block, MB", block_bytes / 1e6),
        ("Log syncs per second", rate(quiet.used.node.syncs)),
        ("Written per day without blocks, GB", daily_bytes / 1e9),
        ("Written per day with blocks, GB", (daily_bytes + daily_block_bytes) / 1e9),
        ("Raft traffic per month, whole cluster, GB", monthly_traffic / 1e9),
        ("Received per open page and day, MB", busy.visits.bytes as f64 / 1e6 / page_days),
        ("Requests", total(|phase| phase.visits.requests)),
        ("Failed requests", total(|phase| phase.visits.failures)),
        ("Rejected shares", total(|phase| phase.shares.rejected)),
        ("Released miners", total(|phase| phase.shares.disconnected)),
    ]
}
