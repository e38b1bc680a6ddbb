//! Double-entry accounting. Funds move between two accounts, and the journal records the time,
//! amount, author and reason.
//!
//! Transfers are the only way to change a balance, so every entry is balanced by construction. The
//! accounts are still checked after every command. An entry holds the totals by account, plus one
//! line per miner with that miner's part. PPS and FPPS shares are too numerous for one entry each,
//! so they accumulate in one entry per hour, as do the debt repayments that follow them.
//!
//! An entry is identified by its log index and kind. A command that distributes several blocks
//! therefore also uses the indexes just before its own. They always follow the newest entry, so a
//! reader that continues after that entry misses nothing.

pub(crate) mod earnings;
pub(crate) mod income;
pub(crate) mod moved;
pub(crate) mod net;
pub(crate) mod pending;
pub(crate) mod view;
pub(crate) mod waiting;

use std::collections::BTreeMap;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::draft::Draft;
use crate::accounting::invariant::broken;
use crate::accounting::miners::{OpenMiner, queue};
use crate::storage::arithmetic::{add, add_wide, subtract};
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::key::{self, Key};
use crate::storage::record::{decode_u128, encode_u128};
use pending::NewEntry;
use waiting::Place;

/// Period over which PPS and FPPS shares accumulate in one entry.
pub(crate) const PAID_HOUR_MS: u64 = 3_600_000;

/// The subject of a journal entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Block(u64),
    Payout(u64),
    Day(u64),
    Pool,
}

/// Returns the coin's maximum supply minus the total inflow.
pub(crate) fn remaining_supply_atomic(draft: &mut Draft<'_>) -> Result<u64, CommandError> {
    let mut remaining = draft.coin.supply_max_atomic;
    for external in [Account::Income, Account::Deposits, Account::Reconciled] {
        remaining =
            subtract(remaining, draft.account(external)?, "maximum supply minus total inflow")?;
    }
    Ok(remaining)
}

/// Changes the miner's part of an account. Returns `false` if the account is not tracked per miner.
fn change_miner_amount(
    open: &mut OpenMiner,
    account: Account,
    change: i64,
) -> Result<bool, ApplyError> {
    let miner = &mut open.miner;
    let (own, change) = match account {
        Account::Mature => (&mut miner.balance_atomic, change),
        Account::InFlight => (&mut miner.in_flight_atomic, change),
        Account::Paid => (&mut miner.paid_atomic, change),
        Account::NetworkFees => (&mut miner.network_fees_atomic, change),
        Account::Selling => (&mut miner.selling_atomic, change),
        Account::Sold => (&mut miner.sold_atomic, change),
        // The account is negative, and the record holds its magnitude.
        Account::Debt => (&mut miner.debt_atomic, -change),
        _ => return Ok(false),
    };
    *own = own.checked_add_signed(change).ok_or_else(|| {
        let address = &open.address;
        let detail = format!("{address} has {own} in {account:?}, which cannot change by {change}");
        broken("L2", detail)
    })?;
    Ok(true)
}

impl Draft<'_> {
    /// Assigns subsequent transfers to an entry of this kind.
    pub(crate) fn begin_entry(&mut self, kind: EntryKind, subject: Subject, reason: &str) {
        self.journal.current = kind;
        let entry = &mut self.journal.draft().entry;
        entry.set_kind(kind);
        entry.reason = reason.to_owned();
        match subject {
            Subject::Block(number) => entry.block_number = number,
            Subject::Payout(id) => entry.payout_id = id,
            Subject::Day(day) => entry.day = day,
            Subject::Pool => {}
        }
    }

    /// Transfers funds between pool or external accounts.
    pub(crate) fn transfer(
        &mut self,
        from: Account,
        to: Account,
        amount_atomic: u64,
    ) -> Result<(), CommandError> {
        if amount_atomic == 0 {
            return Ok(());
        }
        let amount = signed(amount_atomic)?;
        self.load_accounts()?;
        if self.journal.is_marking {
            moved::track_pool(self, (from, to), amount_atomic)?;
        }
        if self.journal.is_delaying
            && let Some(place) = Place::of_pool(to)
        {
            waiting::add(self, place, amount_atomic)?;
        }
        let journal = &mut self.journal;
        for (account, change) in [(from, -amount), (to, amount)] {
            post(&mut journal.accounts.get_or_insert_default().amounts, account, change)?;
            post(&mut journal.draft().entry.amounts, account, change)?;
        }
        Ok(())
    }

    /// Transfers funds to, from or between a miner's accounts.
    ///
    /// Funds from other accounts add to the miner's earnings, and funds to other accounts reduce
    /// them.
    pub(crate) fn transfer_for(
        &mut self,
        open: &mut OpenMiner,
        from: Account,
        to: Account,
        amount_atomic: u64,
    ) -> Result<(), CommandError> {
        if amount_atomic == 0 {
            return Ok(());
        }
        self.transfer(from, to, amount_atomic)?;
        waiting::track_miner(self, &open.address, &mut open.miner, (from, to), amount_atomic)?;
        let amount = signed(amount_atomic)?;
        let line = self.journal.line(open.miner.number);
        let mut earned = 0;
        for (account, change) in [(from, -amount), (to, amount)] {
            if change_miner_amount(open, account, change)? {
                post(&mut line.amounts, account, change)?;
                earned += change;
            }
        }
        let earned = open.miner.earned_atomic.checked_add_signed(earned);
        open.miner.earned_atomic = earned.ok_or(ApplyError::Overflow { what: "earnings" })?;
        let entry = self.journal.current;
        let is_marking = self.journal.is_marking;
        moved::track_miner(&mut open.miner, (from, to), amount_atomic, entry, is_marking);
        queue::track(&mut open.miner, from, to, entry);
        if to == Account::Mature {
            earnings::record(self, &mut open.miner, entry, amount_atomic)?;
        }
        Ok(())
    }

    /// Transfers funds out of a miner's balance in an entry of a different kind, so that the
    /// preceding credit appears in full in the current entry.
    pub(crate) fn transfer_separately(
        &mut self,
        kind: EntryKind,
        open: &mut OpenMiner,
        to: Account,
        amount_atomic: u64,
    ) -> Result<(), CommandError> {
        let current = self.journal.current;
        self.begin_entry(kind, Subject::Pool, "");
        self.transfer_for(open, Account::Mature, to, amount_atomic)?;
        self.journal.current = current;
        Ok(())
    }

    /// Adds paid shares and their score to a miner's line.
    pub(crate) fn record_paid_work(
        &mut self,
        number: u64,
        shares: u64,
        score: u128,
    ) -> Result<(), CommandError> {
        let line = self.journal.line(number);
        line.shares = add(line.shares, shares, "paid shares")?;
        let score = add_wide(decode_u128(&line.score)?, score, "paid score")?;
        line.score = encode_u128(score);
        Ok(())
    }

    /// Adds a paid fee to a miner's line.
    pub(crate) fn record_fee(&mut self, number: u64, fee_atomic: u64) {
        let line = self.journal.line(number);
        line.fee_atomic = line.fee_atomic.saturating_add(fee_atomic);
    }

    /// Returns the absolute balance of an account.
    pub(crate) fn account(&mut self, account: Account) -> Result<u64, CommandError> {
        let amount = self.accounts()?.amounts.get(&account.into());
        Ok(amount.map_or(0, |amount| amount.unsigned_abs()))
    }

    /// Returns the balances of all accounts, including this command's transfers so far.
    pub(crate) fn accounts(&mut self) -> Result<&row::Accounts, CommandError> {
        self.load_accounts()?;
        Ok(self.journal.accounts.get_or_insert_default())
    }

    fn load_accounts(&mut self) -> Result<(), CommandError> {
        if self.journal.accounts.is_none() {
            self.journal.accounts = Some(self.get_or_default(&key::accounts())?);
        }
        Ok(())
    }

    /// Stores the command's transfers. Must be the last step of a command.
    pub(crate) fn close_journal(&mut self) -> Result<(), CommandError> {
        let journal = std::mem::take(&mut self.journal);
        if let Some(accounts) = &journal.accounts {
            self.put(key::accounts(), accounts);
        }
        for ((kind, indexes_back), draft) in journal.drafts {
            let is_empty = draft.entry.amounts.values().all(|amount| *amount == 0);
            if !is_empty || !draft.lines.is_empty() {
                self.store_entry(kind, indexes_back, draft)?;
            }
        }
        Ok(())
    }

    fn store_entry(
        &mut self,
        kind: EntryKind,
        indexes_back: u64,
        draft: NewEntry,
    ) -> Result<(), CommandError> {
        let index = match kind {
            EntryKind::WorkPaid => self.hourly_index(key::paid_hour())?,
            EntryKind::DebtRepaid => self.hourly_index(key::debt_hour())?,
            _ => self.entry.index - indexes_back,
        };
        let key = key::journal_entry(index, kind);
        let stored = self.get(&key)?;
        let has_lines = stored.is_some();
        let entry = stored.unwrap_or_else(|| self.new_entry(index, &draft.entry));
        let entry = self.extend_entry(entry, &draft.entry)?;
        self.put(key, &entry);
        for (number, mut line) in draft.lines {
            let key = key::journal_line(index, kind, number);
            let existing =
                if has_lines { self.get_or_default(&key)? } else { row::JournalLine::default() };
            merge(&mut line.amounts, &existing.amounts)?;
            line.shares = add(existing.shares, line.shares, "paid shares")?;
            let score =
                add_wide(decode_u128(&existing.score)?, decode_u128(&line.score)?, "paid score")?;
            line.score = encode_u128(score);
            line.fee_atomic = existing.fee_atomic.saturating_add(line.fee_atomic);
            self.put(key, &line);
            self.put_mark(key::statement(number, index, kind));
        }
        Ok(())
    }

    /// Creates an entry without amounts and stores its index keys.
    fn new_entry(&mut self, index: u64, draft: &row::JournalEntry) -> row::JournalEntry {
        let kind = draft.kind();
        if draft.block_number > 0 {
            self.put_mark(key::journal_of_block(draft.block_number, index, kind));
        }
        if draft.payout_id > 0 {
            self.put_mark(key::journal_of_payout(draft.payout_id, index, kind));
        }
        let reference = row::Reference { number: index };
        self.put(key::journal_time(self.time_ms, index), &reference);
        row::JournalEntry {
            index,
            time_ms: self.time_ms,
            // An hourly entry has no single author.
            author: match kind {
                EntryKind::WorkPaid | EntryKind::DebtRepaid => String::new(),
                _ => self.author.to_owned(),
            },
            amounts: BTreeMap::new(),
            ..draft.clone()
        }
    }

    fn extend_entry(
        &self,
        mut entry: row::JournalEntry,
        draft: &row::JournalEntry,
    ) -> Result<row::JournalEntry, CommandError> {
        merge(&mut entry.amounts, &draft.amounts)?;
        entry.last_index = self.entry.index;
        entry.last_time_ms = self.time_ms;
        let sum: i128 = entry.amounts.values().copied().map(i128::from).sum();
        if sum != 0 {
            let detail = format!("journal entry at index {} sums to {sum}", entry.index);
            return Err(broken("L1", detail).into());
        }
        Ok(entry)
    }

    /// Returns the log index of the current hour's entry.
    fn hourly_index(&mut self, key: Key<row::PaidHour>) -> Result<u64, CommandError> {
        let hour = self.time_ms / PAID_HOUR_MS;
        let index = self.entry.index;
        self.change(key, |existing| {
            if existing.index == 0 || existing.hour != hour {
                *existing = row::PaidHour { hour, index };
            }
            Ok(existing.index)
        })
    }
}

fn post(amounts: &mut BTreeMap<i32, i64>, account: Account, change: i64) -> Result<(), ApplyError> {
    let amount = amounts.entry(account.into()).or_default();
    *amount = amount.checked_add(change).ok_or(ApplyError::Overflow { what: "account balance" })?;
    Ok(())
}

fn merge(into: &mut BTreeMap<i32, i64>, from: &BTreeMap<i32, i64>) -> Result<(), ApplyError> {
    for (account, change) in from {
        let amount = into.entry(*account).or_default();
        *amount =
            amount.checked_add(*change).ok_or(ApplyError::Overflow { what: "account balance" })?;
    }
    into.retain(|_, amount| *amount != 0);
    Ok(())
}

/// No amount exceeds the supply, which is below 2^63.
fn signed(amount_atomic: u64) -> Result<i64, ApplyError> {
    i64::try_from(amount_atomic).map_err(|_| ApplyError::Overflow { what: "amount" })
}
