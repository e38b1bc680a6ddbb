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

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{PausePayouts, RecordRestore};
use raftpool_proto::ledger as row;

use crate::accounting::check::check_reason;
use crate::accounting::draft::Draft;
use crate::commands::finalize::raise;
use crate::mining::strays;
use crate::payments::funds::waits;
use crate::payments::{payouts, sales};
use crate::recipients::user_records::store;
use crate::recipients::{outbox, wallet_sessions};
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::record::{each, text};
use crate::storage::state::Direction;
use crate::storage::version::Rule;
use crate::storage::version::supported::COMMAND_VERSION;

/// How long an operator is assumed to take for the steps after a restore.
const RECOVERY_MS_MAX: u64 = 7 * DAY_MS;

pub(crate) fn begin(
    draft: &mut Draft<'_>,
    command: &RecordRestore,
) -> Result<Outcome, CommandError> {
    let version = command.version;
    if version > COMMAND_VERSION {
        return Err(CommandError::Fatal(ApplyError::UnknownVersion { version }));
    }
    check_reason(&command.reason)?;
    store::invalidate_all_credentials(draft)?;
    crate::people::node_invitations::drop_all(draft)?;
    outbox::reset_after_restore(draft)?;
    raise(draft, version, &command.reason)?;
    draft.in_each_coin(|draft| restore_coin(draft, command))?;
    Ok(Outcome::Done)
}

fn restore_coin(draft: &mut Draft<'_>, command: &RecordRestore) -> Result<(), CommandError> {
    let reason = &command.reason;
    let before = draft.get_or_default(&key::head())?;
    end_sessions(draft)?;
    // Guarantee P3. A restore pauses the default coin with a separate command, but cannot know
    // which other coins the log will add before it.
    if !draft.coin.id.is_default() {
        let pause = PausePayouts {
            paused: true,
            reason: format!("{reason}; the ledger must be reconciled with the chain"),
            until_reconciled: true,
            ..PausePayouts::default()
        };
        payouts::pause(draft, &pause)?;
    }
    sales::restore::begin(draft, before.time_ms, reason)?;
    waits::restart(draft)?;
    let last_restore = row::LastRestore {
        index: draft.entry.index,
        time_ms: draft.time_ms,
        kept_until_ms: before.time_ms,
        author: draft.author.to_owned(),
        reason: reason.clone(),
        predecessor: command.predecessor.clone(),
        unscanned_topoheight: unscanned_topoheight(draft)?,
        work: strays::ownership::record_restore(draft)?,
        awaits_recovery: draft.has_rule(Rule::RecoveryStatus)?,
    };
    draft.put(key::beginning(), &last_restore);
    Ok(())
}

/// Returns where the scanner resumes. A backup from the middle of a recovery keeps that recovery's
/// position, because the operator may not have repeated a lost move yet.
fn unscanned_topoheight(draft: &Draft<'_>) -> Result<u64, CommandError> {
    if !draft.has_rule(Rule::WalletRescan)? {
        return Ok(0);
    }
    let kept_until_ms = draft.get_or_default(&key::head())?.time_ms;
    if let Some(earlier) = draft.get(&key::beginning())?
        && kept_until_ms.saturating_sub(earlier.time_ms) < RECOVERY_MS_MAX
    {
        return Ok(earlier.unscanned_topoheight);
    }
    let fees = draft.view().network_fees()?;
    Ok(fees.map_or(0, |fees| fees.last_topoheight.saturating_add(1)))
}

/// Only sessions from the last hour can be open, so few records change regardless of the number of
/// owners.
fn end_sessions(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    let mut changed = Vec::new();
    each(draft.state(), key::owners(), Direction::Ascending, |key, mut owner| {
        if wallet_sessions::close_all(&mut owner, now_ms) {
            changed.push((text(key::text_after_kind(key))?, owner));
        }
        Ok(ControlFlow::Continue(()))
    })?;
    for (address, owner) in changed {
        draft.put(key::owner(&address), &owner);
    }
    Ok(())
}
