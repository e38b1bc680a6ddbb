//! The chain of segments, and the summaries of payouts. Each subject adds up its own summaries.

use raftpool_proto::ledger::PrunePhase;

use super::segments::chained;
use super::view::Stage;
use crate::command::{SealSegment, SegmentRange};
use crate::reader::LedgerView;
use crate::scan::Scan;
use crate::{StateError, key};

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let head = scan.load(key::archive_head())?;
    let (mut number, mut hash) = (0, Vec::new());
    let mut boundary = (SegmentRange::default(), false);
    for segment in LedgerView::new(scan.state).segments()? {
        let range = segment.range;
        let content = SealSegment {
            range: Some(range),
            files: segment.files,
        };
        let is_chained = range.number == number + 1
            && segment.previous_hash == hash
            && segment.hash == chained(&hash, &content);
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
    let kept = (head.boundary.unwrap_or_default(), is_pruning);
    scan.check_equal("L10", || "archive boundary".into(), kept, boundary);
    check_payees(scan, kept.0.end_payout)
}

fn check_payees(scan: &mut Scan<'_>, end_payout: u64) -> Result<(), StateError> {
    let (mut pruned, mut listed) = (0, 0);
    scan.each(key::payouts_between(0, end_payout), |_, payout| {
        pruned += payout.pruned.unwrap_or_default().payees;
        Ok(())
    })?;
    scan.each(key::miner_summaries(), |_, summary| {
        listed += summary.payout_ids.len() as u64;
        Ok(())
    })?;
    scan.check_equal("L10", || "pruned payees".into(), pruned, listed);
    Ok(())
}
