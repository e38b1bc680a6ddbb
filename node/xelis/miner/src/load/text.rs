//! Normalizes external messages for counting and display.

use crate::protocol::clean;

/// Replaces every number with `#`, removes control characters and truncates the text, so that
/// messages that differ only in an age or a difficulty count as one reason.
pub(super) fn without_numbers(text: &str) -> String {
    let mut words = String::new();
    let mut was_digit = false;
    for c in clean(text).chars() {
        match c.is_ascii_digit() {
            true if was_digit => {}
            true => words.push('#'),
            false => words.push(c),
        }
        was_digit = c.is_ascii_digit();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_that_differ_in_numbers_are_one() {
        let words = "stale share: the job is # blocks old, the limit is #";
        for (age, grace) in [(4, 3), (120, 8)] {
            let text = format!("stale share: the job is {age} blocks old, the limit is {grace}");
            assert_eq!(without_numbers(&text), words);
        }
        assert_eq!(without_numbers("\x1b[2J"), "[#J");
    }
}
