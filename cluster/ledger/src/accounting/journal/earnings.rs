//! Hourly totals of each miner's recent earnings, so that a chart need not read a line per block.
//!
//! The newest hour is in the miner's record, which every credit writes anyway. Earlier hours are
//! in one record per day, which a later day overwrites. Any other period is summed from the
//! journal.

use std::ops::{ControlFlow, Range};

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use crate::accounting::draft::Draft;
use crate::accounting::journal::net::gain;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Number of days with totals, including today.
const DAYS_KEPT: u64 = 14;
const HOURS_PER_DAY: u64 = DAY_MS / HOUR_MS;

/// What an address earned. Returned payments and transfers by an operator do not count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Earnings {
    /// Rewards, rebates and bonuses for the address's own work.
    pub work_atomic: u64,
    pub commissions_atomic: u64,
}

impl Earnings {
    pub fn total_atomic(self) -> u128 {
        u128::from(self.work_atomic) + u128::from(self.commissions_atomic)
    }

    fn of_credit(kind: EntryKind, amount_atomic: u64) -> Option<Self> {
        match kind {
            EntryKind::BlockSettled
            | EntryKind::BlockDistributed
            | EntryKind::WorkPaid
            | EntryKind::RebatesPaid
            | EntryKind::BonusPaid => Some(Self { work_atomic: amount_atomic, ..Self::default() }),
            EntryKind::CommissionsPaid => {
                Some(Self { commissions_atomic: amount_atomic, ..Self::default() })
            }
            _ => None,
        }
    }

    fn of_hour(total: &row::HourEarnings) -> Self {
        Self { work_atomic: total.work_atomic, commissions_atomic: total.commissions_atomic }
    }

    fn add(&mut self, other: Self) {
        self.work_atomic = self.work_atomic.saturating_add(other.work_atomic);
        self.commissions_atomic = self.commissions_atomic.saturating_add(other.commissions_atomic);
    }
}

/// Starts to keep totals. They are complete from the next hour.
pub(crate) fn start(draft: &mut Draft<'_>) {
    draft.put(key::earnings_start(), &row::Reference { number: draft.time_ms / HOUR_MS + 1 });
}

/// Adds a credit to the miner's current hour.
pub(super) fn record(
    draft: &mut Draft<'_>,
    miner: &mut row::Miner,
    kind: EntryKind,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let Some(mut earnings) = Earnings::of_credit(kind, amount_atomic) else {
        return Ok(());
    };
    let hour = draft.time_ms / HOUR_MS;
    match miner.earnings {
        Some(current) if current.hour == hour => earnings.add(Earnings::of_hour(&current)),
        Some(ended) => {
            let day = ended.hour / HOURS_PER_DAY;
            draft.change(day_key(miner.number, day), |record| {
                record.hours.retain(|total| total.hour / HOURS_PER_DAY == day);
                record.hours.push(ended);
                Ok(())
            })?;
        }
        None if draft.get(&key::earnings_start())?.is_none() => return Ok(()),
        None => {}
    }
    let Earnings { work_atomic, commissions_atomic } = earnings;
    miner.earnings = Some(row::HourEarnings { hour, work_atomic, commissions_atomic });
    Ok(())
}

fn day_key(miner: u64, day: u64) -> Key<row::DayEarnings> {
    key::earnings(miner, day % DAYS_KEPT)
}

impl LedgerView<'_> {
    /// Returns an address's earnings in the entries that began during a period of ledger time.
    ///
    /// The period must end on a whole hour. Each line that is read for a part without totals is
    /// deducted from `lines_left`, and the result is `None` if that runs out.
    pub fn earnings(
        &self,
        address: &str,
        period_ms: Range<u64>,
        lines_left: &mut usize,
    ) -> ViewResult<Option<Earnings>> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(Some(Earnings::default()));
        };
        let end_hour = period_ms.end / HOUR_MS;
        let first_hour = self.first_hour_with_totals()?.max(period_ms.start.div_ceil(HOUR_MS));
        let hours = first_hour.min(end_hour)..end_hour;
        let earlier_ms = period_ms.start..hours.start * HOUR_MS;
        let Some(mut sum) = self.earnings_in_lines(miner.number, earlier_ms, lines_left)? else {
            return Ok(None);
        };
        let mut totals = Vec::from_iter(miner.earnings);
        let days = hours.start / HOURS_PER_DAY..hours.end.div_ceil(HOURS_PER_DAY);
        for day in days.start..days.end.min(days.start + DAYS_KEPT) {
            totals.extend(self.load(day_key(miner.number, day))?.unwrap_or_default().hours);
        }
        for total in totals.iter().filter(|total| hours.contains(&total.hour)) {
            sum.add(Earnings::of_hour(total));
        }
        Ok(Some(sum))
    }

    fn first_hour_with_totals(&self) -> ViewResult<u64> {
        let start = self.load(key::earnings_start())?.map_or(u64::MAX, |hour| hour.number);
        let first_day = (self.time_ms()? / DAY_MS + 1).saturating_sub(DAYS_KEPT);
        Ok(start.max(first_day * HOURS_PER_DAY))
    }

    fn earnings_in_lines(
        &self,
        miner: u64,
        period_ms: Range<u64>,
        lines_left: &mut usize,
    ) -> ViewResult<Option<Earnings>> {
        let mut sum = Earnings::default();
        if period_ms.is_empty() {
            return Ok(Some(sum));
        }
        let first = self.first_entry_since(period_ms.start)?.unwrap_or(u64::MAX);
        let end = self.first_entry_since(period_ms.end)?.unwrap_or(u64::MAX);
        let mut is_complete = true;
        self.each_line(miner, first..end, |(_, kind), line| {
            if *lines_left == 0 {
                is_complete = false;
                return Ok(ControlFlow::Break(()));
            }
            *lines_left -= 1;
            let credit_atomic = line.amounts.get(&Account::Mature.into()).copied().map_or(0, gain);
            sum.add(Earnings::of_credit(kind, credit_atomic).unwrap_or_default());
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(is_complete.then_some(sum))
    }
}
