//! A leader whose control loops are stepped by the test.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use raftpool_coin_traits::payout::{EntryKind, HistoryEntry};
use raftpool_ledger::view::PayoutStatus;
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::{Daemon, DaemonSet, Hash, Network, Wallet};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{PayoutConfig, Reconciliation};
use raftpool_payout_testkit::Node;

use super::ledger::Ledger;
use super::lending::Lender;
use crate::{LocalWallet, MoneroPayouts, PAYOUT_STABILITY_BLOCKS, Priority, WalletServer};

pub(super) struct Leader {
    pub(super) driver: Node<PayoutDriver>,
    ledger: Arc<Ledger>,
}

/// Returns the payouts of a node that has just started with this daemon and wallet.
pub(super) async fn payouts(
    daemon: &Daemon,
    ledger: &Ledger,
    wallet: &Wallet,
) -> Result<MoneroPayouts> {
    let daemons = DaemonSet::new(Network::Regtest, vec![daemon.clone()]);
    daemons.poll().await;
    Ok(MoneroPayouts {
        wallet: Some(LocalWallet::new(wallet.clone(), daemons.clone())),
        daemons,
        has_own_daemon: true,
        other_nodes: Arc::new(Vec::new),
        network: Network::Regtest,
        pool_address: wallet.address().await?,
        cluster: ledger.cluster(),
        peers: None,
        view_key: None,
        fee_priority: Priority::Low,
    })
}

impl Leader {
    pub(super) async fn new(
        chain: &RegtestDaemon,
        ledger: &Arc<Ledger>,
        own: &RegtestWallet,
        peer: Option<&RegtestWallet>,
    ) -> Result<Self> {
        own.client().refresh().await?;
        let mut payouts = payouts(chain.client(), ledger, own.client()).await?;
        if let Some(peer) = peer {
            let wallet = LocalWallet::new(peer.client().clone(), payouts.daemons.clone());
            payouts.peers = Some(Arc::new(Lender(1, WalletServer::new(wallet, ledger.cluster()))));
        }
        Self::with_payouts(ledger, payouts)
    }

    pub(super) fn with_payouts(ledger: &Arc<Ledger>, payouts: MoneroPayouts) -> Result<Self> {
        let config = PayoutConfig {
            sample_blocks: 10,
            resend_interval: PayoutConfig::default().resend_interval,
            wallet_timeout: Duration::from_secs(90),
            ..ledger.config.clone()
        };
        let driver = Node::driver(config, ledger.deps_with(payouts.into_coin()));
        Ok(Self { driver, ledger: ledger.clone() })
    }

    /// Takes enough steps to send a payout and to report what the audit finds, and describes them.
    pub(super) async fn run(&mut self) -> String {
        let mut steps = String::new();
        for _ in 0..8 {
            steps += &format!("{}\n", self.driver.step().await);
        }
        steps
    }

    /// Asserts that several audits report no difference, and that no alarm is raised.
    pub(super) async fn assert_quiet(&mut self) {
        let steps = self.run().await;
        assert_eq!(self.ledger.view(|view| view.differences()), [], "{steps}");
        assert_eq!(self.driver.alarms.list(), [], "{steps}");
    }

    /// Sends the next payout and confirms it.
    pub(super) async fn pay(&mut self, chain: &RegtestDaemon) -> Result<HistoryEntry> {
        let mut steps = Vec::new();
        for _ in 0..3 {
            steps.push(self.driver.step().await);
        }
        let open = self.ledger.open_payouts();
        let Some(variant) = open.first().and_then(|payout| payout.variants.first()) else {
            bail!("no payout was signed: {steps:?}");
        };
        chain.wait_until_relayed(Hash(variant.tx_hash)).await?;
        let blocks = PAYOUT_STABILITY_BLOCKS + 1;
        chain.generate(blocks, &regtest::address(0)).await?;
        let step = self.driver.step().await;
        match self.ledger.view(|it| it.payouts(None, 1)).remove(0).status {
            PayoutStatus::Confirmed { topoheight, .. } => {
                Ok(HistoryEntry { kind: EntryKind::Spend, hash: variant.tx_hash, topoheight })
            }
            _ => bail!("the payout was not confirmed: {step}"),
        }
    }

    /// Advances the scanner to the stable height, then runs a reconciliation.
    pub(super) async fn reconciliation(&self) -> Result<Reconciliation> {
        self.driver.scanner().run_steps(30).await;
        let found = self.driver.queries().reconciliation().await;
        found.map_err(anyhow::Error::msg)
    }
}
