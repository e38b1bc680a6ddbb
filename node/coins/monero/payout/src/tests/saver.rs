//! When the wallet is saved, and what that preserves. A step is one minute.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};

use anyhow::Result;
use raftpool_ledger::testing::{reserve_inputs, sample_payee};
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::{DaemonSet, Network, Transport, TransportError, Wallet};
use tokio::sync::Notify;

use super::XMR;
use super::ledger::Ledger;
use crate::link::{BuildOrder, Call};
use crate::{LocalWallet, Priority, WalletSaver};

/// A wallet that counts its saves, and hangs in any other call.
#[derive(Default)]
struct FakeWallet {
    saves: AtomicU32,
    hanging: Notify,
    is_stopped: AtomicBool,
}

impl Transport for FakeWallet {
    fn name(&self) -> &'static str {
        "fake"
    }

    fn post<'a>(&'a self, _: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async move {
            if self.is_stopped.load(SeqCst) {
                return Err(TransportError::NotSent("connection refused".into()));
            }
            if !String::from_utf8_lossy(&body).contains(r#""store""#) {
                self.hanging.notify_one();
                return std::future::pending().await;
            }
            self.saves.fetch_add(1, SeqCst);
            Ok(Bytes::from_static(br#"{"result":{}}"#))
        })
    }
}

fn saver_of(client: Wallet, ledger: &Ledger) -> (LocalWallet, WalletSaver) {
    let wallet = LocalWallet::new(client, DaemonSet::new(Network::Regtest, Vec::new()));
    let (address, clock) = (regtest::address(0), ledger.clock.clone());
    (wallet.clone(), WalletSaver::new(wallet, address, ledger.cluster(), clock))
}

#[tokio::test]
async fn saving_gives_way_to_payouts_but_not_for_more_than_an_hour() {
    let (fake, ledger) = (Arc::new(FakeWallet::default()), Ledger::new(&regtest::address(0)));
    let (wallet, mut saver) = saver_of(Wallet::new(fake.clone(), Network::Regtest), &ledger);
    let mut saves_in = async |minutes: u32| {
        for _ in 0..minutes {
            saver.step().await;
        }
        fake.saves.swap(0, SeqCst)
    };
    assert_eq!(saves_in(1).await, 1, "at the start");
    assert_eq!(saves_in(60).await, 2, "while idle");
    let miner = regtest::address(1);
    ledger.credit(&miner, XMR);
    assert_eq!(saves_in(59).await, 0, "while a payout is due");
    assert_eq!(saves_in(1).await, 1, "when it is stuck");
    let payees = vec![sample_payee(miner.as_str(), XMR, XMR - 100)];
    ledger.apply(reserve_inputs(1, payees, vec![vec![1; 32]]));
    assert_eq!(saves_in(40).await, 0, "while a payout is unsigned");
    ledger.pause(true);
    assert_eq!(saves_in(1).await, 1, "while payouts are paused");
    let order = BuildOrder::from_payout(&ledger.open_payouts()[0], Priority::Low);
    tokio::spawn(async move { wallet.execute(Call::Build(order)).await });
    fake.hanging.notified().await;
    assert_eq!(saves_in(100).await, 0, "during a build");
}

#[tokio::test]
async fn unreachable_wallet_is_saved_as_soon_as_it_returns() {
    let (fake, ledger) = (Arc::new(FakeWallet::default()), Ledger::new(&regtest::address(0)));
    let (_, mut saver) = saver_of(Wallet::new(fake.clone(), Network::Regtest), &ledger);
    for (is_stopped, saves) in [(true, 0), (false, 1)] {
        fake.is_stopped.store(is_stopped, SeqCst);
        saver.step().await;
        assert_eq!(fake.saves.load(SeqCst), saves);
    }
}

#[tokio::test]
#[ignore = "needs Monero"]
async fn killed_wallet_has_at_most_an_hour_of_blocks_to_scan() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let daemon = RegtestDaemon::start(&directory.path().join("daemon")).await?;
    let mut wallet = RegtestWallet::start(&directory.path().join("wallet"), &daemon).await?;
    let (_, mut saver) = saver_of(wallet.client().clone(), &Ledger::new(wallet.address()));
    for _ in 0..8 {
        daemon.generate(5, wallet.address()).await?;
        wallet.client().refresh().await?;
        for _ in 0..10 {
            saver.step().await;
        }
    }
    let scanned = wallet.client().tip_height().await?;
    // Without a daemon, the wallet knows only what its file has.
    drop(daemon);
    wallet.restart().await?;
    let saved = wallet.client().tip_height().await?;
    assert!(scanned >= 40 && scanned - saved <= 30, "{saved} of {scanned} blocks were saved");
    Ok(())
}
