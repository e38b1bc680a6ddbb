//! What protocols of JSON lines have in common.

use bytes::{BufMut, BytesMut};
use serde::Serialize;
use serde_json::value::RawValue;

/// Longest id that is repeated; nothing that mines sends more than twenty digits.
const ID_BYTES_MAX: usize = 256;

/// A request's id, as the JSON text it was written in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestId(Box<str>);

impl RequestId {
    /// The id of what has none.
    pub fn null() -> Self {
        Self("null".into())
    }

    /// The JSON text, to be repeated in the response.
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// Whether the request had no ID.
    pub fn is_null(&self) -> bool {
        &*self.0 == "null"
    }

    /// Only what JSON-RPC allows as an id.
    pub fn read(raw: Option<&RawValue>) -> Option<Self> {
        let Some(raw) = raw else {
            return Some(Self::null());
        };
        let text = raw.get();
        let is_scalar = text.starts_with(|c: char| c == '"' || c == '-' || c.is_ascii_digit());
        ((is_scalar || text == "null") && text.len() <= ID_BYTES_MAX).then(|| Self(text.into()))
    }
}

/// What a miner's software calls itself, fit to be shown.
pub fn clean_agent(agent: &str) -> String {
    let is_shown = |c: &char| c.is_ascii_graphic() || *c == ' ';
    agent.chars().filter(is_shown).take(64).collect()
}

/// Appends a value as compact JSON.
pub fn put_json(out: &mut BytesMut, value: &impl Serialize) {
    let start = out.len();
    if serde_json::to_writer((&mut *out).writer(), value).is_err() {
        // Writing to memory cannot fail; if it ever does, the line must still be JSON.
        out.truncate(start);
        out.put_slice(b"null");
    }
}
