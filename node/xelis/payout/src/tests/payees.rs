//! How reconciliation attributes a lost payout to integrated addresses (guarantee P3).

use std::sync::Arc;

use raftpool_chain::{Address, Network};
use raftpool_coin::payout::{Attribution, SpentTo};
use raftpool_ledger::command::PaidTo;
use raftpool_ledger::testing::MemoryCluster;
use raftpool_payout::testing::queries;
use raftpool_payout::{Reconciliation, Statements};

use super::fixtures::{address, miner};
use super::world::World;
use crate::integrated::{attribute, may_have_paid};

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
async fn restored(known: &[String], new: &[String]) -> World {
    let mut world = World::new();
    world.credit(&miner(2), 1_000_000);
    world.finish(&mut world.driver()).await;
    world.clock.advance(1_000);
    let credit = |miners: &[String], first_atomic: u64| {
        for (miner, number) in miners.iter().zip(0..) {
            world.credit(miner, first_atomic + number * 100_000);
        }
    };
    credit(known, 1_000_000);
    let backup = world.ledger.state();
    credit(new, 2_000_000);
    world.finish(&mut world.driver()).await;
    world.ledger = Arc::new(MemoryCluster::with_state(backup));
    world
}

/// Runs a reconciliation with operator statements. Each pair claims that the first address was paid
/// the amount that the second received.
async fn find(world: &World, named: &[(&str, &str)]) -> Reconciliation {
    let hash = world.chain.lock().executed().last().unwrap().hash();
    let statement = |(address, recipient): &(&str, &str)| {
        let paid =
            PaidTo { address: (*address).to_owned(), amount_atomic: world.executed_to(recipient) };
        (hash.to_string(), paid)
    };
    let statements =
        Statements { paid: named.iter().map(statement).collect(), write_off: Vec::new() };
    let queries = queries(&world.driver().control_loop);
    queries.reconciliation_with(&statements).await.unwrap()
}

fn assert_charged_as_paid(world: &World, found: &Reconciliation, payees: usize) {
    assert_eq!(found.payee_problems, [""; 0]);
    assert_eq!(found.spends[0].payees.len(), payees, "{found:?}");
    for payee in &found.spends[0].payees {
        assert_eq!(payee.amount_atomic, world.executed_to(&payee.address));
    }
}

#[tokio::test]
async fn look_alikes_block_the_reconciliation_until_each_is_named() {
    let both = [integrated(NARROW), integrated(WIDE)];
    let [narrow, wide] = [&*both[0], &*both[1]];
    // Each address may or may not be in the backup.
    for known in 0..=2 {
        let world = restored(&both[..known], &both[known..]).await;
        let found = find(&world, &[]).await;
        assert_eq!(found.payee_problems.len(), 2, "{found:?}");
        assert_eq!(found.spends[0].payees, []);
        let found = find(&world, &[(narrow, narrow)]).await;
        assert_eq!(found.payee_problems.len(), 1, "{found:?}");
        let found = find(&world, &[(narrow, narrow), (wide, wide)]).await;
        assert_charged_as_paid(&world, &found, 2);
        assert_eq!(found.uncertain, []);
    }
}

#[tokio::test]
async fn addresses_that_the_backup_lacks_are_rebuilt_and_marked_as_guesses() {
    let mut guessed = [
        integrated(&[0, 3, 1, 0]),
        integrated(&[2, 1, 1, 2, b'i', b'd', 0, 2, 9]),
        integrated(&[1, 2, 0, 2, 9, 0, 3, 1, 0]),
    ];
    let text = integrated(&[0, 1, 2, b'i', b'd']);
    let world = restored(&[miner(1)], &[&guessed[..], &[text]].concat()).await;
    let found = find(&world, &[]).await;
    assert_charged_as_paid(&world, &found, 5);
    let mut marked = Vec::from_iter(found.uncertain.into_iter().map(|it| it.guess.unwrap()));
    marked.sort();
    guessed.sort();
    assert_eq!(marked, guessed);
}

#[tokio::test]
async fn a_guess_is_replaced_only_by_an_address_that_fits_the_transfer() {
    let wide = integrated(WIDE);
    let world = restored(&[], std::slice::from_ref(&wide)).await;
    let found = find(&world, &[]).await;
    assert_eq!(found.uncertain[0].guess, Some(integrated(NARROW)));
    assert_charged_as_paid(&world, &find(&world, &[(&wide, &wide)]).await, 1);

    let (plain, other_id, stranger) = (miner(1), integrated(&[0, 2, 7]), miner(2));
    let wrong: [&[(&str, &str)]; 5] = [
        &[(&plain, &wide)],
        &[(&other_id, &wide)],
        &[(&stranger, &wide)],
        &[(&wide, &stranger)],
        &[(&wide, &wide), (&wide, &wide)],
    ];
    for named in wrong {
        assert_eq!(find(&world, named).await.payee_problems.len(), 1);
    }
    let mistyped =
        Statements { paid: vec![("ab".repeat(32), PaidTo::default())], write_off: Vec::new() };
    let queries = queries(&world.driver().control_loop);
    let found = queries.reconciliation_with(&mistyped).await.unwrap();
    assert_eq!(found.payee_problems.len(), 1);
}

#[tokio::test]
async fn a_payout_that_the_ledger_has_needs_no_guess() {
    let world = World::new();
    world.credit(&integrated(NARROW), 1_000_000);
    world.credit(&integrated(WIDE), 2_000_000);
    let mut driver = world.driver();
    while world.chain.lock().mempool.is_empty() {
        assert!(driver.step().await.acted());
    }
    world.mine_to_stability();
    let found = find(&world, &[]).await;
    assert_charged_as_paid(&world, &found, 2);
    assert_eq!(found.uncertain, []);
}

#[test]
fn unreadable_data_is_charged_to_nobody_until_an_address_of_its_key_is_named() {
    let world = World::new();
    world.credit(&miner(1), 1_000_000);
    let transfer = SpentTo { address: miner(1), data: Some("null".into()), amount_atomic: 1 };
    let attribution = world.view(|view| attribute(view, &transfer, Network::Devnet));
    assert_eq!(attribution, Attribution::Unknown(Vec::new()));
    let named = [miner(1), integrated(WIDE), miner(2)];
    let fits = named.map(|address| may_have_paid(&transfer, &address, Network::Devnet));
    assert_eq!(fits, [true, true, false]);
}
