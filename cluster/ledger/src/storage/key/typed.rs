//! Keys typed by their record, so that reading a record as the wrong type does not compile.

use std::marker::PhantomData;

use raftpool_proto::ledger::{EntryKind, Span};

use super::table::SCOPES;
use crate::storage::coin::CoinId;
use crate::storage::step::{Owner, Step};

const COIN_BYTES: usize = 4;

/// Length of the coin and kind prefix.
pub(super) const PREFIX: usize = COIN_BYTES + 1;

/// The record type of a key that has no value.
pub struct Mark;

/// Whether a record kind is global or exists once per coin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Global,
    PerCoin,
}

/// A record kind: its tag in keys, and its type.
pub(super) struct Kind<R> {
    tag: &'static [u8],
    record: PhantomData<fn() -> R>,
}

impl<R> Kind<R> {
    pub(super) const fn new(tag: &'static [u8]) -> Self {
        let record = PhantomData;
        Self { tag, record }
    }

    /// Returns the key of a singleton record, or the common prefix of all records of this kind.
    pub(super) fn key(&self) -> Key<R> {
        let mut bytes = Vec::with_capacity(PREFIX + 72);
        bytes.extend_from_slice(&CoinId::DEFAULT.number().to_be_bytes());
        bytes.extend_from_slice(self.tag);
        Key::from_bytes(bytes)
    }

    /// Returns the prefix of the keys with this first part.
    pub(super) fn prefix(&self, part: impl Part) -> Key<R> {
        let mut key = self.key();
        part.push(&mut key.bytes);
        key
    }

    /// Returns the range of all records of this kind.
    pub(super) fn all(&self) -> Range<R> {
        Range::under(self.key())
    }

    /// Returns the range of the records with this first part.
    pub(super) fn under(&self, part: impl Part) -> Range<R> {
        Range::under(self.prefix(part))
    }
}

/// A component of a key.
pub(super) trait Part: Sized {
    /// Appends a part that is followed by another part.
    fn push(self, key: &mut Vec<u8>);

    /// Appends the last part of a key.
    fn push_last(self, key: &mut Vec<u8>) {
        self.push(key);
    }
}

impl Part for u64 {
    fn push(self, key: &mut Vec<u8>) {
        key.extend_from_slice(&self.to_be_bytes());
    }
}

/// For hashes and IDs, which have a fixed length.
impl Part for &[u8] {
    fn push(self, key: &mut Vec<u8>) {
        key.extend_from_slice(self);
    }
}

impl Part for &str {
    fn push(self, key: &mut Vec<u8>) {
        // Stored names are limited to far less than this. A longer name can only occur in a lookup.
        let length = u16::try_from(self.len()).unwrap_or(u16::MAX);
        key.extend_from_slice(&length.to_be_bytes());
        self.push_last(key);
    }

    fn push_last(self, key: &mut Vec<u8>) {
        key.extend_from_slice(self.as_bytes());
    }
}

impl Part for EntryKind {
    fn push(self, key: &mut Vec<u8>) {
        // There are far fewer than 256 kinds.
        key.push(u8::try_from(i32::from(self)).unwrap_or(u8::MAX));
    }
}

impl Part for Owner<'_> {
    fn push(self, key: &mut Vec<u8>) {
        match self {
            Owner::Pool => key.push(0),
            Owner::Miner(number) => {
                key.push(1);
                number.push(key);
            }
            Owner::Worker(number, name) => {
                key.push(2);
                (number, name).push(key);
            }
        }
    }
}

impl Part for Step {
    fn push(self, key: &mut Vec<u8>) {
        key.push(match self {
            Step::TenMinutes => 0,
            Step::Hour => 1,
            Step::Day => 2,
        });
    }
}

impl<A: Part, B: Part> Part for (A, B) {
    fn push(self, key: &mut Vec<u8>) {
        self.0.push(key);
        self.1.push(key);
    }
}

/// Returns whether the key belongs to a per-coin record.
pub(crate) fn is_per_coin(key: &[u8]) -> bool {
    let scope = |kind: &u8| SCOPES[usize::from(*kind)];
    key.get(COIN_BYTES).and_then(scope) == Some(Scope::PerCoin)
}

/// Returns the coin in a key's prefix.
pub(crate) fn coin_of(key: &[u8]) -> CoinId {
    CoinId::new(key.first_chunk().copied().map_or(0, u32::from_be_bytes))
}

/// Replaces the coin in a key's prefix.
pub(crate) fn set_coin(key: &mut [u8], coin: CoinId) {
    key[..COIN_BYTES].copy_from_slice(&coin.number().to_be_bytes());
}

/// The key of a record of type `R`.
///
/// ```
/// use raftpool_ledger::example::{ban, hold, load};
/// # let state = raftpool_ledger::state::MemoryState::default();
/// let hold: Option<raftpool_proto::ledger::Hold> = load(&state, &hold("address"))?;
/// # Ok::<_, raftpool_ledger::StateError>(())
/// ```
///
/// Using the key of another record type does not compile:
///
/// ```compile_fail
/// use raftpool_ledger::example::{ban, hold, load};
/// # let state = raftpool_ledger::state::MemoryState::default();
/// let hold: Option<raftpool_proto::ledger::Hold> = load(&state, &ban("address", "worker"))?;
/// # Ok::<_, raftpool_ledger::StateError>(())
/// ```
pub struct Key<R> {
    pub(super) bytes: Vec<u8>,
    record: PhantomData<fn() -> R>,
}

impl<R> Key<R> {
    /// Wraps a raw key from a scan of records of this type.
    pub(crate) fn from_bytes(bytes: Vec<u8>) -> Self {
        let record = PhantomData;
        Self { bytes, record }
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// Returns the immediate successor of this key.
    pub(super) fn next(mut self) -> Self {
        self.bytes.push(0);
        self
    }
}

impl Key<Span> {
    /// Returns the step and span number at the end of the key.
    pub(crate) fn step_and_number(&self) -> Option<(Step, u64)> {
        let (rest, number) = self.bytes.split_last_chunk()?;
        let step = Step::ALL.get(usize::from(*rest.last()?))?;
        Some((*step, u64::from_be_bytes(*number)))
    }

    /// Returns the key with the same owner and step but another span number.
    pub(crate) fn with_number(&self, number: u64) -> Self {
        let mut bytes = self.bytes.clone();
        bytes.truncate(bytes.len().saturating_sub(size_of::<u64>()));
        number.push(&mut bytes);
        Self::from_bytes(bytes)
    }
}

impl<R> PartialEq for Key<R> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

/// A half-open range of keys of one record type.
pub(crate) struct Range<R> {
    start: Key<R>,
    end: Key<R>,
}

impl<R> Range<R> {
    pub(super) fn between(start: Key<R>, end: Key<R>) -> Self {
        Self { start, end }
    }

    /// Returns the range of all keys with this prefix.
    fn under(start: Key<R>) -> Self {
        let mut end = start.bytes.clone();
        // The first byte belongs to the coin and is never 0xff, so some byte can always be
        // incremented.
        while let Some(last) = end.pop() {
            if let Some(incremented) = last.checked_add(1) {
                end.push(incremented);
                break;
            }
        }
        Self::between(start, Key::from_bytes(end))
    }

    /// Excludes the keys before `start`.
    pub(super) fn starting_at(self, start: Key<R>) -> Self {
        Self { start, ..self }
    }

    /// Excludes `key` and all keys before it.
    pub(super) fn after(self, key: Option<Key<R>>) -> Self {
        match key {
            Some(key) => self.starting_at(key.next()),
            None => self,
        }
    }

    /// Excludes `key` and all keys after it.
    pub(super) fn below(self, key: Option<Key<R>>) -> Self {
        match key {
            Some(end) => Self { end, ..self },
            None => self,
        }
    }

    /// Returns the inclusive start and the exclusive end.
    pub(crate) fn bounds(&self) -> (&[u8], &[u8]) {
        (&self.start.bytes, &self.end.bytes)
    }
}
