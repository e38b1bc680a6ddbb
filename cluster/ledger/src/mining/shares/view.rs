//! Queries for the pool's lifetime totals and each node's batch position.

use std::collections::BTreeMap;

use raftpool_proto::command::BatchId;

use crate::mining::meter;
use crate::mining::shares::batches;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::decode_u128;

/// The pool's lifetime totals.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Totals {
    /// Accepted shares.
    pub shares: u64,
    /// Accepted work, in expected hashes.
    pub work: u128,
    /// Rejected shares by reason.
    pub rejects: BTreeMap<i32, u64>,
    /// Number of recorded blocks.
    pub blocks: u64,
    pub blocks_settled: u64,
    pub blocks_orphaned: u64,
    /// Number of confirmed payouts.
    pub payouts: u64,
    /// Number of miners ever seen.
    pub miners: u64,
    /// Score in the PPLNS window, in units of 2^-64 of a block's expected work.
    pub window_score: u128,
    /// Estimated pool hashrate over about the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Score since the last found block, in units of 2^-64 of a block's expected work.
    pub round_score: u128,
}

/// Queries for totals.
impl LedgerView<'_> {
    pub fn totals(&self) -> Result<Totals> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        let window = self.load(key::window())?.unwrap_or_default();
        let meter = totals.meter.unwrap_or_default();
        Ok(Totals {
            shares: totals.shares,
            work: decode_u128(&totals.work)?,
            rejects: totals.rejects,
            blocks: totals.blocks,
            blocks_settled: totals.blocks_settled,
            blocks_orphaned: totals.blocks_orphaned,
            payouts: totals.payouts,
            miners: totals.miners,
            window_score: decode_u128(&window.total_score)?,
            hashrate: meter::hashrate(&meter, self.time_ms()?),
            round_score: decode_u128(&totals.round_score)?,
        })
    }

    /// Returns whether a recent batch was applied, so that no batch with its ID can have an effect.
    pub fn is_batch_applied(&self, batch: &BatchId) -> Result<bool> {
        let node = self.load(key::node(batch.node_id))?;
        Ok(node.is_some_and(|node| batches::is_applied(&node, batch)))
    }

    /// Returns a node's latest epoch and its highest applied sequence number.
    pub fn batch_position(&self, node_id: u64) -> Result<Option<(u64, u64)>> {
        let node = self.load(key::node(node_id))?;
        Ok(node.map(|node| (node.epoch, node.highest)))
    }
}
