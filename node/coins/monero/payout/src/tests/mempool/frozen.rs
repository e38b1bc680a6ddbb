//! Wallets with so many outputs that most of them stay frozen.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::Result;
use raftpool_ledger::command::Account;
use raftpool_ledger::testing::move_funds;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::wallet::Output;

use super::fake::{FakeMonero, SMALL_ATOMIC, Transaction};
use crate::link::{Call, WalletLink};
use crate::tests::XMR;
use crate::tests::leader::{Leader, payouts};
use crate::tests::ledger::Ledger;
use crate::{LocalWallet, WalletSaver};

/// A node that has just started, and owes a miner 1 XMR.
struct Fixture {
    monero: FakeMonero,
    ledger: Arc<Ledger>,
    leader: Leader,
    wallet: LocalWallet,
    saver: WalletSaver,
}

impl Fixture {
    async fn new(amounts_atomic: &[u64], small_outputs: usize) -> Result<Self> {
        let monero = FakeMonero::new(true, amounts_atomic);
        monero.state().small = vec![false; small_outputs];
        let pool = monero.wallet().address().await?;
        let ledger = Ledger::new(&pool);
        let funds_atomic = amounts_atomic.iter().sum::<u64>() + small_outputs as u64 * SMALL_ATOMIC;
        ledger.apply(move_funds(Account::Deposits, Account::Reserve, funds_atomic - XMR));
        ledger.credit(&address(1), XMR);
        let payouts = payouts(&monero.daemon(), &ledger, &monero.wallet()).await?;
        let wallet = payouts.wallet.clone().unwrap();
        let saver = WalletSaver::new(wallet.clone(), pool, ledger.cluster(), ledger.clock.clone());
        let leader = Leader::with_payouts(&ledger, payouts)?;
        Ok(Self { monero, ledger, leader, wallet, saver })
    }

    /// Steps the leader until it has the wallet sign, and returns the wallet's calls.
    async fn pay(&mut self) -> Vec<String> {
        self.monero.state().calls.clear();
        let mut steps = Vec::new();
        while self.monero.state().offered.is_empty() {
            assert!(steps.len() < 8, "{steps:?}");
            steps.push(self.leader.driver.step().await);
        }
        assert_eq!(self.monero.state().offered, [1]);
        self.monero.state().calls.clone()
    }

    async fn assert_listing_follows_the_chain(&self) {
        self.monero.state().refresh();
        let link = WalletLink::Local(self.wallet.clone());
        let outputs: Vec<Output> = link.call(Call::Outputs).await.unwrap();
        let listed = BTreeSet::from_iter(outputs.iter().map(|it| it.key_image.0[0]));
        assert_eq!(listed, self.monero.state().unspent());
    }
}

#[tokio::test]
async fn wallet_calls_of_a_payout_do_not_grow_with_the_outputs() -> Result<()> {
    let mut totals = Vec::new();
    for small_outputs in [10, 1_000, 10_000] {
        let mut fixture = Fixture::new(&[6 * XMR, 5 * XMR], small_outputs).await?;
        fixture.saver.update_flags().await?;
        let calls = fixture.pay().await;
        let listings = calls.iter().filter(|method| *method == "incoming_transfers").count();
        println!("{small_outputs} outputs: {} calls, {listings} listings", calls.len());
        // For the plan, the build, and the audit that follows it.
        assert!(small_outputs == 10 || listings <= 3, "{calls:?}");
        totals.push(calls.len());
    }
    assert!(totals[1] == totals[2] && totals[2] < totals[0] * 3 / 2, "{totals:?}");
    Ok(())
}

#[tokio::test]
async fn payout_waits_and_says_why_until_the_outputs_are_frozen() -> Result<()> {
    let mut fixture = Fixture::new(&[6 * XMR], 400).await?;
    let steps = fixture.leader.run().await;
    assert!(steps.contains("must first freeze 400 more"), "{steps}");
    fixture.saver.update_flags().await?;
    // As if these had arrived since, or the wallet had lost their flags in a crash.
    fixture.monero.state().small[300..].fill(false);
    fixture.pay().await;
    Ok(())
}

#[tokio::test]
async fn frozen_outputs_count_for_the_audit_and_are_thawed_during_a_pause() -> Result<()> {
    let fixture = Fixture::new(&[6 * XMR], 40).await?;
    for (is_paused, frozen_outputs) in [(true, 0), (false, 25), (true, 0), (false, 25)] {
        fixture.ledger.pause(is_paused);
        fixture.saver.update_flags().await?;
        fixture.wallet.execute(Call::Thaw).await?;
        assert_eq!(fixture.leader.driver.queries().wallet_surplus_atomic().await, Ok(0));
        assert_eq!(fixture.monero.state().frozen_outputs(), frozen_outputs);
    }
    Ok(())
}

#[tokio::test]
async fn small_wallet_and_a_strangers_wallet_keep_no_frozen_output() -> Result<()> {
    let mut small = Fixture::new(&[6 * XMR], 15).await?;
    small.pay().await;
    assert_eq!(small.monero.state().frozen_outputs(), 0);
    let Fixture { monero, ledger, wallet, .. } = Fixture::new(&[6 * XMR], 40).await?;
    let saver = WalletSaver::new(wallet, address(2), ledger.cluster(), ledger.clock.clone());
    saver.update_flags().await?;
    assert_eq!(monero.state().frozen_outputs(), 0);
    Ok(())
}

#[tokio::test]
async fn frozen_output_is_listed_exactly_while_the_chain_has_it_unspent() -> Result<()> {
    let fixture = Fixture::new(&[XMR; 20], 0).await?;
    let monero = &fixture.monero;
    fixture.assert_listing_follows_the_chain().await;
    fixture.saver.update_flags().await?;
    // Another node's wallet spends two outputs that are frozen in this one.
    for (number, input) in [(100, 19), (101, 20)] {
        monero.state().mempool.push(Transaction { number, input, change_atomic: XMR / 2 });
        fixture.assert_listing_follows_the_chain().await;
    }
    monero.state().mempool.pop();
    monero.state().mine();
    fixture.assert_listing_follows_the_chain().await;
    fixture.saver.update_flags().await?;
    fixture.assert_listing_follows_the_chain().await;
    assert_eq!(monero.state().full_listings, 0);
    // This removes the change, which is frozen by now.
    monero.state().reorganize();
    fixture.assert_listing_follows_the_chain().await;
    Ok(())
}
