//! Tests this crate's rules with the real payout driver on a simulated chain with instant blocks.

use std::collections::HashMap;
use std::future::ready;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_coin::payout::{
    ChainBlock, ChainInfo, Daemon, DaemonError, Execution, Input, InputRequest, OutputSource,
    PayoutChain, PayoutCoin, Selection, SignedTransaction, Slots, SubmitStatus, SyncStatus, Wallet,
    WalletError, WalletSpend,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::regtest::{address, integrated_address};
use raftpool_monero_chain::wallet::Output;
use raftpool_monero_chain::{Address, KeyImage, Network, coin};
use raftpool_payout::testing::{Context, ControlLoop, PayoutDriver, new_alarms};
use raftpool_payout::{PayoutConfig, PayoutDeps};

use super::XMR;
use super::ledger::Ledger;
use super::rules::output;
use crate::link::BuildOrder;
use crate::rules;

const BLOCKS_PER_DAY: u64 = 720;
/// The mainnet fee rate.
const FEE_PER_WEIGHT: u64 = 20_000;

#[derive(Default)]
struct State {
    height: u64,
    outputs: Vec<Output>,
    output_count: u64,
    /// The inputs and the pool's new outputs of each signed transaction.
    built: HashMap<[u8; 32], (Vec<KeyImage>, Vec<u64>)>,
    pending: Vec<[u8; 32]>,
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
            let (inputs, change) = self.built[&id].clone();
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
struct SimulatedChain(Arc<Mutex<State>>, Address);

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
        self.1.as_str()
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
            our_topoheight: self.0.lock().height,
            best_topoheight: None,
            lacks_peers: false,
        })
    }
    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>> {
        self.0.lock().pending.push(tx.try_into().unwrap());
        ok((SubmitStatus::Accepted, String::new()))
    }
    fn check_payee(&self, _: &str) -> Result<(), String> {
        Ok(())
    }
    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        rules::payees_per_transaction(payees, Network::Regtest)
    }
}

impl OutputSource for SimulatedChain {
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>> {
        let state = self.0.lock();
        ok(state.outputs.iter().all(|it| it.key_image.0 != input))
    }
}

impl Daemon for SimulatedChain {
    fn name(&self) -> String {
        "daemon".to_owned()
    }
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>> {
        let tip = rules::tip_at(self.0.lock().height, Network::Regtest);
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
        let height = self.0.lock().executed.get(&tx).copied();
        ok(height.map(|topoheight| Execution { block_hash: tx, topoheight }))
    }
    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>> {
        ok(self.0.lock().pending.contains(&tx))
    }
}

impl Wallet for SimulatedChain {
    fn name(&self) -> String {
        "wallet".to_owned()
    }
    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        ok(self.1.to_string())
    }
    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>> {
        ok(true)
    }
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        ok(())
    }
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        ok(self.0.lock().height)
    }
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        let state = self.0.lock();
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
        let (mut state, order) =
            (self.0.lock(), BuildOrder::from_payout(payout, crate::Priority::Low));
        let mut change = Vec::from_iter(rules::own_transfer_atomic(&order, &state.outputs));
        let weight = rules::weight_min(order.inputs.len(), order.transfers.len() + change.len());
        let fee_atomic = weight * FEE_PER_WEIGHT;
        let inputs = state.outputs.iter();
        let inputs = inputs.filter(|it| order.inputs.contains(&it.key_image));
        let total: u64 = inputs.map(|it| it.amount_atomic).sum();
        let paid: u64 = order.transfers.iter().map(|(_, amount)| *amount).sum();
        let own: u64 = change.iter().sum();
        change.push(total - paid - own - fee_atomic);
        let tx_hash = state.next(0).tx_hash.0;
        state.built.insert(tx_hash, (order.inputs, change));
        ok(SignedTransaction {
            tx_hash,
            bytes: tx_hash.to_vec(),
            fee_atomic,
            reference_topoheight: state.height,
            inputs: payout.inputs.clone(),
            coin_data: Vec::new(),
        })
    }
    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        let state = self.0.lock();
        ok(rules::select_inputs(request, &state.outputs, state.height))
    }
}

/// Worst case: all funds start in one output. Every twentieth payee needs a transaction of its own.
#[tokio::test]
async fn a_thousand_payees_are_paid_within_a_day() {
    let (ledger, mut state) = (Ledger::new(&address(0)), State::default());
    for number in 1..=1_000 {
        let payee = match number % 20 {
            0 => integrated_address(&address(number), number),
            _ => address(number),
        };
        ledger.credit(&payee, XMR / 10 + number);
    }
    let funds = state.next(120 * XMR);
    (state.outputs, state.height) = (vec![funds], 100);
    let chain = SimulatedChain(Arc::new(Mutex::new(state)), address(0));
    let parts = PayoutDeps {
        cluster: ledger.cluster(),
        clock: ledger.clone(),
        coin: PayoutCoin {
            chain: Arc::new(chain.clone()),
            wallet: Some(Arc::new(chain.clone())),
            peer_wallets: Arc::new(Vec::new),
        },
        registry: prometheus::Registry::new(),
        backups: None,
        step_hook: None,
    };
    let ctx = Arc::new(Context::new(PayoutConfig::default(), parts).unwrap());
    let alarms = Arc::new(new_alarms("payouts", &ctx));
    let mut driver = PayoutDriver::new(ctx, alarms);
    let mut step = None;
    for _ in 0..BLOCKS_PER_DAY {
        while step.insert(driver.step().await).acted() {}
        if ledger.view(|view| view.accounts()).owed_atomic() == 0 {
            break;
        }
        chain.0.lock().mine();
    }
    let miners = ledger.view(|view| view.miners(None, usize::MAX));
    let paid = miners.iter().filter(|miner| miner.paid_atomic > 0).count();
    assert_eq!(paid, 1_000, "the last step was {step:?}");
    assert!(ledger.view(|view| view.verify()).is_empty());
}
