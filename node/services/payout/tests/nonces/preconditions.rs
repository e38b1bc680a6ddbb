//! Preconditions for reserving and signing a payout, and payee selection.

use raftpool_ledger::Outcome;
use raftpool_ledger::testing::abandon_payout;
use raftpool_ledger::view::PayoutStatus;
use raftpool_payout::{AlarmKind, PayoutStep};
use raftpool_xelis_chain::{BuiltTransaction, Hash, PeersNeeded};

use super::fixtures::{THRESHOLD, miner, pool, settings};
use super::harness::{PayoutFixture, assert_waiting};

const AMOUNT: u64 = 500_000;

fn fixture_with_balance() -> PayoutFixture {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    fixture
}

/// Asserts that nothing is reserved and that the wait reason contains `expected`. Returns the
/// active alarms.
async fn assert_blocked(fixture: &PayoutFixture, expected: &str) -> Vec<AlarmKind> {
    let mut driver = fixture.driver();
    for _ in 0..5 {
        match driver.step().await {
            PayoutStep::Waiting(reason) if reason.contains(expected) => {}
            step => panic!("expected to wait for `{expected}`, but: {step:?}"),
        }
    }
    assert!(fixture.payouts().is_empty());
    driver.alarms()
}

#[tokio::test]
async fn balance_below_threshold_is_not_paid() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), THRESHOLD - 1);
    assert_blocked(&fixture, "no balance has reached the payout threshold").await;
}

#[tokio::test]
async fn pause_stops_reserving_signing_and_sending() {
    let fixture = fixture_with_balance();
    fixture.pause(true);
    assert_blocked(&fixture, "paused: by the test").await;
    fixture.pause(false);
    let mut driver = fixture.driver();
    assert!(driver.step().await.acted());
    fixture.pause(true);
    assert!(!driver.step().await.acted());
    assert_eq!(fixture.wallet.lock().builds, 0);
    fixture.pause(false);
    assert!(driver.step().await.acted());
    fixture.pause(true);
    assert!(!driver.step().await.acted());
    assert!(fixture.chain.lock().submitted.is_empty());
    fixture.pause(false);
    driver.step().await;
    fixture.pause(true);
    // A transaction that was already sent is still tracked to confirmation.
    for _ in 0..30 {
        driver.step().await;
        fixture.mine(1);
    }
    assert_eq!(fixture.confirmed().len(), 1);
}

#[tokio::test]
async fn payout_interval_is_respected() {
    let fixture = fixture_with_balance();
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    fixture.clock.advance(1000);
    fixture.credit(&miner(2), AMOUNT);
    fixture.finish(&mut driver).await;
    fixture.credit(&miner(3), AMOUNT);
    let first = fixture.payouts()[0].reserved_at_ms;
    let now_ms = raftpool_ledger::Clock::now_ms(fixture.clock.as_ref());
    assert!(now_ms >= first);
    if now_ms < first + 1000 {
        let step = driver.step().await;
        assert!(
            matches!(&step, PayoutStep::Waiting(reason) if reason.contains("due in")),
            "{step:?}"
        );
        fixture.clock.advance(1000);
    }
    assert!(matches!(driver.step().await, PayoutStep::Reserved { .. }));
}

#[tokio::test]
async fn missing_wallet_raises_alarm_only_when_payout_is_due() {
    let mut fixture = PayoutFixture::new();
    fixture.has_wallet = false;
    fixture.credit(&miner(1), THRESHOLD - 1);
    assert_eq!(assert_blocked(&fixture, "no balance has reached").await, []);
    fixture.credit(&miner(1), AMOUNT);
    assert_eq!(assert_blocked(&fixture, "has no wallet").await, [AlarmKind::NoWallet]);
    fixture.has_wallet = true;
    fixture.finish(&mut fixture.driver()).await;
}

#[tokio::test]
async fn blocks_mined_during_wallet_check_do_not_block_payout() {
    let fixture = fixture_with_balance();
    let chain = fixture.chain.clone();
    fixture.set_faults(move |call| {
        if call == "is_online" {
            chain.lock().mine(20);
        }
        super::endpoints::CallOutcome::Succeeds
    });
    fixture.finish(&mut fixture.driver()).await;
}

#[tokio::test]
async fn wrong_offline_or_lagging_wallet_is_not_used() {
    let fixture = fixture_with_balance();
    fixture.wallet.lock().address = Some(miner(9));
    assert_eq!(
        assert_blocked(&fixture, "the wallet's address is").await,
        [AlarmKind::WalletAddress]
    );
    fixture.wallet.lock().address = None;
    fixture.wallet.lock().is_offline = true;
    assert_eq!(assert_blocked(&fixture, "not connected").await, []);
    fixture.wallet.lock().is_offline = false;
    fixture.wallet.lock().lag = 11;
    assert_eq!(assert_blocked(&fixture, "the wallet is at topoheight").await, []);
    fixture.wallet.lock().lag = 0;
    fixture.finish(&mut fixture.driver()).await;
}

#[tokio::test]
async fn insolvent_wallet_blocks_payouts() {
    let fixture = fixture_with_balance();
    // The small balance is not due, but still counts as a liability.
    fixture.credit(&miner(2), THRESHOLD - 1);
    fixture.wallet.lock().shortfall = 1;
    assert_eq!(
        assert_blocked(&fixture, "the pool owes").await,
        [AlarmKind::Insolvent, AlarmKind::WalletShortfall]
    );
    fixture.wallet.lock().shortfall = 0;
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn insolvency_is_reported_at_once_unless_a_transaction_may_execute() {
    for may_execute in [false, true] {
        let fixture = fixture_with_balance();
        let mut driver = fixture.driver();
        if may_execute {
            driver.run_steps(2).await;
            fixture.pause(true);
            assert_eq!(fixture.propose(abandon_payout(1, "test", true)), Outcome::Done);
            fixture.pause(false);
            fixture.clock.advance(1_000);
        }
        fixture.wallet.lock().shortfall = 1_000;
        let step = driver.step().await;
        assert!(step.to_string().contains("the pool owes"), "{step}");
        assert_eq!(driver.alarms().contains(&AlarmKind::Insolvent), !may_execute);
    }
}

#[tokio::test]
async fn unsettled_rewards_do_not_count_towards_solvency() {
    let fixture = fixture_with_balance();
    let (hash, height) = fixture.chain.lock().mine_for_pool(5_000);
    fixture.record(hash, height, &miner(2));
    fixture.wallet.lock().shortfall = 1_000;
    let mut driver = fixture.driver();
    for _ in 0..2 {
        let step = driver.step().await;
        assert!(step.to_string().contains("the pool owes"), "{step}");
        // The ledger and the chain may briefly disagree about a block.
        assert_eq!(driver.alarms(), []);
    }
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::Insolvent, AlarmKind::WalletShortfall]);
    assert!(fixture.payouts().is_empty());
    fixture.wallet.lock().shortfall = 0;
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn wallet_holding_exactly_its_block_rewards_is_solvent() {
    let fixture = fixture_with_balance();
    let (hash, height) = fixture.chain.lock().mine_for_pool(5_000);
    fixture.record(hash, height, &miner(2));
    // An unordered block and a block unknown to the chain have paid nothing.
    let unordered = Hash([5; 32]);
    let pool = pool().as_str().to_owned();
    let mut driver = fixture.driver();
    fixture.chain.lock().unordered.insert(unordered, (height, pool));
    fixture.record(unordered, height, &miner(2));
    fixture.record(Hash([6; 32]), height, &miner(2));
    assert!(driver.step().await.to_string().contains("rescanning"));
    assert!(driver.step().await.acted());
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn unstable_nonce_or_lagging_daemon_blocks_payouts() {
    let fixture = fixture_with_balance();
    // Fund the foreign spend, so that the pool stays solvent.
    fixture.chain.lock().mine_for_pool(10);
    fixture.chain.lock().foreign_spend();
    assert_blocked(&fixture, "1 at the chain tip, 0 at the stable topoheight").await;
    fixture.mine_to_stability();
    let top = fixture.chain.lock().top();
    fixture.chain.lock().peers_top = Some(top + 6);
    assert_blocked(&fixture, "its best peer").await;
    fixture.chain.lock().peers_top = Some(top + 5);
    fixture.finish(&mut fixture.driver()).await;
    assert_eq!(fixture.confirmed()[0].nonce, 1);
}

#[tokio::test]
async fn daemon_without_peers_blocks_payouts_unless_allowed() {
    let mut fixture = fixture_with_balance();
    fixture.chain.lock().has_no_peers = true;
    fixture.peers_needed = PeersNeeded::Always;
    assert_blocked(&fixture, "has no peers").await;
    fixture.peers_needed = PeersNeeded::Never;
    fixture.finish(&mut fixture.driver()).await;
}

#[tokio::test]
async fn mismatched_address_or_network_blocks_payouts() {
    let foreign = raftpool_ledger::command::Settings { pool_address: miner(8), ..settings() };
    let fixture = PayoutFixture::with(foreign);
    fixture.credit(&miner(1), AMOUNT);
    assert_eq!(assert_blocked(&fixture, "pool wallet address").await, [AlarmKind::SettingsDiffer]);
    let foreign = raftpool_ledger::command::Settings { network: "testnet".into(), ..settings() };
    let fixture = PayoutFixture::with(foreign);
    fixture.credit(&miner(1), AMOUNT);
    assert_eq!(assert_blocked(&fixture, "network").await, [AlarmKind::SettingsDiffer]);
}

#[tokio::test]
async fn stale_ledger_state_blocks_payouts() {
    let fixture = fixture_with_balance();
    fixture.ledger.fail_linearize("no quorum");
    assert_blocked(&fixture, "no quorum").await;
    fixture.ledger.heal();
    fixture.finish(&mut fixture.driver()).await;
}

#[tokio::test]
async fn pool_address_is_never_paid() {
    let fixture = fixture_with_balance();
    fixture.credit(pool().as_str(), 9_000_000);
    let mut driver = fixture.driver();
    for _ in 0..60 {
        driver.step().await;
        fixture.mine(1);
        fixture.clock.advance(100);
    }
    assert_eq!(fixture.confirmed().len(), 1);
    assert_eq!(fixture.confirmed()[0].payees.len(), 1);
    assert_eq!(fixture.miner(pool().as_str()).balance_atomic, 9_000_000);
}

#[tokio::test]
async fn payee_limit_selects_oldest_balances_first() {
    let fixture = PayoutFixture::with(raftpool_ledger::command::Settings {
        payout_payees_max: 3,
        ..settings()
    });
    for number in 1..=8 {
        fixture.credit(&miner(number), AMOUNT + number);
    }
    let mut driver = fixture.driver();
    driver.step().await;
    let payees: Vec<String> =
        fixture.open_payout().unwrap().payees.iter().map(|payee| payee.address.clone()).collect();
    assert_eq!(payees, [miner(1), miner(2), miner(3)]);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.confirmed().len(), 3);
}

#[tokio::test]
async fn full_transaction_of_255_payees_is_paid() {
    let fixture = PayoutFixture::new();
    for number in 1..=260 {
        let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
        fixture.record(hash, height, &miner(number));
    }
    fixture.mine_to_stability();
    let mut settler = fixture.settler();
    while settler.step().await.acted() {}
    fixture.finish(&mut fixture.driver()).await;
    let sizes: Vec<usize> = fixture.confirmed().iter().map(|payout| payout.payees.len()).collect();
    assert_eq!(sizes, [5, 255]);
}

#[tokio::test]
async fn balances_too_small_for_fee_are_deferred() {
    let fixture = PayoutFixture::with(raftpool_ledger::command::Settings {
        payout_threshold_atomic: 100,
        ..settings()
    });
    fixture.credit(&miner(1), 50_000);
    // This miner's share of the fee budget would exceed a tenth of its balance.
    fixture.credit(&miner(2), 600);
    let mut driver = fixture.driver();
    driver.step().await;
    let payees = fixture.open_payout().unwrap().payees;
    assert_eq!(payees.len(), 1);
    assert_eq!(payees[0].address, miner(1));
    for _ in 0..60 {
        driver.step().await;
        fixture.mine(1);
        fixture.clock.advance(100);
    }
    let step = driver.step().await;
    assert!(
        matches!(&step, PayoutStep::Waiting(reason) if reason.contains("network fee")),
        "{step:?}"
    );
    assert_eq!(fixture.miner(&miner(2)).balance_atomic, 600);
}

#[tokio::test]
async fn corrupt_transaction_is_not_stored_and_no_payee_is_quarantined() {
    let corruptions: [fn(&mut BuiltTransaction); 6] = [
        |built| built.nonce += 1,
        |built| built.source = miner(9),
        |built| built.hash = Hash([1; 32]),
        |built| built.fee_atomic += 1,
        |built| built.transfers[0].1 += 1,
        |built| built.transfers.push((miner(9), 1)),
    ];
    for (number, corrupt) in corruptions.into_iter().enumerate() {
        let fixture = fixture_with_balance();
        fixture.wallet.lock().corrupt = Some(corrupt);
        let mut driver = fixture.driver();
        driver.run_steps(20).await;
        let alarms = driver.alarms();
        assert_eq!(alarms, [AlarmKind::BuildFailing], "corruption {number}");
        let payouts = fixture.payouts();
        assert_eq!(payouts.len(), 1, "corruption {number}");
        assert_eq!(payouts[0].status, PayoutStatus::Reserved);
        assert!(payouts[0].variants.is_empty());
        assert!(fixture.chain.lock().submitted.is_empty());
        fixture.wallet.lock().corrupt = None;
        fixture.finish(&mut driver).await;
        assert_eq!(driver.alarms(), []);
    }
}

#[tokio::test]
async fn rejected_payee_does_not_block_others() {
    let fixture = PayoutFixture::new();
    for number in 1..=9 {
        fixture.credit(&miner(number), AMOUNT);
    }
    fixture.wallet.lock().rejected_payees.insert(miner(4));
    let mut driver = fixture.driver();
    let paid = |number: u64| fixture.miner(&miner(number)).paid_atomic > 0;
    for _ in 0..600 {
        if (1..=9).filter(|number| *number != 4).all(paid) && fixture.open_payout().is_none() {
            break;
        }
        if !driver.step().await.acted() {
            fixture.mine(1);
            fixture.clock.advance(200);
        }
    }
    fixture.check_ledger();
    assert!((1..=9).filter(|number| *number != 4).all(paid), "{:?}", driver.alarms());
    assert!(!paid(4));
    driver.run_steps(40).await;
    assert!(driver.alarms().contains(&AlarmKind::PayeeQuarantined), "{:?}", driver.alarms());
    assert_eq!(fixture.miner(&miner(4)).balance_atomic, AMOUNT);
}

/// The official wallet's error kinds that are unrelated to payees and funds, and one unknown kind.
const WALLET_ERROR_KINDS: [&str; 9] = [
    "CIPHERTEXT_DECODE",
    "DATABASE_ERROR",
    "NETWORK_ERROR",
    "BALANCE_NOT_FOUND",
    "ASSET_NOT_TRACKED",
    "NOT_ENOUGH_FUNDS",
    "FEE_MAX",
    "UNSPECIFIED",
    "SOMETHING_NEW",
];

#[tokio::test]
async fn internal_wallet_errors_quarantine_no_payee() {
    for kind in WALLET_ERROR_KINDS {
        let fixture = PayoutFixture::new();
        for number in 1..=3 {
            fixture.credit(&miner(number), AMOUNT);
        }
        fixture.wallet.lock().build_error = Some(kind);
        let mut driver = fixture.driver();
        for _ in 0..60 {
            driver.step().await;
            fixture.clock.advance(1_000);
        }
        assert_eq!(driver.alarms(), [AlarmKind::BuildFailing], "{kind}");
        assert_eq!(fixture.open_payout().unwrap().payees.len(), 3, "{kind}");
        fixture.wallet.lock().build_error = None;
        fixture.finish(&mut driver).await;
        assert_eq!((driver.alarms(), fixture.confirmed().len()), (vec![], 1));
    }
}

#[tokio::test(start_paused = true)]
async fn payout_waits_for_fresh_funds_without_an_alarm() {
    let fixture = fixture_with_balance();
    fixture.wallet.lock().funds = Some(0);
    let mut driver = fixture.driver();
    driver.step().await;
    for _ in 0..super::chain::STABILITY {
        assert_waiting(&driver.step().await, "cannot spend its newest funds until");
        assert_eq!(driver.alarms(), []);
        fixture.mine(1);
        tokio::time::advance(fixture.config.stall_timeout).await;
    }
    fixture.wallet.lock().funds = None;
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.payouts().len(), 1);
}

#[tokio::test]
async fn insufficient_funds_do_not_exclude_largest_balance() {
    let fixture = PayoutFixture::new();
    for number in 1..=4 {
        fixture.credit(&miner(number), AMOUNT * number);
    }
    // Enough for all but the largest balance.
    fixture.wallet.lock().funds = Some(AMOUNT * 7 / 2);
    let mut driver = fixture.driver();
    driver.run_steps(5).await;
    fixture.mine_to_stability();
    for _ in 0..60 {
        driver.step().await;
        fixture.clock.advance(1_000);
    }
    assert_eq!(driver.alarms(), [AlarmKind::BuildFailing]);
    assert_eq!(fixture.open_payout().unwrap().payees.len(), 4);
    fixture.wallet.lock().funds = None;
    fixture.finish(&mut driver).await;
    assert_eq!((driver.alarms(), fixture.confirmed().len()), (vec![], 1));
}

#[tokio::test]
async fn fee_increase_after_reservation_replans_with_same_payees() {
    let fixture = PayoutFixture::new();
    for number in 1..=2 {
        fixture.credit(&miner(number), AMOUNT);
    }
    let mut driver = fixture.driver();
    driver.step().await;
    fixture.wallet.lock().extra_fee = 1_000;
    let step = driver.step().await;
    assert!(matches!(step, PayoutStep::Released { .. }), "{step:?}");
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    let payout = &fixture.confirmed()[0];
    assert_eq!(payout.payees.len(), 2);
    // 10% above the new estimate of 1,120.
    assert_eq!(payout.variants[0].fee_atomic, 1_232);
}

#[tokio::test]
async fn unexplained_nonce_stops_payouts_until_resumed() {
    let fixture = fixture_with_balance();
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    fixture.chain.lock().mine_for_pool(10);
    fixture.chain.lock().foreign_spend();
    fixture.credit(&miner(2), AMOUNT);
    fixture.clock.advance(1000);
    driver.run_steps(5).await;
    assert_eq!(driver.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(fixture.payouts().len(), 1);
    fixture.pause(false);
    fixture.finish(&mut driver).await;
    driver.step().await;
    assert_eq!(driver.alarms(), []);
    assert_eq!(fixture.confirmed()[0].nonce, 2);
}

#[tokio::test]
async fn node_without_wallet_reports_wait_reason() {
    let mut fixture = fixture_with_balance();
    fixture.has_wallet = false;
    let mut driver = fixture.driver();
    let step = driver.step().await;
    assert!(
        matches!(&step, PayoutStep::Waiting(reason) if reason.contains("no wallet")),
        "{step:?}"
    );
}
