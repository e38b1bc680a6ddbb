//! Benchmarks share latency while the daily run credits a Sunday's rebates, commissions and bonus
//! to many miners. Uses the leader's real loop with the Raft log and RocksDB of a single node.
//!
//! `RAFTPOOL_BENCH_MINERS` (default 100,000) miners have worked on each of `RAFTPOOL_BENCH_DAYS`
//! (7) days. A step reads up to 90 days per miner, so fewer miners with 90 days show the cost in an
//! old pool. `RAFTPOOL_BENCH_SHARES` (2,000) shares per second are proposed in batches on a fixed
//! schedule, and latency is measured from the scheduled time. Sockets and hashing are excluded.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::incentives::start_ms;
use raftpool_ledger::series::Step;
use raftpool_ledger::testing::{change_settings, sample_settings, sample_share};
use raftpool_ledger::{COMMAND_VERSION, Clock};
use raftpool_payout::{PayoutConfig, PayoutService};
use raftpool_raft::{Identity, RaftNode, RaftNodeConfig};
use raftpool_tests::credits::{SUNDAY, Writer, noon_ms, pps_share};
use tokio::task::JoinSet;
use tokio::time::Instant;

const BATCHES_PER_SECOND: u32 = 200;
/// Duration of each baseline measurement, before and after the run.
const QUIET: Duration = Duration::from_secs(15);
/// One in this many miners is new on the Sunday and has its own referrer.
const REFERRED_EVERY: u64 = 100;

#[tokio::main]
async fn main() -> Result<()> {
    let miners = number("RAFTPOOL_BENCH_MINERS", 100_000)?;
    let days = number("RAFTPOOL_BENCH_DAYS", 7)?;
    let batch = number("RAFTPOOL_BENCH_SHARES", 2_000)?.div_ceil(BATCHES_PER_SECOND.into());
    ensure!(miners >= 100 * batch, "at least {} miners", 100 * batch);
    let directory = tempfile::tempdir()?;
    let identity = Identity { cluster_id: [1; 16], node_id: 1 };
    let on_fatal = Arc::new(|reason: &str| panic!("the node stopped: {reason}"));
    let node = RaftNode::start(RaftNodeConfig::new(directory.path(), identity, on_fatal)).await?;
    let (writer, began) = (Writer::new(node.clone(), SUNDAY - days), Instant::now());
    writer.propose(change_settings(sample_settings())).await?;
    node.finalize(COMMAND_VERSION, "bench", "measuring").await?;
    seed(&writer, miners, days).await?;
    println!(
        "{miners} miners with {days} days of work, written in {:.0?}; {BATCHES_PER_SECOND} batches of {batch} shares a second",
        began.elapsed()
    );
    let mut load = Load { writer, miners, batch, sent: 0 };
    let measured = measure(&mut load).await;
    node.shutdown().await;
    measured
}

fn number(variable: &'static str, default: u64) -> Result<u64> {
    std::env::var(variable).map_or(Ok(default), |text| text.parse().context(variable))
}

/// Returns an address of realistic length that does not sort by miner number.
fn address(miner: u64) -> String {
    format!("xet:a{:058x}", miner.wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

async fn seed(writer: &Writer, miners: u64, days: u64) -> Result<()> {
    let all = Vec::from_iter(0..miners);
    let is_new = |miner: &&u64| miner.is_multiple_of(REFERRED_EVERY);
    for day in SUNDAY + 1 - days..SUNDAY {
        writer.set_clock(noon_ms(day));
        for some in all.chunks(1_000) {
            let old = some.iter().filter(|miner| !is_new(miner));
            let shares = old.map(|miner| sample_share(&address(*miner), 1 << 22, 1 << 40));
            writer.credit_shares(shares.collect()).await?;
        }
    }
    writer.set_clock(start_ms(SUNDAY));
    writer.enable_incentives(sample_settings(), 1 << 48).await?;
    for some in all.chunks(1_000) {
        let shares = some.iter().map(|miner| pps_share(&address(*miner), 1));
        writer.credit_shares(shares.collect()).await?;
    }
    for (user_id, miner) in (1..).zip(all.iter().filter(is_new)) {
        let (payee, referred) = (address(miner + 1), address(*miner));
        writer.add_referral(user_id, &payee, &referred).await?;
    }
    Ok(())
}

async fn measure(load: &mut Load) -> Result<()> {
    let writer = load.writer.clone();
    let (sender, points) = mpsc::channel();
    let mut deps = writer.payout_deps()?;
    deps.step_hook = Some(Arc::new(move |_| {
        let _ = sender.send(Instant::now());
    }));
    let service = PayoutService::start(PayoutConfig::default(), deps)?;
    let quiet = |time| Ok(time < QUIET);
    // Warm-up round: RocksDB is still compacting the seeded data.
    load.send_while(quiet).await?;
    println!("{:24}{:>9}{:>10}{:>10}{:>10}", "", "count", "p50", "p99", "longest");
    show("batches before the run", load.send_while(quiet).await?);
    writer.set_clock(start_ms(SUNDAY + 1));
    let has_begun = || Ok::<_, anyhow::Error>(writer.view(|view| view.credit_run())?.day == SUNDAY);
    load.send_while(|_| Ok(!has_begun()?)).await?;
    show("batches during the run", load.send_while(|_| writer.is_due()).await?);
    show("batches after the run", load.send_while(quiet).await?);
    service.shutdown().await;

    let points: Vec<Instant> = points.try_iter().collect();
    let steps = points.chunks_exact(2).map(|pair| pair[1] - pair[0]);
    show("steps of the run", steps.collect());
    let (first, last) = points.first().zip(points.last()).context("no step")?;
    for number in 1..=load.miners {
        let credit = writer.view(|view| view.credit(number, SUNDAY))?;
        ensure!(credit.is_some_and(|credit| credit.rebate_atomic > 0));
    }
    let bonus = writer.view(|view| view.bonus(SUNDAY))?.context("no bonus")?;
    ensure!(bonus.addresses == load.miners && bonus.paid_atomic > 0);
    println!("every miner got a rebate and a bonus in {:.1?}", *last - *first);
    Ok(())
}

/// Submits shares for all miners, round robin.
struct Load {
    writer: Arc<Writer>,
    miners: u64,
    batch: u64,
    sent: u64,
}

impl Load {
    /// Sends batches while `should_continue` returns `true`, and returns the latency of each.
    async fn send_while(
        &mut self,
        should_continue: impl Fn(Duration) -> Result<bool>,
    ) -> Result<Vec<Duration>> {
        let mut ticks = tokio::time::interval(Duration::from_secs(1) / BATCHES_PER_SECOND);
        let (began, mut batches) = (Instant::now(), JoinSet::new());
        while should_continue(began.elapsed())? {
            let shares = (0..self.batch).map(|_| pps_share(&self.next_miner(), 1));
            let shares = shares.collect();
            let (due, writer) = (ticks.tick().await, self.writer.clone());
            batches
                .spawn(async move { writer.credit_shares(shares).await.map(|()| due.elapsed()) });
        }
        batches.join_all().await.into_iter().collect()
    }

    /// Returns the next miner, starting a new span for each pass over the miners.
    ///
    /// A miner's first share in a span is the most expensive, and after midnight every share is a
    /// first share. Making that true at all times isolates the effect of the daily run.
    fn next_miner(&mut self) -> String {
        let miner = self.sent % self.miners;
        if miner == 0 {
            let span_ms = Step::TenMinutes.length_ms();
            self.writer.set_clock(self.writer.now_ms() + span_ms);
        }
        self.sent += 1;
        address(miner)
    }
}

fn show(label: &str, mut times: Vec<Duration>) {
    times.sort();
    let count = times.len();
    let [p50, p99, longest] = [50, 99, 100].map(|percent| {
        let index = count.saturating_sub(1) * percent / 100;
        times.get(index).copied().unwrap_or_default()
    });
    println!("{label:24}{count:>9}{p50:>10.1?}{p99:>10.1?}{longest:>10.1?}");
}
