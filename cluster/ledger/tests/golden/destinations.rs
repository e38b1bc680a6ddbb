//! A destination that the wallet signs for, its removal, and one that awaits a signature.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeByOwner, CredentialKind, Provider};
use raftpool_ledger::testing::{log_in, sample_destination, sign_destination};
use raftpool_ledger::users::credential_hash;

pub fn scenario() -> Vec<Body> {
    vec![
        log_in(110, CredentialKind::Session, "destination"),
        sample_destination("destination", "seller", Provider::Paypal, 8),
        sign_destination("seller", 8),
        Body::ChangeByOwner(ChangeByOwner {
            miner: "seller".into(),
            session_hash: credential_hash("destination").to_vec(),
            removes_destination: true,
            ..ChangeByOwner::default()
        }),
        log_in(110, CredentialKind::Session, "unsigned destination"),
        sample_destination("unsigned destination", "seller", Provider::Paypal, 9),
    ]
}
