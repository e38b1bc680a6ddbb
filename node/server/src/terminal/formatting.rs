//! Formats times, errors, tables and untrusted text for the terminal.

use comfy_table::{Table, presets};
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
pub fn table(rows: &[impl AsRef<[String]>]) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).add_rows(rows.iter().map(AsRef::<[String]>::as_ref));
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    table.lines().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// Formats an error and its causes on one line.
pub fn error_chain(error: &anyhow::Error) -> String {
    raftpool_base::error::chain(&**error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_aligns_wide_characters_by_their_columns() {
        let rows = [["NAME", "ID"], ["東京", "1"], ["Köln", ""]].map(|row| row.map(String::from));
        assert_eq!(table(&rows), "NAME  ID\n東京  1\nKöln\n");
    }
}
