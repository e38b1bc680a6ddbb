//! Fee tiers, referrals and bonuses over HTTP. The expected values are derived from the
//! documentation.

mod amounts;
mod privacy;
mod referrals;

use anyhow::{Context, Result};
use raftpool_base::time::DAY_MS;
use raftpool_ledger::Clock;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BonusRules, CreditMiners, FeeTier, Incentives, Scheme};
use raftpool_ledger::testing::{
    change_settings, finalize_version, record_block, sample_share, settle_block,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::browser::{Browser, PASSWORD, Reply};
use crate::groups::column;
use crate::owners::{create_session, miner_path};
use crate::support::{ALICE, BOB, NOW_MS, TestPool, decimal, keys};

const ANNA: &str = "xet:anna";
const CAROL: &str = "xet:carol";
const DAVE: &str = "xet:dave";
/// Each miner's 30-day hashrate in hashes per second. One account owns the first two, and Carol has
/// a manually set rebate.
const MINERS: [(&str, u64); 5] =
    [(ALICE, 61_111), (ANNA, 52_222), (BOB, 7_000), (CAROL, 30_000), (DAVE, 7_000)];
const JOINT_HASHRATE: u64 = 113_333;

/// The day on which the test clock starts.
const FRIDAY: u64 = NOW_MS / DAY_MS;
pub const SUNDAY: u64 = FRIDAY + 2;

const OWN: &str = "/api/v1/account/incentives";
const REFERRER: &str = "/api/v1/account/referrer";
const COMMISSIONS: &str = "/api/v1/account/commissions";

pub fn rules() -> Incentives {
    let tier =
        |(hashrate_min, days_min, rebate_bps)| FeeTier { hashrate_min, days_min, rebate_bps };
    let tiers = [(100_000, 0, 2_500), (5_000, 0, 1_000), (6_000, 60, 4_000)];
    Incentives {
        tiers: tiers.map(tier).into(),
        address_rebates_bps: [(CAROL.into(), 5_000)].into(),
        referral_bps: 1_300,
        bonus: Some(BonusRules {
            mark_bps: 1_000,
            days_min: 1,
            fee_part_bps: 2_000,
            ..BonusRules::default()
        }),
    }
}

pub fn set_rules(pool: &TestPool, rules: Option<Incentives>) -> Result<()> {
    let settings = LedgerView::new(&pool.cluster.state()).settings()?;
    let mut settings = settings.context("no settings")?;
    settings.incentives = rules.map(Box::new);
    pool.propose(change_settings(settings)).map(drop)
}

/// Advances the clock day by day and completes each day's credit run.
pub fn advance_days(pool: &TestPool, days: u64) -> Result<()> {
    for _ in 0..days {
        pool.clock.advance(DAY_MS);
        while LedgerView::new(&pool.cluster.state()).is_credit_due(pool.clock.now_ms())? {
            pool.propose(Body::CreditMiners(CreditMiners {}))?;
        }
    }
    Ok(())
}

/// A pool in which each of [`MINERS`] has mined once.
struct IncentivesFixture {
    pool: TestPool,
    /// The account that owns Alice and Anna. Its commissions are paid to Alice.
    farm: Browser,
    code: String,
}

impl IncentivesFixture {
    async fn new() -> Result<Self> {
        let first = TestPool::empty().await?;
        let pool = first.add_node(keys(), |_| {}, |cluster| cluster).await?;
        pool.set_up()?;
        pool.propose(finalize_version(1))?;
        set_rules(&pool, Some(rules()))?;
        for (miner, hashrate) in MINERS {
            mine(&pool, miner, hashrate)?;
        }
        let farm = pool.register("farm").await?;
        farm.own("farm", ALICE).await?;
        farm.own("farm", ANNA).await?;
        let created = farm.put(REFERRER, json!({"payee": ALICE})).await?;
        let code = serde_json::from_value(created.expect(200)?["referrer"]["code"].take())?;
        Ok(Self { pool, farm, code })
    }

    /// Like [`Self::new`], but with one referred miner and the clock advanced to Monday.
    async fn credited(referred: &str) -> Result<Self> {
        let fixture = Self::new().await?;
        bind(&fixture.owner(referred).await?, referred, &fixture.code).await?.expect(200)?;
        advance_days(&fixture.pool, 3)?;
        fixture.farm.log_in("farm", PASSWORD).await?.expect(201)?;
        Ok(fixture)
    }

    /// Returns a browser with a new wallet session for `address`.
    async fn owner(&self, address: &str) -> Result<Browser> {
        Ok(self.farm.with_bearer(&create_session(&self.pool, address).await?))
    }

    async fn read_public(&self, path: &str) -> Result<Value> {
        read(&self.pool.browser(), &format!("/api/v1/{path}")).await
    }

    async fn read_miner(&self, address: &str, rest: &str) -> Result<Value> {
        self.read_public(&format!("miners/{address}/{rest}")).await
    }
}

/// Finds a solo block, whose fee is 1,000,000.
fn mine(pool: &TestPool, miner: &str, hashrate: u64) -> Result<()> {
    let number = u8::try_from(pool.cluster.proposal_count())?;
    let mut share = sample_share(miner, work(hashrate), 1 << 50);
    share.set_scheme(Scheme::Solo);
    pool.propose(record_block([number; 32], number.into(), share))?;
    pool.propose(settle_block([number; 32], 200_000_000, number.into())).map(drop)
}

fn work(hashrate: u64) -> u64 {
    hashrate * 30 * 86_400
}

async fn bind(browser: &Browser, address: &str, code: &str) -> Result<Reply> {
    browser.put(&miner_path(address, "referral"), json!({"code": code})).await
}

/// Returns the response body without `index` and `ledger_time_ms`.
async fn read(browser: &Browser, path: &str) -> Result<Value> {
    let mut body = browser.get(path).await?.expect(200)?;
    if let Some(fields) = body.as_object_mut() {
        fields.retain(|name, _| name != "index" && name != "ledger_time_ms");
    }
    Ok(body)
}

fn own_credits(address: &str) -> String {
    format!("/api/v1/account/addresses/{address}/credits")
}
