//! What the daemon's error objects mean.
//!
//! Their text differs between releases and decides nothing. A kind is believed where the daemon
//! gives one; it gets lost (`UNSPECIFIED`) whenever the daemon wrapped the error with context, and
//! then the state of the chain has to tell (`look.rs`).

use crate::{daemon::SubmitTransactionAnswer, error::ChainError, rpc::UNSPECIFIED};

/// The daemon could not use the parameters, or does not know what they name.
const INVALID_PARAMS: i64 = -32602;
/// The rules of the chain or the state of the daemon forbid it. Most failures inside the daemon
/// come with this code as well.
const DOMAIN: i64 = -32004;
/// The daemon is not in a state to answer anything: internal error, no context, no client.
const FAILURES: [i64; 3] = [-32603, -32001, -32002];

/// Kinds of failures inside the daemon that come as if it had judged something.
const FAILURE_KINDS: [&str; 7] = [
    "CORRUPTED_DATA",
    "DATABASE_ERROR",
    "JOIN_ERROR",
    "POISON_ERROR",
    "SEMAPHORE_ERROR",
    "STD_ERROR",
    "UNKNOWN",
];

/// Whether the daemon refused a question that it could have answered, for whatever reason.
pub(super) fn is_refusal(error: &ChainError) -> bool {
    matches!(error, ChainError::Rpc { code, kind, .. }
        if !FAILURES.contains(code) && !FAILURE_KINDS.contains(&kind.as_str()))
}

/// Whether it is a judgement about what was sent or asked for, as opposed to a method that the
/// daemon does not offer.
pub(super) fn is_judgement(error: &ChainError) -> bool {
    is_refusal(error)
        && matches!(error, ChainError::Rpc { code, .. } if [INVALID_PARAMS, DOMAIN].contains(code))
}

/// Whether the parameters name something that the daemon does not know, or are of another form than
/// it wants.
pub(super) fn is_about_parameters(error: &ChainError) -> bool {
    matches!(error, ChainError::Rpc { code, .. } if *code == INVALID_PARAMS)
}

/// The daemon's name of the error and its text.
pub(super) fn words(error: &ChainError) -> (String, String) {
    match error {
        ChainError::Rpc { kind, message, .. } => (kind.clone(), message.clone()),
        other => (UNSPECIFIED.to_owned(), other.to_string()),
    }
}

/// What a refused transaction's kind says; None when the kind got lost.
pub(super) fn of_transaction(kind: String, message: String) -> Option<SubmitTransactionAnswer> {
    Some(match kind.as_str() {
        UNSPECIFIED => return None,
        "TX_ALREADY_IN_MEMPOOL" => SubmitTransactionAnswer::AlreadyPending,
        "TX_ALREADY_IN_BLOCKCHAIN" => SubmitTransactionAnswer::AlreadyExecuted,
        "TX_NONCE_ALREADY_USED" | "INVALID_NONCE" | "INVALID_TX_NONCE_MEMPOOL_CACHE" => {
            SubmitTransactionAnswer::NonceConflict { kind, message }
        }
        // The daemon is behind the chain state that the transaction refers to, or its mempool is
        // full, or changed while it was looking.
        "INVALID_REFERENCE_BLOCK_HEIGHT"
        | "INVALID_REFERENCE_TOPOHEIGHT"
        | "MEMPOOL_MEMORY_LIMIT"
        | "MEMPOOL_CACHE_CHANGED" => SubmitTransactionAnswer::TryLater { kind, message },
        _ => SubmitTransactionAnswer::Refused { kind, message },
    })
}
