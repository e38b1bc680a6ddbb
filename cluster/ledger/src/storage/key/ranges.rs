//! Key ranges of records that are read together.

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::table::*;
use super::typed::{Mark, Range};
use crate::storage::step::{Owner, Step};

/// Audit entries below a log index.
pub(crate) fn audits_below(index: u64) -> Range<row::Audit> {
    AUDIT.all().below(Some(audit(index)))
}

pub(crate) fn window_entries_from(first: u64) -> Range<row::WindowEntry> {
    WINDOW_ENTRY.all().starting_at(window_entry(first))
}

/// Window sums of the miners numbered above `miner`, or of all miners.
pub(crate) fn window_sums_after(miner: Option<u64>) -> Range<row::Score> {
    WINDOW_SUM.all().after(miner.map(window_sum))
}

pub(crate) fn miners_after(address: Option<&str>) -> Range<row::Miner> {
    MINER.all().after(address.map(miner))
}

pub(crate) fn miner_numbers() -> Range<row::MinerNumber> {
    MINER_NUMBER.all()
}

/// Current workers of all miners.
pub(crate) fn all_workers_after(last: Option<&row::RetirementCursor>) -> Range<row::Worker> {
    WORKER.all().after(last.map(|last| worker(&last.miner, &last.worker)))
}

/// The current or the retired workers of the miners that follow `address` in their keys.
pub(crate) fn workers_after_miner(address: Option<&str>, are_retired: bool) -> Range<row::Worker> {
    // No name has this character.
    const LAST: &str = "\u{10ffff}";
    if are_retired {
        RETIRED_WORKER.all().after(address.map(|address| retired_worker(address, LAST)))
    } else {
        WORKER.all().after(address.map(|address| worker(address, LAST)))
    }
}

pub(crate) fn all_retired_workers() -> Range<row::Worker> {
    RETIRED_WORKER.all()
}

pub(crate) fn retired_workers_after(address: &str, name: Option<&str>) -> Range<row::Worker> {
    RETIRED_WORKER.under(address).after(name.map(|name| retired_worker(address, name)))
}

pub(crate) fn retirements_since(address: &str, time_ms: u64) -> Range<Mark> {
    RETIREMENT.under(address).starting_at(retirement(address, time_ms, ""))
}

pub(crate) fn numbered_names(address: &str) -> Range<row::NumberedName> {
    NUMBERED_NAME.under(address)
}

pub(crate) fn workers_after(address: &str, name: Option<&str>) -> Range<row::Worker> {
    let workers = WORKER.under(address);
    workers.after(name.map(|name| worker(address, name)))
}

pub(crate) fn balances_from(threshold_atomic: u64) -> Range<Mark> {
    BALANCE.all().starting_at(balance(threshold_atomic, ""))
}

pub(crate) fn own_balances_from(threshold_atomic: u64) -> Range<Mark> {
    let first = own_balance(threshold_atomic, "");
    OWN_BALANCE.all().starting_at(first)
}

pub(crate) fn payout_queue() -> Range<Mark> {
    QUEUED.all()
}

/// Spans of all owners.
pub(crate) fn spans() -> Range<row::Span> {
    SPAN.all()
}

/// Spans of an owner numbered `first..end`.
pub(crate) fn spans_between(
    owner: Owner<'_>,
    step: Step,
    first: u64,
    end: u64,
) -> Range<row::Span> {
    Range::between(span(owner, step, first), span(owner, step, end))
}

pub(crate) fn blocks_below(number: Option<u64>) -> Range<row::Block> {
    BLOCK.all().below(number.map(block))
}

pub(crate) fn blocks_maturing() -> Range<row::Reference> {
    BLOCK_MATURING.all()
}

/// The maturing blocks numbered from `first`, and below `end` if there is one.
pub(crate) fn blocks_maturing_between(first: u64, end: Option<u64>) -> Range<row::Reference> {
    blocks_maturing().starting_at(block_maturing(first)).below(end.map(block_maturing))
}

pub(crate) fn blocks_undistributed() -> Range<row::Reference> {
    BLOCK_UNDISTRIBUTED.all()
}

/// A block's weight records that start at or after miner number `first`.
pub(crate) fn block_weights_from(number: u64, first: u64) -> Range<row::Weights> {
    let weights = BLOCK_WEIGHTS.under(number);
    weights.starting_at(block_weights(number, first))
}

/// A block's weight records that start at or before miner number `last`.
pub(crate) fn block_weights_up_to(number: u64, last: u64) -> Range<row::Weights> {
    Range::between(block_weights(number, 0), block_weights(number, last).next())
}

pub(crate) fn network_samples() -> Range<row::NetworkSample> {
    NETWORK_SAMPLE.all()
}

pub(crate) fn stray_blocks() -> Range<row::StrayBlock> {
    STRAY_BLOCK.all()
}

pub(crate) fn payouts_below(id: Option<u64>) -> Range<row::Payout> {
    PAYOUT.all().below(id.map(payout))
}

pub(crate) fn variants(id: u64) -> Range<row::Variant> {
    VARIANT.under(id)
}

/// The payouts of the transactions whose hash begins with `start`.
pub(crate) fn variant_owners_under(start: &[u8]) -> Range<row::Reference> {
    VARIANT_OWNER.under(start)
}

pub(crate) fn miner_payouts_below(address: &str, id: Option<u64>) -> Range<row::Reference> {
    let payouts = MINER_PAYOUT.under(address);
    payouts.below(id.map(|id| miner_payout(address, id)))
}

pub(crate) fn all_preferences() -> Range<row::MinerPreferences> {
    PREFERENCES.all()
}

pub(crate) fn holds_after(address: Option<&str>) -> Range<row::Hold> {
    HOLD.all().after(address.map(hold))
}

pub(crate) fn payout_requests() -> Range<row::PayoutRequest> {
    PAYOUT_REQUEST.all()
}

pub(crate) fn owner_requests() -> Range<row::Reference> {
    OWNER_REQUEST.all()
}

pub(crate) fn all_abandoned() -> Range<row::Reference> {
    ABANDONED.all()
}

pub(crate) fn bans_after(worker: Option<(&str, &str)>) -> Range<row::Ban> {
    BAN.all().after(worker.map(|(address, name)| ban(address, name)))
}

pub(crate) fn bans_of(address: &str) -> Range<row::Ban> {
    BAN.under(address)
}

pub(crate) fn broad_bans() -> Range<row::Ban> {
    BROAD_BAN.all()
}

pub(crate) fn ban_ends() -> Range<Mark> {
    BAN_END.all()
}

/// Expiry index keys of the bans that have expired by `time_ms`.
pub(crate) fn ban_ends_until(time_ms: u64) -> Range<Mark> {
    ban_ends().below(Some(BAN_END.prefix(time_ms.saturating_add(1))))
}

/// Expiry index keys of the bans that are still active at `time_ms`.
pub(crate) fn ban_ends_after(time_ms: u64) -> Range<Mark> {
    ban_ends().starting_at(BAN_END.prefix(time_ms.saturating_add(1)))
}

pub(crate) fn tokens_of(address: &str) -> Range<row::Token> {
    TOKEN.under(address)
}

pub(crate) fn tokens() -> Range<row::Token> {
    TOKEN.all()
}

pub(crate) fn token_rules_after(address: Option<&str>) -> Range<row::TokenRule> {
    TOKEN_RULE.all().after(address.map(token_rule))
}

pub(crate) fn owners() -> Range<row::Owner> {
    OWNER.all()
}

pub(crate) fn labels_of(address: &str) -> Range<row::OwnLabel> {
    LABEL.under(address)
}

pub(crate) fn journal_entries_from(index: u64) -> Range<row::JournalEntry> {
    JOURNAL_ENTRY.all().starting_at(JOURNAL_ENTRY.prefix(index))
}

pub(crate) fn journal_entries_after(index: u64, entry: EntryKind) -> Range<row::JournalEntry> {
    JOURNAL_ENTRY.all().after(Some(journal_entry(index, entry)))
}

/// Lines of one entry, after miner number `after`.
pub(crate) fn journal_lines(index: u64, entry: EntryKind, after: u64) -> Range<row::JournalLine> {
    let lines = JOURNAL_LINE.under((index, entry));
    lines.after(Some(journal_line(index, entry, after)))
}

pub(crate) fn all_earnings() -> Range<row::DayEarnings> {
    EARNINGS.all()
}

pub(crate) fn statements() -> Range<Mark> {
    STATEMENT.all()
}

pub(crate) fn journals_of_block(block: u64) -> Range<Mark> {
    JOURNAL_OF_BLOCK.under(block)
}

/// The index of journal entries by block.
pub(crate) fn journals_of_blocks() -> Range<Mark> {
    JOURNAL_OF_BLOCK.all()
}

pub(crate) fn journals_of_payout(payout: u64) -> Range<Mark> {
    JOURNAL_OF_PAYOUT.under(payout)
}

/// The index of journal entries by payout.
pub(crate) fn journals_of_payouts() -> Range<Mark> {
    JOURNAL_OF_PAYOUT.all()
}

pub(crate) fn journal_times_from(time_ms: u64) -> Range<row::Reference> {
    JOURNAL_TIME.all().starting_at(JOURNAL_TIME.prefix(time_ms))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::key::Key;

    fn contains<R>(range: &Range<R>, key: &Key<R>) -> bool {
        let (start, end) = range.bounds();
        start <= key.as_bytes() && key.as_bytes() < end
    }

    #[test]
    fn key_ranges_of_different_names_are_disjoint() {
        let all = workers_after("ab", None);
        assert!(contains(&all, &worker("ab", "")));
        assert!(contains(&all, &worker("ab", "\u{10ffff}")));
        assert!(!contains(&all, &worker("a", "b")));
        assert!(!contains(&all, &worker("abc", "")));
        let others = workers_after("ab", Some("w"));
        assert!(!contains(&others, &worker("ab", "w")));
        assert!(contains(&others, &worker("ab", "w1")));
        let tokens = tokens_of("ab");
        assert!(contains(&tokens, &token("ab", &[0xff; 8])));
        assert!(!contains(&tokens, &token("abc", &[7; 8])));
        assert!(!contains(&tokens, &token("a", &[7; 8])));
    }

    #[test]
    fn line_range_excludes_other_entries() {
        let entry = EntryKind::PayoutConfirmed;
        let lines = journal_lines(9, entry, 2);
        assert!(contains(&lines, &journal_line(9, entry, 3)));
        assert!(!contains(&lines, &journal_line(9, entry, 2)));
        let other = journal_line(9, EntryKind::PayoutReleased, 3);
        assert!(!contains(&lines, &other));
    }

    #[test]
    fn span_ranges_of_different_owners_are_disjoint() {
        let owners = [
            Owner::Pool,
            Owner::Miner(1),
            Owner::Miner(256),
            Owner::Worker(1, ""),
            Owner::Worker(1, "a"),
            Owner::Worker(1, "ab"),
        ];
        let series = || owners.into_iter().flat_map(|owner| Step::ALL.map(|step| (owner, step)));
        for (owner, step) in series() {
            let key = span(owner, step, 7);
            for (other, other_step) in series() {
                let is_same = (owner, step) == (other, other_step);
                let from = spans_between(other, other_step, 7, u64::MAX);
                assert_eq!(contains(&from, &key), is_same);
                let before = spans_between(other, other_step, 0, 7);
                assert!(!contains(&before, &key));
            }
        }
    }
}
