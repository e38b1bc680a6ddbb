//! The leader does not spend what a miner owes the pool (guarantee P4).

use std::time::Duration;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, BonusPeriod, BonusRules, Incentives, NetworkFeePayer, ReverseMove, Settings,
};
use raftpool_ledger::testing::{change_settings, move_funds, move_miner_funds};
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutService};
use tokio::time::sleep;

use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;

const FEES: u64 = 500_000;
const DEBT: u64 = 300_000;

/// Returns a pool that has paid some fees to a wrong address and reversed that.
async fn with_debt() -> PayoutFixture {
    let fixture = PayoutFixture::with(Settings { solo_fee_bps: 1_000, ..settings() });
    fixture.credit(&miner(1), 10 * FEES);
    fixture.apply(move_miner_funds(Account::FeesSolo, Account::Mature, &miner(2), DEBT));
    let index = fixture.view(|view| view.index());
    fixture.finish(&mut fixture.driver()).await;
    fixture.apply(Body::ReverseMove(ReverseMove { index, reason: "test".into() }));
    fixture
}

/// Returns what the wallet holds beyond the balances of the pool's miners.
fn cash(fixture: &PayoutFixture) -> u64 {
    let balances: u64 = (1..=3).map(|number| fixture.miner(&miner(number)).balance_atomic).sum();
    fixture.chain.lock().balance().checked_sub(balances).expect("the wallet covers the miners")
}

/// Checks that the leader pays out all of its cash, and no more.
async fn check_cash_is_paid(fixture: &PayoutFixture) {
    assert_ne!(cash(fixture), 0);
    fixture.pause(true);
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let service = PayoutService::start(PayoutConfig::default(), deps).unwrap();
    sleep(Duration::from_secs(60)).await;
    assert_eq!(cash(fixture), 0);
    service.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn fee_recipients_receive_no_debt() {
    let fixture = with_debt().await;
    assert_eq!(fixture.view(|view| view.pool_fees()).available_atomic, cash(&fixture));
    let fee_recipients_bps = [(miner(3), 10_000)].into();
    fixture.apply(change_settings(Settings { fee_recipients_bps, ..settings() }));
    check_cash_is_paid(&fixture).await;
}

#[tokio::test(start_paused = true)]
async fn bonus_includes_no_debt() {
    let fixture = with_debt().await;
    let bonus = Some(BonusRules { period: BonusPeriod::Week.into(), ..BonusRules::default() });
    let incentives = Some(Box::new(Incentives { bonus, ..Incentives::default() }));
    fixture.apply(change_settings(Settings { incentives, ..settings() }));
    fixture.apply(move_funds(Account::FeesSolo, Account::Bonus, FEES));
    fixture.credit(&miner(1), FEES);
    fixture.clock.advance(7 * DAY_MS);
    check_cash_is_paid(&fixture).await;
}

#[tokio::test]
async fn network_fee_waits_for_cash_in_any_fund() {
    let fixture = with_debt().await;
    fixture.apply(move_miner_funds(Account::FeesSolo, Account::Mature, &miner(3), cash(&fixture)));
    let network_fee_payer = NetworkFeePayer::Pool.into();
    fixture.apply(change_settings(Settings { network_fee_payer, ..settings() }));
    fixture.clock.advance(DAY_MS);
    let mut driver = fixture.driver();
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::PoolFeesTooLow]);

    fixture.chain.lock().deposit(1_000);
    fixture.mine_to_stability();
    fixture.apply(move_funds(Account::Deposits, Account::Reserve, 1_000));
    super::rules::run_until_idle(&fixture, &mut driver).await;
    assert!(fixture.executed_to(&miner(3)) >= FEES - DEBT);
    assert_eq!(driver.alarms(), []);
}
