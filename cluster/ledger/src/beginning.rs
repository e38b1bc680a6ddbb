//! Books that begin anew as those of another cluster: made of a backup, or of what a lost majority
//! left.
//!
//! They do not know what happened since, and what was closed or revoked in the meantime is open in
//! them. Sessions last half an hour and are ended, all of them: an owner signs once more. Tokens are
//! left as they are, because taking them away would stop every miner that has done nothing wrong; it
//! is noted from when they are, so that owners and operators find those they have to look at.
//! Users lose their sessions, API tokens and links, and notices that wait are dropped: they may have
//! been sent since.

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

/// When the books began anew as those of another cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beginning {
    /// When that was, by the ledger's time.
    pub time_ms: u64,
    /// Up to when they had everything: what was revoked after it is good in them.
    pub kept_until_ms: u64,
    /// Why.
    pub reason: String,
}

impl Beginning {
    /// Whether something was made before, so that it may have been taken back since.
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
    // Promise P3. A restore pauses the default coin with a command of its own, but cannot know which
    // other coins the log will add before it.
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

/// Only those of the last hour can be open, so that few records change, however many owners there are.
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

/// Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// When these books began anew, made of a backup or of what a lost majority left; none when they
    /// never have.
    pub fn beginning(&self) -> ViewResult<Option<Beginning>> {
        let beginning = self.load(key::beginning())?;
        Ok(beginning.map(|beginning| Beginning {
            time_ms: beginning.time_ms,
            kept_until_ms: beginning.kept_until_ms,
            reason: beginning.reason,
        }))
    }
}
