//! States in which a daemon blocks settlement. Each raises its alarm, and once the cause is removed
//! the miner is paid exactly the block reward (guarantee P10).

use raftpool_ledger::Outcome;
use raftpool_ledger::testing::discard_block;
use raftpool_payout::AlarmKind;
use raftpool_payout::testing::BlockSettler;
use raftpool_payout_testkit::Node;
use raftpool_xelis_chain::Hash;

use super::chain::{FakeChain, STABILITY};
use super::fixtures::miner;
use super::harness::PayoutFixture;

const REWARD: u64 = 4_000_000;

/// Creates a pool in which miner 1 found a block that is well past stability. Also returns the
/// block's height.
fn with_stable_block() -> (PayoutFixture, usize) {
    let fixture = PayoutFixture::new();
    let (hash, height) = fixture.chain.lock().mine_for_pool(REWARD);
    fixture.record(hash, height, &miner(1));
    fixture.mine(STABILITY * 4);
    (fixture, usize::try_from(height).unwrap())
}

async fn alarms_after_steps(settler: &mut Node<BlockSettler>) -> Vec<AlarmKind> {
    settler.run_steps(10).await;
    settler.alarms()
}

async fn check_paid_exactly(fixture: &PayoutFixture, settler: &mut Node<BlockSettler>) {
    assert_eq!(alarms_after_steps(settler).await, []);
    fixture.finish(&mut fixture.driver()).await;
    assert_eq!(fixture.miner(&miner(1)).earned_atomic, REWARD);
    assert_eq!(fixture.confirmed().len(), 1);
    let accounts = fixture.view(|view| view.accounts());
    assert_eq!(u128::from(fixture.chain.lock().balance()), accounts.balances_atomic);
}

#[tokio::test]
async fn a_block_is_paid_once_its_daemon_is_repaired() {
    type Fault = fn(&mut FakeChain, usize);
    let faults: [(AlarmKind, Fault); 4] = [
        (AlarmKind::WrongNetwork, |chain, _| chain.is_mainnet = true),
        (AlarmKind::HistoryPruned, |chain, at| chain.pruned = Some(at as u64 + 1)),
        (AlarmKind::ImplausibleReward, |chain, at| chain.blocks[at].reward *= 100),
        (AlarmKind::CommandRejected, |chain, at| chain.blocks[at].reward = 0),
    ];
    for (kind, fault) in faults {
        let (fixture, height) = with_stable_block();
        let healthy = fixture.chain.lock().clone();
        fault(&mut fixture.chain.lock(), height);
        let mut settler = fixture.settler();
        assert_eq!(alarms_after_steps(&mut settler).await, [kind]);
        *fixture.chain.lock() = healthy;
        check_paid_exactly(&fixture, &mut settler).await;
    }
}

#[tokio::test]
async fn a_block_is_paid_once_a_daemon_that_disagrees_is_removed() {
    let (mut fixture, height) = with_stable_block();
    fixture.add_second_daemon().lock().blocks[height].reward += 1;
    let alarms = alarms_after_steps(&mut fixture.settler()).await;
    assert_eq!(alarms, [AlarmKind::DaemonsDisagree]);
    fixture.second = None;
    check_paid_exactly(&fixture, &mut fixture.settler()).await;
}

#[tokio::test]
async fn a_lost_block_is_orphaned_once_every_daemon_responds() {
    let (fixture, _) = with_stable_block();
    fixture.record(Hash([5; 32]), 1, &miner(1));
    fixture.chain.lock().unavailable_daemon = Some("the second daemon");
    let mut settler = fixture.settler();
    let alarms = alarms_after_steps(&mut settler).await;
    assert_eq!(alarms, [AlarmKind::DaemonMissing]);
    fixture.chain.lock().unavailable_daemon = None;
    check_paid_exactly(&fixture, &mut settler).await;
}

#[tokio::test]
async fn a_block_that_pays_another_address_is_discarded() {
    let (fixture, _) = with_stable_block();
    let (hash, height) = fixture.chain.lock().mine_for_pool(REWARD);
    fixture.record(hash, height, &miner(1));
    fixture.chain.lock().blocks[usize::try_from(height).unwrap()].miner = miner(7);
    fixture.mine(STABILITY * 4);
    let mut settler = fixture.settler();
    let alarms = alarms_after_steps(&mut settler).await;
    assert_eq!(alarms, [AlarmKind::ForeignMiner]);
    let discard = discard_block(hash.0, "wrong template");
    assert_eq!(fixture.propose(discard), Outcome::Done);
    check_paid_exactly(&fixture, &mut settler).await;
}
