//! Reads text files, such as passwords, in UTF-8 with or without a BOM, or in UTF-16. Errors never
//! quote a file's contents.

use std::path::Path;

use raftpool_ledger::text::trimmed;

use crate::{ConfigError, require};

/// Reads the text file that is configured under `key`.
pub fn read_text(key: &'static str, file: &Path) -> Result<String, ConfigError> {
    let shown = file.display();
    let bytes = std::fs::read(file).map_err(|error| ConfigError::Value {
        key: key.into(),
        problem: format!("cannot read {shown}: {error}"),
    })?;
    let read = decode(&bytes);
    let problem = format!("{shown} is not valid UTF-8");
    require(!read.has_unreadable, key, problem)?;
    Ok(read.text)
}

/// Reads a password or token, trimming stray characters that an editor or clipboard added around
/// it.
pub fn read_secret(key: &'static str, file: &Path) -> Result<String, ConfigError> {
    let text = read_text(key, file)?;
    let secret = trimmed(&text);
    require(
        !secret.is_empty() && !secret.contains(char::is_control),
        key,
        format!("{} must contain only the secret, on one line", file.display()),
    )?;
    Ok(secret.to_owned())
}

/// Decoded text, and whether any characters were undecodable.
#[derive(Debug, PartialEq)]
pub struct Decoded {
    pub text: String,
    pub has_unreadable: bool,
}

/// Decodes `bytes`, replacing undecodable characters with U+FFFD.
pub fn decode(bytes: &[u8]) -> Decoded {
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
    if text.contains('\n') { text.to_owned() } else { text.replace('\r', "\n") }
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
}
