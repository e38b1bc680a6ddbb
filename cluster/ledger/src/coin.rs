//! Several coins in one state: each has the same books, under keys that begin with its number.
//!
//! The first coin's books are what everybody else in this crate reads and writes, without a detour.

use std::borrow::Cow;

use crate::apply::advance;
use crate::command::Command;
use crate::key::{COIN_XELIS, set_coin};
use crate::state::{Direction, Overlay, Visit};
use crate::stop::{ApplyError, EntryContext};
use crate::{Outcome, StateError, StateRead};

/// The books of one coin, as if it were the only one.
pub struct CoinState<'a> {
    state: &'a dyn StateRead,
    coin: u32,
}

impl<'a> CoinState<'a> {
    /// The books of the coin of this number.
    pub fn new(state: &'a dyn StateRead, coin: u32) -> Self {
        Self { state, coin }
    }
}

impl StateRead for CoinState<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        self.state.get(&of_coin(key, self.coin))
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), StateError> {
        let (start, end) = (of_coin(start, self.coin), of_coin(end, self.coin));
        self.state.scan(&start, &end, direction, &mut |key, value| {
            visit(&of_coin(key, COIN_XELIS), value)
        })
    }
}

fn of_coin(key: &[u8], coin: u32) -> Vec<u8> {
    let mut key = key.to_vec();
    set_coin(&mut key, coin);
    key
}

/// Applies a command to the books of one coin, and touches no others.
///
/// # Errors
/// As [`crate::apply()`].
pub fn apply_to_coin(
    coin: u32,
    state: &mut Overlay<'_>,
    entry: EntryContext,
    command: &Command,
) -> Result<Outcome, ApplyError> {
    let (outcome, changes) = advance(&CoinState::new(&*state, coin), entry, command)?;
    state.extend(changes.map(|(mut key, change)| {
        set_coin(&mut key, coin);
        (key, change)
    }));
    Ok(outcome)
}
