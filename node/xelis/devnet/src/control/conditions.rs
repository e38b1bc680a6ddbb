//! Conditions under which a pool works: how daemons speak, whom they know, and what is on the chain.

use raftpool_chain::Hash;

use super::{Control, ControlError};
use crate::{
    dialect::Dialect,
    fees::FEE_PER_KIB_ATOMIC,
    key::wallet_key,
    rpc::Service,
    transaction::{Payment, Purpose},
};

impl Control {
    /// Gives a daemon so many peers. Without any it is cut off from all others, and does not know.
    ///
    /// # Errors
    /// As [`Control::set_synced`].
    pub async fn set_peers(&self, daemon: usize, count: u64) -> Result<(), ControlError> {
        self.daemon(daemon)?.service.set_peers(count);
        self.set_synced(daemon, count > 0).await
    }

    /// Changes how one daemon words its answers, or all daemons and wallets.
    ///
    /// # Errors
    /// When there is no such daemon.
    pub fn set_dialect(&self, daemon: Option<usize>, dialect: Dialect) -> Result<(), ControlError> {
        if let Some(index) = daemon {
            self.daemon(index)?.service.set_dialect(dialect);
            return Ok(());
        }
        for daemon in &self.network.daemons {
            daemon.service.set_dialect(dialect);
        }
        for wallet in &self.network.wallets {
            wallet.service.set_dialect(dialect);
        }
        Ok(())
    }

    /// Keeps the events of so many changes from everybody who has subscribed, as a daemon does
    /// whose clients are slow.
    pub fn lose_events(&self, changes: u64) {
        self.network.shared.lose_events(changes);
    }

    /// Fills blocks with other people's transactions, which moves the base fee: the next block with
    /// `once_bytes`, and every block with a random number of bytes up to `random_bytes_max`.
    pub fn set_traffic(&self, once_bytes: u64, random_bytes_max: u64) {
        self.chain(|chain| {
            chain.traffic.once_bytes = once_bytes;
            chain.traffic.random_bytes_max = random_bytes_max;
        });
    }

    /// Sets the lowest base fee per KiB, whatever the size of blocks. A transaction that neither pays
    /// nor allows the base fee stays in the mempool.
    pub fn ask_fee(&self, per_kib_atomic: u64) {
        let per_kib_atomic = per_kib_atomic.max(FEE_PER_KIB_ATOMIC);
        self.chain(|chain| {
            chain.rules.fee_per_kib_atomic = per_kib_atomic;
            chain.tell_new_template();
        });
    }

    /// Lets the foreign miner call a contract that uses so much gas: it waits for the next block,
    /// whose miner gets 70 % of it.
    ///
    /// # Errors
    /// When the foreign miner cannot pay.
    pub fn call_contract(&self, gas_atomic: u64) -> Result<Hash, ControlError> {
        self.send(Purpose::ContractCall, wallet_key("contract"), gas_atomic)
    }

    /// Lets the foreign miner send the wallet a blob, which waits for the next block.
    ///
    /// # Errors
    /// When the foreign miner cannot pay the fee.
    pub fn send_blob(&self) -> Result<Hash, ControlError> {
        let wallet = wallet_key(&self.network.config.wallet_seed);
        self.send(Purpose::Blob, wallet, 0)
    }

    fn send(
        &self,
        purpose: Purpose,
        destination: [u8; 32],
        amount_atomic: u64,
    ) -> Result<Hash, ControlError> {
        let source = self.network.foreign_miner;
        let payment = Payment::plain(destination, amount_atomic);
        Ok(self.chain(|chain| chain.send(source, purpose, payment))?)
    }
}
