//! Validation and formatting of user-supplied text, such as labels, reasons and names.
//!
//! Such text appears in pages, terminals, tables and logs, next to text from others. Line breaks
//! and escape characters can inject content, bidirectional controls can reorder the surrounding
//! text, and invisible characters can make two names look identical. This module defines the single
//! rule for allowed text.
//!
//! The ledger may contain text that predates the rule. It stays unchanged, because replaying a log
//! must produce the same ledger, so display code must call [`sanitize`].

use std::borrow::Cow;
use std::fmt::Display;

/// The worker name of a miner that specifies none.
pub const DEFAULT_WORKER: &str = "default";

/// Maximum length of a worker name. Longer names are truncated during authorization.
pub const WORKER_CHARS_MAX: usize = 32;

/// Invisible characters other than control characters: Unicode's default ignorable code points,
/// including bidirectional controls, plus line and paragraph separators, annotation characters and
/// the Braille blank.
const HIDDEN: [(char, char); 19] = [
    ('\u{ad}', '\u{ad}'),
    ('\u{34f}', '\u{34f}'),
    ('\u{61c}', '\u{61c}'),
    ('\u{115f}', '\u{1160}'),
    ('\u{17b4}', '\u{17b5}'),
    ('\u{180b}', '\u{180f}'),
    ('\u{200b}', '\u{200f}'),
    ('\u{2028}', '\u{202e}'),
    ('\u{2060}', '\u{206f}'),
    ('\u{2800}', '\u{2800}'),
    ('\u{3164}', '\u{3164}'),
    ('\u{fe00}', '\u{fe0f}'),
    ('\u{feff}', '\u{feff}'),
    ('\u{ffa0}', '\u{ffa0}'),
    ('\u{fff0}', '\u{fffb}'),
    ('\u{1bca0}', '\u{1bca3}'),
    ('\u{1d173}', '\u{1d17a}'),
    ('\u{e0000}', '\u{e0fff}'),
    // Noncharacters.
    ('\u{fffe}', '\u{ffff}'),
];

/// Duration units with their length in seconds, largest first.
const UNITS: [(u64, &str); 4] = [(86_400, "day"), (3_600, "hour"), (60, "minute"), (1, "second")];

/// Returns whether a character is invisible or affects how others are displayed.
pub fn is_hidden(character: char) -> bool {
    if character.is_ascii() {
        return character.is_ascii_control();
    }
    let is_in_range = |(first, last): &(char, char)| (*first..=*last).contains(&character);
    character.is_control() || HIDDEN.iter().any(is_in_range)
}

/// Trims whitespace and invisible characters.
pub fn trimmed(text: &str) -> &str {
    text.trim_matches(|character: char| character.is_whitespace() || is_hidden(character))
}

/// Returns whether a character is allowed in a worker name. Worker names are displayed without
/// escaping.
pub fn is_worker_char(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_.:@".contains(character)
}

/// Returns whether `text` is a single line without hidden characters.
pub fn is_plain(text: &str) -> bool {
    // Fast path for printable ASCII, which covers nearly all of the many strings in a response.
    text.bytes().all(|byte| matches!(byte, b' '..=b'~')) || !text.chars().any(is_hidden)
}

/// Makes text safe to display, by replacing control characters and line breaks with spaces and
/// removing invisible characters.
pub fn sanitize(text: &str) -> Cow<'_, str> {
    if is_plain(text) {
        return Cow::Borrowed(text);
    }
    let is_break =
        |character: char| character.is_control() || matches!(character, '\u{2028}' | '\u{2029}');
    let sanitize = text.chars().filter_map(|character| match character {
        _ if is_break(character) => Some(' '),
        _ if is_hidden(character) => None,
        _ => Some(character),
    });
    Cow::Owned(sanitize.collect())
}

/// Sanitizes and truncates text from other programs, which must never make a command fail.
pub(crate) fn sanitize_text(text: &str, bytes_max: usize) -> String {
    let text = sanitize(text);
    text[..text.floor_char_boundary(bytes_max)].to_owned()
}

/// Formats a count with a noun whose plural ends in "s": "1 payee", "2 payees".
pub fn pluralize(count: impl Display, noun: &str) -> String {
    let count = count.to_string();
    let ending = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

/// Formats a duration in its largest unit and the next, rounded down: "7 days", "2 hours 5
/// minutes".
pub fn duration(duration_ms: u64) -> String {
    let mut remaining = duration_ms / 1_000;
    let parts = UNITS.map(|(length, unit)| {
        let count = remaining / length;
        remaining %= length;
        (count, unit)
    });
    let parts = parts.into_iter().skip_while(|(count, _)| *count == 0);
    let parts = parts.take(2).filter(|(count, _)| *count > 0);
    let parts: Vec<_> = parts.map(|(count, unit)| pluralize(count, unit)).collect();
    if parts.is_empty() { "0 seconds".into() } else { parts.join(" ") }
}

/// Formats the age of a timestamp. Ages of a minute or more are rounded down to whole minutes.
pub fn ago(time_ms: u64, now_ms: u64) -> String {
    let age_ms = match now_ms.saturating_sub(time_ms) {
        age_ms @ 0..60_000 => age_ms,
        age_ms => age_ms - age_ms % 60_000,
    };
    format!("{} ago", duration(age_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_are_in_whole_minutes_from_one_minute_on() {
        assert_eq!(ago(0, 59_999), "59 seconds ago");
        assert_eq!(ago(0, 1_000_000), "16 minutes ago");
        assert_eq!(ago(5_000, 0), "0 seconds ago");
    }

    #[test]
    fn durations_have_at_most_two_adjacent_units() {
        for (duration_ms, text) in [
            (999, "0 seconds"),
            (1_000, "1 second"),
            (90_000, "1 minute 30 seconds"),
            (7_530_000, "2 hours 5 minutes"),
            (604_767_214, "6 days 23 hours"),
            (604_860_000, "7 days"),
        ] {
            assert_eq!(duration(duration_ms), text);
        }
    }

    #[test]
    fn invisible_and_bidi_characters_are_not_plain() {
        for plain in ["", "Cellar, left", "Wärmepumpe №2", "地下室", "مزرعة", "rig 🦊"]
        {
            assert!(is_plain(plain), "{plain}");
            assert_eq!(sanitize(plain), plain);
        }
        for (text, expected) in [
            ("two\nlines", "two lines"),
            ("red\u{1b}[31m", "red [31m"),
            ("c1\u{9b}2J", "c1 2J"),
            ("a\u{202e}gnp.exe", "agnp.exe"),
            ("a\u{2066}b\u{2069}", "ab"),
            ("rig\u{200b}1", "rig1"),
            ("a\u{2028}b", "a b"),
            ("soft\u{ad}", "soft"),
            ("tag\u{e0041}", "tag"),
            ("\u{feff}bom", "bom"),
        ] {
            assert!(!is_plain(text), "{text:?}");
            assert_eq!(sanitize(text), expected, "{text:?}");
            assert!(is_plain(&sanitize(text)));
        }
    }

    #[test]
    fn hidden_ranges_are_valid_and_exclude_printable_ascii() {
        assert!((' '..='~').all(|character| !is_hidden(character)));
        assert!(HIDDEN.iter().all(|(first, last)| first <= last));
    }
}
