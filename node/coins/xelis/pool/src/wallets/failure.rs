//! Encodes wallet errors for another node, preserving their kind.
//!
//! A transport failure is sent as a rejection with a kind that no wallet uses.

use raftpool_proto::node::ChainRejection;
use raftpool_xelis_chain::{Allowance, ChainError};

/// The JSON-RPC code of the wallet's rejections.
const REJECTED: i64 = -32004;
const NO_RESPONSE: &str = "RAFTPOOL_NO_RESPONSE";
const UNREACHABLE: &str = "RAFTPOOL_UNREACHABLE";
/// Its message is `LEFT/LIMIT`, in atomic units.
const DAILY_LIMIT: &str = "RAFTPOOL_DAILY_LIMIT";

/// Encodes an error as a rejection. Returns its text as `Err` if the kind is irrelevant to the
/// other node.
pub(super) fn encode(error: ChainError) -> Result<ChainRejection, String> {
    let text = error.with_causes();
    let (kind, message) = match error {
        ChainError::Rpc { kind, message, .. } => (kind, message),
        ChainError::TimedOut { .. } | ChainError::ConnectionLost { .. } => {
            (NO_RESPONSE.to_owned(), text)
        }
        ChainError::Unreachable { .. } | ChainError::UnknownHistory { .. } => {
            (UNREACHABLE.to_owned(), text)
        }
        ChainError::DailyLimit { allowance, .. } => return Ok(encode_allowance(allowance)),
        _ => return Err(text),
    };
    Ok(ChainRejection { kind, message })
}

pub(super) fn encode_allowance(allowance: Allowance) -> ChainRejection {
    let message = format!("{}/{}", allowance.left_atomic, allowance.limit_atomic);
    ChainRejection { kind: DAILY_LIMIT.to_owned(), message }
}

pub(super) fn decode(
    endpoint: String,
    method: &'static str,
    rejection: ChainRejection,
) -> ChainError {
    let ChainRejection { kind, message } = rejection;
    match kind.as_str() {
        DAILY_LIMIT if let Some(allowance) = decode_allowance(&message) => {
            ChainError::DailyLimit { endpoint, allowance }
        }
        NO_RESPONSE => ChainError::ConnectionLost { endpoint, method, source: message.into() },
        UNREACHABLE => ChainError::Unreachable { endpoint, method, source: message.into() },
        _ => ChainError::Rpc { endpoint, method, code: REJECTED, kind, message },
    }
}

fn decode_allowance(message: &str) -> Option<Allowance> {
    let (left, limit) = message.split_once('/')?;
    Some(Allowance { limit_atomic: limit.parse().ok()?, left_atomic: left.parse().ok()? })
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
        let sent = Allowance { limit_atomic: 9, left_atomic: 4 };
        let limited = relay(ChainError::DailyLimit { endpoint: "wallet".into(), allowance: sent });
        assert!(matches!(limited, ChainError::DailyLimit { allowance, .. } if allowance == sent));
        let unknown = relay(ChainError::UnknownHistory {
            endpoint: "wallet".into(),
            problem: "gap".into(),
            rescan_from: Some(0),
        });
        assert!(matches!(unknown, ChainError::Unreachable { .. }));
    }
}
