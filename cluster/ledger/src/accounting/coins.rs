//! The list of the pool's coins, and the command that adds one.

use raftpool_proto::command::{AddCoin, ChangeSettings, CoinDefinition, Settings};

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::payments::settings_change;
use crate::storage::coin::{Coin, CoinId, CoinParams, Currency};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;
use crate::storage::state::coin::CoinState;
use crate::storage::text::is_plain;
use crate::storage::version::Rule;

/// Commands that affect every coin, such as a rewind, must stay small.
const COINS_MAX: usize = 16;
/// Bounded because the payments for a share batch are computed in 128 bits.
pub(crate) const EXPECTED_INCOME_LIMIT_ATOMIC: u64 = 1 << 46;
const OPEN_PAYOUTS_LIMIT: u32 = 64;

/// Returns whether the command chooses the default coin of a new ledger.
pub(crate) fn sets_default(command: &AddCoin) -> bool {
    command.coin.as_ref().is_some_and(|coin| coin.id == CoinId::DEFAULT.number())
}

/// Adds a coin with its initial settings. Idempotent. In a ledger without settings, and therefore
/// without funds, the coin can replace the implicit default coin.
pub(crate) fn add(draft: &mut Draft<'_>, command: &AddCoin) -> Result<Outcome, CommandError> {
    let definition = command.coin.clone().unwrap_or_default();
    let coin = check(&definition)?;
    let is_new_ledger = draft.get(&key::settings())?.is_none();
    let coins = if is_new_ledger { Vec::new() } else { draft.view().coins()? };
    if coins.contains(&coin) {
        return Ok(Outcome::Done);
    }
    let is_taken = |other: &Coin| {
        other.params.id == coin.params.id
            || other.name == coin.name
            || other.params.currency.symbol() == definition.symbol
    };
    if coins.iter().any(is_taken) {
        return Err(invalid("coin", "has the id, name or symbol of another coin").into());
    }
    if coins.len() >= COINS_MAX {
        return Err(invalid("coin", format!("exceeds the limit of {COINS_MAX} coins")).into());
    }
    draft.change(key::coins(), |record| {
        record.coins.push(definition);
        Ok(())
    })?;
    let first_settings = ChangeSettings {
        settings: command.settings.as_deref().cloned(),
        reason: command.reason.clone(),
        replaces: None,
    };
    if is_new_ledger {
        draft.coin = coin.params;
    }
    draft.in_coin(coin.params.id, |draft| settings_change::apply(draft, &first_settings))
}

fn check(definition: &CoinDefinition) -> Result<Coin, Rejection> {
    let is_name_part = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
    let CoinDefinition { name, display_name, .. } = definition;
    let income_atomic = definition.expected_income_max_atomic;
    let rules = [
        ("id", (1..=255).contains(&definition.id), "1 to 255"),
        (
            "name",
            (1..=24).contains(&name.len()) && name.bytes().all(is_name_part),
            "1 to 24 lower-case letters, digits and hyphens",
        ),
        (
            "display_name",
            (1..=40).contains(&display_name.len()) && is_plain(display_name),
            "one line of 1 to 40 bytes",
        ),
        (
            "supply_max_atomic",
            (1..1 << 63).contains(&definition.supply_max_atomic),
            "above 0 and below 2^63",
        ),
        (
            "expected_income_max_atomic",
            (1..=EXPECTED_INCOME_LIMIT_ATOMIC).contains(&income_atomic),
            "1 to 2^46",
        ),
        ("payees_max", (1..=255).contains(&definition.payees_max), "1 to 255"),
        (
            "open_payouts_max",
            (1..=OPEN_PAYOUTS_LIMIT).contains(&definition.open_payouts_max),
            "1 to 64",
        ),
        ("network_blocks_kept", definition.network_blocks_kept > 0, "above 0"),
    ];
    if let Some((field, _, expected)) = rules.iter().find(|(_, is_valid, _)| !is_valid) {
        return Err(invalid(field, format!("must be {expected}")));
    }
    let problem = "must be 1 to 8 capital letters and digits, with at most 18 decimals";
    Coin::from_definition(definition).ok_or_else(|| invalid("symbol", problem))
}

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
}
