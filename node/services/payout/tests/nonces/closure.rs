//! A closed coin pays every balance in full, and a shortfall after a move names the former wallet.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, MoveWallet, ReconcilePayouts, Settings};
use raftpool_ledger::testing::{change_settings, close_coin, move_miner_funds};
use raftpool_payout::AlarmKind;

use super::fixtures::{miner, pool, settings};
use super::harness::{PayoutFixture, assert_waiting};
use super::rules::{AMOUNT, run_until_idle, set_threshold};

#[tokio::test]
async fn closed_coin_pays_dust_and_balances_below_their_own_threshold() {
    let chosen = Settings { solo_fee_bps: 1_000, ..settings() };
    let fixture = PayoutFixture::with(chosen.clone());
    fixture.credit(&miner(1), AMOUNT);
    set_threshold(&fixture, 1, 2 * AMOUNT);
    // After the pool's tenth, this is a small part of the network fee of 121.
    fixture.credit(&miner(2), 10);
    let mut driver = fixture.driver();
    run_until_idle(&fixture, &mut driver).await;
    assert!(fixture.payouts().is_empty());

    fixture.apply(close_coin(true));
    // A scheduled job applies the unchanged settings again.
    fixture.apply(change_settings(chosen));
    fixture.finish(&mut driver).await;
    let received = [1, 2].map(|number| fixture.executed_to(&miner(number)));
    assert_eq!(received, [AMOUNT - AMOUNT / 10, 9]);
    assert!(fixture.view(|view| view.is_finished()));
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn closed_coin_without_fees_asks_for_funds() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    fixture.apply(close_coin(true));
    assert_waiting(&fixture.driver().step().await, "the coin is closed, so add funds");
}

#[tokio::test]
async fn shortfall_after_a_move_names_the_former_wallet() {
    let former = miner(9);
    let fixture = PayoutFixture::with(Settings { pool_address: former.clone(), ..settings() });
    fixture.apply(move_miner_funds(Account::Deposits, Account::Mature, &miner(1), AMOUNT));
    fixture.apply(Body::MoveWallet(MoveWallet {
        network: settings().network,
        pool_address: pool().to_string(),
        reason: "test".into(),
        ..MoveWallet::default()
    }));
    let complete =
        ReconcilePayouts { is_complete: true, reason: "test".into(), ..Default::default() };
    fixture.apply(Body::ReconcilePayouts(complete));
    fixture.pause(false);
    let mut driver = fixture.driver();
    run_until_idle(&fixture, &mut driver).await;
    let expected = format!("the former wallet {former} had 0.005 XEL");
    for kind in [AlarmKind::Insolvent, AlarmKind::WalletShortfall] {
        let alarms = driver.alarms.list();
        let is_named = alarms.iter().any(|it| it.kind == kind && it.detail.contains(&expected));
        assert!(is_named, "{kind}: {alarms:?}");
    }
}
