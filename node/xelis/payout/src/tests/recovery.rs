//! Payouts make progress without an operator (guarantee P10), and an abandoned payout is never paid
//! twice (P3).

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::{Address, EXTRA_DATA_BYTES_MAX, Network};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AbandonPayout, BeginAnew, Settings};
use raftpool_ledger::{COMMAND_VERSION, Outcome};
use tokio::time::{Instant, advance};

use super::endpoints::{Fate, WalletState, fee};
use super::fixtures::{address, miner, settings};
use super::world::{Node, World};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::testing::surplus_atomic;
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutService};

/// Steps the driver until a transaction is in the mempool.
async fn send(world: &World, driver: &mut Node<PayoutDriver>) {
    for _ in 0..4 {
        driver.step().await;
    }
    let pending = world.chain.lock().mempool.len();
    assert_eq!(pending, 1, "{:?}", driver.step().await);
}

/// Follows the runbook: pause, force-abandon, resume.
fn abandon(world: &World) {
    world.pause(true);
    let abandon = AbandonPayout {
        payout_id: world.open().unwrap().id,
        reason: "stuck".into(),
        keeps_nonce: true,
    };
    assert_eq!(world.propose(Body::AbandonPayout(abandon)), Outcome::Done);
    world.pause(false);
}

/// Sets the fee that blocks require, and that the wallet estimates, for one payee.
fn require_fee(world: &World, fee_atomic: u64) {
    world.chain.lock().fee_min = fee_atomic;
    world.wallet.lock().extra_fee = fee_atomic - fee(1);
}

#[tokio::test]
async fn an_abandoned_payout_that_executes_is_charged_however_far_its_successor_has_come() {
    for steps_of_successor in 0..4 {
        let world = World::new();
        world.credit(&miner(1), 1_000_000);
        world.credit(&miner(2), 5_000_000);
        let mut driver = world.driver();
        send(&world, &mut driver).await;
        abandon(&world);
        world.clock.advance(1_000);
        for _ in 0..steps_of_successor {
            driver.step().await;
        }
        world.mine(1);
        world.finish(&mut driver).await;
        assert_eq!(world.confirmed().iter().map(|each| each.id).collect::<Vec<_>>(), [1]);
        assert_eq!(world.view(|view| view.payouts_paused()), None);

        world.credit(&miner(1), 1_000_000);
        world.finish(&mut driver).await;
        assert_eq!((world.confirmed().len(), driver.alarms()), (2, vec![]));
    }
}

#[tokio::test]
async fn during_an_upgrade_nothing_is_paid_until_the_execution_can_be_charged() {
    let world = World::not_finalized(settings());
    world.credit(&miner(1), 1_000_000);
    let mut driver = world.driver();
    send(&world, &mut driver).await;
    abandon(&world);
    // Fund the wallet, so that it could pay twice.
    world.chain.lock().mine_for_pool(9_000_000);
    for _ in 0..100 {
        world.mine(1);
        world.clock.advance(100);
        driver.step().await;
    }
    assert_eq!(driver.alarms(), [AlarmKind::AbandonedExecuted]);
    assert_eq!(world.payouts().len(), 1);
    world.finalize();
    world.finish(&mut driver).await;
    driver.step().await;
    assert_eq!((world.confirmed().len(), driver.alarms()), (1, vec![]));
}

#[tokio::test]
async fn an_execution_of_an_abandoned_payout_that_a_reorder_undoes_is_not_charged() {
    let world = World::new();
    world.credit(&miner(1), 1_000_000);
    let mut driver = world.driver();
    send(&world, &mut driver).await;
    abandon(&world);
    world.mine(3);
    assert!(!driver.step().await.acted());
    world.chain.lock().reorder(5, false);
    world.finish(&mut driver).await;
    assert_eq!(world.confirmed()[0].id, 2);
}

#[tokio::test]
async fn a_small_rise_of_the_fee_after_signing_does_not_delay_the_payout() {
    let world = World::new();
    world.credit(&miner(1), 1_000_000);
    let mut driver = world.driver();
    send(&world, &mut driver).await;
    require_fee(&world, fee(1) * 11 / 10);
    world.mine(1);
    assert_eq!(world.chain.lock().executed().count(), 1);
    world.finish(&mut driver).await;
}

#[tokio::test(start_paused = true)]
async fn an_underpriced_payout_names_the_cause_and_is_signed_again_when_daemons_drop_it() {
    let world = World::new();
    world.credit(&miner(1), 1_000_000);
    let mut driver = world.driver();
    send(&world, &mut driver).await;
    require_fee(&world, 170);
    for _ in 0..60 {
        world.mine(1);
        advance(Duration::from_secs(1)).await;
        driver.step().await;
    }
    let alarm = driver.alarms.list().pop().unwrap();
    assert!(
        alarm.detail.contains("fee of 0.00000121 XEL")
            && alarm.detail.contains("require 0.0000017 XEL"),
        "{alarm:?}"
    );
    assert_eq!(world.open().unwrap().variants.len(), 1, "a pending one is never replaced");

    world.chain.lock().mempool.clear();
    world.finish(&mut driver).await;
    let variants = &world.confirmed()[0].variants;
    assert_eq!(variants.iter().map(|each| each.fee_atomic).collect::<Vec<_>>(), [121, 187]);
    assert_eq!(world.miner(&miner(1)).network_fees_atomic, 187);
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn a_fee_above_the_budget_or_a_dead_wallet_does_not_keep_the_stored_bytes_back() {
    for is_wallet_dead in [false, true] {
        let world = World::new();
        world.credit(&miner(1), 1_000_000);
        let mut driver = world.driver();
        send(&world, &mut driver).await;
        require_fee(&world, if is_wallet_dead { 170 } else { 221 });
        if is_wallet_dead {
            world.set_fates(|call| if call == "build" { Fate::Fails } else { Fate::Works });
        }
        world.chain.lock().mempool.clear();
        driver.step().await;
        assert_eq!(world.chain.lock().mempool.len(), 1);
        require_fee(&world, fee(1));
        world.finish(&mut driver).await;
        assert_eq!(world.confirmed()[0].variants.len(), 1);
    }
}

/// Uses the default timing. The first peer's wallet has the same fault as the leader's.
#[tokio::test(start_paused = true)]
async fn a_peers_wallet_signs_within_30_s_whatever_is_wrong_with_the_leaders() {
    let faults: [fn(&mut WalletState); 6] = [
        |wallet| wallet.hangs = true,
        |wallet| wallet.is_offline = true,
        |wallet| wallet.behind = 20,
        |wallet| wallet.address = Some(miner(9)),
        |wallet| wallet.refuses_all = Some("UNSPECIFIED"),
        |wallet| wallet.spoil = Some(|built| built.nonce += 1),
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut world = World::new();
        world.config = PayoutConfig::default();
        world.peer_wallets = vec![Arc::default(), Arc::default()];
        fault(&mut world.wallet.lock());
        fault(&mut world.peer_wallets[0].lock());
        world.credit(&miner(1), 1_000_000);
        let (mut driver, began) = (world.driver(), Instant::now());
        while world.chain.lock().mempool.is_empty() {
            assert!(began.elapsed() < Duration::from_secs(30), "fault {number}");
            if !driver.step().await.acted() {
                advance(world.config.step_interval).await;
            }
        }
        assert_eq!(world.peer_wallets[1].lock().builds, 1);
        world.finish(&mut driver).await;
        assert_eq!(driver.alarms(), [], "fault {number}");
    }
}

#[tokio::test]
async fn a_leader_without_a_wallet_pays_as_soon_as_a_peer_has_one() {
    let mut world = World::new();
    (world.has_wallet, world.peer_wallets) = (false, vec![Arc::default()]);
    world.peer_wallets[0].lock().is_offline = true;
    world.credit(&miner(1), 1_000_000);
    let mut driver = world.driver();
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NoWallet]);
    world.peer_wallets[0].lock().is_offline = false;
    world.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn a_wallet_that_cannot_be_reconnected_is_an_alarm_until_it_can() {
    let mut world = World::new();
    world.config = PayoutConfig::default();
    world.wallet.lock().is_offline = true;
    world.set_fates(|call| if call == "reconnect" { Fate::Fails } else { Fate::Works });
    let parts = world.parts(world.ledger.clone(), None);
    let service = PayoutService::start(world.config.clone(), parts).unwrap();
    let alarms = || service.status().alarms.iter().map(|alarm| alarm.kind).collect::<Vec<_>>();
    tokio::time::sleep(Duration::from_secs(35)).await;
    assert_eq!(alarms(), [AlarmKind::WalletUnusable]);
    world.set_fates(|_| Fate::Works);
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!((alarms(), world.wallet.lock().is_offline), (vec![], false));
    service.shutdown().await;
}

#[tokio::test]
async fn integrated_addresses_are_split_over_payouts_by_the_size_of_their_data() {
    let world = World::with(Settings { payout_interval_ms: 0, ..settings() });
    for id in 0..120 {
        let data = [&[0, 1, 255][..], &[b'x'; 254], &[id]].concat();
        let payee = Address::with_data(*address(1).public_key(), data, Network::Devnet).unwrap();
        world.credit(payee.as_str(), 1_000_000);
    }
    world.finish(&mut world.driver()).await;
    let payees: Vec<usize> = world.confirmed().iter().map(|each| each.payees.len()).collect();
    let fitting = EXTRA_DATA_BYTES_MAX / (258 + 69);
    assert_eq!(payees, [120 - fitting, fitting]);
}

#[tokio::test]
async fn the_surplus_is_the_same_at_every_step_of_a_payout() {
    let world = World::new();
    world.credit(&miner(1), 1_000_000);
    world.chain.lock().mine_for_pool(777);
    let (hash, height) = world.chain.lock().mine_for_pool(50_000);
    world.record(hash, height, &miner(2));
    let mut driver = world.driver();
    let context = driver.control_loop.context();
    while !world.is_all_paid() {
        assert_eq!(surplus_atomic(&context).await, Ok(777));
        driver.step().await;
        world.mine(1);
    }
    world.wallet.lock().missing = 800;
    assert_eq!(surplus_atomic(&context).await, Ok(-23));
}

#[tokio::test]
async fn a_chain_that_advances_whenever_the_wallet_is_asked_does_not_stall_payouts() {
    let world = std::sync::Arc::new(World::new());
    world.credit(&miner(1), 1_000_000);
    let weak = std::sync::Arc::downgrade(&world);
    world.set_fates(move |call| {
        if let Some(world) = weak.upgrade().filter(|_| call == "topoheight") {
            world.mine(1);
        }
        super::endpoints::Fate::Works
    });
    world.finish(&mut world.driver()).await;
    assert_eq!(world.confirmed().len(), 1);
}

#[tokio::test]
async fn a_lost_first_payout_is_found_although_the_scanner_has_passed_it() {
    let (lost, mut restored) = (World::new(), World::new());
    for world in [&lost, &restored] {
        world.credit(&miner(1), 1_000_000);
    }
    lost.finish(&mut lost.driver()).await;
    lost.mine(100);
    restored.chain = lost.chain.clone();
    restored
        .propose(Body::BeginAnew(BeginAnew { version: COMMAND_VERSION, reason: "test".into() }));
    let mut scanner = restored.scanner();
    for _ in 0..50 {
        scanner.step().await;
    }
    let queries = raftpool_payout::testing::queries(&restored.driver().control_loop);
    let found = queries.reconciliation().await.unwrap();
    let [spend] = &found.spends[..] else {
        panic!("{found:?}");
    };
    let scanned = restored.view(|view| view.network_fees()).unwrap();
    assert!(spend.topoheight < scanned.last_topoheight);
    assert_eq!(spend.payees[0].address, miner(1));
}
