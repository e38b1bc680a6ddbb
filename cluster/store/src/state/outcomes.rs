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
const REFUSAL_BYTES: usize = 192;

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
pub(super) struct Outcomes(Mutex<Kept>);

#[derive(Debug, Default)]
struct Kept {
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

    pub(super) fn of(&self, index: u64, term: u64) -> Option<Outcome> {
        let kept = self.0.lock();
        let place = kept.newest.binary_search_by_key(&index, |each| each.index);
        let applied = kept.newest.get(place.ok()?)?;
        (applied.term == term).then(|| kept.first_outcome(applied).clone())
    }
}

impl Kept {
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
    let refused = match &applied.outcome {
        Outcome::SharesCredited { refused, .. } => refused.len(),
        _ => 0,
    };
    OUTCOME_BYTES + refused * REFUSAL_BYTES
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::Rejection;

    use super::*;

    fn applied(index: u64, term: u64, refused: u32) -> Applied {
        let refused = (0..refused).map(|position| (position, Rejection::NoSettings));
        let outcome = Outcome::SharesCredited {
            credited: u32::try_from(index).unwrap(),
            refused: refused.collect(),
        };
        Applied { index, term, batch: Some(batch(index)), outcome }
    }

    fn batch(sequence: u64) -> (CoinId, BatchId) {
        let id = BatchId { node_id: 1, epoch: 1, sequence };
        (CoinId::DEFAULT, id)
    }

    fn credited(outcomes: &Outcomes, index: u64, term: u64) -> Option<u32> {
        match outcomes.of(index, term)? {
            Outcome::SharesCredited { credited, .. } => Some(credited),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn an_outcome_is_that_of_its_index_and_term_and_of_no_other() {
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
    fn a_repeated_batch_has_the_outcome_of_its_first_time_while_that_is_known() {
        let outcomes = Outcomes::default();
        let again = |index, sequence| Applied {
            batch: Some(batch(sequence)),
            outcome: Outcome::AlreadyCredited,
            ..applied(index, 2, 0)
        };
        outcomes.extend(vec![applied(3, 1, 2), applied(4, 1, 0), again(5, 3)]);
        outcomes.extend(vec![again(6, 3), again(7, 4), again(8, 1)]);
        let first = outcomes.of(3, 1).unwrap();
        assert!(matches!(&first, Outcome::SharesCredited { refused, .. } if refused.len() == 2));
        assert_eq!(outcomes.of(5, 2), Some(first.clone()));
        assert_eq!(outcomes.of(6, 2), Some(first));
        assert_eq!(credited(&outcomes, 7, 2), Some(4));
        assert_eq!(outcomes.of(8, 2), Some(Outcome::AlreadyCredited));
    }

    #[test]
    fn the_oldest_are_forgotten() {
        let outcomes = Outcomes::default();
        let kept_max = KEPT_MAX as u64;
        outcomes.extend((0..kept_max).map(|index| applied(index, 1, 0)).collect());
        assert_eq!(credited(&outcomes, 0, 1), Some(0));
        outcomes.extend(vec![applied(kept_max, 1, 0)]);
        assert_eq!(credited(&outcomes, 0, 1), None);
        assert_eq!(credited(&outcomes, 1, 1), Some(1));
    }

    #[test]
    fn large_ones_push_others_out_but_none_that_was_applied_with_them() {
        let outcomes = Outcomes::default();
        let all = u32::try_from(BYTES_MAX / REFUSAL_BYTES).unwrap();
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
