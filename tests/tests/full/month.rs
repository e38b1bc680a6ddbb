//! Two pools live through 31 days across a new year, on the defaults and the manual's advice
//! (guarantee P18).
//!
//! Time passes by the hour, and by the minute while an alarm may be on its way, so that alarms have
//! their real delays. It never passes while the pool has work to do. The machine's speed matters
//! only if one hour takes 90 real seconds, because the pool then reports that its miners have stopped.
//!
//! Shares are unhashed, and larger than a node otherwise allows, and elections wait longer, for the
//! sake of busy machines. Duties on a `raftpool_leader::time::Timer` follow the test's clock.
//! Consensus, timeouts and the detection of lost work stay on real time, so their alarms are left to
//! the soak test.
//!
//! | Module | Contents |
//! |---|---|
//! | `setup` | What the manual advises before inviting miners |
//! | `commerce`, `market` | The commercial pool's terms and sellers; the price and the providers |
//! | `miners` | The miners, and the habits of their rigs |
//! | `operator` | The operator's waking hours, and the response to alarms |
//! | `tasks` | The operator's routine work and typo, the stopped farms and the outage |
//! | `stage` | The cluster and the chain, and the passing of time |
//! | `verdict`, `inboxes` | The checks of the chain, the providers and the files, and of the mails |

mod commerce;
mod inboxes;
mod market;
mod miners;
mod operator;
mod setup;
mod stage;
mod tasks;
mod verdict;

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_testkit::{Random, seed, setting};

use self::inboxes::Inboxes;
use self::market::Market;
use self::miners::Miner;
use self::stage::Stage;
use self::verdict::Verdict;

const XEL: u64 = 100_000_000;
const USD: u64 = 100;
const NETWORK_DIFFICULTY: u64 = 81_300_000;
/// The miner's part of a block of the simulated chain, rounded.
const REWARD_ATOMIC: u64 = 44_000_000;
const NEW_YEAR: u64 = 2030;
const NEW_YEAR_MS: u64 = 1_893_456_000_000;
/// The exported files grow, so reading them daily would take most of the test's time.
const DAYS_PER_VERDICT: u64 = 5;

#[tokio::test]
async fn a_commercial_pool_needs_no_rescue() -> Result<()> {
    let weights = vec![50, 12, 9, 7, 6, 5, 4, 3, 2, 2];
    run(Profile { weights, blocks_per_day: 4, is_busy: false }).await
}

#[tokio::test]
async fn a_busy_pool_needs_no_rescue() -> Result<()> {
    let weights = (1..=20).map(|rank| 1_000 / rank).collect();
    run(Profile { weights, blocks_per_day: 60, is_busy: true }).await
}

struct Profile {
    /// Each miner's part of the hashrate, largest first.
    weights: Vec<u64>,
    /// While every rig is on.
    blocks_per_day: u64,
    /// Whether the pool has PPS, exchange addresses and orphans. Otherwise it is commercial, with
    /// gateways and incentives.
    is_busy: bool,
}

struct Month {
    profile: Profile,
    random: Random,
    stage: Stage,
    /// Only for the commercial pool.
    market: Option<Market>,
    miners: Vec<Miner>,
    inboxes: Inboxes,
    verdict: Verdict,
    /// The log index of the mistaken credit, until the operator reverses it.
    typo_index: Option<u64>,
}

async fn run(profile: Profile) -> Result<()> {
    let mut random = Random::new(seed(20_270_105));
    let days = setting("RAFTPOOL_TEST_DAYS", 31);
    let inboxes = Inboxes::start().await?;
    let stage = Stage::start(NEW_YEAR_MS - days / 2 * DAY_MS, &inboxes.server).await?;
    let market = if profile.is_busy {
        None
    } else {
        Some(Market::start(&stage.pool, &mut random, days).await?)
    };
    let miners = miners::create(&profile)?;
    let verdict = Verdict::new(&miners);
    let mut month =
        Month { profile, random, stage, market, miners, inboxes, verdict, typo_index: None };
    month.live(days).await.inspect_err(|_| month.stage.pool.keep_files())
}

impl Month {
    async fn live(&mut self, days: u64) -> Result<()> {
        self.prepare().await?;
        let mut plan = tasks::draw(&mut self.random, &self.profile, days);
        let started = Instant::now();
        for hour in 1..=days * 24 {
            self.live_hour(hour).await.with_context(|| format!("in hour {hour}"))?;
            if hour % (DAYS_PER_VERDICT * 24) == 0 || hour == days * 24 {
                println!("day {} has ended after {:.0?}", hour / 24, started.elapsed());
                self.check_records().await?;
                let holds = |miner: usize| self.verdict.holds(&self.miners[miner].address);
                self.inboxes.check_miners(hour / 24, holds)?;
            }
            self.work(hour, &mut plan).await.with_context(|| format!("after hour {hour}"))?;
        }
        // A shorter run may find too few blocks for a leaver's balance, or for any fees.
        ensure!(plan.is_empty() || days < 31, "these tasks were never possible: {plan:?}");
        ensure!(self.typo_index.is_none(), "no mail has made the operator notice the typo");
        if let Some(market) = self.market.as_ref().filter(|_| days >= 31) {
            ensure!(market.empty_ms().is_some(), "PayPal never ran out");
            ensure!(!market.lacks_funds(), "PayPal never paid again");
            ensure!(!self.verdict.closed_ms.is_empty(), "no sale awaited approval overnight");
        }
        Ok(())
    }

    /// Real time passes meanwhile, so a sale can fall due between the readings of two records.
    async fn check_records(&mut self) -> Result<()> {
        // The minutes of an alarm may have begun a payout.
        self.stage.finish_payouts().await?;
        let market = self.market.as_ref();
        loop {
            let charges = market.map(Market::charges);
            self.stage.await_settlement().await?;
            let result = self.verdict.check(&self.stage, &self.miners, market).await;
            if charges == market.map(Market::charges) {
                return result;
            }
        }
    }

    async fn live_hour(&mut self, hour: u64) -> Result<()> {
        let skipped_ms = self.stage.begin_hour().await?;
        if let Some(market) = &mut self.market {
            market.deliver_refill(hour, self.stage.pool.now_ms()?);
        }
        self.mine(hour).await?;
        self.stage.finish_hour(skipped_ms).await?;
        if self.market.is_some() {
            self.stage.send_sales().await?;
        }
        self.inboxes.check_stopped_farm().await?;
        self.await_alarms().await?;
        self.record_absence(hour).await?;
        self.check_delays().await
    }
}
