//! Ledger digests at fixed indexes, used to compare nodes.
//!
//! They are kept only in memory. Checkpoints taken after a restart are sufficient, because the
//! digest covers every change ever applied.

use std::collections::VecDeque;

use parking_lot::Mutex;

/// A checkpoint is taken at every multiple of this index, so all nodes take the same ones.
const INTERVAL: u64 = 64;
/// Number of checkpoints kept. A node that lags further behind is compared at later ones.
const KEPT_MAX: usize = 256;

/// The ledger's digest immediately after an entry. Nodes that applied the same log have the same
/// digest at the same index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Checkpoint {
    /// Index of the entry, a multiple of 64.
    pub index: u64,
    /// Running digest of all changes up to `index`.
    pub digest: [u8; 32],
}

/// The newest checkpoints of a node, oldest first.
#[derive(Debug, Default)]
pub(super) struct Checkpoints(Mutex<VecDeque<Checkpoint>>);

impl Checkpoints {
    /// Returns whether a checkpoint is taken at `index`.
    pub(super) fn is_due(index: u64) -> bool {
        index.is_multiple_of(INTERVAL)
    }

    /// Adds checkpoints, which must be in ascending index order.
    pub(super) fn extend(&self, taken: Vec<Checkpoint>) {
        let mut kept = self.0.lock();
        kept.extend(taken);
        let surplus = kept.len().saturating_sub(KEPT_MAX);
        kept.drain(..surplus);
    }

    /// Drops the checkpoints above `index`, from which the state continues.
    pub(super) fn keep_up_to(&self, index: Option<u64>) {
        self.0.lock().retain(|checkpoint| Some(checkpoint.index) <= index);
    }

    pub(super) fn all(&self) -> Vec<Checkpoint> {
        self.0.lock().iter().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(index: u64) -> Checkpoint {
        let digest = [0; 32];
        Checkpoint { index, digest }
    }

    #[test]
    fn newest_checkpoints_are_kept_and_those_above_a_snapshot_dropped() {
        let checkpoints = Checkpoints::default();
        checkpoints.extend((0..300).map(|number| at(number * 64)).collect());
        let kept = checkpoints.all();
        assert_eq!((kept.len(), kept[0].index), (256, 44 * 64));
        checkpoints.keep_up_to(Some(100 * 64));
        assert_eq!(checkpoints.all().last(), Some(&at(100 * 64)));
        assert_eq!(checkpoints.all().len(), 57);
        checkpoints.keep_up_to(None);
        assert_eq!(checkpoints.all(), []);
    }
}
