//! Finds characters of a legacy encoding in the configuration file.
//!
//! A code page cannot be detected, so its non-ASCII characters are ambiguous and allowed only in
//! comments.

use toml::de::{DeTable, DeValue};

use super::document::line_and_column;

/// Returns an error message for the first undecodable character in a key or value. Returns `None`
/// if all are in comments, or if the file has a syntax error, which takes precedence.
pub(super) fn first_unreadable(text: &str) -> Option<String> {
    let document = DeTable::parse(text).ok()?;
    let byte = unreadable_in_table(document.get_ref())?;
    Some(format!(
        "{}: invalid characters: the file uses a legacy encoding (\"ANSI\", Windows-1252, \
         Latin-1); save it as UTF-8",
        line_and_column(text, byte)
    ))
}

fn is_unreadable(text: &str) -> bool {
    text.contains(char::REPLACEMENT_CHARACTER)
}

fn unreadable_in_table(table: &DeTable<'_>) -> Option<usize> {
    let positions = table.iter().filter_map(|(key, value)| {
        let key_position = is_unreadable(key.get_ref()).then(|| key.span().start);
        key_position.or_else(|| in_value(value.get_ref(), value.span().start))
    });
    positions.min()
}

fn in_value(value: &DeValue<'_>, position: usize) -> Option<usize> {
    match value {
        DeValue::String(text) => is_unreadable(text).then_some(position),
        DeValue::Array(values) => {
            let mut values = values.iter();
            values.find_map(|value| in_value(value.get_ref(), value.span().start))
        }
        DeValue::Table(table) => unreadable_in_table(table),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use raftpool_config::text::decode;

    use super::*;

    #[test]
    fn legacy_encoding_is_allowed_only_in_comments() {
        let position = |bytes: &[u8]| {
            let decoded = decode(bytes);
            assert!(decoded.has_unreadable);
            first_unreadable(&decoded.text)
        };
        assert_eq!(position(b"# Gr\xf6\xdfe\nid = 1\n"), None);
        let in_value = position(b"id = 1\nname = \"Gr\xf6\xdfe\"\n").unwrap();
        assert!(in_value.starts_with("line 2, column 8: "), "{in_value}");
        let in_list = position(b"[a]\nnames = [\"a\", \"\xf6\"]\n").unwrap();
        assert!(in_list.starts_with("line 2, column 15: "), "{in_list}");
    }
}
