//! Detects the encoding of a text file and decodes it.
//!
//! UTF-8, with or without a BOM, and UTF-16 can be detected. Legacy code pages cannot, so their
//! non-ASCII characters are ambiguous and allowed only in comments.

use toml::de::{DeTable, DeValue};

use super::document::line_and_column;

/// Decoded text, and whether any characters were undecodable.
#[derive(Debug, PartialEq)]
pub(super) struct Decoded {
    pub(super) text: String,
    pub(super) has_unreadable: bool,
}

/// Decodes `bytes`, replacing undecodable characters with U+FFFD.
pub(super) fn decode(bytes: &[u8]) -> Decoded {
    if let Some(order) = utf_16(bytes) {
        let units = bytes.chunks(2).map(|pair| match pair {
            [first, second] => order([*first, *second]),
            _ => u16::from_be_bytes([0xd8, 0]),
        });
        let mut has_unreadable = false;
        let text: String = char::decode_utf16(units)
            .map(|character| {
                character.unwrap_or_else(|_| {
                    has_unreadable = true;
                    char::REPLACEMENT_CHARACTER
                })
            })
            .collect();
        return Decoded { text: normalize(&text), has_unreadable };
    }
    let text = String::from_utf8_lossy(bytes);
    Decoded { has_unreadable: std::str::from_utf8(bytes).is_err(), text: normalize(&text) }
}

/// Returns the code unit decoder if `bytes` is UTF-16. It is recognized by its BOM, or by the zero
/// byte in a leading ASCII character, which no other text has.
fn utf_16(bytes: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    match bytes {
        [0xff, 0xfe, ..] | [1..=255, 0, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=255, ..] => Some(u16::from_be_bytes),
        _ => None,
    }
}

/// Strips the BOM and converts CR-only line endings to LF.
fn normalize(text: &str) -> String {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    match text.contains('\n') {
        true => text.to_owned(),
        false => text.replace('\r', "\n"),
    }
}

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
    use super::*;

    #[test]
    fn utf_8_and_utf_16_are_detected() {
        let text = "# Größe\r\nid = 1\r\n";
        let utf_16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
            text.encode_utf16().flat_map(order).collect()
        };
        let marked = |mark: &[u8], bytes: &[u8]| [mark, bytes].concat();
        let forms = [
            text.as_bytes().to_vec(),
            marked(b"\xef\xbb\xbf", text.as_bytes()),
            marked(b"\xff\xfe", &utf_16(u16::to_le_bytes)),
            marked(b"\xfe\xff", &utf_16(u16::to_be_bytes)),
            utf_16(u16::to_le_bytes),
            utf_16(u16::to_be_bytes),
        ];
        for form in forms {
            let decoded = decode(&form);
            assert_eq!((decoded.text.as_str(), decoded.has_unreadable), (text, false));
        }
        let cut_off = marked(b"\xff\xfe", b"a\0b");
        assert!(decode(&cut_off).has_unreadable);
        assert_eq!(decode(b"").text, "");
        assert_eq!(decode(b"a\rb\r").text, "a\nb\n");
    }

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
