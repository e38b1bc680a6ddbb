//! Key ranges of the archive and of the records that it replaces. Each range excludes its end, and
//! a range that starts after 0 covers all records.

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

pub(crate) fn segments_after(number: u64) -> Range<row::Segment> {
    segments().after((number > 0).then(|| segment(number)))
}

pub(crate) fn summaries_after(miner: u64, segment: u64) -> Range<row::MinerSummary> {
    summaries_of(miner).after(Some(miner_summary(miner, segment)))
}

pub(crate) fn credit_summaries_after(day: u64) -> Range<row::CreditSummary> {
    let last = (day > 0).then(|| credit_summary(day));
    CREDIT_SUMMARY.all().after(last)
}

pub(crate) fn bonuses_after(day: u64) -> Range<row::Bonus> {
    BONUS.all().after((day > 0).then(|| bonus(day)))
}

pub(crate) fn parts_of_bonuses_after(day: u64) -> Range<row::BonusPart> {
    let last = (day > 0).then(|| bonus_part(day, u64::MAX));
    BONUS_PART.all().after(last)
}

pub(crate) fn commissions_after(user: u64, day: u64) -> Range<row::Commission> {
    let last = (day > 0).then(|| commission(user, day));
    COMMISSION.under(user).after(last)
}

pub(crate) fn blocks_after(number: u64) -> Range<row::Block> {
    BLOCK.all().after((number > 0).then(|| block(number)))
}

pub(crate) fn payouts_after(id: u64) -> Range<row::Payout> {
    PAYOUT.all().after((id > 0).then(|| payout(id)))
}

pub(crate) fn journal_entries_between(first: u64, end: u64) -> Range<row::JournalEntry> {
    let end = end.max(first);
    Range::between(JOURNAL_ENTRY.prefix(first), JOURNAL_ENTRY.prefix(end))
}

pub(crate) fn journal_times_below(time_ms: u64) -> Range<row::Reference> {
    JOURNAL_TIME.all().below(Some(JOURNAL_TIME.prefix(time_ms)))
}

/// Index keys of the entries with a line for the miner, by log index.
pub(crate) fn statements_between(miner: u64, first: u64, end: u64) -> Range<Mark> {
    let at = |index: u64| STATEMENT.prefix((miner, index));
    Range::between(at(first), at(end.max(first)))
}

/// Index keys of the entries about a range of blocks.
pub(crate) fn journals_of_blocks_between(first: u64, end: u64) -> Range<Mark> {
    Range::between(JOURNAL_OF_BLOCK.prefix(first), JOURNAL_OF_BLOCK.prefix(end.max(first)))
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
