//! The audit and its repair with the real `monerod` and `monero-wallet-rpc` (guarantee P4).

use anyhow::{Error, Result};
use raftpool_ledger::command::{Difference, DifferenceKind};
use raftpool_monero_chain::Hash;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS};
use raftpool_monero_chain::wallet::Payee;
use raftpool_payout::Statements;

use super::XMR;
use super::fixture::PayoutFixture;
use crate::{BLOCK_STABILITY_BLOCKS, PAYOUT_STABILITY_BLOCKS, Priority};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Monero"]
async fn dropped_block_dropped_payout_and_theft_are_reported_and_repaired() -> Result<()> {
    let mut fixture = PayoutFixture::start().await?;
    let holder = regtest::address(1);
    fixture.chain.generate(1, fixture.pool.address()).await?;
    fixture.mine(BLOCKS_FOR_RINGS).await?;
    let block = fixture.find_block(fixture.pool.address(), &holder).await?;
    fixture.ledger.hold(&holder, true);
    fixture.ledger.credit(fixture.payees.address(), XMR);
    fixture.wait_until_sent().await?;
    let sent = fixture.ledger.open_payouts().remove(0).variants.remove(0).tx_hash;
    fixture.mine(BLOCK_STABILITY_BLOCKS).await?;
    fixture.check_paid_once(1).await?;
    let is_settled =
        async |it: &PayoutFixture| Ok(it.ledger.view(|view| view.totals()).blocks_settled == 1);
    fixture.wait("the block to settle", is_settled).await?;
    assert_eq!(fixture.ledger.view(|view| view.payouts_paused()), None);

    fixture.chain.reorganize(BLOCK_STABILITY_BLOCKS + 1, &regtest::address(0)).await?;
    fixture.chain.client().flush_transaction(Hash(sent)).await?;
    wait_until_listed(&mut fixture, sent).await?;
    wait_until_listed(&mut fixture, block).await?;
    repair(&mut fixture, Statements { trusts_daemon: true, ..Statements::default() }).await?;
    assert_eq!(fixture.ledger.view(|view| view.miner(holder.as_str())).unwrap().balance_atomic, 0);
    fixture.wait_until_sent().await?;
    fixture.mine(PAYOUT_STABILITY_BLOCKS + 1).await?;
    fixture.check_paid_once(1).await?;
    steal_while_nothing_is_due(&mut fixture).await
}

async fn steal_while_nothing_is_due(fixture: &mut PayoutFixture) -> Result<()> {
    let thief = [Payee { address: regtest::address(2), amount_atomic: 10 * XMR }];
    let theft = fixture.pool.client().build_transaction(&thief, Priority::Low).await?;
    fixture.chain.client().send_raw_transaction(&theft.blob).await?;
    fixture.chain.wait_until_relayed(theft.id).await?;
    fixture.mine(PAYOUT_STABILITY_BLOCKS + 1).await?;
    let listed = wait_until_listed(fixture, theft.id.0).await?;
    assert_eq!(listed.kind(), DifferenceKind::UnknownSpend);
    assert_eq!(listed.amount_atomic, 10 * XMR + theft.fee_atomic);

    let funding_atomic = fixture.chain.client().header_by_height(2).await?.unwrap().reward_atomic;
    let write_off = vec![theft.id.to_string()];
    repair(
        fixture,
        Statements { write_off, surplus_atomic: funding_atomic - XMR, ..Statements::default() },
    )
    .await?;
    let outputs = fixture.pool.client().unspent_outputs().await?;
    let held_atomic: u128 = outputs.iter().map(|it| u128::from(it.amount_atomic)).sum();
    let accounts = fixture.ledger.view(|view| view.accounts());
    assert_eq!(held_atomic, accounts.reserve_atomic + accounts.balances_atomic);
    Ok(())
}

/// Waits until payouts are paused and the audit names this block or transaction.
async fn wait_until_listed(fixture: &mut PayoutFixture, hash: [u8; 32]) -> Result<Difference> {
    let find = |fixture: &PayoutFixture| {
        fixture.ledger.view(|view| view.payouts_paused())?;
        fixture.ledger.view(|view| view.differences()).into_iter().find(|it| it.hash == hash)
    };
    fixture.wait("a difference", async |fixture| Ok(find(fixture).is_some())).await?;
    Ok(find(fixture).unwrap())
}

/// Repairs the ledger on a node with its own wallet, and resumes payouts under a new leader.
async fn repair(fixture: &mut PayoutFixture, statements: Statements) -> Result<()> {
    if fixture.ledger.cluster().leadership().term % 2 == 1 {
        fixture.stop_leader().await;
        fixture.wait("a leader with a wallet", async |_| Ok(true)).await?;
    }
    let queries = fixture.service().queries();
    fixture.stop_leader().await;
    // The wallet's funding was mined.
    fixture.ledger.acknowledge_strays(|_| true);
    fixture.ledger.repair(&queries, &statements).await.map_err(Error::msg)?;
    fixture.ledger.pause(false);
    Ok(())
}
