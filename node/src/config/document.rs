//! Deserializes the configuration from the file's text and the environment overrides.
//!
//! Each override is inserted into the parsed document at its own offset past the end of the file.
//! An error's offset therefore identifies its source, and errors in the file keep their line and
//! column.

use raftpool_ledger::coin::Currency;
use raftpool_ledger::text::is_hidden;
use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Deserializer, Error};

use super::environment::{Override, check_distinct};
use super::sections::RawConfig;
use super::{aliases, coin_defaults};

/// A parse error and its source.
pub(super) enum Mistake {
    /// An error in the file. The message includes the line and column.
    InFile(String),
    /// An error in an environment variable.
    InVariable {
        variable: String,
        message: String,
    },
}

/// Deserializes the sections. Overrides take precedence over the file.
pub(super) fn read(text: &str, overrides: &[Override]) -> Result<RawConfig, Mistake> {
    check_distinct(overrides)?;
    // A value such as 3 is parsed as a number first, and retried as a string if the key rejects it.
    let mut are_texts = vec![false; overrides.len()];
    let mut as_other = None;
    loop {
        let mut document = DeTable::parse(text).map_err(|error| in_file(text, &error))?;
        aliases::rename(document.get_mut(), "").map_err(|conflict| {
            let place = place_of(text, conflict.place);
            Mistake::InFile(format!("{place}: {}", conflict.message))
        })?;
        for (number, one) in overrides.iter().enumerate() {
            let place = text.len() + 1 + number;
            put(document.get_mut(), one, are_texts[number], place)?;
        }
        coin_defaults::add(document.get_mut()).map_err(|(place, message)| {
            let number = place.checked_sub(text.len() + 1);
            match number.and_then(|number| overrides.get(number)) {
                Some(one) => one.mistake(message),
                None => Mistake::InFile(format!("{}: {message}", place_of(text, place))),
            }
        })?;
        let error = match RawConfig::deserialize(Deserializer::from(document)) {
            Ok(sections) => return Ok(sections),
            Err(error) => error,
        };
        let place = error.span().map(|span| span.start);
        let number = place.and_then(|place| place.checked_sub(text.len() + 1));
        let Some((number, one)) = number.and_then(|number| Some((number, overrides.get(number)?)))
        else {
            return Err(in_file(text, &error));
        };
        if !are_texts[number] {
            are_texts[number] = true;
            as_other = Some((number, error));
            continue;
        }
        let first = as_other.filter(|(of, _)| *of == number);
        let error = first.map_or(error, |(_, error)| error);
        let reason = with_nearest_name(error.message());
        let (sections, key) = one.path()?;
        let currency = coin_defaults::currency_in(sections);
        return Err(one.mistake(with_unit(reason, key, currency)));
    }
}

/// Inserts a variable's value at its key.
fn put<'t>(
    document: &mut DeTable<'t>,
    one: &'t Override,
    is_text: bool,
    place: usize,
) -> Result<(), Mistake> {
    let (sections, key) = one.path()?;
    let mut table = document;
    for section in sections.iter().map(String::as_str) {
        if !table.contains_key(section) {
            let empty = DeValue::Table(DeTable::new());
            table.insert(at(place, section.into()), at(place, empty));
        }
        let Some(DeValue::Table(inner)) = table.get_mut(section).map(Spanned::get_mut) else {
            return Err(one.mistake(format!("`{section}` is not a section")));
        };
        table = inner;
    }
    let mut value = match is_text {
        true => DeValue::String(one.value.as_str().into()),
        false => one.typed_value(),
    };
    if let DeValue::Table(inner) = &mut value {
        let section = aliases::dotted(&sections.join("."), key);
        aliases::rename(inner, &section).map_err(|conflict| one.mistake(conflict.message))?;
    }
    table.remove(key);
    table.insert(at(place, key.into()), at(place, moved(value, place)));
    Ok(())
}

pub(super) fn at<T>(place: usize, value: T) -> Spanned<T> {
    Spanned::new(place..place, value)
}

/// Sets the spans of all nested keys and values to `offset`.
pub(super) fn moved(value: DeValue<'_>, place: usize) -> DeValue<'_> {
    match value {
        DeValue::Array(values) => {
            let values = values.into_iter();
            let values = values.map(|value| at(place, moved(value.into_inner(), place)));
            DeValue::Array(values.collect())
        }
        DeValue::Table(table) => {
            let mut there = DeTable::new();
            for (key, value) in table {
                let value = moved(value.into_inner(), place);
                there.insert(at(place, key.into_inner()), at(place, value));
            }
            DeValue::Table(there)
        }
        value => value,
    }
}

fn in_file(text: &str, error: &Error) -> Mistake {
    let reason = with_nearest_name(error.message());
    let Some(span) = error.span() else {
        return Mistake::InFile(reason);
    };
    let before_value = text.get(..span.start).unwrap_or_default().trim_end();
    let reason = match before_value.strip_suffix('=') {
        Some(key) => {
            let currency = coin_defaults::currency_at(text, span.start);
            with_unit(reason, key.trim_end(), currency)
        }
        None => reason,
    };
    // The parser may report the position just after the offending character.
    let before = text.get(..span.start).and_then(|text| text.char_indices().next_back());
    let places = [Some(span.start), before.map(|(place, _)| place)];
    let mut strangers = places.into_iter().flatten().map(|place| (place, stranger_at(text, place)));
    let found = strangers.find_map(|(place, stranger)| Some((place, stranger?)));
    let (place, reason) = match found {
        Some((place, stranger)) => (place, format!("{stranger}; {reason}")),
        None => (span.start, reason),
    };
    Mistake::InFile(format!("{}: {reason}", place_of(text, place)))
}

/// Adds a hint about the unit if the key expects an integer in some unit. Only the suffix of `key`
/// matters.
fn with_unit(reason: String, key: &str, currency: Currency) -> String {
    let quarter = currency.one_atomic() / 4;
    let atomic = format!("atomic units: {quarter} for {}", currency.amount(quarter));
    let units = [
        ("_bps", "hundredths of a percent: 150 for 1.5 %"),
        ("_atomic", atomic.as_str()),
        ("_ms", "milliseconds: 90000 for 1.5 minutes"),
        ("_milli", "thousandths: 1500 for 1.5"),
        ("_bytes", "bytes: 1048576 for 1 MiB"),
    ];
    match units.iter().find(|(ending, _)| key.ends_with(ending)) {
        Some((_, unit)) => format!("{reason}; use a whole number of {unit}"),
        None => reason,
    }
}

/// Formats the line and column of a byte offset.
pub(super) fn place_of(text: &str, byte: usize) -> String {
    let before = text.get(..byte).unwrap_or(text);
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
    format!("line {line}, column {column}")
}

/// Returns a hint if the character at this offset is invisible or only resembles TOML syntax. Word
/// processors, chat apps and web pages insert such characters.
fn stranger_at(text: &str, byte: usize) -> Option<String> {
    let character = text.get(byte..)?.chars().next()?;
    let code = u32::from(character);
    match character {
        '“' | '”' | '„' | '«' | '»' | '‘' | '’' | '‚' => {
            Some(format!("`{character}` is a typographic quotation mark; use a straight one (\")"))
        }
        '\r' | '\n' | '\t' => None,
        _ if is_hidden(character) => Some(format!("unexpected invisible character (U+{code:04X})")),
        _ if character.is_whitespace() && !character.is_ascii() => {
            Some(format!("unexpected non-ASCII space (U+{code:04X})"))
        }
        _ => None,
    }
}

/// Rewrites serde's "unknown field `x`, expected one of `a`, `b`" to suggest the closest valid
/// name.
fn with_nearest_name(message: &str) -> String {
    let message = message.trim();
    let Some(rest) = message.strip_prefix("unknown field `") else {
        return message.to_owned();
    };
    let mut names = rest.split('`').step_by(2);
    let Some(unknown) = names.next() else {
        return message.to_owned();
    };
    let nearest = rest
        .split('`')
        .skip(2)
        .step_by(2)
        .max_by(|a, b| similarity(unknown, a).total_cmp(&similarity(unknown, b)));
    match nearest {
        Some(nearest) if similarity(unknown, nearest) > 0.6 => {
            format!("unknown key `{unknown}`; did you mean `{nearest}`?")
        }
        _ => message.replacen("unknown field", "unknown key", 1),
    }
}

fn similarity(a: &str, b: &str) -> f64 {
    strsim::jaro_winkler(a, b)
}
