//! The start of the pool's history, and wallets that were restored from too recent a height.

use std::sync::Arc;

use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BeginAnew, ImportBalances, OpeningBalance};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::MemoryCluster;

use super::chain::STABILITY;
use super::world::{Leader, REWARD, World};
use crate::testing::{ControlLoop, Scanner, alarms_of, queries, surplus_atomic};
use crate::{AlarmKind, Reconciliation};

/// Sets up a pool without blocks, whose wallet made an unrelated payment shortly before the pool
/// was created.
fn migrated() -> World {
    let world = World::owing(0);
    let funds = world.chain().receive(10 * REWARD);
    spend(&world, funds);
    world.chain().mine(3);
    let height = world.chain().height;
    world.chain().created_height = height;
    world
}

fn spend(world: &World, input: [u8; 32]) {
    let mut chain = world.chain();
    let tx = chain.build(vec![input], vec![("someone".into(), 7)]);
    chain.submit(tx.unwrap().hash);
}

fn import(world: &World, miner: &str) {
    world.done(Body::ImportBalances(ImportBalances {
        balances: vec![OpeningBalance {
            miner: miner.into(),
            amount_atomic: REWARD,
            threshold_atomic: 0,
        }],
        reason: "test".into(),
        is_undo: false,
    }));
}

fn restore(world: &mut World, backup: MemoryState) {
    world.ledger = Arc::new(MemoryCluster::with_state(backup));
    world.done(Body::BeginAnew(BeginAnew { version: COMMAND_VERSION, reason: "test".into() }));
}

async fn scan(leader: &Leader) {
    let ctx = leader.driver.context();
    let mut scanner = Scanner::new(ctx.clone(), Arc::new(alarms_of("scans", &ctx)));
    for _ in 0..20 {
        scanner.step().await;
    }
}

async fn reconciliation(world: &World) -> Reconciliation {
    let leader = world.leader(None);
    scan(&leader).await;
    queries(&leader.driver).reconciliation().await.unwrap()
}

fn is_blocked_by_wallet(found: &Reconciliation) -> bool {
    let mut problems = found.problems.iter();
    problems.any(|problem| problem.contains("restore height"))
}

#[tokio::test]
async fn a_lost_first_payout_is_found_however_late_and_the_wallets_past_is_not() {
    for (has_start, blocks) in [(false, 0), (false, 900), (true, 0), (true, 900)] {
        let mut world = migrated();
        let mut leader = world.leader(None);
        if has_start {
            scan(&leader).await;
        }
        import(&world, "alice");
        let backup = world.ledger.state();
        world.run(&mut leader, 3 * STABILITY).await;
        world.check_paid_once();
        let lost = world.chain().executed[1].0.hash;
        world.chain().mine(blocks);
        restore(&mut world, backup);
        let found = reconciliation(&world).await;
        assert!(found.problems.is_empty(), "{found:?}");
        let spends = Vec::from_iter(found.spends.iter().map(|it| it.tx_hash.as_slice()));
        assert_eq!(spends, [lost], "{has_start}, {blocks}");
    }
}

#[tokio::test]
async fn a_spend_between_the_start_and_the_first_payout_stops_payouts() {
    let world = migrated();
    let mut leader = world.leader(None);
    scan(&leader).await;
    let spare = world.chain().receive(REWARD);
    spend(&world, spare);
    world.chain().mine(2 * STABILITY);
    import(&world, "alice");
    world.run(&mut leader, 5).await;
    assert_eq!(leader.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(world.view(|view| view.next_payout_id()), 1);
    world.pause(false);
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
}

#[tokio::test]
async fn a_late_wallet_blocks_the_reconciliation_of_a_ledger_without_payouts_or_blocks() {
    let mut world = migrated();
    let mut leader = world.leader(None);
    // Only the import's surplus check has run when the backup is created.
    surplus_atomic(&leader.driver.context()).await.unwrap();
    import(&world, "alice");
    let (backup, height) = (world.ledger.state(), world.chain().height);
    world.run(&mut leader, 3 * STABILITY).await;
    restore(&mut world, backup);
    world.restore_heights = vec![height];
    let found = reconciliation(&world).await;
    assert!(found.spends.is_empty() && is_blocked_by_wallet(&found));
    world.restore_heights = vec![0];
    let found = reconciliation(&world).await;
    assert_eq!((found.spends.len(), found.problems), (1, vec![]));
}

#[tokio::test]
async fn a_wallet_that_lacks_a_settled_block_is_not_used_and_a_peers_is() {
    let mut world = World::owing(3);
    world.chain().receive(REWARD / 2);
    world.restore_heights = vec![50];
    let mut leader = world.leader(None);
    leader.work().await;
    assert_eq!(leader.alarms(), [AlarmKind::WalletUnusable]);
    assert!(leader.alarm_details()[0].contains("lacks the pool's block"));
    let deposit = surplus_atomic(&leader.driver.context()).await;
    assert!(deposit.unwrap_err().contains("restore height"));
    assert_eq!(world.open(), []);

    world.restore_heights = vec![50, 0];
    let mut leader = world.leader(None);
    let deposit = surplus_atomic(&leader.driver.context()).await;
    assert_eq!(deposit, Ok((REWARD / 2).into()));
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn a_wallet_that_sees_only_the_change_of_a_confirmed_payout_is_not_trusted() {
    let mut world = migrated();
    import(&world, "alice");
    let height = world.chain().height;
    world.run(&mut world.leader(None), 3 * STABILITY).await;
    // Simulate a pool that paid out before the funding was recorded.
    let mut state = world.ledger.state();
    let is_record = |key: &&Vec<u8>| key[4] == 0x4c;
    let record = state.pairs().keys().find(is_record).unwrap().clone();
    state.commit([(record, None)].into());
    restore(&mut world, state);
    world.restore_heights = vec![height];
    let found = reconciliation(&world).await;
    assert!(found.problems[0].contains("lacks the pool's payout transaction"));
    world.restore_heights = vec![0];
    let found = reconciliation(&world).await;
    assert_eq!((found.spends, found.problems), (vec![], vec![]));
}

#[tokio::test]
async fn the_funding_is_corrected_when_it_is_undone_or_a_peer_knows_an_older_one() {
    let mut world = World::owing(0);
    let funded_at = |world: &World| {
        let funding = world.view(|view| view.wallet_history()).funding;
        funding.map(|funding| funding.topoheight)
    };
    let undone = world.chain().receive(REWARD);
    scan(&world.leader(None)).await;
    assert_eq!(funded_at(&world), Some(100));
    world.chain().undo_receipt(undone);
    let context = world.leader(None).driver.context();
    assert_eq!(surplus_atomic(&context).await, Ok(0));

    for _ in 0..2 {
        world.chain().mine(10);
        world.chain().receive(REWARD);
    }
    for (restore_heights, expected) in [(vec![115], 120), (vec![115, 0], 110), (vec![115], 110)] {
        world.restore_heights = restore_heights;
        scan(&world.leader(None)).await;
        assert_eq!(funded_at(&world), Some(expected));
    }
}
