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
use raftpool_chain::{Hash, SubmitTransactionAnswer};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;

use super::chain::FakeChain;
use super::endpoints::Fate;
use super::fixtures::miner;
use super::node_cluster::NodeCluster;
use super::world::{Node, World, kill, survive};
use raftpool_payout::testing::BlockSettler;
use raftpool_payout::testing::ControlLoop;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{PayoutPoint, StepHook};

const REWARD: u64 = 400_000;
/// Number of steps that a deposed leader keeps running.
const DEPOSED_STEPS: u32 = 40;

/// The point at which the leader crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Death {
    /// At one of the service's own crash points.
    At(PayoutPoint),
    /// After the daemon accepted the transaction, before the response arrives.
    InsideSend,
    /// After the wallet built the transaction, before the response arrives.
    InsideBuild,
}

const DEATHS: [Death; 14] = [
    Death::At(PayoutPoint::BeforeSettle),
    Death::At(PayoutPoint::AfterSettle),
    Death::At(PayoutPoint::BeforeReserve),
    Death::At(PayoutPoint::AfterReserve),
    Death::At(PayoutPoint::BeforeBuild),
    Death::InsideBuild,
    Death::At(PayoutPoint::AfterBuild),
    Death::At(PayoutPoint::BeforeSign),
    Death::At(PayoutPoint::AfterSign),
    Death::At(PayoutPoint::BeforeSend),
    Death::InsideSend,
    Death::At(PayoutPoint::AfterSend),
    Death::At(PayoutPoint::BeforeConfirm),
    Death::At(PayoutPoint::AfterConfirm),
];

/// A transient fault that accompanies the crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Trouble {
    None,
    /// The wallet builds the transaction, but its response is lost.
    WalletTimesOut,
    /// The mempool is lost after accepting the transaction.
    MempoolLost,
    /// The daemon responds to the next submissions with this error (protocol facts, section 6.3).
    Answers(&'static str),
    /// A reorg reverts the transaction, which returns to the mempool.
    ReorderKeeps,
    /// A reorg reverts the transaction, which is dropped.
    ReorderDrops,
    /// The daemon lags behind its peers and reports an old chain.
    Unsynced,
    /// The old leader does not crash, but keeps running in its old term.
    TwoLeaders,
}

const TROUBLES: [Trouble; 15] = [
    Trouble::None,
    Trouble::WalletTimesOut,
    Trouble::MempoolLost,
    Trouble::Answers("TX_ALREADY_IN_BLOCKCHAIN"),
    Trouble::Answers("TX_ALREADY_IN_MEMPOOL"),
    Trouble::Answers("TX_NONCE_ALREADY_USED"),
    Trouble::Answers("INVALID_TX_NONCE_MEMPOOL_CACHE"),
    Trouble::Answers("INVALID_NONCE"),
    Trouble::Answers("INVALID_REFERENCE_BLOCK_HEIGHT"),
    Trouble::Answers("INVALID_TX_VERSION"),
    Trouble::Answers("INVALID_TX_FEE"),
    Trouble::ReorderKeeps,
    Trouble::ReorderDrops,
    Trouble::Unsynced,
    Trouble::TwoLeaders,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum When {
    FromTheBeginning,
    AfterTheDeath,
}

#[derive(Debug, Clone, Copy)]
struct Combination {
    death: Death,
    trouble: Trouble,
    when: When,
}

fn combinations() -> Vec<Combination> {
    let mut all = Vec::new();
    for death in DEATHS {
        for trouble in TROUBLES {
            for when in [When::FromTheBeginning, When::AfterTheDeath] {
                // Without a crash, the fault cannot start after it.
                if trouble != Trouble::TwoLeaders || when == When::FromTheBeginning {
                    all.push(Combination { death, trouble, when });
                }
            }
        }
    }
    all
}

/// Number of times that each fault is injected.
const STRIKES: u32 = 3;

/// Injects one combination's crash and fault into daemon and wallet calls.
struct Stage {
    combination: Combination,
    has_died: bool,
    strikes_left: u32,
    /// Whether the crash has yet to happen.
    is_due: bool,
    /// Whether an execution was reported since the last reorg.
    is_seen: bool,
}

impl Stage {
    /// Chooses the outcome of one call. May modify the chain.
    fn fate(&mut self, method: &'static str, chain: &mut FakeChain) -> Fate {
        let inside = match self.combination.death {
            Death::InsideSend => "submit_transaction",
            Death::InsideBuild => "build",
            Death::At(_) => "",
        };
        if method == inside && self.is_due {
            self.is_due = false;
            return match self.combination.trouble {
                // Instead of crashing, the leader is deposed during the call.
                Trouble::TwoLeaders => Fate::AnswerLost,
                _ => Fate::DiesAfterwards,
            };
        }
        let has_begun = self.has_died || self.combination.when == When::FromTheBeginning;
        if !has_begun || self.strikes_left == 0 {
            return Fate::Works;
        }
        let struck = self.strike(method, chain);
        self.is_seen |= method == "execution" && chain.executed().next().is_some();
        match struck {
            Some(fate) => {
                self.strikes_left -= 1;
                self.is_seen = false;
                fate
            }
            None => Fate::Works,
        }
    }

    /// Injects the fault if it applies to this call.
    fn strike(&self, method: &'static str, chain: &mut FakeChain) -> Option<Fate> {
        let is_executed = chain.executed().next().is_some();
        match (self.combination.trouble, method) {
            (Trouble::WalletTimesOut, "build") => Some(Fate::AnswerLost),
            (Trouble::MempoolLost, "is_pending") if !chain.mempool.is_empty() => {
                chain.mempool.clear();
                Some(Fate::Works)
            }
            (Trouble::Answers(kind), "submit_transaction") => {
                chain.forced_answer = Some(answer(kind));
                Some(Fate::Works)
            }
            // Reorg right after the execution was reported, because it is not final yet.
            (Trouble::ReorderKeeps, "info") if is_executed && self.is_seen => {
                chain.reorder(4, true);
                Some(Fate::Works)
            }
            (Trouble::ReorderDrops, "info") if is_executed && self.is_seen => {
                chain.reorder(4, false);
                Some(Fate::Works)
            }
            (Trouble::Unsynced, "info") => {
                chain.peers_top = Some(chain.blocks.len() as u64 + 30);
                chain.view_limit = Some(chain.blocks.len() as u64 / 2);
                Some(Fate::Works)
            }
            _ => None,
        }
    }

    /// Resynchronizes the daemon once all faults have been injected.
    fn heal(&self, chain: &mut FakeChain) {
        if self.strikes_left == 0 {
            chain.peers_top = None;
            chain.view_limit = None;
        }
    }
}

fn answer(kind: &'static str) -> SubmitTransactionAnswer {
    use SubmitTransactionAnswer as A;
    let (name, message) = (kind.to_owned(), "says the fake daemon".to_owned());
    match kind {
        "TX_ALREADY_IN_BLOCKCHAIN" => A::AlreadyExecuted,
        "TX_ALREADY_IN_MEMPOOL" => A::AlreadyPending,
        "TX_NONCE_ALREADY_USED" | "INVALID_TX_NONCE_MEMPOOL_CACHE" | "INVALID_NONCE" => {
            A::NonceConflict { kind: name, message }
        }
        "INVALID_REFERENCE_BLOCK_HEIGHT" => A::TryLater { kind: name, message },
        _ => A::Refused { kind: name, message },
    }
}

/// A node with both control loops.
struct Leader {
    driver: Node<PayoutDriver>,
    settler: Node<BlockSettler>,
}

impl Leader {
    fn of(world: &World, cluster: Arc<NodeCluster>, hook: Option<StepHook>) -> Self {
        Self {
            driver: world.driver_on(cluster.clone(), hook.clone()),
            settler: world.settler_on(cluster, hook),
        }
    }

    /// Runs one settler step and one payout step. Returns whether either acted, or `None` on a
    /// crash.
    async fn step(&mut self) -> Option<bool> {
        let blocks = survive(self.settler.control_loop.step()).await?;
        let payouts = survive(self.driver.step()).await?;
        Some(blocks.acted() || payouts.acted())
    }
}

/// Creates a pool with two stable, unsettled blocks.
fn found() -> (Arc<World>, Vec<Hash>) {
    let world = Arc::new(World::new());
    let mut hashes = Vec::new();
    for number in 1..=2 {
        let (hash, height) = world.chain.lock().mine_for_pool(REWARD * number);
        world.record(hash, height, &miner(number));
        hashes.push(hash);
    }
    world.mine_to_stability();
    (world, hashes)
}

fn depose(world: &World, leader_id: u64) {
    let old = world.ledger.leadership();
    world.ledger.set_leadership(Leadership {
        term: old.term + 1,
        leader_id: Some(leader_id),
        ..old
    });
}

/// Returns a hook that kills the first leader at the crash site, or deposes it there and lets it
/// run on.
fn hook(world: &Arc<World>, stage: &Arc<Mutex<Stage>>) -> StepHook {
    let (weak, stage) = (Arc::downgrade(world), stage.clone());
    Arc::new(move |met| {
        let mut stage = stage.lock();
        let Combination { death, trouble, .. } = stage.combination;
        if !stage.is_due || death != Death::At(met) {
            return;
        }
        stage.is_due = false;
        match trouble {
            Trouble::TwoLeaders => depose(&weak.upgrade().expect("the world is there"), 2),
            _ => {
                drop(stage);
                kill();
            }
        }
    })
}

/// Runs one combination to completion, and returns whether the crash site was reached.
async fn run(combination: Combination) -> bool {
    let (world, hashes) = found();
    let stage = Arc::new(Mutex::new(Stage {
        combination,
        has_died: false,
        strikes_left: STRIKES,
        is_due: true,
        is_seen: false,
    }));
    let (weak, same) = (Arc::downgrade(&world), stage.clone());
    world.set_fates(move |method| {
        let world = weak.upgrade().expect("the world is there");
        let mut chain = world.chain.lock();
        let mut stage = same.lock();
        stage.heal(&mut chain);
        stage.fate(method, &mut chain)
    });
    let is_deposed_only = combination.trouble == Trouble::TwoLeaders;
    let first = NodeCluster::new(world.ledger.clone(), 1, !is_deposed_only);
    let mut old = Leader::of(&world, first, Some(hook(&world, &stage)));
    let mut has_ended = false;
    for _ in 0..300 {
        match old.step().await {
            None => has_ended = true,
            Some(false) => world.mine(1),
            Some(true) => {}
        }
        has_ended |= is_deposed_only && !stage.lock().is_due;
        if has_ended || is_done(&world) {
            break;
        }
        world.clock.advance(100);
    }
    stage.lock().has_died = true;
    if world.ledger.leadership().leader_id != Some(2) {
        depose(&world, 2);
    }
    let second = NodeCluster::new(world.ledger.clone(), 2, true);
    let mut new = Leader::of(&world, second, None);
    let left = if is_deposed_only { DEPOSED_STEPS } else { 0 };
    finish(&world, &mut new, &mut old, left).await;
    judge(&world, &hashes, &new);
    has_ended
}

fn is_done(world: &World) -> bool {
    world.view(|view| view.blocks_maturing()).is_empty() && world.is_all_paid()
}

/// Runs the new leader until everything is settled and paid, interleaved with `deposed_steps` steps
/// of the old leader.
async fn finish(world: &World, new: &mut Leader, old: &mut Leader, mut left: u32) {
    for _ in 0..600 {
        if left > 0 {
            left -= 1;
            old.step().await;
        }
        let has_acted = new.step().await.expect("the new leader lives");
        if is_done(world) && left == 0 {
            return;
        }
        if !has_acted {
            world.mine(1);
            world.clock.advance(100);
        }
    }
    let step = new.driver.step().await;
    panic!("it does not end: {step:?}, {:?}", new.driver.alarms());
}

fn judge(world: &World, hashes: &[Hash], new: &Leader) {
    world.check_books();
    let state = world.ledger.state();
    let violations = raftpool_ledger::verify(&state).expect("the state is readable");
    assert_eq!(violations, [], "the books");
    let paused = world.view(|view| view.payouts_paused());
    assert_eq!(paused, None, "nobody had to be asked");
    assert_eq!((new.driver.alarms(), new.settler.alarms()), (vec![], vec![]));
    let totals = world.view(|view| view.totals());
    assert_eq!(totals.blocks_settled, hashes.len() as u64);
    let executed = world.chain.lock().executed().count();
    assert_eq!(executed, world.confirmed().len());
    for number in 1..=2 {
        let of = world.miner(&miner(number));
        assert_eq!(of.earned_atomic, REWARD * number, "settled once");
        assert_eq!(world.executed_to(&of.address), of.paid_atomic);
        assert!(of.paid_atomic > REWARD * number * 9 / 10, "{of:?}");
    }
}

#[tokio::test]
async fn whenever_the_leader_dies_and_whatever_goes_wrong_everybody_is_paid_once() {
    let combinations = combinations();
    let (mut ended, count) = (0, combinations.len());
    for combination in combinations {
        ended += usize::from(run_named(combination).await);
    }
    println!("{count} combinations, in {ended} of them the leader ended on its way");
    assert!(count > 400, "{count}");
    // A fault can bypass the crash site. That must be rare for the test to be meaningful.
    assert!(ended * 20 >= count * 19, "{ended} of {count}");
}

/// Runs a combination, and prints it if it panics.
async fn run_named(combination: Combination) -> bool {
    match AssertUnwindSafe(run(combination)).catch_unwind().await {
        Ok(ended) => ended,
        Err(panic) => {
            eprintln!("failed: {combination:?}");
            resume_unwind(panic);
        }
    }
}

#[tokio::test]
async fn a_foreign_spend_at_any_moment_pays_nobody_twice_and_needs_an_operator_at_most() {
    for death in DEATHS {
        let combination =
            Combination { death, trouble: Trouble::None, when: When::FromTheBeginning };
        let (world, _) = found();
        // Fund the foreign spend, so that the pool stays solvent.
        world.chain.lock().mine_for_pool(10_000);
        world.mine_to_stability();
        let stage = Arc::new(Mutex::new(Stage {
            combination,
            has_died: false,
            strikes_left: 0,
            is_due: true,
            is_seen: false,
        }));
        let (weak, same) = (Arc::downgrade(&world), stage.clone());
        world.set_fates(move |method| {
            let world = weak.upgrade().expect("the world is there");
            let mut chain = world.chain.lock();
            same.lock().fate(method, &mut chain)
        });
        let first = NodeCluster::new(world.ledger.clone(), 1, true);
        let mut old = Leader::of(&world, first, Some(hook(&world, &stage)));
        for _ in 0..200 {
            match old.step().await {
                None => break,
                Some(false) => world.mine(1),
                Some(true) => {}
            }
        }
        world.chain.lock().foreign_spend();
        depose(&world, 2);
        let second = NodeCluster::new(world.ledger.clone(), 2, true);
        let mut new = Leader::of(&world, second, None);
        for _ in 0..200 {
            if !new.step().await.expect("it lives") {
                world.mine(1);
                world.clock.advance(100);
            }
        }
        world.check_books();
        for number in 1..=2 {
            let paid = world.executed_to(&miner(number));
            assert!(paid <= REWARD * number, "{death:?}: {paid}");
        }
        let is_stopped = world.view(|view| view.payouts_paused()).is_some();
        assert!(is_stopped || world.is_all_paid(), "{death:?}");
    }
}
