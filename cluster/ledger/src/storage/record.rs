//! Typed access to the records of a key-value state.

use std::any::type_name;
use std::ops::ControlFlow;

use prost::Message;

use crate::storage::key::{Key, Range};
use crate::storage::state::{Direction, StateError, StateRead};

/// A protobuf message that is stored under a key.
pub trait Record: Message + Default {}

impl<R: Message + Default> Record for R {}

pub(crate) fn decode<R: Record>(bytes: &[u8]) -> Result<R, StateError> {
    R::decode(bytes)
        .map_err(|source| StateError::Decode { record: type_name::<R>(), source: source.into() })
}

/// Loads the record stored under `key`.
pub fn load<R: Record>(state: &dyn StateRead, key: &Key<R>) -> Result<Option<R>, StateError> {
    let found = state.get(key.as_bytes())?;
    found.map(|bytes| decode(&bytes)).transpose()
}

/// Like [`load`], but treats a record that cannot be decoded as missing.
pub(crate) fn load_readable<R: Record>(
    state: &dyn StateRead,
    key: &Key<R>,
) -> Result<Option<R>, StateError> {
    Ok(state.get(key.as_bytes())?.and_then(|bytes| decode(&bytes).ok()))
}

/// Visits the records of a range until `visit` fails or breaks.
pub(crate) fn each<R: Record>(
    state: &dyn StateRead,
    range: Range<R>,
    direction: Direction,
    mut visit: impl FnMut(&[u8], R) -> Result<ControlFlow<()>, StateError>,
) -> Result<(), StateError> {
    let mut failure = None;
    let (start, end) = range.bounds();
    state.scan(start, end, direction, &mut |key, value| match decode(value)
        .and_then(|record| visit(key, record))
    {
        Ok(flow) => flow,
        Err(error) => {
            failure = Some(error);
            ControlFlow::Break(())
        }
    })?;
    failure.map_or(Ok(()), Err)
}

/// Visits the keys of a range until `visit` breaks, without decoding the records.
pub(crate) fn each_key<R>(
    state: &dyn StateRead,
    range: Range<R>,
    direction: Direction,
    mut visit: impl FnMut(&[u8]) -> ControlFlow<()>,
) -> Result<(), StateError> {
    let (start, end) = range.bounds();
    state.scan(start, end, direction, &mut |key, _| visit(key))
}

/// Returns the first `limit` keys of a range.
pub(crate) fn keys<R>(
    state: &dyn StateRead,
    range: Range<R>,
    limit: usize,
) -> Result<Vec<Key<R>>, StateError> {
    let mut keys = Vec::new();
    if limit == 0 {
        return Ok(keys);
    }
    each_key(state, range, Direction::Ascending, |key| {
        keys.push(Key::from_bytes(key.to_vec()));
        if keys.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(keys)
}

/// Counts the keys in a range.
pub(crate) fn count<R>(state: &dyn StateRead, range: Range<R>) -> Result<u64, StateError> {
    let mut count = 0;
    each_key(state, range, Direction::Ascending, |_| {
        count += 1;
        ControlFlow::Continue(())
    })?;
    Ok(count)
}

/// Collects up to `limit` results of a range.
pub(crate) fn page<R: Record, T>(
    state: &dyn StateRead,
    range: Range<R>,
    direction: Direction,
    limit: usize,
    mut read: impl FnMut(&[u8], R) -> Result<T, StateError>,
) -> Result<Vec<T>, StateError> {
    let mut page = Vec::new();
    if limit == 0 {
        return Ok(page);
    }
    each(state, range, direction, |key, record| {
        page.push(read(key, record)?);
        Ok(if page.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(page)
}

/// Decodes a big-endian `u128` field. An empty field is 0.
pub(crate) fn decode_u128(bytes: &[u8]) -> Result<u128, StateError> {
    match bytes {
        [] => Ok(0),
        bytes => bytes.try_into().map(u128::from_be_bytes).map_err(|_| damaged("128-bit number")),
    }
}

/// Encodes a `u128` field as big-endian bytes, or as an empty field if it is 0.
pub(crate) fn encode_u128(number: u128) -> Vec<u8> {
    if number == 0 { Vec::new() } else { number.to_be_bytes().to_vec() }
}

/// Decodes a 32-byte hash field.
pub(crate) fn hash(bytes: &[u8]) -> Result<[u8; 32], StateError> {
    bytes.try_into().map_err(|_| damaged("hash"))
}

/// Decodes the UTF-8 name in a key.
pub(crate) fn text(bytes: &[u8]) -> Result<String, StateError> {
    match std::str::from_utf8(bytes) {
        Ok(text) => Ok(text.to_owned()),
        Err(source) => Err(StateError::Decode { record: "name", source: source.into() }),
    }
}

/// Returns the error for a malformed record or key.
pub(crate) fn damaged(record: &'static str) -> StateError {
    StateError::Decode { record, source: "unexpected record format".into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::key;
    use crate::storage::state::MemoryState;

    #[test]
    fn keys_returns_no_more_than_the_limit() {
        let mut state = MemoryState::default();
        state.commit([1, 2].map(|it| (key::block(it).into_bytes(), Some(Vec::new()))).into());
        let count = |limit| keys(&state, key::blocks_below(None), limit).unwrap().len();
        assert_eq!([0, 1, 2, 3].map(count), [0, 1, 2, 2]);
    }
}
