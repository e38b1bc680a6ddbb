//! Tests restored ledgers and wallets with the real `monerod` and `monero-wallet-rpc`.

use std::sync::Arc;

use anyhow::Result;
use raftpool_coin_traits::payout::{EntryKind, HistoryEntry};
use raftpool_ledger::testing::import_balance;
use raftpool_monero_chain::Address;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS, RegtestDaemon, RegtestWallet};
use raftpool_payout::AlarmKind;

use super::XMR;
use super::leader::{Leader, payouts};
use super::ledger::Ledger;

fn import(ledger: &Ledger, miner: &Address) {
    ledger.apply(import_balance(&miner.to_string(), XMR));
    ledger.begin_next_round();
}

#[tokio::test]
#[ignore = "needs Monero"]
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
    let surplus = leader.driver.queries().wallet_surplus_atomic().await;
    assert_eq!(surplus, Ok(0), "the funding is a stray block that is not scanned yet");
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
        let wallet =
            payouts(chain.client(), &ledger, wallet.client()).await?.into_coin().wallet.unwrap();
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
    let alarms = Vec::from_iter(alone.driver.alarms.list().into_iter().map(|alarm| alarm.kind));
    assert_eq!(alarms, [AlarmKind::WalletUnusable]);
    assert_eq!(ledger.open_payouts(), []);
    let surplus = alone.driver.queries().wallet_surplus_atomic().await;
    assert!(surplus.unwrap_err().contains("restore height"));

    let mut borrowing = Leader::new(chain, ledger, late, Some(complete)).await?;
    borrowing.pay(chain).await?;
    assert_eq!(borrowing.driver.alarms.list(), []);
    Ok(())
}
