//! Reads the CBOR maps (RFC 8949) that authenticators produce.

use ciborium::Value;
use ciborium::de::from_reader_with_recursion_limit;

/// CTAP allows four levels; this leaves some headroom.
const DEPTH_MAX: usize = 8;

pub(super) struct Map(Vec<(Value, Value)>);

impl Map {
    /// Parses a map and returns it with the remaining bytes.
    pub(super) fn read(mut bytes: &[u8]) -> Option<(Self, &[u8])> {
        let value: Value = from_reader_with_recursion_limit(&mut bytes, DEPTH_MAX).ok()?;
        Some((Self(value.into_map().ok()?), bytes))
    }

    pub(super) fn bytes(&self, key: impl Into<Value>) -> Option<&[u8]> {
        self.get(&key.into())?.as_bytes().map(Vec::as_slice)
    }

    pub(super) fn integer(&self, key: impl Into<Value>) -> Option<i32> {
        self.get(&key.into())?.as_integer()?.try_into().ok()
    }

    /// Returns `None` if the key is missing or duplicated.
    fn get(&self, key: &Value) -> Option<&Value> {
        let mut found = self.0.iter().filter(|(known, _)| known == key);
        let (_, value) = found.next()?;
        found.next().is_none().then_some(value)
    }
}
