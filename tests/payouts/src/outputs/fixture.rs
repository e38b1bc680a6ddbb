//! A pool with a second coin on the chain with outputs, and its comparison with that chain.

use std::sync::Arc;

use parking_lot::MutexGuard;
use raftpool_coin_traits::payout::PayoutCoin;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::{MemoryCluster, sample_settings, settle_block};
use raftpool_payout::testing::PayoutDriver;

use super::chain::{FakeChain, FakeChainState};
use super::rules::{OutputRules, SimpleRules};
use crate::{Endpoints, Node, START_MS, TestPool};

pub const REWARD: u64 = 1_000_000;

pub type PayoutFixture = TestPool<Outputs>;
pub type Leader = Node<PayoutDriver>;

/// The chain, and the wallets of a node and its peers.
pub struct Outputs {
    fake: FakeChain,
    /// The restore height of the leader's wallet, followed by those of the peers' wallets.
    pub restore_heights: Vec<u64>,
}

impl Outputs {
    pub fn new() -> Self {
        Self { fake: FakeChain::new(SimpleRules), restore_heights: vec![0] }
    }

    pub fn chain(&self) -> MutexGuard<'_, FakeChainState> {
        self.fake.state.lock()
    }
}

impl Endpoints for Outputs {
    fn connect(&self, _: &Arc<MemoryCluster>) -> PayoutCoin {
        self.fake.coin(&self.restore_heights)
    }
}

impl PayoutFixture {
    /// Creates a pool in which each of `miners` miners has found one block. Until the clock is
    /// advanced, only the first round of payouts is due.
    pub fn with_miners(miners: u64) -> Self {
        let params = SimpleRules.params();
        let settings = Settings {
            network: "devnet".into(),
            pool_address: "pool".into(),
            solo_offered: true,
            solo_fee_bps: 0,
            payout_threshold_atomic: REWARD / 10,
            payout_interval_ms: 3_600_000,
            payout_payees_max: params.payees_max,
            ..sample_settings()
        };
        let coin = Coin { name: "outputs".into(), display_name: "Outputs".into(), params };
        let fixture =
            Self::empty(Outputs::new(), START_MS).with_coin(COMMAND_VERSION, &coin, settings);
        for miner in 1..=miners {
            fixture.credit(&format!("miner{miner}"));
        }
        fixture.chain().mine(100);
        fixture
    }

    pub fn credit(&self, miner: &str) {
        self.credit_amount(miner, REWARD);
    }

    pub fn credit_amount(&self, miner: &str, amount_atomic: u64) {
        let hash = self.chain().receive(amount_atomic);
        self.record_solo(hash, 1, miner);
        self.apply(settle_block(hash, amount_atomic, 1));
    }

    pub async fn run(&self, leader: &mut Leader, blocks: u64) {
        for _ in 0..blocks {
            leader.run_until_idle().await;
            self.chain().mine(1);
        }
    }

    /// Asserts that the chain paid each miner the amount recorded in the ledger, and never more
    /// than was earned.
    pub fn assert_paid_once(&self) {
        assert_eq!(self.open_payouts(), []);
        assert!(self.view(|view| view.verify()).is_empty());
        for miner in self.view(|view| view.miners(None, usize::MAX)) {
            let chain = self.chain();
            let transfers = chain.executed.iter().flat_map(|(tx, _)| &tx.transfers);
            let received: u64 = transfers.filter(|it| it.0 == miner.address).map(|it| it.1).sum();
            assert_eq!(received, miner.paid_atomic, "{miner:?}");
            assert!((REWARD * 8 / 10..=REWARD).contains(&received), "{miner:?}");
            assert_eq!(miner.debt_atomic, 0, "{miner:?}");
        }
    }
}
