//! Tests restored ledgers and wallets with the real `monerod` and `monero-wallet-rpc`.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use raftpool_coin_traits::payout::{EntryKind, HistoryEntry, PayoutCoin};
use raftpool_ledger::testing::import_balance;
use raftpool_ledger::view::PayoutStatus;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::{Address, DaemonSet, Hash, Network};
use raftpool_payout::testing::{
    Alarms, Context, ControlLoop, PayoutDriver, Scanner, new_alarms, queries,
};
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutDeps, Reconciliation};

use super::XMR;
use super::ledger::Ledger;
use super::lending::Lender;
use crate::{
    LocalWallet, MoneroPayouts, PAYOUT_STABILITY_BLOCKS, Priority, WalletPeers, WalletServer,
};

/// A leader whose control loops are stepped by the test.
struct Leader {
    driver: PayoutDriver,
    alarms: Arc<Alarms>,
    ledger: Arc<Ledger>,
}

async fn coin(
    chain: &RegtestDaemon,
    ledger: &Ledger,
    own: &RegtestWallet,
    peer: Option<&RegtestWallet>,
) -> PayoutCoin {
    let daemons = DaemonSet::new(Network::Regtest, vec![chain.client().clone()]);
    daemons.poll().await;
    let local = |wallet: &RegtestWallet| LocalWallet::new(wallet.client().clone());
    let lend = |wallet: &RegtestWallet| -> Arc<dyn WalletPeers> {
        let server = WalletServer::new(local(wallet), ledger.cluster());
        Arc::new(Lender(1, server))
    };
    let payouts = MoneroPayouts {
        daemons,
        has_own_daemon: true,
        other_nodes: Arc::new(Vec::new),
        network: Network::Regtest,
        pool_address: own.address().clone(),
        cluster: ledger.cluster(),
        wallet: Some(local(own)),
        peers: peer.map(lend),
        view_key: None,
        fee_priority: Priority::Low,
    };
    payouts.into_coin()
}

impl Leader {
    async fn new(
        chain: &RegtestDaemon,
        ledger: &Arc<Ledger>,
        own: &RegtestWallet,
        peer: Option<&RegtestWallet>,
    ) -> Result<Self> {
        own.client().refresh().await?;
        let config = PayoutConfig {
            retry_interval: Duration::ZERO,
            sample_blocks: 10,
            wallet_timeout: Duration::from_secs(90),
            ..PayoutConfig::default()
        };
        let parts = PayoutDeps {
            cluster: ledger.cluster(),
            clock: ledger.clone(),
            coin: coin(chain, ledger, own, peer).await,
            registry: prometheus::Registry::new(),
            backups: None,
            step_hook: None,
        };
        let ctx = Arc::new(Context::new(config, parts)?);
        let alarms = Arc::new(new_alarms("payouts", &ctx));
        Ok(Self { driver: PayoutDriver::new(ctx, alarms.clone()), alarms, ledger: ledger.clone() })
    }

    /// Sends the next payout and confirms it.
    async fn pay(&mut self, chain: &RegtestDaemon) -> Result<HistoryEntry> {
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
    async fn reconciliation(&self) -> Result<Reconciliation> {
        let ctx = self.driver.context();
        let mut scanner = Scanner::new(ctx.clone(), Arc::new(new_alarms("scans", &ctx)));
        for _ in 0..30 {
            scanner.step().await;
        }
        let found = queries(&self.driver).reconciliation().await;
        found.map_err(anyhow::Error::msg)
    }
}

fn import(ledger: &Ledger, miner: &Address) {
    ledger.commit(import_balance(&miner.to_string(), XMR));
    ledger.begin_next_round();
}

#[tokio::test]
async fn restore_finds_lost_payout_and_skips_incomplete_wallet() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let chain = RegtestDaemon::start(&directory.path().join("daemon")).await?;
    let complete = RegtestWallet::start(&directory.path().join("complete"), &chain).await?;
    chain.generate(1, &regtest::address(0)).await?;
    let block = chain.generate(1, complete.address()).await?[0];
    chain.generate(BLOCKS_FOR_RINGS, &regtest::address(0)).await?;
    let ledger = Ledger::new(complete.address());
    let at_creation = ledger.restored();
    let mut leader = Leader::new(&chain, &ledger, &complete, None).await?;
    let surplus = queries(&leader.driver).wallet_surplus_atomic().await;
    assert!(surplus.unwrap() > XMR.into());
    import(&ledger, &regtest::address(1));
    let after_import = ledger.restored();
    let payout = leader.pay(&chain).await?;
    chain.generate(40, &regtest::address(0)).await?;

    let path = directory.path().join("late");
    let seed = complete.seed().await?;
    let late = RegtestWallet::restore_from(&path, &chain, &seed, 40).await?;
    let found = Leader::new(&chain, &after_import, &late, None).await?;
    let found = found.reconciliation().await?;
    assert!(found.spends.is_empty(), "the change looks like income");
    assert!(found.problems[0].contains("restore height"), "{found:?}");
    for restored in [at_creation, after_import] {
        let leader = Leader::new(&chain, &restored, &complete, None).await?;
        let found = leader.reconciliation().await?;
        let spends = Vec::from_iter(found.spends.iter().map(|it| it.tx_hash.as_slice()));
        assert_eq!(spends, [payout.hash], "{found:?}");
        assert!(found.problems.is_empty(), "{found:?}");
    }

    let reward = HistoryEntry { kind: EntryKind::Reward, hash: block.0, topoheight: 2 };
    for (wallet, is_complete) in [(&complete, true), (&late, false)] {
        let wallet = coin(&chain, &ledger, wallet, None).await.wallet.unwrap();
        for entry in [reward, payout] {
            assert_eq!(wallet.has_history_entry(entry).await?, is_complete, "{entry:?}");
        }
    }
    pay_only_through_a_complete_wallet(&chain, &ledger, &late, &complete).await
}

async fn pay_only_through_a_complete_wallet(
    chain: &RegtestDaemon,
    ledger: &Arc<Ledger>,
    late: &RegtestWallet,
    complete: &RegtestWallet,
) -> Result<()> {
    import(ledger, &regtest::address(2));
    let mut alone = Leader::new(chain, ledger, late, None).await?;
    alone.driver.step().await;
    let alarms = Vec::from_iter(alone.alarms.list().into_iter().map(|alarm| alarm.kind));
    assert_eq!(alarms, [AlarmKind::WalletUnusable]);
    assert_eq!(ledger.open_payouts(), []);
    let surplus = queries(&alone.driver).wallet_surplus_atomic().await;
    assert!(surplus.unwrap_err().contains("restore height"));

    let mut borrowing = Leader::new(chain, ledger, late, Some(complete)).await?;
    borrowing.pay(chain).await?;
    assert_eq!(borrowing.alarms.list(), []);
    Ok(())
}
