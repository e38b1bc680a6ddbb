//! Deduplicates share batches, so that a repeated proposal has no effect (guarantee P2).
//!
//! A node may have several proposals in flight, and they can arrive in any order. The ledger keeps
//! one bit for each of the last [`WINDOW`] sequence numbers up to the highest. An older batch
//! cannot be distinguished from a duplicate and is rejected.

use raftpool_proto::command::BatchId;
use raftpool_proto::ledger as row;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;

/// Number of recent sequence numbers that are tracked per node.
pub const WINDOW: u64 = 4096;

const BITMAP_BYTES: usize = (WINDOW / 8) as usize;

/// Marks a batch as applied. Returns false if it was already applied.
pub(crate) fn admit(draft: &mut Draft<'_>, batch: &BatchId) -> Result<bool, CommandError> {
    for (field, number) in
        [("node_id", batch.node_id), ("epoch", batch.epoch), ("sequence", batch.sequence)]
    {
        if number == 0 {
            return Err(invalid(field, "must be at least 1").into());
        }
    }
    let key = key::node(batch.node_id);
    let mut node = draft.get_or_default(&key)?;
    if batch.epoch < node.epoch {
        return Err(Rejection::OldEpoch {
            node_id: batch.node_id,
            epoch: batch.epoch,
            newest: node.epoch,
        }
        .into());
    }
    if batch.epoch > node.epoch {
        node = row::Node { epoch: batch.epoch, ..Default::default() };
    }
    if batch.sequence.saturating_add(WINDOW) <= node.highest {
        let BatchId { node_id, sequence, .. } = *batch;
        return Err(Rejection::OldSequence { node_id, sequence }.into());
    }
    if !mark(&mut node, batch.sequence) {
        return Ok(false);
    }
    draft.put(key, &node);
    Ok(true)
}

/// Returns whether a node's record shows a batch as applied.
pub(super) fn is_applied(node: &row::Node, batch: &BatchId) -> bool {
    let (byte, bit) = bit_position(batch.sequence);
    batch.epoch == node.epoch
        && node.highest.checked_sub(batch.sequence).is_some_and(|behind| behind < WINDOW)
        && node.applied.get(byte).is_some_and(|bits| bits & bit != 0)
}

/// Sets the bit of a sequence number within the window. Returns false if it was already set.
fn mark(node: &mut row::Node, sequence: u64) -> bool {
    node.applied.resize(BITMAP_BYTES, 0);
    if sequence > node.highest {
        // Clear the bits of the sequence numbers that now leave the window.
        if sequence - node.highest >= WINDOW {
            node.applied.fill(0);
        } else {
            for skipped in node.highest + 1..=sequence {
                let (byte, bit) = bit_position(skipped);
                node.applied[byte] &= !bit;
            }
        }
        node.highest = sequence;
    }
    let (byte, bit) = bit_position(sequence);
    let is_new = node.applied[byte] & bit == 0;
    node.applied[byte] |= bit;
    is_new
}

fn bit_position(sequence: u64) -> (usize, u8) {
    let position = sequence % WINDOW;
    ((position / 8) as usize, 1 << (position % 8))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        // `PROPTEST_RNG_SEED` overrides the seed.
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(7),
            ..ProptestConfig::default()
        })]

        /// Compares the bitmap with an unbounded set.
        #[test]
        fn bitmap_tracks_every_sequence_in_window(
            steps in prop::collection::vec((any::<bool>(), 0..2 * WINDOW), 1..200)
        ) {
            let mut node = row::Node { epoch: 1, ..Default::default() };
            let mut seen = BTreeSet::new();
            for (ahead, distance) in steps {
                let sequence = if ahead {
                    node.highest + 1 + distance
                } else {
                    node.highest.saturating_sub(distance % WINDOW).max(1)
                };
                let batch = BatchId { node_id: 1, epoch: 1, sequence };
                let of_next_epoch = BatchId { epoch: 2, ..batch };
                prop_assert_eq!(is_applied(&node, &batch), seen.contains(&sequence));
                prop_assert!(!is_applied(&node, &of_next_epoch));
                prop_assert_eq!(mark(&mut node, sequence), seen.insert(sequence));
            }
        }
    }
}
