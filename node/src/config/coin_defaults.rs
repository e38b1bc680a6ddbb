//! Merges each coin's defaults into a parsed file before it is deserialized, and looks up
//! currencies for error messages.

use raftpool_ledger::coin::{CoinParams, Currency};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::coins::{OPTIONAL_SECTIONS, section_kind};
use super::document::{spanned_at, with_offset};

/// Adds each coin's defaults to its section. An error includes the byte offset of the coin's name.
pub(super) fn add(document: &mut DeTable<'_>) -> Result<(), (usize, String)> {
    let Some(DeValue::Table(coins)) = document.get_mut("coins").map(Spanned::get_mut) else {
        return Ok(());
    };
    for (name, sections) in coins.iter_mut() {
        let offset = name.span().start;
        let kind = section_kind(name.get_ref()).map_err(|message| (offset, message))?;
        let defaults = DeTable::parse(kind.defaults());
        let defaults = defaults.map_err(|error| (offset, error.message().to_owned()))?;
        if let DeValue::Table(sections) = sections.get_mut() {
            let mut defaults = defaults.into_inner();
            for optional in OPTIONAL_SECTIONS {
                if !sections.contains_key(optional) {
                    defaults.remove(optional);
                }
            }
            merge(sections, defaults, offset);
        }
    }
    Ok(())
}

/// Returns the currency of the amounts in the section with this path.
pub(super) fn currency_in(sections: &[String]) -> Currency {
    match sections {
        [first, name, ..] if first == "coins" => currency_of(name),
        _ => CoinParams::DEFAULT.currency,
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
    CoinParams::DEFAULT.currency
}

fn currency_of(name: &str) -> Currency {
    let kind = crate::coins::find(name).unwrap_or_else(crate::coins::default_coin);
    kind.coin().params.currency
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
