//! Parsing of user input: names, addresses and numbers.
//!
//! Surrounding whitespace and invisible characters are ignored. Numbers may have group separators
//! and a decimal point or comma. An ambiguous number is rejected with both interpretations, because
//! a wrong guess would be off by a factor of 1,000. The dashboard parses numbers the same way and
//! is tested with the same examples (`testdata/typed-numbers.json`).

use raftpool_ledger::settings::ADDRESS_BYTES_MAX;
use raftpool_ledger::text::is_hidden;

/// Maximum number of digits on either side of the decimal point, which is more than any amount has.
const DIGITS_MAX: usize = 38;
const GROUP: usize = 3;

/// Trims whitespace and invisible characters.
pub fn trimmed(text: &str) -> &str {
    text.trim_matches(|character: char| character.is_whitespace() || is_hidden(character))
}

/// Removes all whitespace and invisible characters, for values that cannot contain any, such as an
/// address that was wrapped over two lines.
pub fn without_blanks(text: &str) -> String {
    let is_seen = |character: &char| !character.is_whitespace() && !is_hidden(*character);
    text.chars().filter(is_seen).collect()
}

/// Returns whether a text is syntactically plausible as an address. The ledger determines whose it
/// is.
pub(crate) fn is_address(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b':';
    (1..=ADDRESS_BYTES_MAX).contains(&text.len()) && text.bytes().all(is_plain)
}

/// Truncates user input so that it can be quoted in an error message.
pub(crate) fn shorten(text: &str) -> String {
    const SHOWN_MAX: usize = 60;
    let shown: String = text.chars().take(SHOWN_MAX).collect();
    if shown.len() < text.len() { format!("{shown}…") } else { shown }
}

/// Returns the code point of the first invisible character, such as "U+200B". Spaces count as
/// visible.
pub fn invisible_in(text: &str) -> Option<String> {
    let found = text.chars().find(|character| is_hidden(*character));
    found.map(|character| format!("U+{:04X}", u32::from(character)))
}

/// The digits of a parsed number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedNumber {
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
    NoNumber(String),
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
pub fn number(typed: &str) -> Result<TypedNumber, NumberError> {
    let text = trimmed(typed);
    let no_number = || NumberError::NoNumber(text.to_owned());
    let marks: Vec<char> = text.chars().filter(|c| !c.is_ascii_digit()).collect();
    let groups: Vec<&str> = text.split(|c: char| !c.is_ascii_digit()).collect();
    let number = |whole: &[&str], fraction: &str| {
        let whole = whole.concat();
        let digits = whole.len().max(fraction.len());
        let whole = if whole.is_empty() { "0".into() } else { whole };
        let fraction = fraction.to_owned();
        let is_number = digits > 0 && digits <= DIGITS_MAX;
        let number = TypedNumber { whole, fraction };
        is_number.then_some(number).ok_or_else(no_number)
    };
    match (marks.as_slice(), groups.as_slice()) {
        ([], whole) => number(whole, ""),
        (['.' | ','], [whole, fraction]) if are_grouped(&groups) => Err(NumberError::Ambiguous {
            text: text.to_owned(),
            whole: groups.concat(),
            decimal: format!("{whole}.{}", in_one_way(fraction)),
        }),
        (['.' | ','], [whole, fraction]) if !fraction.is_empty() => number(&[*whole], fraction),
        ([first, rest @ ..], whole)
            if is_grouping(*first)
                && rest.iter().all(|mark| mark == first)
                && are_grouped(whole) =>
        {
            number(whole, "")
        }
        ([first, rest @ .., last @ ('.' | ',')], [whole @ .., fraction])
            if is_grouping(*first)
                && first != last
                && rest.iter().all(|mark| mark == first)
                && are_grouped(whole)
                && !fraction.is_empty() =>
        {
            number(whole, fraction)
        }
        _ => Err(no_number()),
    }
}

fn is_grouping(mark: char) -> bool {
    matches!(mark, '.' | ',' | '\'' | '’' | '_') || mark.is_whitespace()
}

/// Returns whether all groups have three digits, except the first, which has one to three and no
/// leading zero.
fn are_grouped(groups: &[&str]) -> bool {
    let [first, rest @ ..] = groups else {
        return false;
    };
    (1..=GROUP).contains(&first.len())
        && !first.starts_with('0')
        && rest.iter().all(|group| group.len() == GROUP)
}

/// Rewrites fractional digits so that they cannot be mistaken for a group of three.
fn in_one_way(fraction: &str) -> String {
    let digits = fraction.trim_end_matches('0');
    match digits.len() {
        0 | GROUP => format!("{digits}0"),
        _ => digits.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn numbers_are_read_as_the_pages_read_them() {
        let examples = include_str!("../testdata/typed-numbers.json");
        let examples: BTreeMap<String, Value> = serde_json::from_str(examples).unwrap();
        assert!(examples.len() > 30);
        for (typed, expected) in examples {
            let read = match number(&typed) {
                Ok(TypedNumber { whole, fraction }) if fraction.is_empty() => json!(whole),
                Ok(TypedNumber { whole, fraction }) => json!(format!("{whole}.{fraction}")),
                Err(NumberError::Ambiguous { whole, decimal, .. }) => json!([whole, decimal]),
                Err(NumberError::NoNumber(_)) => Value::Null,
            };
            assert_eq!(read, expected, "{typed:?}");
        }
        assert!(number(&"9".repeat(39)).is_err());
    }

    #[test]
    fn what_surrounds_a_text_unseen_does_not_count_and_within_it_has_a_name() {
        for typed in ["a b", " a b\r\n", "\u{feff}a b", "\u{200b}a b\u{a0}", "\ta b\u{2069}"] {
            assert_eq!(trimmed(typed), "a b", "{typed:?}");
        }
        assert_eq!(without_blanks("\u{200b}xel:ab \r\n c\u{ad}d "), "xel:abcd");
        assert_eq!(invisible_in("xel:a\u{200b}b").as_deref(), Some("U+200B"));
        assert_eq!(invisible_in("a\tb").as_deref(), Some("U+0009"));
        assert_eq!(invisible_in("Größe 1\u{a0}000"), None);
    }
}
