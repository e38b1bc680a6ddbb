//! Transactions in the mempool, with fakes of a wallet that ignores them and of one that follows them
//! (guarantees P3 and P4).

mod fake;
mod frozen;

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::Result;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, SignPayout};
use raftpool_ledger::testing::{abandon_payout, move_funds};
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::wallet::Output;
use raftpool_monero_chain::{DaemonSet, KeyImage, Network};

use super::XMR;
use super::leader::{Leader, payouts};
use super::ledger::Ledger;
use crate::LocalWallet;
use crate::link::{Call, WalletLink};
use fake::{FakeMonero, Transaction};

/// The number of the first payout's transaction.
const SENT: u8 = 100;

/// A pool with outputs of 6 and 5 XMR, whose first payout is in the mempool.
struct Fixture {
    monero: FakeMonero,
    ledger: Arc<Ledger>,
    /// Lacks the payout.
    backup: Arc<Ledger>,
    leader: Leader,
    payout: Payout,
}

impl Fixture {
    async fn new(follows_mempool: bool) -> Result<Self> {
        let monero = FakeMonero::new(follows_mempool, &[6 * XMR, 5 * XMR]);
        let ledger = Ledger::new(&monero.wallet().address().await?);
        ledger.apply(move_funds(Account::Deposits, Account::Reserve, 10 * XMR));
        ledger.credit(&address(1), XMR);
        let mut leader = new_leader(&monero, &ledger).await?;
        assert_eq!(leader.driver.queries().wallet_surplus_atomic().await, Ok(0));
        let backup = ledger.restored();
        leader.run().await;
        let payout = ledger.open_payouts().remove(0);
        assert_eq!(payout.inputs, [[1; 32]]);
        ledger.apply(Body::SignPayout(SignPayout {
            payout_id: payout.id,
            tx_hash: vec![SENT; 32],
            tx: vec![SENT],
            fee_atomic: payout.fee_budget_atomic(),
            term: 1,
            ..SignPayout::default()
        }));
        monero.state().mempool.push(Transaction { number: SENT, input: 1, change_atomic: 5 * XMR });
        monero.state().refresh();
        Ok(Self { monero, ledger, backup, leader, payout })
    }

    /// Follows the runbook for a stuck payout.
    fn abandon(&self) {
        self.ledger.pause(true);
        self.monero.state().mempool.clear();
        self.ledger.apply(abandon_payout(self.payout.id, "test", true));
        self.ledger.pause(false);
        self.ledger.begin_next_round();
        self.monero.state().mine();
        self.monero.state().offered.clear();
    }
}

async fn new_leader(monero: &FakeMonero, ledger: &Arc<Ledger>) -> Result<Leader> {
    Leader::with_payouts(ledger, payouts(&monero.daemon(), ledger, &monero.wallet()).await?)
}

#[tokio::test]
async fn pending_payout_causes_no_difference_and_no_alarm() -> Result<()> {
    for follows_mempool in [false, true] {
        let mut fixture = Fixture::new(follows_mempool).await?;
        fixture.leader.assert_quiet().await;
        assert_eq!(fixture.monero.state().full_listings, 0);
        new_leader(&fixture.monero, &fixture.ledger).await?.assert_quiet().await;
    }
    Ok(())
}

#[tokio::test]
async fn replacement_of_an_abandoned_payout_spends_its_anchor() -> Result<()> {
    for follows_mempool in [false, true] {
        let mut fixture = Fixture::new(follows_mempool).await?;
        fixture.abandon();
        let steps = fixture.leader.run().await;
        assert_eq!(fixture.ledger.open_payouts()[0].inputs, [[1; 32]], "{steps}");
        assert_eq!(fixture.monero.state().offered, [1], "{steps}");
    }
    Ok(())
}

#[tokio::test]
async fn replacement_waits_and_says_why_until_the_wallet_releases_the_anchor() -> Result<()> {
    let mut fixture = Fixture::new(true).await?;
    fixture.monero.state().distrusts_daemon = true;
    fixture.abandon();
    let steps = fixture.leader.run().await;
    assert!(steps.contains("the wallet withholds the output"), "{steps}");
    assert!(fixture.monero.state().offered.is_empty());
    fixture.monero.state().time_out();
    let steps = fixture.leader.run().await;
    assert_eq!(fixture.monero.state().offered, [1], "{steps}");
    Ok(())
}

#[tokio::test]
async fn invalid_transaction_is_replaced_once_it_has_left_the_mempool() -> Result<()> {
    let Fixture { monero, ledger, payout, .. } = Fixture::new(true).await?;
    let payouts = payouts(&monero.daemon(), &ledger, &monero.wallet()).await?;
    let wallet = payouts.into_coin().wallet.unwrap();
    for offered in [&[][..], &[1]] {
        monero.state().offered.clear();
        assert!(wallet.build(&payout, 0).await.is_err(), "the fake cannot sign");
        assert_eq!(monero.state().offered, offered);
        monero.state().mempool.clear();
    }
    Ok(())
}

#[tokio::test]
async fn reconciliation_waits_for_a_pending_payout_that_the_backup_lacks() -> Result<()> {
    for (follows_mempool, hides_mempool) in [(false, false), (true, false), (true, true)] {
        let fixture = Fixture::new(follows_mempool).await?;
        fixture.monero.state().hides_mempool = hides_mempool;
        let queries = new_leader(&fixture.monero, &fixture.backup).await?.driver.queries();
        let found = queries.reconciliation().await.unwrap();
        assert!(found.problems.concat().contains("belongs to no open payout"), "{found:?}");
        assert_eq!(found.differences, []);
        fixture.monero.state().mempool.clear();
        let found = queries.reconciliation().await.unwrap();
        assert!(found.problems.is_empty() && found.differences.is_empty(), "{found:?}");
    }
    Ok(())
}

#[tokio::test]
async fn listed_outputs_follow_the_chain_whatever_the_wallet_marks() {
    for seed in 0..16_u64 {
        let monero = FakeMonero::new(seed % 4 > 0, &[XMR; 4]);
        let daemons = DaemonSet::new(Network::Regtest, vec![monero.daemon()]);
        daemons.poll().await;
        let mut wallet = LocalWallet::new(monero.wallet(), daemons.clone());
        let mut random = seed;
        for number in 10..90_u8 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let [action, choice, is_listed, ..] = random.to_be_bytes();
            let mut free = Vec::from_iter(monero.state().unspent());
            free.retain(|input| monero.state().status(*input) == 0);
            match action % 10 {
                0..=2 if !free.is_empty() => {
                    let input = free[usize::from(choice) % free.len()];
                    let change_atomic = XMR - u64::from(number);
                    monero.state().mempool.push(Transaction { number, input, change_atomic });
                    monero.state().refresh();
                }
                3 => monero.state().mempool.clear(),
                4 => monero.state().time_out(),
                5 => monero.state().reorganize(),
                6 => wallet = LocalWallet::new(monero.wallet(), daemons.clone()),
                7 => {
                    let free = Vec::from_iter(free.iter().map(|input| KeyImage([*input; 32])));
                    wallet.release(&free).await.unwrap();
                }
                _ => monero.state().mine(),
            }
            if is_listed % 2 == 0 {
                let link = WalletLink::Local(wallet.clone());
                let outputs: Vec<Output> = link.call(Call::Outputs).await.unwrap();
                let listed = BTreeSet::from_iter(outputs.iter().map(|it| it.key_image.0[0]));
                assert_eq!(listed, monero.state().unspent(), "seed {seed}, step {number}");
            }
        }
    }
}
