//! States in which a daemon blocks settlement. Each raises its alarm, and once the cause is removed
//! the miner is paid exactly the block reward (guarantee P10).

use raftpool_chain::Hash;
use raftpool_ledger::Outcome;
use raftpool_ledger::command::OrphanBlock;
use raftpool_ledger::command::command::Body;

use super::chain::{FakeChain, STABILITY};
use super::fixtures::miner;
use super::world::{Node, World};
use raftpool_payout::AlarmKind;
use raftpool_payout::testing::BlockSettler;

const REWARD: u64 = 4_000_000;

/// Creates a pool in which miner 1 found a block that is well past stability. Also returns the
/// block's height.
fn with_stable_block() -> (World, usize) {
    let world = World::new();
    let (hash, height) = world.chain.lock().mine_for_pool(REWARD);
    world.record(hash, height, &miner(1));
    world.mine(STABILITY * 4);
    (world, usize::try_from(height).unwrap())
}

async fn alarms_after_a_while(settler: &mut Node<BlockSettler>) -> Vec<AlarmKind> {
    for _ in 0..10 {
        settler.step().await;
    }
    settler.alarms()
}

async fn check_paid_exactly(world: &World, settler: &mut Node<BlockSettler>) {
    assert_eq!(alarms_after_a_while(settler).await, []);
    world.finish(&mut world.driver()).await;
    assert_eq!(world.miner(&miner(1)).earned_atomic, REWARD);
    assert_eq!(world.confirmed().len(), 1);
    let accounts = world.view(|view| view.accounts());
    assert_eq!(u128::from(world.chain.lock().balance()), accounts.balances_atomic);
}

#[tokio::test]
async fn a_block_is_paid_once_its_daemon_is_repaired() {
    type Fault = fn(&mut FakeChain, usize);
    let faults: [(AlarmKind, Fault); 4] = [
        (AlarmKind::WrongNetwork, |chain, _| chain.is_mainnet = true),
        (AlarmKind::HistoryPruned, |chain, at| chain.pruned = Some(at as u64 + 1)),
        (AlarmKind::ImplausibleReward, |chain, at| chain.blocks[at].reward *= 100),
        (AlarmKind::CommandRefused, |chain, at| chain.blocks[at].reward = 0),
    ];
    for (kind, fault) in faults {
        let (world, height) = with_stable_block();
        let healthy = world.chain.lock().clone();
        fault(&mut world.chain.lock(), height);
        let mut settler = world.settler();
        assert_eq!(alarms_after_a_while(&mut settler).await, [kind]);
        *world.chain.lock() = healthy;
        check_paid_exactly(&world, &mut settler).await;
    }
}

#[tokio::test]
async fn a_block_is_paid_once_a_daemon_that_disagrees_is_removed() {
    let (mut world, height) = with_stable_block();
    world.add_second().lock().blocks[height].reward += 1;
    let alarms = alarms_after_a_while(&mut world.settler()).await;
    assert_eq!(alarms, [AlarmKind::DaemonsDisagree]);
    world.second = None;
    check_paid_exactly(&world, &mut world.settler()).await;
}

#[tokio::test]
async fn a_lost_block_is_orphaned_once_every_daemon_responds() {
    let (world, _) = with_stable_block();
    world.record(Hash([5; 32]), 1, &miner(1));
    world.chain.lock().missing = Some("the second daemon");
    let mut settler = world.settler();
    let alarms = alarms_after_a_while(&mut settler).await;
    assert_eq!(alarms, [AlarmKind::DaemonMissing]);
    world.chain.lock().missing = None;
    check_paid_exactly(&world, &mut settler).await;
}

#[tokio::test]
async fn a_block_that_pays_another_address_is_discarded() {
    let (world, _) = with_stable_block();
    let (hash, height) = world.chain.lock().mine_for_pool(REWARD);
    world.record(hash, height, &miner(1));
    world.chain.lock().blocks[usize::try_from(height).unwrap()].miner = miner(7);
    world.mine(STABILITY * 4);
    let mut settler = world.settler();
    let alarms = alarms_after_a_while(&mut settler).await;
    assert_eq!(alarms, [AlarmKind::ForeignMiner]);
    let discard = Body::OrphanBlock(OrphanBlock {
        hash: hash.0.to_vec(),
        reason: "wrong template".into(),
        keeps_weights: true,
        is_manual: true,
    });
    assert_eq!(world.propose(discard), Outcome::Done);
    check_paid_exactly(&world, &mut settler).await;
}
