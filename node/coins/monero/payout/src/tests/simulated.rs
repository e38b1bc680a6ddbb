//! A pool that runs this crate's rules and the real payout driver on a simulated chain with instant
//! blocks.

use std::collections::{BTreeSet, HashMap};
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::{
    Capacity, ChainBlock, ChainInfo, Daemon, DaemonError, Execution, Input, InputRequest,
    OutputSource, PayoutChain, PayoutCoin, Selection, SignedTransaction, Slots, SubmitStatus,
    SyncStatus, Wallet, WalletError, WalletSpend,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::wallet::Output;
use raftpool_monero_chain::{Address, Network, coin};
use raftpool_payout::testing::{Alarms, Context, ControlLoop, PayoutDriver, new_alarms};
use raftpool_payout::{PayoutConfig, PayoutDeps};

use super::XMR;
use super::ledger::Ledger;
use super::rules::output;
use crate::demand::Demand;
use crate::link::BuildOrder;
use crate::rules;

/// The blocks from the reservation of a payout until it is final.
pub(super) const ROUND_BLOCKS: u64 = rules::PAYOUT_STABILITY_BLOCKS + 1;
/// The mainnet fee rate.
const FEE_PER_WEIGHT: u64 = 20_000;

pub(super) struct SimulatedPool {
    pub(super) ledger: Arc<Ledger>,
    state: Arc<Mutex<State>>,
    driver: PayoutDriver,
    alarms: Arc<Alarms>,
}

impl SimulatedPool {
    /// Creates a pool with the default settings, whose wallet has stable outputs of these amounts.
    pub(super) fn new(version: u32, outputs: &[u64]) -> Self {
        let ledger = Ledger::with_version(&address(0), version);
        ledger.change_settings(|settings| {
            settings.payout_threshold_atomic = XMR / 100;
            settings.payout_interval_ms = 3_600_000;
        });
        let mut state = State::default();
        state.outputs = outputs.iter().map(|amount| state.next(*amount)).collect();
        state.height = 100;
        let state = Arc::new(Mutex::new(state));
        let chain =
            SimulatedChain { state: state.clone(), address: address(0), ledger: ledger.clone() };
        let deps = PayoutDeps {
            cluster: ledger.cluster(),
            clock: ledger.clone(),
            coin: PayoutCoin {
                chain: Arc::new(chain.clone()),
                wallet: Some(Arc::new(chain)),
                peer_wallets: Arc::new(Vec::new),
            },
            registry: prometheus::Registry::new(),
            backups: None,
            step_hook: None,
        };
        let config = PayoutConfig {
            retry_interval: Duration::ZERO,
            stall_timeout: Duration::MAX,
            audit_delay: Duration::from_secs(3600),
            ..PayoutConfig::default()
        };
        let ctx = Arc::new(Context::new(config, deps).unwrap());
        let alarms = Arc::new(new_alarms("payouts", &ctx));
        Self { ledger, state, driver: PayoutDriver::new(ctx, alarms.clone()), alarms }
    }

    /// Runs the driver until it is idle, mines blocks, and returns the transfers in them.
    pub(super) async fn run(&mut self, blocks: u64) -> Vec<(String, u64)> {
        while self.driver.step().await.acted() {}
        assert_eq!(self.alarms.list(), []);
        let mut state = self.state.lock();
        for _ in 0..blocks {
            state.mine();
        }
        self.ledger.advance(blocks * 120_000);
        std::mem::take(&mut state.transfers)
    }

    pub(super) fn outputs(&self) -> usize {
        self.state.lock().outputs.len()
    }

    /// Runs one idle step, and returns the number of transactions that it looked up.
    pub(super) async fn transactions_polled(&mut self) -> usize {
        self.state.lock().polled.clear();
        assert!(!self.driver.step().await.acted());
        self.state.lock().polled.len()
    }
}

#[derive(Default)]
struct State {
    height: u64,
    outputs: Vec<Output>,
    output_count: u64,
    /// The order and the pool's new outputs of each signed transaction.
    built: HashMap<[u8; 32], (BuildOrder, Vec<u64>)>,
    pending: Vec<[u8; 32]>,
    transfers: Vec<(String, u64)>,
    polled: BTreeSet<[u8; 32]>,
    executed: HashMap<[u8; 32], u64>,
}

impl State {
    fn next(&mut self, amount_atomic: u64) -> Output {
        self.output_count += 1;
        output(self.output_count, amount_atomic, self.height)
    }

    fn mine(&mut self) {
        self.height += 1;
        for id in std::mem::take(&mut self.pending) {
            let (BuildOrder { inputs, transfers, .. }, change) = self.built[&id].clone();
            self.transfers.extend(transfers);
            let before = self.outputs.len();
            self.outputs.retain(|it| !inputs.contains(&it.key_image));
            assert_eq!(before - self.outputs.len(), inputs.len(), "a double spend");
            for amount in change {
                let output = self.next(amount);
                self.outputs.push(output);
            }
            self.executed.insert(id, self.height);
        }
    }
}

#[derive(Clone)]
struct SimulatedChain {
    state: Arc<Mutex<State>>,
    address: Address,
    ledger: Arc<Ledger>,
}

fn ok<'a, T: Send + 'a, E: Send + 'a>(value: T) -> BoxFuture<'a, Result<T, E>> {
    Box::pin(ready(Ok(value)))
}

impl PayoutChain for SimulatedChain {
    fn params(&self) -> CoinParams {
        coin().params
    }
    fn network(&self) -> String {
        rules::network_name(Network::Regtest)
    }
    fn pool_address(&self) -> &str {
        self.address.as_str()
    }
    fn unverified_fees_max_atomic(&self) -> u64 {
        0
    }
    fn slots(&self) -> Slots<'_> {
        Slots::Outputs(self)
    }
    fn daemons(&self) -> Arc<dyn Daemon> {
        Arc::new(self.clone())
    }
    fn trusted_daemons(&self) -> Vec<Arc<dyn Daemon>> {
        Vec::new()
    }
    fn untrusted_daemons(&self) -> Vec<(String, String)> {
        Vec::new()
    }
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>> {
        ok(SyncStatus {
            our_topoheight: self.state.lock().height,
            best_topoheight: None,
            lacks_peers: false,
        })
    }
    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>> {
        self.state.lock().pending.push(tx.try_into().unwrap());
        ok((SubmitStatus::Accepted, String::new()))
    }
    fn check_payee(&self, _: &str) -> Result<(), String> {
        Ok(())
    }
    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        rules::payees_per_transaction(payees)
    }
}

impl OutputSource for SimulatedChain {
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>> {
        let state = self.state.lock();
        ok(state.outputs.iter().all(|it| it.key_image.0 != input))
    }
}

impl Daemon for SimulatedChain {
    fn name(&self) -> String {
        "daemon".to_owned()
    }
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>> {
        let tip = rules::tip_at(self.state.lock().height, Network::Regtest);
        let network = self.network();
        ok(ChainInfo { network, tip })
    }
    fn block(&self, _: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>> {
        ok(None)
    }
    fn ordered_blocks(
        &self,
        _: u64,
        _: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>> {
        ok(Vec::new())
    }
    fn execution(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>> {
        self.state.lock().polled.insert(tx);
        let height = self.state.lock().executed.get(&tx).copied();
        ok(height.map(|topoheight| Execution { block_hash: tx, topoheight }))
    }
    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>> {
        ok(self.state.lock().pending.contains(&tx))
    }
}

impl Wallet for SimulatedChain {
    fn name(&self) -> String {
        "wallet".to_owned()
    }
    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        ok(self.address.to_string())
    }
    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>> {
        ok(true)
    }
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        ok(())
    }
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        ok(self.state.lock().height)
    }
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        let state = self.state.lock();
        ok(state.outputs.iter().map(|it| it.amount_atomic).sum::<u64>())
    }
    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        ok(())
    }
    fn spends(&self, _: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>> {
        ok(Vec::new())
    }
    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        ok(rules::weight_min(inputs.len(), transfers.len()) * FEE_PER_WEIGHT)
    }
    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        _: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        let mut state = self.state.lock();
        let demand = self.ledger.view(Demand::read);
        let order = BuildOrder { demand, ..BuildOrder::from_payout(payout, crate::Priority::Low) };
        let mut change = rules::own_transfers_atomic(&order, &state.outputs);
        assert!(order.transfers.len() + change.len() < 16, "too many outputs");
        let weight = rules::weight_min(order.inputs.len(), order.transfers.len() + change.len());
        let fee_atomic = weight * FEE_PER_WEIGHT;
        let inputs = state.outputs.iter();
        let inputs = inputs.filter(|it| order.inputs.contains(&it.key_image));
        let total: u64 = inputs.map(|it| it.amount_atomic).sum();
        let paid: u64 = order.transfers.iter().map(|(_, amount)| *amount).sum();
        let own: u64 = change.iter().sum();
        change.push(total - paid - own - fee_atomic);
        let tx_hash = state.next(0).tx_hash.0;
        state.built.insert(tx_hash, (order, change));
        ok(SignedTransaction {
            tx_hash,
            bytes: tx_hash.to_vec(),
            fee_atomic,
            reference_topoheight: state.height,
            inputs: payout.inputs.clone(),
            coin_data: Vec::new(),
        })
    }
    fn capacity<'a>(
        &'a self,
        taken: &'a BTreeSet<Input>,
    ) -> BoxFuture<'a, Result<Capacity, WalletError>> {
        let state = self.state.lock();
        ok(rules::capacity(self.ledger.view(Demand::read), &state.outputs, taken, state.height))
    }
    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        let state = self.state.lock();
        ok(rules::select_inputs(request, &state.outputs, state.height))
    }
}
