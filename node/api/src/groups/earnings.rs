//! What a group has earned. The books credit addresses and know no workers' money, so each day's
//! credits of an address are divided by the work of that day.

use std::collections::VecDeque;

use raftpool_ledger::StateError;
use raftpool_ledger::command::Account;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{EntryKind, JournalEntry, JournalLine, LedgerView, SeriesQuery, Span};

use super::series::{Part, Spans};
use crate::dto::group::{GroupDay, GroupEarnings};

const DAY_MS: u64 = Step::Day.length_ms();

/// Days of an answer, today included.
const DAYS: u64 = 8;

/// Most lines of statements that one answer reads; a fast chain has 17,280 blocks a day.
const LINES_READ_MAX: usize = 50_000;

/// Lines that are read at once.
const LINES_AT_ONCE: usize = 128;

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
            sources.push((Work::read(view, part, query)?, Credits::of(part.address)));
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
            items.push(GroupDay {
                start_ms,
                work: done.into(),
                earned_atomic: earned.into(),
            });
        }
        Ok(Self {
            is_shortened: (items.len() as u64) < DAYS,
            items,
            is_complete,
        })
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

/// The statement of one address, read back in time as far as it is needed.
struct Credits<'a> {
    address: &'a str,
    /// Times and amounts that were read and not taken yet, the newest first.
    read: VecDeque<(u64, u64)>,
    /// Below which log index to go on; none at its beginning.
    before: Option<u64>,
}

impl<'a> Credits<'a> {
    fn of(address: &'a str) -> Self {
        Self {
            address,
            read: VecDeque::new(),
            before: Some(u64::MAX),
        }
    }

    /// The sum of all that is left from a time on; none when no more lines may be read.
    fn take_since(
        &mut self,
        view: &LedgerView<'_>,
        since_ms: u64,
        lines_left: &mut usize,
    ) -> Result<Option<u64>, StateError> {
        let mut sum = 0_u64;
        loop {
            match self.read.front() {
                Some(&(time_ms, amount)) if time_ms >= since_ms => {
                    sum = sum.saturating_add(amount);
                    self.read.pop_front();
                }
                None if self.before.is_some() => {
                    if *lines_left == 0 {
                        return Ok(None);
                    }
                    self.read_more(view)?;
                    *lines_left = lines_left.saturating_sub(self.read.len().max(1));
                }
                _ => return Ok(Some(sum)),
            }
        }
    }

    fn read_more(&mut self, view: &LedgerView<'_>) -> Result<(), StateError> {
        let lines = view.statement(self.address, self.before, LINES_AT_ONCE)?;
        // One command may have several lines, and a full page may end between them.
        let cut = lines.get(LINES_AT_ONCE - 1).map(|(entry, _)| entry.index);
        self.before = cut.map(|index| index + 1);
        let whole = lines.iter().filter(|(entry, _)| Some(entry.index) != cut);
        self.read
            .extend(whole.map(|(entry, line)| (entry.time_ms, earned(entry, line))));
        Ok(())
    }
}

/// What comes back from a payout, from an operator, or of the fees of referred miners, is no worker's
/// earning.
fn earned(entry: &JournalEntry, line: &JournalLine) -> u64 {
    let is_for_work = matches!(
        entry.kind,
        EntryKind::BlockSettled
            | EntryKind::BlockDistributed
            | EntryKind::WorkPaid
            | EntryKind::RebatesPaid
            | EntryKind::BonusPaid
    );
    let amount = line.amounts.get(&Account::Mature).filter(|_| is_for_work);
    amount.map_or(0, |amount| u64::try_from(*amount).unwrap_or(0))
}
