//! Tests of refunded payments and of attempts that had no effect.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::Rule;
use raftpool_ledger::command::SaleState as State;
use raftpool_ledger::sales::Sale;
use raftpool_ledger::testing::move_miner_funds;

use super::fixture::*;
use super::sales::pending_in;

const COIN: u64 = 100_000_000;
/// The proceeds of 15 coins at 1 USD each, after the spread and the fee.
const NET_MINOR: u64 = 1_431;

/// Returns a ledger in which sale 1 holds the 15 coins of `a` and its first attempt is committed.
fn sending(version: u32) -> TestLedger {
    let mut ledger = pending_in(version, sample_settings());
    if Rule::Refunds.applies_at(version) {
        ledger.apply_ok(sign_destination("a", 7));
    }
    ledger.apply_ok(confirm_destination("a", 7));
    ledger.apply_ok(reserve_sale(1, "a"));
    ledger.apply_ok(attempt_sale(1, 1));
    ledger
}

fn paid(version: u32) -> TestLedger {
    let mut ledger = sending(version);
    ledger.apply_ok(record_sale_result(1, SaleResult::Paid));
    ledger
}

fn sale(ledger: &TestLedger) -> Sale {
    ledger.view().sale(1).unwrap().unwrap()
}

/// Returns the miner's balance and the pool's uncovered liabilities.
fn balance_and_uncovered(ledger: &TestLedger) -> (u64, u128) {
    let view = ledger.view();
    let balance_atomic = view.miner("a").unwrap().unwrap().balance_atomic;
    (balance_atomic, view.accounts().unwrap().reconciled_atomic)
}

fn withdraw_bought(ledger: &mut TestLedger) {
    ledger.apply_ok(move_miner_funds(Account::Bought, Account::Mature, "operator", 15 * COIN));
}

#[test]
fn refund_of_withdrawn_coins_is_uncovered_only_before_the_upgrade() {
    for (version, state, credited) in [
        (Rule::Sales.version(), State::Reversed, 15 * COIN),
        (Rule::Refunds.version(), State::Paid, 0),
    ] {
        for result in [SaleResult::Reversed, SaleResult::Failed] {
            let mut ledger = paid(version);
            withdraw_bought(&mut ledger);
            ledger.advance(29 * DAY_MS);
            ledger.apply_ok(record_sale_result(1, result));
            assert_eq!(sale(&ledger).state(), state);
            assert_eq!(balance_and_uncovered(&ledger), (credited, credited.into()));
        }
    }
}

#[test]
fn refund_buys_at_the_current_price_up_to_the_amount_sold() {
    for (price_nano, refunded_minor, credited) in [
        (2_000_000_000, NET_MINOR, 715_500_000),
        (1_000_000_000, NET_MINOR, 1_431_000_000),
        (500_000_000, NET_MINOR, 15 * COIN),
        (500_000_000, NET_MINOR / 3, 5 * COIN),
    ] {
        let mut ledger = paid(Rule::Refunds.version());
        ledger.apply_ok(note_refund(1, refunded_minor));
        assert_eq!(ledger.view().refunded_sales().unwrap(), [sale(&ledger)]);
        ledger.advance(31 * DAY_MS);
        let settle = settle_refund(1, refunded_minor, Account::Bought);
        ledger.assert_invalid(settle.clone(), "sale_id");
        ledger.apply_ok(sample_price("USD", price_nano, ledger.now_ms));
        for _ in 0..2 {
            ledger.apply_ok(settle.clone());
            ledger.apply_ok(note_refund(1, refunded_minor));
            assert_eq!(balance_and_uncovered(&ledger), (credited, 0));
            assert_eq!(ledger.view().refunded_sales().unwrap(), []);
        }
        ledger.assert_invalid(resolve_sale(1, State::Paid, State::Returned), "from");
    }
}

#[test]
fn an_operator_credits_only_coins_that_the_pool_has() {
    let mut ledger = paid(Rule::Refunds.version());
    ledger.assert_invalid(settle_refund(1, NET_MINOR, Account::Bought), "sale_id");
    withdraw_bought(&mut ledger);
    ledger.apply_ok(note_refund(1, 2 * NET_MINOR));
    ledger.assert_invalid(resolve_sale(1, State::Paid, State::Returned), "to");
    for source in [Account::Bought, Account::Reserve] {
        assert!(!ledger.try_apply(settle_refund(1, NET_MINOR, source)));
    }
    for source in [Account::Deposits, Account::Reconciled, Account::Mature] {
        ledger.assert_invalid(settle_refund(1, NET_MINOR, source), "source");
    }
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 15 * COIN));
    ledger.assert_invalid(settle_refund(1, 1, Account::Reserve), "amount_minor");
    ledger.apply_ok(settle_refund(1, NET_MINOR, Account::Reserve));
    assert_eq!(balance_and_uncovered(&ledger), (1_431_000_000, 0));
}

#[test]
fn undoing_a_sale_discards_its_unsettled_refund() {
    let mut ledger = paid(Rule::Refunds.version());
    ledger.apply_ok(record_sale_result(1, SaleResult::Reversed));
    ledger.apply_ok(resolve_sale(1, State::Paid, State::Returned));
    ledger.assert_invalid(settle_refund(1, NET_MINOR, Account::Bought), "sale_id");
    assert_eq!(balance_and_uncovered(&ledger), (15 * COIN, 0));
}

#[test]
fn declined_sale_is_returned_only_if_earlier_attempts_had_no_effect() {
    for (without_effect, state) in [
        ([1, 2], State::Returned),
        ([0, 2], State::Unknown),
        ([1, 0], State::Unknown),
        ([1, 1], State::Unknown),
        ([2, 2], State::Unknown),
    ] {
        let mut ledger = sending(Rule::Refunds.version());
        for (attempt_without_effect, next) in without_effect.into_iter().zip(2..) {
            let retrying = RecordSaleResult {
                term: 1,
                sale_id: 1,
                result: SaleResult::Retrying.into(),
                attempt_without_effect,
                ..RecordSaleResult::default()
            };
            ledger.apply_ok(Body::RecordSaleResult(retrying.clone()));
            ledger.apply_ok(Body::RecordSaleResult(retrying));
            ledger.apply_ok(attempt_sale(1, next));
        }
        ledger.apply_ok(record_sale_result(1, SaleResult::Declined));
        assert_eq!(sale(&ledger).state(), state, "{without_effect:?}");
    }
}
