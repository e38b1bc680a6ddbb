//! Formats times, errors, tables and untrusted text for the terminal.

use std::fmt::Write;

pub use raftpool_ledger::text::{ago, duration, pluralize};

/// Sanitizes untrusted text, such as a message from a wallet or daemon, so that it cannot control
/// the terminal.
pub fn sanitize(text: &str) -> String {
    raftpool_ledger::text::sanitize(text).into_owned()
}

/// Formats a time to the minute: "2026-12-30 14:42 UTC".
pub fn date_time(time_ms: u64) -> String {
    match jiff::Timestamp::from_second((time_ms / 1_000).cast_signed()) {
        Ok(at) => at.strftime("%Y-%m-%d %H:%M UTC").to_string(),
        Err(_) => "an unknown time".into(),
    }
}

/// Formats a number of bytes in the largest unit that fits: "1.50 MiB".
pub fn size(bytes: u64) -> String {
    indicatif::HumanBytes(bytes).to_string()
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
    raftpool_base::error::chain(&**error)
}
