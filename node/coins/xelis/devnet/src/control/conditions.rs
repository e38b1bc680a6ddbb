//! Control calls that set network conditions: daemon dialects, peers and chain traffic.

use raftpool_xelis_chain::Hash;

use super::{Control, ControlError};
use crate::{
    dialect::Dialect,
    fees::FEE_PER_KIB_ATOMIC,
    key::wallet_key,
    rpc::Service,
    transaction::{Payment, Purpose},
};

impl Control {
    /// Sets a daemon's peer count. With zero peers it is partitioned, but cannot detect that it is
    /// behind.
    pub async fn set_peers(&self, daemon: usize, count: u64) -> Result<(), ControlError> {
        self.daemon(daemon)?.service.set_peers(count);
        self.set_synced(daemon, count > 0).await
    }

    /// Sets the response dialect of one daemon, or of all daemons and wallets.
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

    /// Drops the events of the next `changes` chain changes for all subscribers, as a daemon does
    /// with slow clients.
    pub fn lose_events(&self, changes: u64) {
        self.network.shared.lose_events(changes);
    }

    /// Sets whether submitted blocks need a proof of work, which is the default.
    pub(super) fn require_proof(&self, is_required: bool) {
        self.chain(|chain| chain.rules.requires_proof = is_required);
    }

    /// Fills blocks with third-party traffic, which moves the base fee.
    ///
    /// The next block gets `once_bytes`, and every block gets a random number of bytes up to
    /// `random_bytes_max`.
    pub fn set_traffic(&self, once_bytes: u64, random_bytes_max: u64) {
        self.chain(|chain| {
            chain.traffic.once_bytes = once_bytes;
            chain.traffic.random_bytes_max = random_bytes_max;
        });
    }

    /// Sets the minimum base fee per KiB, regardless of block size. A transaction whose fee and fee
    /// limit are both below the base fee stays in the mempool.
    pub fn set_min_base_fee(&self, per_kib_atomic: u64) {
        let per_kib_atomic = per_kib_atomic.max(FEE_PER_KIB_ATOMIC);
        self.chain(|chain| {
            chain.rules.fee_per_kib_atomic = per_kib_atomic;
            chain.emit_new_template();
        });
    }

    /// Submits a contract call from the foreign miner that uses `gas_atomic`. The next block
    /// executes it, and its miner receives 70% of the gas.
    pub fn call_contract(&self, gas_atomic: u64) -> Result<Hash, ControlError> {
        self.send(Purpose::ContractCall, wallet_key("contract"), gas_atomic)
    }

    /// Submits a blob from the foreign miner to the wallet. The next block executes it.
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
