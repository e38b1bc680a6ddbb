//! Payouts make progress without an operator (guarantee P10), and an abandoned payout is never paid
//! twice (P3).

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{RecordRestore, Settings};
use raftpool_ledger::testing::abandon_payout;
use raftpool_ledger::{COMMAND_VERSION, Outcome};
use raftpool_payout::testing::{PayoutDriver, surplus_atomic};
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutService};
use raftpool_payout_testkit::Node;
use raftpool_xelis_chain::{Address, EXTRA_DATA_BYTES_MAX, Network};
use tokio::time::{Instant, advance};

use super::endpoints::{CallOutcome, WalletState, fee};
use super::fixtures::{address, miner, settings};
use super::harness::PayoutFixture;

/// Steps the driver until a transaction is in the mempool.
async fn send(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>) {
    driver.run_steps(4).await;
    let pending = fixture.chain.lock().mempool.len();
    assert_eq!(pending, 1, "{:?}", driver.step().await);
}

/// Follows the runbook: pause, force-abandon, resume.
fn abandon(fixture: &PayoutFixture) {
    fixture.pause(true);
    assert_eq!(
        fixture.propose(abandon_payout(fixture.open_payout().unwrap().id, "stuck", true)),
        Outcome::Done
    );
    fixture.pause(false);
}

/// Sets the fee that blocks require, and that the wallet estimates, for one payee.
fn require_fee(fixture: &PayoutFixture, fee_atomic: u64) {
    fixture.chain.lock().fee_min = fee_atomic;
    fixture.wallet.lock().extra_fee = fee_atomic - fee(1);
}

#[tokio::test]
async fn executed_abandoned_payout_is_charged_at_any_stage_of_successor() {
    for steps_of_successor in 0..4 {
        let fixture = PayoutFixture::new();
        fixture.credit(&miner(1), 1_000_000);
        fixture.credit(&miner(2), 5_000_000);
        let mut driver = fixture.driver();
        send(&fixture, &mut driver).await;
        abandon(&fixture);
        fixture.clock.advance(1_000);
        for _ in 0..steps_of_successor {
            driver.step().await;
        }
        fixture.mine(1);
        fixture.finish(&mut driver).await;
        assert_eq!(fixture.confirmed().iter().map(|each| each.id).collect::<Vec<_>>(), [1]);
        assert_eq!(fixture.view(|view| view.payouts_paused()), None);

        fixture.credit(&miner(1), 1_000_000);
        fixture.finish(&mut driver).await;
        assert_eq!((fixture.confirmed().len(), driver.alarms()), (2, vec![]));
    }
}

#[tokio::test]
async fn abandoned_payout_reverted_by_reorg_is_not_charged() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    send(&fixture, &mut driver).await;
    abandon(&fixture);
    fixture.mine(3);
    assert!(!driver.step().await.acted());
    fixture.chain.lock().reorder(5, false);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.confirmed()[0].id, 2);
}

#[tokio::test]
async fn small_fee_increase_after_signing_does_not_delay_payout() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    send(&fixture, &mut driver).await;
    require_fee(&fixture, fee(1) * 11 / 10);
    fixture.mine(1);
    assert_eq!(fixture.chain.lock().executed().count(), 1);
    fixture.finish(&mut driver).await;
}

#[tokio::test(start_paused = true)]
async fn underpriced_payout_raises_alarm_and_is_signed_again_once_dropped() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    send(&fixture, &mut driver).await;
    require_fee(&fixture, 170);
    for _ in 0..60 {
        fixture.mine(1);
        advance(Duration::from_secs(1)).await;
        driver.step().await;
    }
    let alarm = driver.alarms.list().pop().unwrap();
    assert!(
        alarm.detail.contains("fee of 0.00000121 XEL")
            && alarm.detail.contains("require 0.0000017 XEL"),
        "{alarm:?}"
    );
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1, "a pending one is never replaced");

    fixture.chain.lock().mempool.clear();
    fixture.finish(&mut driver).await;
    let variants = &fixture.confirmed()[0].variants;
    assert_eq!(variants.iter().map(|each| each.fee_atomic).collect::<Vec<_>>(), [121, 187]);
    assert_eq!(fixture.miner(&miner(1)).network_fees_atomic, 187);
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn stored_transaction_is_resent_despite_high_fee_or_dead_wallet() {
    for is_wallet_dead in [false, true] {
        let fixture = PayoutFixture::new();
        fixture.credit(&miner(1), 1_000_000);
        let mut driver = fixture.driver();
        send(&fixture, &mut driver).await;
        require_fee(&fixture, if is_wallet_dead { 170 } else { 221 });
        if is_wallet_dead {
            fixture.set_faults(|call| {
                if call == "build" { CallOutcome::Fails } else { CallOutcome::Succeeds }
            });
        }
        fixture.chain.lock().mempool.clear();
        driver.step().await;
        assert_eq!(fixture.chain.lock().mempool.len(), 1);
        require_fee(&fixture, fee(1));
        fixture.finish(&mut driver).await;
        assert_eq!(fixture.confirmed()[0].variants.len(), 1);
    }
}

/// Uses the default timing. The first peer's wallet has the same fault as the leader's.
#[tokio::test(start_paused = true)]
async fn peer_wallet_signs_within_30_s_for_any_leader_wallet_fault() {
    let faults: [fn(&mut WalletState); 6] = [
        |wallet| wallet.hangs = true,
        |wallet| wallet.is_offline = true,
        |wallet| wallet.lag = 20,
        |wallet| wallet.address = Some(miner(9)),
        |wallet| wallet.build_error = Some("UNSPECIFIED"),
        |wallet| wallet.corrupt = Some(|built| built.nonce += 1),
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut fixture = PayoutFixture::new();
        fixture.config = PayoutConfig::default();
        fixture.peer_wallets = vec![Arc::default(), Arc::default()];
        fault(&mut fixture.wallet.lock());
        fault(&mut fixture.peer_wallets[0].lock());
        fixture.credit(&miner(1), 1_000_000);
        let mut driver = fixture.driver();
        let started = Instant::now();
        while fixture.chain.lock().mempool.is_empty() {
            assert!(started.elapsed() < Duration::from_secs(30), "fault {number}");
            if !driver.step().await.acted() {
                advance(fixture.config.step_interval).await;
            }
        }
        assert_eq!(fixture.peer_wallets[1].lock().builds, 1);
        fixture.finish(&mut driver).await;
        assert_eq!(driver.alarms(), [], "fault {number}");
    }
}

#[tokio::test]
async fn leader_without_wallet_pays_once_peer_wallet_is_available() {
    let mut fixture = PayoutFixture::new();
    (fixture.has_wallet, fixture.peer_wallets) = (false, vec![Arc::default()]);
    fixture.peer_wallets[0].lock().is_offline = true;
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NoWallet]);
    fixture.peer_wallets[0].lock().is_offline = false;
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn offline_wallet_raises_alarm_until_reconnected() {
    let mut fixture = PayoutFixture::new();
    fixture.config = PayoutConfig::default();
    fixture.wallet.lock().is_offline = true;
    fixture.set_faults(|call| {
        if call == "reconnect" { CallOutcome::Fails } else { CallOutcome::Succeeds }
    });
    let parts = fixture.deps(fixture.ledger.clone(), None);
    let service = PayoutService::start(fixture.config.clone(), parts).unwrap();
    let alarms = || service.status().alarms.iter().map(|alarm| alarm.kind).collect::<Vec<_>>();
    tokio::time::sleep(Duration::from_secs(35)).await;
    assert_eq!(alarms(), [AlarmKind::WalletUnusable]);
    fixture.set_faults(|_| CallOutcome::Succeeds);
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!((alarms(), fixture.wallet.lock().is_offline), (vec![], false));
    service.shutdown().await;
}

#[tokio::test]
async fn integrated_addresses_are_split_across_payouts_by_data_size() {
    let fixture = PayoutFixture::with(Settings { payout_interval_ms: 0, ..settings() });
    for id in 0..120 {
        let data = [&[0, 1, 255][..], &[b'x'; 254], &[id]].concat();
        let payee = Address::with_data(*address(1).public_key(), data, Network::Devnet).unwrap();
        fixture.credit(payee.as_str(), 1_000_000);
    }
    fixture.finish(&mut fixture.driver()).await;
    let payees: Vec<usize> = fixture.confirmed().iter().map(|each| each.payees.len()).collect();
    let fitting = EXTRA_DATA_BYTES_MAX / (258 + 69);
    assert_eq!(payees, [120 - fitting, fitting]);
}

#[tokio::test]
async fn surplus_is_constant_throughout_payout() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    fixture.chain.lock().deposit(777);
    fixture.mine_to_stability();
    let (hash, height) = fixture.chain.lock().mine_for_pool(50_000);
    fixture.record(hash, height, &miner(2));
    let mut driver = fixture.driver();
    let context = driver.control_loop.context();
    while !fixture.is_all_paid() {
        assert_eq!(surplus_atomic(&context).await, Ok(777));
        driver.step().await;
        fixture.mine(1);
    }
    fixture.wallet.lock().shortfall = 800;
    assert_eq!(surplus_atomic(&context).await, Ok(-23));
}

#[tokio::test]
async fn chain_advancing_during_wallet_calls_does_not_stall_payouts() {
    let fixture = std::sync::Arc::new(PayoutFixture::new());
    fixture.credit(&miner(1), 1_000_000);
    let weak = std::sync::Arc::downgrade(&fixture);
    fixture.set_faults(move |call| {
        if let Some(fixture) = weak.upgrade().filter(|_| call == "topoheight") {
            fixture.mine(1);
        }
        super::endpoints::CallOutcome::Succeeds
    });
    fixture.finish(&mut fixture.driver()).await;
    assert_eq!(fixture.confirmed().len(), 1);
}

#[tokio::test]
async fn lost_first_payout_is_found_after_scanner_passed_it() {
    let lost = PayoutFixture::new();
    let mut restored = PayoutFixture::new();
    for fixture in [&lost, &restored] {
        fixture.credit(&miner(1), 1_000_000);
    }
    lost.finish(&mut lost.driver()).await;
    lost.mine(100);
    restored.chain = lost.chain.clone();
    restored.propose(Body::RecordRestore(RecordRestore {
        version: COMMAND_VERSION,
        reason: "test".into(),
        ..RecordRestore::default()
    }));
    let mut scanner = restored.scanner();
    scanner.run_steps(50).await;
    let queries = restored.driver().queries();
    let found = queries.reconciliation().await.unwrap();
    let [spend] = &found.spends[..] else {
        panic!("{found:?}");
    };
    let scanned = restored.view(|view| view.network_fees()).unwrap();
    assert!(spend.topoheight < scanned.last_topoheight);
    assert_eq!(spend.payees[0].address, miner(1));
}
