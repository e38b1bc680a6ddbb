//! Conversion between ledger records and archive rows.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::JournalEntryId;
use crate::accounting::accounts::{MINERS_ACCOUNTS, accounts};
use crate::storage::archive::Value::{Signed, Text, Unsigned, Wide};
use crate::storage::archive::{Row, Value};
use crate::storage::names::entry_kind_name;
use crate::storage::reader::Result;
use crate::storage::record::{damaged, decode_u128, encode_u128};

/// The accounts that have a column. All segments share one schema, which has none for losses: they
/// are the amount that balances an entry.
static ACCOUNTS: LazyLock<Vec<Account>> =
    LazyLock::new(|| accounts().filter(|account| *account != Account::Losses).collect());

/// Reads the values of a row from left to right. The row must match its table's schema.
pub(crate) struct Cells(std::vec::IntoIter<Value>);

impl Cells {
    /// Skips the first `skipped` values.
    pub(crate) fn after(row: Row, skipped: usize) -> Self {
        let mut cells = row.into_iter();
        cells.by_ref().take(skipped).for_each(drop);
        Self(cells)
    }

    pub(crate) fn unsigned(&mut self) -> u64 {
        match self.0.next() {
            Some(Unsigned(number)) => number,
            _ => 0,
        }
    }

    fn unsigned_u32(&mut self) -> u32 {
        u32::try_from(self.unsigned()).unwrap_or(u32::MAX)
    }

    pub(crate) fn wide(&mut self) -> u128 {
        match self.0.next() {
            Some(Wide(number)) => number,
            _ => 0,
        }
    }

    pub(crate) fn text(&mut self) -> String {
        match self.0.next() {
            Some(Text(text)) => text,
            _ => String::new(),
        }
    }

    /// Omits zero amounts, as the journal does.
    fn amounts(&mut self, accounts: &[Account]) -> BTreeMap<i32, i64> {
        let pairs = accounts.iter().zip(&mut self.0);
        let amounts = pairs.filter_map(|(account, value)| match value {
            Signed(amount) if amount != 0 => Some((i32::from(*account), amount)),
            _ => None,
        });
        amounts.collect()
    }
}

/// Returns the number in a column, or 0 if there is none.
pub(crate) fn number_at(row: &[Value], column: usize) -> u64 {
    match row.get(column) {
        Some(Unsigned(number)) => *number,
        _ => 0,
    }
}

pub(crate) fn kind_number(kind: EntryKind) -> u64 {
    i32::from(kind).unsigned_abs().into()
}

/// Reads the log index from `column` and the entry kind from the next column.
pub(super) fn entry_id_at(row: &[Value], column: usize) -> Result<JournalEntryId> {
    let number = i32::try_from(number_at(row, column + 1)).ok();
    let kind = number.and_then(|number| EntryKind::try_from(number).ok());
    let kind = kind.ok_or_else(|| damaged("archived journal entry"))?;
    Ok((number_at(row, column), kind))
}

fn push_amounts(row: &mut Row, accounts: &[Account], amounts: &BTreeMap<i32, i64>) {
    let amount = |account: &Account| amounts.get(&i32::from(*account)).copied();
    row.extend(accounts.iter().map(|it| Signed(amount(it).unwrap_or(0))));
}

pub(crate) fn entry_row(entry: &row::JournalEntry) -> Row {
    let mut row = vec![
        Unsigned(entry.index),
        Unsigned(kind_number(entry.kind())),
        Text(entry_kind_name(entry.kind()).to_owned()),
        Unsigned(entry.time_ms),
        Unsigned(entry.last_index),
        Unsigned(entry.last_time_ms),
        Text(entry.author.clone()),
        Text(entry.reason.clone()),
        Unsigned(entry.block_number),
        Unsigned(entry.payout_id),
        Unsigned(entry.day),
    ];
    push_amounts(&mut row, &ACCOUNTS, &entry.amounts);
    row
}

pub(super) fn read_entry(row: Row) -> Result<row::JournalEntry> {
    let (index, kind) = entry_id_at(&row, 0)?;
    let mut cells = Cells::after(row, 3);
    Ok(row::JournalEntry {
        index,
        kind: kind.into(),
        time_ms: cells.unsigned(),
        last_index: cells.unsigned(),
        last_time_ms: cells.unsigned(),
        author: cells.text(),
        reason: cells.text(),
        block_number: cells.unsigned(),
        payout_id: cells.unsigned(),
        day: cells.unsigned(),
        amounts: with_losses(cells.amounts(&ACCOUNTS)),
    })
}

fn with_losses(mut amounts: BTreeMap<i32, i64>) -> BTreeMap<i32, i64> {
    let losses = amounts.values().copied().fold(0, i64::wrapping_sub);
    if losses != 0 {
        amounts.insert(Account::Losses.into(), losses);
    }
    amounts
}

/// Builds a row of the lines or statements table, which differ only in key order.
pub(crate) fn line_row(key: [u64; 3], miner: String, line: &row::JournalLine) -> Result<Row> {
    let mut row = Vec::from(key.map(Unsigned));
    row.extend([
        Text(miner),
        Unsigned(line.shares),
        Wide(decode_u128(&line.score)?),
        Unsigned(line.fee_atomic),
    ]);
    push_amounts(&mut row, &MINERS_ACCOUNTS, &line.amounts);
    Ok(row)
}

/// Reads a row of the lines or statements table that was scanned without its address.
pub(super) fn read_line(row: Row) -> row::JournalLine {
    let mut cells = Cells::after(row, 3);
    row::JournalLine {
        shares: cells.unsigned(),
        score: encode_u128(cells.wide()),
        fee_atomic: cells.unsigned(),
        amounts: cells.amounts(&MINERS_ACCOUNTS),
    }
}

pub(crate) fn credit_row(number: u64, miner: &str, credit: &row::Credit, party: &[u64]) -> Row {
    let party = Vec::from_iter(party.iter().map(u64::to_string));
    vec![
        Unsigned(number),
        Unsigned(credit.day),
        Text(miner.to_owned()),
        Unsigned(credit.fee_atomic),
        Unsigned(credit.set_aside_atomic),
        Unsigned(credit.addresses.into()),
        Unsigned(credit.hashrate),
        Unsigned(credit.loyal_days.into()),
        Unsigned(credit.rebate_bps.into()),
        Unsigned(credit.rebate_atomic),
        Unsigned(credit.to_referrer_atomic),
        Unsigned(credit.to_pot_atomic),
        Unsigned(credit.commission_atomic),
        Text(party.join(",")),
    ]
}

/// Returns a credit and the miner numbers of its party.
pub(super) fn read_credit(row: Row) -> Result<(row::Credit, Vec<u64>)> {
    let day = number_at(&row, 1);
    let mut cells = Cells::after(row, 3);
    let credit = row::Credit {
        day,
        fee_atomic: cells.unsigned(),
        set_aside_atomic: cells.unsigned(),
        addresses: cells.unsigned_u32(),
        hashrate: cells.unsigned(),
        loyal_days: cells.unsigned_u32(),
        rebate_bps: cells.unsigned_u32(),
        rebate_atomic: cells.unsigned(),
        to_referrer_atomic: cells.unsigned(),
        to_pot_atomic: cells.unsigned(),
        commission_atomic: cells.unsigned(),
    };
    let text = cells.text();
    let party: Option<Vec<u64>> = text.split_terminator(',').map(|it| it.parse().ok()).collect();
    Ok((credit, party.ok_or_else(|| damaged("archived credit"))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_survive_archiving_without_a_column() {
        let amounts = [(Account::Reserve.into(), -7), (Account::Losses.into(), 7)].into();
        let entry =
            row::JournalEntry { kind: EntryKind::FundsMoved.into(), amounts, ..Default::default() };
        assert_eq!(read_entry(entry_row(&entry)).unwrap(), entry);
    }
}
