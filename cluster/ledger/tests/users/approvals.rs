//! Tests that two approvals require two people, and of other restrictions on operators.

use raftpool_ledger::users::DELAY_MS;

use super::books::*;

fn settings(above_atomic: u64) -> Settings {
    Settings {
        payout_approval_above_atomic: Some(above_atomic),
        payout_two_approvals: true,
        ..sample_settings()
    }
}

/// Returns a ledger with the owner `ann` (ID 10) and the cashier `bob` (ID 11). Their sessions are
/// named after them.
fn staffed(version: u32, above_atomic: u64) -> Books {
    let mut books = Books::of_version(version);
    books.done(change_settings(settings(above_atomic)));
    for (id, name, role) in [(10, "ann", Role::Owner), (11, "bob", Role::Cashier)] {
        books.done(create_user(id, name, role));
        books.done(log_in(id, CredentialKind::PanelSession, name));
    }
    books
}

fn act(books: &mut Books, name: &str, body: Body) -> bool {
    books.author = name.into();
    books.is_done(as_operator(name, body))
}

fn approve() -> Body {
    Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() })
}

/// Pays 2,000 unless the payout needs approval. Returns whether it was paid.
fn is_paid(books: &mut Books, payout_id: u64) -> bool {
    books.reserve(payout_id);
    books.is_done(sign_payout(payout_id))
        && books.is_done(Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: vec![payout_id as u8; 32],
            block_hash: vec![9; 32],
            topoheight: 9,
        }))
}

#[test]
fn holds_do_not_split_a_payout_into_unapproved_ones() {
    is_fixed(|version| {
        let mut books = staffed(version, 3_000);
        assert!(act(&mut books, "bob", hold("b", true)) && is_paid(&mut books, 1));
        assert!(act(&mut books, "bob", hold("b", false)));
        is_paid(&mut books, 2)
    });
}

#[test]
fn payouts_that_nobody_has_influenced_for_a_day_are_judged_one_by_one() {
    let mut books = staffed(6, 3_000);
    assert!(act(&mut books, "bob", hold("b", true)) && is_paid(&mut books, 1));
    books.pass(DAY_MS);
    assert!(is_paid(&mut books, 2) && is_paid(&mut books, 3));
}

#[test]
fn one_owner_cannot_redirect_fees_while_two_approvals_are_required() {
    let paying = |address: &str| {
        change_settings(Settings {
            fee_recipients_bps: [(address.to_owned(), 10_000)].into(),
            ..settings(3_000)
        })
    };
    let mut books = staffed(8, 3_000);
    assert!(!act(&mut books, "ann", paying("ann")));
    books.done(paying("company"));
    // Payouts now count cumulatively towards the approval threshold.
    assert!(is_paid(&mut books, 1) && !is_paid(&mut books, 2));
    assert!(!act(&mut books, "ann", paying("ann")));
    assert!(act(&mut books, "ann", paying("company")));
    assert!(act(&mut books, "ann", change_settings(settings(3_000))));
}

#[test]
fn a_withdrawal_of_fees_makes_payouts_count_together() {
    let mut books = staffed(8, 3_000);
    for (from, to) in [(Account::Deposits, Account::Reserve), (Account::Reserve, Account::FeesPps)]
    {
        books.done(Body::MoveFunds(MoveFunds {
            from: from.into(),
            to: to.into(),
            amount_atomic: 1,
            reason: "test".into(),
            ..MoveFunds::default()
        }));
    }
    let withdrawal = Body::WithdrawFees(WithdrawFees {
        miner: "ann".into(),
        amount_atomic: 1,
        number: 1,
        reason: "test".into(),
    });
    assert!(act(&mut books, "ann", withdrawal));
    assert!(is_paid(&mut books, 1) && !is_paid(&mut books, 2));
}

#[test]
fn the_approval_of_an_operator_who_is_gone_does_not_count() {
    for action in
        [Action::Suspend(true), Action::Delete(true), Action::SetRole(Role::Support.into())]
    {
        is_fixed(|version| {
            let mut books = staffed(version, 0);
            books.reserve(1);
            assert!(act(&mut books, "bob", approve()));
            assert!(act(&mut books, "ann", manage_user(11, action.clone())));
            assert!(act(&mut books, "ann", approve()));
            books.is_done(sign_payout(1))
        });
    }
}

#[test]
fn an_owner_neither_creates_his_second_approver_on_the_spot_nor_drops_the_rule() {
    let with_new_cashier = |version, waited_ms| {
        let mut books = staffed(version, 0);
        books.reserve(1);
        assert!(act(&mut books, "ann", approve()));
        assert!(act(&mut books, "ann", manage_user(1, Action::SetRole(Role::Cashier.into()))));
        books.pass(waited_ms);
        books.done(log_in(1, CredentialKind::PanelSession, "farm"));
        act(&mut books, "farm", approve()) && books.is_done(sign_payout(1))
    };
    is_fixed(|version| with_new_cashier(version, DELAY_MS - 1));
    assert!(with_new_cashier(6, DELAY_MS));
    for weaker in [settings(101), sample_settings()] {
        is_fixed(|version| act(&mut staffed(version, 100), "ann", change_settings(weaker.clone())));
    }
    assert!(act(&mut staffed(6, 100), "ann", change_settings(settings(99))));
}

#[test]
fn a_new_pool_requires_a_second_factor_for_everything_but_a_pause() {
    let mut books = Books {
        state: raftpool_ledger::state::MemoryState::default(),
        now_ms: DAY_MS,
        author: "ann".into(),
        index: 0,
        coin: raftpool_ledger::coin::CoinId::DEFAULT,
    };
    books.done(finalize_version(1));
    books.done(change_settings(sample_settings()));
    books.done(create_user(10, "ann", Role::Owner));
    books.done(log_in(10, CredentialKind::PanelSession, "ann"));
    let pause = |paused| {
        let pause = PausePayouts { paused, reason: "test".into(), ..PausePayouts::default() };
        as_operator("ann", Body::PausePayouts(pause))
    };
    books.refused(pause(false), OperatorFactorNeeded);
    let totp = SetTotp { sealed_secret: b"secret".into(), ..SetTotp::default() };
    books.done(as_user("ann", Change::SetTotp(totp)));
    books.done(pause(false));
    books.done(as_user("ann", Change::RemoveTotp(true)));
    books.pass(HOUR_MS);
    books.done(pause(true));
}
