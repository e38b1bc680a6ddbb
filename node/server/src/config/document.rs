//! Deserializes the configuration from the file's text and the environment overrides.
//!
//! Each override is inserted into the parsed document at its own offset past the end of the file.
//! An error's offset therefore identifies its source, and errors in the file keep their line and
//! column.

use std::collections::BTreeMap;

use raftpool_ledger::coin::Currency;
use raftpool_ledger::text::is_hidden;
use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Deserializer, Error};

use super::environment::Override;
use super::sections::RawConfig;
use super::{coin_defaults, renaming_advice, settings};

const UNKNOWN_KEY: &str = "unknown field `";

/// A parse error and its source.
pub(super) enum ParseError {
    /// An error in the file. The message includes the line and column.
    InFile(String),
    /// An error in an environment variable.
    InVariable { variable: String, message: String },
}

/// Deserializes the sections. Overrides take precedence over the file. If the file has unknown keys,
/// the error lists them, each on a line.
pub(super) fn read(text: &str, overrides: &[Override]) -> Result<RawConfig, ParseError> {
    let mut unknown = BTreeMap::new();
    let sections = read_known(text, overrides, &mut unknown);
    if unknown.is_empty() {
        return sections;
    }
    Err(ParseError::InFile(Vec::from_iter(unknown.into_values()).join("\n  ")))
}

/// Skips the file's unknown keys, and adds their errors to `unknown`, by offset.
fn read_known(
    text: &str,
    overrides: &[Override],
    unknown: &mut BTreeMap<usize, String>,
) -> Result<RawConfig, ParseError> {
    // A value such as 3 is parsed as a number first, and retried as a string if the key rejects it.
    let mut as_string = vec![false; overrides.len()];
    let mut typed_error = None;
    loop {
        let mut document = DeTable::parse(text).map_err(|error| file_error(text, &error))?;
        remove_keys(document.get_mut(), unknown);
        for (number, entry) in overrides.iter().enumerate() {
            let offset = text.len() + 1 + number;
            apply_override(document.get_mut(), entry, as_string[number], offset)?;
        }
        let written_settings = settings::written_keys(document.get_ref());
        coin_defaults::add(document.get_mut()).map_err(|(offset, message)| {
            let number = offset.checked_sub(text.len() + 1);
            match number.and_then(|number| overrides.get(number)) {
                Some(entry) => entry.error(message),
                None => ParseError::InFile(format!("{}: {message}", line_and_column(text, offset))),
            }
        })?;
        let error = match RawConfig::deserialize(Deserializer::from(document)) {
            Ok(sections) => return Ok(RawConfig { written_settings, ..sections }),
            Err(error) => error,
        };
        let offset = error.span().map(|span| span.start);
        let number = offset.and_then(|offset| offset.checked_sub(text.len() + 1));
        let Some((number, entry)) =
            number.and_then(|number| Some((number, overrides.get(number)?)))
        else {
            if let Some(offset) = offset.filter(|_| error.message().starts_with(UNKNOWN_KEY))
                && unknown.insert(offset, describe(text, &error)).is_none()
            {
                continue;
            }
            return Err(file_error(text, &error));
        };
        if !as_string[number] {
            as_string[number] = true;
            typed_error = Some((number, error));
            continue;
        }
        let first = typed_error.filter(|(index, _)| *index == number);
        let error = first.map_or(error, |(_, error)| error);
        let reason = with_suggestion(error.message());
        let (sections, key) = entry.path()?;
        let currency = coin_defaults::currency_in(text, sections);
        return Err(entry.error(with_unit_hint(reason, key, currency)));
    }
}

/// Removes the keys that begin at these offsets.
fn remove_keys(table: &mut DeTable<'_>, offsets: &BTreeMap<usize, String>) {
    let entries = std::mem::replace(table, DeTable::new()).into_iter();
    for (key, mut value) in entries.filter(|(key, _)| !offsets.contains_key(&key.span().start)) {
        let values = match value.get_mut() {
            DeValue::Array(items) => Vec::from_iter(items.iter_mut().map(Spanned::get_mut)),
            single => vec![single],
        };
        for value in values {
            if let DeValue::Table(inner) = value {
                remove_keys(inner, offsets);
            }
        }
        table.insert(key, value);
    }
}

/// Returns the keys that are set, without validating them.
pub(super) fn table(text: &str, overrides: &[Override]) -> Result<toml::Table, ParseError> {
    let mut document = DeTable::parse(text).map_err(|error| file_error(text, &error))?;
    for entry in overrides {
        apply_override(document.get_mut(), entry, false, text.len())?;
    }
    toml::Table::deserialize(Deserializer::from(document)).map_err(|error| file_error(text, &error))
}

/// Inserts a variable's value at its key.
fn apply_override<'t>(
    document: &mut DeTable<'t>,
    entry: &'t Override,
    as_string: bool,
    offset: usize,
) -> Result<(), ParseError> {
    let (sections, key) = entry.path()?;
    let mut table = document;
    for section in sections.iter().map(String::as_str) {
        if !table.contains_key(section) {
            let empty = DeValue::Table(DeTable::new());
            table.insert(spanned_at(offset, section.into()), spanned_at(offset, empty));
        }
        let Some(DeValue::Table(inner)) = table.get_mut(section).map(Spanned::get_mut) else {
            return Err(entry.error(format!("`{section}` is not a section")));
        };
        table = inner;
    }
    let value =
        if as_string { DeValue::String(entry.value.as_str().into()) } else { entry.typed_value() };
    table.remove(key);
    table.insert(spanned_at(offset, key.into()), spanned_at(offset, with_offset(value, offset)));
    Ok(())
}

pub(super) fn spanned_at<T>(offset: usize, value: T) -> Spanned<T> {
    Spanned::new(offset..offset, value)
}

/// Sets the spans of all nested keys and values to `offset`.
pub(super) fn with_offset(value: DeValue<'_>, offset: usize) -> DeValue<'_> {
    match value {
        DeValue::Array(values) => {
            let values = values.into_iter();
            let values =
                values.map(|value| spanned_at(offset, with_offset(value.into_inner(), offset)));
            DeValue::Array(values.collect())
        }
        DeValue::Table(table) => {
            let mut relocated = DeTable::new();
            for (key, value) in table {
                let value = with_offset(value.into_inner(), offset);
                relocated.insert(spanned_at(offset, key.into_inner()), spanned_at(offset, value));
            }
            DeValue::Table(relocated)
        }
        value => value,
    }
}

fn file_error(text: &str, error: &Error) -> ParseError {
    ParseError::InFile(describe(text, error))
}

fn describe(text: &str, error: &Error) -> String {
    let reason = with_suggestion(error.message());
    let Some(span) = error.span() else {
        return reason;
    };
    let reason = repetition(text, span.start).unwrap_or(reason);
    let before_value = text.get(..span.start).unwrap_or_default().trim_end();
    let reason = match before_value.strip_suffix('=') {
        Some(key) => {
            let currency = coin_defaults::currency_at(text, span.start);
            with_unit_hint(reason, key.trim_end(), currency)
        }
        None => reason,
    };
    // The parser may report the position just after the offending character.
    let before = text.get(..span.start).and_then(|text| text.char_indices().next_back());
    let offsets = [Some(span.start), before.map(|(offset, _)| offset)];
    let mut hints =
        offsets.into_iter().flatten().map(|offset| (offset, lookalike_hint(text, offset)));
    let found = hints.find_map(|(offset, hint)| Some((offset, hint?)));
    let (offset, reason) = match found {
        Some((offset, hint)) => (offset, format!("{hint}; {reason}")),
        None => (span.start, reason),
    };
    format!("{}: {reason}", line_and_column(text, offset))
}

/// Names the section or key on the line at `offset` if it repeats an earlier one, which happens when
/// a snippet is appended to the file.
fn repetition(text: &str, offset: usize) -> Option<String> {
    let start = text.get(..offset)?.rfind('\n').map_or(0, |end| end + 1);
    // A valid document has no repetitions, whatever its multi-line values look like.
    DeTable::parse(text).err()?;
    let name_in = |line: &str| line.split(['#', '=']).next().unwrap_or_default().trim().to_owned();
    let name = name_in(text[start..].lines().next()?);
    let earlier = Vec::from_iter(text[..start].lines().map(name_in));
    let first = earlier.iter().rposition(|other| *other == name)?;
    let line = first + 1;
    if name.starts_with('[') {
        let advice = format!("section `{name}` already begins on line {line}; move its keys there");
        return (!name.starts_with("[[")).then_some(advice);
    }
    let is_key = name.starts_with(|c: char| c.is_ascii_alphabetic());
    let is_same_section = !earlier[first..].iter().any(|other| other.starts_with('['));
    (is_key && is_same_section).then(|| format!("`{name}` is already set on line {line}"))
}

/// Adds a hint about the unit if the key expects an integer in some unit. Only the suffix of `key`
/// matters.
fn with_unit_hint(reason: String, key: &str, currency: Currency) -> String {
    let quarter = currency.one_atomic() / 4;
    let atomic = format!("atomic units: {quarter} for {}", currency.amount(quarter));
    let units = [
        ("_bps", "hundredths of a percent: 150 for 1.5 %"),
        ("_atomic", atomic.as_str()),
        ("_ms", "milliseconds: 90000 for 1.5 minutes"),
        ("_milli", "thousandths: 1500 for 1.5"),
        ("_bytes", "bytes: 1048576 for 1 MiB"),
    ];
    match units.iter().find(|(suffix, _)| key.ends_with(suffix)) {
        Some((_, unit)) => format!("{reason}; use a whole number of {unit}"),
        None => reason,
    }
}

/// Formats the line and column of a byte offset.
fn line_and_column(text: &str, byte: usize) -> String {
    let before = text.get(..byte).unwrap_or(text);
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
    format!("line {line}, column {column}")
}

/// Returns a hint if the character at this offset is invisible or only resembles TOML syntax. Word
/// processors, chat apps and web pages insert such characters.
fn lookalike_hint(text: &str, byte: usize) -> Option<String> {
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
fn with_suggestion(message: &str) -> String {
    let message = message.trim();
    let Some(rest) = message.strip_prefix(UNKNOWN_KEY) else {
        return message.to_owned();
    };
    let mut names = rest.split('`').step_by(2);
    let Some(unknown) = names.next() else {
        return message.to_owned();
    };
    if let Some(advice) = renaming_advice(unknown, |present| names.clone().any(|it| it == present))
    {
        return format!("unknown key `{unknown}`; {advice}");
    }
    let nearest = names.max_by(|a, b| similarity(unknown, a).total_cmp(&similarity(unknown, b)));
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
