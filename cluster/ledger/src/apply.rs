//! Folding one command into the state.
//!
//! A command either changes everything it means to change or nothing: it works on a layer of its
//! own, which is thrown away when the command is refused. What always changes is the head: the
//! log index, the ledger's time and the running digest.

use prost::Message;
use raftpool_proto::ledger as row;

use crate::coin::{CoinId, CoinState};
use crate::command::Command;
use crate::command::command::Body;
use crate::commands::{coin_for, reason, reason_mut, run};
use crate::draft::Draft;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::load;
use crate::state::{Changes, Overlay};
use crate::stop::{ApplyError, EntryContext, Stop};
use crate::text::{RULE_VERSION, is_plain, shown};
use crate::version::FinalizedVersion;
use crate::version::known::COMMAND_FORMAT;
use crate::{Outcome, Rejection, StateError, StateRead, invariant, key};

/// Room for a key and its record in what is digested.
const CHANGE_BYTES_USUAL: usize = 256;

/// A key with its new record; none deletes it.
type Change = (Vec<u8>, Option<Vec<u8>>);

/// A command in the format of this program.
pub fn compose(author: impl Into<String>, proposed_at_ms: u64, body: Body) -> Command {
    Command {
        format: COMMAND_FORMAT,
        proposed_at_ms,
        author: author.into(),
        coin: 0,
        body: Some(body),
    }
}

/// Applies one command: the whole meaning of the replicated log.
///
/// Pure and deterministic: the same commands over the same state give the same state, outcomes
/// and digest on every node. On an error `state` is left as it was.
///
/// # Errors
/// When the state cannot be read, the command comes from a newer program, or an invariant is
/// broken. All of them are fatal; a refusal is an [`Outcome::Rejected`].
pub fn apply(
    state: &mut Overlay<'_>,
    entry: EntryContext,
    command: &Command,
) -> Result<Outcome, ApplyError> {
    let (outcome, changes) = advance(&*state, entry, command)?;
    state.extend(changes);
    Ok(outcome)
}

/// What came of a command, and what it changes.
fn advance(
    state: &dyn StateRead,
    entry: EntryContext,
    command: &Command,
) -> Result<(Outcome, impl Iterator<Item = Change> + use<>), ApplyError> {
    if command.format != COMMAND_FORMAT {
        let format = command.format;
        return Err(ApplyError::UnknownFormat { format });
    }
    let tidy = tidied(state, command)?;
    let command = tidy.as_ref().unwrap_or(command);
    let body = command.body.as_ref().ok_or(ApplyError::UnknownBody)?;
    let mut head = load(state, &key::head())?.unwrap_or_default();
    invariant::check_order(&head, entry)?;
    head.index = entry.index;
    head.time_ms = head.time_ms.max(command.proposed_at_ms);

    // A preview through the view of a coin means that coin, as a proposal through its handle does.
    let named = match command.coin {
        0 => state.coin(),
        number => CoinId::new(number),
    };
    let coin = coin_for(body, named);
    let scoped = (coin != state.coin()).then(|| CoinState::new(state, coin));
    let base = scoped.as_ref().map_or(state, |scoped| scoped);
    let done = Draft::new(base, entry, head.time_ms, &command.author).and_then(|mut draft| {
        let outcome = run(&mut draft, body)?;
        draft.close()?;
        Ok((outcome, draft))
    });
    let (outcome, changes) = match done {
        Ok((outcome, draft)) => {
            // Only `RewindTime` changes it.
            head.time_ms = draft.time_ms;
            match &scoped {
                Some(scoped) => (outcome, scoped.to_base(draft.into_changes())),
                None => (outcome, draft.into_changes()),
            }
        }
        Err(Stop::Refused(rejection)) => (Outcome::Rejected(rejection), Changes::new()),
        Err(Stop::Fatal(error)) => return Err(error),
    };
    head.digest = digest(&head, &changes);
    let head = (key::head().into_bytes(), Some(head.encode_to_vec()));
    Ok((outcome, changes.into_iter().chain([head])))
}

/// The command with a plain author and a plain reason, when they were not and the rule holds; a
/// reason may quote a wallet or a daemon, and no command must fail for what they say.
fn tidied(state: &dyn StateRead, command: &Command) -> Result<Option<Command>, StateError> {
    let reason = command.body.as_ref().and_then(reason);
    if is_plain(&command.author) && reason.is_none_or(|reason| is_plain(reason)) {
        return Ok(None);
    }
    let finalized = FinalizedVersion::of(load(state, &key::finalized_version())?);
    if finalized.version < RULE_VERSION {
        return Ok(None);
    }
    let mut tidy = command.clone();
    tidy.author = shown(&tidy.author).into_owned();
    if let Some(reason) = tidy.body.as_mut().and_then(reason_mut) {
        *reason = shown(reason).into_owned();
    }
    Ok(Some(tidy))
}

/// The next running digest: over the previous one, the head and the changes in key order.
fn digest(head: &row::Head, changes: &Changes) -> Vec<u8> {
    // In one piece, because only then does BLAKE3 work on several chunks at once.
    let mut input = Vec::with_capacity((1 + changes.len()) * CHANGE_BYTES_USUAL);
    input.extend_from_slice(&head.digest);
    input.extend_from_slice(&head.index.to_be_bytes());
    input.extend_from_slice(&head.time_ms.to_be_bytes());
    let mut part = |bytes: &[u8]| {
        input.extend_from_slice(&(bytes.len() as u64).to_be_bytes());
        input.extend_from_slice(bytes);
    };
    for (key, change) in changes {
        part(key);
        // The leading byte keeps a deletion apart from every value.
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

/// Trying commands out. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Why a command would be refused if it was the next one; none when it would not, as far as this
    /// state tells. Nothing changes.
    pub fn refusal_of(&self, command: &Command) -> ViewResult<Option<Rejection>> {
        Ok(self.preview(command, |_| Ok(()))?.err())
    }

    /// Why a command would stop every node if it was the next one of this term.
    ///
    /// # Errors
    /// With what `apply` would fail.
    pub fn dry_run(&self, command: &Command, term: u64) -> Result<(), ApplyError> {
        let index = self.index()?.saturating_add(1);
        advance(self.state, EntryContext { index, term }, command).map(drop)
    }

    /// Reads the state as it would be if a command was the next one, or says why that command would be
    /// rejected. Nothing changes.
    pub fn preview<T>(
        &self,
        command: &Command,
        read: impl FnOnce(&LedgerView<'_>) -> ViewResult<T>,
    ) -> ViewResult<Result<T, Rejection>> {
        let entry = EntryContext { index: self.index()?.saturating_add(1), term: 0 };
        let mut state = Overlay::new(self.state);
        match apply(&mut state, entry, command) {
            Ok(Outcome::Rejected(rejection)) => Ok(Err(rejection)),
            Ok(_) => read(&LedgerView::new(&state)).map(Ok),
            Err(ApplyError::State(error)) => Err(error),
            Err(error) => Err(StateError::Read(error.into())),
        }
    }
}
