//! Tests of the coin's price. An expired or held price is never the current price.

use raftpool_ledger::{ACCESS_VERSION, view};

use super::books::*;

const LIFETIME_MS: u64 = 30 * MINUTE_MS;

fn usd(price_nano: u64, set_at_ms: u64) -> Price {
    Price { currency: "USD".into(), price_nano, set_at_ms, expires_at_ms: set_at_ms + LIFETIME_MS }
}

fn set(action: PriceAction, price: Price) -> Body {
    Body::SetPrice(SetPrice { action: action.into(), price: Some(price), reason: "test".into() })
}

/// Advances the clock by a minute, applies `action`, and returns the price that it used.
fn act(books: &mut Books, action: PriceAction, price_nano: u64) -> Price {
    books.now_ms += MINUTE_MS;
    let price = usd(price_nano, books.now_ms);
    books.done(set(action, price.clone()));
    price
}

fn current_at(books: &Books, now_ms: u64) -> Option<u64> {
    let price = books.view().current_price(now_ms).unwrap();
    price.map(|price| price.price_nano)
}

fn current(books: &Books) -> Option<u64> {
    current_at(books, books.now_ms)
}

#[test]
fn a_price_expires_by_the_callers_clock_and_by_the_ledgers() {
    let mut books = Books::new();
    assert_eq!(current(&books), None);
    let price = act(&mut books, PriceAction::Report, 100);
    assert_eq!(current_at(&books, price.expires_at_ms - 1), Some(100));
    assert_eq!(current_at(&books, price.expires_at_ms), None);
    books.pass(LIFETIME_MS);
    assert_eq!(current_at(&books, price.set_at_ms), None);
}

#[test]
fn a_delayed_report_does_not_replace_a_later_one() {
    let mut books = Books::new();
    let first = act(&mut books, PriceAction::Report, 100);
    act(&mut books, PriceAction::Report, 110);
    books.done(set(PriceAction::Report, first));
    assert_eq!(current(&books), Some(110));
}

#[test]
fn a_jump_is_held_until_the_market_returns_or_an_operator_accepts_it() {
    let mut books = Books::new();
    act(&mut books, PriceAction::Report, 100);
    act(&mut books, PriceAction::Report, 121);
    assert_eq!(current(&books), None);
    act(&mut books, PriceAction::Report, 120);
    assert_eq!(current(&books), Some(120));

    books.pass(DAY_MS);
    let seen = act(&mut books, PriceAction::Report, 95);
    let held = act(&mut books, PriceAction::Report, 10);
    let outcome = books.run(set(PriceAction::Accept, seen));
    assert!(matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    assert_eq!(current(&books), None);
    for _ in 0..2 {
        books.done(set(PriceAction::Accept, held.clone()));
        assert_eq!(current(&books), Some(10));
    }
    let audits = books.view().audits(None, 10).unwrap();
    let is_price = |audit: &&view::Audit| matches!(audit.change, view::Change::PriceSet(_));
    assert_eq!(audits.iter().filter(is_price).count(), 1);
}

#[test]
fn a_manual_price_wins_until_it_is_cleared_or_expires() {
    let mut books = Books::new();
    act(&mut books, PriceAction::Override, 500);
    act(&mut books, PriceAction::Report, 100);
    assert_eq!(current(&books), Some(500));
    act(&mut books, PriceAction::Clear, 0);
    assert_eq!(current(&books), Some(100));
    let manual = act(&mut books, PriceAction::Override, 500);
    act(&mut books, PriceAction::Report, 101);
    assert_eq!(current_at(&books, manual.expires_at_ms), Some(101));
}

#[test]
fn a_rewind_revives_no_price_and_the_feed_continues() {
    let mut books = Books::new();
    act(&mut books, PriceAction::Override, 500);
    let time_ms = books.now_ms + MINUTE_MS;
    books.now_ms += 400 * DAY_MS;
    act(&mut books, PriceAction::Report, 100);
    books.now_ms = time_ms;
    let reason = "wrong clock".into();
    books.done(Body::RewindTime(RewindTime { time_ms, reason }));
    assert_eq!(current(&books), None);
    act(&mut books, PriceAction::Report, 101);
    assert_eq!(current(&books), Some(101));
}

#[test]
fn invalid_prices_are_rejected() {
    let mut books = Books::new();
    let mistakes: [fn(&mut Price); 5] = [
        |price| price.currency = "usd".into(),
        |price| price.price_nano = 0,
        |price| price.price_nano = u64::MAX,
        |price| price.set_at_ms += DAY_MS,
        |price| price.expires_at_ms += 30 * DAY_MS,
    ];
    for mistake in mistakes {
        let mut price = usd(100, books.now_ms);
        mistake(&mut price);
        let outcome = books.run(set(PriceAction::Override, price));
        assert!(matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }
    assert_eq!(current(&books), None);
}

/// Reports a price 19% above the previous one every five minutes, and returns the last one.
fn climb(ledger: &mut Books, steps: usize) -> Price {
    let mut price = act(ledger, PriceAction::Report, 1_000);
    for _ in 0..steps {
        ledger.now_ms += 4 * MINUTE_MS;
        price = act(ledger, PriceAction::Report, price.price_nano * 119 / 100);
    }
    price
}

#[test]
fn small_steps_are_held_once_they_add_up_to_a_jump_within_an_hour() {
    let mut released = Books::of_version(11);
    climb(&mut released, 8);
    assert_eq!(current(&released), Some(4_018));
    let prices = released.view().prices().unwrap();
    assert_eq!((prices.replaced.len(), prices.feed_changed_at_ms), (0, 0));

    let mut ledger = Books::new();
    let held = climb(&mut ledger, 8);
    assert_eq!(current(&ledger), None);
    assert_eq!(ledger.view().prices().unwrap().feed.unwrap().price_nano, 1_190);
    ledger.done(set(PriceAction::Accept, held));
    act(&mut ledger, PriceAction::Report, 4_100);
    assert_eq!(current(&ledger), Some(4_100));
}

#[test]
fn the_feed_may_move_again_an_hour_after_a_price_was_replaced() {
    for (second, third) in [(119, 140), (81, 70)] {
        let mut ledger = Books::new();
        act(&mut ledger, PriceAction::Report, 100);
        ledger.now_ms += DAY_MS;
        act(&mut ledger, PriceAction::Report, second);
        for _ in 0..60 {
            act(&mut ledger, PriceAction::Report, third);
            assert_eq!(current(&ledger), None);
        }
        ledger.now_ms += 5 * MINUTE_MS;
        act(&mut ledger, PriceAction::Report, third);
        assert_eq!(current(&ledger), Some(third));
    }
}

#[test]
fn frequent_reports_keep_a_short_history_and_the_time_of_the_last_change() {
    let mut ledger = Books::new();
    act(&mut ledger, PriceAction::Report, 100);
    let changed = act(&mut ledger, PriceAction::Report, 101);
    for _ in 0..150 {
        act(&mut ledger, PriceAction::Report, 101);
    }
    let prices = ledger.view().prices().unwrap();
    assert!(prices.replaced.len() <= 13, "{prices:?}");
    assert_eq!(prices.feed_changed_at_ms, changed.set_at_ms);
}

#[test]
fn a_manual_price_is_compared_with_a_live_feed_and_otherwise_with_the_latest_price() {
    let reference = |ledger: &Books, currency: &str| {
        let price = ledger.view().reference_price(currency, ledger.now_ms);
        price.unwrap().map(|price| price.price_nano)
    };
    let mut ledger = Books::new();
    assert_eq!(reference(&ledger, "USD"), None);
    act(&mut ledger, PriceAction::Report, 100);
    act(&mut ledger, PriceAction::Report, 50);
    act(&mut ledger, PriceAction::Override, 55);
    assert_eq!(reference(&ledger, "USD"), Some(50));
    ledger.pass(DAY_MS);
    assert_eq!(reference(&ledger, "USD"), Some(55));
    ledger.done(sample_price("EUR", 45, ledger.now_ms));
    assert_eq!(reference(&ledger, "EUR"), Some(45));
    assert_eq!(reference(&ledger, "USD"), Some(50));
}

/// Returns a ledger in which `a` has a balance and an active PayPal destination, with sale terms in
/// USD.
fn with_seller() -> Books {
    let mut ledger = Books::established(raftpool_ledger::COMMAND_VERSION);
    ledger.done(change_settings(Settings {
        gateway: Some(sample_gateway().into()),
        ..sample_settings()
    }));
    ledger.done(super::sales::credit("a", 1_500_000_000));
    ledger.log_in("t");
    ledger.done(sample_destination("t", "a", Provider::Paypal, 7));
    ledger.done(sign_destination("a", 7));
    ledger.pass(3 * DAY_MS);
    ledger
}

fn is_paid_on_chain(ledger: &Books) -> bool {
    let payable = ledger.view().payable(1, 10).unwrap();
    payable.iter().any(|(miner, _)| miner == "a")
}

#[test]
fn a_seller_is_paid_on_chain_after_a_day_without_a_price_and_until_it_returns() {
    let mut ledger = with_seller();
    act(&mut ledger, PriceAction::Report, 100);
    assert!(!is_paid_on_chain(&ledger));
    ledger.pass(LIFETIME_MS + DAY_MS - 1);
    assert!(!is_paid_on_chain(&ledger));
    ledger.pass(1);
    assert!(is_paid_on_chain(&ledger));
    act(&mut ledger, PriceAction::Report, 500);
    assert!(is_paid_on_chain(&ledger), "a held price is not usable");
    act(&mut ledger, PriceAction::Report, 100);
    assert!(!is_paid_on_chain(&ledger));
}

#[test]
fn a_seller_is_paid_on_chain_while_the_price_is_in_another_currency() {
    let mut ledger = with_seller();
    act(&mut ledger, PriceAction::Report, 100);
    ledger.done(sample_price("EUR", 90, ledger.now_ms));
    assert!(is_paid_on_chain(&ledger));
    act(&mut ledger, PriceAction::Clear, 0);
    assert!(!is_paid_on_chain(&ledger));
}

/// Returns a ledger in which the owner `ann` is logged in to the panel.
fn with_owner(version: u32) -> Books {
    let mut books = Books::of_version(version);
    books.done(create_user(10, "ann", Role::Owner));
    books.done(log_in(10, CredentialKind::PanelSession, "ann"));
    books.author = "ann".into();
    books
}

fn in_panel(books: &Books, action: PriceAction) -> Body {
    as_operator("ann", set(action, usd(100, books.now_ms)))
}

#[test]
fn an_owner_sets_a_price_in_the_panel_from_version_12_and_never_reports_one() {
    let mut earlier = with_owner(ACCESS_VERSION - 1);
    earlier.refused(in_panel(&earlier, PriceAction::Override), SocketOnly);
    assert!(!earlier.view().is_price_set_in_panel().unwrap());

    let mut books = with_owner(ACCESS_VERSION);
    books.refused(in_panel(&books, PriceAction::Report), SocketOnly);
    books.done(in_panel(&books, PriceAction::Override));
    assert_eq!(current(&books), Some(100));
    books.done(in_panel(&books, PriceAction::Clear));
    assert_eq!(current(&books), None);
}

/// Guarantee P13.
#[test]
fn while_two_approvals_are_required_the_price_changes_only_on_the_command_line() {
    let two = |above_atomic, settings| Settings {
        payout_two_approvals: true,
        payout_approval_above_atomic: above_atomic,
        ..settings
    };
    for requirement in [
        change_settings(two(Some(5), sample_settings())),
        change_settings(two(None, sample_settings())),
        add_coin(sample_coin(), two(Some(5), sample_coin_settings())),
    ] {
        let mut books = with_owner(ACCESS_VERSION);
        books.done(requirement);
        for action in [PriceAction::Override, PriceAction::Accept, PriceAction::Clear] {
            let Outcome::Rejected(rejection) = books.run(in_panel(&books, action)) else {
                panic!("{action:?} was accepted");
            };
            assert!(rejection.to_string().contains("only on the command line"));
        }
        act(&mut books, PriceAction::Override, 7);
        assert_eq!(current(&books), Some(7));
    }
}
