//! Group earnings. The ledger credits addresses rather than workers, so each day's credits to an
//! address are apportioned by that day's work.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{LedgerView, SeriesQuery, Span};

use super::series::{GroupSlice, Spans};
use super::types::{GroupDay, GroupEarnings};

/// Number of days in a response, including today.
pub(super) const DAYS: u64 = 8;

/// Maximum number of statement lines that one request reads, for days that have no totals.
const LINES_READ_MAX: usize = 50_000;

impl GroupEarnings {
    pub(super) fn read(
        view: &LedgerView<'_>,
        parts: &[GroupSlice<'_>],
        is_complete: bool,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let today = now_ms.max(view.time_ms()?) / DAY_MS;
        let query = SeriesQuery {
            step: Step::Day,
            since_ms: today.saturating_sub(DAYS) * DAY_MS,
            before_ms: u64::MAX,
        };
        let mut sources = Vec::new();
        for part in parts {
            sources.push((Work::read(view, part, query)?, part.address));
        }
        let (mut items, mut lines_left) = (Vec::new(), LINES_READ_MAX);
        'days: for days_ago in 0..DAYS {
            let start_ms = today.saturating_sub(days_ago) * DAY_MS;
            let (mut group_work, mut earned) = (0_u128, 0_u128);
            for (work, address) in &sources {
                let day = start_ms..start_ms + DAY_MS;
                let Some(credited) = view.earnings(address, day, &mut lines_left)? else {
                    break 'days;
                };
                group_work = group_work.saturating_add(work.group_work_on(start_ms));
                earned += work.group_share(credited.work_atomic, start_ms);
            }
            items.push(GroupDay {
                start_ms,
                work: group_work.into(),
                earned_atomic: earned.into(),
            });
        }
        Ok(Self { is_shortened: (items.len() as u64) < DAYS, items, is_complete })
    }
}

/// Daily work of one address, and of its workers that are in the group.
struct Work {
    group: Spans,
    address: Vec<Span>,
    /// Lifetime work of the group and of the address.
    lifetime: (u128, u128),
}

impl Work {
    fn read(
        view: &LedgerView<'_>,
        part: &GroupSlice<'_>,
        query: SeriesQuery,
    ) -> Result<Self, StateError> {
        let mut group = Spans::new();
        part.add_to(&mut group, view, query)?;
        let miner = view.miner(part.address)?.unwrap_or_default();
        Ok(Self {
            group,
            address: view.miner_series(part.address, query)?.unwrap_or_default(),
            lifetime: (part.work, miner.work),
        })
    }

    fn group_work_on(&self, start_ms: u64) -> u128 {
        self.group.get(&start_ms).map_or(0, |day| day.work)
    }

    /// Returns the group's share of a day's credits, rounded down; the remainder is not shown in
    /// any group. Blocks still pay after work has stopped, so a day without work uses the last day
    /// that had work.
    fn group_share(&self, credited_atomic: u64, start_ms: u64) -> u128 {
        let mut days = self.address.iter();
        let day = days.rfind(|day| day.start_ms <= start_ms && day.work > 0);
        let (part, whole) =
            day.map_or(self.lifetime, |day| (self.group_work_on(day.start_ms), day.work));
        // Truncate both values to the 64 most significant bits of `whole`, so that the product
        // fits.
        let excess = u64::BITS.saturating_sub(whole.leading_zeros());
        u128::from(credited_atomic) * (part.min(whole) >> excess) / (whole >> excess).max(1)
    }
}
