//! Metrics for fee tiers and bonuses, derived from the existing daily work series.
//!
//! An address is evaluated together with the other addresses that its account owns, which form its
//! party.

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{BonusRules, FeeTier};
use raftpool_proto::ledger as row;
use ruint::aliases::U256;

use crate::accounting::payout_order;
use crate::mining::series::view::{SeriesQuery, Span};
use crate::recipients::user_records::following::{addresses_in, follows_in};
use crate::storage::arithmetic::WHOLE_BPS;
use crate::storage::key;
use crate::storage::period::{Period, day_of, start_ms};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::step::{Owner, Step};

/// Number of days over which the hashrate for a tier is averaged.
pub const HASHRATE_DAYS: u64 = 30;
/// Number of days in which loyal days are counted.
pub const LOYALTY_DAYS: u64 = 90;
/// An active day lapses if the daily work exceeds its own by more than this factor. Otherwise one
/// share a day would earn loyalty for any hashrate.
const GROWTH_MAX: u128 = 1_000;

/// The metrics that determine a fee tier, as of the end of a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TierMetrics {
    /// Number of addresses in the party.
    pub addresses: u32,
    /// Hashes per second, averaged over [`HASHRATE_DAYS`].
    pub hashrate: u64,
    /// Days within [`LOYALTY_DAYS`] that count as active.
    pub loyal_days: u32,
}

impl TierMetrics {
    /// Returns whether all requirements of a tier are met.
    pub fn reaches(self, tier: &FeeTier) -> bool {
        self.hashrate >= tier.hashrate_min && self.loyal_days >= tier.days_min
    }
}

/// Progress towards the requirements of a bonus.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Progress {
    /// Work in the period, in expected hashes.
    pub work: u128,
    /// Days that had work and reached at least half the period's average.
    pub days: u32,
}

impl Progress {
    /// Returns whether all requirements of a bonus are met.
    pub fn reaches(self, rules: &BonusRules, pool_work: u128) -> bool {
        self.work > 0
            && self.work >= min_bonus_work(rules, pool_work)
            && self.days >= rules.days_min
    }
}

/// Returns the minimum work that qualifies for a bonus.
pub(super) fn min_bonus_work(rules: &BonusRules, pool_work: u128) -> u128 {
    let scaled = U256::from(pool_work) * U256::from(rules.mark_bps);
    scaled.div_ceil(U256::from(WHOLE_BPS)).saturating_to()
}

/// Work by day, for days with work. It is a subset of the pool's work, so sums cannot overflow.
#[derive(Default)]
pub(super) struct DailyWork(BTreeMap<u64, u128>);

impl DailyWork {
    fn from_spans(spans: Vec<Span>) -> Self {
        let days = spans.into_iter().map(|it| (day_of(it.start_ms), it.work));
        Self(days.filter(|(_, work)| *work > 0).collect())
    }

    pub(super) fn combine<'m>(members: impl IntoIterator<Item = &'m Member>) -> Self {
        let mut days = BTreeMap::new();
        for (day, work) in members.into_iter().flat_map(|member| &member.days.0) {
            *days.entry(*day).or_default() += work;
        }
        Self(days)
    }

    pub(super) fn work(&self, period: Period) -> u128 {
        self.within(period).sum()
    }

    /// The average includes `day` itself. Otherwise an address kept barely active would count as
    /// loyal on the first day of any hashrate.
    pub(super) fn tier_metrics(&self, day: u64, addresses: usize, is_lasting: bool) -> TierMetrics {
        let work = self.work(Period::ending(day, HASHRATE_DAYS));
        let seconds = HASHRATE_DAYS * DAY_MS / 1_000;
        TierMetrics {
            addresses: u32::try_from(addresses).unwrap_or(u32::MAX),
            hashrate: u64::try_from(work / u128::from(seconds)).unwrap_or(u64::MAX),
            loyal_days: if is_lasting {
                self.lasting_days(day)
            } else {
                self.full_days(Period::ending(day, LOYALTY_DAYS), work, HASHRATE_DAYS)
            },
        }
    }

    pub(super) fn progress(&self, period: Period) -> Progress {
        let work = self.work(period);
        let days = self.full_days(period, work, period.days());
        Progress { work, days }
    }

    /// Counts the days within [`LOYALTY_DAYS`] that reached half the average, on that day or on any
    /// later one up to `today`. The averages omit older work, which may have been archived.
    fn lasting_days(&self, today: u64) -> u32 {
        let period = Period::ending(today, LOYALTY_DAYS);
        let on = |day| self.0.get(&day).copied().filter(|_| period.contains(day)).unwrap_or(0);
        let half_average = |sum: u128| sum.div_ceil(u128::from(2 * HASHRATE_DAYS)).max(1);
        let mut sum = self.work(Period::ending(today, HASHRATE_DAYS));
        let mut min_work = half_average(sum);
        let present_work = on(today).max(sum / u128::from(HASHRATE_DAYS));
        let floor = present_work.div_ceil(GROWTH_MAX).min(min_work);
        let mut count = 0;
        for day in (period.first_day..=today).rev() {
            let work = on(day);
            min_work = min_work.min(half_average(sum));
            count += u32::from(work >= min_work.max(floor));
            sum = sum - work + day.checked_sub(HASHRATE_DAYS).map_or(0, on);
        }
        count
    }

    /// Counts the days in `period` with at least half the average of `work` over `days`.
    fn full_days(&self, period: Period, work: u128, days: u64) -> u32 {
        let min_work = work.div_ceil(u128::from(2 * days));
        let counts = self.within(period).map(|work| u32::from(work >= min_work));
        counts.sum()
    }

    fn within(&self, period: Period) -> impl Iterator<Item = u128> {
        let days = self.0.range(period.first_day..=period.last_day);
        days.map(|(_, work)| *work)
    }
}

/// One address of a party.
pub(super) struct Member {
    pub(super) address: String,
    pub(super) miner: row::Miner,
    pub(super) days: DailyWork,
}

impl Member {
    /// The pool's own address is never eligible.
    pub(super) fn is_bonus_eligible(&self, pool_address: &str, includes_held: bool) -> bool {
        (includes_held || !self.is_held()) && self.address != pool_address
    }

    pub(super) fn is_held(&self) -> bool {
        self.miner.payable_from_atomic == payout_order::NEVER
    }
}

impl LedgerView<'_> {
    /// Returns an address and the other addresses of the same coin that its account owns.
    pub(super) fn party_addresses(&self, address: &str) -> Result<Vec<String>> {
        let coin = self.coin_id();
        let owner = self.owning_user(address)?;
        let Some(user) = owner.filter(|user| follows_in(user, coin, address)) else {
            return Ok(vec![address.to_owned()]);
        };
        let owned = addresses_in(&user, coin).filter(|each| each.is_owned);
        Ok(owned.map(|each| each.miner.clone()).collect())
    }

    /// Returns an address's party with its work in `period`. Does not read the archive, so commands
    /// may use it.
    pub(super) fn party(&self, address: &str, period: Period) -> Result<Vec<Member>> {
        self.members(address, |owner, running| self.series(owner, running, daily(period)))
    }

    /// Like [`Self::party`], for a period that may start in the archive.
    pub(super) fn party_with_archive(&self, address: &str, period: Period) -> Result<Vec<Member>> {
        self.members(address, |owner, running| {
            self.series_with_archive(owner, running, daily(period))
        })
    }

    pub(super) fn pool_work(&self, period: Period) -> Result<u128> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        let spans = self.series(Owner::Pool, totals.running, daily(period))?;
        Ok(DailyWork::from_spans(spans).work(period))
    }

    fn members(
        &self,
        address: &str,
        spans_of: impl Fn(Owner<'_>, Option<row::RunningSpan>) -> Result<Vec<Span>>,
    ) -> Result<Vec<Member>> {
        let mut members = Vec::new();
        for address in self.party_addresses(address)? {
            if let Some(miner) = self.load(key::miner(&address))? {
                let spans = spans_of(Owner::Miner(miner.number), miner.running.clone())?;
                members.push(Member { address, miner, days: DailyWork::from_spans(spans) });
            }
        }
        Ok(members)
    }
}

fn daily(period: Period) -> SeriesQuery {
    SeriesQuery {
        step: Step::Day,
        since_ms: start_ms(period.first_day),
        before_ms: start_ms(period.last_day + 1),
    }
}
