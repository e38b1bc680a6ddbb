//! The tables of the archive, and the interface through which views read them.

use std::ops::ControlFlow;

use raftpool_proto::command::ArchiveFile;

use ColumnKind::{Bytes, Signed, Text, Unsigned, Wide};

/// An error from reading an archive file.
pub type ArchiveError = Box<dyn std::error::Error + Send + Sync>;

/// Called with a number of rows before they are decoded. An error ends the scan.
pub type ReserveRows<'a> = &'a dyn Fn(usize) -> Result<(), ArchiveError>;

/// An archive table. Each segment has one file per table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// Journal entries.
    Entries,
    /// Journal lines, in journal order.
    Lines,
    /// Journal lines, ordered by miner.
    Statements,
    /// Settled blocks.
    Blocks,
    /// Frozen weights of the settled blocks.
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
    /// The rebate rules after each settings change.
    Tiers,
}

/// The type of a column. Columns are not nullable.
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
    /// Arbitrary bytes.
    Bytes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Column {
    pub name: &'static str,
    pub kind: ColumnKind,
}

/// A cell of a row.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    Unsigned(u64),
    Signed(i64),
    Wide(u128),
    Text(String),
    Bytes(Vec<u8>),
}

impl Value {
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
    /// All tables, in the order of a segment's files.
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

    /// Returns the name used in file names and commands.
    pub fn name(self) -> &'static str {
        self.definition().0
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|table| table.name() == name)
    }

    pub fn columns(self) -> &'static [Column] {
        self.definition().1
    }

    /// Returns the number of leading columns that form the unique sort key.
    pub fn key_len(self) -> usize {
        self.definition().2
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

/// The columns of a table that a scan decodes. Its rows contain only these, in the table's order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Projection {
    table: Table,
    /// One bit for each column.
    included: u64,
}

impl From<Table> for Projection {
    fn from(table: Table) -> Self {
        Self::new(table, |_| true)
    }
}

impl Projection {
    /// Always includes the key columns, by which a scan finds its start.
    pub(crate) fn new(table: Table, is_included: impl Fn(&str) -> bool) -> Self {
        let columns = table.columns().iter().enumerate();
        let columns = columns.filter(|(at, it)| *at < table.key_len() || is_included(it.name));
        Self { table, included: columns.map(|(position, _)| 1 << position).sum() }
    }

    /// Omits the address, which is the most expensive column and is also in the ledger.
    pub(crate) fn without_address(table: Table) -> Self {
        Self::new(table, |name| name != "miner")
    }

    pub fn table(self) -> Table {
        self.table
    }

    /// Returns the included columns with their positions in the table.
    pub fn columns(self) -> impl Iterator<Item = (usize, &'static Column)> {
        let columns = self.table.columns().iter().enumerate();
        columns.filter(move |(position, _)| (self.included >> position) & 1 == 1)
    }

    pub fn matches_schema(self, row: &[Value]) -> bool {
        self.columns().map(|(_, column)| column.kind).eq(row.iter().map(Value::kind))
    }
}

/// Incremental hash of a table's rows, which a node uses to compare a file with its own ledger.
pub struct ContentHash {
    hasher: blake3::Hasher,
    rows: u64,
}

impl ContentHash {
    pub fn new(table: Table) -> Self {
        let mut hasher = blake3::Hasher::new();
        add_bytes(&mut hasher, table.name().as_bytes());
        Self { hasher, rows: 0 }
    }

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

    /// Returns the number of rows added.
    pub fn rows(&self) -> u64 {
        self.rows
    }

    /// Returns the hash of the rows added so far.
    pub fn finish(&self) -> [u8; 32] {
        *self.hasher.finalize().as_bytes()
    }
}

/// Read access to the archive files of all coins.
pub trait Archive: Send + Sync {
    /// Visits the rows of a file in order until `visit` breaks, starting at the first row whose
    /// leading values are not less than `start`. This call blocks, and `visit` must not re-enter
    /// it.
    ///
    /// # Errors
    ///
    /// Fails if the file is missing or does not match its hash, or if `reserve` fails.
    fn scan(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiveError>;
}

fn add_bytes<'h>(hasher: &'h mut blake3::Hasher, bytes: &[u8]) -> &'h mut blake3::Hasher {
    let length = bytes.len() as u64;
    hasher.update(&length.to_be_bytes()).update(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::accounting::accounts::{MINERS_ACCOUNTS, account_name, accounts};

    /// A new account would either be lost in pruning or shift the columns of existing files.
    #[test]
    fn amount_columns_match_accounts() {
        let amounts = |table: Table| {
            let signed = table.columns().iter().filter(|it| it.kind == Signed);
            Vec::from_iter(signed.map(|column| column.name))
        };
        let all = Vec::from_iter(accounts().map(account_name).filter(|name| *name != "losses"));
        assert_eq!(amounts(Table::Entries), all);
        assert_eq!(amounts(Table::Lines), MINERS_ACCOUNTS.map(account_name));
        assert_eq!(amounts(Table::Statements), amounts(Table::Lines));
    }
}
