//! Tests the start of the pool's wallet history, and wallets whose balance is stale after a
//! reorganization.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BeginAnew, ImportBalances, OpeningBalance};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::MemoryCluster;
use raftpool_ledger::{COMMAND_VERSION, Outcome};
use raftpool_payout::testing::{queries, surplus_atomic};
use raftpool_payout::{AlarmKind, PayoutService, Reconciliation};

use super::endpoints::Fate;
use super::fixtures::{miner, pool, settings};
use super::world::World;

const AMOUNT: u64 = 1_000_000;

/// Gives the wallet funds and two transactions from before the pool was created.
fn with_past(world: World) -> World {
    let mut chain = world.chain.lock();
    chain.mine_for_pool(10 * AMOUNT);
    chain.foreign_spend();
    chain.foreign_spend();
    chain.mine(30);
    for block in &mut chain.blocks {
        block.is_old = true;
    }
    drop(chain);
    world
}

fn import(world: &World) {
    let import = Body::ImportBalances(ImportBalances {
        balances: vec![OpeningBalance {
            miner: miner(1),
            amount_atomic: AMOUNT,
            threshold_atomic: 0,
        }],
        reason: "test".into(),
        is_undo: false,
    });
    assert_eq!(world.propose(import), Outcome::Done);
}

/// Pays the imported balance, loses the ledger, and restores the backup much later.
async fn lose_first_payout(world: &mut World, backup: MemoryState) {
    world.finish(&mut world.driver()).await;
    world.mine(200);
    world.ledger = Arc::new(MemoryCluster::with_state(backup));
    let begin = Body::BeginAnew(BeginAnew { version: COMMAND_VERSION, reason: "test".into() });
    assert_eq!(world.propose(begin), Outcome::Done);
    world.pause(true);
}

async fn reconciliation(world: &World) -> Result<Reconciliation, String> {
    let mut scanner = world.scanner();
    for _ in 0..50 {
        scanner.step().await;
    }
    queries(&world.driver().control_loop).reconciliation().await
}

fn start_nonce(world: &World) -> Option<u64> {
    let start = world.view(|view| view.wallet_history()).start;
    start.map(|start| start.nonce)
}

/// Replaces the newest `depth` blocks while the wallets keep their current balance and nonce.
fn reorganize(world: &World, depth: u64) {
    let mut chain = world.chain.lock();
    for wallet in world.peer_wallets.iter().chain([&world.wallet]) {
        wallet.lock().stale = Some((chain.balance(), chain.nonce()));
    }
    let first = chain.top() + 1 - depth;
    for height in first..=chain.top() {
        let hash = chain.blocks[height as usize].hash;
        chain.unordered.insert(hash, (height, pool().to_string()));
    }
    chain.reorder(depth, false);
}

#[tokio::test]
async fn a_lost_first_payout_is_found_without_a_block_and_the_wallets_past_is_not() {
    for has_start in [false, true] {
        let mut world = with_past(World::new());
        if has_start {
            world.scanner().step().await;
            assert_eq!(start_nonce(&world), Some(2));
        }
        import(&world);
        let backup = world.ledger.state();
        lose_first_payout(&mut world, backup).await;
        let found = reconciliation(&world).await.unwrap();
        let nonces = Vec::from_iter(found.spends.iter().map(|spend| spend.nonce));
        assert_eq!((nonces, found.problems), (vec![2], vec![]));
        assert_eq!(start_nonce(&world), Some(2));
    }
}

#[tokio::test]
async fn no_start_is_stored_while_the_daemon_or_the_wallet_lacks_the_history_for_it() {
    let mut world = with_past(World::new());
    import(&world);
    let backup = world.ledger.state();
    lose_first_payout(&mut world, backup).await;
    world.chain.lock().pruned = Some(150);
    assert!(reconciliation(&world).await.unwrap_err().contains("pruned"));
    world.chain.lock().pruned = Some(10);
    world.wallet.lock().history_from = 150;
    let error = reconciliation(&world).await.unwrap_err();
    assert!(error.contains("rescan the wallet"), "{error}");
    assert_eq!(start_nonce(&world), None);
    world.wallet.lock().history_from = 0;
    assert_eq!(reconciliation(&world).await.unwrap().spends.len(), 1);
}

#[tokio::test]
async fn a_pool_pays_before_finalization_and_then_starts_at_its_first_payout() {
    let world = with_past(World::not_finalized(settings()));
    let (mut driver, mut scanner) = (world.driver(), world.scanner());
    for _ in 0..2 {
        world.credit(&miner(1), AMOUNT);
        scanner.step().await;
        world.finish(&mut driver).await;
    }
    assert_eq!((world.confirmed().len(), start_nonce(&world)), (2, None));
    world.finalize();
    scanner.step().await;
    assert_eq!(start_nonce(&world), Some(2));
}

#[tokio::test]
async fn a_spend_between_the_start_and_the_first_payout_stops_payouts() {
    let world = with_past(World::new());
    world.scanner().step().await;
    world.chain.lock().foreign_spend();
    world.credit(&miner(1), AMOUNT);
    let mut driver = world.driver();
    for _ in 0..5 {
        driver.step().await;
    }
    assert_eq!(driver.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(world.payouts(), []);
    world.pause(false);
    world.finish(&mut driver).await;
}

#[tokio::test]
async fn the_reward_of_a_lost_block_is_no_deposit_and_one_rescan_corrects_it() {
    let world = World::new();
    world.credit(&miner(1), AMOUNT);
    let (hash, height) = world.chain.lock().mine_for_pool(AMOUNT);
    world.record(hash, height, &miner(2));
    let mut driver = world.driver();
    let context = driver.control_loop.context();
    assert_eq!(surplus_atomic(&context).await, Ok(0));
    reorganize(&world, 1);
    let error = surplus_atomic(&context).await.unwrap_err();
    assert!(error.contains("rescanning"), "{error}");
    assert_eq!(surplus_atomic(&context).await, Ok(0));
    world.finish(&mut driver).await;
    assert_eq!((world.wallet.lock().rescans, driver.alarms()), (1, vec![]));
}

/// Executes a payout and undoes it with a reorganization.
async fn undo_a_payout(world: &World) {
    world.credit(&miner(1), AMOUNT);
    let mut driver = world.driver();
    while world.chain.lock().mempool.is_empty() {
        assert!(driver.step().await.acted());
    }
    world.mine(1);
    reorganize(world, 1);
}

#[tokio::test]
async fn a_wallet_whose_nonce_stays_wrong_is_named_and_a_peers_is_used() {
    let mut world = World::new();
    undo_a_payout(&world).await;
    world.wallet.lock().stays_stale = true;
    let context = world.driver().control_loop.context();
    surplus_atomic(&context).await.unwrap_err();
    let error = surplus_atomic(&context).await.unwrap_err();
    assert!(error.contains("is 1 even after a rescan"), "{error}");
    assert_eq!(world.wallet.lock().rescans, 1);

    world.peer_wallets = vec![Arc::default()];
    let context = world.driver().control_loop.context();
    surplus_atomic(&context).await.unwrap_err();
    assert_eq!(surplus_atomic(&context).await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn each_node_rescans_its_own_wallet_and_raises_an_alarm_until_that_helps() {
    let mut world = World::new();
    undo_a_payout(&world).await;
    world.wallet.lock().stays_stale = true;
    world.config = raftpool_payout::PayoutConfig::default();
    let parts = world.parts(world.ledger.clone(), None);
    let service = PayoutService::start(world.config.clone(), parts).unwrap();
    let is_alarmed = || {
        let mut alarms = service.status().alarms.into_iter();
        alarms.any(|alarm| alarm.kind == AlarmKind::WalletUnusable)
    };
    tokio::time::sleep(Duration::from_secs(40)).await;
    assert!(is_alarmed());
    world.wallet.lock().stays_stale = false;
    tokio::time::sleep(Duration::from_secs(360)).await;
    assert!(!is_alarmed());
    assert_eq!(world.wallet.lock().rescans, 2);
    service.shutdown().await;
}

#[tokio::test]
async fn a_peer_without_the_new_requests_signs_only_until_finalization() {
    let mut world = World::not_finalized(settings());
    (world.has_wallet, world.peer_wallets) = (false, vec![Arc::default()]);
    world.set_fates(|call| match call {
        "wallet nonce" | "rescan" => Fate::Fails,
        _ => Fate::Works,
    });
    world.credit(&miner(1), AMOUNT);
    let mut driver = world.driver();
    world.finish(&mut driver).await;
    world.finalize();
    assert!(surplus_atomic(&driver.control_loop.context()).await.is_err());
}
