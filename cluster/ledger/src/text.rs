//! What texts may hold that people and programs choose: labels, reasons, names.
//!
//! They are shown in pages, terminals, tables and logs, beside what others wrote. A line break or an
//! escape character would make more of them than a line of text there, a character that turns the
//! direction around changes what stands beside it, and one that nobody sees makes two names look the
//! same. One rule says what is allowed, and it is here.
//!
//! Books may hold texts from before the rule. They stay as they are, because the same log gives the
//! same books; whoever shows them uses [`shown`].

use std::borrow::Cow;
use std::fmt::Display;

/// Longest name of a worker; longer ones are shortened when it authorizes.
pub const WORKER_CHARS_MAX: usize = 32;

/// Since when the rule holds for what is written into the books.
pub(crate) const RULE_VERSION: u32 = 3;

/// Characters beside the control characters that nobody sees where they stand, among them those that
/// turn the direction of text around: Unicode's "default ignorable" ones, the separators of lines
/// and paragraphs, annotations, and the blank of Braille.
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
    // Noncharacters, which mean nothing to anybody.
    ('\u{fffe}', '\u{ffff}'),
];

/// Units of a duration with their length in seconds, the largest first.
const UNITS: [(u64, &str); 4] = [(86_400, "day"), (3_600, "hour"), (60, "minute"), (1, "second")];

/// Whether nobody sees a character, or it changes how others are seen.
pub fn is_hidden(character: char) -> bool {
    if character.is_ascii() {
        return character.is_ascii_control();
    }
    let is_among = |(first, last): &(char, char)| (*first..=*last).contains(&character);
    character.is_control() || HIDDEN.iter().any(is_among)
}

/// Whether a character may be in a worker's name, which is shown anywhere without escaping.
pub fn is_of_worker(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_.:@".contains(character)
}

/// Whether a text is what one sees of it, on one line.
pub fn is_plain(text: &str) -> bool {
    // Nearly all are, and answers are made of many.
    text.bytes().all(|byte| matches!(byte, b' '..=b'~')) || !text.chars().any(is_hidden)
}

/// A text as it can be shown anywhere: a blank for each control character and line break, and
/// nothing for what nobody would see.
pub fn shown(text: &str) -> Cow<'_, str> {
    if is_plain(text) {
        return Cow::Borrowed(text);
    }
    let breaks =
        |character: char| character.is_control() || matches!(character, '\u{2028}' | '\u{2029}');
    let shown = text.chars().filter_map(|character| match character {
        _ if breaks(character) => Some(' '),
        _ if is_hidden(character) => None,
        _ => Some(character),
    });
    Cow::Owned(shown.collect())
}

/// A number with a noun whose plural ends in "s": "1 payee", "2 payees".
pub fn counted(count: impl Display, noun: &str) -> String {
    let count = count.to_string();
    let ending = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

/// A duration in its largest unit and the next one, rounded down: "7 days", "2 hours 5 minutes".
pub fn duration(duration_ms: u64) -> String {
    let mut left = duration_ms / 1_000;
    let parts = UNITS.map(|(length, unit)| {
        let count = left / length;
        left %= length;
        (count, unit)
    });
    let parts = parts.into_iter().skip_while(|(count, _)| *count == 0);
    let parts = parts.take(2).filter(|(count, _)| *count > 0);
    let parts: Vec<_> = parts.map(|(count, unit)| counted(count, unit)).collect();
    match parts.is_empty() {
        true => "0 seconds".into(),
        false => parts.join(" "),
    }
}

/// PEM text as strict parsers want it: without a byte-order mark, and with a line break between two
/// files that were joined without one.
pub fn tidy_pem(pem: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(pem).replace('\u{feff}', "");
    text.replace("----------BEGIN ", "-----\n-----BEGIN ").into()
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn what_nobody_sees_or_turns_text_around_is_not_plain() {
        for plain in ["", "Cellar, left", "Wärmepumpe №2", "地下室", "مزرعة", "rig 🦊"]
        {
            assert!(is_plain(plain), "{plain}");
            assert_eq!(shown(plain), plain);
        }
        for (text, seen) in [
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
            assert_eq!(shown(text), seen, "{text:?}");
            assert!(is_plain(&shown(text)));
        }
    }

    #[test]
    fn the_table_is_in_order_and_has_no_visible_ascii() {
        assert!((' '..='~').all(|character| !is_hidden(character)));
        assert!(HIDDEN.iter().all(|(first, last)| first <= last));
    }
}
