//! The daily limit of a wallet's host (guarantee P16). The amounts are those that the chain executed.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::{NetworkFeePayer, Settings};
use raftpool_ledger::view::PayoutStatus;
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutService, PayoutStep};
use raftpool_xelis_chain::{ChainError, Transfer, Wallet};
use tokio::time::sleep;

use super::chain::Tx;
use super::endpoints::{CallOutcome, WalletState};
use super::fixtures::{THRESHOLD, address, miner, settings};
use super::harness::{PayoutFixture, assert_waiting};
use super::rules::{run_until_idle, set_threshold};

const LIMIT: u64 = 1_000_000;
/// A balance that reaches the threshold after the network fee.
const SMALL: u64 = THRESHOLD + 1_000;

/// Any wait that does not count as idle raises the stall alarm at once.
fn limited(settings: Settings) -> PayoutFixture {
    let mut fixture = PayoutFixture::with(settings);
    fixture.config.stall_timeout = Duration::ZERO;
    fixture.wallet.lock().daily_limit_atomic = Some(LIMIT);
    fixture
}

fn sent(fixture: &PayoutFixture) -> u64 {
    fixture.chain.lock().executed().map(Tx::outgoing).sum()
}

fn pass_time(fixture: &PayoutFixture, time_ms: u64) {
    fixture.chain.lock().time_ms += time_ms;
    fixture.clock.advance(time_ms);
}

async fn sign(wallet: &dyn Wallet, nonce: u64, total: u64) -> Result<Vec<u8>, ChainError> {
    // Half of it is the fee, which the leader chooses as well.
    let transfers = [Transfer { destination: address(666), amount_atomic: total - total / 2 }];
    wallet.clear_transaction_cache().await?;
    Ok(wallet.build(&transfers, nonce, total / 2).await?.bytes)
}

/// Has both wallets sign whatever they will for the next nonces, and only then broadcasts it all.
async fn plunder(fixture: &PayoutFixture) {
    let coin = fixture.coin();
    let next = fixture.chain.lock().nonce();
    let mut withheld = Vec::new();
    for nonce in next..next + 3 {
        for total in [LIMIT + 1, LIMIT * 2 / 5, LIMIT / 5] {
            for wallet in coin.wallet.iter().cloned().chain((coin.peer_wallets)()) {
                withheld.extend(sign(&*wallet, nonce, total).await);
            }
        }
    }
    for bytes in withheld {
        fixture.chain.lock().submit(&bytes);
        fixture.mine(1);
    }
}

#[tokio::test]
async fn forging_leader_gets_one_limit_a_day_from_two_signers_despite_restarts() {
    for limit in [Some(LIMIT), None] {
        let mut fixture = PayoutFixture::new();
        let state = || WalletState { daily_limit_atomic: limit, ..WalletState::default() };
        fixture.wallet = Arc::new(Mutex::new(state()));
        fixture.peer_wallets = vec![Arc::new(Mutex::new(state()))];
        for day in 1..=2 {
            // Each round starts the nodes anew, with the ledger's clock a day later.
            for _ in 0..5 {
                plunder(&fixture).await;
                fixture.clock.advance(DAY_MS);
            }
            fixture.chain.lock().time_ms += DAY_MS - 1;
            plunder(&fixture).await;
            match limit {
                Some(_) => assert_eq!(sent(&fixture), day * LIMIT),
                None => assert!(sent(&fixture) > 10 * LIMIT),
            }
            fixture.chain.lock().time_ms += 1;
        }
    }
}

#[tokio::test]
async fn wallet_signs_nothing_while_its_history_of_the_day_has_a_gap() {
    let fixture = limited(settings());
    let wallet = fixture.coin().wallet.unwrap();
    fixture.chain.lock().send("yesterday", LIMIT);
    pass_time(&fixture, DAY_MS);
    let first_today = fixture.chain.lock().top() + 1;
    // More than one reading of the history covers.
    for _ in 0..100 {
        fixture.chain.lock().send("today", 99);
    }
    for (history_from, is_known) in
        [(0, true), (first_today - 1, true), (first_today, false), (u64::MAX, false)]
    {
        fixture.wallet.lock().history_from = history_from;
        match sign(&*wallet, 101, 2).await {
            Err(ChainError::UnknownHistory { .. }) => assert!(!is_known, "{history_from}"),
            signed => assert!(signed.is_ok() && is_known, "{history_from}: {signed:?}"),
        }
    }
    fixture.wallet.lock().history_from = 0;
    let allowance = wallet.allowance().await.unwrap().unwrap();
    assert_eq!(allowance.left_atomic, LIMIT - (sent(&fixture) - (LIMIT + 1)));
}

#[tokio::test(start_paused = true)]
async fn gap_in_the_history_is_closed_by_a_rescan_from_the_spend_before_it() {
    // The longer gap exceeds the first reading of the history.
    for (length, is_leader) in [(1, true), (40, false)] {
        let fixture = limited(settings());
        for _ in 0..2 {
            fixture.chain.lock().send("yesterday", 99);
        }
        let irrelevant = fixture.chain.lock().top() - 1;
        fixture.wallet.lock().missed.push(irrelevant);
        pass_time(&fixture, DAY_MS);
        for _ in 0..length {
            fixture.chain.lock().send("today", 99);
            let topoheight = fixture.chain.lock().top();
            fixture.wallet.lock().missed.push(topoheight);
        }
        fixture.mine_to_stability();
        let leader_id = Some(if is_leader { 1 } else { 2 });
        fixture.ledger.set_leadership(Leadership { leader_id, ..fixture.ledger.leadership() });
        let wallet = fixture.coin().wallet.unwrap();
        assert!(sign(&*wallet, 2 + length, 2).await.is_err());

        let deps = fixture.deps(fixture.ledger.clone(), None);
        let service = PayoutService::start(PayoutConfig::default(), deps).unwrap();
        sleep(Duration::from_secs(10)).await;
        assert_eq!(fixture.wallet.lock().rescans, 0, "the wallet may still be syncing");
        sleep(Duration::from_secs(400)).await;
        assert!(sign(&*wallet, 2 + length, 2).await.is_ok());
        assert_eq!(fixture.wallet.lock().rescans, 1);
        assert_eq!(fixture.wallet.lock().missed, [irrelevant]);
        service.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn gap_that_survives_a_rescan_raises_an_alarm_until_payouts_continue() {
    let fixture = limited(settings());
    fixture.credit(&miner(1), SMALL);
    fixture.finish(&mut fixture.driver()).await;
    fixture.wallet.lock().history_from = u64::MAX;
    fixture.credit(&miner(2), SMALL);
    pass_time(&fixture, HOUR_MS);
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let service = PayoutService::start(PayoutConfig::default(), deps).unwrap();
    let is_alarmed =
        || service.status().alarms.iter().any(|it| it.kind == AlarmKind::WalletUnusable);
    sleep(Duration::from_secs(400)).await;
    assert!(is_alarmed());
    assert_eq!((fixture.wallet.lock().rescans, fixture.payouts().len()), (2, 1));
    fixture.wallet.lock().history_from = 0;
    sleep(Duration::from_secs(60)).await;
    assert!(!is_alarmed());
    assert_eq!(fixture.chain.lock().mempool.len(), 1);
    service.shutdown().await;
}

#[tokio::test]
async fn wallet_limit_delays_payouts_with_its_own_alarm_until_all_are_paid() {
    for payer in [NetworkFeePayer::Miners, NetworkFeePayer::Pool] {
        let network_fee_payer = payer.into();
        let fixture = limited(Settings { network_fee_payer, solo_fee_bps: 100, ..settings() });
        for number in 1..=6 {
            fixture.credit(&miner(number), LIMIT * 2 / 5);
        }
        let mut driver = fixture.driver();
        for _ in 0..2 {
            let before = sent(&fixture);
            run_until_idle(&fixture, &mut driver).await;
            let today = sent(&fixture) - before;
            assert!((LIMIT * 99 / 100..=LIMIT).contains(&today), "{payer:?}: {today}");
            assert_waiting(&driver.step().await, "of the wallet's daily limit of 0.01 XEL remains");
            assert_eq!(driver.alarms(), [AlarmKind::WalletLimit]);
            fixture.chain.lock().time_ms += DAY_MS;
        }
        fixture.finish(&mut driver).await;
        driver.step().await;
        assert_eq!(driver.alarms(), []);
        assert_eq!((fixture.payouts().len(), fixture.confirmed().len()), (3, 3));
    }
}

#[tokio::test]
async fn small_balances_are_paid_on_time_while_large_ones_take_days() {
    for large in [&[LIMIT * 249 / 100][..], &[LIMIT * 99 / 100], &[LIMIT * 6 / 5, LIMIT * 6 / 5]] {
        let fixture = limited(settings());
        let mut driver = fixture.driver();
        for (number, amount) in (1..).zip(large) {
            fixture.credit(&miner(number), *amount);
        }
        run_until_idle(&fixture, &mut driver).await;
        assert_eq!(driver.alarms(), [AlarmKind::WalletLimit]);
        for number in 10..28 {
            pass_time(&fixture, 8 * HOUR_MS);
            fixture.credit(&miner(number), SMALL);
            for _ in 0..3 {
                driver.run_steps(4).await;
                fixture.mine_to_stability();
            }
            assert!(fixture.executed_to(&miner(number)) > 0, "{number} waits for {large:?}");
        }
        assert!(fixture.is_all_paid(), "{large:?}");
        assert_eq!(driver.alarms(), []);
        fixture.check_ledger();
    }
}

#[tokio::test]
async fn large_balance_gets_what_later_ordinary_ones_leave_of_the_wallet_limit() {
    let fixture = limited(settings());
    for (number, amount) in (1..).zip([2 * LIMIT, LIMIT * 2 / 5, LIMIT * 2 / 5]) {
        fixture.credit(&miner(number), amount);
    }
    run_until_idle(&fixture, &mut fixture.driver()).await;
    let percent = [1, 2, 3].map(|number| fixture.executed_to(&miner(number)).div_ceil(LIMIT / 100));
    assert_eq!(percent, [20, 40, 40]);
}

#[tokio::test]
async fn part_of_a_balance_above_the_approval_limit_needs_approval() {
    for (balance, needs_approval) in [(2 * LIMIT + 1, true), (2 * LIMIT, false)] {
        let settings = Settings { payout_approval_above_atomic: Some(2 * LIMIT), ..settings() };
        let fixture = PayoutFixture::with(settings);
        fixture.wallet.lock().daily_limit_atomic = Some(LIMIT);
        fixture.credit(&miner(1), balance);
        let mut driver = fixture.driver();
        assert_eq!(driver.queries().simulate().await.unwrap().needs_approval, needs_approval);
        run_until_idle(&fixture, &mut driver).await;
        assert_eq!(driver.alarms().contains(&AlarmKind::ApprovalWanted), needs_approval);
        assert_eq!(sent(&fixture) == 0, needs_approval);
    }
}

#[tokio::test]
async fn pool_threshold_above_half_of_the_wallet_limit_is_still_paid() {
    let fixture = limited(Settings { payout_threshold_atomic: LIMIT * 3 / 4, ..settings() });
    fixture.credit(&miner(1), 2 * LIMIT);
    run_until_idle(&fixture, &mut fixture.driver()).await;
    assert_eq!(fixture.executed_to(&miner(1)), LIMIT * 3 / 4);
}

#[tokio::test]
async fn own_threshold_above_the_wallet_limit_is_paid_in_parts_of_half() {
    let fixture = limited(settings());
    let mut driver = fixture.driver();
    fixture.credit(&miner(2), LIMIT * 3 / 10);
    fixture.credit(&miner(4), LIMIT * 3 / 10);
    run_until_idle(&fixture, &mut driver).await;
    fixture.credit(&miner(1), 5 * LIMIT);
    set_threshold(&fixture, 1, 2 * LIMIT);
    fixture.credit(&miner(3), LIMIT / 5);
    pass_time(&fixture, HOUR_MS);
    run_until_idle(&fixture, &mut driver).await;
    assert_eq!([1, 3].map(|number| fixture.executed_to(&miner(number)) > 0), [false, true]);
    assert_eq!(driver.alarms(), [AlarmKind::WalletLimit]);
    pass_time(&fixture, DAY_MS - HOUR_MS);
    run_until_idle(&fixture, &mut driver).await;
    assert!((LIMIT * 49 / 100..LIMIT / 2).contains(&fixture.executed_to(&miner(1))));
    fixture.check_ledger();
}

#[tokio::test]
async fn busy_pool_with_variants_and_new_leaders_stays_quiet_just_below_the_wallet_limit() {
    let mut fixture = PayoutFixture::new();
    fixture.wallet.lock().daily_limit_atomic = Some(24 * SMALL);
    fixture.config.rejections_max = 1;
    for hour in 1..=40 {
        fixture.credit(&miner(hour), SMALL);
        // The daemon rejects the first variant of each payout.
        let salt = fixture.wallet.lock().salt + 1;
        fixture.chain.lock().rejected_salts.insert(salt);
        fixture.next_term();
        let mut driver = fixture.driver();
        while !fixture.is_all_paid() {
            if !driver.step().await.acted() {
                fixture.mine_to_stability();
            }
            assert_eq!(driver.alarms(), [], "hour {hour}");
        }
        pass_time(&fixture, HOUR_MS);
    }
    assert!(fixture.payouts().iter().all(|payout| payout.variants.len() == 2));
    fixture.check_ledger();
}

#[tokio::test]
async fn payout_beyond_a_lowered_wallet_limit_is_replanned_unless_it_is_signed() {
    for is_signed in [false, true] {
        let fixture = PayoutFixture::new();
        fixture.credit(&miner(1), 2 * LIMIT);
        fixture.chain.lock().rejected_salts.insert(1);
        fixture.driver().run_steps(1 + usize::from(is_signed)).await;
        fixture.wallet.lock().daily_limit_atomic = Some(LIMIT);
        let mut driver = fixture.driver();
        if is_signed {
            driver.run_steps(40).await;
            assert_waiting(&driver.step().await, "the wallet's daily limit");
            assert_eq!(fixture.open_payout().map(|it| (it.id, it.variants.len())), Some((1, 1)));
            assert_eq!(sent(&fixture), 0);
        } else {
            assert!(matches!(driver.step().await, PayoutStep::Released { .. }));
            run_until_idle(&fixture, &mut driver).await;
            assert!(matches!(fixture.payouts()[0].status, PayoutStatus::Confirmed { .. }));
            assert!((LIMIT * 49 / 100..=LIMIT / 2).contains(&sent(&fixture)));
        }
        assert_eq!(driver.alarms(), [AlarmKind::WalletLimit]);
        fixture.wallet.lock().daily_limit_atomic = Some(5 * LIMIT);
        fixture.finish(&mut fixture.driver()).await;
    }
}

#[tokio::test]
async fn limited_wallet_passes_every_other_call_on() {
    let fixture = limited(settings());
    let wallet = fixture.coin().wallet.unwrap();
    for _ in 0..3 {
        fixture.chain.lock().send("earlier", 99);
    }
    fixture.chain.lock().deposit(LIMIT);
    let chain = fixture.chain.lock().clone();
    assert_eq!(wallet.address().await.unwrap(), chain.pool().as_str());
    assert_eq!(wallet.topoheight().await.unwrap(), chain.top());
    assert_eq!(wallet.balance_atomic().await.unwrap(), chain.balance());
    assert_eq!(wallet.nonce().await.unwrap(), 3);
    assert_eq!(wallet.spends(1).await.unwrap().len(), 2);

    fixture.wallet.lock().is_offline = true;
    assert!(!wallet.is_online().await.unwrap());
    wallet.reconnect().await.unwrap();
    assert!(wallet.is_online().await.unwrap());
    wallet.rescan(0).await.unwrap();
    assert_eq!(fixture.wallet.lock().rescans, 1);
}

#[tokio::test]
async fn wallet_without_a_limit_is_not_asked_for_its_history_to_sign() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), LIMIT);
    fixture.set_faults(|method| {
        assert_ne!(method, "spends");
        CallOutcome::Succeeds
    });
    let mut driver = fixture.driver();
    driver.step().await;
    assert!(matches!(driver.step().await, PayoutStep::Signed { .. }));
}
