//! A payout in the mempool, with the real programs of any supported release (guarantees P3 and P4).

use std::sync::Arc;

use anyhow::{Context, Result};
use raftpool_ledger::command::Account;
use raftpool_ledger::testing::{abandon_payout, move_funds};
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::Hash;
use raftpool_monero_chain::daemon::SendOutcome;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::wallet::TransferKind;

use crate::PAYOUT_STABILITY_BLOCKS;
use crate::tests::XMR;
use crate::tests::leader::Leader;
use crate::tests::ledger::Ledger;

#[tokio::test]
#[ignore = "needs Monero"]
async fn pending_payout_is_no_loss_blocks_reconciliation_and_keeps_its_anchor() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let chain = RegtestDaemon::start(&directory.path().join("daemon")).await?;
    let wallet = RegtestWallet::start(&directory.path().join("wallet"), &chain).await?;
    chain.generate(1, &regtest::address(0)).await?;
    chain.generate(2, wallet.address()).await?;
    chain.generate(BLOCKS_FOR_RINGS, &regtest::address(0)).await?;
    let ledger = Ledger::new(wallet.address());
    let mut leader = Leader::new(&chain, &ledger, &wallet, None).await?;
    let outputs = wallet.client().unspent_outputs().await?;
    let funds_atomic: u64 = outputs.iter().map(|output| output.amount_atomic).sum();
    ledger.apply(move_funds(Account::Deposits, Account::Reserve, funds_atomic - XMR));
    ledger.credit(&regtest::address(1), XMR);
    let backup = ledger.restored();

    let first = send(&mut leader, &ledger, &chain).await?;
    let mut successor = Leader::new(&chain, &ledger, &wallet, None).await?;
    for leader in [&mut leader, &mut successor] {
        leader.assert_quiet().await;
    }
    let seed = wallet.seed().await?;
    let restored =
        RegtestWallet::restore(&directory.path().join("restored"), &chain, &seed).await?;
    assert_reconciliation_waits(&chain, &backup, &restored).await?;
    let signed_backup = ledger.restored();
    let found =
        Leader::new(&chain, &signed_backup, &restored, None).await?.reconciliation().await?;
    assert!(found.problems.is_empty(), "this backup has the pending transaction: {found:?}");

    let abandoned = &first.variants[0];
    ledger.pause(true);
    chain.client().flush_transaction(Hash(abandoned.tx_hash)).await?;
    ledger.apply(abandon_payout(first.id, "test", true));
    ledger.pause(false);
    ledger.begin_next_round();
    chain.generate(1, &regtest::address(0)).await?;
    let replacement = send(&mut leader, &ledger, &chain).await?;
    assert_eq!(replacement.inputs[0], first.inputs[0]);
    assert_eq!(chain.client().send_raw_transaction(&abandoned.tx).await?, SendOutcome::DoubleSpend);
    assert_reconciliation_waits(&chain, &signed_backup, &restored).await?;

    chain.generate(PAYOUT_STABILITY_BLOCKS + 1, &regtest::address(0)).await?;
    leader.assert_quiet().await;
    assert_eq!(ledger.open_payouts(), []);
    let mut sent = wallet.client().transfers(0..=u64::MAX).await?;
    sent.retain(|transfer| transfer.kind == TransferKind::Out);
    let sent = Vec::from_iter(sent.iter().map(|transfer| transfer.amount_atomic));
    assert_eq!(sent, [replacement.payees[0].transfer_atomic]);
    Ok(())
}

/// Returns the next payout once its transaction is relayed.
async fn send(leader: &mut Leader, ledger: &Ledger, chain: &RegtestDaemon) -> Result<Payout> {
    let steps = leader.run().await;
    let payout = ledger.open_payouts().pop().filter(|payout| !payout.variants.is_empty());
    let payout = payout.context(steps)?;
    chain.wait_until_relayed(Hash(payout.variants[0].tx_hash)).await?;
    Ok(payout)
}

async fn assert_reconciliation_waits(
    chain: &RegtestDaemon,
    backup: &Arc<Ledger>,
    wallet: &RegtestWallet,
) -> Result<()> {
    let found = Leader::new(chain, backup, wallet, None).await?.reconciliation().await?;
    assert!(found.problems.concat().contains("belongs to no open payout"), "{found:?}");
    assert_eq!(found.differences, []);
    Ok(())
}
