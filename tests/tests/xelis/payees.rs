//! The miners' own wallets. Amounts are encrypted on the chain, so only these show what arrived.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use raftpool_xelis_chain::Wallet as _;
use serde_json::{Value, json};

use super::chain::Chain;
use super::programs::Wallet;

/// The data of the integrated address.
const CUSTOMER: &str = "customer 7";

pub(super) struct Payees {
    registered: Wallet,
    unregistered: Wallet,
    exchange: Wallet,
    /// An integrated address of the exchange.
    integrated: String,
}

impl Payees {
    pub(super) async fn create(root: &Path, chain: &Chain) -> Result<Self> {
        let registered = Wallet::create(root, "registered", &chain.daemon).await?;
        let unregistered = Wallet::create(root, "unregistered", &chain.daemon).await?;
        let exchange = Wallet::create(root, "exchange", &chain.daemon).await?;
        let params = json!({"integrated_data": CUSTOMER});
        let integrated = exchange.rpc.call("get_address", params).await?.get("")?;
        chain.add_block(&registered.address).await?;
        Ok(Self { registered, unregistered, exchange, integrated })
    }

    pub(super) fn addresses(&self) -> [&str; 3] {
        [&self.registered.address, &self.unregistered.address, &self.integrated]
    }

    pub(super) async fn check_registration(&self, chain: &Chain) -> Result<()> {
        for (wallet, expected) in [(&self.registered, true), (&self.unregistered, false)] {
            let params = json!({"address": wallet.address, "in_stable_height": true});
            chain.daemon.rpc.call("is_account_registered", params).await?.check("", expected)?;
        }
        Ok(())
    }

    /// Checks that each wallet has received its transfer of `payout`, and no other.
    pub(super) async fn check_received(&self, payout: &Value) -> Result<()> {
        let transfers = payout["transfers"].as_array().context("transfers")?;
        let wallets = [&self.registered, &self.unregistered, &self.exchange];
        for (wallet, address) in wallets.into_iter().zip(self.addresses()) {
            let amount_atomic = transfers
                .iter()
                .find(|transfer| transfer["address"] == address)
                .and_then(|transfer| atomic(&transfer["transfer_atomic"]))
                .with_context(|| format!("{address} is not paid by {payout}"))?;
            wait::until_ok(&format!("{address} receives its transfer"), || async {
                wallet.client.reconnect().await?;
                let params = json!({"accept_coinbase": false});
                let history = wallet.rpc.call("list_transactions", params).await?;
                for path in ["", "0/incoming/transfers"] {
                    let entries: Vec<Value> = history.get(path)?;
                    ensure!(entries.len() == 1, "list_transactions has {}", json!(entries));
                }
                if address == self.integrated {
                    history.check("0/incoming/transfers/0/extra_data/data", CUSTOMER)?;
                }
                history.check("0/hash", payout["tx_hash"].clone())?;
                history.check("0/incoming/transfers/0/amount", u64::try_from(amount_atomic)?)
            })
            .await?;
        }
        Ok(())
    }
}
