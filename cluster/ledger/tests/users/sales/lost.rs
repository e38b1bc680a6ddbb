//! A restore that loses a sale and the work behind it.

use super::*;

/// Returns a restored ledger with 15 coins for `a`, and its lost sale of 18.
fn restored() -> (TestLedger, Sale) {
    let mut ledger = active(sample_settings());
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 20 * COIN));
    let mut lost = ledger.clone();
    lost.apply_ok(credit("a", 3 * COIN));
    sell(&mut lost, 1, SaleResult::Paid);
    restore(&mut ledger);
    pause_until_reconciled(&mut ledger);
    (ledger, sale(&lost, 1))
}

fn finish_reconciliation() -> Body {
    let reason = "test".into();
    Body::ReconcilePayouts(ReconcilePayouts { is_complete: true, reason, ..Default::default() })
}

fn outcome(ledger: &TestLedger) -> ((u64, u64), u64, u128, u128) {
    let accounts = ledger.view().accounts().unwrap();
    let prepaid_atomic = prepaid_atomic(ledger);
    (balance_and_debt(ledger), prepaid_atomic, accounts.reserve_atomic, accounts.reconciled_atomic)
}

#[test]
fn a_seller_ends_like_a_miner_who_was_paid_on_chain() {
    // The credit stands for a block of the backup, which is settled before payouts are reconciled.
    for credited_atomic in [COIN, 5 * COIN] {
        let (mut on_chain, _) = restored();
        on_chain.apply_ok(credit("a", credited_atomic));
        reconcile_payment(&mut on_chain, "a", 18 * COIN);
        for position in 0..3 {
            let (mut ledger, paid) = restored();
            let mut steps = vec![credit("a", credited_atomic), finish_reconciliation()];
            steps.insert(position, record_sale(&paid, State::Paid));
            for step in steps {
                ledger.apply_ok(step);
            }
            assert_eq!(outcome(&ledger), outcome(&on_chain), "recorded at {position}");
        }
    }
}

#[test]
fn a_balance_that_was_paid_again_after_a_waiver_is_owed() {
    let (mut ledger, paid) = restored();
    ledger.apply_ok(finish_reconciliation());
    ledger.apply_ok(waive_reconciliation(Paypal));
    ledger.apply_ok(reconcile_gateway(Stripe, ledger.now_ms, &[]));
    ledger.apply_ok(pause_gateway(Stripe, false));
    ledger.resume();
    ledger.log_in("v");
    ledger.apply_ok(sample_destination("v", "a", Stripe, 8));
    ledger.apply_ok(sign_destination("a", 8));
    ledger.advance(DELAY_MS);
    let payee = Payee { address: "a".into(), debit_atomic: 5 * COIN, transfer_atomic: 5 * COIN };
    ledger.apply_ok(Body::ReservePayout(ReservePayout {
        payout_id: 1,
        term: 1,
        payees: vec![payee],
        ..ReservePayout::default()
    }));
    sell(&mut ledger, 1, SaleResult::Paid);
    ledger.apply_ok(record_sale(&paid, State::Paid));
    assert_eq!((balance_and_debt(&ledger), prepaid_atomic(&ledger)), ((0, 15 * COIN), 3 * COIN));
}
