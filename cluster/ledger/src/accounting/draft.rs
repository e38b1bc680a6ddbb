//! Typed record access for one command, on an overlay that is discarded if the command is rejected.

use raftpool_proto::ledger::{Reference, Undone};

use crate::accounting::invariant;
use crate::accounting::journal::pending::Journal;
use crate::accounting::payout_order::PayoutOrder;
use crate::storage::coin::{CoinId, CoinParams};
use crate::storage::error::{CommandError, EntryContext};
use crate::storage::key::{Key, Mark, Range};
use crate::storage::outcome::Rejection;
use crate::storage::reader::LedgerView;
use crate::storage::record::{self, Record};
use crate::storage::state::coin::CoinState;
use crate::storage::state::{Changes, Overlay, StateError, StateRead};
use crate::storage::version::Rule;

/// The ledger with the uncommitted changes of one command.
pub(crate) struct Draft<'a> {
    state: Overlay<'a>,
    /// The coin whose records are being changed.
    pub(crate) coin: CoinParams,
    /// The command's position in the log.
    pub(crate) entry: EntryContext,
    /// Ledger time of the command.
    pub(crate) time_ms: u64,
    pub(crate) author: &'a str,
    /// ID of the author's account; 0 if there is none.
    pub(crate) author_id: u64,
    /// The command's transfers.
    pub(crate) journal: Journal,
    /// What the command's debits and holds have meant for payments so far.
    pub(crate) undone: Option<Undone>,
    /// Loaded on first use, because one command may change thousands of miners.
    pub(crate) payout_order: Option<PayoutOrder>,
}

impl<'a> Draft<'a> {
    /// Creates a draft for the coin of `base`. Rejects the command if the pool does not have that
    /// coin.
    pub(crate) fn new(
        base: &'a dyn StateRead,
        entry: EntryContext,
        time_ms: u64,
        author: &'a str,
    ) -> Result<Self, CommandError> {
        let coin = LedgerView::new(base).coin_params()?;
        Ok(Self {
            state: Overlay::new(base),
            coin: coin.ok_or(Rejection::UnknownCoin(base.coin()))?,
            entry,
            time_ms,
            author,
            author_id: 0,
            journal: Journal::default(),
            undone: None,
            payout_order: None,
        })
    }

    /// Writes the journal and checks the coin's totals.
    pub(crate) fn close(&mut self) -> Result<(), CommandError> {
        self.close_journal()?;
        Ok(invariant::check_totals(self.state(), &self.coin)?)
    }

    /// Runs `work` on another coin's records as part of the same command. `work` must not move
    /// funds of a coin whose journal is open in an enclosing draft, because that draft would
    /// overwrite the accounts.
    pub(crate) fn in_coin<T>(
        &mut self,
        coin: CoinId,
        work: impl FnOnce(&mut Draft<'_>) -> Result<T, CommandError>,
    ) -> Result<T, CommandError> {
        if coin == self.coin.id {
            return work(self);
        }
        let state = CoinState::new(&self.state, coin);
        let mut draft = Draft::new(&state, self.entry, self.time_ms, self.author)?;
        draft.author_id = self.author_id;
        let result = work(&mut draft)?;
        draft.close()?;
        let changes = state.to_base(draft.into_changes());
        self.state.extend(changes);
        Ok(result)
    }

    /// Runs `work` on the records of every coin.
    pub(crate) fn in_each_coin(
        &mut self,
        mut work: impl FnMut(&mut Draft<'_>) -> Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        let coins = self.view().coins()?;
        for coin in coins {
            self.in_coin(coin.params.id, &mut work)?;
        }
        Ok(())
    }

    /// Returns the state, including this command's changes so far.
    pub(crate) fn state(&self) -> &dyn StateRead {
        &self.state
    }

    /// Returns a view that includes this command's changes so far.
    pub(crate) fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }

    pub(crate) fn get<R: Record>(&self, key: &Key<R>) -> Result<Option<R>, StateError> {
        record::load(&self.state, key)
    }

    pub(crate) fn get_or_default<R: Record>(&self, key: &Key<R>) -> Result<R, StateError> {
        Ok(self.get(key)?.unwrap_or_default())
    }

    pub(crate) fn put<R: Record>(&mut self, key: Key<R>, record: &R) {
        self.state.put(key.into_bytes(), record.encode_to_vec());
    }

    /// Stores a key with an empty value.
    pub(crate) fn put_mark(&mut self, key: Key<Mark>) {
        self.state.put(key.into_bytes(), Vec::new());
    }

    pub(crate) fn delete<R>(&mut self, key: Key<R>) {
        self.state.delete(key.into_bytes());
    }

    /// Replaces the index keys `before` with `after` for the record `number`.
    pub(crate) fn reindex(
        &mut self,
        number: u64,
        mut before: Vec<Key<Reference>>,
        after: Vec<Key<Reference>>,
    ) {
        for key in after {
            match before.iter().position(|existing| *existing == key) {
                Some(position) => drop(before.swap_remove(position)),
                None => self.put(key, &Reference { number }),
            }
        }
        for key in before {
            self.delete(key);
        }
    }

    pub(crate) fn delete_all<R>(&mut self, range: Range<R>) -> Result<(), StateError> {
        for key in record::keys(&self.state, range, usize::MAX)? {
            self.delete(key);
        }
        Ok(())
    }

    pub(crate) fn into_changes(self) -> Changes {
        self.state.into_changes()
    }

    /// Updates a record, starting from the default if it is missing.
    pub(crate) fn change<R: Record, T>(
        &mut self,
        key: Key<R>,
        change: impl FnOnce(&mut R) -> Result<T, CommandError>,
    ) -> Result<T, CommandError> {
        let mut record = self.get_or_default(&key)?;
        let result = change(&mut record)?;
        self.put(key, &record);
        Ok(result)
    }

    /// See [`LedgerView::has_rule`].
    pub(crate) fn has_rule(&self, rule: Rule) -> Result<bool, StateError> {
        self.view().has_rule(rule)
    }
}
