//! Tests of refunded payments and of attempts that had no effect.

use raftpool_ledger::ACCESS_VERSION;
use raftpool_ledger::command::SaleState as State;
use raftpool_ledger::sales::{SALES_VERSION, Sale};

use super::books::*;
use super::sales::credit;

const COIN: u64 = 100_000_000;
/// The proceeds of 15 coins at 1 USD each, after the spread and the fee.
const NET_MINOR: u64 = 1_431;

/// Returns a ledger in which sale 1 holds the 15 coins of `a` and its first attempt is committed.
fn sending(version: u32) -> Books {
    let mut books = Books::established(version);
    books.done(change_settings(Settings {
        gateway: Some(sample_gateway().into()),
        ..sample_settings()
    }));
    books.done(credit("a", 15 * COIN));
    books.done(sample_price("USD", 1_000_000_000, books.now_ms));
    books.log_in("t");
    books.done(sample_destination("t", "a", Provider::Paypal, 7));
    if version >= ACCESS_VERSION {
        books.done(sign_destination("a", 7));
    }
    books.done(confirm_destination("a", 7));
    books.done(reserve_sale(1, "a"));
    books.done(attempt_sale(1, 1));
    books
}

fn paid(version: u32) -> Books {
    let mut books = sending(version);
    books.done(note_sale(1, SaleResult::Paid));
    books
}

fn sale(books: &Books) -> Sale {
    books.view().sale(1).unwrap().unwrap()
}

/// Returns the miner's balance and the pool's uncovered liabilities.
fn balance_and_uncovered(books: &Books) -> (u64, u128) {
    let view = books.view();
    let balance_atomic = view.miner("a").unwrap().unwrap().balance_atomic;
    (balance_atomic, view.accounts().unwrap().reconciled_atomic)
}

fn withdraw_bought(books: &mut Books) {
    books.done(Body::MoveFunds(MoveFunds {
        from: Account::Bought.into(),
        to: Account::Mature.into(),
        miner: "operator".into(),
        amount_atomic: 15 * COIN,
        reason: "test".into(),
        allows_debt: false,
    }));
}

#[test]
fn a_refund_of_withdrawn_coins_is_an_uncovered_balance_only_in_the_previous_version() {
    for (version, state, credited) in
        [(SALES_VERSION, State::Reversed, 15 * COIN), (ACCESS_VERSION, State::Paid, 0)]
    {
        for result in [SaleResult::Reversed, SaleResult::Failed] {
            let mut books = paid(version);
            withdraw_bought(&mut books);
            books.pass(29 * DAY_MS);
            books.done(note_sale(1, result));
            assert_eq!(sale(&books).state(), state);
            assert_eq!(balance_and_uncovered(&books), (credited, credited.into()));
        }
    }
}

#[test]
fn a_refund_buys_coins_at_the_current_price_and_never_more_than_were_sold() {
    for (price_nano, refunded_minor, credited) in [
        (2_000_000_000, NET_MINOR, 715_500_000),
        (1_000_000_000, NET_MINOR, 1_431_000_000),
        (500_000_000, NET_MINOR, 15 * COIN),
        (500_000_000, NET_MINOR / 3, 5 * COIN),
    ] {
        let mut books = paid(ACCESS_VERSION);
        books.done(note_refund(1, refunded_minor));
        assert_eq!(books.view().refunded_sales().unwrap(), [sale(&books)]);
        books.pass(31 * DAY_MS);
        let settle = settle_refund(1, refunded_minor, Account::Bought);
        books.invalid(settle.clone(), "sale_id");
        books.done(sample_price("USD", price_nano, books.now_ms));
        for _ in 0..2 {
            books.done(settle.clone());
            books.done(note_refund(1, refunded_minor));
            assert_eq!(balance_and_uncovered(&books), (credited, 0));
            assert_eq!(books.view().refunded_sales().unwrap(), []);
        }
        books.invalid(resolve_sale(1, State::Paid, State::Returned), "from");
    }
}

#[test]
fn an_operator_credits_only_coins_that_the_pool_has() {
    let mut books = paid(ACCESS_VERSION);
    books.invalid(settle_refund(1, NET_MINOR, Account::Bought), "sale_id");
    withdraw_bought(&mut books);
    books.done(note_refund(1, 2 * NET_MINOR));
    books.invalid(resolve_sale(1, State::Paid, State::Returned), "to");
    for source in [Account::Bought, Account::Reserve] {
        assert!(!books.is_done(settle_refund(1, NET_MINOR, source)));
    }
    for source in [Account::Deposits, Account::Reconciled, Account::Mature] {
        books.invalid(settle_refund(1, NET_MINOR, source), "source");
    }
    books.done(move_funds(Account::Deposits, Account::Reserve, 15 * COIN));
    books.invalid(settle_refund(1, 1, Account::Reserve), "amount_minor");
    books.done(settle_refund(1, NET_MINOR, Account::Reserve));
    assert_eq!(balance_and_uncovered(&books), (1_431_000_000, 0));
}

#[test]
fn undoing_a_sale_discards_its_unsettled_refund() {
    let mut books = paid(ACCESS_VERSION);
    books.done(note_sale(1, SaleResult::Reversed));
    books.done(resolve_sale(1, State::Paid, State::Returned));
    books.invalid(settle_refund(1, NET_MINOR, Account::Bought), "sale_id");
    assert_eq!(balance_and_uncovered(&books), (15 * COIN, 0));
}

#[test]
fn a_rejection_returns_the_coins_only_if_no_earlier_attempt_can_have_had_an_effect() {
    for (without_effect, state) in [
        ([1, 2], State::Returned),
        ([0, 2], State::Unknown),
        ([1, 0], State::Unknown),
        ([1, 1], State::Unknown),
        ([2, 2], State::Unknown),
    ] {
        let mut books = sending(ACCESS_VERSION);
        for (attempt_without_effect, next) in without_effect.into_iter().zip(2..) {
            let retrying = NoteSale {
                term: 1,
                sale_id: 1,
                result: SaleResult::Retrying.into(),
                attempt_without_effect,
                ..NoteSale::default()
            };
            books.done(Body::NoteSale(retrying.clone()));
            books.done(Body::NoteSale(retrying));
            books.done(attempt_sale(1, next));
        }
        books.done(note_sale(1, SaleResult::Declined));
        assert_eq!(sale(&books).state(), state, "{without_effect:?}");
    }
}
