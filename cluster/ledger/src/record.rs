//! Reading and writing typed records of a key-value state.

use std::any::type_name;
use std::ops::ControlFlow;

use prost::Message;

use crate::key::{Key, Range};
use crate::state::Direction;
use crate::{StateError, StateRead};

/// A message that is kept under a key.
pub trait Record: Message + Default {}

impl<R: Message + Default> Record for R {}

pub(crate) fn decode<R: Record>(bytes: &[u8]) -> Result<R, StateError> {
    R::decode(bytes)
        .map_err(|source| StateError::Decode { record: type_name::<R>(), source: source.into() })
}

/// The record under a key.
///
/// # Errors
/// When the state cannot be read.
pub fn load<R: Record>(state: &dyn StateRead, key: &Key<R>) -> Result<Option<R>, StateError> {
    let found = state.get(key.as_bytes())?;
    found.map(|bytes| decode(&bytes)).transpose()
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

/// Visits the keys of a range until `visit` breaks, and does not look at the records.
pub(crate) fn each_key<R>(
    state: &dyn StateRead,
    range: Range<R>,
    direction: Direction,
    mut visit: impl FnMut(&[u8]) -> ControlFlow<()>,
) -> Result<(), StateError> {
    let (start, end) = range.bounds();
    state.scan(start, end, direction, &mut |key, _| visit(key))
}

/// The first keys of a range, `limit` at most.
pub(crate) fn keys<R>(
    state: &dyn StateRead,
    range: Range<R>,
    limit: usize,
) -> Result<Vec<Key<R>>, StateError> {
    let mut keys = Vec::new();
    each_key(state, range, Direction::Ascending, |key| {
        keys.push(Key::of(key.to_vec()));
        match keys.len() < limit {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        }
    })?;
    Ok(keys)
}

/// How many keys a range has.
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

/// A 128-bit number out of a record.
pub(crate) fn wide(bytes: &[u8]) -> Result<u128, StateError> {
    match bytes {
        [] => Ok(0),
        bytes => bytes.try_into().map(u128::from_be_bytes).map_err(|_| damaged("128-bit number")),
    }
}

/// A 128-bit number for a record.
pub(crate) fn wide_bytes(number: u128) -> Vec<u8> {
    if number == 0 { Vec::new() } else { number.to_be_bytes().to_vec() }
}

/// A hash out of a record.
pub(crate) fn hash(bytes: &[u8]) -> Result<[u8; 32], StateError> {
    bytes.try_into().map_err(|_| damaged("hash"))
}

/// A name out of a key.
pub(crate) fn text(bytes: &[u8]) -> Result<String, StateError> {
    match std::str::from_utf8(bytes) {
        Ok(text) => Ok(text.to_owned()),
        Err(source) => Err(StateError::Decode { record: "name", source: source.into() }),
    }
}

/// A record or key that this program cannot have written.
pub(crate) fn damaged(record: &'static str) -> StateError {
    StateError::Decode { record, source: "unexpected record format".into() }
}
