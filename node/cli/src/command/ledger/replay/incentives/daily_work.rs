//! Recomputes a credit's hashrate and active days from the daily work.

use std::collections::BTreeMap;

use raftpool_api::ledger::export::incentives::CreditRow;
use raftpool_api::ledger::export::work::WorkRow;

/// Work by miner and day.
#[derive(Default)]
pub(super) struct DailyWork(BTreeMap<String, BTreeMap<u64, u128>>);

impl DailyWork {
    pub(super) fn add(&mut self, row: &WorkRow) {
        let days = self.0.entry(row.miner.clone()).or_default();
        days.insert(row.day, row.work.0);
    }

    /// Describes the discrepancy in a credit's hashrate or active days, if any. Exports before
    /// format 3 contain no work and are not checked.
    pub(super) fn check(&self, credit: &CreditRow) -> Option<String> {
        if credit.work_of.is_empty() {
            return None;
        }
        let (miner, day) = (&credit.miner, credit.day);
        let mut days = BTreeMap::<u64, u128>::new();
        for own in credit.work_of.iter().filter_map(|it| self.0.get(it)) {
            for (day, work) in own.range(day.saturating_sub(89)..=day) {
                super::accumulate(days.entry(*day).or_default(), *work);
            }
        }
        let month_until = |last: u64| {
            days.range(last.saturating_sub(29)..=last)
                .fold(0_u128, |sum, (_, work)| sum.saturating_add(*work))
        };
        let month = month_until(day);
        let hashrate = (month / (30 * 86_400)).min(u64::MAX.into());
        let present = days.get(&day).copied().unwrap_or(0).max(month / 30);
        let is_active = |(&mined_on, &work): (&u64, &u128)| {
            let reaches = |month: u128| work >= month.div_ceil(60).max(1);
            reaches(month)
                || (credit.is_loyalty_lasting
                    && work.saturating_mul(1_000) >= present
                    && (mined_on..day).map(month_until).any(reaches))
        };
        let loyal_days = days.iter().filter(|it| is_active(*it)).count();
        let stated = (credit.hashrate.0, credit.loyal_days as usize);
        (stated != (hashrate, loyal_days)).then(|| {
            format!(
                "{miner}, day {day}: the daily work gives {hashrate} H/s and {loyal_days} active \
                 days, but the credit has {} H/s and {}",
                stated.0, stated.1
            )
        })
    }
}
