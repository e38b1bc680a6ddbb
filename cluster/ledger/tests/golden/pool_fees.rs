//! Fee recipients and withdrawals.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::{change_settings, sample_settings};

pub fn scenario() -> Vec<Body> {
    let reason = || "golden".to_owned();
    let fund = |from: Account, to: Account| {
        Body::MoveFunds(MoveFunds {
            from: from.into(),
            to: to.into(),
            amount_atomic: 100_000,
            reason: reason(),
            ..MoveFunds::default()
        })
    };
    vec![
        fund(Account::Deposits, Account::Reserve),
        fund(Account::Reserve, Account::FeesPps),
        Body::WithdrawFees(WithdrawFees {
            miner: "owner".into(),
            amount_atomic: 50_000,
            number: 1,
            reason: reason(),
        }),
        change_settings(Settings {
            fee_recipients_bps: [("owner".into(), 7_000), ("partner".into(), 3_000)].into(),
            ..sample_settings()
        }),
        Body::PayFeeRecipients(PayFeeRecipients {}),
    ]
}
