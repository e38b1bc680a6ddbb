//! Restarts a ledger as that of a new cluster, from a backup or from the state that survived the
//! loss of a majority.
//!
//! The restored ledger lacks later history, so anything closed or revoked since then is valid
//! again. All owner sessions are ended: they last only half an hour, and an owner just signs again.
//! Tokens are kept, because revoking them would stop every legitimate miner. Instead the time of
//! the restored state is recorded, so that owners and operators can find the tokens to review.
//!
//! Users lose their sessions, API tokens and links. Pending notifications are dropped, because they
//! may have been sent already.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::check::check_reason;
use crate::command::{BeginAnew, PausePayouts};
use crate::draft::Draft;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::{each, text};
use crate::state::Direction;
use crate::stop::{ApplyError, Stop};
use crate::version::known::COMMAND_VERSION;
use crate::version::raise;
use crate::{Outcome, key, notices, owners, payouts, sales, users};

/// Details of a restore of the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beginning {
    /// Ledger time of the restore.
    pub time_ms: u64,
    /// Ledger time up to which history is complete. Anything revoked later is valid again.
    pub kept_until_ms: u64,
    pub reason: String,
}

impl Beginning {
    /// Returns whether an item created at this time predates the restored state, so that its
    /// revocation may have been lost.
    pub fn is_after(&self, made_at_ms: u64) -> bool {
        made_at_ms <= self.kept_until_ms
    }
}

pub(crate) fn begin(books: &mut Draft<'_>, command: &BeginAnew) -> Result<Outcome, Stop> {
    let version = command.version;
    if version > COMMAND_VERSION {
        return Err(Stop::Fatal(ApplyError::UnknownVersion { version }));
    }
    check_reason(&command.reason)?;
    users::begin_anew(books)?;
    notices::outbox::begin_anew(books)?;
    raise(books, version, &command.reason)?;
    books.in_each_coin(|draft| begin_coin(draft, &command.reason))?;
    Ok(Outcome::Done)
}

fn begin_coin(books: &mut Draft<'_>, reason: &str) -> Result<(), Stop> {
    let before = books.get_or_default(&key::head())?;
    end_sessions(books)?;
    // Guarantee P3. A restore pauses the default coin with a separate command, but cannot know
    // which other coins the log will add before it.
    if !books.coin.id.is_default() {
        let pause = PausePayouts {
            paused: true,
            reason: format!("{reason}; the ledger must be reconciled with the chain"),
            until_reconciled: true,
            ..PausePayouts::default()
        };
        payouts::pause(books, &pause)?;
    }
    sales::restore::begin(books, before.time_ms, reason)?;
    let beginning = row::Beginning {
        index: books.entry.index,
        time_ms: books.time_ms,
        kept_until_ms: before.time_ms,
        author: books.author.to_owned(),
        reason: reason.to_owned(),
    };
    books.put(key::beginning(), &beginning);
    Ok(())
}

/// Only sessions from the last hour can be open, so few records change regardless of the number of
/// owners.
fn end_sessions(books: &mut Draft<'_>) -> Result<(), Stop> {
    let now_ms = books.time_ms;
    let mut changed = Vec::new();
    each(books.state(), key::owners(), Direction::Ascending, |key, mut owner| {
        if owners::close_all(&mut owner, now_ms) {
            changed.push((text(key::text_after_kind(key))?, owner));
        }
        Ok(ControlFlow::Continue(()))
    })?;
    for (address, owner) in changed {
        books.put(key::owner(&address), &owner);
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the latest restore from a backup or after the loss of a majority, if any.
    pub fn beginning(&self) -> ViewResult<Option<Beginning>> {
        let beginning = self.load(key::beginning())?;
        Ok(beginning.map(|beginning| Beginning {
            time_ms: beginning.time_ms,
            kept_until_ms: beginning.kept_until_ms,
            reason: beginning.reason,
        }))
    }
}
