//! Queries for per-miner settings.

use raftpool_proto::command::{Scheme, Settings, StopKind};
use raftpool_proto::ledger as row;

use crate::payments::miner_settings::effective_scheme;
use crate::payments::stops::{self, Stop};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::text;

/// A miner's payout settings.
#[derive(Debug, Clone, PartialEq, Default)]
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

/// The holds on an address.
#[derive(Debug, Clone, PartialEq)]
pub struct Hold {
    pub miner: String,
    /// Never empty.
    pub stops: Vec<Stop>,
}

impl Hold {
    /// The reason of the holds that a wallet move places. Holds from before `Rule::NamedStops` have
    /// no kind and are recognized by it, so it cannot change.
    pub const FORMER_WALLET_REASON: &str = "belongs to a former wallet of the pool";

    /// Returns the reasons of all holds.
    pub fn reason(&self) -> String {
        stops::reasons(&self.stops)
    }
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

fn read_hold(miner: String, mut first: row::Hold) -> Hold {
    let mut stops = std::mem::take(&mut first.queued);
    stops.insert(0, first);
    for stop in &mut stops {
        if stop.id == 0 && stop.reason == Hold::FORMER_WALLET_REASON && !stop.is_by_support {
            stop.set_kind(StopKind::WalletMove);
        }
    }
    Hold { miner, stops }
}
