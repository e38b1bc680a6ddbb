//! The binding of a command to its preview, and the manual credits in a payment.

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::command::Account::{Deposits, Mature};
use raftpool_ledger::operators::by_operator_on_basis;
use raftpool_ledger::{COMMAND_VERSION, Rule, version_needed};

use super::fixture::*;
use super::moved_funds::{COIN, act, approve, by_owner, reserve, two_approvals, with_operators};
use super::sales::credit;

/// Confirms, as the owner, a command whose preview had `basis`.
fn confirm(pool: &mut TestLedger, basis: [u8; 32], body: Body) -> Outcome {
    let session = format!("panel {}", pool.index);
    pool.apply_ok(log_in(10, CredentialKind::PanelSession, &session));
    let bound = by_operator_on_basis(&hash(&session), basis, body);
    assert_eq!(version_needed(&bound), Rule::BoundPreviews.version());
    pool.author = "ann".into();
    pool.run(bound)
}

#[test]
fn a_confirmation_outlasts_routine_work_but_not_another_operator() {
    let mut start = with_operators(COMMAND_VERSION, two_approvals());
    reserve(&mut start, "b", 100 * COIN);
    let reject = Body::RejectPayout(RejectPayout { payout_id: 1, reason: "test".into() });
    let pause = || set_paused(true, "test");
    let cases = [
        (approve(1), approve(1)),
        (approve(1), hold("b", true)),
        (reject.clone(), approve(1)),
        (pause(), pause()),
        (set_paused(false, "test"), reject.clone()),
        (hold("b", true), reject.clone()),
        (move_miner_funds(Mature, Account::Reserve, "b", 100 * COIN), reject),
    ];
    for (body, by_another) in cases {
        let mut pool = start.clone();
        let basis = pool.view().basis_of(&body).unwrap();
        pool.work("b", &["w", "new"]);
        pool.apply_ok(credit("b", COIN));
        pool.advance(DAY_MS);
        assert_eq!(confirm(&mut pool.clone(), basis, body.clone()), Outcome::Done, "{body:?}");

        assert_eq!(act(&mut pool, 11, by_another), Outcome::Done);
        let outcome = confirm(&mut pool, basis, body.clone());
        assert_eq!(outcome, Outcome::Rejected(Rejection::PreviewOutdated), "{body:?}");
    }
}

#[test]
fn a_preview_needs_the_role_but_no_recent_login() {
    let mut pool = with_operators(COMMAND_VERSION, two_approvals());
    pool.apply_ok(log_in(11, CredentialKind::PanelSession, "bob"));
    pool.advance(10 * MINUTE_MS);
    let preview = |session, body| {
        let view = pool.view();
        view.preview_by_operator(&hash(session), pool.now_ms, body, |_| Ok(())).unwrap()
    };
    assert_eq!(preview("bob", hold("b", true)), Ok(()));
    assert_eq!(preview("bob", reverse_move(1)), Err(RoleNeeded(Role::Owner).into()));
    assert_eq!(preview("nobody", hold("b", true)), Err(SessionExpired.into()));
}

#[test]
fn a_payout_lists_the_credits_that_were_not_paid_or_taken_back_before() {
    let mut pool = with_operators(COMMAND_VERSION, sample_settings());
    let step = |pool: &mut TestLedger, body| {
        pool.advance(MINUTE_MS);
        pool.apply_ok(body);
        pool.index
    };
    let gift = |coins| move_miner_funds(Deposits, Mature, "new", coins * COIN);
    step(&mut pool, gift(3));
    let partly_paid = step(&mut pool, gift(20));
    let reversed = step(&mut pool, gift(7));
    step(&mut pool, reverse_move(reversed));
    pool.advance(MINUTE_MS);
    reserve(&mut pool, "new", 8 * COIN);
    step(&mut pool, move_miner_funds(Mature, Deposits, "new", COIN));
    step(&mut pool, move_miner_funds(Deposits, Mature, "a", COIN));
    by_owner(&mut pool, gift(50));
    let whole = pool.index;
    pool.apply_ok(confirm_move(whole));
    pool.advance(MINUTE_MS);
    let payout = pool.view().payout(1).unwrap().unwrap();
    let mut next = payout.clone();
    (next.reserved_at_ms, next.payees[0].debit_atomic) = (pool.now_ms, 200 * COIN);
    step(&mut pool, gift(9));

    let parts = |payout| {
        let credits = pool.view().credits_in_payout(payout).unwrap();
        Vec::from_iter(credits.iter().map(|it| (it.index, it.part_atomic / COIN)))
    };
    assert_eq!(parts(&payout)[0], (partly_paid, 5));
    // Of 23 coins, the first payout took 8 and the debit 1.
    assert_eq!(parts(&next), [(whole, 50), (partly_paid, 14)]);
}
