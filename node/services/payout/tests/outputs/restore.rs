//! Runs the shared restore property test on an output-based chain like Monero.

use super::chain::{FakeChainState, STABILITY, Tx};
use super::fixture::Outputs;
use crate::restore::{Income, Network, STRANGER, Transaction, check, disasters};

impl Network for Outputs {
    const CREATED_AT_MS: u64 = 1_700_000_000_000;
    type Branch = FakeChainState;

    fn create(has_past: bool) -> Self {
        let network = Self::new();
        if has_past {
            let income = network.receive(9_000_000_000_000);
            let mut state = network.chain();
            let transfers = vec![("miner2".into(), 1_000_000_000_000)];
            let past = state.build(vec![income.hash], transfers).unwrap();
            state.submit(past.hash);
        }
        network.mine(2 * STABILITY);
        let height = network.height();
        network.chain().created_height = height;
        network
    }

    fn addresses() -> Vec<String> {
        let miners = (1..=5).map(|number| format!("miner{number}"));
        let others = ["operator", "alone"].map(String::from);
        others.into_iter().chain(miners).collect()
    }

    fn mine(&self, blocks: u64) {
        if blocks > 0 {
            self.chain().mine(blocks);
        }
    }

    fn height(&self) -> u64 {
        self.chain().height
    }

    fn receive(&self, amount_atomic: u64) -> Income {
        self.mine(1);
        let mut state = self.chain();
        Income { hash: state.receive(amount_atomic), height: state.height, amount_atomic }
    }

    fn has_block(&self, hash: [u8; 32]) -> bool {
        self.chain().height_of(&hash).is_some()
    }

    fn fork(&self, height: u64, invalidates: bool) -> Self::Branch {
        let mut state = self.chain();
        let old = state.clone();
        let dropped = old.executed.iter().filter(|(_, at)| invalidates && *at > height);
        state.rejected.extend(dropped.map(|(tx, _)| tx.hash));
        state.fork(height);
        old
    }

    fn switch_to(&self, branch: Self::Branch) {
        self.chain().switch_to(branch);
    }

    fn rebroadcast(&self, branch: &Self::Branch) {
        for (tx, _) in &branch.executed {
            self.chain().submit(tx.hash);
        }
    }

    fn send_away(&self, percent: u64) -> u64 {
        let amount = self.balance_atomic().saturating_sub(100_000) * percent / 100;
        let mut state = self.chain();
        if amount > 0 {
            let inputs = state.outputs(0).iter().map(|output| output.id).collect();
            let tx = state.build(inputs, vec![(STRANGER.into(), amount)]).unwrap();
            state.mempool = vec![tx];
            state.mine(1);
        }
        amount
    }

    fn use_wallet(&self, number: u64) {
        self.drop_pending();
        self.chain().wallet = number;
    }

    fn drop_pending(&self) {
        self.chain().mempool.clear();
    }

    fn restore_wallet(&mut self, height: u64) {
        self.restore_heights = vec![height];
    }

    fn limit_wallet(&self, limit_atomic: u64) {
        self.chain().limit_atomic = Some(limit_atomic);
    }

    fn transactions(&self) -> Vec<Transaction> {
        let convert = |(tx, _): &(Tx, u64)| Transaction {
            hash: tx.hash,
            fee_atomic: tx.fee,
            transfers: tx.transfers.clone(),
        };
        self.chain().executed.iter().map(convert).collect()
    }

    fn balance_atomic(&self) -> u64 {
        self.chain().outputs(0).iter().map(|output| output.amount_atomic).sum()
    }
}

#[tokio::test]
async fn no_restore_pays_twice_or_charges_another_payee() {
    check::<Outputs>(&["unknown payees"]).await;
}

#[tokio::test]
async fn ledger_equals_wallet_after_disasters_in_any_order() {
    disasters::check::<Outputs>(&["a payout without its inputs"]).await;
}
