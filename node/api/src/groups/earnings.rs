//! What a group has earned. The books credit addresses and know no workers' money, so each day's
//! credits of an address are divided by the work of that day.

use raftpool_ledger::StateError;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{LedgerView, SeriesQuery, Span};

use super::series::{Part, Spans};
use crate::dto::group::{GroupDay, GroupEarnings};
use crate::readers::Credits;

const DAY_MS: u64 = Step::Day.length_ms();

/// Days of an answer, today included.
const DAYS: u64 = 8;

/// Most lines of statements that one answer reads; a fast chain has 17,280 blocks a day.
const LINES_READ_MAX: usize = 50_000;

impl GroupEarnings {
    pub(super) fn read(
        view: &LedgerView<'_>,
        parts: &[Part<'_>],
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
            sources.push((Work::read(view, part, query)?, Credits::for_work(part.address)));
        }
        let (mut items, mut lines_left) = (Vec::new(), LINES_READ_MAX);
        'days: for back in 0..DAYS {
            let start_ms = today.saturating_sub(back) * DAY_MS;
            let (mut done, mut earned) = (0_u128, 0_u128);
            for (work, credits) in &mut sources {
                let Some(credited) = credits.take_since(view, start_ms, &mut lines_left)? else {
                    break 'days;
                };
                done = done.saturating_add(work.of_group(start_ms));
                earned += work.part_of(credited, start_ms);
            }
            items.push(GroupDay { start_ms, work: done.into(), earned_atomic: earned.into() });
        }
        Ok(Self { is_shortened: (items.len() as u64) < DAYS, items, is_complete })
    }
}

/// The days of one address, and of the group's workers among its own.
struct Work {
    group: Spans,
    address: Vec<Span>,
    /// The same two over all time.
    ever: (u128, u128),
}

impl Work {
    fn read(
        view: &LedgerView<'_>,
        part: &Part<'_>,
        query: SeriesQuery,
    ) -> Result<Self, StateError> {
        let mut group = Spans::new();
        part.add_to(&mut group, view, query)?;
        let miner = view.miner(part.address)?.unwrap_or_default();
        Ok(Self {
            group,
            address: view.miner_series(part.address, query)?.unwrap_or_default(),
            ever: (part.work, miner.work),
        })
    }

    fn of_group(&self, start_ms: u64) -> u128 {
        self.group.get(&start_ms).map_or(0, |day| day.work)
    }

    /// Rounded down; the remainder is shown in no group. Blocks still pay after the work has
    /// stopped, so a day without work goes by the last one with some.
    fn part_of(&self, credited_atomic: u64, start_ms: u64) -> u128 {
        let mut days = self.address.iter();
        let day = days.rfind(|day| day.start_ms <= start_ms && day.work > 0);
        let (part, whole) = day.map_or(self.ever, |day| (self.of_group(day.start_ms), day.work));
        // Both lose what is beyond their first 64 bits, so that the product fits.
        let excess = u64::BITS.saturating_sub(whole.leading_zeros());
        u128::from(credited_atomic) * (part.min(whole) >> excess) / (whole >> excess).max(1)
    }
}
