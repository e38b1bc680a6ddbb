//! The command that adds a coin to the pool.

use raftpool_proto::command::{AddCoin, ChangeSettings, CoinDefinition};

use crate::accounting::check::invalid;
use crate::accounting::coins::{EXPECTED_INCOME_LIMIT_ATOMIC, OPEN_PAYOUTS_LIMIT};
use crate::accounting::draft::Draft;
use crate::payments::settings_change;
use crate::storage::coin::{Coin, CoinId};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::text::is_plain;

/// Commands that affect every coin, such as a rewind, must stay small.
const COINS_MAX: usize = 16;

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
