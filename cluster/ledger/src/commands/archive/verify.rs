//! Verifies the hash chain of segments and the payout summaries. Other modules verify their own
//! summaries.

use raftpool_proto::command::{SealSegment, SegmentRange};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::PrunePhase;

use super::segments::chain_hash;
use crate::accounting::history::segment::{Segment, Stage};
use crate::storage::key::{self, Range};
use crate::storage::reader::LedgerView;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

/// Returns the newest fully pruned segment, or the default if there is none.
pub(crate) fn newest_pruned(scan: &Scan<'_>) -> Result<row::Segment, StateError> {
    let head = scan.load(key::archive_head())?;
    let unfinished = u64::from(head.phase() != PrunePhase::Done);
    let number = head.boundary.unwrap_or_default().number;
    scan.load(key::segment(number.saturating_sub(unfinished)))
}

/// Checks the segments after the pruned segment `known`, or all segments if `known` is 0.
pub(crate) fn check(scan: &mut Scan<'_>, known: u64) -> Result<(), StateError> {
    let head = scan.load(key::archive_head())?;
    let start = match known {
        0 => row::Segment::default(),
        _ => scan.load(key::segment(known))?,
    };
    let verified = start.range.unwrap_or_default();
    let mut number = known;
    let mut hash = start.hash;
    let mut boundary = (verified, false);
    let view = LedgerView::new(scan.state);
    let later = key::segments_after(known);
    for segment in view.page(later, usize::MAX, |_, it| Ok(Segment::from_row(it)))? {
        let range = segment.range;
        let content = SealSegment { range: Some(range), files: segment.files };
        let is_chained = range.number == number + 1
            && segment.previous_hash == hash
            && segment.hash == chain_hash(&hash, &content);
        if !is_chained {
            let detail = format!("archive segment {} breaks the hash chain", range.number);
            scan.report("L10", detail);
        }
        if segment.stage >= Stage::Pruning {
            boundary = (range, segment.stage == Stage::Pruning);
        }
        (number, hash) = (range.number, segment.hash);
    }
    let is_pruning = head.phase() != PrunePhase::Done;
    let stored = (head.boundary.unwrap_or_default(), is_pruning);
    scan.check_equal("L10", || "archive boundary".into(), stored, boundary);
    check_payees(scan, &verified, &stored.0)
}

fn check_payees(
    scan: &mut Scan<'_>,
    verified: &SegmentRange,
    boundary: &SegmentRange,
) -> Result<(), StateError> {
    let mut pruned = 0;
    let mut listed = 0;
    let payouts = key::payouts_between(verified.end_payout, boundary.end_payout);
    scan.each(payouts, |_, payout| {
        pruned += payout.pruned.unwrap_or_default().payees;
        Ok(())
    })?;
    let mut add = |summaries: Range<row::MinerSummary>| {
        scan.each(summaries, |_, summary| {
            listed += summary.payout_ids.len() as u64;
            Ok(())
        })
    };
    if verified.number == 0 {
        add(key::miner_summaries())?;
    } else if verified.number < boundary.number {
        for number in scan.keys(key::miner_numbers())? {
            let miner = key::number_after_kind(&number).unwrap_or_default();
            add(key::summaries_after(miner, verified.number))?;
        }
    }
    scan.check_equal("L10", || "pruned payees".into(), pruned, listed);
    Ok(())
}
