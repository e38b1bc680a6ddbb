//! Queries for per-miner settings.

use raftpool_proto::command::{Scheme, Settings};
use raftpool_proto::ledger as row;

use crate::payments::miner_settings::effective_scheme;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::text;

/// A miner's payout settings.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MinerSettings {
    /// The miner's own threshold, or 0 to use the pool's.
    pub own_threshold_atomic: u64,
    /// The miner's own scheme, or `Unspecified` to use the pool's default.
    pub own_scheme: Scheme,
    /// Effective threshold: the higher of the miner's and the pool's, or the pool's in a closed coin.
    pub threshold_atomic: u64,
    /// Effective scheme for shares that specify none. This is the miner's own if it is offered.
    pub scheme: Scheme,
    /// Author and ledger time of the last change to the preferences.
    pub last_change: Option<(String, u64)>,
    /// The active payout hold, if any.
    pub hold: Option<Hold>,
}

/// A temporary block on payouts to an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    pub miner: String,
    pub reason: String,
    /// Ledger time at which the hold began.
    pub since_ms: u64,
    pub author: String,
    /// Whether Support placed it, and may therefore lift it.
    pub is_by_support: bool,
    /// The holds that take this one's place, in turn, when it is lifted.
    pub queued: Vec<Hold>,
}

impl Hold {
    /// The reason of the holds that a wallet move places. The ledger recognizes them by it, so it
    /// cannot change.
    pub const FORMER_WALLET_REASON: &str = "belongs to a former wallet of the pool";
}

impl LedgerView<'_> {
    /// Returns a miner's settings, falling back to the pool's defaults.
    pub fn miner_settings(&self, miner: &str) -> Result<MinerSettings> {
        let settings: Settings = self.settings()?.unwrap_or_default();
        let own = self.load(key::preferences(miner))?;
        let hold = self.load(key::hold(miner))?;
        let last_change = own.as_ref().map(|own| (own.author.clone(), own.changed_at_ms));
        let own = own.unwrap_or_default();
        let own_threshold_atomic = own.payout_threshold_atomic;
        let applied_atomic = if self.is_closed()? { 0 } else { own_threshold_atomic };
        Ok(MinerSettings {
            own_threshold_atomic,
            own_scheme: own.scheme(),
            threshold_atomic: applied_atomic.max(settings.payout_threshold_atomic),
            scheme: effective_scheme(&own, &settings),
            last_change,
            hold: hold.map(|hold| read_hold(miner.to_owned(), hold)),
        })
    }

    /// Lists held addresses in address order, starting after `after`.
    pub fn holds(&self, after: Option<&str>, limit: usize) -> Result<Vec<Hold>> {
        let range = key::holds_after(after);
        self.page(range, limit, |key, hold| Ok(read_hold(text(key::text_after_kind(key))?, hold)))
    }
}

fn read_hold(miner: String, hold: row::Hold) -> Hold {
    let row::Hold { reason, since_ms, author, is_by_support, queued } = hold;
    let queued = queued.into_iter().map(|next| read_hold(miner.clone(), next)).collect();
    Hold { miner, reason, since_ms, author, is_by_support, queued }
}
