//! Keys that know which record lies under them, so that reading another one does not compile.

use std::marker::PhantomData;

use raftpool_proto::ledger::{EntryKind, Span};

use super::table::SCOPES;
use crate::coin::CoinId;
use crate::series::step::{Owner, Step};

const COIN_BYTES: usize = 4;

/// Length of coin and kind.
pub(super) const PREFIX: usize = COIN_BYTES + 1;

/// What lies under a key that says everything by itself.
pub struct Mark;

/// Whether a kind of record exists once, or once for each coin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Global,
    PerCoin,
}

/// A kind of record: its number in keys, and its type.
pub(super) struct Kind<R> {
    tag: &'static [u8],
    record: PhantomData<fn() -> R>,
}

impl<R> Kind<R> {
    pub(super) const fn new(tag: &'static [u8]) -> Self {
        let record = PhantomData;
        Self { tag, record }
    }

    /// The key of the only record, or what the keys of all records begin with.
    pub(super) fn key(&self) -> Key<R> {
        let mut bytes = Vec::with_capacity(PREFIX + 72);
        bytes.extend_from_slice(&CoinId::DEFAULT.number().to_be_bytes());
        bytes.extend_from_slice(self.tag);
        Key::of(bytes)
    }

    /// What keys with this first part begin with.
    pub(super) fn prefix(&self, part: impl Part) -> Key<R> {
        let mut key = self.key();
        part.push(&mut key.bytes);
        key
    }

    /// Every record of this kind.
    pub(super) fn all(&self) -> Range<R> {
        Range::under(self.key())
    }

    /// Every record of this kind with this first part.
    pub(super) fn under(&self, part: impl Part) -> Range<R> {
        Range::under(self.prefix(part))
    }
}

/// A part of a key.
pub(super) trait Part: Sized {
    /// Writes it in front of another part.
    fn push(self, key: &mut Vec<u8>);

    /// Writes it at the end.
    fn push_last(self, key: &mut Vec<u8>) {
        self.push(key);
    }
}

impl Part for u64 {
    fn push(self, key: &mut Vec<u8>) {
        key.extend_from_slice(&self.to_be_bytes());
    }
}

/// Hashes and ids, which are all of one length.
impl Part for &[u8] {
    fn push(self, key: &mut Vec<u8>) {
        key.extend_from_slice(self);
    }
}

impl Part for &str {
    fn push(self, key: &mut Vec<u8>) {
        // Names are bounded far below this when they enter; a longer one only ever is asked for.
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
        // There are a dozen kinds.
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

/// Whether each coin has a record of its own under this key.
pub(crate) fn is_per_coin(key: &[u8]) -> bool {
    let scope = |kind: &u8| SCOPES[usize::from(*kind)];
    key.get(COIN_BYTES).and_then(scope) == Some(Scope::PerCoin)
}

/// The coin that a key begins with.
pub(crate) fn coin_of(key: &[u8]) -> CoinId {
    CoinId::new(key.first_chunk().copied().map_or(0, u32::from_be_bytes))
}

/// Puts another coin's number into a key.
pub(crate) fn set_coin(key: &mut [u8], coin: CoinId) {
    key[..COIN_BYTES].copy_from_slice(&coin.number().to_be_bytes());
}

/// Where a record of the type `R` is kept.
///
/// ```
/// use raftpool_ledger::example::{ban, hold, load};
/// # let state = raftpool_ledger::state::MemoryState::default();
/// let hold: Option<raftpool_proto::ledger::Hold> = load(&state, &hold("address"))?;
/// # Ok::<_, raftpool_ledger::StateError>(())
/// ```
///
/// With the key of another record this does not compile:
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
    /// A key as a scan of records of this type has found it.
    pub(crate) fn of(bytes: Vec<u8>) -> Self {
        let record = PhantomData;
        Self { bytes, record }
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// The key right behind this one.
    pub(super) fn next(mut self) -> Self {
        self.bytes.push(0);
        self
    }
}

impl Key<Span> {
    /// The step and the number that the key ends with.
    pub(crate) fn place(&self) -> Option<(Step, u64)> {
        let (rest, number) = self.bytes.split_last_chunk()?;
        let step = Step::ALL.get(usize::from(*rest.last()?))?;
        Some((*step, u64::from_be_bytes(*number)))
    }

    /// The key of the same owner and step with another number.
    pub(crate) fn with_number(&self, number: u64) -> Self {
        let mut bytes = self.bytes.clone();
        bytes.truncate(bytes.len().saturating_sub(size_of::<u64>()));
        number.push(&mut bytes);
        Self::of(bytes)
    }
}

impl<R> PartialEq for Key<R> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

/// Keys of records of one type: from the first up to, but without, the second.
pub(crate) struct Range<R> {
    start: Key<R>,
    end: Key<R>,
}

impl<R> Range<R> {
    pub(super) fn between(start: Key<R>, end: Key<R>) -> Self {
        Self { start, end }
    }

    /// Every key that begins with this one.
    fn under(start: Key<R>) -> Self {
        let mut end = start.bytes.clone();
        // The first byte is the coin's and never 0xff, so that this always finds a byte to raise.
        while let Some(last) = end.pop() {
            if let Some(raised) = last.checked_add(1) {
                end.push(raised);
                break;
            }
        }
        Self::between(start, Key::of(end))
    }

    /// Without what comes before a key.
    pub(super) fn starting_at(self, start: Key<R>) -> Self {
        Self { start, ..self }
    }

    /// Without a key and what comes before it.
    pub(super) fn after(self, key: Option<Key<R>>) -> Self {
        match key {
            Some(key) => self.starting_at(key.next()),
            None => self,
        }
    }

    /// Without a key and what comes behind it.
    pub(super) fn below(self, key: Option<Key<R>>) -> Self {
        match key {
            Some(end) => Self { end, ..self },
            None => self,
        }
    }

    /// The first key, and the one behind the last.
    pub(crate) fn bounds(&self) -> (&[u8], &[u8]) {
        (&self.start.bytes, &self.end.bytes)
    }
}
