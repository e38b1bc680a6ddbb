//! Parsing of user input: names, addresses and numbers.
//!
//! Surrounding whitespace and invisible characters are ignored. Numbers may have group separators
//! and a decimal point or comma. An ambiguous number is rejected with both interpretations, because
//! a wrong guess would be off by a factor of 1,000. The dashboard parses numbers the same way and
//! is tested with the same examples (`testdata/typed-numbers.json`).

use raftpool_ledger::settings::ADDRESS_BYTES_MAX;
use raftpool_ledger::text::is_hidden;
pub use raftpool_ledger::text::trimmed;

/// Maximum number of digits on either side of the decimal point, which is more than any amount has.
const DIGITS_MAX: usize = 38;
const GROUP_DIGITS: usize = 3;
/// The reward schemes that can precede the address in a username.
const SCHEMES: [&str; 4] = ["pplns", "solo", "pps", "fpps"];

/// Removes all whitespace and invisible characters, for values that cannot contain any, such as an
/// address that was wrapped over two lines.
pub fn without_whitespace(text: &str) -> String {
    let is_visible = |character: &char| !character.is_whitespace() && !is_hidden(*character);
    text.chars().filter(is_visible).collect()
}

/// Returns whether a text is syntactically plausible as an address. The ledger determines whose it
/// is.
pub(crate) fn is_address(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b':';
    (1..=ADDRESS_BYTES_MAX).contains(&text.len()) && text.bytes().all(is_plain)
}

/// Returns the address in a miner's username, such as `solo:ADDRESS.worker` or `ADDRESS+5000`.
pub(crate) fn address_of_username(username: &str) -> &str {
    let rest = match username.split_once(':') {
        Some((scheme, rest)) if SCHEMES.iter().any(|it| it.eq_ignore_ascii_case(scheme)) => rest,
        _ => username,
    };
    rest.split(['.', '/', '+']).next().filter(|address| !address.is_empty()).unwrap_or(username)
}

/// Truncates user input so that it can be quoted in an error message.
pub(crate) fn shorten(text: &str) -> String {
    const SHOWN_MAX: usize = 60;
    let shown: String = text.chars().take(SHOWN_MAX).collect();
    if shown.len() < text.len() { format!("{shown}…") } else { shown }
}

/// Returns the code point of the first invisible character, such as "U+200B". Spaces count as
/// visible.
pub fn first_invisible(text: &str) -> Option<String> {
    let found = text.chars().find(|character| is_hidden(*character));
    found.map(|character| format!("U+{:04X}", u32::from(character)))
}

/// The digits of a parsed number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParsedNumber {
    /// The digits before the decimal point. Never empty.
    pub whole: String,
    /// The digits after the decimal point. Empty if there is none.
    pub fraction: String,
}

/// An error while parsing a number.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NumberError {
    /// The text has other characters or misplaced separators.
    #[error("invalid number `{0}`: expected a number such as 1500 or 0.5")]
    Invalid(String),
    /// Some locales group digits with commas and others with points.
    #[error("ambiguous number `{text}`: write {whole} or {decimal}")]
    Ambiguous {
        /// The input.
        text: String,
        /// The larger interpretation, written unambiguously.
        whole: String,
        /// The smaller interpretation, written unambiguously.
        decimal: String,
    },
}

/// Parses a non-negative number.
pub fn number(input: &str) -> Result<ParsedNumber, NumberError> {
    let text = trimmed(input);
    let invalid = || NumberError::Invalid(text.to_owned());
    let separators: Vec<char> = text.chars().filter(|c| !c.is_ascii_digit()).collect();
    let groups: Vec<&str> = text.split(|c: char| !c.is_ascii_digit()).collect();
    let number = |whole: &[&str], fraction: &str| {
        let whole = whole.concat();
        let digits = whole.len().max(fraction.len());
        let whole = if whole.is_empty() { "0".into() } else { whole };
        let fraction = fraction.to_owned();
        let is_number = digits > 0 && digits <= DIGITS_MAX;
        let number = ParsedNumber { whole, fraction };
        is_number.then_some(number).ok_or_else(invalid)
    };
    match (separators.as_slice(), groups.as_slice()) {
        ([], whole) => number(whole, ""),
        (['.' | ','], [whole, fraction]) if are_grouped(&groups) => Err(NumberError::Ambiguous {
            text: text.to_owned(),
            whole: groups.concat(),
            decimal: format!("{whole}.{}", unambiguous_fraction(fraction)),
        }),
        (['.' | ','], [whole, fraction]) if !fraction.is_empty() => number(&[*whole], fraction),
        ([first, rest @ ..], whole)
            if is_group_separator(*first)
                && rest.iter().all(|separator| separator == first)
                && are_grouped(whole) =>
        {
            number(whole, "")
        }
        ([first, rest @ .., last @ ('.' | ',')], [whole @ .., fraction])
            if is_group_separator(*first)
                && first != last
                && rest.iter().all(|separator| separator == first)
                && are_grouped(whole)
                && !fraction.is_empty() =>
        {
            number(whole, fraction)
        }
        _ => Err(invalid()),
    }
}

fn is_group_separator(separator: char) -> bool {
    matches!(separator, '.' | ',' | '\'' | '’' | '_') || separator.is_whitespace()
}

/// Returns whether all groups have three digits, except the first, which has one to three and no
/// leading zero.
fn are_grouped(groups: &[&str]) -> bool {
    let [first, rest @ ..] = groups else {
        return false;
    };
    (1..=GROUP_DIGITS).contains(&first.len())
        && !first.starts_with('0')
        && rest.iter().all(|group| group.len() == GROUP_DIGITS)
}

/// Rewrites fractional digits so that they cannot be mistaken for a group of three.
fn unambiguous_fraction(fraction: &str) -> String {
    let digits = fraction.trim_end_matches('0');
    match digits.len() {
        0 | GROUP_DIGITS => format!("{digits}0"),
        _ => digits.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn number_parsing_matches_dashboard_examples() {
        let examples = include_str!("../../testdata/typed-numbers.json");
        let examples: BTreeMap<String, Value> = serde_json::from_str(examples).unwrap();
        assert!(examples.len() > 30);
        for (input, expected) in examples {
            let read = match number(&input) {
                Ok(ParsedNumber { whole, fraction }) if fraction.is_empty() => json!(whole),
                Ok(ParsedNumber { whole, fraction }) => json!(format!("{whole}.{fraction}")),
                Err(NumberError::Ambiguous { whole, decimal, .. }) => json!([whole, decimal]),
                Err(NumberError::Invalid(_)) => Value::Null,
            };
            assert_eq!(read, expected, "{input:?}");
        }
        assert!(number(&"9".repeat(39)).is_err());
    }

    #[test]
    fn invisible_characters_are_trimmed_and_reported() {
        for input in ["a b", " a b\r\n", "\u{feff}a b", "\u{200b}a b\u{a0}", "\ta b\u{2069}"] {
            assert_eq!(trimmed(input), "a b", "{input:?}");
        }
        assert_eq!(without_whitespace("\u{200b}xel:ab \r\n c\u{ad}d "), "xel:abcd");
        assert_eq!(first_invisible("xel:a\u{200b}b").as_deref(), Some("U+200B"));
        assert_eq!(first_invisible("a\tb").as_deref(), Some("U+0009"));
        assert_eq!(first_invisible("Größe 1\u{a0}000"), None);
    }
}
