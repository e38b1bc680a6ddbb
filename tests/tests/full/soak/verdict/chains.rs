//! What the chains and the wallets say about the pool, without asking it.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use raftpool_monero_chain::wallet::TransferKind;
use raftpool_tests::scenario::executed;

use crate::full::soak::stage::{SURVIVOR, Stage, XELIS};
use crate::full::soak::xelis;

/// One coin's funds, in atomic units.
pub struct ChainFunds {
    /// What the pool's wallet holds.
    pub wallet: u128,
    /// What each address has received from it.
    pub received: BTreeMap<String, u128>,
    /// The hashes of its transactions.
    pub transactions: Vec<String>,
    pub network_fees: u128,
}

impl ChainFunds {
    pub async fn read(stage: &Stage, coin: &str) -> Result<Self> {
        if coin == XELIS { Self::read_xelis(stage).await } else { Self::read_monero(stage).await }
    }

    /// Returns everything that has ever entered the wallet.
    pub fn inflow(&self) -> u128 {
        self.wallet + self.received.values().sum::<u128>() + self.network_fees
    }

    async fn read_xelis(stage: &Stage) -> Result<Self> {
        let (network, state) = (&stage.pool.network, xelis::state(stage).await?);
        let pool_address = &network.addresses.pool_address;
        let wallet = state.accounts.iter().find(|account| account.address == *pool_address);
        let sent = state.executed.iter().filter(|executed| executed.source == *pool_address);
        let (received, transactions) = executed(network).await?;
        Ok(Self {
            wallet: wallet.context("the pool has no account")?.balance_atomic.into(),
            network_fees: sent.map(|executed| u128::from(executed.fee_atomic)).sum(),
            received,
            transactions,
        })
    }

    async fn read_monero(stage: &Stage) -> Result<Self> {
        let wallet = stage.monero.wallets[&SURVIVOR].lock().await.client().clone();
        wallet.refresh().await?;
        let mut sent = wallet.transfers(0..=wallet.tip_height().await?).await?;
        sent.retain(|transfer| transfer.kind == TransferKind::Out);
        let received = stage.monero.payees.received().await?.into_iter();
        let outputs = wallet.unspent_outputs().await?;
        Ok(Self {
            wallet: outputs.iter().map(|output| u128::from(output.amount_atomic)).sum(),
            received: received.map(|(address, amount)| (address, amount.into())).collect(),
            transactions: sent.iter().map(|transfer| transfer.id.to_string()).collect(),
            network_fees: sent.iter().map(|transfer| u128::from(transfer.fee_atomic)).sum(),
        })
    }
}
