//! Validation of labels and worker names in requests.
//!
//! The ledger enforces the same rules ([`raftpool_ledger::text`]) once all nodes support them. This
//! module also normalizes user input and explains how to correct it.

use raftpool_ledger::text::{self, WORKER_CHARS_MAX, is_worker_char};

use super::input::shorten;
use super::problem::Problem;

/// Parses a label, removing surrounding whitespace and the invisible characters that keyboards and
/// copied text add.
pub(crate) fn label(input: &str) -> Result<String, Problem> {
    if input.trim().chars().any(is_control_or_line_break) {
        let problem = "must be a single line without control characters";
        return Err(Problem::field("label", problem));
    }
    Ok(text::sanitize(input).trim().to_owned())
}

pub(crate) fn is_control_or_line_break(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}' | '\u{2029}')
}

/// Parses the worker name for a token. Invalid names are rejected, because no worker could use such
/// a token.
pub(crate) fn worker(input: &str) -> Result<String, Problem> {
    let name = input.trim();
    if (1..=WORKER_CHARS_MAX).contains(&name.len()) && name.chars().all(is_worker_char) {
        return Ok(name.to_owned());
    }
    let detail = format!(
        "expected 1 to {WORKER_CHARS_MAX} letters, digits or the characters -_.:@, got \
         \"{}\"",
        shorten(name)
    );
    Err(Problem::field("worker", detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_normalized_and_must_be_one_line() {
        for (input, expected) in [
            ("garage", "garage"),
            (" garage\n", "garage"),
            ("\u{feff}gar\u{200b}age \u{2764}\u{fe0f}", "garage \u{2764}"),
            ("", ""),
        ] {
            assert_eq!(label(input).unwrap(), expected);
        }
        for invalid in ["two\nlines", "a\tb", "\u{1b}[2Jx", "a\u{2028}b"] {
            assert!(label(invalid).is_err(), "{invalid:?}");
        }
    }

    #[test]
    fn worker_names_are_validated() {
        assert_eq!(worker(" rig.1 ").unwrap(), "rig.1");
        for invalid in ["", "a b", "a\u{202e}b", "r\u{e4}ch", &"x".repeat(33)] {
            assert!(worker(invalid).is_err(), "{invalid:?}");
        }
    }
}
