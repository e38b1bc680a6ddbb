//! Formats times, errors, tables and untrusted text for the terminal.

use std::fmt::Write;

pub use raftpool_ledger::text::{duration, pluralize};

/// Formats the age of a timestamp. Ages of a minute or more are rounded down to whole minutes.
pub fn ago(time_ms: u64, now_ms: u64) -> String {
    let age_ms = match now_ms.saturating_sub(time_ms) {
        age_ms @ 0..60_000 => age_ms,
        age_ms => age_ms - age_ms % 60_000,
    };
    format!("{} ago", duration(age_ms))
}

/// Sanitizes untrusted text, such as a message from a wallet or daemon, so that it cannot control
/// the terminal.
pub fn sanitize(text: &str) -> String {
    raftpool_ledger::text::sanitize(text).into_owned()
}

/// Formats rows with aligned columns.
pub fn table<const COLUMNS: usize>(rows: &[[String; COLUMNS]]) -> String {
    let width = |column: usize| {
        let cells = rows.iter().map(|row| row[column].chars().count());
        cells.max().unwrap_or(0)
    };
    let mut text = String::new();
    for row in rows {
        let mut line = String::new();
        for (column, cell) in row.iter().enumerate() {
            let _ = write!(line, "{cell:<width$}  ", width = width(column));
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Formats an error and its causes on one line.
pub fn error_chain(error: &anyhow::Error) -> String {
    error.chain().map(ToString::to_string).collect::<Vec<_>>().join(": ")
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
}
