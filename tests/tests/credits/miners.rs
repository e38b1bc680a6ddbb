//! A set of miners large enough that each phase of Sunday's run takes two steps, and their expected
//! credits, computed independently of the ledger.

use anyhow::{Context, Result, ensure};
use raftpool_ledger::command::Settings;
use raftpool_ledger::incentives::MINERS_PER_STEP;
use raftpool_ledger::testing::set_paused;
use raftpool_ledger::view::{JournalQuery, LedgerView, entry_kind_name};
use raftpool_tests::credits::{BONUS_POOL_ATOMIC, SHARE_ATOMIC, Writer, pps_share};
use raftpool_xelis_chain::signature::SigningKey;
use raftpool_xelis_chain::{Address, Network};

/// The journal entries that the run writes, one per step.
pub const STEPS: [&str; 6] = [
    "rebates_paid",
    "rebates_paid",
    "commissions_paid",
    "commissions_paid",
    "bonus_paid",
    "bonus_paid",
];
const MINERS: usize = MINERS_PER_STEP + 3;
const RESERVE_ATOMIC: u64 = 100_000_000_000;
/// What [`TestMiners::record_work`] records as deposited.
pub const DEPOSITS_ATOMIC: u64 = RESERVE_ATOMIC + BONUS_POOL_ATOMIC;

/// Miner addresses. Each miner was referred by the previous one, and the first by the last.
pub struct TestMiners(pub Vec<String>);

impl TestMiners {
    pub fn new() -> Result<Self> {
        let address = |number: usize| {
            let key = SigningKey::from_uniform_bytes(&[u8::try_from(number)?; 64]);
            Ok(Address::from_key(key.public_key(), Network::Devnet)?.to_string())
        };
        (1..=MINERS).map(address).collect::<Result<_>>().map(Self)
    }

    /// Records the day's work, with payouts paused.
    pub async fn record_work(&self, writer: &Writer, settings: Settings) -> Result<()> {
        writer.enable_incentives(settings, RESERVE_ATOMIC).await?;
        writer.propose(set_paused(true, "test")).await?;
        let shares = (0..MINERS).map(|miner| pps_share(&self.0[miner], weight(miner)));
        writer.credit_shares(shares.collect()).await?;
        for (user_id, miner) in (1..).zip(0..MINERS) {
            let (payee, referred) = (&self.0[miner], &self.0[next(miner)]);
            writer.add_referral(user_id, payee, referred).await?;
        }
        Ok(())
    }

    pub fn assert_credited_once(&self, view: &LedgerView<'_>, day: u64) -> Result<()> {
        for (miner, address) in self.0.iter().enumerate() {
            let credits = view.credits(address, None, 2)?;
            let [credit] = credits[..] else {
                anyhow::bail!("miner {miner} has {credits:?}");
            };
            let part = view.bonus_part(day, address)?.context("no bonus")?;
            let found = [credit.rebate_atomic, credit.commission_atomic, part.amount_atomic];
            ensure!(
                credit.day == day && found == expected_credits(miner),
                "miner {miner}: {found:?}"
            );
            let record = view.miner(address)?.context("no miner")?;
            ensure!(record.earned_atomic == earned(miner), "{record:?}");
        }
        let journal = view.journal(JournalQuery::After(None), 100)?;
        let entries = journal.iter().filter(|entry| entry.day.is_some());
        let kinds: Vec<_> = entries.map(|entry| entry_kind_name(entry.kind)).collect();
        ensure!(kinds == STEPS, "{kinds:?}");
        ensure!(view.accounts()?.incentives_atomic == 0);
        let violations = view.verify()?;
        ensure!(violations.is_empty(), "{violations:?}");
        Ok(())
    }
}

/// Returns the miner's expected earnings from its work and from the daily run.
pub fn earned(miner: usize) -> u64 {
    weight(miner) * SHARE_ATOMIC - fee(miner) + expected_credits(miner).iter().sum::<u64>()
}

/// Returns the rebate, commission and bonus.
fn expected_credits(miner: usize) -> [u64; 3] {
    let rebate = |miner| fee(miner) / if weight(miner) >= 3 { 4 } else { 10 };
    let paid = |miner| fee(miner) - rebate(miner);
    let bonus_pool = BONUS_POOL_ATOMIC + (0..MINERS).map(|each| paid(each) / 10).sum::<u64>();
    let bonus = bonus_pool * weight(miner) / (0..MINERS).map(weight).sum::<u64>();
    [rebate(miner), paid(next(miner)) / 5, bonus]
}

fn fee(miner: usize) -> u64 {
    weight(miner) * SHARE_ATOMIC / 50
}

fn weight(miner: usize) -> u64 {
    1 + miner as u64 % 4
}

fn next(miner: usize) -> usize {
    (miner + 1) % MINERS
}
