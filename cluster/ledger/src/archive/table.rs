//! The tables of a segment. Files that exist keep these columns forever, so a change needs a new table.

use ColumnKind::{Bytes, Signed, Text, Unsigned, Wide};

/// A table of the archive. Each segment has one file for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// Journal entries.
    Entries,
    /// The miners' lines, in the order of the journal.
    Lines,
    /// The same lines in the order of the miners.
    Statements,
    /// Settled blocks.
    Blocks,
    /// Their frozen weights.
    Weights,
    /// The payees of payouts.
    Payouts,
    /// The signed transactions of payouts.
    Transactions,
    /// Work by miner and day.
    DailyWork,
    /// Work by worker and day.
    WorkerWork,
    /// Rebates and commissions by miner and day.
    Credits,
    /// The rebate rules after each change of the settings.
    Tiers,
}

/// The type of a column. No column has nulls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColumnKind {
    /// `u64`.
    Unsigned,
    /// `i64`.
    Signed,
    /// `u128`.
    Wide,
    /// UTF-8 text.
    Text,
    /// Any bytes.
    Bytes,
}

/// A column of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Column {
    /// Its name.
    pub name: &'static str,
    /// Its type.
    pub kind: ColumnKind,
}

/// A cell of a row.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// Of [`ColumnKind::Unsigned`].
    Unsigned(u64),
    /// Of [`ColumnKind::Signed`].
    Signed(i64),
    /// Of [`ColumnKind::Wide`].
    Wide(u128),
    /// Of [`ColumnKind::Text`].
    Text(String),
    /// Of [`ColumnKind::Bytes`].
    Bytes(Vec<u8>),
}

impl Value {
    /// The type of its column.
    pub fn kind(&self) -> ColumnKind {
        match self {
            Self::Unsigned(_) => Unsigned,
            Self::Signed(_) => Signed,
            Self::Wide(_) => Wide,
            Self::Text(_) => Text,
            Self::Bytes(_) => Bytes,
        }
    }
}

/// One value for each column of a table.
pub type Row = Vec<Value>;

macro_rules! columns {
    ($($kind:ident: $($name:ident)+;)+) => {
        &[$($(Column { name: stringify!($name), kind: $kind },)+)+]
    };
}

const ENTRIES: &[Column] = columns! {
    Unsigned: log_index kind_number; Text: kind; Unsigned: time_ms last_index last_time_ms;
    Text: author reason; Unsigned: block_number payout_id day;
    Signed: income expected deposits reconciled debt exchanged mature in_flight paid network_fees
        immature undistributed selling sold fees_pplns fees_solo fees_pps fees_fpps reserve rounding
        donations fee_budget network_fees_pool incentives bonus bought;
};
const LINES: &[Column] = columns! {
    Unsigned: log_index kind_number miner_number; Text: miner; Unsigned: shares; Wide: score;
    Unsigned: fee_atomic; Signed: mature in_flight paid network_fees debt selling sold;
};
const STATEMENTS: &[Column] = columns! {
    Unsigned: miner_number log_index kind_number; Text: miner; Unsigned: shares; Wide: score;
    Unsigned: fee_atomic; Signed: mature in_flight paid network_fees debt selling sold;
};
const BLOCKS: &[Column] = columns! {
    Unsigned: block_number; Text: hash; Unsigned: height; Text: scheme miner;
    Unsigned: found_at_ms settled_at_ms amount_atomic fee_atomic; Wide: weights_total;
};
const WEIGHTS: &[Column] = columns! {
    Unsigned: block_number miner_number; Text: miner; Wide: weight;
};
const PAYOUTS: &[Column] = columns! {
    Unsigned: payout_id position; Text: miner; Unsigned: debit_atomic transfer_atomic reserved_at_ms;
    Text: status tx_hash;
};
const TRANSACTIONS: &[Column] = columns! {
    Unsigned: payout_id variant; Text: tx_hash; Unsigned: fee_atomic; Bytes: tx;
};
const DAILY_WORK: &[Column] = columns! {
    Unsigned: miner_number day; Text: miner; Unsigned: shares; Wide: work; Text: rejects;
};
const WORKER_WORK: &[Column] = columns! {
    Unsigned: miner_number; Text: worker; Unsigned: day; Text: miner; Unsigned: shares; Wide: work;
    Text: rejects;
};
const CREDITS: &[Column] = columns! {
    Unsigned: miner_number day; Text: miner;
    Unsigned: fee_atomic set_aside_atomic addresses hashrate loyal_days rebate_bps rebate_atomic
        to_referrer_atomic to_pot_atomic commission_atomic;
    Text: party;
};
const TIERS: &[Column] = columns! {
    Unsigned: log_index position time_ms; Text: miner; Unsigned: hashrate_min days_min rebate_bps;
};

impl Table {
    /// All of them, in the order of a segment's files.
    pub const ALL: [Self; 11] = [
        Self::Entries,
        Self::Lines,
        Self::Statements,
        Self::Blocks,
        Self::Weights,
        Self::Payouts,
        Self::Transactions,
        Self::DailyWork,
        Self::WorkerWork,
        Self::Credits,
        Self::Tiers,
    ];

    /// Its name in file names and commands.
    pub fn name(self) -> &'static str {
        self.definition().0
    }

    /// The table of a name.
    pub fn of_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|table| table.name() == name)
    }

    /// Its columns.
    pub fn columns(self) -> &'static [Column] {
        self.definition().1
    }

    /// Its rows are sorted by so many leading columns, and unique in them.
    pub fn key_len(self) -> usize {
        self.definition().2
    }

    /// Whether a row has this table's columns.
    pub fn fits(self, row: &[Value]) -> bool {
        let kinds = self.columns().iter().map(|column| column.kind);
        kinds.eq(row.iter().map(Value::kind))
    }

    fn definition(self) -> (&'static str, &'static [Column], usize) {
        match self {
            Self::Entries => ("entries", ENTRIES, 2),
            Self::Lines => ("lines", LINES, 3),
            Self::Statements => ("statements", STATEMENTS, 3),
            Self::Blocks => ("blocks", BLOCKS, 1),
            Self::Weights => ("weights", WEIGHTS, 2),
            Self::Payouts => ("payouts", PAYOUTS, 2),
            Self::Transactions => ("transactions", TRANSACTIONS, 2),
            Self::DailyWork => ("daily_work", DAILY_WORK, 2),
            Self::WorkerWork => ("worker_work", WORKER_WORK, 3),
            Self::Credits => ("credits", CREDITS, 2),
            Self::Tiers => ("tiers", TIERS, 2),
        }
    }
}

/// The hash of a table's rows, with which a node compares a file against its own ledger.
pub struct ContentHash {
    hasher: blake3::Hasher,
    rows: u64,
}

impl ContentHash {
    /// The hash of an empty table.
    pub fn new(table: Table) -> Self {
        let mut hasher = blake3::Hasher::new();
        add_bytes(&mut hasher, table.name().as_bytes());
        Self { hasher, rows: 0 }
    }

    /// Adds the next row.
    pub fn add(&mut self, row: &[Value]) {
        self.rows += 1;
        for value in row {
            match value {
                Value::Unsigned(number) => self.hasher.update(&number.to_be_bytes()),
                Value::Signed(number) => self.hasher.update(&number.to_be_bytes()),
                Value::Wide(number) => self.hasher.update(&number.to_be_bytes()),
                Value::Text(text) => add_bytes(&mut self.hasher, text.as_bytes()),
                Value::Bytes(bytes) => add_bytes(&mut self.hasher, bytes),
            };
        }
    }

    /// How many rows were added.
    pub fn rows(&self) -> u64 {
        self.rows
    }

    /// The hash of the rows so far.
    pub fn finish(&self) -> [u8; 32] {
        *self.hasher.finalize().as_bytes()
    }
}

fn add_bytes<'h>(hasher: &'h mut blake3::Hasher, bytes: &[u8]) -> &'h mut blake3::Hasher {
    let length = bytes.len() as u64;
    hasher.update(&length.to_be_bytes()).update(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::{MINERS_ACCOUNTS, account_name, accounts};

    /// A new account would be lost in pruning, or shift the columns of existing files.
    #[test]
    fn the_amount_columns_are_the_accounts() {
        let amounts = |table: Table| {
            let signed = table.columns().iter().filter(|it| it.kind == Signed);
            Vec::from_iter(signed.map(|column| column.name))
        };
        let all = Vec::from_iter(accounts().map(account_name));
        assert_eq!(amounts(Table::Entries), all);
        assert_eq!(amounts(Table::Lines), MINERS_ACCOUNTS.map(account_name));
        assert_eq!(amounts(Table::Statements), amounts(Table::Lines));
    }
}
