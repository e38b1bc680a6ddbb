//! Runs the shared restore property test with nonces and integrated addresses.

use super::chain::{FOREIGN_SALT, FakeBlock, Tx};
use super::fixtures::miner;
use super::harness::Nonces;
use super::payees::integrated;
use crate::restore::{Income, Network, STRANGER, Transaction, check, disasters};

impl Network for Nonces {
    const CREATED_AT_MS: u64 = 1_700_000_060_000;
    type Branch = Vec<FakeBlock>;

    fn create(has_history: bool) -> Self {
        let network = Self::new();
        let mut chain = network.chain.lock();
        chain.checks_funds = true;
        if has_history {
            chain.mine_for_pool(900_000_000);
            let past = Tx {
                nonce: 0,
                fee: 1,
                salt: FOREIGN_SALT,
                reference: 0,
                transfers: vec![(miner(2), 100_000_000)],
            };
            chain.submit(&past.encode());
            chain.mine(30);
        }
        for block in &mut chain.blocks {
            block.is_old = true;
        }
        drop(chain);
        network
    }

    fn addresses() -> Vec<String> {
        vec![
            miner(9),
            miner(1),
            miner(2),
            integrated(&[0, 3, 0x12, 0x67]),
            integrated(&[0, 5, 0, 0, 0, 0, 0, 0, 0x12, 0x67]),
            integrated(&[2, 1, 1, 2, b'i', b'd', 0, 2, 9]),
            integrated(&[0, 1, 2, b'i', b'd']),
        ]
    }

    fn mine(&self, blocks: u64) {
        self.chain.lock().mine(blocks);
    }

    fn height(&self) -> u64 {
        self.chain.lock().top()
    }

    fn receive(&self, amount_atomic: u64) -> Income {
        let mut chain = self.chain.lock();
        let (hash, height) = chain.mine_for_pool(amount_atomic);
        Income {
            hash: hash.0,
            height,
            amount_atomic: amount_atomic + chain.visible(height).unwrap().fees,
        }
    }

    fn has_block(&self, hash: [u8; 32]) -> bool {
        self.chain.lock().blocks.iter().any(|block| block.hash.0 == hash)
    }

    fn fork(&self, height: u64, invalidates: bool) -> Self::Branch {
        let mut chain = self.chain.lock();
        let old = chain.blocks.clone();
        let dropped = old[height as usize + 1..].iter().flat_map(|block| &block.executed);
        chain.rejected_salts.extend(dropped.filter(|_| invalidates).map(|tx| tx.salt));
        chain.fork(height);
        old
    }

    fn switch_to(&self, branch: Self::Branch) {
        self.chain.lock().switch_to(branch);
    }

    fn rebroadcast(&self, branch: &Self::Branch) {
        let mut chain = self.chain.lock();
        let wallet = chain.wallet;
        for tx in branch.iter().filter(|it| it.sender == wallet).flat_map(|it| &it.executed) {
            chain.submit(&tx.encode());
        }
    }

    fn send_away(&self, percent: u64) -> u64 {
        let mut chain = self.chain.lock();
        let amount = chain.balance().saturating_sub(1) * percent / 100;
        if amount > 0 {
            chain.send(STRANGER, amount);
        }
        amount
    }

    fn use_wallet(&self, number: u64) {
        self.drop_pending();
        self.chain.lock().wallet = number;
    }

    fn drop_pending(&self) {
        self.chain.lock().mempool.clear();
    }

    fn restore_wallet(&mut self, height: u64) {
        self.wallet.lock().history_from = height;
    }

    fn limit_wallet(&self, limit_atomic: u64) {
        self.wallet.lock().daily_limit_atomic = Some(limit_atomic);
    }

    fn transactions(&self) -> Vec<Transaction> {
        let convert = |tx: &Tx| Transaction {
            hash: tx.hash().0,
            fee_atomic: tx.fee,
            transfers: tx.transfers.clone(),
        };
        self.chain.lock().executed().map(convert).collect()
    }

    fn balance_atomic(&self) -> u64 {
        self.chain.lock().balance()
    }
}

#[tokio::test]
async fn restore_never_pays_twice_or_charges_wrong_payee() {
    let situations = [
        "a right guess",
        "a wrong guess",
        "an ambiguous payee",
        "an execution after the reconciliation",
    ];
    check::<Nonces>(&situations).await;
}

#[tokio::test]
async fn ledger_equals_wallet_after_disasters_in_any_order() {
    disasters::check::<Nonces>(&["a free nonce below a payout"]).await;
}
