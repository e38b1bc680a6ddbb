//! Block ordering: the best tip, the blocks that it merges, and the stable point.
//!
//! The order consists of the best tip's ancestry, with each block after its tips and the tips
//! sorted best first. It is rebuilt above the stable block after every change, and the part that
//! differs is reverted and re-executed.

use std::collections::HashSet;

use raftpool_xelis_chain::Hash;
use serde_json::json;

use super::Chain;

/// A block is a side block if one of this many preceding ordered blocks has the same or a greater
/// height.
const SIDE_BLOCK_LOOKBACK: u64 = 24;

/// How to handle transactions that a reorganization reverts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RevertPolicy {
    ReturnToMempool,
    /// Drop them. They can be resubmitted only by a client that kept their bytes.
    Discard,
}

impl RevertPolicy {
    pub(super) fn of(returns_to_mempool: bool) -> Self {
        if returns_to_mempool { Self::ReturnToMempool } else { Self::Discard }
    }
}

impl Chain {
    /// Returns "Sync", "Side", "Normal" or "Orphaned".
    #[must_use]
    pub fn block_type(&self, hash: &Hash) -> &'static str {
        let Some(topoheight) = self.topoheight_of(hash) else {
            return "Orphaned";
        };
        if self.is_sync(topoheight, self.height()) {
            return "Sync";
        }
        let height = self.height_of(hash);
        let first = topoheight.saturating_sub(SIDE_BLOCK_LOOKBACK).max(1);
        let is_side = (first..topoheight)
            .filter_map(|before| self.ordered(before))
            .any(|ordered_block| self.height_of(&ordered_block.hash) >= height);
        if is_side { "Side" } else { "Normal" }
    }

    /// Updates the order, execution state, stable block, tips and mempool to match the DAG.
    pub(super) fn reorganize(&mut self, policy: RevertPolicy) {
        let Some(&best) = self.usable_tips().first() else {
            return;
        };
        let new_order = self.order_above_stable(best);
        let first = self.stable_topoheight + 1;
        let kept = new_order
            .iter()
            .zip((first..).map_while(|topoheight| self.ordered(topoheight)))
            .take_while(|(hash, ordered_block)| **hash == ordered_block.hash)
            .count();
        let removed = self.revert_from(first + kept as u64);
        for hash in &new_order[kept..] {
            self.execute_block(*hash);
            let topoheight = self.topoheights.get(hash);
            let fields = json!({
                "block_hash": hash.to_string(),
                "block_type": self.block_type(hash),
                "topoheight": topoheight,
            });
            self.emit("block_ordered", fields);
        }
        self.emit_orphans(&removed);
        self.settle_unexecuted(&removed, policy);
        self.update_stable();
        self.prune_tips();
    }

    /// Recomputes the stable topoheight.
    pub(super) fn update_stable(&mut self) {
        let height = self.height();
        let first = self.rules.first_topoheight;
        self.stable_topoheight = (first..=self.topoheight())
            .rev()
            .find(|topoheight| self.is_sync(*topoheight, height))
            .unwrap_or(first);
    }

    /// Returns the blocks that `others` add to the ancestry of `best`.
    pub(super) fn past_beyond_best(&self, best: &Hash, others: &[Hash]) -> Vec<Hash> {
        let floor = self.stable_height();
        let mut known = HashSet::new();
        self.collect_past(*best, floor, &mut known);
        let before: HashSet<Hash> = known.clone();
        for other in others {
            self.collect_past(*other, floor, &mut known);
        }
        known.difference(&before).copied().collect()
    }

    /// Returns the tips that a new block may build on, best first.
    pub(super) fn usable_tips(&self) -> Vec<Hash> {
        let mut tips = self.tips();
        tips.retain(|tip| !self.abandoned.contains(tip) && !self.forks_below_stable(&[*tip]));
        tips
    }

    fn is_sync(&self, topoheight: u64, top_height: u64) -> bool {
        let Some(ordered_block) = self.ordered(topoheight) else {
            return false;
        };
        let height = self.height_of(&ordered_block.hash);
        if height == 0 {
            return true;
        }
        height + self.rules.stable_depth <= top_height
            && self
                .blocks_at_height(height)
                .iter()
                .all(|other| *other == ordered_block.hash || !self.topoheights.contains_key(other))
    }

    fn collect_past(&self, from: Hash, floor: u64, past: &mut HashSet<Hash>) {
        let mut stack = vec![from];
        while let Some(hash) = stack.pop() {
            if !past.insert(hash) {
                continue;
            }
            if let Some(block) = self.blocks.get(&hash)
                && block.header.height > floor
            {
                stack.extend_from_slice(&block.header.tips);
            }
        }
    }

    /// Returns the best tip's ancestry above the stable block, with each block after its tips and
    /// the tips best first.
    fn order_above_stable(&self, best: Hash) -> Vec<Hash> {
        let floor = self.stable_height();
        let mut ordered = Vec::new();
        let mut done = HashSet::new();
        let mut stack = vec![(best, false)];
        while let Some((hash, tips_are_done)) = stack.pop() {
            if tips_are_done {
                ordered.push(hash);
                continue;
            }
            let Some(block) = self.blocks.get(&hash) else {
                continue;
            };
            // A block that was merged late may be ordered after the stable block without having a
            // greater height.
            let is_above_stable = match self.topoheight_of(&hash) {
                Some(topoheight) => topoheight > self.stable_topoheight,
                None => block.header.height > floor,
            };
            if !is_above_stable || !done.insert(hash) {
                continue;
            }
            stack.push((hash, true));
            stack.extend(block.header.tips.iter().rev().map(|tip| (*tip, false)));
        }
        ordered
    }

    fn emit_orphans(&mut self, removed: &[(u64, super::OrderedBlock)]) {
        for (old_topoheight, ordered_block) in removed {
            if !self.topoheights.contains_key(&ordered_block.hash) {
                let fields =
                    json!({ "block_hash": ordered_block.hash, "old_topoheight": old_topoheight });
                self.emit("block_orphaned", fields);
            }
        }
    }

    /// Removes tips that no template will merge any more.
    fn prune_tips(&mut self) {
        let height = self.height();
        let reach = self.rules.merge_depth;
        let best = self.top_hash();
        let mut tips = std::mem::take(&mut self.tips);
        tips.retain(|tip| *tip == best || self.height_of(tip) + reach > height);
        self.tips = tips;
    }
}
