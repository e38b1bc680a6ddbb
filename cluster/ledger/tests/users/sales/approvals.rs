//! When an approval passes to the sale that replaces the approved one (guarantee P13).

use raftpool_base::time::WEEK_MS;

use super::*;

/// Returns a ledger whose sale of 15 coins was approved by `anna`, and then lacked funds.
pub(super) fn unfunded() -> TestLedger {
    let mut ledger =
        active(Settings { payout_approval_above_atomic: Some(COIN), ..sample_settings() });
    ledger.apply_ok(create_user(2, "anna", Role::Cashier));
    ledger.apply_ok(create_user(3, "owner", Role::Owner));
    ledger.apply_ok(reserve_sale(1, "a"));
    ledger.author = "anna".into();
    ledger.apply_ok(approve_sale(1));
    ledger.author = "owner".into();
    lack_funds(&mut ledger, 1);
    ledger
}

pub(super) fn lack_funds(ledger: &mut TestLedger, sale_id: u64) {
    ledger.apply_ok(attempt_sale(sale_id, 1));
    ledger.apply_ok(Body::RecordSaleResult(RecordSaleResult {
        term: 1,
        sale_id,
        result: SaleResult::Declined.into(),
        lacks_funds: true,
        ..RecordSaleResult::default()
    }));
    assert_eq!(sale_blocker(ledger), Some(Blocker::NoFunds));
    ledger.advance(HOUR_MS);
}

pub(super) fn next_sale(ledger: &mut TestLedger) -> Sale {
    let id = ledger.view().next_sale_id().unwrap();
    ledger.apply_ok(reserve_sale(id, "a"));
    sale(ledger, id)
}

fn edit_settings(ledger: &mut TestLedger, edit: fn(&mut Settings)) {
    let mut settings = ledger.view().settings().unwrap().unwrap();
    edit(&mut settings);
    ledger.apply_ok(change_settings(settings));
}

#[test]
fn replacements_have_at_most_the_approved_money_and_coins() {
    let mut ledger = unfunded();
    ledger.apply_ok(credit("a", 100 * COIN));
    for (price_nano, amount_atomic, gross_minor) in [
        (2_000_000_000, 15 * COIN / 2, 1_470),
        (500_000_000, 15 * COIN, 735),
        (1_000_000_000, 15 * COIN, 1_470),
    ] {
        ledger.apply_ok(sample_price("USD", price_nano, ledger.now_ms));
        let next = next_sale(&mut ledger);
        assert_eq!(
            (next.amount_atomic, next.net_minor + next.fee_minor),
            (amount_atomic, gross_minor)
        );
        lack_funds(&mut ledger, next.id);
    }
}

#[test]
fn later_earnings_wait_for_the_next_day_only_until_the_approved_sale_would_have_expired() {
    let is_part = [1, 0].map(|early_ms| {
        let mut ledger = unfunded();
        ledger.apply_ok(credit("a", 100 * COIN));
        let at_ms = sale(&ledger, 1).expires_at_ms - early_ms;
        ledger.now_ms = at_ms;
        let next = next_sale(&mut ledger);
        assert_eq!((next.reserved_at_ms, next.amount_atomic), (at_ms, 15 * COIN));
        next.is_part
    });
    assert_eq!(is_part, [false, true]);
}

#[test]
fn an_approval_ends_with_its_use_or_with_what_the_approver_saw() {
    type Ending = (&'static str, fn(&mut TestLedger));
    let endings: [Ending; 12] = [
        ("a payment", |ledger| sell(ledger, 2, SaleResult::Paid)),
        ("a correction", |ledger| ledger.apply_ok(resolve_sale(1, State::Returned, State::Paid))),
        ("a rejection", |ledger| {
            next_sale(ledger);
            ledger.apply_ok(resolve_sale(2, State::Reserved, State::Returned));
        }),
        ("a rejection after the return", |ledger| {
            ledger.apply_ok(resolve_sale(1, State::Reserved, State::Returned));
        }),
        ("a hold", |ledger| {
            [true, false].into_iter().for_each(|it| ledger.apply_ok(hold("a", it)))
        }),
        ("a debit", |ledger| ledger.apply_ok(debit_with_debt("a", Account::Deposits, COIN))),
        ("a week", |ledger| ledger.advance(WEEK_MS - DELAY_MS - HOUR_MS)),
        ("a suspension", |ledger| ledger.apply_ok(manage_user(2, Action::Suspend(true)))),
        ("two approvals", |ledger| edit_settings(ledger, |it| it.payout_two_approvals = true)),
        ("a currency", |ledger| {
            edit_settings(ledger, |it| it.gateway.as_mut().unwrap().currency = "EUR".into());
            ledger.apply_ok(sample_price("EUR", 1_000_000_000, ledger.now_ms));
        }),
        ("a destination", |ledger| {
            ledger.log_in("v");
            ledger.apply_ok(sample_destination("v", "a", Paypal, 8));
            ledger.apply_ok(sign_destination("a", 8));
        }),
        ("a restore", |ledger| {
            restore(ledger);
            reconcile_and_resume(ledger);
        }),
    ];
    let needs_approval_after = |end: fn(&mut TestLedger)| {
        let mut ledger = unfunded();
        end(&mut ledger);
        ledger.advance(DELAY_MS);
        ledger.apply_ok(credit("a", 15 * COIN));
        let is_listed = !ledger.view().approved_sales(ledger.now_ms).unwrap().is_empty();
        let needs_approval = awaits_approval(&next_sale(&mut ledger));
        assert_ne!(is_listed, needs_approval);
        needs_approval
    };
    assert!(!needs_approval_after(|_| {}));
    for (name, end) in endings {
        assert!(needs_approval_after(end), "{name}");
    }
}

#[test]
fn an_approval_does_not_cover_funds_that_an_operator_has_moved_since() {
    let mut ledger = unfunded();
    edit_settings(&mut ledger, |it| it.payout_two_approvals = true);
    next_sale(&mut ledger);
    for approver in ["anna", "owner"] {
        ledger.author = approver.into();
        ledger.apply_ok(approve_sale(2));
    }
    lack_funds(&mut ledger, 2);
    assert!(!awaits_approval(&next_sale(&mut ledger.clone())));
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, COIN));
    ledger.apply_ok(log_in(3, CredentialKind::PanelSession, "panel"));
    let movement = move_miner_funds(Account::Reserve, Account::Mature, "a", COIN);
    ledger.apply_ok(as_operator("panel", movement));
    let confirmation = confirm_move(ledger.index);
    assert!(!awaits_approval(&next_sale(&mut ledger.clone())), "waiting funds are not sold");
    ledger.apply_ok(confirmation);
    assert!(awaits_approval(&next_sale(&mut ledger)));
}
