//! What a miner earned in recent periods, from its own lines of the journal.

use std::collections::VecDeque;

use raftpool_ledger::StateError;
use raftpool_ledger::command::Account;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{EntryKind, JournalEntry, JournalLine, LedgerView};

use super::statement_page;
use crate::dto::miner::{DayEarnings, MinerEarnings};

const DAY_MS: u64 = Step::Day.length_ms();
/// Days of a response, including today.
const DAYS: u64 = 14;
/// Most lines that one response reads; a fast chain has 17,280 blocks a day.
const LINES_READ_MAX: usize = 20_000;
/// Lines that are read at once.
const LINES_AT_ONCE: usize = 256;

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
        for back in 0..DAYS {
            let start_ms = (now_ms / DAY_MS).saturating_sub(back) * DAY_MS;
            let mut later_atomic = 0;
            // The last 24 hours begin during yesterday.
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

/// The earnings in the statement of one address, read back in time as far as they are needed.
pub(crate) struct Credits<'a> {
    address: &'a str,
    has_commissions: bool,
    /// Times and amounts that were read and not taken yet, newest first.
    read: VecDeque<(u64, u64)>,
    /// The log index below which to continue; none at the statement's beginning.
    before: Option<u64>,
}

impl<'a> Credits<'a> {
    /// Without commissions, which no worker of the address has earned.
    pub(crate) fn for_work(address: &'a str) -> Self {
        Self { has_commissions: false, ..Self::all(address) }
    }

    fn all(address: &'a str) -> Self {
        Self { address, has_commissions: true, read: VecDeque::new(), before: Some(u64::MAX) }
    }

    /// The sum of all that is left from a time on; none when no more lines may be read.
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
        let page = statement_page(view, self.address, self.before, LINES_AT_ONCE)?;
        self.before = page.next_before;
        for (entry, line) in &page.items {
            self.read.push_back((entry.time_ms, self.earned(entry, line)));
        }
        Ok(())
    }

    /// Amounts that return from a payment or come from an operator are not earnings.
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
