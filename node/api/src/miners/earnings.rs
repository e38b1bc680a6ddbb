//! Computes a miner's recent earnings from its journal lines.

use std::collections::VecDeque;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::command::Account;
use raftpool_ledger::view::{EntryKind, JournalEntry, JournalLine, LedgerView};

use super::types::{DayEarnings, MinerEarnings};
use crate::ledger::statement::statement_page;

/// Number of days in a response, including today.
const DAYS: u64 = 14;
/// Maximum number of lines read for one response. A fast chain has 17,280 blocks a day.
const LINES_READ_MAX: usize = 20_000;
const BATCH_LINES: usize = 256;

impl MinerEarnings {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let now_ms = now_ms.max(view.time_ms()?);
        let (mut credits, mut lines_left) = (Credits::all(address), LINES_READ_MAX);
        let mut take_since = |since_ms| credits.take_since(view, since_ms, &mut lines_left);
        let (mut items, mut last_day_atomic) = (Vec::<DayEarnings>::new(), None);
        for days_ago in 0..DAYS {
            let start_ms = (now_ms / DAY_MS).saturating_sub(days_ago) * DAY_MS;
            let mut later_atomic = 0;
            // The last 24 hours start within yesterday.
            if let [today] = items.as_slice()
                && let Some(amount_atomic) = take_since(now_ms.saturating_sub(DAY_MS))?
            {
                later_atomic = u128::from(amount_atomic);
                last_day_atomic = Some((today.earned_atomic.0 + later_atomic).into());
            }
            let Some(amount_atomic) = take_since(start_ms)? else {
                break;
            };
            items.push(DayEarnings {
                start_ms,
                earned_atomic: (later_atomic + u128::from(amount_atomic)).into(),
            });
        }
        Ok(Self { last_day_atomic, is_shortened: (items.len() as u64) < DAYS, items })
    }
}

/// A lazy reader of the earnings in an address's statement, newest first.
pub(crate) struct Credits<'a> {
    address: &'a str,
    has_commissions: bool,
    /// Buffered times and amounts, newest first.
    read: VecDeque<(u64, u64)>,
    /// The log index below which to continue, or `None` once the statement is exhausted.
    before: Option<u64>,
}

impl<'a> Credits<'a> {
    /// Excludes commissions, which are not earned by the address's workers.
    pub(crate) fn for_work(address: &'a str) -> Self {
        Self { has_commissions: false, ..Self::all(address) }
    }

    fn all(address: &'a str) -> Self {
        Self { address, has_commissions: true, read: VecDeque::new(), before: Some(u64::MAX) }
    }

    /// Consumes and sums the remaining credits at or after `since_ms`. Returns `None` if
    /// `lines_left` runs out.
    pub(crate) fn take_since(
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
        let page = statement_page(view, self.address, self.before, BATCH_LINES)?;
        self.before = page.next_before;
        for (entry, line) in &page.items {
            self.read.push_back((entry.time_ms, self.earned(entry, line)));
        }
        Ok(())
    }

    /// Returns a line's earnings. Returned payments and transfers by an operator do not count.
    fn earned(&self, entry: &JournalEntry, line: &JournalLine) -> u64 {
        let is_earned = match entry.kind {
            EntryKind::BlockSettled
            | EntryKind::BlockDistributed
            | EntryKind::WorkPaid
            | EntryKind::RebatesPaid
            | EntryKind::BonusPaid => true,
            EntryKind::CommissionsPaid => self.has_commissions,
            _ => false,
        };
        let amount = line.amounts.get(&Account::Mature).filter(|_| is_earned);
        amount.map_or(0, |amount| u64::try_from(*amount).unwrap_or(0))
    }
}
