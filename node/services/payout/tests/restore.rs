//! Property test for restoring from a backup (guarantees P3, P4 and P12), generic over the coin.
//!
//! A random history takes a backup at any point and loses its cluster at any later point. After a
//! random delay, an operator follows the runbook and the pool resumes. The chain's transfers and
//! balance must then show that no address received more than it earned or was charged for another's
//! payment.
//!
//! Set `RAFTPOOL_TEST_SEED` to replay one history.

pub(super) mod disasters;
mod outcome;
mod ownership;
mod runbook;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;

use raftpool_base::time::HOUR_MS;
use raftpool_ledger::coin::{Coin, CoinParams};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::sales::{PROVIDERS, Sale};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::*;
use raftpool_ledger::view::{BlockStatus, Payout};
use raftpool_ledger::{COMMAND_VERSION, Outcome, Rule};
use raftpool_payout::testing::{PayoutDriver, Scanner};
use raftpool_payout::{BackedUp, Reconciliation, Statements};
use raftpool_payout_testkit::{Endpoints, Node, TestPool};
use raftpool_testkit::Random;
use tokio::sync::watch;

const SEEDS: u64 = 100;
/// Enough for an execution to become stable on every test chain.
const STABLE_BLOCKS: u64 = 25;
/// The payee of every transaction that is not a payout.
pub(super) const STRANGER: &str = "stranger";

/// A chain with the pool's wallet.
pub(super) trait Network: Endpoints {
    /// Creation time of the pool. Must be over a minute after the wallet's prior history.
    const CREATED_AT_MS: u64;
    /// A chain that was replaced.
    type Branch;

    /// Creates a chain. With `has_past`, the wallet paid one of the miners before the pool
    /// existed.
    fn create(has_past: bool) -> Self;
    /// Returns the operator's address, followed by the miners' addresses.
    fn addresses() -> Vec<String>;
    fn mine(&self, blocks: u64);
    fn height(&self) -> u64;
    /// Pays the wallet at least `amount_atomic` in a new block.
    fn receive(&self, amount_atomic: u64) -> Income;
    fn drop_pending(&self);
    fn has_block(&self, hash: [u8; 32]) -> bool;
    /// Replaces all blocks above `height`. With `invalidates`, their transactions become invalid.
    fn fork(&self, height: u64, invalidates: bool) -> Self::Branch;
    fn switch_to(&self, branch: Self::Branch);
    /// Submits the transactions of a replaced branch, as any of its nodes may.
    fn rebroadcast(&self, branch: &Self::Branch);
    /// Sends part of the wallet's balance to [`STRANGER`], and returns the amount.
    fn send_away(&self, percent: u64) -> u64;
    /// Selects the pool's first wallet (0) or its second (1).
    fn use_wallet(&self, number: u64);
    /// Makes the next leader's wallet lack all history below `height`.
    fn restore_wallet(&mut self, height: u64);
    /// Gives the next leader's wallet a daily limit.
    fn limit_wallet(&self, limit_atomic: u64);
    /// Returns the wallet's executed transactions, oldest first.
    fn transactions(&self) -> Vec<Transaction>;
    /// Returns the on-chain balance of the wallet's address.
    fn balance_atomic(&self) -> u64;
}

#[derive(Clone, Copy)]
pub(super) struct Income {
    pub(super) hash: [u8; 32],
    pub(super) height: u64,
    pub(super) amount_atomic: u64,
}

pub(super) struct Transaction {
    pub(super) hash: [u8; 32],
    pub(super) fee_atomic: u64,
    pub(super) transfers: Vec<(String, u64)>,
}

/// Number of histories that hit each situation, used to detect a generator that misses one.
type Coverage = BTreeMap<&'static str, u32>;

pub(super) async fn check<N: Network>(also_expected: &[&str]) {
    let expected = [
        "a backup of the very start",
        "a backup of the previous version",
        "a lost payout",
        "a lost payment to the operator",
        "a lost block",
        "a lost import",
        "a lost sale",
        "an incomplete wallet",
    ];
    let seeds = raftpool_testkit::cases(SEEDS).max(SEEDS / 2);
    check_seeds(&[&expected, also_expected].concat(), seeds, Pool::<N>::run).await;
}

async fn check_seeds<N: Network>(expected: &[&str], seeds: u64, run: impl AsyncFn(&mut Pool<N>)) {
    let chosen = std::env::var("RAFTPOOL_TEST_SEED").ok();
    let chosen = chosen.map(|seed| seed.parse::<u64>().unwrap());
    let mut coverage = Coverage::new();
    for seed in chosen.map_or(0..=seeds - 1, |seed| seed..=seed) {
        println!("seed {seed}");
        let mut pool = Pool::<N>::new(seed);
        run(&mut pool).await;
        for situation in pool.situations {
            *coverage.entry(situation).or_default() += 1;
        }
    }
    println!("{coverage:#?}");
    for situation in expected {
        let is_covered = chosen.is_some() || seeds < SEEDS || coverage.contains_key(situation);
        assert!(is_covered, "no history has {situation}");
    }
}

/// The actual events, which the operator can look up outside the ledger.
#[derive(Default)]
struct Records {
    /// Each block with its finder and the time it was found.
    blocks: Vec<(Income, String, u64)>,
    imports: BTreeMap<String, u64>,
    reserve_atomic: u64,
    sales: Vec<Sale>,
}

struct Leader {
    driver: Node<PayoutDriver>,
    scanner: Node<Scanner>,
}

/// A pool, to which it dereferences, with its history.
struct Pool<N> {
    pool: TestPool<N>,
    params: CoinParams,
    addresses: Vec<String>,
    backup: MemoryState,
    /// Set if each payout is backed up before it is sent. No log survives a loss then.
    backed_up: Option<watch::Sender<BackedUp>>,
    leader: Option<Leader>,
    seed: u64,
    random: Random,
    records: Records,
    past_transactions: usize,
    past_balance_atomic: u64,
    situations: BTreeSet<&'static str>,
}

impl<N> Deref for Pool<N> {
    type Target = TestPool<N>;

    fn deref(&self) -> &TestPool<N> {
        &self.pool
    }
}

/// History generation.
impl<N: Network> Pool<N> {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let is_previous = random.below(5) == 0;
        let version = if is_previous { Rule::Sales.version() } else { COMMAND_VERSION };
        let pool = TestPool::empty(N::create(seed.is_multiple_of(3)), N::CREATED_AT_MS);
        let chain = pool.network.connect(&pool.ledger).chain;
        let params = chain.params();
        let gateway = GatewaySettings {
            max_minor: sample_gateway().approval_above_minor,
            ..sample_gateway()
        };
        let settings = Settings {
            network: chain.network(),
            pool_address: chain.pool_address().into(),
            pplns_fee_bps: 1_000,
            solo_fee_bps: 1_000,
            payout_threshold_atomic: params.currency.one_atomic() / 100,
            payout_interval_ms: 1_000,
            payout_payees_max: params.payees_max,
            gateway: Some(gateway.into()),
            ..sample_settings()
        };
        let coin = Coin { name: "other".into(), display_name: "Other".into(), params };
        Self {
            params,
            addresses: N::addresses(),
            backup: MemoryState::default(),
            backed_up: None,
            leader: None,
            seed,
            random,
            records: Records::default(),
            past_transactions: pool.network.transactions().len(),
            past_balance_atomic: pool.network.balance_atomic(),
            situations: BTreeSet::from_iter(
                is_previous.then_some("a backup of the previous version"),
            ),
            pool: pool.with_coin(version, &coin, settings),
        }
    }

    async fn run(&mut self) {
        let before = self.below(30).saturating_sub(5);
        if before == 0 {
            self.situations.insert("a backup of the very start");
        }
        for _ in 0..before {
            self.event(true).await;
            self.check_audit_is_quiet();
        }
        self.backup = self.ledger.state();
        for _ in 0..self.below(50) {
            self.event(true).await;
            self.check_audit_is_quiet();
        }
        if self.below(3) == 0 {
            // Lose the cluster while a payout is in flight.
            self.network.mine(STABLE_BLOCKS);
            self.settle_blocks();
            self.work(8).await;
        }
        self.leader = None;
        self.wait_after_loss();
        self.pool.ledger = Arc::new(MemoryCluster::with_state(self.backup.clone()));
        self.follow_runbook().await;
        for _ in 0..self.below(15) {
            self.event(false).await;
        }
        self.pay_everybody().await;
        self.check_outcome();
    }

    async fn event(&mut self, may_sell: bool) {
        let miner = 1 + self.below(self.addresses.len() as u64 - 1);
        let miner = self.addresses[miner as usize].clone();
        let amount_atomic = self.coins(1) + self.below(self.coins(3));
        match self.below(20) {
            0..=3 => self.find_block(miner, amount_atomic),
            4..=5 if !self.records.imports.contains_key(&miner) => {
                let amount_atomic = self.deposit(amount_atomic).await;
                self.import(&miner, amount_atomic);
                self.records.imports.insert(miner, amount_atomic);
            }
            6 => {
                let amount_atomic = self.deposit(amount_atomic).await;
                self.apply(move_funds(Account::Deposits, Account::Reserve, amount_atomic));
                self.records.reserve_atomic += amount_atomic;
            }
            7..=8 => self.withdraw(),
            9..=10 if may_sell => self.sell(),
            11..=13 => {
                let blocks = 1 + self.below(2 * STABLE_BLOCKS);
                self.network.mine(blocks);
                self.settle_blocks();
            }
            _ => {
                let steps = 1 + self.below(8);
                self.work(steps).await;
            }
        }
        self.clock.advance(1_000);
    }

    fn find_block(&mut self, miner: String, amount_atomic: u64) {
        let income = self.network.receive(amount_atomic);
        self.record_solo(income.hash, income.height, &miner);
        self.records.blocks.push((income, miner, self.now_ms()));
    }

    fn settle_blocks(&self) {
        for (income, ..) in &self.records.blocks {
            if income.height + STABLE_BLOCKS > self.network.height() {
                continue;
            }
            let hash = income.hash.to_vec();
            let reason = "test".to_owned();
            let is_on_chain = self.network.has_block(income.hash);
            let settle = settle_block(income.hash, income.amount_atomic, income.height);
            match self.view(|view| view.block(&income.hash)).map(|block| block.status) {
                Some(BlockStatus::Maturing) if is_on_chain => self.apply(settle),
                Some(BlockStatus::Maturing) => self.apply(Body::OrphanBlock(OrphanBlock {
                    hash,
                    reason,
                    keeps_weights: true,
                    is_manual: false,
                })),
                Some(BlockStatus::Orphaned { .. }) if is_on_chain => {
                    self.apply(Body::ReopenBlock(ReopenBlock { hash, reason }));
                    self.apply(settle);
                }
                _ => {}
            }
        }
    }

    /// The admin API compares a deposit with the wallet before it proposes it.
    async fn deposit(&mut self, amount_atomic: u64) -> u64 {
        let income = self.network.receive(amount_atomic);
        self.leader().driver.queries().wallet_surplus_atomic().await.ok();
        income.amount_atomic
    }

    fn import(&self, miner: &str, amount_atomic: u64) {
        self.apply(import_balance(miner, amount_atomic));
    }

    /// The operator withdraws all fees and bought coins that the ledger shows. The ledger may
    /// reject this.
    fn withdraw(&self) {
        let (fees, accounts) = self.view(|view| Ok((view.pool_fees()?, view.accounts()?)));
        self.propose(Body::WithdrawFees(WithdrawFees {
            miner: self.addresses[0].clone(),
            amount_atomic: fees.available_atomic,
            number: fees.next_withdrawal,
            reason: "test".into(),
        }));
        self.propose(move_miner_funds(
            Account::Bought,
            Account::Mature,
            &self.addresses[0],
            accounts.bought_atomic.try_into().unwrap(),
        ));
    }

    /// The first miner with a balance chooses fiat payouts, and is the only seller from then on.
    fn sell(&mut self) {
        let miners = self.view(|view| view.miners(None, usize::MAX));
        let sold = self.records.sales.first().map(|sale| &sale.miner);
        let seller = miners.into_iter().find(|miner| {
            miner.balance_atomic >= self.coins(1)
                && miner.address != self.addresses[0]
                && sold.is_none_or(|seller| *seller == miner.address)
        });
        let Some(seller) = seller.map(|miner| miner.address) else {
            return;
        };
        if self.view(|view| view.user(1)).is_none() {
            self.choose_fiat(&seller);
        }
        let now_ms = self.now_ms();
        self.apply(sample_price("USD", 10_000_000_000, now_ms));
        if self.view(|view| view.sale_quote(&seller, now_ms)).is_ok() {
            let id = self.view(|view| view.next_sale_id());
            self.apply(reserve_sale(id, &seller));
            self.apply(attempt_sale(id, 1));
            self.apply(record_sale_result(id, SaleResult::Paid));
            self.records.sales.extend(self.view(|view| view.sale(id)));
        }
    }

    fn choose_fiat(&self, miner: &str) {
        self.apply(register_user(1, "farm", "session"));
        self.apply(open_owner_session(miner, &[1; 32], self.now_ms() + 60_000));
        let proof = AddressProof { miner: miner.into(), owner_session_hash: vec![1; 32] };
        self.apply(as_user("session", Change::OwnAddress(proof)));
        self.apply(sample_destination("session", miner, Provider::Paypal, 1));
        if self.view(|view| view.finalized_version()).version > Rule::Sales.version() {
            self.apply(sign_destination(miner, 1));
        }
        self.apply(confirm_destination(miner, 1));
    }

    fn wait_after_loss(&mut self) {
        if self.below(3) == 0 {
            self.network.drop_pending();
        }
        let blocks = [0, 0, 1, 10, STABLE_BLOCKS, 200][self.below(6) as usize];
        self.network.mine(blocks);
        let hours = self.below(72);
        self.clock.advance(1_000 + hours * HOUR_MS);
    }
}

impl<N: Network> Pool<N> {
    fn below(&mut self, bound: u64) -> u64 {
        self.random.below(bound)
    }

    fn coins(&self, count: u64) -> u64 {
        count * self.params.currency.one_atomic()
    }

    fn pause(&self, paused: bool, until_reconciled: bool) {
        if !paused {
            for pause in self.view(|view| view.pauses()) {
                self.apply(end_pause(pause.id));
            }
            return;
        }
        self.apply(Body::PausePayouts(PausePayouts {
            paused,
            until_reconciled,
            reason: "test".into(),
            ..PausePayouts::default()
        }));
    }

    fn leader(&mut self) -> &mut Leader {
        self.leader.get_or_insert_with(|| {
            self.pool.backups = self.backed_up.as_ref().map(watch::Sender::subscribe);
            let driver = self.pool.driver();
            Leader { scanner: driver.scanner(), driver }
        })
    }

    async fn work(&mut self, steps: u64) {
        self.leader().scanner.step().await;
        for _ in 0..steps {
            self.leader().driver.step().await;
            self.back_up_signed_payouts();
        }
    }

    fn back_up_signed_payouts(&mut self) {
        let Some(backed_up) = &self.backed_up else {
            return;
        };
        let open = self.open_payouts();
        let variants = open.iter().flat_map(|payout| &payout.variants);
        let transactions = BTreeSet::from_iter(variants.map(|variant| variant.tx_hash));
        if !transactions.is_subset(&backed_up.borrow().transactions) {
            self.backup = self.ledger.state();
            backed_up
                .send_replace(BackedUp { index: self.view(|view| view.index()), transactions });
        }
    }
}
