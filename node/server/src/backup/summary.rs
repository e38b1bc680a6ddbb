//! What tells one ledger from another when a restore has to choose.

use std::path::Path;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_store::{StoreError, peek_backup};
use serde::{Deserialize, Serialize};

/// The ledger in a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LedgerSummary {
    /// What it owes to miners in each coin, such as "2.17 XEL".
    pub owed: Vec<String>,
    /// The restore with which its cluster began, if any.
    pub restore: Option<RestoreSummary>,
}

/// A restore from a backup, or a recovery after the loss of a majority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreSummary {
    pub time_ms: u64,
    /// Ledger time of the state that was restored.
    pub kept_until_ms: u64,
    /// Release 0.11.0 cannot read an index without it.
    #[serde(default)]
    pub reason: String,
    /// ID of the cluster that the ledger came from, in hexadecimal. Absent up to release 0.10.0.
    #[serde(default)]
    pub predecessor: Option<String>,
    /// Whether payouts of any coin were running again.
    #[serde(default)]
    pub has_resumed: bool,
}

impl LedgerSummary {
    /// Reads the summary of the backup at `path`. Blocks.
    pub fn of_backup(path: &Path) -> Result<Self, StoreError> {
        peek_backup(path, |state| Self::read(&LedgerView::new(state)))
    }

    pub(super) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let (mut owed, mut has_resumed) = (Vec::new(), false);
        for coin in view.coins()? {
            let accounts = view.in_coin(coin.params.id, |view| view.accounts())?;
            owed.push(coin.params.currency.amount(accounts.owed_atomic()).to_string());
            has_resumed |= view.in_coin(coin.params.id, |view| view.payouts_paused())?.is_none();
        }
        let restore = view.last_restore()?.map(|restore| RestoreSummary {
            time_ms: restore.time_ms,
            kept_until_ms: restore.kept_until_ms,
            reason: restore.reason,
            predecessor: restore.predecessor.map(hex::encode),
            has_resumed,
        });
        Ok(Self { owed, restore })
    }
}
