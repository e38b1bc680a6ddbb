//! Helpers shared by the JSON line protocols.

use bytes::{BufMut, BytesMut};
use serde::Serialize;
use serde_json::value::RawValue;

/// Maximum length of an ID that is echoed. No miner sends more than twenty digits.
const ID_BYTES_MAX: usize = 256;

/// A request ID, kept as its original JSON text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestId(Box<str>);

impl RequestId {
    /// Returns the ID of a request that has none.
    pub fn null() -> Self {
        Self("null".into())
    }

    /// Returns the JSON text to echo in the response.
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    pub fn is_null(&self) -> bool {
        &*self.0 == "null"
    }

    /// Parses an ID, accepting only the types that JSON-RPC allows.
    pub fn read(raw: Option<&RawValue>) -> Option<Self> {
        let Some(raw) = raw else {
            return Some(Self::null());
        };
        let text = raw.get();
        let is_scalar = text.starts_with(|c: char| c == '"' || c == '-' || c.is_ascii_digit());
        ((is_scalar || text == "null") && text.len() <= ID_BYTES_MAX).then(|| Self(text.into()))
    }
}

/// Sanitizes the name of a miner's software for display.
pub fn clean_agent(agent: &str) -> String {
    let is_shown = |c: &char| c.is_ascii_graphic() || *c == ' ';
    agent.chars().filter(is_shown).take(64).collect()
}

/// Appends bytes as hexadecimal digits, without allocating a string.
pub fn put_hex(out: &mut BytesMut, bytes: &[u8]) {
    let start = out.len();
    out.resize(start + 2 * bytes.len(), 0);
    hex::encode_to_slice(bytes, &mut out[start..]).expect("there are two digits for each byte");
}

/// Appends a value as compact JSON.
pub fn put_json(out: &mut BytesMut, value: &impl Serialize) {
    let start = out.len();
    if serde_json::to_writer((&mut *out).writer(), value).is_err() {
        // Writing to memory cannot fail, but if it does, the line must still be valid JSON.
        out.truncate(start);
        out.put_slice(b"null");
    }
}
