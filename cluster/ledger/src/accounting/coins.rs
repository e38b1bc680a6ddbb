//! The pool's coins, and their limits.

use std::collections::BTreeMap;

use raftpool_base::time::MINUTE_MS;
use raftpool_proto::command::{NetworkFeePayer, Settings};

use crate::storage::coin::{Coin, CoinId, CoinParams, Currency};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;
use crate::storage::state::coin::CoinState;
use crate::storage::version::Rule;

/// Bounded because the payments for a share batch are computed in 128 bits.
pub(crate) const EXPECTED_INCOME_LIMIT_ATOMIC: u64 = 1 << 46;
pub(crate) const OPEN_PAYOUTS_LIMIT: u32 = 64;
/// The longest payout interval of a closed coin.
const CLOSED_INTERVAL_MS: u64 = MINUTE_MS;

impl LedgerView<'_> {
    /// Returns the coin whose records this view reads.
    pub fn coin_id(&self) -> CoinId {
        self.state.coin()
    }

    /// Returns all coins in the order in which they were added, starting with the default coin.
    pub fn coins(&self) -> ViewResult<Vec<Coin>> {
        let mut coins = Vec::new();
        for definition in self.load(key::coins())?.unwrap_or_default().coins {
            coins.push(Coin::from_definition(&definition).ok_or_else(|| damaged("coin"))?);
        }
        if coins.first().is_none_or(|first| !first.params.id.is_default()) {
            coins.insert(0, Coin::default());
        }
        Ok(coins)
    }

    /// Returns this view's coin, or `None` if it has not been added.
    pub fn coin(&self) -> ViewResult<Option<Coin>> {
        let mut coins = self.coins()?.into_iter();
        Ok(coins.find(|coin| coin.params.id == self.coin_id()))
    }

    /// Returns whether this view's coin is Monero, whose number depends on the pool. Only the rules
    /// about its miners' privacy may ask.
    pub(crate) fn is_monero(&self) -> ViewResult<bool> {
        Ok(self.coin()?.is_some_and(|coin| coin.name == "monero"))
    }

    /// Returns the parameters of this view's coin, or `None` if it has not been added.
    pub fn coin_params(&self) -> ViewResult<Option<CoinParams>> {
        Ok(self.coin()?.map(|coin| coin.params))
    }

    /// Returns how many payouts with inputs may be open at once.
    ///
    /// A coin's definition cannot change, so from `Rule::MoreOpenPayouts` it only decides whether
    /// payouts are concurrent, and the leader chooses their number.
    pub fn open_payouts_max(&self) -> ViewResult<usize> {
        let defined = self.coin_params()?.map_or(1, |params| params.open_payouts_max);
        if defined > 1 && self.has_rule(Rule::MoreOpenPayouts)? {
            return Ok(OPEN_PAYOUTS_LIMIT as usize);
        }
        Ok(defined as usize)
    }

    /// Returns the currency of this view's coin. Fails if the coin has not been added.
    pub fn currency(&self) -> ViewResult<Currency> {
        let params = self.coin_params()?.ok_or_else(|| damaged("coin"))?;
        Ok(params.currency)
    }

    /// Returns the settings that are in effect, or `None` before the first `ChangeSettings`. They
    /// differ from [`Self::stored_settings`] while the coin is closed.
    pub fn settings(&self) -> ViewResult<Option<Settings>> {
        let stored = self.stored_settings()?;
        let is_derived = self.is_closed()? && self.has_rule(Rule::DerivedClosure)?;
        Ok(if is_derived { stored.as_ref().map(closing_settings) } else { stored })
    }

    /// Returns the default coin's settings, which include the pool-wide ones; all zero until they
    /// are first set.
    pub fn pool_settings(&self) -> ViewResult<Settings> {
        let settings = self.in_coin(CoinId::DEFAULT, |view| view.settings())?;
        Ok(settings.unwrap_or_default())
    }

    /// Reads another coin's records from the same snapshot.
    pub fn in_coin<T>(&self, coin: CoinId, read: impl FnOnce(&LedgerView<'_>) -> T) -> T {
        read(&LedgerView::new(&CoinState::new(self.state, coin)))
    }

    pub fn is_closed(&self) -> ViewResult<bool> {
        Ok(self.load(key::closure())?.is_some())
    }
}

/// Returns the terms under which a closed coin pays every balance.
///
/// The pool pays the network fee, because a payee's unused part of it would return to the balance.
/// It keeps its fees for that.
pub(crate) fn closing_settings(open: &Settings) -> Settings {
    Settings {
        payout_threshold_atomic: 1,
        payout_interval_ms: open.payout_interval_ms.min(CLOSED_INTERVAL_MS),
        network_fee_payer: NetworkFeePayer::Pool.into(),
        fee_recipients_bps: BTreeMap::new(),
        ..open.clone()
    }
}
