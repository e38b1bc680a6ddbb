//! Ranges of the keys of the archive, and of what it takes over. Each excludes its end.

use raftpool_proto::ledger as row;

use super::table::*;
use super::typed::{Mark, Range};

pub(crate) fn segments() -> Range<row::Segment> {
    SEGMENT.all()
}

pub(crate) fn miner_summaries() -> Range<row::MinerSummary> {
    MINER_SUMMARY.all()
}

pub(crate) fn summaries_of(miner: u64) -> Range<row::MinerSummary> {
    MINER_SUMMARY.under(miner)
}

pub(crate) fn credit_summaries() -> Range<row::CreditSummary> {
    CREDIT_SUMMARY.all()
}

pub(crate) fn journal_entries_between(first: u64, end: u64) -> Range<row::JournalEntry> {
    let end = end.max(first);
    Range::between(JOURNAL_ENTRY.prefix(first), JOURNAL_ENTRY.prefix(end))
}

pub(crate) fn journal_times_below(time_ms: u64) -> Range<row::Reference> {
    JOURNAL_TIME.all().below(Some(JOURNAL_TIME.prefix(time_ms)))
}

/// Entries with a line of the miner, by log index.
pub(crate) fn statements_between(miner: u64, first: u64, end: u64) -> Range<Mark> {
    let at = |index: u64| STATEMENT.prefix((miner, index));
    Range::between(at(first), at(end.max(first)))
}

pub(crate) fn blocks_between(first: u64, end: u64) -> Range<row::Block> {
    Range::between(block(first), block(end.max(first)))
}

pub(crate) fn payouts_between(first: u64, end: u64) -> Range<row::Payout> {
    Range::between(payout(first), payout(end.max(first)))
}

pub(crate) fn audits_between(first: u64, end: u64) -> Range<row::Audit> {
    Range::between(audit(first), audit(end.max(first)))
}

/// A miner's credits, by day.
pub(crate) fn credits_between(miner: u64, first: u64, end: u64) -> Range<row::Credit> {
    Range::between(credit(miner, first), credit(miner, end.max(first)))
}
