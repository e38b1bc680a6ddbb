//! Randomized schedules on two nodes, with faults at every call, crashes, leader changes,
//! reorganizations, a changing base fee and random operator actions.
//!
//! The chain and the ledger must always agree, and all work must complete once the faults stop.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;

use futures_util::FutureExt;
use parking_lot::Mutex;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, HoldAddress, MoveFunds, ReleasePayout};
use raftpool_ledger::testing::{Fault, abandon_payout, end_pause, set_paused};
use raftpool_ledger::view::BlockStatus;
use raftpool_ledger::{Cluster, Outcome};
use raftpool_payout::testing::{BlockSettler, PayoutDriver};
use raftpool_payout::{PayoutStep, StepHook};
use raftpool_payout_testkit::{Node, catch_kill, kill};
use raftpool_testkit::{ClusterHooks, Random};
use raftpool_xelis_chain::Hash;

use super::endpoints::CallOutcome;
use super::fixtures::miner;
use super::harness::PayoutFixture;
use super::node_cluster::NodeCluster;

const SEEDS: u64 = 600;
const STEPS: u32 = 400;
const MINERS: u64 = 6;
const OPERATOR: &str = "by the operator";

fn hold(miner: &str, is_held: bool) -> Body {
    Body::HoldAddress(HoldAddress {
        miner: miner.into(),
        is_held,
        reason: OPERATOR.into(),
        ..HoldAddress::default()
    })
}

struct Pool {
    fixture: Arc<PayoutFixture>,
    random: Arc<Mutex<Random>>,
    clusters: Vec<Arc<NodeCluster>>,
    drivers: Vec<Node<PayoutDriver>>,
    settlers: Vec<Node<BlockSettler>>,
    /// Hashes of all recorded blocks.
    found: Vec<Hash>,
    killed: usize,
    /// Number of operator actions that took effect.
    operator_actions: usize,
    /// Payouts that the operator abandoned.
    abandoned: Vec<u64>,
    /// Operator debits since the first abandoned payout. A debit can take a refunded balance that
    /// the abandoned payout later pays anyway, which leaves a debt.
    debited: BTreeMap<String, u64>,
}

/// Applies a random fault or chain event. Returns `true` if the process should be killed.
fn inject_fault(fixture: &PayoutFixture, random: &mut Random) -> bool {
    match random.below(1000) {
        0..15 => fixture.mine(1 + random.below(3)),
        15..19 => {
            let depth = 1 + random.below(20);
            let keeps = random.chance(500);
            fixture.chain.lock().reorder(depth, keeps);
        }
        19..26 => {
            let leader_id = Some(1 + random.below(2));
            let old = fixture.ledger.leadership();
            let term = old.term + 1;
            fixture.ledger.set_leadership(Leadership { term, leader_id, ..old });
        }
        26..32 => fixture.chain.lock().mempool.clear(),
        32..36 => fixture.chain.lock().try_later = 3,
        36..40 | 85..95 | 99..109 => {
            let salt = fixture.wallet.lock().salt;
            fixture.chain.lock().rejected_salts.insert(salt);
        }
        40..44 => {
            let rejected = miner(1 + random.below(MINERS));
            let mut wallet = fixture.wallet.lock();
            if !wallet.rejected_payees.remove(&rejected) {
                wallet.rejected_payees.insert(rejected);
            }
        }
        44..47 => {
            let mut chain = fixture.chain.lock();
            chain.view_limit = None;
            let top = chain.top();
            chain.peers_top = Some(top);
            chain.view_limit = Some(top.saturating_sub(random.below(30)));
        }
        47..60 => {
            let mut chain = fixture.chain.lock();
            chain.view_limit = None;
            chain.peers_top = None;
        }
        60..75 => {
            let faults = [Fault::NotAccepted, Fault::UnknownApplied, Fault::UnknownLost];
            let fault = faults[random.below(3) as usize];
            fixture.ledger.fail_next(1, fault);
        }
        75..85 => return true,
        95..99 => {
            let extra_fee = random.below(120);
            fixture.wallet.lock().extra_fee = extra_fee;
            fixture.chain.lock().fee_min = 110 + extra_fee;
        }
        _ => {}
    }
    false
}

impl Pool {
    fn new(seed: u64) -> Self {
        let mut fixture = PayoutFixture::new();
        fixture.config.payee_quarantine = std::time::Duration::ZERO;
        // Faults are drawn for each call, so an audit after every step would crowd out the payouts.
        fixture.config.audit_delay = std::time::Duration::from_secs(3_600);
        let fixture = Arc::new(fixture);
        let random = Arc::new(Mutex::new(Random::new(seed)));
        let mut pool = Self {
            clusters: Vec::new(),
            drivers: Vec::new(),
            settlers: Vec::new(),
            found: Vec::new(),
            killed: 0,
            operator_actions: 0,
            abandoned: Vec::new(),
            debited: BTreeMap::new(),
            fixture,
            random,
        };
        for node_id in 1..=2 {
            let cluster = NodeCluster::new(pool.fixture.ledger.clone(), node_id, true);
            pool.clusters.push(cluster);
            pool.drivers.push(pool.driver(node_id as usize - 1));
            pool.settlers.push(pool.settler(node_id as usize - 1));
        }
        let fixture = pool.fixture.clone();
        let random = pool.random.clone();
        let weak = Arc::downgrade(&fixture);
        fixture.set_faults(move |_| {
            let Some(fixture) = weak.upgrade() else {
                return CallOutcome::Succeeds;
            };
            let mut random = random.lock();
            if inject_fault(&fixture, &mut random) {
                drop(random);
                kill();
            }
            match random.below(1000) {
                0..30 => CallOutcome::Fails,
                30..60 => CallOutcome::ResponseLost,
                _ => CallOutcome::Succeeds,
            }
        });
        pool
    }

    fn hook(&self) -> StepHook {
        let fixture = Arc::downgrade(&self.fixture);
        let random = self.random.clone();
        Arc::new(move |_| {
            let Some(fixture) = fixture.upgrade() else { return };
            if inject_fault(&fixture, &mut random.lock()) {
                kill();
            }
        })
    }

    fn driver(&self, node: usize) -> Node<PayoutDriver> {
        self.fixture.driver_on(self.clusters[node].handle(), Some(self.hook()))
    }

    fn settler(&self, node: usize) -> Node<BlockSettler> {
        self.fixture.settler_on(self.clusters[node].handle(), Some(self.hook()))
    }

    fn chance(&self, per_mille: u64) -> bool {
        self.random.lock().chance(per_mille)
    }

    fn below(&self, bound: u64) -> u64 {
        self.random.lock().below(bound)
    }

    /// Performs a random operator action (pause, resume, release, forced abandon, hold or move
    /// funds), regardless of the state of the open payout.
    fn run_operator_action(&mut self) {
        self.fixture.ledger.heal();
        let payout_id = self.fixture.open_payout().map_or(0, |open| open.id);
        let reason = OPERATOR.to_owned();
        let miner = miner(1 + self.below(MINERS));
        let pause = |paused| set_paused(paused, &reason);
        let pauses = self.fixture.view(|view| view.pauses());
        let adjust = |from: Account, to: Account| {
            Body::MoveFunds(MoveFunds {
                from: from.into(),
                to: to.into(),
                miner: miner.clone(),
                amount_atomic: 1 + self.below(1_000),
                reason: reason.clone(),
                allows_debt: false,
                number: 0,
            })
        };
        let abandon = abandon_payout(payout_id, &reason, true);
        let actions = match self.below(10) {
            0 => vec![pause(true)],
            1..=3 => pauses.iter().map(|it| end_pause(it.id)).collect(),
            4 => vec![Body::ReleasePayout(ReleasePayout {
                is_manual: false,
                payout_id,
                reason: reason.clone(),
                term: self.fixture.ledger.leadership().term,
            })],
            5 | 6 => vec![pause(true), abandon.clone(), pause(false)],
            7 => vec![hold(&miner, self.chance(400))],
            8 => vec![adjust(Account::Mature, Account::FeesPplns)],
            _ => vec![adjust(Account::FeesPplns, Account::Mature)],
        };
        for action in actions {
            let is_abandon = action == abandon;
            let debit = match &action {
                Body::MoveFunds(moved) if moved.from() == Account::Mature => moved.amount_atomic,
                _ => 0,
            };
            let is_done = self.fixture.propose(action) == Outcome::Done;
            if is_done && !self.abandoned.is_empty() {
                *self.debited.entry(miner.clone()).or_default() += debit;
            }
            self.operator_actions += usize::from(is_done);
            self.abandoned.extend((is_done && is_abandon).then_some(payout_id));
        }
    }

    /// Runs one step on a random node, possibly after a new block or an operator action.
    async fn advance(&mut self) {
        self.fixture.clock.advance(50);
        if self.chance(60) {
            let reward = 80_000 + self.below(400_000);
            let (hash, height) = self.fixture.chain.lock().mine_for_pool(reward);
            let finder = miner(1 + self.below(MINERS));
            // Recording a found block always succeeds, regardless of injected faults.
            self.fixture.ledger.heal();
            self.fixture.record(hash, height, &finder);
            self.found.push(hash);
        }
        if self.chance(40) {
            self.run_operator_action();
        }
        if self.chance(300) {
            self.fixture.mine(1);
        }
        let node = self.below(2) as usize;
        if self.chance(700) {
            self.clusters[node].refresh_leadership();
        }
        if self.chance(300) {
            if catch_kill(self.settlers[node].step()).await.is_none() {
                self.killed += 1;
                self.settlers[node] = self.settler(node);
            }
        } else if catch_kill(self.drivers[node].step()).await.is_none() {
            self.killed += 1;
            self.drivers[node] = self.driver(node);
        }
    }

    /// Clears all faults and makes node 1 the permanent leader.
    fn heal(&self) {
        self.fixture.set_faults(|_| CallOutcome::Succeeds);
        *self.random.lock() = Random::new(0);
        self.fixture.ledger.heal();
        {
            let mut chain = self.fixture.chain.lock();
            chain.view_limit = None;
            chain.peers_top = None;
            chain.try_later = 0;
            chain.fee_min = 0;
            chain.rejected_salts.clear();
        }
        self.fixture.wallet.lock().rejected_payees.clear();
        self.fixture.wallet.lock().extra_fee = 0;
        self.fixture.pause(false);
        for number in 1..=MINERS {
            self.fixture.propose(hold(&miner(number), false));
        }
        let old = self.fixture.ledger.leadership();
        let term = old.term + 1;
        self.fixture.ledger.set_leadership(Leadership { node_id: 1, term, leader_id: Some(1) });
        self.clusters[0].refresh_leadership();
    }

    async fn finish(&mut self) {
        self.heal();
        let mut settler = self.fixture.settler();
        let mut driver = self.fixture.driver();
        let mut last = None;
        for _ in 0..2_000 {
            let blocks = settler.step().await;
            let payouts = driver.step().await;
            let is_maturing = !self.fixture.view(|view| view.blocks_maturing()).is_empty();
            // An abandoned payout may still execute, or wait to be charged.
            let is_final = {
                let chain = self.fixture.chain.lock();
                chain.mempool.is_empty() && chain.nonce() == chain.stable_nonce()
            };
            if !is_maturing && is_final && !payouts.acted() && self.fixture.is_all_paid() {
                return;
            }
            // While an abandoned payout's transaction is pending, every step is a resend.
            let is_resent = matches!(payouts, PayoutStep::Sent { .. });
            if !blocks.acted() && (is_resent || !payouts.acted()) {
                self.fixture.mine(1);
                self.fixture.clock.advance(200);
            }
            last = Some((blocks, payouts));
        }
        panic!("not everything comes to its end: {last:?}, {:?}", driver.alarms());
    }

    /// Asserts that the status of every block matches the chain.
    fn check_blocks(&self) {
        let chain = self.fixture.chain.lock();
        for hash in &self.found {
            let on_chain = chain.blocks.iter().find(|block| block.hash == *hash);
            match (self.fixture.block(*hash).status, on_chain) {
                (BlockStatus::Settled { amount_atomic, .. }, Some(block)) => {
                    assert_eq!(amount_atomic, block.reward + block.fees);
                }
                (BlockStatus::Orphaned { .. }, None) => {}
                (status, on_chain) => panic!("{hash}: {status:?}, but the chain: {on_chain:?}"),
            }
        }
    }
}

/// Event counts across all schedules, used to check that they exercise enough cases.
#[derive(Debug, Default)]
struct Coverage {
    confirmed: usize,
    released: usize,
    extra_variants: usize,
    submissions: usize,
    killed: usize,
    terms: u64,
    orphaned: u64,
    operator_actions: usize,
    /// Abandoned payouts that executed anyway.
    confirmed_late: usize,
}

async fn run(seed: u64, coverage: &mut Coverage) {
    let mut pool = Pool::new(seed);
    for _ in 0..STEPS {
        pool.advance().await;
        let paused = pool.fixture.view(|view| view.payouts_paused());
        assert!(paused.is_none_or(|reason| reason == OPERATOR), "nobody else spent anything");
    }
    pool.finish().await;
    let debited = |address: &str| pool.debited.get(address).copied().unwrap_or(0);
    pool.fixture.check_ledger_with_debts(debited);
    pool.check_blocks();
    let payouts = pool.fixture.payouts();
    let confirmed = pool.fixture.confirmed();
    coverage.confirmed += confirmed.len();
    coverage.released += payouts.len() - confirmed.len();
    coverage.extra_variants += confirmed.iter().map(|p| p.variants.len() - 1).sum::<usize>();
    coverage.submissions += pool.fixture.chain.lock().submitted.len();
    coverage.killed += pool.killed;
    coverage.operator_actions += pool.operator_actions;
    let late = confirmed.iter().filter(|each| pool.abandoned.contains(&each.id));
    coverage.confirmed_late += late.count();
    coverage.terms += pool.fixture.ledger.leadership().term;
    coverage.orphaned += pool.fixture.view(|view| view.totals()).blocks_orphaned;
}

#[tokio::test]
async fn random_schedules_pay_everything_once() {
    let mut coverage = Coverage::default();
    for seed in 0..raftpool_testkit::cases(SEEDS) {
        let outcome = AssertUnwindSafe(run(seed, &mut coverage)).catch_unwind().await;
        if let Err(panic) = outcome {
            eprintln!("failed with seed {seed}");
            resume_unwind(panic);
        }
    }
    println!("{coverage:?}");
    // Guard against schedules that exercise too little.
    if raftpool_testkit::is_full_size() {
        assert!(coverage.confirmed > 500 && coverage.extra_variants > 50, "{coverage:?}");
        assert!(coverage.released > 20 && coverage.orphaned > 100, "{coverage:?}");
        assert!(coverage.operator_actions > 1_000 && coverage.confirmed_late > 50, "{coverage:?}");
    }
}
