//! A funds move by an owner while two approvals are required.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, CredentialKind, MoveFunds, Settings};
use raftpool_ledger::testing::{as_operator, change_settings, log_in, sample_settings};

/// Must run after the wallet move.
pub fn scenario() -> Vec<Body> {
    let deposit = MoveFunds {
        from: Account::Deposits.into(),
        to: Account::Bonus.into(),
        amount_atomic: 5,
        reason: "golden".into(),
        ..MoveFunds::default()
    };
    vec![
        change_settings(Settings {
            pool_address: "new pool".into(),
            payout_approval_above_atomic: Some(1),
            payout_two_approvals: true,
            ..sample_settings()
        }),
        log_in(2, CredentialKind::PanelSession, "moving"),
        as_operator("moving", Body::MoveFunds(deposit)),
    ]
}
