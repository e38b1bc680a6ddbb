//! A pool that runs this crate's rules and the real payout driver on the fake chain with outputs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::payout::{Capacity, Input, InputRequest, Selection};
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::{Address, KeyImage, coin, wallet};
use raftpool_payout::PayoutConfig;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout_testkit::Node;
use raftpool_payout_testkit::outputs::chain::{FakeChain, STABILITY};
use raftpool_payout_testkit::outputs::rules::{Output, OutputRules};

use super::XMR;
use super::ledger::Ledger;
use super::rules::output;
use crate::demand::Demand;
use crate::link::BuildOrder;
use crate::rules;

/// The blocks from the reservation of a payout until it is final.
pub(super) const ROUND_BLOCKS: u64 = STABILITY + 1;
const _: () = assert!(STABILITY == rules::PAYOUT_STABILITY_BLOCKS);
/// The mainnet fee rate.
const FEE_PER_WEIGHT: u64 = 20_000;

pub(super) struct SimulatedPool {
    pub(super) ledger: Arc<Ledger>,
    chain: FakeChain,
    driver: Node<PayoutDriver>,
}

impl SimulatedPool {
    /// Creates a pool with the default settings, whose wallet has stable outputs of these amounts.
    pub(super) fn new(outputs: &[u64]) -> Self {
        let ledger = Ledger::new(&address(0));
        ledger.change_settings(|settings| {
            settings.payout_threshold_atomic = XMR / 100;
            settings.payout_interval_ms = 3_600_000;
        });
        let chain = FakeChain::new(MoneroRules { address: address(0), ledger: ledger.clone() });
        for amount_atomic in outputs {
            chain.state.lock().receive(*amount_atomic);
        }
        chain.state.lock().mine(100);
        let config = PayoutConfig {
            retry_interval: Duration::ZERO,
            stall_timeout: Duration::MAX,
            audit_delay: Duration::from_secs(3600),
            ..PayoutConfig::default()
        };
        let driver = Node::driver(config, ledger.deps_with(chain.coin(&[0])));
        Self { ledger, chain, driver }
    }

    /// Runs the driver until it is idle, mines blocks, and returns the transfers in them.
    pub(super) async fn run(&mut self, blocks: u64) -> Vec<(String, u64)> {
        while self.driver.step().await.acted() {
            assert_eq!(self.driver.alarms.list(), []);
        }
        assert_eq!(self.driver.alarms.list(), []);
        let mut state = self.chain.state.lock();
        let transfers = state.mempool.iter().flat_map(|tx| tx.transfers.clone()).collect();
        state.mine(blocks);
        self.ledger.clock.advance(blocks * 120_000);
        transfers
    }

    pub(super) fn outputs(&self) -> usize {
        self.chain.state.lock().outputs(0).len()
    }

    /// Runs one idle step, and returns the number of transactions that it looked up.
    pub(super) async fn transactions_polled(&mut self) -> usize {
        self.chain.state.lock().polled.clear();
        assert!(!self.driver.step().await.acted());
        self.chain.state.lock().polled.len()
    }
}

struct MoneroRules {
    address: Address,
    ledger: Arc<Ledger>,
}

fn to_monero(outputs: &[Output]) -> Vec<wallet::Output> {
    let convert = |it: &Output| wallet::Output {
        key_image: KeyImage(it.id),
        ..output(0, it.amount_atomic, it.height)
    };
    outputs.iter().map(convert).collect()
}

impl OutputRules for MoneroRules {
    fn params(&self) -> CoinParams {
        coin().params
    }

    fn address(&self, _: u64) -> &str {
        self.address.as_str()
    }

    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        rules::payees_per_transaction(payees)
    }

    fn fee_atomic(&self, inputs: usize, transfers: usize) -> u64 {
        assert!(transfers < 16, "too many outputs");
        rules::weight_min(inputs, transfers) * FEE_PER_WEIGHT
    }

    fn own_transfers_atomic(&self, payout: &Payout, outputs: &[Output]) -> Vec<u64> {
        let demand = self.ledger.view(Demand::read);
        let order = BuildOrder { demand, ..BuildOrder::from_payout(payout, crate::Priority::Low) };
        rules::own_transfers_atomic(&order, &to_monero(outputs))
    }

    fn capacity(&self, outputs: &[Output], taken: &BTreeSet<Input>, height: u64) -> Capacity {
        rules::capacity(self.ledger.view(Demand::read), &to_monero(outputs), taken, height)
    }

    fn select_inputs(
        &self,
        request: InputRequest<'_>,
        outputs: &[Output],
        height: u64,
    ) -> Selection {
        rules::select_inputs(request, &to_monero(outputs), height)
    }
}
