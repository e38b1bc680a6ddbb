//! The pool's income per day, derived from the journal.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use row::EntryKind;
use row::block::End;

use crate::command::{Account, Scheme};
use crate::incentives::day_of;
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::damaged;

/// The pool's income and expenses in a period.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Income {
    /// Rewards of settled blocks, including the miners' part.
    pub blocks_atomic: i128,
    /// Fees of PPLNS blocks, before donations and incentives.
    pub pplns_fees_atomic: i128,
    /// Fees of solo blocks, before donations and incentives.
    pub solo_fees_atomic: i128,
    /// Rewards of PPS and FPPS blocks, minus the credits for PPS and FPPS shares.
    pub reserve_result_atomic: i128,
    /// Rebates, commissions and bonuses that were credited.
    pub incentives_atomic: i128,
    /// Fees allocated to donations.
    pub donations_atomic: i128,
    /// Network fees that the pool paid.
    pub network_fees_atomic: i128,
}

impl Income {
    /// Returns fees plus the reserve's result, minus incentives, donations and network fees.
    pub fn net_atomic(&self) -> i128 {
        self.pplns_fees_atomic + self.solo_fees_atomic + self.reserve_result_atomic
            - self.incentives_atomic
            - self.donations_atomic
            - self.network_fees_atomic
    }
}

/// The income in one page of the journal. A day may continue on the next page.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IncomePage {
    /// Keyed by UTC day since the Unix epoch. Days without journal entries are omitted.
    pub days: BTreeMap<u64, Income>,
    /// Log index at which the next page starts; `None` on the last page.
    pub next_index: Option<u64>,
}

impl LedgerView<'_> {
    /// Returns the income of the journal entries from `since_ms` and `from_index` onwards. Stops at
    /// the first command boundary after `entries_max` entries.
    pub fn income(&self, since_ms: u64, from_index: u64, entries_max: usize) -> Result<IncomePage> {
        let mut page = IncomePage::default();
        let Some(first) = self.first_entry_since(since_ms)? else {
            return Ok(page);
        };
        let mut count = 0;
        let mut last_index = 0;
        self.each_entry(first.max(from_index), None, |entry| {
            if count >= entries_max && entry.index != last_index {
                page.next_index = Some(entry.index);
                return Ok(ControlFlow::Break(()));
            }
            count += 1;
            last_index = entry.index;
            self.add_income(page.days.entry(day_of(entry.time_ms)).or_default(), &entry)?;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(page)
    }

    fn add_income(&self, income: &mut Income, entry: &row::JournalEntry) -> Result<()> {
        let change = |account: Account| {
            let amount = entry.amounts.get(&i32::from(account));
            i128::from(amount.copied().unwrap_or_default())
        };
        income.network_fees_atomic += change(Account::NetworkFeesPool);
        match entry.kind() {
            EntryKind::BlockSettled => self.add_block(income, entry)?,
            EntryKind::WorkPaid => income.reserve_result_atomic -= change(Account::Mature),
            EntryKind::RebatesPaid | EntryKind::CommissionsPaid | EntryKind::BonusPaid => {
                income.incentives_atomic += change(Account::Mature);
            }
            _ => {}
        }
        Ok(())
    }

    /// Reads the block, because the entry does not show the scheme of a fee that was set aside for
    /// incentives.
    fn add_block(&self, income: &mut Income, entry: &row::JournalEntry) -> Result<()> {
        let block = self.load(key::block(entry.block_number))?.unwrap_or_default();
        if entry.index < block.reversed_index {
            return Ok(());
        }
        let Some(End::Settled(settled)) = &block.end else {
            return Err(damaged("settled block"));
        };
        income.blocks_atomic += i128::from(settled.amount_atomic);
        income.reserve_result_atomic += i128::from(settled.reserve_atomic);
        income.donations_atomic += i128::from(settled.donation_atomic);
        match block.scheme() {
            Scheme::Solo => income.solo_fees_atomic += i128::from(settled.fee_atomic),
            _ => income.pplns_fees_atomic += i128::from(settled.fee_atomic),
        }
        Ok(())
    }
}
