//! Estimates the cost that incentive rules would have had over the last 30 full days.
//!
//! Per-miner fees are not recorded while incentives are off. The fees of blocks and paid work are
//! therefore read from the journal and spread over the miners by work, using the tier that each
//! would have had on each day. A miner is counted under the scheme by which it was last paid.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_proto::command::{Account, Incentives, Scheme, Settings};
use raftpool_proto::ledger::EntryKind;
use raftpool_proto::ledger::block::End;

use super::rules::rebate_bps;
use super::tier_metrics::{DailyWork, LOYALTY_DAYS, Member};
use crate::accounting::fees::{bonus_pool_bps, set_aside_bps};
use crate::accounting::journal::view::{JournalEntry, JournalQuery};
use crate::accounting::settings::{fee_bps, is_offered};
use crate::mining::shares::schemes::is_paid_per_share;
use crate::storage::arithmetic::{WHOLE_BPS, basis_points, share_of};
use crate::storage::key;
use crate::storage::period::{Period, day_of, start_ms};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::version::Rule;

const DAYS: u64 = 30;
const ENTRIES_PER_STEP: usize = 5_000;
const MINERS_PER_STEP: usize = 250;
/// Number of statement lines searched for a miner's latest earnings.
const LINES_SCANNED_MAX: usize = 12;

/// The estimated cost of incentive rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cost {
    pub period: Period,
    /// Fees paid by miners.
    pub fees_atomic: u64,
    pub rebates_atomic: u64,
    /// Commissions for the existing referrals.
    pub commissions_atomic: u64,
    /// Contributions to the bonus pool.
    pub bonus_pool_atomic: u64,
    /// Total of all three if every miner had the highest rebate and a referrer.
    pub at_most_atomic: u64,
    /// Number of addresses with work.
    pub miners: u64,
    /// Number of addresses with a rebate on any day.
    pub miners_with_rebate: u64,
}

/// Computes a [`Cost`] incrementally, because it reads every miner. Each step may use a newer view,
/// since past days do not change.
#[derive(Debug, Clone)]
pub struct Forecast {
    rules: Incentives,
    set_aside_bps: u32,
    cost: Cost,
    /// Position from which to continue reading the journal; `None` once that is complete.
    journal: Option<JournalQuery>,
    last_miner: u64,
    /// Miners beyond `last_miner` that were already counted with their account.
    counted: BTreeSet<u64>,
    /// Block fees by scheme. `paid_atomic` is the total paid by PPS and FPPS.
    block_fees_atomic: BTreeMap<Scheme, u64>,
    paid_atomic: u64,
    /// Scheme of each finder's newest block.
    finders: BTreeMap<String, Scheme>,
    work: BTreeMap<Scheme, WeightedWork>,
}

/// Work weighted in basis points: the total, the rebated part, and the non-rebated part of referred
/// work.
#[derive(Debug, Clone, Copy, Default)]
struct WeightedWork {
    all: u128,
    rebated: u128,
    referred: u128,
}

impl Forecast {
    /// Starts a forecast for the incentives in `settings`, covering the days before that of
    /// `now_ms`.
    pub fn new(settings: &Settings, now_ms: u64) -> Self {
        let period = Period::ending(day_of(now_ms).saturating_sub(1), DAYS);
        Self {
            rules: settings.incentives.as_deref().cloned().unwrap_or_default(),
            set_aside_bps: set_aside_bps(settings),
            cost: Cost {
                period,
                fees_atomic: 0,
                rebates_atomic: 0,
                commissions_atomic: 0,
                bonus_pool_atomic: 0,
                at_most_atomic: 0,
                miners: 0,
                miners_with_rebate: 0,
            },
            journal: Some(JournalQuery::Since(start_ms(period.first_day))),
            last_miner: 0,
            counted: BTreeSet::new(),
            block_fees_atomic: BTreeMap::new(),
            paid_atomic: 0,
            finders: BTreeMap::new(),
            work: BTreeMap::new(),
        }
    }

    /// Continues for some tens of milliseconds, and returns the cost once everything has been read.
    pub fn step(&mut self, view: &LedgerView<'_>) -> Result<Option<Cost>> {
        if let Some(query) = self.journal.take() {
            for entry in view.journal(query, ENTRIES_PER_STEP)? {
                if !self.cost.period.contains(day_of(entry.time_ms)) {
                    self.journal = None;
                    break;
                }
                self.journal = Some(JournalQuery::After(Some((entry.index, entry.kind))));
                self.count_entry(view, &entry)?;
            }
            return Ok(None);
        }
        let current = view.settings()?.unwrap_or_default();
        let miners = view.load(key::totals())?.unwrap_or_default().miners;
        let history = Period::ending(self.cost.period.last_day, DAYS + LOYALTY_DAYS);
        let mut seen = 0;
        while seen < MINERS_PER_STEP && self.last_miner < miners {
            self.last_miner += 1;
            if !self.counted.contains(&self.last_miner) {
                let party = view.party_with_archive(&view.address_of(self.last_miner)?, history)?;
                seen += party.len();
                self.count_party(view, &current, &party)?;
            }
            self.counted.remove(&self.last_miner);
        }
        Ok((self.last_miner >= miners).then(|| self.total_cost(&current)))
    }

    /// Returns the number of miners read so far. Miners are read after the journal.
    pub fn miners_read(&self) -> u64 {
        self.last_miner
    }

    fn count_entry(&mut self, view: &LedgerView<'_>, entry: &JournalEntry) -> Result<()> {
        match (entry.kind, entry.block_number) {
            (EntryKind::WorkPaid, _) => {
                let paid = entry.amounts.get(&Account::Mature);
                self.paid_atomic += paid.map_or(0, |paid| paid.unsigned_abs());
            }
            (EntryKind::BlockSettled, Some(number)) => {
                let block = view.load(key::block(number))?.unwrap_or_default();
                if let Some(End::Settled(settled)) = &block.end {
                    let fees_atomic = self.block_fees_atomic.entry(block.scheme()).or_default();
                    *fees_atomic += settled.fee_atomic;
                    self.finders.insert(block.miner.clone(), block.scheme());
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn count_party(
        &mut self,
        view: &LedgerView<'_>,
        current: &Settings,
        party: &[Member],
    ) -> Result<()> {
        let period = self.cost.period;
        let joint = DailyWork::combine(party);
        let is_lasting = view.has_rule(Rule::LastingLoyalty)?;
        let metrics = |day| (day, joint.tier_metrics(day, party.len(), is_lasting));
        let daily_metrics: Vec<_> = (period.first_day..=period.last_day).map(metrics).collect();
        for member in party {
            let number = member.miner.number;
            let is_new = number >= self.last_miner && self.counted.insert(number);
            if !is_new || member.days.work(period) == 0 {
                continue;
            }
            let referral = view.earning_referral(&member.address, number)?;
            let referred = referral.map(|(referral, _)| referral.first_day..=referral.last_day);
            let found_by = self.finders.get(&member.address).copied();
            let scheme = scheme_of(view, current, &member.address, found_by)?;
            let sums = self.work.entry(scheme).or_default();
            let rebated_before = sums.rebated;
            for (day, metrics) in &daily_metrics {
                let work = member.days.work(Period::ending(*day, 1));
                let back = rebate_bps(&self.rules, &member.address, *metrics).min(WHOLE_BPS);
                sums.all += work * u128::from(WHOLE_BPS);
                sums.rebated += work * u128::from(back);
                if referred.as_ref().is_some_and(|days| days.contains(day)) {
                    sums.referred += work * u128::from(WHOLE_BPS - back);
                }
            }
            self.cost.miners += 1;
            self.cost.miners_with_rebate += u64::from(sums.rebated > rebated_before);
        }
        Ok(())
    }

    fn total_cost(&self, current: &Settings) -> Cost {
        let work_of = |scheme| self.work.get(&scheme).copied().unwrap_or_default();
        let paid_work = work_of(Scheme::Pps).all + work_of(Scheme::Fpps).all;
        let mut fees = self.block_fees_atomic.clone();
        for scheme in [Scheme::Pps, Scheme::Fpps] {
            let paid_atomic = share_of(self.paid_atomic, work_of(scheme).all, paid_work);
            let fee_bps = fee_bps(current, scheme);
            let fee_atomic = share_of(paid_atomic, fee_bps.into(), (WHOLE_BPS - fee_bps).into());
            fees.insert(scheme, fee_atomic);
        }
        let mut cost = self.cost;
        let mut referred_atomic = 0;
        for (scheme, fee_atomic) in fees {
            let work = work_of(scheme);
            // Extrapolated fees are not bounded by the supply.
            let fee_atomic = fee_atomic.min(u64::MAX - cost.fees_atomic);
            cost.fees_atomic += fee_atomic;
            cost.rebates_atomic += share_of(fee_atomic, work.rebated, work.all);
            referred_atomic += share_of(fee_atomic, work.referred, work.all);
        }
        let paid_atomic = cost.fees_atomic - cost.rebates_atomic;
        cost.commissions_atomic = basis_points(referred_atomic, self.rules.referral_bps);
        cost.bonus_pool_atomic = basis_points(paid_atomic, bonus_pool_bps(&self.rules));
        cost.at_most_atomic = basis_points(cost.fees_atomic, self.set_aside_bps);
        cost
    }
}

/// Returns the scheme by which a miner was last paid. The journal does not distinguish PPS from
/// FPPS. In that case, and if nothing was paid, this falls back to the miner's newest block, its
/// preference and the pool's default.
fn scheme_of(
    view: &LedgerView<'_>,
    current: &Settings,
    address: &str,
    found_by: Option<Scheme>,
) -> Result<Scheme> {
    let preferred = view.load(key::preferences(address))?.unwrap_or_default();
    let default_scheme = current.default_scheme();
    let likely = [preferred.scheme(), default_scheme, Scheme::Fpps, Scheme::Pps];
    let offered = likely.into_iter().filter(|it| is_offered(current, *it));
    let mut likely = found_by.into_iter().chain(offered);
    for (entry, _) in view.statement(address, None, LINES_SCANNED_MAX)? {
        if let Some(number) = entry.block_number {
            return Ok(view.load(key::block(number))?.unwrap_or_default().scheme());
        }
        if entry.kind == EntryKind::WorkPaid {
            let paid_at_once = likely.find(|scheme| is_paid_per_share(*scheme));
            return Ok(paid_at_once.unwrap_or(Scheme::Pps));
        }
    }
    Ok(likely.next().unwrap_or(default_scheme))
}
