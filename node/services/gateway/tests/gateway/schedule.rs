//! When sellers are paid, and what they and the operator learn while they wait (guarantees P9, P10,
//! P17 and P18).

use std::collections::BTreeMap;

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_gateway::Status;
use raftpool_gateway::fake::Fault;
use raftpool_ledger::Clock;
use raftpool_ledger::command::NotificationKind::{PayoutFailed, PayoutHeld, Security};
use raftpool_ledger::command::Provider::{Paypal, Stripe};
use raftpool_ledger::command::{GatewaySettings, SaleState, SecurityEvent};
use raftpool_ledger::sales::PROVIDERS;
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::testing::{pause_gateway, sample_price, set_paused};
use raftpool_testkit::{Random, cases, seed};

use crate::fixture::GatewayFixture;
use crate::sellers::{COIN, SELLERS, address, established, terms};

#[tokio::test]
async fn a_steady_miner_has_one_sale_a_day() {
    let mut pool = GatewayFixture::with_sellers(Paypal, terms()).await;
    for _ in 0..60 {
        pool.credit(2, 3 * COIN);
        pool.pass_hours(1).await;
    }
    assert_eq!(pool.received(2), [2_000, 7_114, 7_056]);
    pool.credit(2, 10 * COIN);
    let [next] = pool.view(|view| view.due_sales(pool.clock.now_ms())).try_into().unwrap();
    let at_ms = pool.paid()[2].created_ms + DAY_MS;
    assert_eq!(next.blocker, Some(Blocker::Scheduled { at_ms }));
    assert_eq!((pool.alarm_kinds(), pool.is_delayed), (vec![], false));
}

#[tokio::test]
async fn parts_follow_each_other_and_reach_the_miners_minimum() {
    let mut pool = GatewayFixture::with_sellers(Stripe, terms()).await;
    pool.set_minimum(3, 100 * COIN);
    pool.set_minimum(4, 600 * COIN);
    for (seller, coins) in [(2, 101), (3, 101), (4, 601)] {
        pool.credit(seller, coins * COIN);
    }
    pool.pass_hours(1).await;
    pool.approve_all();
    pool.pass_hours(1).await;
    assert_eq!(pool.received(2), [2_000, 7_898]);
    assert_eq!(pool.received(3), [9_800]);
    assert_eq!(pool.received(4), [50_000], "no sale could reach this minimum");
}

#[tokio::test]
async fn payments_continue_after_a_refill_without_a_command_or_a_second_approval() {
    for provider in PROVIDERS {
        let mut pool = GatewayFixture::with_sellers(provider, established()).await;
        pool.fake.set_balance(6_000);
        pool.credit(2, 200 * COIN);
        pool.pass_hours(1).await;
        pool.approve_all();
        pool.credit(3, 100 * COIN);
        pool.credit(4, 50 * COIN);
        for hour in 1..=72 {
            pool.pass_hours(1).await;
            assert_eq!(pool.alarm_kinds(), [AlarmKind::GatewayUnavailable], "hour {hour}");
            assert!(pool.is_delayed && pool.alarms[0].detail.contains("insufficient funds"));
            assert_eq!(pool.fake.unfunded_payments().len(), hour);
            assert_eq!(pool.view(|view| view.payable(1, 10)), []);
            pool.elect();
        }
        assert_eq!(pool.received(4), [4_900], "the remaining funds cover this balance");
        pool.fake.set_balance(100_000);
        pool.pass_hours(1).await;
        assert_eq!([pool.received(2), pool.received(3)], [[19_600], [9_800]]);
        assert_eq!((pool.alarm_kinds(), pool.is_delayed), (vec![], false));
        assert_eq!([pool.events(2, PayoutFailed), pool.events(3, PayoutFailed)], [[], []]);
    }
}

#[tokio::test]
async fn an_accepted_payment_that_lacks_funds_is_tried_again_too() {
    let mut pool = GatewayFixture::start(Paypal).await;
    pool.fake.set_next_status(Status::Returned);
    pool.fake.set_item(0, "FAILED", "INSUFFICIENT_FUNDS");
    pool.step_after(0).await;
    assert_eq!(pool.alarm_kinds(), [AlarmKind::GatewayUnavailable]);
    pool.pass_hours(1).await;
    pool.assert_paid_once();
    assert_eq!(pool.alarms, []);
}

#[tokio::test]
async fn a_gateway_that_cannot_pay_is_delayed_and_pays_nothing_on_chain() {
    let faults: [fn(&mut GatewayFixture); 7] = [
        |pool| pool.apply(pause_gateway(Paypal, true)),
        |pool| pool.apply(set_paused(true, "test")),
        |pool| pool.fake.set_down(true),
        |pool| pool.fake.fail_next(Fault::Forbidden),
        |pool| (0..9).for_each(|_| pool.fake.fail_next(Fault::ErrorBefore)),
        |pool| pool.apply(sample_price("USD", 1, pool.clock.now_ms() + 1 - 30 * DAY_MS)),
        |pool| pool.deps.keys = None,
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut pool = GatewayFixture::start(Paypal).await;
        fault(&mut pool);
        pool.elect();
        pool.pass_hours(3).await;
        assert!(pool.is_delayed && pool.paid().is_empty(), "fault {number}");
        assert_eq!(pool.view(|view| view.payable(1, 10)), []);
    }
}

#[tokio::test]
async fn large_sales_delay_no_small_miner_whatever_the_operator_decides() {
    let mut pool = GatewayFixture::with_sellers(Paypal, established()).await;
    pool.credit(2, 556 * COIN);
    pool.credit(3, 556 * COIN);
    pool.pass_hours(1).await;
    pool.credit(4, 50 * COIN);
    pool.pass_hours(1).await;
    assert_eq!(pool.received(4), [4_900]);
    assert_eq!(pool.view(|view| view.daily_sales_minor(pool.clock.now_ms())), 4_900);
    pool.resolve(&pool.unapproved()[0], SaleState::Returned);
    pool.pass_hours(1).await;
    pool.approve_all();
    pool.credit(5, 50 * COIN);
    pool.pass_hours(12).await;
    assert_eq!([2, 3, 5].map(|it| pool.received(it)), [vec![], vec![50_000], vec![4_900]]);
    assert_eq!((pool.alarm_kinds(), pool.is_delayed), (vec![], false));
}

#[tokio::test]
async fn sales_beyond_the_daily_limit_wait_for_the_next_day_and_are_a_backlog() {
    for approval_above_minor in [0, 50_000] {
        let terms = GatewaySettings { approval_above_minor, ..established() };
        let mut pool = GatewayFixture::with_sellers(Stripe, terms).await;
        let sent =
            |pool: &GatewayFixture| SELLERS.iter().flat_map(|it| pool.received(*it)).sum::<u64>();
        for seller in SELLERS {
            pool.credit(seller, 400 * COIN);
        }
        pool.pass_hours(1).await;
        pool.approve_all();
        pool.pass_hours(7).await;
        assert_eq!(pool.alarms, []);
        for _ in 0..2 {
            pool.pass_hours(1).await;
            assert_eq!((pool.alarm_kinds(), pool.is_delayed), (vec![AlarmKind::SaleBacklog], true));
            pool.elect();
        }
        assert!(sent(&pool) <= 100_000);
        pool.pass_hours(15).await;
        assert_eq!((sent(&pool), pool.alarm_kinds()), (4 * 39_200, vec![]));
    }
}

#[tokio::test]
async fn rest_of_the_daily_limit_is_sold_and_the_longest_wait_is_the_backlog() {
    let terms = GatewaySettings { approval_above_minor: 50_000, ..established() };
    let mut pool = GatewayFixture::with_sellers(Stripe, terms).await;
    for seller in [2, 3, 4] {
        pool.credit(seller, 400 * COIN);
    }
    pool.pass_hours(5).await;
    // The three amounts add up to the limit of 1,000 USD.
    assert_eq!([2, 3, 4].map(|seller| pool.received(seller)), [[39_200], [39_200], [21_600]]);
    assert_eq!(pool.alarms, []);
    pool.credit(5, 400 * COIN);
    pool.pass_hours(4).await;
    assert_eq!(pool.alarm_kinds(), [AlarmKind::SaleBacklog]);
}

#[tokio::test]
async fn a_first_attempt_has_a_current_price_and_a_retry_keeps_its_amount() {
    // 200 coins are approved for 196 USD, which holds within the spread of 2 %.
    for (price_nano, cents, coins) in [
        (700_000_000, 13_720, 200),
        (2_000_000_000, 19_600, 100),
        (985_000_000, 19_600, 200),
        (1_020_000_000, 19_600, 200),
    ] {
        let mut pool = GatewayFixture::with_sellers(Paypal, established()).await;
        pool.credit(2, 200 * COIN);
        pool.pass_hours(1).await;
        pool.set_price(price_nano);
        pool.credit(2, 100 * COIN);
        pool.pass_hours(12).await;
        assert_eq!(pool.states(), [SaleState::Reserved]);
        pool.approve_all();
        pool.fake.fail_next(Fault::DropBefore);
        pool.pass_hours(1).await;
        pool.set_price(500_000_000);
        pool.pass_hours(2).await;
        assert_eq!(pool.received(2), [cents]);
        assert_eq!(pool.view(|view| view.miner(&address(2))).unwrap().sold_atomic, coins * COIN);
        assert_eq!((pool.alarm_kinds(), pool.events(2, PayoutFailed)), (vec![], vec![]));
    }
}

#[tokio::test]
async fn a_miner_learns_of_an_unclaimed_payment_at_once_and_only_once() {
    let mut pool = GatewayFixture::with_sellers(Paypal, established()).await;
    pool.fake.set_next_status(Status::Unclaimed);
    pool.fake.set_item(0, "UNCLAIMED", "RECEIVER_UNCONFIRMED");
    pool.credit(2, 50 * COIN);
    pool.credit(3, 50 * COIN);
    let sent_ms = pool.clock.now_ms() + HOUR_MS;
    pool.pass_hours(5).await;
    let [held] = pool.events(2, PayoutHeld).try_into().unwrap();
    assert!(held.name.contains("RECEIVER_UNCONFIRMED"), "{held:?}");
    assert_eq!((held.time_ms, held.effective_at_ms), (sent_ms, sent_ms + DAY_MS));
    assert_eq!((pool.received(3), pool.is_delayed), (vec![4_900], false));
}

#[tokio::test]
async fn a_deleted_stripe_account_concerns_only_its_miner() {
    let mut pool = GatewayFixture::with_sellers(Stripe, established()).await;
    pool.fake.delete_account(&pool.destination(2));
    pool.credit(2, 50 * COIN);
    pool.credit(3, 50 * COIN);
    pool.pass_hours(1).await;
    assert_eq!((pool.received(3), pool.alarm_kinds()), (vec![4_900], vec![]));
    assert!(pool.events(2, PayoutFailed)[0].name.contains("closed or disconnected"));
    pool.pass_hours(24).await;
    let events = pool.events(2, Security);
    let removal = events.iter().find(|it| it.security() == SecurityEvent::DestinationRemoved);
    assert_eq!(removal.unwrap().provider(), Stripe);
}

#[tokio::test]
async fn a_key_that_cannot_read_accounts_is_the_pools_fault() {
    let mut pool = GatewayFixture::with_sellers(Stripe, established()).await;
    pool.fake.restrict_key();
    pool.fake.fail_next(Fault::Invalid);
    pool.credit(2, 50 * COIN);
    pool.pass_hours(1).await;
    assert_eq!((pool.alarm_kinds(), pool.is_delayed), (vec![AlarmKind::GatewayPaused], true));
    let (_, destination) = pool.view(|view| view.destination(&address(2))).unwrap();
    assert_eq!(destination.returns, 0);
}

#[tokio::test]
async fn any_week_keeps_the_limit_the_price_and_the_minimum_and_ends_with_everyone_paid() {
    let mut random = Random::new(seed(1));
    for _ in 0..cases(10) {
        let provider = PROVIDERS[random.below(2) as usize];
        let mut pool = GatewayFixture::with_sellers(provider, terms()).await;
        pool.set_minimum(2, 60 * COIN);
        let mut prices = BTreeMap::from([(0, 1_000_000_000)]);
        for _ in 0..7 * 24 {
            let seller = SELLERS[random.below(4) as usize];
            match random.below(16) {
                0 => pool.credit(seller, random.below(700 * COIN) + 1),
                1 => pool.fake.set_balance(random.below(150_000)),
                2 => pool.apply(pause_gateway(provider, random.below(4) == 0)),
                3 => pool.unapproved().iter().for_each(|it| pool.resolve(it, SaleState::Returned)),
                4 | 5 => pool.approve_all(),
                6 | 7 => {
                    let price_nano = 800_000_000 + random.below(400_000_000);
                    pool.set_price(price_nano);
                    prices.insert(pool.clock.now_ms(), price_nano);
                }
                8 => drop(pool.elect()),
                _ => pool.credit(seller, random.below(10 * COIN) + 1),
            }
            pool.pass_hours(1).await;
        }
        pool.resume();
        pool.fake.set_balance(u64::MAX);
        for _ in 0..18 * 4 {
            pool.approve_all();
            pool.step_after(6 * HOUR_MS).await;
        }
        check_payments(&pool, &prices);
    }
}

fn check_payments(pool: &GatewayFixture, prices: &BTreeMap<u64, u64>) {
    let mut sent_by_day = BTreeMap::<u64, u64>::new();
    for charge in pool.fake.charges() {
        let payment = &charge.payment;
        *sent_by_day.entry(payment.created_ms / DAY_MS).or_default() += charge.amount_minor;
        let sale = pool.view(|view| view.sale_by_key(&payment.key)).unwrap();
        let (_, price_nano) = prices.range(..payment.created_ms).next_back().unwrap();
        let worth = u128::from(sale.amount_atomic) * u128::from(*price_nano) / 10_u128.pow(15);
        assert!((worth * 96 / 100..=worth).contains(&charge.amount_minor.into()), "{sale:?}");
        assert!(charge.amount_minor >= 2_000, "{sale:?}");
        assert!(charge.amount_minor <= 10_000 || sale.approval.is_some(), "{sale:?}");
        assert!(sale.miner != address(2) || sale.amount_atomic >= 60 * COIN, "{sale:?}");
    }
    assert!(sent_by_day.values().all(|cents| *cents <= 100_000), "{sent_by_day:?}");
    for seller in SELLERS {
        let miner = pool.view(|view| view.miner(&address(seller))).unwrap();
        let minimum_coins = if seller == 2 { 61 } else { 26 };
        assert!(miner.balance_atomic + miner.selling_atomic < minimum_coins * COIN, "{miner:?}");
    }
    assert_eq!(pool.view(|view| view.verify()), []);
}
