//! Field validation shared by all commands.

use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::record::hash;
use crate::storage::version::Rule;

/// Maximum length of a miner's address.
pub const ADDRESS_BYTES_MAX: usize = 512;
/// Maximum length of an address in the settings, and of any address before command version 4.
const SHORT_ADDRESS_BYTES_MAX: usize = 128;
/// Maximum length of a worker name.
pub const WORKER_BYTES_MAX: usize = 128;
/// Maximum length of the reason for a change.
pub const REASON_BYTES_MAX: usize = 500;

pub(crate) fn check_address(
    draft: &Draft<'_>,
    field: &'static str,
    address: &str,
) -> Result<(), CommandError> {
    if address.len() <= SHORT_ADDRESS_BYTES_MAX || !draft.has_rule(Rule::IntegratedAddresses)? {
        return Ok(check_short_address(field, address)?);
    }
    match address.len() {
        0..=ADDRESS_BYTES_MAX => Ok(()),
        _ => Err(invalid(field, "must be at most 512 bytes long").into()),
    }
}

pub(crate) fn check_short_address(field: &'static str, address: &str) -> Result<(), Rejection> {
    match address.len() {
        0 => Err(invalid(field, "must not be empty")),
        1..=SHORT_ADDRESS_BYTES_MAX => Ok(()),
        _ => Err(invalid(field, "must be at most 128 bytes long")),
    }
}

/// Rejects a reason that is blank or too long.
pub(crate) fn check_reason(reason: &str) -> Result<(), Rejection> {
    if reason.trim().is_empty() {
        return Err(invalid("reason", "must not be empty"));
    }
    match reason.len() {
        0..=REASON_BYTES_MAX => Ok(()),
        _ => Err(invalid("reason", "must be at most 500 bytes long")),
    }
}

pub(crate) fn check_names(
    draft: &Draft<'_>,
    miner: &str,
    worker: &str,
) -> Result<(), CommandError> {
    check_address(draft, "miner", miner)?;
    if worker.len() > WORKER_BYTES_MAX {
        return Err(invalid("worker", "must be at most 128 bytes long").into());
    }
    Ok(())
}

pub(crate) fn check_hash(field: &'static str, bytes: &[u8]) -> Result<(), Rejection> {
    hash(bytes).map(drop).map_err(|_| invalid(field, "must be 32 bytes long"))
}

pub(crate) fn invalid(field: &'static str, problem: impl Into<String>) -> Rejection {
    Rejection::Invalid { field, problem: problem.into() }
}

pub(crate) fn require(is_valid: bool, field: &'static str, problem: &str) -> Result<(), Rejection> {
    is_valid.then_some(()).ok_or_else(|| invalid(field, problem))
}

/// Requires a miner with accepted work, so that a mistyped address is rejected instead of stored.
pub(crate) fn check_known(draft: &Draft<'_>, miner: &str) -> Result<(), CommandError> {
    check_address(draft, "miner", miner)?;
    match draft.get(&key::miner(miner))? {
        Some(_) => Ok(()),
        None => Err(Rejection::UnknownMiner(miner.to_owned()).into()),
    }
}
