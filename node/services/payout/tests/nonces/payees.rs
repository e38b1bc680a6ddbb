//! How reconciliation attributes a lost payout to integrated addresses (guarantee P3).

use std::sync::Arc;

use raftpool_coin_traits::payout::{Attribution, SpentTo};
use raftpool_ledger::command::PaidTo;
use raftpool_ledger::testing::MemoryCluster;
use raftpool_payout::{Reconciliation, Statements};
use raftpool_xelis_chain::{Address, Network};

use super::fixtures::{address, miner};
use super::harness::PayoutFixture;

/// The deposit ID 4711, encoded in 16 and in 64 bits.
const NARROW: &[u8] = &[0, 3, 0x12, 0x67];
const WIDE: &[u8] = &[0, 5, 0, 0, 0, 0, 0, 0, 0x12, 0x67];

/// Returns an integrated address of miner 1.
pub(super) fn integrated(data: &[u8]) -> String {
    let address = Address::with_data(*address(1).public_key(), data.to_vec(), Network::Devnet);
    address.unwrap().to_string()
}

/// Restores a backup that has the balances of `known`, but lacks a later payout to them and to
/// `new`.
async fn restored(known: &[String], new: &[String]) -> PayoutFixture {
    let mut fixture = PayoutFixture::new();
    fixture.credit(&miner(2), 1_000_000);
    fixture.finish(&mut fixture.driver()).await;
    fixture.clock.advance(1_000);
    let credit = |miners: &[String], first_atomic: u64| {
        for (miner, number) in miners.iter().zip(0..) {
            fixture.credit(miner, first_atomic + number * 100_000);
        }
    };
    credit(known, 1_000_000);
    let backup = fixture.ledger.state();
    credit(new, 2_000_000);
    fixture.finish(&mut fixture.driver()).await;
    fixture.ledger = Arc::new(MemoryCluster::with_state(backup));
    fixture
}

/// Runs a reconciliation with operator statements. Each pair claims that the first address was paid
/// the amount that the second received.
async fn reconcile(fixture: &PayoutFixture, claims: &[(&str, &str)]) -> Reconciliation {
    let hash = fixture.chain.lock().executed().last().unwrap().hash();
    let statement = |(address, recipient): &(&str, &str)| {
        let paid = PaidTo {
            address: (*address).to_owned(),
            amount_atomic: fixture.executed_to(recipient),
        };
        (hash.to_string(), paid)
    };
    let statements =
        Statements { paid: claims.iter().map(statement).collect(), ..Statements::default() };
    let queries = fixture.driver().queries();
    queries.reconciliation_with(&statements).await.unwrap()
}

fn assert_charged_as_paid(fixture: &PayoutFixture, found: &Reconciliation, payees: usize) {
    assert_eq!(found.payee_problems, [""; 0]);
    assert_eq!(found.spends[0].payees.len(), payees, "{found:?}");
    for payee in &found.spends[0].payees {
        assert_eq!(payee.amount_atomic, fixture.executed_to(&payee.address));
    }
}

#[tokio::test]
async fn ambiguous_payees_block_reconciliation_until_identified() {
    let both = [integrated(NARROW), integrated(WIDE)];
    let [narrow, wide] = [&*both[0], &*both[1]];
    // Each address may or may not be in the backup.
    for known in 0..=2 {
        let fixture = restored(&both[..known], &both[known..]).await;
        let found = reconcile(&fixture, &[]).await;
        assert_eq!(found.payee_problems.len(), 2, "{found:?}");
        assert_eq!(found.spends[0].payees, []);
        let found = reconcile(&fixture, &[(narrow, narrow)]).await;
        assert_eq!(found.payee_problems.len(), 1, "{found:?}");
        let found = reconcile(&fixture, &[(narrow, narrow), (wide, wide)]).await;
        assert_charged_as_paid(&fixture, &found, 2);
        assert_eq!(found.uncertain, []);
    }
}

#[tokio::test]
async fn addresses_missing_from_backup_are_rebuilt_and_marked_as_guesses() {
    let mut guessed = [
        integrated(&[0, 3, 1, 0]),
        integrated(&[2, 1, 1, 2, b'i', b'd', 0, 2, 9]),
        integrated(&[1, 2, 0, 2, 9, 0, 3, 1, 0]),
    ];
    let text = integrated(&[0, 1, 2, b'i', b'd']);
    let fixture = restored(&[miner(1)], &[&guessed[..], &[text]].concat()).await;
    let found = reconcile(&fixture, &[]).await;
    assert_charged_as_paid(&fixture, &found, 5);
    let mut marked = Vec::from_iter(found.uncertain.into_iter().map(|it| it.guess.unwrap()));
    marked.sort();
    guessed.sort();
    assert_eq!(marked, guessed);
}

#[tokio::test]
async fn guess_is_replaced_only_by_address_matching_transfer() {
    let wide = integrated(WIDE);
    let fixture = restored(&[], std::slice::from_ref(&wide)).await;
    let found = reconcile(&fixture, &[]).await;
    assert_eq!(found.uncertain[0].guess, Some(integrated(NARROW)));
    assert_charged_as_paid(&fixture, &reconcile(&fixture, &[(&wide, &wide)]).await, 1);

    let plain = miner(1);
    let other_id = integrated(&[0, 2, 7]);
    let other_miner = miner(2);
    let wrong: [&[(&str, &str)]; 5] = [
        &[(&plain, &wide)],
        &[(&other_id, &wide)],
        &[(&other_miner, &wide)],
        &[(&wide, &other_miner)],
        &[(&wide, &wide), (&wide, &wide)],
    ];
    for claims in wrong {
        assert_eq!(reconcile(&fixture, claims).await.payee_problems.len(), 1);
    }
    let mistyped =
        Statements { paid: vec![("ab".repeat(32), PaidTo::default())], ..Statements::default() };
    let queries = fixture.driver().queries();
    let found = queries.reconciliation_with(&mistyped).await.unwrap();
    assert_eq!(found.payee_problems.len(), 1);
}

#[tokio::test]
async fn recorded_payout_needs_no_guess() {
    let fixture = PayoutFixture::new();
    fixture.credit(&integrated(NARROW), 1_000_000);
    fixture.credit(&integrated(WIDE), 2_000_000);
    let mut driver = fixture.driver();
    while fixture.chain.lock().mempool.is_empty() {
        assert!(driver.step().await.acted());
    }
    fixture.mine_to_stability();
    fixture.pause(true);
    let found = reconcile(&fixture, &[]).await;
    assert_charged_as_paid(&fixture, &found, 2);
    assert_eq!(found.uncertain, []);
}

#[tokio::test]
async fn transfer_of_nothing_has_no_payee() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    fixture.finish(&mut fixture.driver()).await;
    fixture.chain.lock().deposit(100);
    fixture.chain.lock().send_all(vec![(miner(1), 5), (miner(2), 0)]);
    fixture.mine_to_stability();
    let found = reconcile(&fixture, &[]).await;
    assert_eq!(found.spends[0].payees, [PaidTo { address: miner(1), amount_atomic: 5 }]);
}

#[test]
fn unreadable_data_is_unattributed_but_matches_any_address_of_its_key() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000_000);
    let transfer = SpentTo { address: miner(1), data: Some("null".into()), amount_atomic: 1 };
    let chain = fixture.coin().into_coin().chain;
    let attribution = fixture.view(|view| chain.payee_of(view, &transfer));
    assert_eq!(attribution, Attribution::Unknown(Vec::new()));
    let claims = [miner(1), integrated(WIDE), miner(2)];
    let fits = claims.map(|address| chain.may_have_paid(&transfer, &address));
    assert_eq!(fits, [true, true, false]);
}
