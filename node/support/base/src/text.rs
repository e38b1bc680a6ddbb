//! Decodes the files that people save with an editor, a spreadsheet or a shell.
//!
//! A file is UTF-8, unless a byte-order mark says that it is UTF-16. No other encoding is guessed.
//! Errors never quote a file, which may contain a secret.

use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytes;

/// A file is in another encoding, or is not text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not UTF-8 text; save the file as UTF-8")]
pub struct InvalidText {
    /// The first invalid line, counted from 1.
    pub line: u64,
}

/// Reads and [decodes](decode) a file.
pub fn read(file: &Path) -> io::Result<String> {
    decode(&std::fs::read(file)?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Decodes a file's content. Fails at the first invalid sequence or NUL character.
///
/// UTF-16 without a byte-order mark is often valid UTF-8, so only its NUL characters keep it from
/// being read as different text.
pub fn decode(bytes: &[u8]) -> Result<String, InvalidText> {
    let (text, has_errors) = decode_with_errors(bytes);
    match text.find(|c| c == '\0' || (has_errors && c == char::REPLACEMENT_CHARACTER)) {
        Some(at) => Err(InvalidText { line: text[..at].split('\n').count() as u64 }),
        None => Ok(text),
    }
}

/// Decodes a file's content, and replaces invalid sequences with U+FFFD. This suits formats that
/// ignore parts of a file.
pub fn decode_lossy(bytes: &[u8]) -> String {
    decode_with_errors(bytes).0
}

/// Decodes a stream that may not fit in memory, and returns its lines.
pub fn lines(stream: impl Read) -> impl Iterator<Item = io::Result<String>> {
    BufReader::new(DecodeReaderBytes::new(stream)).lines()
}

fn decode_with_errors(bytes: &[u8]) -> (String, bool) {
    let (text, _, has_errors) = UTF_8.decode(bytes);
    // Some Macintosh programs end lines with a carriage return alone.
    let text = if text.contains('\n') { text.into_owned() } else { text.replace('\r', "\n") };
    (text, has_errors)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf_16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn byte_order_mark_selects_the_encoding_and_is_removed() {
        let text = "# Größe \u{fffd}\r\nid = 1\r\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes(),
            marked.as_bytes(),
            &utf_16(&marked, u16::to_le_bytes),
            &utf_16(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes).unwrap(), text);
            let lines: Vec<_> = lines(bytes).map(Result::unwrap).collect();
            assert_eq!(lines, ["# Größe \u{fffd}", "id = 1"]);
        }
        assert_eq!(decode(b"").unwrap(), "");
        assert_eq!(decode(b"a\rb\r").unwrap(), "a\nb\n");
    }

    #[test]
    fn other_encodings_are_rejected_with_their_line() {
        for (bytes, line) in [
            (&b"a\r\n\r\nGr\xf6\xdfe\r\n"[..], 3),
            (b"a\r\xa0", 2),
            (b"\xff\xfea\0\n\0b", 2),
            (b"\xff\xfe\0\0a\0\0\0", 1),
            (&utf_16("secret", u16::to_le_bytes), 1),
            // As UTF-8, and trimmed, this would be the different password "aN-".
            (&utf_16("a中", u16::to_be_bytes), 1),
        ] {
            assert_eq!(decode(bytes), Err(InvalidText { line }), "{bytes:?}");
        }
    }
}
