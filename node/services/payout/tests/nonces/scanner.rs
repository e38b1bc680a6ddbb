//! Scanner tests: published samples, the starting position and cross-checks between daemons.

use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, BatchId, ChangeSettings, CreditShares, Scheme, Settings, Share,
};
use raftpool_ledger::testing::{Fault, move_funds, record_block, sample_share};
use raftpool_ledger::view::{NetworkFees, NetworkSample};
use raftpool_ledger::{Cluster, Outcome};
use raftpool_payout::testing::Scanner;
use raftpool_payout::{AlarmKind, CrashPoint, ScanStep, StepHook};
use raftpool_payout_testkit::{Node, catch_kill, kill};
use raftpool_xelis_chain::Hash;

use super::chain::{FakeBlock, STABILITY};
use super::endpoints::CallOutcome;
use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;

const NETWORK_BLOCKS_KEPT: u64 = raftpool_ledger::coin::CoinParams::DEFAULT.network_blocks_kept;

fn published(first: u64, fees_atomic: u64) -> ScanStep {
    ScanStep::Published {
        first_topoheight: first,
        last_topoheight: first + 9,
        fees_atomic,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    }
}

fn up_to_date(topoheight: u64) -> ScanStep {
    ScanStep::UpToDate { topoheight: Some(topoheight) }
}

fn fees(fixture: &PayoutFixture) -> Option<NetworkFees> {
    fixture.view(|view| view.network_fees())
}

fn samples(fixture: &PayoutFixture) -> Vec<NetworkSample> {
    fixture.view(|view| view.network_samples())
}

/// Creates a chain in which positions 0 to 34 are stable and the block at position n has n in fees.
fn chain_with_fees() -> PayoutFixture {
    let fixture = PayoutFixture::new();
    fixture.mine(STABILITY + 10);
    let mut chain = fixture.chain.lock();
    for (position, block) in chain.blocks.iter_mut().enumerate() {
        block.fees = position as u64;
    }
    assert_eq!(chain.stable(), 34);
    drop(chain);
    fixture
}

#[tokio::test]
async fn full_stable_ranges_are_published_in_order_without_recording_income() {
    let fixture = chain_with_fees();
    let mut scanner = fixture.scanner();
    assert_eq!(scanner.step().await, published(0, 45));
    assert_eq!(scanner.step().await, published(10, 145));
    assert_eq!(scanner.step().await, published(20, 245));
    // Blocks that do not fill a sample yet are also scanned.
    assert_eq!(scanner.step().await, up_to_date(34));
    fixture.mine(5);
    assert_eq!(scanner.step().await, published(30, 345));
    let newest = samples(&fixture)[0];
    assert_eq!((newest.blocks, newest.rewards_atomic), (10, 10_000));
    assert_eq!(newest.fees_max_atomic, 39);
    let fees = fees(&fixture).unwrap();
    assert_eq!((fees.samples, fees.average_fees_atomic), (4, 780 / 40));
    assert_eq!(fixture.view(|view| view.accounts()).income_atomic, 0);
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn new_pool_starts_scanning_one_day_back() {
    let mut fixture = PayoutFixture::new();
    fixture.config.sample_blocks = 1_440;
    {
        let mut chain = fixture.chain.lock();
        let block = |number: u64| FakeBlock {
            deposit: 0,
            sender: 0,
            mined_at_ms: 0,
            is_old: false,
            hash: Hash::of(&number.to_le_bytes()),
            miner: "somebody".into(),
            reward: 1_000,
            fees: 3,
            executed: Vec::new(),
            height: None,
        };
        chain.blocks.extend((0..20_000).map(block));
    }
    let stable = fixture.chain.lock().stable();
    let mut scanner = fixture.scanner();
    let mut steps = 0;
    while scanner.step().await.acted() {
        steps += 1;
    }
    let fees = fees(&fixture).unwrap();
    assert_eq!((steps, fees.blocks), (12, NETWORK_BLOCKS_KEPT));
    assert_eq!(fees.first_topoheight, stable + 1 - NETWORK_BLOCKS_KEPT);
    assert_eq!(fees.last_topoheight, stable);
    assert_eq!(fees.average_fees_atomic, 3);
}

#[tokio::test]
async fn pruned_start_is_skipped_after_three_polls() {
    let fixture = chain_with_fees();
    fixture.chain.lock().pruned = Some(13);
    let mut scanner = fixture.scanner();
    for _ in 0..2 {
        assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
        assert_eq!(scanner.alarms(), [AlarmKind::HistoryPruned]);
    }
    assert_eq!(scanner.step().await, published(13, 175));
    assert_eq!(samples(&fixture)[0].unreadable_blocks, 0);
    assert_eq!(scanner.step().await, published(23, 275));
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn daemon_that_was_pruned_before_the_pool_began_raises_no_alarm() {
    let fixture = chain_with_fees();
    fixture.chain.lock().pruned = Some(13);
    fixture.chain.lock().blocks[13].is_old = true;
    let mut scanner = fixture.scanner();
    assert_eq!(scanner.step().await, published(13, 175));
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn history_gap_is_skipped_only_after_retries_and_is_reported() {
    let fixture = chain_with_fees();
    let mut scanner = fixture.scanner();
    assert_eq!(scanner.step().await, published(0, 45));
    fixture.chain.lock().pruned = Some(15);
    for _ in 0..2 {
        assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
    }
    // The daemon that has the blocks was only temporarily unavailable.
    fixture.chain.lock().pruned = None;
    assert_eq!(scanner.step().await, published(10, 145));
    fixture.chain.lock().pruned = Some(25);
    for _ in 0..2 {
        assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
    }
    assert_eq!(scanner.step().await, published(25, 295));
    assert_eq!(samples(&fixture)[0].unreadable_blocks, 5);
}

#[tokio::test]
async fn daemon_disagreement_blocks_sample() {
    let mut fixture = chain_with_fees();
    let second = fixture.add_second_daemon();
    second.lock().blocks[7].fees += 1;
    let mut scanner = fixture.scanner();
    for _ in 0..3 {
        assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
        assert_eq!(scanner.alarms(), [AlarmKind::DaemonsDisagree]);
    }
    assert_eq!(fees(&fixture), None);
    second.lock().blocks[7].fees -= 1;
    assert_eq!(scanner.step().await, published(0, 45));
    assert_eq!(scanner.alarms(), []);
    // A daemon that does not respond is ignored.
    second.lock().blocks[17].fees += 1;
    fixture.set_faults(|method| match method {
        "second ordered_blocks" => CallOutcome::Fails,
        _ => CallOutcome::Succeeds,
    });
    assert_eq!(scanner.step().await, published(10, 145));
}

#[tokio::test]
async fn implausible_reward_blocks_sample() {
    let fixture = chain_with_fees();
    fixture.chain.lock().blocks[3].reward = 46_306_187;
    let mut scanner = fixture.scanner();
    assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
    assert_eq!(scanner.alarms(), [AlarmKind::ImplausibleReward]);
    assert_eq!(fees(&fixture), None);
    fixture.chain.lock().blocks[3].reward = 1_000;
    assert_eq!(scanner.step().await, published(0, 45));
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn nothing_is_published_when_daemon_fails_lags_or_rewinds() {
    let fixture = chain_with_fees();
    let mut scanner = fixture.scanner();
    for method in ["info", "sync_status", "ordered_blocks"] {
        for outcome in [CallOutcome::Fails, CallOutcome::ResponseLost] {
            fixture.set_faults(
                move |called| if called == method { outcome } else { CallOutcome::Succeeds },
            );
            assert!(matches!(scanner.step().await, ScanStep::Waiting(_)), "{method}");
        }
    }
    let chain = fixture.chain.clone();
    fixture.set_faults(move |method| {
        if method == "ordered_blocks" {
            chain.lock().view_limit = Some(STABILITY + 8);
        }
        CallOutcome::Succeeds
    });
    assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
    fixture.set_faults(|_| CallOutcome::Succeeds);
    fixture.chain.lock().view_limit = None;
    fixture.chain.lock().peers_top = Some(10_000);
    assert!(matches!(scanner.step().await, ScanStep::Waiting(_)));
    assert_eq!(fees(&fixture), None);
    fixture.chain.lock().peers_top = None;
    assert_eq!(scanner.step().await, published(0, 45));
}

#[tokio::test]
async fn sample_is_published_once_despite_crash_or_lost_response() {
    for point in [CrashPoint::BeforeSample, CrashPoint::AfterSample] {
        let fixture = chain_with_fees();
        let mut scanner = killed_at(&fixture, point);
        assert!(catch_kill(scanner.step()).await.is_none(), "{point} was never met");
        finish(&fixture).await;
    }
    for fault in [Fault::NotAccepted, Fault::UnknownApplied, Fault::UnknownLost] {
        let fixture = chain_with_fees();
        // The first proposal records the start of the wallet's history.
        fixture.ledger.fail_next(2, fault);
        let step = fixture.scanner().step().await;
        assert!(matches!(step, ScanStep::Waiting(_)), "{fault:?}: {step:?}");
        finish(&fixture).await;
    }
}

async fn finish(fixture: &PayoutFixture) {
    let mut scanner = fixture.scanner();
    while scanner.step().await.acted() {}
    let firsts: Vec<u64> = samples(fixture).iter().map(|sample| sample.first_topoheight).collect();
    assert_eq!(firsts, [20, 10, 0]);
    assert_eq!(scanner.alarms(), []);
}

pub(super) fn killed_at(fixture: &PayoutFixture, point: CrashPoint) -> Node<Scanner> {
    let hook: StepHook = std::sync::Arc::new(move |reached| {
        if reached == point {
            kill();
        }
    });
    fixture.scanner_on(fixture.ledger.clone(), Some(hook))
}

#[tokio::test]
async fn follower_makes_no_daemon_calls() {
    let fixture = chain_with_fees();
    let old = fixture.ledger.leadership();
    fixture.ledger.set_leadership(Leadership { leader_id: Some(2), ..old });
    fixture.set_faults(|method| panic!("{method} was called"));
    assert_eq!(fixture.scanner().step().await, ScanStep::NotLeading);
}

#[tokio::test]
async fn low_or_exhausted_reserve_raises_alarm() {
    let offers = |pps_offered: bool, pplns_offered: bool| Settings {
        pps_offered,
        pps_fee_bps: 200,
        reserve_ruin_per_million: 1_000,
        pplns_offered,
        default_scheme: Scheme::Solo.into(),
        ..settings()
    };
    let fixture = PayoutFixture::with(offers(false, true));
    let mut scanner = fixture.scanner();
    scanner.step().await;
    assert_eq!(scanner.alarms(), [], "nothing is paid from it");

    let change = |settings| {
        let change =
            ChangeSettings { replaces: None, settings: Some(settings), reason: "test".into() };
        assert_eq!(fixture.propose(Body::ChangeSettings(change)), Outcome::Done);
    };
    change(offers(true, true));
    // A share worth a tenth of a block, which is paid under PPS if the reserve covers it.
    let work = |sequence| {
        let share = Share {
            miner: miner(1),
            worker: "rig".into(),
            scheme: Scheme::Pps.into(),
            difficulty: 1,
            network_difficulty: vec![10],
            expected_reward_atomic: 650,
            ..Share::default()
        };
        let batch = BatchId { node_id: 1, epoch: 1, sequence };
        fixture.propose(Body::CreditShares(CreditShares {
            batch: Some(batch),
            shares: vec![share],
            workers: Vec::new(),
        }));
    };
    work(1);
    let detail = |scanner: &Node<Scanner>| scanner.alarms.list()[0].detail.clone();
    scanner.step().await;
    assert_eq!(scanner.alarms(), [AlarmKind::ReserveExhausted]);
    assert!(detail(&scanner).contains("credited under PPLNS"));
    change(offers(true, false));
    scanner.step().await;
    assert_eq!(scanner.alarms(), [AlarmKind::ReserveExhausted]);
    assert!(detail(&scanner).contains("disconnected"));

    // Enough to continue, but far less than the configured ruin probability requires.
    fixture.propose(move_funds(Account::Deposits, Account::Reserve, 7_000));
    work(2);
    scanner.step().await;
    assert_eq!(scanner.alarms(), [AlarmKind::ReserveLow]);
    change(offers(false, true));
    scanner.step().await;
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn small_reserve_raises_alarm_before_its_first_share() {
    let fixture = PayoutFixture::with(Settings {
        pps_offered: true,
        pps_fee_bps: 200,
        reserve_ruin_per_million: 1_000,
        ..settings()
    });
    let share = Share { expected_reward_atomic: 650, ..sample_share(&miner(1), 1, 10) };
    assert!(!matches!(fixture.propose(record_block([1; 32], 1, share)), Outcome::Rejected(_)));
    // The alarm ends at 1.5 times ln(1,000) / 0.04 rewards, which is 259.04.
    for (deposit_atomic, is_low) in [(259 * 650, true), (650, false)] {
        fixture.propose(move_funds(Account::Deposits, Account::Reserve, deposit_atomic));
        let mut scanner = fixture.scanner();
        scanner.step().await;
        assert_eq!(scanner.alarms().contains(&AlarmKind::ReserveLow), is_low);
    }
}
