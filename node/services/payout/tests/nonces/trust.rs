//! Tests the start of the pool's wallet history, and wallets whose balance is stale after a
//! reorganization.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::RecordRestore;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{MemoryCluster, import_balance, reserve_payout, sample_payee};
use raftpool_ledger::{COMMAND_VERSION, Cluster, Outcome};
use raftpool_payout::testing::surplus_atomic;
use raftpool_payout::{AlarmKind, PayoutService, Reconciliation, Statements};

use super::chain::STABILITY;
use super::endpoints::CallOutcome;
use super::fixtures::{miner, pool, settings};
use super::harness::PayoutFixture;

const AMOUNT: u64 = 1_000_000;

/// Gives the wallet funds and two transactions from before the pool was created.
fn with_prior_history(fixture: PayoutFixture) -> PayoutFixture {
    let mut chain = fixture.chain.lock();
    chain.mine_for_pool(10 * AMOUNT);
    chain.foreign_spend();
    chain.foreign_spend();
    chain.mine(30);
    for block in &mut chain.blocks {
        block.is_old = true;
    }
    drop(chain);
    fixture
}

fn import(fixture: &PayoutFixture) {
    let import = import_balance(&miner(1), AMOUNT);
    assert_eq!(fixture.propose(import), Outcome::Done);
}

/// Pays the imported balance, loses the ledger, and restores the backup much later.
async fn lose_first_payout(fixture: &mut PayoutFixture, backup: MemoryState) {
    fixture.finish(&mut fixture.driver()).await;
    fixture.mine(200);
    fixture.ledger = Arc::new(MemoryCluster::with_state(backup));
    let begin = Body::RecordRestore(RecordRestore {
        version: COMMAND_VERSION,
        reason: "test".into(),
        ..RecordRestore::default()
    });
    assert_eq!(fixture.propose(begin), Outcome::Done);
    fixture.pause(true);
}

async fn reconciliation(fixture: &PayoutFixture) -> Result<Reconciliation, String> {
    let mut scanner = fixture.scanner();
    scanner.run_steps(50).await;
    fixture.driver().queries().reconciliation().await
}

fn start_nonce(fixture: &PayoutFixture) -> Option<u64> {
    let start = fixture.view(|view| view.wallet_history()).start;
    start.map(|start| start.nonce)
}

/// Replaces the newest `depth` blocks while the wallets keep their current balance and nonce.
fn reorganize(fixture: &PayoutFixture, depth: u64) {
    let mut chain = fixture.chain.lock();
    for wallet in fixture.peer_wallets.iter().chain([&fixture.wallet]) {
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
async fn reconciliation_finds_lost_first_payout_but_not_prior_spends() {
    for has_start in [false, true] {
        let mut fixture = with_prior_history(PayoutFixture::new());
        if has_start {
            fixture.scanner().step().await;
            assert_eq!(start_nonce(&fixture), Some(2));
        }
        import(&fixture);
        let backup = fixture.ledger.state();
        lose_first_payout(&mut fixture, backup).await;
        let found = reconciliation(&fixture).await.unwrap();
        let nonces = Vec::from_iter(found.spends.iter().map(|spend| spend.nonce));
        assert_eq!((nonces, found.problems), (vec![2], vec![]));
        assert_eq!(start_nonce(&fixture), Some(2));
    }
}

#[tokio::test]
async fn start_is_not_stored_while_daemon_or_wallet_lacks_history() {
    let mut fixture = with_prior_history(PayoutFixture::new());
    import(&fixture);
    let backup = fixture.ledger.state();
    lose_first_payout(&mut fixture, backup).await;
    fixture.chain.lock().pruned = Some(150);
    assert!(reconciliation(&fixture).await.unwrap_err().contains("pruned"));
    fixture.chain.lock().pruned = Some(10);
    fixture.wallet.lock().history_from = 150;
    let error = reconciliation(&fixture).await.unwrap_err();
    assert!(error.contains("rescan the wallet"), "{error}");
    assert_eq!(start_nonce(&fixture), None);
    fixture.wallet.lock().history_from = 0;
    assert_eq!(reconciliation(&fixture).await.unwrap().spends.len(), 1);
}

#[tokio::test]
async fn history_of_an_old_ledger_starts_at_its_first_payout() {
    let fixture = with_prior_history(PayoutFixture::not_finalized(settings()));
    fixture.credit(&miner(1), AMOUNT);
    fixture.apply(reserve_payout(1, vec![sample_payee(&miner(1), AMOUNT, AMOUNT - 100)]));
    fixture.finalize();
    fixture.scanner().step().await;
    assert_eq!((start_nonce(&fixture), fixture.chain.lock().nonce()), (Some(1), 2));
}

#[tokio::test]
async fn a_spend_between_the_start_and_the_first_payout_stops_payouts() {
    let fixture = with_prior_history(PayoutFixture::new());
    fixture.scanner().step().await;
    fixture.chain.lock().foreign_spend();
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    driver.run_steps(5).await;
    assert_eq!(driver.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(fixture.payouts(), []);
    fixture.pause(false);
    fixture.finish(&mut driver).await;
}

#[tokio::test]
async fn a_spend_that_becomes_stable_between_two_requests_causes_no_rescan() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let (chain, first_nonce) = (fixture.chain.clone(), fixture.chain.lock().nonce());
    fixture.set_faults(move |method| {
        let mut chain = chain.lock();
        if method == "nonce" && chain.nonce() == first_nonce {
            chain.foreign_spend();
            chain.mine(STABILITY + 1);
        }
        CallOutcome::Succeeds
    });
    let context = fixture.driver().control_loop.context();
    let surplus = surplus_atomic(&context).await;
    assert_eq!(fixture.chain.lock().stable_nonce(), first_nonce + 1);
    assert_eq!(fixture.wallet.lock().rescans, 0, "{surplus:?}");
}

#[tokio::test]
async fn reorged_reward_is_not_surplus_and_one_rescan_corrects_it() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
    fixture.record(hash, height, &miner(2));
    let mut driver = fixture.driver();
    let context = driver.control_loop.context();
    assert_eq!(surplus_atomic(&context).await, Ok(0));
    reorganize(&fixture, 1);
    let error = surplus_atomic(&context).await.unwrap_err();
    assert!(error.contains("rescanning"), "{error}");
    assert_eq!(surplus_atomic(&context).await, Ok(0));
    fixture.finish(&mut driver).await;
    assert_eq!((fixture.wallet.lock().rescans, driver.alarms()), (1, vec![]));
}

#[tokio::test(start_paused = true)]
async fn deposit_waits_for_the_rescan_that_it_causes() {
    let mut fixture = PayoutFixture::new();
    fixture.config.observation_gap = Duration::from_secs(10);
    fixture.chain.lock().deposit(777);
    fixture.mine_to_stability();
    let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
    fixture.record(hash, height, &miner(1));
    let queries = fixture.driver().queries();
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(777));
    reorganize(&fixture, 1);
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(777));
    assert_eq!(fixture.wallet.lock().rescans, 1);
}

#[tokio::test(start_paused = true)]
async fn only_the_leader_checks_a_deposit_with_a_peers_wallet() {
    let mut fixture = PayoutFixture::new();
    fixture.peer_wallets = vec![Arc::default()];
    fixture.chain.lock().deposit(777);
    fixture.mine_to_stability();
    let queries = fixture.driver().queries();
    fixture.wallet.lock().is_offline = true;
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(777));

    let leadership = fixture.ledger.leadership();
    fixture.ledger.set_leadership(Leadership { leader_id: Some(2), ..leadership });
    fixture.peer_wallets[0].lock().cached = 1;
    assert!(queries.wallet_surplus_atomic().await.is_err());
    fixture.wallet.lock().is_offline = false;
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(777));
    assert_eq!(fixture.peer_wallets[0].lock().cached, 1, "a real peer denies clearing its cache");

    fixture.has_wallet = false;
    let surplus = fixture.driver().queries().wallet_surplus_atomic().await;
    assert_eq!(surplus, Err("this node has no wallet".to_owned()));
}

#[tokio::test]
async fn reorged_reward_cannot_be_recorded_as_a_surplus() {
    let fixture = PayoutFixture::new();
    let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
    fixture.record(hash, height, &miner(1));
    let queries = fixture.driver().queries();
    assert_eq!(queries.reconciliation().await.unwrap().differences, []);
    reorganize(&fixture, 1);
    let stated = Statements { surplus_atomic: AMOUNT, ..Statements::default() };
    for cause in ["rescanning", "surplus is only"] {
        let rejection = fixture.repair(&queries, &stated).await.unwrap_err();
        assert!(rejection.contains(cause), "{rejection}");
    }
}

/// Guarantee P4: a deposit of the reward would count it twice once the block is settled.
#[tokio::test]
async fn reward_that_reaches_the_wallet_before_the_ledger_is_not_surplus() {
    let fixture = PayoutFixture::new();
    let driver = fixture.driver();
    let context = driver.control_loop.context();
    let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
    assert_eq!(surplus_atomic(&context).await, Ok(0));
    let found = driver.queries().reconciliation().await.unwrap();
    assert_eq!((found.problems, found.differences), (vec![], vec![]));
    fixture.record(hash, height, &miner(1));
    assert_eq!(surplus_atomic(&context).await, Ok(0));
}

/// Runs a pool for ten minutes, which finds an unordered block every ten seconds.
/// Returns the number of rescans.
async fn rescans_in_busy_pool(are_blocks_merged: bool) -> u32 {
    let mut fixture = PayoutFixture::new();
    fixture.config.observation_gap = Duration::from_secs(10);
    let mut driver = fixture.driver();
    fixture.credit(&miner(1), 100 * AMOUNT);
    for number in 0..60 {
        let hash = raftpool_xelis_chain::Hash([number; 32]);
        let height = fixture.chain.lock().top();
        fixture.chain.lock().unordered.insert(hash, (height, pool().to_string()));
        fixture.record(hash, height, &miner(2));
        fixture.chain.lock().mine_for_pool(AMOUNT);
        fixture.propose(import_balance(&miner(10 + u64::from(number)), AMOUNT));
        fixture.mine_to_stability();
        driver.run_steps(4).await;
        if are_blocks_merged {
            fixture.chain.lock().unordered.remove(&hash);
        }
        fixture.clock.advance(10_000);
        tokio::time::advance(Duration::from_secs(10)).await;
    }
    assert!(fixture.confirmed().len() >= 45, "{}", fixture.confirmed().len());
    assert_eq!(driver.alarms(), []);
    fixture.wallet.lock().rescans
}

#[tokio::test(start_paused = true)]
async fn side_blocks_cause_no_rescan_and_lost_blocks_one_a_minute() {
    assert_eq!(rescans_in_busy_pool(true).await, 0);
    assert_eq!(rescans_in_busy_pool(false).await, 10);
}

/// Executes a payout and undoes it with a reorganization.
async fn undo_a_payout(fixture: &PayoutFixture) {
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    while fixture.chain.lock().mempool.is_empty() {
        assert!(driver.step().await.acted());
    }
    fixture.mine(1);
    reorganize(fixture, 1);
}

#[tokio::test]
async fn wallet_with_stale_nonce_is_reported_and_peer_wallet_is_used() {
    let mut fixture = PayoutFixture::new();
    undo_a_payout(&fixture).await;
    fixture.wallet.lock().stays_stale = true;
    let context = fixture.driver().control_loop.context();
    surplus_atomic(&context).await.unwrap_err();
    let error = surplus_atomic(&context).await.unwrap_err();
    assert!(error.contains("is 1 even after a rescan"), "{error}");
    assert_eq!(fixture.wallet.lock().rescans, 1);

    fixture.peer_wallets = vec![Arc::default()];
    let context = fixture.driver().control_loop.context();
    surplus_atomic(&context).await.unwrap_err();
    assert_eq!(surplus_atomic(&context).await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn node_rescans_stale_wallet_and_raises_alarm_until_fixed() {
    let mut fixture = PayoutFixture::new();
    undo_a_payout(&fixture).await;
    fixture.wallet.lock().stays_stale = true;
    fixture.config = raftpool_payout::PayoutConfig::default();
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
    let is_alarmed = || {
        let mut alarms = service.status().alarms.into_iter();
        alarms.any(|alarm| alarm.kind == AlarmKind::WalletUnusable)
    };
    tokio::time::sleep(Duration::from_secs(40)).await;
    assert!(is_alarmed());
    fixture.wallet.lock().stays_stale = false;
    tokio::time::sleep(Duration::from_secs(360)).await;
    assert!(!is_alarmed());
    assert_eq!(fixture.wallet.lock().rescans, 2);
    service.shutdown().await;
}
