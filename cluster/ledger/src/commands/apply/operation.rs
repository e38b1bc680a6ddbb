//! Operation IDs, with which an operator's retry never acts twice (guarantee P4).
//!
//! A record is kept permanently, like the audit entry of its command, because a retry may come at
//! any time. A rejected command leaves its ID unused.

use raftpool_proto::command::Operation;
use raftpool_proto::ledger::AppliedOperation;

use crate::accounting::check::{check_hash, invalid, require};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Maximum length of an operation ID.
pub const OPERATION_ID_BYTES_MAX: usize = 128;

/// Records a command's operation, and rejects the command if its ID is taken.
pub(super) fn claim(draft: &mut Draft<'_>, operation: &Operation) -> Result<(), CommandError> {
    // A member of an older release drops the field, and must reach the same state.
    if !draft.has_rule(Rule::OperationIds)? {
        return Ok(());
    }
    let Operation { id, request_digest } = operation;
    let is_valid = (1..=OPERATION_ID_BYTES_MAX).contains(&id.len());
    require(is_valid, "operation_id", "is empty or too long")?;
    check_hash("request_digest", request_digest)?;
    if let Some(AppliedOperation { index, .. }) = draft.view().operation(id)? {
        return Err(invalid("operation_id", format!("was used at log index {index}")).into());
    }
    let index = draft.entry.index;
    let applied = AppliedOperation { index, request_digest: request_digest.clone() };
    draft.put(key::operation(id), &applied);
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the command of any coin that was applied with an operation ID.
    pub fn operation(&self, id: &str) -> ViewResult<Option<AppliedOperation>> {
        self.load(key::operation(id))
    }
}
