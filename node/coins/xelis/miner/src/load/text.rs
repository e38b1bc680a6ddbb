//! Normalizes external messages for counting and display.

use crate::protocol::sanitize;

/// Replaces every number with `#`, removes control characters and truncates the text, so that
/// messages that differ only in an age or a difficulty count as one reason.
pub(super) fn mask_numbers(text: &str) -> String {
    let mut masked = String::new();
    let mut was_digit = false;
    for c in sanitize(text).chars() {
        if !c.is_ascii_digit() {
            masked.push(c);
        } else if !was_digit {
            masked.push('#');
        }
        was_digit = c.is_ascii_digit();
    }
    masked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_that_differ_only_in_numbers_are_equal() {
        let masked = "stale share: the job is # blocks old, the limit is #";
        for (age, grace) in [(4, 3), (120, 8)] {
            let text = format!("stale share: the job is {age} blocks old, the limit is {grace}");
            assert_eq!(mask_numbers(&text), masked);
        }
        assert_eq!(mask_numbers("\x1b[2J"), "[#J");
    }
}
