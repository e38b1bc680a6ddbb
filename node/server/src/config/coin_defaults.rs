//! Merges each coin's defaults into a parsed file before it is deserialized, and looks up
//! currencies for error messages.

use raftpool_config::forms;
use raftpool_ledger::coin::{CoinParams, Currency};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::PoolSection;
use super::coins::{OPTIONAL_SECTIONS, pool_kinds, section_kind};
use super::document::{spanned_at, with_offset};
use crate::coins::CoinKind;

/// Adds each coin's defaults to its sections. An error includes the byte offset of the coin's name.
pub(super) fn add(document: &mut DeTable<'_>) -> Result<(), (usize, String)> {
    let (offset, default) = default_coin(document);
    let kinds = pool_kinds(&default).map_err(|message| (offset, message))?;
    add_defaults(document, kinds[0], offset)?;
    let Some(DeValue::Table(coins)) = document.get_mut("coins").map(Spanned::get_mut) else {
        return Ok(());
    };
    for (name, sections) in coins.iter_mut() {
        let offset = name.span().start;
        let kind = section_kind(&kinds, name.get_ref()).map_err(|message| (offset, message))?;
        if let DeValue::Table(sections) = sections.get_mut() {
            add_defaults(sections, kind, offset)?;
        }
    }
    Ok(())
}

/// Returns the currency of the amounts in the section with this path. `text` is the file.
pub(super) fn currency_in(text: &str, sections: &[String]) -> Currency {
    match sections {
        [first, name, ..] if first == "coins" => currency_of(name),
        _ => currency_of(&default_coin(DeTable::parse_recoverable(text).0.get_ref()).1),
    }
}

/// Returns the currency of the value that starts at this byte offset in the file.
pub(super) fn currency_at(text: &str, offset: usize) -> Currency {
    let (document, _) = DeTable::parse_recoverable(text);
    if let Some(DeValue::Table(coins)) = document.get_ref().get("coins").map(Spanned::get_ref) {
        for (name, sections) in coins.iter() {
            if has_value_at(sections, offset) {
                return currency_of(name.get_ref());
            }
        }
    }
    currency_of(&default_coin(document.get_ref()).1)
}

/// Returns the byte offset and the value of `pool.coin`.
pub(super) fn default_coin(document: &DeTable<'_>) -> (usize, String) {
    if let Some(DeValue::Table(pool)) = document.get("pool").map(Spanned::get_ref)
        && let Some(coin) = pool.get("coin")
        && let DeValue::String(name) = coin.get_ref()
    {
        return (coin.span().start, forms::name(name));
    }
    (0, PoolSection::default_coin())
}

fn add_defaults(
    sections: &mut DeTable<'_>,
    kind: &'static dyn CoinKind,
    offset: usize,
) -> Result<(), (usize, String)> {
    let defaults = DeTable::parse(kind.defaults());
    let mut defaults = defaults.map_err(|error| (offset, error.message().to_owned()))?.into_inner();
    for optional in OPTIONAL_SECTIONS {
        if !sections.contains_key(optional) {
            defaults.remove(optional);
        }
    }
    merge(sections, defaults, offset);
    Ok(())
}

fn currency_of(name: &str) -> Currency {
    crate::coins::find(name).map_or(CoinParams::DEFAULT, |kind| kind.coin().params).currency
}

fn has_value_at(value: &Spanned<DeValue<'_>>, offset: usize) -> bool {
    match value.get_ref() {
        DeValue::Table(table) => table.iter().any(|(_, value)| has_value_at(value, offset)),
        _ => value.span().contains(&offset),
    }
}

fn merge<'t>(table: &mut DeTable<'t>, defaults: DeTable<'t>, offset: usize) {
    for (key, default) in defaults {
        let (key, default) = (key.into_inner(), default.into_inner());
        let name: &str = &key;
        if !table.contains_key(name) {
            table.insert(spanned_at(offset, key), spanned_at(offset, with_offset(default, offset)));
        } else if let Some(DeValue::Table(inner)) = table.get_mut(name).map(Spanned::get_mut)
            && let DeValue::Table(defaults) = default
        {
            merge(inner, defaults, offset);
        }
    }
}
