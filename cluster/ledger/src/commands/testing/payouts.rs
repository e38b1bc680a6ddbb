//! Payout commands for tests, in term 1.

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{AbandonPayout, PausePayouts, Payee, RequestPayout, ReservePayout};

pub fn sample_payee(address: &str, debit_atomic: u64, transfer_atomic: u64) -> Payee {
    Payee { address: address.into(), debit_atomic, transfer_atomic }
}

/// Reserves a payout whose nonce equals its ID.
pub fn reserve_payout(payout_id: u64, payees: Vec<Payee>) -> Body {
    reserve_inputs(payout_id, payees, Vec::new())
}

/// Like [`reserve_payout`], on a chain whose transactions spend outputs.
pub fn reserve_inputs(payout_id: u64, payees: Vec<Payee>, inputs: Vec<Vec<u8>>) -> Body {
    Body::ReservePayout(ReservePayout {
        payout_id,
        nonce: payout_id,
        payees,
        inputs,
        term: 1,
        ..ReservePayout::default()
    })
}

pub fn abandon_payout(payout_id: u64, reason: &str, keeps_nonce: bool) -> Body {
    Body::AbandonPayout(AbandonPayout { payout_id, reason: reason.into(), keeps_nonce })
}

/// Makes a balance payable regardless of the thresholds.
pub fn request_payout(miner: &str) -> Body {
    Body::RequestPayout(RequestPayout { miner: miner.into(), reason: "test".into() })
}

/// Ends the pause with this ID, whoever placed it.
pub fn end_pause(pause_id: u64) -> Body {
    Body::PausePayouts(PausePayouts { pause_id, reason: "test".into(), ..PausePayouts::default() })
}

/// Adds a pause, or ends the author's own.
pub fn set_paused(paused: bool, reason: &str) -> Body {
    Body::PausePayouts(PausePayouts { paused, reason: reason.into(), ..PausePayouts::default() })
}
