//! Rejections of a sale that has been returned or replaced (guarantee P12).

use raftpool_base::time::WEEK_MS;

use super::approvals::{lack_funds, next_sale, unfunded};
use super::*;

fn reject(sale_id: u64) -> Body {
    resolve_sale(sale_id, State::Reserved, State::Returned)
}

fn approved(ledger: &TestLedger) -> Vec<(u64, u64)> {
    let approved = ledger.view().approved_sales(ledger.now_ms).unwrap();
    approved.iter().map(|it| (it.sale.id, it.until_ms)).collect()
}

#[test]
fn rejecting_any_sale_of_a_series_stops_the_newest_for_a_day() {
    for (named_id, is_reserved) in [(1, false), (2, false), (1, true), (2, true), (3, true)] {
        let mut ledger = unfunded();
        let until_ms = ledger.now_ms - HOUR_MS + WEEK_MS;
        next_sale(&mut ledger);
        lack_funds(&mut ledger, 2);
        if is_reserved {
            next_sale(&mut ledger);
        }
        assert_eq!(approved(&ledger), [(if is_reserved { 3 } else { 1 }, until_ms)]);

        ledger.apply_ok(reject(named_id));
        let (index, at_ms) = (ledger.index, ledger.now_ms + DAY_MS);
        ledger.advance(HOUR_MS);
        ledger.apply_ok(reject(named_id));
        assert_eq!(ledger.view().audits(None, 1).unwrap()[0].index, index);
        assert_eq!(approved(&ledger), []);
        assert_eq!(balance_and_debt(&ledger), (15 * COIN, 0));
        assert_eq!(sale_blocker(&ledger), Some(Blocker::Scheduled { at_ms }));
    }
}

#[test]
fn a_rejection_fails_and_names_the_amount_once_the_replacement_is_sent() {
    let mut ledger = unfunded();
    next_sale(&mut ledger);
    ledger.apply_ok(attempt_sale(2, 1));
    let problem = "sale 1 was replaced by sale 2 (14.31 USD through PayPal), which is sending and \
                   cannot be stopped";
    ledger
        .assert_rejected(reject(1), Rejection::Invalid { field: "from", problem: problem.into() });
    ledger.apply_ok(record_sale_result(2, SaleResult::Paid));
    ledger.assert_invalid(reject(1), "from");
    ledger.assert_invalid(reject(2), "from");
}

/// Returns a ledger at `version` whose sale 1 through `provider` was returned with `result`.
fn returned(version: u32, provider: Provider, result: SaleResult) -> TestLedger {
    let mut ledger = pending_in(version, sample_settings());
    ledger.apply_ok(sample_destination("t", "a", provider, 8));
    ledger.apply_ok(sign_destination("a", 8));
    ledger.advance(DELAY_MS);
    ledger.apply_ok(reserve_sale(1, "a"));
    if result != SaleResult::Cancelled {
        ledger.apply_ok(attempt_sale(1, 1));
    }
    ledger.apply_ok(record_sale_result(1, result));
    ledger.advance(HOUR_MS);
    ledger
}

#[test]
fn a_rejection_concludes_a_returned_sale_only_if_it_waits_for_its_replacement() {
    let (new, old) = (Rule::FinalSaleFailures.version(), Rule::FinalSaleFailures.version() - 1);
    // The versions at the return and at the rejection, and whether a failed sale changes.
    for (before, after, is_rewritten) in [(old, old, true), (old, new, false), (new, new, false)] {
        for provider in [Paypal, Stripe] {
            for result in [SaleResult::Failed, SaleResult::Declined, SaleResult::Cancelled] {
                let mut ledger = returned(before, provider, result);
                ledger.apply_ok(finalize_at(after, 1));
                let observe = |it: &TestLedger| (sale(it, 1), it.notifications(), sale_blocker(it));
                let seen = observe(&ledger);
                let outcome = ledger.run(reject(1));
                let is_changed = is_rewritten || result == SaleResult::Cancelled;
                let case = format!("{before} {after} {provider:?} {result:?}: {outcome:?}");
                assert_eq!(observe(&ledger) != seen, is_changed, "{case}");
                assert_eq!(outcome == Outcome::Done, is_changed, "{case}");
                assert_eq!(case.contains("has already failed"), !is_changed, "{case}");
            }
        }
    }
}

#[test]
fn rejecting_a_failed_sale_does_not_stop_the_next_days() {
    let mut ledger = returned(raftpool_ledger::COMMAND_VERSION, Paypal, SaleResult::Failed);
    ledger.advance(DAY_MS);
    next_sale(&mut ledger);
    ledger.assert_invalid(reject(1), "from");
    assert_eq!(sale(&ledger, 2).state(), State::Reserved);
}

#[test]
fn a_debit_of_its_coins_cancels_a_sale_and_the_rest_is_sold_at_once() {
    let mut ledger = active(sample_settings());
    next_sale(&mut ledger);
    ledger.apply_ok(move_miner_funds(Account::Mature, Account::Deposits, "a", 5 * COIN));
    ledger.assert_invalid(attempt_sale(1, 1), "attempt");
    assert!(matches!(step(&ledger, 1), SaleStep::Cancel(_)));
    ledger.apply_ok(record_sale_result(1, SaleResult::Cancelled));
    assert_eq!(next_sale(&mut ledger).amount_atomic, 10 * COIN);
}
