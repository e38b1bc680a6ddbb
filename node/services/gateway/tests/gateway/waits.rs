//! Shortages, high minimums and approvals that last for days (guarantees P9 and P17).

use raftpool_alarms::AlarmKind::GatewayUnavailable;
use raftpool_base::time::DAY_MS;
use raftpool_ledger::Clock;
use raftpool_ledger::command::GatewaySettings;
use raftpool_ledger::command::Provider::Paypal;
use raftpool_ledger::testing::hold_address;

use crate::fixture::{GatewayFixture, MINER};
use crate::sellers::{COIN, address, established, terms};

/// Returns a pool whose provider could not pay seller 2, whose balance now needs approval.
async fn unfunded() -> GatewayFixture {
    let mut pool = GatewayFixture::with_sellers(Paypal, established()).await;
    pool.fake.set_balance(100);
    pool.credit(2, 61 * COIN);
    pool.pass_hours(1).await;
    pool.credit(2, 70 * COIN);
    assert!(is_reported(&pool));
    pool
}

fn is_reported(pool: &GatewayFixture) -> bool {
    pool.alarm_kinds().contains(&GatewayUnavailable)
}

/// Passes the hours, and returns in how many of them the shortage was reported.
async fn reported_hours(pool: &mut GatewayFixture, hours: u64) -> u64 {
    let mut reported = 0;
    for _ in 0..hours {
        pool.pass_hours(1).await;
        reported += u64::from(is_reported(pool));
    }
    reported
}

#[tokio::test]
async fn a_shortage_lasts_while_the_due_sales_await_approval() {
    let mut pool = unfunded().await;
    assert_eq!(reported_hours(&mut pool, 100).await, 100);
    assert!(pool.is_delayed);
    pool.fake.set_balance(100_000);
    pool.approve_all();
    assert_eq!(reported_hours(&mut pool, 1).await, 0);
    assert_eq!(pool.received(2), [12_838]);
}

#[tokio::test]
async fn a_shortage_ends_permanently_when_nobody_is_due() {
    let mut pool = unfunded().await;
    pool.pass_hours(60).await;
    pool.apply(hold_address(&address(2), true));
    assert_eq!(reported_hours(&mut pool, 25).await, 0);
    pool.credit(3, 200 * COIN);
    assert_eq!(reported_hours(&mut pool, 2).await, 0);
}

#[tokio::test]
async fn any_payment_ends_a_shortage_whose_last_rejection_is_old() {
    let mut pool = unfunded().await;
    pool.pass_hours(60).await;
    pool.fake.set_balance(100_000);
    pool.credit(3, 25 * COIN);
    assert_eq!((reported_hours(&mut pool, 1).await, pool.received(3)), (0, vec![2_450]));
}

/// Returns how many payments each of two sellers with 49 USD a day has received after ten days
/// beside a seller whose minimum is nearly the daily limit, and that seller's cents.
async fn beside_a_high_minimum(hour_of_day: u64) -> ([usize; 2], u64) {
    let terms = GatewaySettings {
        daily_limit_minor: 50_000,
        approval_above_minor: 50_000,
        ..established()
    };
    let mut pool = GatewayFixture::with_sellers(Paypal, terms).await;
    pool.set_minimum(2, 490 * COIN);
    pool.pass_hours(hour_of_day).await;
    for day in 0..10 {
        if day > 0 {
            pool.credit(2, 500 * COIN);
        }
        pool.credit(3, 50 * COIN);
        pool.credit(4, 50 * COIN);
        pool.pass_hours(24).await;
    }
    let on_time =
        |seller| pool.received(seller).into_iter().filter(|cents| *cents == 4_900).count();
    ([3, 4].map(on_time), pool.received(2).iter().sum())
}

#[tokio::test]
async fn a_minimum_of_nearly_the_daily_limit_delays_no_other_seller() {
    for hour_of_day in [0, 12, 23] {
        let (on_time, large_cents) = beside_a_high_minimum(hour_of_day).await;
        assert_eq!((on_time, large_cents), ([10, 10], 9 * 25_000), "from hour {hour_of_day}");
    }
}

#[tokio::test]
async fn an_approval_at_the_miners_minimum_survives_a_higher_price() {
    let mut pool = GatewayFixture::with_sellers(Paypal, established()).await;
    pool.set_price(2_000_000_000);
    pool.set_minimum(2, 75 * COIN);
    pool.credit(2, 76 * COIN);
    pool.pass_hours(1).await;
    pool.set_price(2_100_000_000);
    pool.approve_all();
    pool.pass_hours(2).await;
    assert_eq!(pool.received(2), [14_896]);
    let now_ms = pool.clock.now_ms();
    assert_eq!(pool.view(|view| view.approved_sales(now_ms + DAY_MS)), []);
}

#[tokio::test]
async fn an_approval_needs_only_its_own_amount_of_the_daily_limit() {
    let terms = GatewaySettings {
        daily_limit_minor: 40_000,
        max_minor: 40_000,
        first_max_minor: 40_000,
        approval_above_minor: 14_000,
        ..terms()
    };
    let mut pool = GatewayFixture::with_sellers(Paypal, terms).await;
    // The fixture's own miner would also become due at the higher price.
    pool.apply(hold_address(MINER, true));
    pool.set_price(2_000_000_000);
    pool.set_minimum(2, 75 * COIN);
    pool.credit(2, 76 * COIN);
    pool.credit(3, 63 * COIN);
    pool.credit(4, 63 * COIN);
    pool.pass_hours(1).await;
    assert_eq!([3, 4].map(|seller| pool.received(seller)), [[12_348], [12_348]]);

    // 153.04 USD of the limit are left, and the miner's minimum is now worth 154.35 USD.
    pool.set_price(2_100_000_000);
    pool.approve_all();
    pool.pass_hours(2).await;
    assert_eq!(pool.received(2), [14_896]);
}
