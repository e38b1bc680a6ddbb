//! A commission payee that is signed for and confirmed, and one that awaits a removed payee's consent.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{CredentialKind, Incentives, SetReferrer, Settings};
use raftpool_ledger::testing::*;

/// Must run after the wallet move.
pub fn scenario() -> Vec<Body> {
    let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
    // Minutes pass between commands, so each sensitive change needs a new session.
    let log_in = |session| log_in(145, CredentialKind::Session, session);
    let choose = |session, payee: &str| {
        let (code, payee) = ("payeecode".into(), payee.into());
        as_user(session, Change::SetReferrer(SetReferrer { code, payee }))
    };
    vec![
        change_settings(Settings {
            pool_address: "new pool".into(),
            incentives: Some(incentives.into()),
            ..sample_settings()
        }),
        register_user(145, "payees", "payees"),
        follow_address("payees", "a"),
        follow_address("payees", "b"),
        log_in("first payee"),
        choose("first payee", "a"),
        log_in("signed payee"),
        choose("signed payee", "b"),
        sign_payee(145, "a", "b"),
        manage_user(145, Action::ConfirmPayee("b".into())),
        log_in("removed payee"),
        as_user("removed payee", Change::UnfollowAddress("a".into())),
        log_in("unsigned payee"),
        choose("unsigned payee", "b"),
    ]
}
