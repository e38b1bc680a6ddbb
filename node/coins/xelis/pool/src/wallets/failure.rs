//! Encodes wallet errors for another node, preserving their kind.
//!
//! A transport failure is sent as a rejection with a kind that no wallet uses. Release 0.3.0
//! reports it like any other rejection.

use raftpool_proto::node::ChainRejection;
use raftpool_xelis_chain::ChainError;

/// The JSON-RPC code of the wallet's rejections.
const REJECTED: i64 = -32004;
const NO_RESPONSE: &str = "RAFTPOOL_NO_RESPONSE";
const UNREACHABLE: &str = "RAFTPOOL_UNREACHABLE";

/// Encodes an error as a rejection. Returns its text as `Err` if the kind is irrelevant to the
/// other node.
pub(super) fn encode(error: ChainError) -> Result<ChainRejection, String> {
    let text = error.with_causes();
    let (kind, message) = match error {
        ChainError::Rpc { kind, message, .. } => (kind, message),
        ChainError::TimedOut { .. } | ChainError::ConnectionLost { .. } => {
            (NO_RESPONSE.to_owned(), text)
        }
        ChainError::Unreachable { .. } => (UNREACHABLE.to_owned(), text),
        _ => return Err(text),
    };
    Ok(ChainRejection { kind, message })
}

pub(super) fn decode(
    endpoint: String,
    method: &'static str,
    rejection: ChainRejection,
) -> ChainError {
    let ChainRejection { kind, message } = rejection;
    match kind.as_str() {
        NO_RESPONSE => ChainError::ConnectionLost { endpoint, method, source: message.into() },
        UNREACHABLE => ChainError::Unreachable { endpoint, method, source: message.into() },
        _ => ChainError::Rpc { endpoint, method, code: REJECTED, kind, message },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const METHOD: &str = "build_transaction";

    fn relay(error: ChainError) -> ChainError {
        decode("node 2".into(), METHOD, encode(error).unwrap())
    }

    #[test]
    fn relayed_failure_keeps_kind_and_cause() {
        let timed_out = relay(ChainError::TimedOut {
            endpoint: "wallet".into(),
            method: METHOD,
            timeout_ms: 5,
        });
        assert!(matches!(timed_out, ChainError::ConnectionLost { .. }));
        assert!(timed_out.with_causes().contains("within 5 ms"));
        let unreachable = relay(ChainError::Unreachable {
            endpoint: "wallet".into(),
            method: METHOD,
            source: "stopped".into(),
        });
        assert!(matches!(unreachable, ChainError::Unreachable { .. }));
        let rejected = relay(ChainError::Rpc {
            endpoint: "wallet".into(),
            method: METHOD,
            code: REJECTED,
            kind: "PROOF".into(),
            message: "no".into(),
        });
        assert!(matches!(rejected, ChainError::Rpc { kind, .. } if kind == "PROOF"));
    }
}
