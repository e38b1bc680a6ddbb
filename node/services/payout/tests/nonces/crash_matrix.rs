//! The crash matrix. The leader crashes at every point of settlement and payout, including during
//! daemon and wallet calls, and another node takes over in the next term.
//!
//! Each crash is combined with every chain, daemon and wallet fault, starting before or after the
//! crash. Every combination is checked against the chain: each payee is paid exactly once, the
//! ledger verifies, and no operator is needed.
//!
//! All of the several hundred combinations run in a second or two.

use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;

use futures_util::FutureExt;
use parking_lot::Mutex;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_payout_testkit::{Node, catch_kill, kill};
use raftpool_testkit::ClusterHooks;
use raftpool_xelis_chain::{Hash, SubmitTransactionResponse};

use super::chain::FakeChain;
use super::endpoints::CallOutcome;
use super::fixtures::miner;
use super::harness::PayoutFixture;
use super::node_cluster::NodeCluster;
use raftpool_payout::testing::BlockSettler;
use raftpool_payout::testing::ControlLoop;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{CrashPoint, StepHook};

const REWARD: u64 = 400_000;
/// Number of steps that a deposed leader keeps running.
const DEPOSED_STEPS: u32 = 40;

/// The point at which the leader crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CrashSite {
    /// At one of the service's own crash points.
    At(CrashPoint),
    /// After the daemon accepted the transaction, before the response arrives.
    InsideSend,
    /// After the wallet built the transaction, before the response arrives.
    InsideBuild,
}

const CRASH_SITES: [CrashSite; 14] = [
    CrashSite::At(CrashPoint::BeforeSettle),
    CrashSite::At(CrashPoint::AfterSettle),
    CrashSite::At(CrashPoint::BeforeReserve),
    CrashSite::At(CrashPoint::AfterReserve),
    CrashSite::At(CrashPoint::BeforeBuild),
    CrashSite::InsideBuild,
    CrashSite::At(CrashPoint::AfterBuild),
    CrashSite::At(CrashPoint::BeforeSign),
    CrashSite::At(CrashPoint::AfterSign),
    CrashSite::At(CrashPoint::BeforeSend),
    CrashSite::InsideSend,
    CrashSite::At(CrashPoint::AfterSend),
    CrashSite::At(CrashPoint::BeforeConfirm),
    CrashSite::At(CrashPoint::AfterConfirm),
];

/// A transient fault that accompanies the crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    None,
    /// The wallet builds the transaction, but its response is lost.
    WalletTimesOut,
    /// The mempool is lost after accepting the transaction.
    MempoolLost,
    /// The daemon responds to the next submissions with this error (protocol facts, section 6.3).
    DaemonError(&'static str),
    /// A reorg reverts the transaction, which returns to the mempool.
    ReorderKeeps,
    /// A reorg reverts the transaction, which is dropped.
    ReorderDrops,
    /// The daemon lags behind its peers and reports an old chain.
    Unsynced,
    /// The old leader does not crash, but keeps running in its old term.
    TwoLeaders,
}

const FAULTS: [Fault; 15] = [
    Fault::None,
    Fault::WalletTimesOut,
    Fault::MempoolLost,
    Fault::DaemonError("TX_ALREADY_IN_BLOCKCHAIN"),
    Fault::DaemonError("TX_ALREADY_IN_MEMPOOL"),
    Fault::DaemonError("TX_NONCE_ALREADY_USED"),
    Fault::DaemonError("INVALID_TX_NONCE_MEMPOOL_CACHE"),
    Fault::DaemonError("INVALID_NONCE"),
    Fault::DaemonError("INVALID_REFERENCE_BLOCK_HEIGHT"),
    Fault::DaemonError("INVALID_TX_VERSION"),
    Fault::DaemonError("INVALID_TX_FEE"),
    Fault::ReorderKeeps,
    Fault::ReorderDrops,
    Fault::Unsynced,
    Fault::TwoLeaders,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FaultStart {
    Immediately,
    AfterCrash,
}

#[derive(Debug, Clone, Copy)]
struct Combination {
    crash_site: CrashSite,
    fault: Fault,
    fault_start: FaultStart,
}

fn combinations() -> Vec<Combination> {
    let mut all = Vec::new();
    for crash_site in CRASH_SITES {
        for fault in FAULTS {
            for fault_start in [FaultStart::Immediately, FaultStart::AfterCrash] {
                // Without a crash, the fault cannot start after it.
                if fault != Fault::TwoLeaders || fault_start == FaultStart::Immediately {
                    all.push(Combination { crash_site, fault, fault_start });
                }
            }
        }
    }
    all
}

/// Number of times that each fault is injected.
const FAULT_COUNT: u32 = 3;

/// Injects one combination's crash and fault into daemon and wallet calls.
struct FaultInjector {
    combination: Combination,
    has_crashed: bool,
    faults_left: u32,
    /// Whether the crash has yet to happen.
    is_crash_pending: bool,
    /// Whether an execution was reported since the last reorg.
    is_execution_observed: bool,
}

impl FaultInjector {
    /// Chooses the outcome of one call. May modify the chain.
    fn outcome(&mut self, method: &'static str, chain: &mut FakeChain) -> CallOutcome {
        let inside = match self.combination.crash_site {
            CrashSite::InsideSend => "submit_transaction",
            CrashSite::InsideBuild => "build",
            CrashSite::At(_) => "",
        };
        if method == inside && self.is_crash_pending {
            self.is_crash_pending = false;
            return match self.combination.fault {
                // Instead of crashing, the leader is deposed during the call.
                Fault::TwoLeaders => CallOutcome::ResponseLost,
                _ => CallOutcome::CallerCrashes,
            };
        }
        let has_begun = self.has_crashed || self.combination.fault_start == FaultStart::Immediately;
        if !has_begun || self.faults_left == 0 {
            return CallOutcome::Succeeds;
        }
        let injected = self.inject(method, chain);
        self.is_execution_observed |= method == "execution" && chain.executed().next().is_some();
        match injected {
            Some(outcome) => {
                self.faults_left -= 1;
                self.is_execution_observed = false;
                outcome
            }
            None => CallOutcome::Succeeds,
        }
    }

    /// Injects the fault if it applies to this call.
    fn inject(&self, method: &'static str, chain: &mut FakeChain) -> Option<CallOutcome> {
        let is_executed = chain.executed().next().is_some();
        match (self.combination.fault, method) {
            (Fault::WalletTimesOut, "build") => Some(CallOutcome::ResponseLost),
            (Fault::MempoolLost, "is_pending") if !chain.mempool.is_empty() => {
                chain.mempool.clear();
                Some(CallOutcome::Succeeds)
            }
            (Fault::DaemonError(kind), "submit_transaction") => {
                chain.forced_response = Some(daemon_response(kind));
                Some(CallOutcome::Succeeds)
            }
            // Reorg right after the execution was reported, because it is not final yet.
            (Fault::ReorderKeeps, "info") if is_executed && self.is_execution_observed => {
                chain.reorder(4, true);
                Some(CallOutcome::Succeeds)
            }
            (Fault::ReorderDrops, "info") if is_executed && self.is_execution_observed => {
                chain.reorder(4, false);
                Some(CallOutcome::Succeeds)
            }
            (Fault::Unsynced, "info") => {
                chain.peers_top = Some(chain.blocks.len() as u64 + 30);
                chain.view_limit = Some(chain.blocks.len() as u64 / 2);
                Some(CallOutcome::Succeeds)
            }
            _ => None,
        }
    }

    /// Resynchronizes the daemon once all faults have been injected.
    fn heal(&self, chain: &mut FakeChain) {
        if self.faults_left == 0 {
            chain.peers_top = None;
            chain.view_limit = None;
        }
    }
}

fn daemon_response(kind: &'static str) -> SubmitTransactionResponse {
    use SubmitTransactionResponse as A;
    let name = kind.to_owned();
    let message = "says the fake daemon".to_owned();
    match kind {
        "TX_ALREADY_IN_BLOCKCHAIN" => A::AlreadyExecuted,
        "TX_ALREADY_IN_MEMPOOL" => A::AlreadyPending,
        "TX_NONCE_ALREADY_USED" | "INVALID_TX_NONCE_MEMPOOL_CACHE" | "INVALID_NONCE" => {
            A::NonceConflict { kind: name, message }
        }
        "INVALID_REFERENCE_BLOCK_HEIGHT" => A::TryLater { kind: name, message },
        _ => A::Rejected { kind: name, message },
    }
}

/// A node with both control loops.
struct Leader {
    driver: Node<PayoutDriver>,
    settler: Node<BlockSettler>,
}

impl Leader {
    fn of(fixture: &PayoutFixture, cluster: Arc<NodeCluster>, hook: Option<StepHook>) -> Self {
        Self {
            driver: fixture.driver_on(cluster.handle(), hook.clone()),
            settler: fixture.settler_on(cluster.handle(), hook),
        }
    }

    /// Runs one settler step and one payout step. Returns whether either acted, or `None` on a
    /// crash.
    async fn step(&mut self) -> Option<bool> {
        let blocks = catch_kill(self.settler.control_loop.step()).await?;
        let payouts = catch_kill(self.driver.step()).await?;
        Some(blocks.acted() || payouts.acted())
    }
}

/// Creates a pool with two stable, unsettled blocks.
fn fixture_with_blocks() -> (Arc<PayoutFixture>, Vec<Hash>) {
    let fixture = Arc::new(PayoutFixture::new());
    let mut hashes = Vec::new();
    for number in 1..=2 {
        let (hash, height) = fixture.chain.lock().mine_for_pool(REWARD * number);
        fixture.record(hash, height, &miner(number));
        hashes.push(hash);
    }
    fixture.mine_to_stability();
    (fixture, hashes)
}

fn depose(fixture: &PayoutFixture, leader_id: u64) {
    let old = fixture.ledger.leadership();
    fixture.ledger.set_leadership(Leadership {
        term: old.term + 1,
        leader_id: Some(leader_id),
        ..old
    });
}

/// Returns a hook that kills the first leader at the crash site, or deposes it there and lets it
/// run on.
fn hook(fixture: &Arc<PayoutFixture>, injector: &Arc<Mutex<FaultInjector>>) -> StepHook {
    let weak = Arc::downgrade(fixture);
    let injector = injector.clone();
    Arc::new(move |reached| {
        let mut injector = injector.lock();
        let Combination { crash_site, fault, .. } = injector.combination;
        if !injector.is_crash_pending || crash_site != CrashSite::At(reached) {
            return;
        }
        injector.is_crash_pending = false;
        match fault {
            Fault::TwoLeaders => depose(&weak.upgrade().expect("the world is there"), 2),
            _ => {
                drop(injector);
                kill();
            }
        }
    })
}

/// Runs one combination to completion, and returns whether the crash site was reached.
async fn run(combination: Combination) -> bool {
    let (fixture, hashes) = fixture_with_blocks();
    let injector = Arc::new(Mutex::new(FaultInjector {
        combination,
        has_crashed: false,
        faults_left: FAULT_COUNT,
        is_crash_pending: true,
        is_execution_observed: false,
    }));
    let weak = Arc::downgrade(&fixture);
    let shared = injector.clone();
    fixture.set_faults(move |method| {
        let fixture = weak.upgrade().expect("the world is there");
        let mut chain = fixture.chain.lock();
        let mut injector = shared.lock();
        injector.heal(&mut chain);
        injector.outcome(method, &mut chain)
    });
    let is_deposed_only = combination.fault == Fault::TwoLeaders;
    let first = NodeCluster::new(fixture.ledger.clone(), 1, !is_deposed_only);
    let mut old = Leader::of(&fixture, first, Some(hook(&fixture, &injector)));
    let mut was_interrupted = false;
    for _ in 0..300 {
        match old.step().await {
            None => was_interrupted = true,
            Some(false) => fixture.mine(1),
            Some(true) => {}
        }
        was_interrupted |= is_deposed_only && !injector.lock().is_crash_pending;
        if was_interrupted || is_done(&fixture) {
            break;
        }
        fixture.clock.advance(100);
    }
    injector.lock().has_crashed = true;
    if fixture.ledger.leadership().leader_id != Some(2) {
        depose(&fixture, 2);
    }
    let second = NodeCluster::new(fixture.ledger.clone(), 2, true);
    let mut new = Leader::of(&fixture, second, None);
    let deposed_steps = if is_deposed_only { DEPOSED_STEPS } else { 0 };
    finish(&fixture, &mut new, &mut old, deposed_steps).await;
    assert_paid_once(&fixture, &hashes, &new);
    was_interrupted
}

fn is_done(fixture: &PayoutFixture) -> bool {
    fixture.view(|view| view.blocks_maturing()).is_empty() && fixture.is_all_paid()
}

/// Runs the new leader until everything is settled and paid, interleaved with `deposed_steps` steps
/// of the old leader.
async fn finish(
    fixture: &PayoutFixture,
    new: &mut Leader,
    old: &mut Leader,
    mut deposed_steps: u32,
) {
    for _ in 0..600 {
        if deposed_steps > 0 {
            deposed_steps -= 1;
            old.step().await;
        }
        let has_acted = new.step().await.expect("the new leader lives");
        if is_done(fixture) && deposed_steps == 0 {
            return;
        }
        if !has_acted {
            fixture.mine(1);
            fixture.clock.advance(100);
        }
    }
    let step = new.driver.step().await;
    panic!("it does not end: {step:?}, {:?}", new.driver.alarms());
}

fn assert_paid_once(fixture: &PayoutFixture, hashes: &[Hash], new: &Leader) {
    fixture.check_ledger();
    let state = fixture.ledger.state();
    let violations = raftpool_ledger::verify(&state).expect("the state is readable");
    assert_eq!(violations, [], "the ledger");
    let paused = fixture.view(|view| view.payouts_paused());
    assert_eq!(paused, None, "nobody had to be asked");
    assert_eq!((new.driver.alarms(), new.settler.alarms()), (vec![], vec![]));
    let totals = fixture.view(|view| view.totals());
    assert_eq!(totals.blocks_settled, hashes.len() as u64);
    let executed = fixture.chain.lock().executed().count();
    assert_eq!(executed, fixture.confirmed().len());
    for number in 1..=2 {
        let of = fixture.miner(&miner(number));
        assert_eq!(of.earned_atomic, REWARD * number, "settled once");
        assert_eq!(fixture.executed_to(&of.address), of.paid_atomic);
        assert!(of.paid_atomic > REWARD * number * 9 / 10, "{of:?}");
    }
}

#[tokio::test]
async fn payees_are_paid_once_for_every_crash_and_fault() {
    let combinations = combinations();
    let mut interrupted = 0;
    let count = combinations.len();
    for combination in combinations {
        interrupted += usize::from(run_named(combination).await);
    }
    println!("{count} combinations, in {interrupted} of them the leader ended on its way");
    assert!(count > 400, "{count}");
    // A fault can bypass the crash site. That must be rare for the test to be meaningful.
    assert!(interrupted * 20 >= count * 19, "{interrupted} of {count}");
}

/// Runs a combination, and prints it if it panics.
async fn run_named(combination: Combination) -> bool {
    match AssertUnwindSafe(run(combination)).catch_unwind().await {
        Ok(interrupted) => interrupted,
        Err(panic) => {
            eprintln!("failed: {combination:?}");
            resume_unwind(panic);
        }
    }
}

#[tokio::test]
async fn foreign_spend_at_any_crash_site_never_causes_double_payment() {
    for crash_site in CRASH_SITES {
        let combination =
            Combination { crash_site, fault: Fault::None, fault_start: FaultStart::Immediately };
        let (fixture, _) = fixture_with_blocks();
        // Fund the foreign spend, so that the pool stays solvent.
        fixture.chain.lock().mine_for_pool(10_000);
        fixture.mine_to_stability();
        let injector = Arc::new(Mutex::new(FaultInjector {
            combination,
            has_crashed: false,
            faults_left: 0,
            is_crash_pending: true,
            is_execution_observed: false,
        }));
        let weak = Arc::downgrade(&fixture);
        let shared = injector.clone();
        fixture.set_faults(move |method| {
            let fixture = weak.upgrade().expect("the world is there");
            let mut chain = fixture.chain.lock();
            shared.lock().outcome(method, &mut chain)
        });
        let first = NodeCluster::new(fixture.ledger.clone(), 1, true);
        let mut old = Leader::of(&fixture, first, Some(hook(&fixture, &injector)));
        for _ in 0..200 {
            match old.step().await {
                None => break,
                Some(false) => fixture.mine(1),
                Some(true) => {}
            }
        }
        fixture.chain.lock().foreign_spend();
        depose(&fixture, 2);
        let second = NodeCluster::new(fixture.ledger.clone(), 2, true);
        let mut new = Leader::of(&fixture, second, None);
        for _ in 0..200 {
            if !new.step().await.expect("it lives") {
                fixture.mine(1);
                fixture.clock.advance(100);
            }
        }
        fixture.check_ledger();
        for number in 1..=2 {
            let paid = fixture.executed_to(&miner(number));
            assert!(paid <= REWARD * number, "{crash_site:?}: {paid}");
        }
        let is_stopped = fixture.view(|view| view.payouts_paused()).is_some();
        assert!(is_stopped || fixture.is_all_paid(), "{crash_site:?}");
    }
}
