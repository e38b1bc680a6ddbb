//! Ordinary payouts with mainnet's amounts and fees (guarantee P18). Any alarm fails a test.

use raftpool_ledger::testing::request_payout;
use raftpool_monero_chain::regtest::{address, integrated_address};

use super::XMR;
use super::simulated::SimulatedPool;
use super::throughput::amount_to;

const HOUR_BLOCKS: u64 = 30;

fn pool_with_limit(limit_atomic: u64) -> SimulatedPool {
    let pool = SimulatedPool::new(&[6 * XMR / 10; 80]);
    pool.ledger.change_settings(|settings| settings.payout_daily_limit_atomic = limit_atomic);
    pool
}

#[tokio::test]
async fn withdrawal_above_the_daily_limit_delays_no_miner() {
    let mut pool = pool_with_limit(10 * XMR);
    let operator = address(1_000);
    pool.ledger.credit(&operator, 14 * XMR);
    let mut withdrawn_atomic = 0;
    for hour in 1..=54 {
        pool.ledger.credit(&address(hour), XMR / 8);
        let transfers = pool.run(HOUR_BLOCKS).await;
        assert!(amount_to(&transfers, &address(hour)) > XMR / 9, "hour {hour}");
        withdrawn_atomic += amount_to(&transfers, &operator);
    }
    assert_eq!(withdrawn_atomic.div_ceil(XMR / 100), 1_400);
}

/// Rigs of about 10 kH/s earn less in an hour than a payout deducts for the fee.
#[tokio::test]
async fn no_transfer_to_a_slow_rig_is_below_its_minimum() {
    let mut pool = pool_with_limit(0);
    let mut unpaid = Vec::new();
    for number in 1..=40 {
        let plain = address(number);
        let payee = if number % 4 == 0 { integrated_address(&plain, number) } else { plain };
        let own_atomic = [0, XMR / 10, XMR][number as usize % 3];
        let minimum_atomic = own_atomic.max(XMR / 100);
        pool.ledger.credit(&payee, minimum_atomic - number * 2_500_000);
        pool.ledger.set_threshold(&payee, own_atomic);
        unpaid.push((payee, minimum_atomic));
    }
    for _ in 0..10 {
        for (payee, _) in &unpaid {
            pool.ledger.credit(payee, 36_000_000);
        }
        let transfers = pool.run(HOUR_BLOCKS).await;
        unpaid.retain(|(payee, minimum_atomic)| {
            let amount_atomic = amount_to(&transfers, payee);
            assert!(amount_atomic == 0 || amount_atomic >= *minimum_atomic, "{amount_atomic}");
            amount_atomic == 0
        });
    }
    assert_eq!(unpaid.len(), 0);
}

#[tokio::test]
async fn balances_that_lack_only_the_fee_wait_without_an_alarm_or_are_paid_on_request() {
    let mut pool = pool_with_limit(0);
    let waiting = [1, 2, 3].map(|id| integrated_address(&address(100), id));
    for payee in &waiting {
        pool.ledger.credit(payee, XMR / 100 + 30_000_000);
    }
    for hour in 1..=10 {
        pool.ledger.credit(&address(hour), XMR / 8);
        assert_eq!(pool.run(HOUR_BLOCKS).await.len(), 1);
    }
    pool.ledger.apply(request_payout(waiting[0].as_str()));
    for payee in &waiting[1..] {
        pool.ledger.credit(payee, XMR / 1_000);
    }
    let transfers = pool.run(HOUR_BLOCKS).await;
    let thousandths = waiting.map(|payee| amount_to(&transfers, &payee) / (XMR / 1_000));
    assert_eq!(thousandths, [9, 10, 10]);
}

#[tokio::test]
async fn part_under_a_daily_limit_reaches_the_minimum_or_waits() {
    // Two other miners leave exactly 2 XMR in the first case, which the fee would reduce.
    for (other, minimum, received) in [(4, 2, 0), (1, 5, 5), (1, 6, 6)] {
        let mut pool = pool_with_limit(10 * XMR);
        for (number, amount) in (1..).zip([other, other, 20]) {
            pool.ledger.credit(&address(number), amount * XMR);
        }
        pool.ledger.set_threshold(&address(3), minimum * XMR);
        let transfers = pool.run(1).await;
        assert_eq!(transfers.len(), if received == 0 { 2 } else { 3 });
        assert_eq!(amount_to(&transfers, &address(3)) / XMR, received);
    }
}
