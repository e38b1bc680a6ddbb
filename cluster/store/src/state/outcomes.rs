//! Outcomes of recent commands, for proposers on this node.
//!
//! Guarantees P1 and P2 depend on this module, because the response to a miner's share comes from
//! it. An outcome is returned only for its entry's exact index and term, and an unknown outcome is
//! never a success. Outcomes are kept only in memory, because no proposer waits for one across a
//! restart or snapshot installation.
//!
//! A share batch whose response was lost is proposed again, and the ledger then reports only that
//! it is already credited. Its rejected shares are taken from the outcome of the first application.

use std::collections::VecDeque;

use parking_lot::Mutex;
use raftpool_ledger::Outcome;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::BatchId;

/// Maximum number of outcomes kept. Several times the limit on in-flight proposals.
const KEPT_MAX: usize = 16_384;
/// Approximate memory limit. The outcomes of the latest write are kept regardless of their size.
const BYTES_MAX: usize = 8 << 20;
/// Approximate memory use of one outcome, and of each rejected share in it.
const OUTCOME_BYTES: usize = 128;
const REJECTION_BYTES: usize = 192;

/// A command's outcome and log position.
#[derive(Debug)]
pub(super) struct Applied {
    pub(super) index: u64,
    pub(super) term: u64,
    /// ID of the share batch, if the command is one. Each coin numbers its batches independently.
    pub(super) batch: Option<(CoinId, BatchId)>,
    pub(super) outcome: Outcome,
}

/// The newest outcomes, oldest first.
#[derive(Debug, Default)]
pub(super) struct Outcomes(Mutex<RecentOutcomes>);

#[derive(Debug, Default)]
struct RecentOutcomes {
    newest: VecDeque<Applied>,
    bytes: usize,
}

impl Outcomes {
    /// Adds newly applied outcomes, in ascending index order, and evicts the oldest.
    pub(super) fn extend(&self, applied: Vec<Applied>) {
        let mut kept = self.0.lock();
        let added = applied.len();
        kept.bytes += applied.iter().map(bytes_of).sum::<usize>();
        kept.newest.extend(applied);
        while kept.newest.len() > added
            && (kept.newest.len() > KEPT_MAX || kept.bytes > BYTES_MAX)
            && let Some(oldest) = kept.newest.pop_front()
        {
            kept.bytes -= bytes_of(&oldest);
        }
    }

    pub(super) fn get(&self, index: u64, term: u64) -> Option<Outcome> {
        let kept = self.0.lock();
        let position = kept.newest.binary_search_by_key(&index, |each| each.index);
        let applied = kept.newest.get(position.ok()?)?;
        (applied.term == term).then(|| kept.first_outcome(applied).clone())
    }
}

impl RecentOutcomes {
    /// Returns a command's outcome. For an already credited batch, returns the original outcome if
    /// it is still retained.
    fn first_outcome<'a>(&'a self, applied: &'a Applied) -> &'a Outcome {
        if applied.outcome != Outcome::AlreadyCredited {
            return &applied.outcome;
        }
        let is_first = |each: &&Applied| {
            each.batch == applied.batch && matches!(each.outcome, Outcome::SharesCredited { .. })
        };
        let first = self.newest.iter().rev().find(is_first);
        first.map_or(&applied.outcome, |first| &first.outcome)
    }
}

fn bytes_of(applied: &Applied) -> usize {
    let rejected = match &applied.outcome {
        Outcome::SharesCredited { rejected, .. } => rejected.len(),
        _ => 0,
    };
    OUTCOME_BYTES + rejected * REJECTION_BYTES
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::Rejection;

    use super::*;

    fn applied(index: u64, term: u64, rejected: u32) -> Applied {
        let rejected = (0..rejected).map(|position| (position, Rejection::NoSettings));
        let outcome = Outcome::SharesCredited {
            credited: u32::try_from(index).unwrap(),
            rejected: rejected.collect(),
        };
        Applied { index, term, batch: Some(batch(index)), outcome }
    }

    fn batch(sequence: u64) -> (CoinId, BatchId) {
        let id = BatchId { node_id: 1, epoch: 1, sequence };
        (CoinId::DEFAULT, id)
    }

    fn credited(outcomes: &Outcomes, index: u64, term: u64) -> Option<u32> {
        match outcomes.get(index, term)? {
            Outcome::SharesCredited { credited, .. } => Some(credited),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn outcome_is_returned_only_for_its_index_and_term() {
        let outcomes = Outcomes::default();
        // Entries without a command have no outcome.
        outcomes.extend(vec![applied(3, 1, 0), applied(5, 2, 0)]);
        outcomes.extend(vec![applied(6, 2, 0)]);
        assert_eq!(credited(&outcomes, 3, 1), Some(3));
        assert_eq!(credited(&outcomes, 6, 2), Some(6));
        assert_eq!(credited(&outcomes, 5, 1), None, "of another leader");
        assert_eq!(credited(&outcomes, 4, 1), None);
        assert_eq!(credited(&outcomes, 7, 2), None);
    }

    #[test]
    fn repeated_batch_returns_its_original_outcome_while_retained() {
        let outcomes = Outcomes::default();
        let again = |index, sequence| Applied {
            batch: Some(batch(sequence)),
            outcome: Outcome::AlreadyCredited,
            ..applied(index, 2, 0)
        };
        outcomes.extend(vec![applied(3, 1, 2), applied(4, 1, 0), again(5, 3)]);
        outcomes.extend(vec![again(6, 3), again(7, 4), again(8, 1)]);
        let first = outcomes.get(3, 1).unwrap();
        assert!(matches!(&first, Outcome::SharesCredited { rejected, .. } if rejected.len() == 2));
        assert_eq!(outcomes.get(5, 2), Some(first.clone()));
        assert_eq!(outcomes.get(6, 2), Some(first));
        assert_eq!(credited(&outcomes, 7, 2), Some(4));
        assert_eq!(outcomes.get(8, 2), Some(Outcome::AlreadyCredited));
    }

    #[test]
    fn oldest_outcomes_are_evicted() {
        let outcomes = Outcomes::default();
        let kept_max = KEPT_MAX as u64;
        outcomes.extend((0..kept_max).map(|index| applied(index, 1, 0)).collect());
        assert_eq!(credited(&outcomes, 0, 1), Some(0));
        outcomes.extend(vec![applied(kept_max, 1, 0)]);
        assert_eq!(credited(&outcomes, 0, 1), None);
        assert_eq!(credited(&outcomes, 1, 1), Some(1));
    }

    #[test]
    fn large_outcomes_evict_only_outcomes_of_earlier_writes() {
        let outcomes = Outcomes::default();
        let all = u32::try_from(BYTES_MAX / REJECTION_BYTES).unwrap();
        outcomes.extend(vec![applied(1, 1, 0)]);
        outcomes.extend(vec![applied(2, 1, all), applied(3, 1, all)]);
        assert_eq!(credited(&outcomes, 1, 1), None);
        assert_eq!(credited(&outcomes, 2, 1), Some(2));
        outcomes.extend(vec![applied(4, 1, 0)]);
        assert_eq!(credited(&outcomes, 3, 1), None, "larger than all may be");
        assert_eq!(credited(&outcomes, 4, 1), Some(4));
        assert_eq!(outcomes.0.lock().bytes, OUTCOME_BYTES);
    }
}
