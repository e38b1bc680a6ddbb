//! Tracks where the pool's history begins in a wallet that may have been used before (guarantee
//! P3).
//!
//! The start is stored once per wallet, so a restored ledger cannot mistake a lost payout for
//! earlier wallet activity.

use raftpool_proto::command::{RecordWalletHistory, Settings, WalletFunding, WalletStart};
use raftpool_proto::ledger as row;

use super::end::may_execute_late;
use crate::accounting::check::{check_hash, invalid};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Recorded history of the coin's current wallet.
#[derive(Debug, Clone, PartialEq)]
pub struct WalletHistory {
    /// Ledger time at which the pool began to use the wallet.
    pub since_ms: u64,
    /// Payouts from this ID on belong to the wallet.
    pub first_payout_id: u64,
    /// Blocks from this number on belong to the wallet.
    pub first_block_number: u64,
    /// The first topoheight and nonce that belong to the pool. `None` until a node records them.
    pub start: Option<WalletStart>,
    /// The oldest funds observed in the wallet, on an output-based chain.
    pub funding: Option<WalletFunding>,
    /// The blocks that remain to be scanned for this wallet after a move in a restored ledger.
    pub rescan: Option<row::Rescan>,
}

/// Records the wallet's history. The first reported start is kept, but the funding is overwritten,
/// because a reorganization may have replaced it.
pub(crate) fn record(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RecordWalletHistory,
) -> Result<Outcome, CommandError> {
    if command.pool_address != settings.pool_address {
        return Err(invalid("pool_address", "must be the coin's current address").into());
    }
    if let Some(funding) = &command.funding {
        check_hash("tx_hash", &funding.tx_hash)?;
    }
    let before = draft.get_or_default(&key::wallet_history())?;
    let after = row::WalletHistory {
        start: before.start.or(command.start),
        funding: command.funding.clone().or_else(|| before.funding.clone()),
        rescan: before.rescan.and_then(|it| remaining(it, command.rescanned_topoheight)),
        ..before
    };
    if after != before {
        draft.put(key::wallet_history(), &after);
    }
    Ok(Outcome::Done)
}

fn remaining(mut rescan: row::Rescan, rescanned_topoheight: u64) -> Option<row::Rescan> {
    if rescanned_topoheight > 0 {
        let next = rescanned_topoheight.checked_add(1)?;
        rescan.first_topoheight = rescan.first_topoheight.max(next);
    }
    (rescan.first_topoheight <= rescan.last_topoheight).then_some(rescan)
}

/// Starts the history of a new wallet. If `start` is `None`, a node records one as it does for a
/// new pool.
pub(crate) fn restart(
    draft: &mut Draft<'_>,
    start: Option<WalletStart>,
) -> Result<(), CommandError> {
    let history = row::WalletHistory {
        moved_at_ms: draft.time_ms,
        earlier_payouts: draft.get_or_default(&key::payout_head())?.last_id,
        earlier_blocks: draft.get_or_default(&key::totals())?.blocks,
        start,
        funding: None,
        rescan: scanned_since_restore(draft)?,
    };
    draft.put(key::wallet_history(), &history);
    Ok(())
}

/// Makes the leader look for the lost cluster's blocks again, because the chain has another branch.
pub(crate) fn scan_again(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let rescan = scanned_since_restore(draft)?;
    draft.change(key::wallet_history(), |history| {
        history.rescan = rescan;
        Ok(())
    })
}

/// Returns the blocks that were scanned since the restored backup. The lost cluster may have made
/// the same move, and mined some of them to the new wallet.
fn scanned_since_restore(draft: &Draft<'_>) -> Result<Option<row::Rescan>, CommandError> {
    if !draft.has_rule(Rule::WalletRescan)? {
        return Ok(None);
    }
    let restore = draft.get(&key::beginning())?;
    let rescan = restore.zip(draft.view().network_fees()?).map(|(restore, fees)| row::Rescan {
        first_topoheight: restore.unscanned_topoheight,
        last_topoheight: fees.last_topoheight,
    });
    Ok(rescan.filter(|it| it.first_topoheight <= it.last_topoheight))
}

impl LedgerView<'_> {
    /// Returns the recorded history of the coin's current wallet.
    pub fn wallet_history(&self) -> ViewResult<WalletHistory> {
        let record = self.load(key::wallet_history())?.unwrap_or_default();
        Ok(WalletHistory {
            since_ms: match record.moved_at_ms {
                0 => self.created_at_ms()?.unwrap_or(0),
                moved_at_ms => moved_at_ms,
            },
            first_payout_id: record.earlier_payouts.saturating_add(1),
            first_block_number: record.earlier_blocks.saturating_add(1),
            start: record.start,
            funding: record.funding,
            rescan: record.rescan,
        })
    }

    /// Returns the pool's previous addresses, oldest first.
    pub fn former_addresses(&self) -> ViewResult<Vec<String>> {
        let former = self.load(key::former_wallets())?;
        Ok(former.unwrap_or_default().addresses)
    }

    /// Returns the abandoned payouts that no reservation may declare defunct.
    pub fn bound_abandoned_ids(&self) -> ViewResult<Vec<u64>> {
        Ok(self.load(key::payout_head())?.unwrap_or_default().bound_abandoned_ids)
    }

    /// Returns the abandoned payouts whose nonce or anchor is not known to be spent, oldest first.
    pub fn executable_abandoned_ids(&self) -> ViewResult<Vec<u64>> {
        let head = self.load(key::payout_head())?.unwrap_or_default();
        let mut ids = Vec::new();
        for id in self.abandoned_payout_ids()? {
            let payout = self.load(key::payout(id))?.unwrap_or_default();
            let is_executable = if payout.inputs.is_empty() {
                may_execute_late(&payout) && payout.nonce >= head.nonce_floor
            } else {
                head.executable_abandoned_ids.contains(&id)
            };
            ids.extend(is_executable.then_some(id));
        }
        Ok(ids)
    }
}
