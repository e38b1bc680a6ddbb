//! Verifies the journal against the accounts, every miner's record and the journal's indexes.
//!
//! Only sums are held in memory. They start from the summaries of pruned entries, or from a
//! checkpoint.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use crate::accounting::accounts::MINERS_ACCOUNTS;
use crate::accounting::history::JournalEntryId;
use crate::accounting::journal::PAID_HOUR_MS;
use crate::storage::key::{self, Key, Range};
use crate::storage::reader::LedgerView;
use crate::storage::record::{damaged, each, each_key};
use crate::storage::scan::Scan;
use crate::storage::state::{Direction, StateError, StateRead};

type Amounts = BTreeMap<i32, i128>;

/// Returns the sums of the entries that can no longer change, and the number of entries read.
pub(crate) fn check(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    checkpoint: Option<&row::JournalSums>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(row::JournalSums, u64), StateError> {
    let head = scan.load(key::head())?;
    let archive = scan.load(key::archive_head())?;
    let pruned_end = archive.boundary.unwrap_or_default().end_index;
    let closed_end = first_growing_index(scan, &head)?;
    let checkpoint = checkpoint.filter(|it| (pruned_end..=closed_end).contains(&it.end_index));
    let mut found = match checkpoint {
        Some(sums) => ScanTotals::resumed(sums),
        None => ScanTotals::pruned(scan, &archive)?,
    };
    let (mut first, mut closed, mut count): (Option<JournalEntryId>, _, u64) = (None, None, 0);
    let entries = key::journal_entries_from(checkpoint.map_or(0, |sums| sums.end_index));
    let state = scan.state;
    each(state, entries, Direction::Ascending, |key, entry| {
        let (start, _) = *first.get_or_insert((entry.index, entry.kind()));
        let total = head.index.saturating_sub(start);
        progress(entry.index.saturating_sub(start), total);
        if closed.is_none() && entry.index >= closed_end {
            closed = Some(found.sums_below(closed_end));
        }
        count += 1;
        check_entry(scan, key, &entry, &mut found)?;
        Ok(ControlFlow::Continue(()))
    })?;
    let closed = closed.unwrap_or_else(|| found.sums_below(closed_end));
    let stored = accounts.amounts.iter();
    let stored = stored.map(|(account, amount)| (*account, i128::from(*amount)));
    scan.check_equal(
        "L11",
        || "accounts according to the journal".into(),
        without_zeros(stored.collect()),
        without_zeros(found.sums),
    );
    check_miners(scan, found.by_miner)?;
    let pruned_end = (pruned_end, EntryKind::EntryUnspecified);
    let present = match found.present_keys {
        Some(present) => present,
        None => index_digests(state, first.unwrap_or(pruned_end).min(pruned_end))?,
    };
    for ((index, present), expected) in INDEXES.into_iter().zip(present).zip(found.marks) {
        let label = || format!("journal index by {index}");
        scan.check_equal("L10", label, present, expected);
    }
    Ok((closed, count))
}

/// Returns the log index of the oldest entry that can still grow, or the lowest of a new one.
fn first_growing_index(scan: &Scan<'_>, head: &row::Head) -> Result<u64, StateError> {
    let hours = [scan.load(key::paid_hour())?, scan.load(key::debt_hour())?];
    let is_running = |it: &row::PaidHour| it.index > 0 && it.hour >= head.time_ms / PAID_HOUR_MS;
    let growing = hours.into_iter().filter(is_running).map(|it| it.index);
    let view = LedgerView::new(scan.state);
    let is_distributing = !view.blocks_undistributed()?.is_empty();
    let last = if is_distributing { view.last_recorded_index()? } else { head.index };
    Ok(growing.min().unwrap_or(last + 1))
}

/// Names of the journal's indexes, in the order of [`Index`].
const INDEXES: [&str; 4] = ["miner", "block", "payout", "time"];

#[derive(Clone, Copy)]
enum Index {
    Miner,
    Block,
    Payout,
    Time,
}

/// Ignores the block and payout index keys of pruned entries, which precede `first_stored`.
fn index_digests(
    state: &dyn StateRead,
    first_stored: JournalEntryId,
) -> Result<[KeyDigest; 4], StateError> {
    let is_stored = |key: &[u8]| key::entry_at_end(key).is_none_or(|it| it >= first_stored);
    Ok([
        KeyDigest::from_range(state, key::statements(), |_| true)?,
        KeyDigest::from_range(state, key::journals_of_blocks(), is_stored)?,
        KeyDigest::from_range(state, key::journals_of_payouts(), is_stored)?,
        KeyDigest::from_range(state, key::journal_times_from(0), |_| true)?,
    ])
}

/// The sums of the scanned entries, and their expected index keys.
#[derive(Default)]
struct ScanTotals {
    sums: Amounts,
    by_miner: BTreeMap<u64, Amounts>,
    /// Sums of the next entry's lines that are already pruned.
    pruned_lines: Amounts,
    marks: [KeyDigest; 4],
    /// The expected keys that exist. Set after a checkpoint, when keys are looked up individually
    /// instead of scanning whole indexes.
    present_keys: Option<[KeyDigest; 4]>,
    /// All entries of one command share one key in the time index.
    last_index: u64,
}

impl ScanTotals {
    fn pruned(scan: &Scan<'_>, archive: &row::ArchiveHead) -> Result<Self, StateError> {
        let mut found = Self::default();
        add(&mut found.sums, &archive.amounts);
        add(&mut found.pruned_lines, &archive.partial_amounts);
        scan.each(key::miner_summaries(), |key, summary| {
            let miner = key::number_after_kind(key).ok_or_else(|| damaged("miner summary"))?;
            add(found.by_miner.entry(miner).or_default(), &summary.amounts);
            Ok(())
        })?;
        Ok(found)
    }

    fn resumed(checkpoint: &row::JournalSums) -> Self {
        let mut found = Self { present_keys: Some(Default::default()), ..Self::default() };
        add(&mut found.sums, &checkpoint.amounts);
        for (miner, sums) in &checkpoint.miners {
            add(found.by_miner.entry(*miner).or_default(), &sums.amounts);
        }
        found
    }

    fn sums_below(&self, end_index: u64) -> row::JournalSums {
        let miners = self.by_miner.iter().map(|(miner, amounts)| {
            let amounts = to_i64_amounts(amounts);
            (*miner, row::MinerSums { amounts })
        });
        row::JournalSums {
            end_index,
            amounts: to_i64_amounts(&self.sums),
            miners: miners.collect(),
        }
    }

    fn require<R>(
        &mut self,
        state: &dyn StateRead,
        index: Index,
        key: &Key<R>,
    ) -> Result<(), StateError> {
        self.marks[index as usize].add(key.as_bytes());
        if let Some(present) = &mut self.present_keys
            && state.get(key.as_bytes())?.is_some()
        {
            present[index as usize].add(key.as_bytes());
        }
        Ok(())
    }
}

/// An overflowing sum makes the checkpoint incorrect, which only forces a full verification.
fn to_i64_amounts(amounts: &Amounts) -> BTreeMap<i32, i64> {
    let narrow = |(account, sum): (&i32, &i128)| (*account, i64::try_from(*sum).unwrap_or(0));
    amounts.iter().map(narrow).collect()
}

/// An order-independent digest of keys: their count and the sum of their hashes.
#[derive(Debug, Default, PartialEq, Eq)]
struct KeyDigest {
    count: u64,
    hashes: u128,
}

impl KeyDigest {
    fn from_range<R>(
        state: &dyn StateRead,
        range: Range<R>,
        counts: impl Fn(&[u8]) -> bool,
    ) -> Result<Self, StateError> {
        let mut marks = Self::default();
        each_key(state, range, Direction::Ascending, |key| {
            if counts(key) {
                marks.add(key);
            }
            ControlFlow::Continue(())
        })?;
        Ok(marks)
    }

    fn add(&mut self, key: &[u8]) {
        let mut half = [0; 16];
        let hash = blake3::hash(key);
        half.copy_from_slice(&hash.as_bytes()[..16]);
        self.count += 1;
        self.hashes = self.hashes.wrapping_add(u128::from_be_bytes(half));
    }
}

fn check_entry(
    scan: &mut Scan<'_>,
    key: &[u8],
    entry: &row::JournalEntry,
    found: &mut ScanTotals,
) -> Result<(), StateError> {
    let index = entry.index;
    let kind = entry.kind();
    let label = || "journal entry key".into();
    scan.check_equal("L10", label, key::entry_at_end(key), Some((index, kind)));
    add(&mut found.sums, &entry.amounts);
    let sum: i128 = entry.amounts.values().copied().map(i128::from).sum();
    scan.check_equal("L1", || format!("journal entry at index {index}"), 0, sum);
    check_lines(scan, entry, found)?;
    if entry.block_number > 0 {
        let mark = key::journal_of_block(entry.block_number, index, kind);
        found.require(scan.state, Index::Block, &mark)?;
    }
    if entry.payout_id > 0 {
        let mark = key::journal_of_payout(entry.payout_id, index, kind);
        found.require(scan.state, Index::Payout, &mark)?;
    }
    if found.last_index != index {
        let mark = key::journal_time(entry.time_ms, index);
        found.require(scan.state, Index::Time, &mark)?;
    }
    found.last_index = index;
    Ok(())
}

/// Checks that an entry's lines sum to its amounts for the miners' accounts.
fn check_lines(
    scan: &mut Scan<'_>,
    entry: &row::JournalEntry,
    found: &mut ScanTotals,
) -> Result<(), StateError> {
    let index = entry.index;
    let kind = entry.kind();
    let mut lines = std::mem::take(&mut found.pruned_lines);
    scan.each(key::journal_lines(index, kind, 0), |key, line| {
        let miner = key::miner_of_line(key).ok_or_else(|| damaged("journal line"))?;
        add(&mut lines, &line.amounts);
        add(found.by_miner.entry(miner).or_default(), &line.amounts);
        let mark = key::statement(miner, index, kind);
        found.require(scan.state, Index::Miner, &mark)
    })?;
    for account in MINERS_ACCOUNTS.map(i32::from) {
        let stored = entry.amounts.get(&account).copied().unwrap_or_default();
        let sum = lines.get(&account).copied().unwrap_or_default();
        let label = || format!("lines for account {account} in the journal entry at index {index}");
        scan.check_equal("L11", label, i128::from(stored), sum);
    }
    Ok(())
}

fn check_miners(
    scan: &mut Scan<'_>,
    mut by_miner: BTreeMap<u64, Amounts>,
) -> Result<(), StateError> {
    let state = scan.state;
    let range = key::miners_after(None);
    each(state, range, Direction::Ascending, |_, miner| {
        let own = [
            miner.balance_atomic,
            miner.in_flight_atomic,
            miner.paid_atomic,
            miner.network_fees_atomic,
        ];
        let own = own.into_iter().map(i128::from);
        let own = own.chain([-i128::from(miner.debt_atomic)]);
        let own = own.chain([miner.selling_atomic, miner.sold_atomic].map(i128::from));
        let accounts = MINERS_ACCOUNTS.map(i32::from).into_iter();
        let found = by_miner.remove(&miner.number).unwrap_or_default();
        scan.check_equal(
            "L11",
            || format!("accounts of miner {} according to the journal", miner.number),
            without_zeros(accounts.zip(own).collect()),
            without_zeros(found),
        );
        Ok(ControlFlow::Continue(()))
    })?;
    for (number, amounts) in by_miner {
        let empty = Amounts::new();
        let label = || format!("journal lines of unknown miner {number}");
        scan.check_equal("L11", label, empty, amounts);
    }
    Ok(())
}

fn add(into: &mut Amounts, amounts: &BTreeMap<i32, i64>) {
    for (account, amount) in amounts {
        *into.entry(*account).or_default() += i128::from(*amount);
    }
}

fn without_zeros(mut amounts: Amounts) -> Amounts {
    amounts.retain(|_, amount| *amount != 0);
    amounts
}
