//! Tracks where the pool's history begins in a wallet that may have been used before (guarantee
//! P3).
//!
//! The start is stored once per wallet, so a restored ledger cannot mistake a lost payout for
//! earlier wallet activity.

use raftpool_proto::ledger as row;

use crate::check::{check_hash, invalid};
use crate::command::{RecordWalletHistory, Settings, WalletFunding, WalletStart};
use crate::draft::Draft;
use crate::error::CommandError;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::{Outcome, key};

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
        ..before
    };
    if after != before {
        draft.put(key::wallet_history(), &after);
    }
    Ok(Outcome::Done)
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
    };
    draft.put(key::wallet_history(), &history);
    Ok(())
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
        })
    }
}
