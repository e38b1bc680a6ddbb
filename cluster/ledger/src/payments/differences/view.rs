//! Descriptions of differences, and the records that the leader compares with the chain.

use std::ops::ControlFlow;

use raftpool_proto::command::{Difference, DifferenceKind};
use raftpool_proto::ledger::block;

use crate::payments::payouts::end::confirmation;
use crate::storage::coin::Currency;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each, hash};
use crate::storage::state::Direction;

/// A settled block or a confirmed payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FinalEntry {
    pub topoheight: u64,
    /// The block's number or the payout's ID.
    pub number: u64,
    pub block_hash: [u8; 32],
    /// `None` for a block.
    pub tx_hash: Option<[u8; 32]>,
    /// The block's reward, or the sum of the payout's transfers.
    pub amount_atomic: u64,
}

/// Describes a difference in one line for an operator.
pub fn describe(difference: &Difference, currency: Currency) -> String {
    let amount = currency.amount(difference.amount_atomic);
    let hash = hex::encode(&difference.hash);
    let id = difference.number;
    match difference.kind() {
        DifferenceKind::LostBlock if id == 0 => {
            format!("further settled blocks ({amount}) are no longer on the chain")
        }
        DifferenceKind::LostBlock => {
            format!("settled block {hash} ({amount}) is no longer on the chain")
        }
        DifferenceKind::LostPayout if id == 0 => {
            format!("further payouts ({amount}) are no longer on the chain")
        }
        DifferenceKind::LostPayout if hash.is_empty() => {
            format!("the nonce of abandoned payout {id} is free again")
        }
        DifferenceKind::LostPayout => {
            format!("transaction {hash} of payout {id} ({amount}) is no longer on the chain")
        }
        DifferenceKind::UnknownSpend if difference.amount_atomic == 0 => {
            "the wallet sent transactions that are not in the ledger".to_owned()
        }
        DifferenceKind::UnknownSpend if hash.is_empty() => {
            format!("further transactions ({amount}) are not in the ledger")
        }
        DifferenceKind::UnknownSpend => {
            format!("the wallet sent transaction {hash} ({amount}), which is not in the ledger")
        }
        DifferenceKind::Shortfall => {
            format!("shortfall: the wallet holds {amount} less than the ledger's accounts")
        }
        DifferenceKind::Surplus => {
            format!("surplus: the wallet holds {amount} more than the ledger's accounts")
        }
        DifferenceKind::Uncovered => {
            format!("the pool's own accounts have not covered {amount} of recorded losses")
        }
        DifferenceKind::DifferenceUnspecified => format!("an unknown difference of {amount}"),
    }
}

impl LedgerView<'_> {
    /// Returns the settled blocks below number `before` that can be reversed, newest first.
    pub fn final_blocks(&self, before: u64, limit: usize) -> Result<Vec<FinalEntry>> {
        let range = key::blocks_between(self.first_reversible_block()?, before);
        let mut entries = Vec::new();
        each(self.state, range, Direction::Descending, |_, block| {
            if let Some(block::End::Settled(settled)) = block.end {
                entries.push(FinalEntry {
                    topoheight: settled.topoheight,
                    number: block.number,
                    block_hash: hash(&block.hash)?,
                    tx_hash: None,
                    amount_atomic: settled.amount_atomic,
                });
            }
            Ok(until_full(&entries, limit))
        })?;
        Ok(entries)
    }

    /// Returns the confirmed payouts below ID `before` that can be reversed, newest first.
    pub fn final_payouts(&self, before: u64, limit: usize) -> Result<Vec<FinalEntry>> {
        let range = key::payouts_between(self.first_reversible_payout()?, before);
        let mut entries = Vec::new();
        each(self.state, range, Direction::Descending, |_, payout| {
            if let Some(confirmed) = confirmation(&payout) {
                entries.push(FinalEntry {
                    topoheight: confirmed.topoheight,
                    number: payout.id,
                    block_hash: hash(&confirmed.block_hash)?,
                    tx_hash: Some(hash(&confirmed.tx_hash)?),
                    amount_atomic: payout.payees.iter().map(|it| it.transfer_atomic).sum(),
                });
            }
            Ok(until_full(&entries, limit))
        })?;
        Ok(entries)
    }

    /// Archived records never change.
    pub(crate) fn first_reversible_block(&self) -> Result<u64> {
        Ok(self.newest_segment()?.map_or(0, |segment| segment.range.end_block))
    }

    /// The current wallet cannot sign for the slot of a former wallet's payout.
    pub(crate) fn first_reversible_payout(&self) -> Result<u64> {
        let archived = self.newest_segment()?.map_or(0, |segment| segment.range.end_payout);
        Ok(archived.max(self.wallet_history()?.first_payout_id))
    }
}

fn until_full(entries: &[FinalEntry], limit: usize) -> ControlFlow<()> {
    if entries.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
}
