//! Applies one command to the state.
//!
//! Commands are atomic: each runs on its own overlay, which is discarded if the command is
//! rejected. The head (log index, ledger time and running digest) is updated in either case.

pub(crate) mod operation;
mod preview;
mod trial;

use prost::Message;
use raftpool_proto::command::Command;
use raftpool_proto::command::command::Body;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::invariant;
use crate::commands::dispatch::{coin_for, reason, reason_mut, run};
use crate::payments::price::DOWNTIME_MS_MIN;
use crate::storage::coin::CoinId;
use crate::storage::error::{ApplyError, CommandError, EntryContext};
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::load;
use crate::storage::state::coin::CoinState;
use crate::storage::state::{Changes, Overlay, StateError, StateRead};
use crate::storage::text::{is_plain, sanitize};
use crate::storage::version::Rule;
use crate::storage::version::supported::COMMAND_FORMAT;

/// Typical size of a key and its record in the digest input.
const TYPICAL_CHANGE_BYTES: usize = 256;

/// Creates a command in the current format.
pub fn compose(author: impl Into<String>, proposed_at_ms: u64, body: Body) -> Command {
    Command {
        format: COMMAND_FORMAT,
        proposed_at_ms,
        author: author.into(),
        coin: 0,
        operation: None,
        body: Some(body),
    }
}

/// Applies one command. This function defines the semantics of the replicated log.
///
/// It is pure and deterministic: the same commands on the same state produce the same state,
/// outcomes and digest on every node. On error, `state` is unchanged.
///
/// # Errors
///
/// Fails if the state cannot be read, the command comes from a newer release, or an invariant is
/// violated. All errors are fatal; a rejected command returns [`Outcome::Rejected`] instead.
pub fn apply(
    state: &mut Overlay<'_>,
    entry: EntryContext,
    command: &Command,
) -> Result<Outcome, ApplyError> {
    let (outcome, changes) = advance(&*state, entry, command)?;
    state.extend(changes);
    Ok(outcome)
}

/// Returns the outcome of a command and the changes to apply.
fn advance(
    state: &dyn StateRead,
    entry: EntryContext,
    command: &Command,
) -> Result<(Outcome, Changes), ApplyError> {
    if command.format != COMMAND_FORMAT {
        let format = command.format;
        return Err(ApplyError::UnknownFormat { format });
    }
    let tidy = sanitized(state, command)?;
    let command = tidy.as_ref().unwrap_or(command);
    let body = command.body.as_ref().ok_or(ApplyError::UnknownBody)?;
    let mut head = load(state, &key::head())?.unwrap_or_default();
    invariant::check_order(&head, entry)?;
    head.index = entry.index;
    if command.proposed_at_ms.saturating_sub(head.time_ms) >= DOWNTIME_MS_MIN
        && LedgerView::new(state).has_rule(Rule::SellersAwaitPool)?
    {
        head.resumed_at_ms = command.proposed_at_ms;
    }
    head.time_ms = head.time_ms.max(command.proposed_at_ms);

    // A preview through a coin's view targets that coin, like a proposal through the coin's handle.
    let requested = match command.coin {
        0 => state.coin(),
        number => CoinId::new(number),
    };
    let coin = coin_for(body, requested);
    let scoped = (coin != state.coin()).then(|| CoinState::new(state, coin));
    let base = scoped.as_ref().map_or(state, |scoped| scoped);
    let done = Draft::new(base, entry, head.time_ms, &command.author).and_then(|mut draft| {
        if let Some(named) = &command.operation {
            operation::claim(&mut draft, named)?;
        }
        let outcome = run(&mut draft, body)?;
        draft.close()?;
        Ok((outcome, draft))
    });
    let (outcome, mut changes) = match done {
        Ok((outcome, draft)) => {
            // Only `RewindTime` changes the draft's time.
            head.time_ms = draft.time_ms;
            head.resumed_at_ms = head.resumed_at_ms.min(head.time_ms);
            match &scoped {
                Some(scoped) => (outcome, scoped.to_base(draft.into_changes())),
                None => (outcome, draft.into_changes()),
            }
        }
        Err(CommandError::Rejected(rejection)) => (Outcome::Rejected(rejection), Changes::new()),
        Err(CommandError::Fatal(error)) => return Err(error),
    };
    head.digest = digest(&head, &changes);
    changes.insert(key::head().into_bytes(), Some(head.encode_to_vec()));
    Ok((outcome, changes))
}

/// Returns a copy of the command with a sanitized author and reason, or `None` if both are plain or
/// the rule is not finalized yet. A reason may quote a wallet or a daemon, whose output must never
/// make a command fail.
fn sanitized(state: &dyn StateRead, command: &Command) -> Result<Option<Command>, StateError> {
    let reason = command.body.as_ref().and_then(reason);
    if is_plain(&command.author) && reason.is_none_or(|reason| is_plain(reason)) {
        return Ok(None);
    }
    if !LedgerView::new(state).has_rule(Rule::PlainText)? {
        return Ok(None);
    }
    let mut sanitized = command.clone();
    sanitized.author = sanitize(&sanitized.author).into_owned();
    if let Some(reason) = sanitized.body.as_mut().and_then(reason_mut) {
        *reason = sanitize(reason).into_owned();
    }
    Ok(Some(sanitized))
}

/// Computes the next running digest from the previous one, the head and the changes in key order.
fn digest(head: &row::Head, changes: &Changes) -> Vec<u8> {
    // Hash one contiguous buffer, because only then does BLAKE3 process several chunks at once.
    let mut input = Vec::with_capacity((1 + changes.len()) * TYPICAL_CHANGE_BYTES);
    input.extend_from_slice(&head.digest);
    input.extend_from_slice(&head.index.to_be_bytes());
    input.extend_from_slice(&head.time_ms.to_be_bytes());
    let mut part = |bytes: &[u8]| {
        input.extend_from_slice(&(bytes.len() as u64).to_be_bytes());
        input.extend_from_slice(bytes);
    };
    for (key, change) in changes {
        part(key);
        // The leading byte distinguishes a deletion from any value.
        match change {
            Some(value) => {
                part(&[1]);
                part(value);
            }
            None => part(&[0]),
        }
    }
    blake3::hash(&input).as_bytes().to_vec()
}

impl LedgerView<'_> {
    /// Returns the rejection that `command` would get if it were applied next to this state.
    pub fn preview_rejection(&self, command: &Command) -> ViewResult<Option<Rejection>> {
        Ok(self.preview(command, |_| Ok(()))?.err())
    }

    /// Checks that `command` would not stop every node if it were applied next in `term`. Fails
    /// exactly when `apply` would.
    pub fn dry_run(&self, command: &Command, term: u64) -> Result<(), ApplyError> {
        let index = self.index()?.saturating_add(1);
        advance(self.state, EntryContext { index, term }, command).map(drop)
    }

    /// Runs `read` on the state that would result from applying `command` next, or returns the
    /// command's rejection. The actual state is unchanged.
    pub fn preview<T>(
        &self,
        command: &Command,
        read: impl FnOnce(&LedgerView<'_>) -> ViewResult<T>,
    ) -> ViewResult<Result<T, Rejection>> {
        self.preview_all(std::slice::from_ref(command), read)
    }

    /// Like [`Self::preview`], for consecutive commands. Returns the first rejection.
    pub fn preview_all<T>(
        &self,
        commands: &[Command],
        read: impl FnOnce(&LedgerView<'_>) -> ViewResult<T>,
    ) -> ViewResult<Result<T, Rejection>> {
        let mut entry = EntryContext { index: self.index()?, term: 0 };
        let mut state = Overlay::new(self.state);
        for command in commands {
            entry.index = entry.index.saturating_add(1);
            match apply(&mut state, entry, command) {
                Ok(Outcome::Rejected(rejection)) => return Ok(Err(rejection)),
                Ok(_) => {}
                Err(ApplyError::State(error)) => return Err(error),
                Err(error) => return Err(StateError::Read(error.into())),
            }
        }
        read(&LedgerView::new(&state)).map(Ok)
    }
}
