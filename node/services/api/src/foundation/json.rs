//! JSON serialization for responses, which reduces every string to one line of visible text.
//!
//! The ledger may contain labels, names and reasons that predate their validation
//! ([`raftpool_ledger::text`]). All responses pass through this module, so sanitizing here cannot
//! miss a field.

use std::io::{self, Write};

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use raftpool_ledger::text;
use serde::Serialize;
use serde_json::ser::{CharEscape, Formatter, Serializer};

/// Serializes a value as compact JSON with sanitized strings.
pub(crate) fn to_text(value: &impl Serialize) -> Result<String, serde_json::Error> {
    let mut bytes = Vec::with_capacity(1_024);
    value.serialize(&mut Serializer::with_formatter(&mut bytes, SanitizingFormatter))?;
    String::from_utf8(bytes).map_err(serde::ser::Error::custom)
}

/// A response whose body is the value alone, without a log index.
pub(crate) struct SanitizedJson<T>(pub(crate) T);

impl<T: Serialize> IntoResponse for SanitizedJson<T> {
    fn into_response(self) -> Response {
        let json = HeaderValue::from_static("application/json");
        match to_text(&self.0) {
            Ok(text) => ([(header::CONTENT_TYPE, json)], text).into_response(),
            Err(error) => {
                tracing::error!(%error, "cannot serialize an API response");
                StatusCode::INTERNAL_SERVER_ERROR.into_response()
            }
        }
    }
}

/// Writes compact JSON and sanitizes strings.
struct SanitizingFormatter;

impl Formatter for SanitizingFormatter {
    fn write_string_fragment<W: ?Sized + Write>(
        &mut self,
        writer: &mut W,
        fragment: &str,
    ) -> io::Result<()> {
        writer.write_all(text::sanitize(fragment).as_bytes())
    }

    fn write_char_escape<W: ?Sized + Write>(
        &mut self,
        writer: &mut W,
        escape: CharEscape,
    ) -> io::Result<()> {
        writer.write_all(match escape {
            CharEscape::Quote => b"\\\"",
            CharEscape::ReverseSolidus => b"\\\\",
            CharEscape::Solidus => b"\\/",
            // Line breaks and all other control characters.
            _ => b" ",
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn strings_are_sanitized_to_one_visible_line() {
        let value = json!({
            "label": "two\nlines \"quoted\" \\ \u{1b}[2J\u{202e}",
            "list": [1, null, true, "wärme", "a\u{2028}b"],
        });
        let text = to_text(&value).unwrap();
        let read: Value = serde_json::from_str(&text).unwrap();
        let plain = json!({
            "label": "two lines \"quoted\" \\  [2J",
            "list": [1, null, true, "wärme", "a b"],
        });
        assert_eq!(read, plain);
        assert!(!text.contains("  \""), "nothing between the parts: {text}");
    }
}
