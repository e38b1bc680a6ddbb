//! A payee that makes the wallet fail, in any way, does not delay other payees (guarantee P9).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, MoveFunds, Payee, ReservePayout, Settings};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, PayoutConfig};
use raftpool_payout_testkit::Node;
use raftpool_testkit::Random;
use raftpool_xelis_chain::{Address, Network};
use tokio::time::advance;

use super::endpoints::WalletState;
use super::faults::{Fault, Method};
use super::fixtures::{THRESHOLD, address, miner, pool, settings};
use super::harness::PayoutFixture;
use super::rules::{hold, set_threshold};

const AMOUNT: u64 = 500_000;

const FAULTS: [Fault; 5] = [
    Fault::Rejects("SENDER_IS_RECEIVER"),
    Fault::Rejects("UNSPECIFIED"),
    Fault::DropsConnection,
    Fault::Hangs,
    Fault::Crashes,
];
const METHODS: [Method; 2] = [Method::Estimate, Method::Build];

/// Creates a pool with default timing that owes these miners, in descending amounts.
fn fixture_with_balances(miners: &[String], payout_payees_max: u32) -> PayoutFixture {
    let mut fixture = PayoutFixture::with(Settings { payout_payees_max, ..settings() });
    fixture.config = PayoutConfig {
        // Longer than any test, so that the alarm names every faulty payee at the end.
        payee_quarantine: Duration::from_secs(1_000_000),
        ..PayoutConfig::default()
    };
    for (miner, offset) in miners.iter().zip(0..) {
        fixture.credit(miner, AMOUNT - offset);
    }
    fixture
}

fn miners(count: u64) -> Vec<String> {
    (1..=count).map(miner).collect()
}

fn wallets(fixture: &PayoutFixture) -> impl Iterator<Item = &Arc<Mutex<WalletState>>> {
    fixture.peer_wallets.iter().chain([&fixture.wallet])
}

fn set_faults(fixture: &PayoutFixture, faults: &BTreeMap<String, (Method, Fault)>) {
    for wallet in wallets(fixture) {
        wallet.lock().faults = faults.clone();
    }
}

/// Runs one step, then restarts crashed wallets and skips any retry delay.
async fn step(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>) {
    if !driver.step().await.acted() {
        advance(fixture.config.retry_interval).await;
        fixture.mine(6);
        fixture.clock.advance(1_000);
    }
    for wallet in wallets(fixture) {
        wallet.lock().is_offline = false;
    }
}

fn quarantine_alarm(driver: &Node<PayoutDriver>) -> String {
    let mut alarms = driver.alarms.list().into_iter();
    let alarm = alarms.find(|alarm| alarm.kind == AlarmKind::PayeeQuarantined);
    alarm.map(|alarm| alarm.detail).unwrap_or_default()
}

/// Runs until exactly the faulty miners are unpaid and quarantined.
async fn check_isolated(
    fixture: &PayoutFixture,
    driver: &mut Node<PayoutDriver>,
    all: &[String],
    faulty: &[&String],
    case: &str,
) {
    let is_settled =
        |address: &String| faulty.contains(&address) == (fixture.miner(address).paid_atomic == 0);
    let expected = format!("{} excluded", faulty.len());
    let mut steps = 0;
    while fixture.open_payout().is_some()
        || !all.iter().all(is_settled)
        || (!faulty.is_empty() && !quarantine_alarm(driver).starts_with(&expected))
    {
        assert!(steps < 600, "{case}: {:?}", driver.alarms.list());
        step(fixture, driver).await;
        steps += 1;
        let alarm = quarantine_alarm(driver);
        let mut healthy = all.iter().filter(|it| !faulty.contains(it));
        assert!(healthy.all(|it| !alarm.contains(it)), "{case}: {alarm}");
    }
    fixture.check_ledger();
    let alarm = quarantine_alarm(driver);
    let named = faulty.iter().filter(|it| alarm.contains(it.as_str()));
    assert_eq!(named.count(), faulty.len().min(10), "{case}: {alarm}");
    let chain = fixture.chain.lock();
    for address in all {
        let transfers = chain.executed().flat_map(|tx| &tx.transfers);
        let received = transfers.filter(|(to, _)| to == address).count();
        assert_eq!(received, usize::from(!faulty.contains(&address)), "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn other_payees_are_paid_within_ten_steps_for_any_wallet_fault() {
    let cases = METHODS.iter().flat_map(|&it| FAULTS.map(|fault| (it, fault)));
    for (fault, has_wallet) in cases.flat_map(|fault| [(fault, true), (fault, false)]) {
        let case = format!("{fault:?}, own wallet: {has_wallet}");
        let all = miners(8);
        let mut fixture = fixture_with_balances(&all, 255);
        (fixture.has_wallet, fixture.peer_wallets) = (has_wallet, vec![Arc::default()]);
        fixture.peer_wallets.push(Arc::default());
        set_faults(&fixture, &BTreeMap::from([(miner(1), fault)]));
        let mut driver = fixture.driver();
        let mut steps = 0;
        while fixture.chain.lock().submitted.is_empty() {
            assert!(steps < 10, "{case}: {:?}", driver.alarms.list());
            step(&fixture, &mut driver).await;
            steps += 1;
        }
        assert_eq!(fixture.open_payout().unwrap().payees.len(), 7, "{case}");
        check_isolated(&fixture, &mut driver, &all, &[&all[0]], &case).await;
        assert_eq!(driver.alarms(), [AlarmKind::PayeeQuarantined], "{case}");
        assert!(quarantine_alarm(&driver).contains("raftpool payout hold"));
    }
}

#[tokio::test(start_paused = true)]
async fn full_payout_with_faulty_payee_is_cancelled_only_once() {
    let all = miners(255);
    let fixture = fixture_with_balances(&all, 255);
    let fault = (Method::Build, Fault::DropsConnection);
    set_faults(&fixture, &BTreeMap::from([(miner(100), fault)]));
    let mut driver = fixture.driver();
    for _ in 0..8 {
        step(&fixture, &mut driver).await;
    }
    assert!(!fixture.chain.lock().submitted.is_empty());
    let sizes = Vec::from_iter(fixture.payouts().iter().map(|it| it.payees.len()));
    assert_eq!(sizes, [254, 255]);
}

#[tokio::test(start_paused = true)]
async fn payees_that_fail_only_together_are_paid_in_smaller_payouts() {
    for limit in METHODS.iter().flat_map(|&method| [(method, 1), (method, 3)]) {
        let all = miners(7);
        let fixture = fixture_with_balances(&all, 255);
        fixture.wallet.lock().transfers_max = Some(limit);
        check_isolated(&fixture, &mut fixture.driver(), &all, &[], &format!("{limit:?}")).await;
        for (address, offset) in all.iter().zip(0..) {
            let mut payees = fixture.confirmed().into_iter().flat_map(|payout| payout.payees);
            let payee = payees.find(|payee| payee.address == *address).unwrap();
            assert_eq!(payee.debit_atomic, AMOUNT - offset, "{limit:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn smaller_payouts_respect_later_holds_and_thresholds() {
    let all = miners(4);
    let fixture = fixture_with_balances(&all, 255);
    fixture.wallet.lock().transfers_max = Some((Method::Build, 1));
    let mut driver = fixture.driver();
    let mut steps = 0;
    while fixture.payouts().is_empty() || fixture.open_payout().is_some() {
        assert!(steps < 20, "the first payout is not cancelled");
        step(&fixture, &mut driver).await;
        steps += 1;
    }
    hold(&fixture, 1, true);
    set_threshold(&fixture, 2, AMOUNT);
    check_isolated(&fixture, &mut driver, &all[2..], &[], "the other payees").await;
    let balances = [1, 2].map(|number| fixture.miner(&miner(number)).balance_atomic);
    assert_eq!(balances, [AMOUNT, AMOUNT - 1]);
}

#[tokio::test(start_paused = true)]
async fn healthy_payees_are_paid_once_under_random_payee_faults() {
    let first = raftpool_testkit::seed(1);
    for seed in first..first + raftpool_testkit::cases(40).max(10) {
        let mut random = Random::new(seed);
        let all = miners(2 + random.below(20));
        let mut fixture = fixture_with_balances(&all, [1, 3, 8, 255][random.below(4) as usize]);
        let peers = random.below(3);
        fixture.peer_wallets = (0..peers).map(|_| Arc::default()).collect();
        fixture.has_wallet = peers == 0 || random.chance(500);
        let healthy = random.below(all.len() as u64);
        let per_mille = random.below(1_000);
        let mut faults = BTreeMap::new();
        for (address, number) in all.iter().zip(0..) {
            if number != healthy && random.chance(per_mille) {
                let method = METHODS[random.below(2) as usize];
                faults.insert(address.clone(), (method, FAULTS[random.below(5) as usize]));
            }
        }
        set_faults(&fixture, &faults);
        // The first leader's findings are lost at the term change.
        let mut driver = fixture.driver();
        for _ in 0..random.below(12) {
            step(&fixture, &mut driver).await;
        }
        fixture.next_term();
        let faulty = Vec::from_iter(faults.keys());
        let case = format!("seed {seed}");
        check_isolated(&fixture, &mut fixture.driver(), &all, &faulty, &case).await;
    }
}

#[tokio::test(start_paused = true)]
async fn wallet_failing_for_all_payees_quarantines_none() {
    let cases = METHODS.iter().flat_map(|&it| FAULTS.map(|fault| (it, fault)));
    for (fault, steps) in cases.flat_map(|fault| [4, 5, 20].map(|steps| (fault, steps))) {
        let case = format!("{fault:?} for {steps} steps");
        let all = miners(4);
        let fixture = fixture_with_balances(&all, 255);
        set_faults(&fixture, &all.iter().map(|it| (it.clone(), fault)).collect());
        let mut driver = fixture.driver();
        for _ in 0..steps {
            step(&fixture, &mut driver).await;
            assert_eq!(quarantine_alarm(&driver), "", "{case}");
        }
        set_faults(&fixture, &BTreeMap::new());
        check_isolated(&fixture, &mut driver, &all, &[], &case).await;
        assert_eq!((driver.alarms(), fixture.payouts().len()), (vec![], 1));
    }
}

#[tokio::test(start_paused = true)]
async fn quarantined_payee_is_retried_after_others_and_eventually_paid() {
    let all = miners(3);
    let mut fixture = fixture_with_balances(&all, 255);
    fixture.config.payee_quarantine = Duration::ZERO;
    let fault = (Method::Build, Fault::DropsConnection);
    set_faults(&fixture, &BTreeMap::from([(miner(1), fault)]));
    let mut driver = fixture.driver();
    for _ in 0..40 {
        step(&fixture, &mut driver).await;
    }
    assert_eq!(fixture.confirmed()[0].id, 2);
    assert_eq!(fixture.payouts()[0].payees.len(), 1);
    set_faults(&fixture, &BTreeMap::new());
    check_isolated(&fixture, &mut driver, &all, &[], "repaired").await;
}

#[tokio::test(start_paused = true)]
async fn retried_payee_that_cannot_cover_fee_does_not_block_others() {
    let mut fixture = fixture_with_balances(&miners(2), 255);
    fixture.config.payee_quarantine = Duration::ZERO;
    fixture.credit(&miner(3), THRESHOLD * 11 / 10);
    // A third of this fee is less than a tenth of the small balance, but the whole fee is more.
    fixture.wallet.lock().extra_fee = THRESHOLD / 10;
    let fault = (Method::Build, Fault::DropsConnection);
    set_faults(&fixture, &BTreeMap::from([(miner(3), fault)]));
    let mut driver = fixture.driver();
    for _ in 0..30 {
        step(&fixture, &mut driver).await;
    }
    fixture.credit(&miner(4), AMOUNT);
    for _ in 0..30 {
        step(&fixture, &mut driver).await;
    }
    assert!(fixture.miner(&miner(4)).paid_atomic > 0);
}

fn integrated(plain: &Address, data: &[u8]) -> String {
    let address = Address::with_data(*plain.public_key(), data.to_vec(), Network::Devnet);
    address.unwrap().as_str().to_owned()
}

/// Returns an integrated address whose data is the 128-bit number 1.
fn address_with_u128(number: u64) -> String {
    let data = [&[0, 6][..], &1_u128.to_be_bytes()].concat();
    integrated(&address(number), &data)
}

#[tokio::test(start_paused = true)]
async fn balances_of_128_bit_addresses_raise_alarm_until_moved() {
    let all = [address_with_u128(1), miner(2), address_with_u128(3)];
    let fixture = fixture_with_balances(&all[..2], 255);
    fixture.credit(&all[2], THRESHOLD - 1);
    let mut driver = fixture.driver();
    check_isolated(&fixture, &mut driver, &all, &[&all[0], &all[2]], "128 bits").await;
    assert!(quarantine_alarm(&driver).contains("128-bit"));
    assert_eq!(fixture.wallet.lock().builds, 1);
    for address in [&all[0], &all[2]] {
        let debit = MoveFunds {
            from: Account::Mature.into(),
            to: Account::FeesPplns.into(),
            miner: address.clone(),
            amount_atomic: fixture.miner(address).balance_atomic,
            reason: "unpayable".into(),
            ..MoveFunds::default()
        };
        assert_eq!(fixture.propose(Body::MoveFunds(debit)), Outcome::Done);
    }
    driver.step().await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn legacy_reservation_for_unpayable_address_is_cancelled() {
    for unpayable in [address_with_u128(1), integrated(&pool(), &[0, 2, 7])] {
        let all = [unpayable, miner(2)];
        let fixture = fixture_with_balances(&all, 255);
        let payee = |address: &String| Payee {
            address: address.clone(),
            debit_atomic: THRESHOLD,
            transfer_atomic: THRESHOLD - 1_000,
        };
        let reserve = ReservePayout {
            payout_id: 1,
            term: 1,
            payees: all.iter().map(payee).collect(),
            ..ReservePayout::default()
        };
        assert_eq!(fixture.propose(Body::ReservePayout(reserve)), Outcome::Done);
        let mut driver = fixture.driver();
        for _ in 0..20 {
            step(&fixture, &mut driver).await;
        }
        fixture.check_ledger();
        assert_eq!(fixture.wallet.lock().builds, 1);
        assert_eq!(fixture.miner(&all[0]).balance_atomic, AMOUNT);
        assert!(fixture.miner(&all[1]).paid_atomic > 0);
    }
}
