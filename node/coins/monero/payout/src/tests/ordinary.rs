//! Ordinary payouts with mainnet's amounts and fees (guarantee P18). Any alarm fails a test.

use raftpool_ledger::COMMAND_VERSION;
use raftpool_monero_chain::regtest::address;

use super::XMR;
use super::simulated::SimulatedPool;
use super::throughput::amount_to;

const HOUR_BLOCKS: u64 = 30;

fn pool_with_limit(limit_atomic: u64) -> SimulatedPool {
    let pool = SimulatedPool::new(COMMAND_VERSION, &[6 * XMR / 10; 80]);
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
