//! Tests the block settler against reorganizations and daemons that lag, prune or return wrong
//! data.

use raftpool_chain::Hash;
use raftpool_ledger::Outcome;
use raftpool_ledger::command::{SettleBlock, command::Body};
use raftpool_ledger::view::BlockStatus;

use super::chain::{FakeChain, STABILITY};
use super::endpoints::Fate;
use super::fixtures::{miner, pool};
use super::world::World;
use raftpool_payout::AlarmKind;
use raftpool_payout::BlockStep;
use raftpool_payout::testing::payment;

fn found(world: &World, reward: u64) -> (Hash, u64) {
    let (hash, height) = world.chain.lock().mine_for_pool(reward);
    world.record(hash, height, &miner(1));
    (hash, height)
}

fn settled(hash: Hash, amount_atomic: u64) -> BlockStep {
    BlockStep::Settled {
        hash: hash.to_string(),
        amount_atomic,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    }
}

const ONE_MATURING: BlockStep = BlockStep::Maturing { blocks: 1 };

#[tokio::test]
async fn a_block_beside_another_one_is_settled_in_full() {
    let world = World::new();
    let (side, topoheight) = {
        let mut chain = world.chain.lock();
        chain.mine(1);
        let (hash, topoheight) = chain.mine_for_pool(4_000);
        chain.blocks[topoheight as usize].height = Some(topoheight - 1);
        (hash, topoheight)
    };
    world.record(side, topoheight - 1, &miner(1));
    world.mine(STABILITY);
    assert_eq!(world.settler().step().await, settled(side, 4_000));
    let BlockStatus::Settled { topoheight: at, .. } = world.block(side).status else {
        panic!("it is not settled");
    };
    assert_eq!(at, topoheight);
}

#[tokio::test]
async fn a_block_that_moves_and_changes_its_reward_is_settled_with_what_it_pays_when_stable() {
    let world = World::new();
    let (hash, height) = found(&world, 4_000);
    let mut settler = world.settler();
    world.mine(5);
    assert_eq!(settler.step().await, ONE_MATURING);
    // Reorganization: the block moves two positions later, has a lower reward and gains a
    // transaction.
    {
        let mut chain = world.chain.lock();
        let mut block = chain.blocks.remove(height as usize);
        (block.reward, block.fees, block.height) = (3_997, 50, Some(height));
        chain.blocks.insert(height as usize + 2, block);
    }
    assert_eq!(settler.step().await, ONE_MATURING);
    // The block is stable by height, but not at its new topoheight.
    world.mine(STABILITY - 5);
    assert_eq!(settler.step().await, ONE_MATURING);
    world.mine(2);
    assert_eq!(settler.step().await, settled(hash, 4_047));
    assert_eq!(world.miner(&miner(1)).balance_atomic, 4_047);
}

#[tokio::test]
async fn a_block_that_leaves_the_order_and_comes_back_is_settled_once() {
    let world = World::new();
    let (hash, height) = found(&world, 4_000);
    let mut settler = world.settler();
    let unordered = (height, pool().as_str().to_owned());
    for _ in 0..3 {
        world.chain.lock().unordered.insert(hash, unordered.clone());
        world.mine(STABILITY / 2);
        assert_eq!(settler.step().await, ONE_MATURING);
        world.chain.lock().unordered.clear();
    }
    assert_eq!(settler.step().await, settled(hash, 4_000));
    assert_eq!(settler.step().await, BlockStep::NothingMaturing);
    assert_eq!(world.miner(&miner(1)).balance_atomic, 4_000);
}

#[tokio::test]
async fn a_daemon_that_came_back_with_less_of_the_chain_settles_nothing_early() {
    let world = World::new();
    let (hash, height) = found(&world, 4_000);
    world.mine(STABILITY * 3);
    // The daemon restarted at an older tip and has no information from its peers.
    world.chain.lock().view_limit = Some(height + STABILITY - 1);
    let mut settler = world.settler();
    for _ in 0..5 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    // The daemon does not even have the block itself.
    world.chain.lock().view_limit = Some(height - 1);
    for _ in 0..5 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    world.chain.lock().view_limit = None;
    assert_eq!(settler.step().await, settled(hash, 4_000));
}

#[tokio::test]
async fn a_daemon_that_falls_back_during_a_look_settles_nothing_early() {
    let world = World::new();
    let (_, height) = found(&world, 4_000);
    world.mine(STABILITY);
    let chain = world.chain.clone();
    world.set_fates(move |method| {
        if method == "block" {
            chain.lock().view_limit = Some(height + STABILITY - 1);
        }
        Fate::Works
    });
    let mut settler = world.settler();
    assert_eq!(settler.step().await, ONE_MATURING);
}

#[tokio::test]
async fn a_block_that_the_daemon_may_have_pruned_is_not_given_up() {
    let world = World::new();
    let (hash, height) = found(&world, 4_000);
    world.mine(STABILITY * 4);
    world.chain.lock().pruned = Some(height + 1);
    let mut settler = world.settler();
    for _ in 0..10 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    assert_eq!(settler.alarms(), [AlarmKind::HistoryPruned]);
    world.chain.lock().pruned = Some(height);
    assert_eq!(settler.step().await, settled(hash, 4_000));
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn a_reward_that_no_block_can_have_is_not_settled() {
    let world = World::new();
    let (hash, height) = found(&world, 46_306_187);
    world.mine_to_stability();
    let mut settler = world.settler();
    for _ in 0..3 {
        assert_eq!(settler.step().await, ONE_MATURING);
        assert_eq!(settler.alarms(), [AlarmKind::ImplausibleReward]);
    }
    world.chain.lock().blocks[height as usize].reward = 46_306_186;
    assert_eq!(settler.step().await, settled(hash, 46_306_186));
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn daemons_that_disagree_keep_a_block_waiting_until_they_do_not() {
    type Lie = fn(&mut super::chain::FakeChain, usize);
    let lies: [Lie; 5] = [
        |chain, at| chain.blocks[at].reward += 1,
        |chain, at| chain.blocks[at].fees += 1,
        |chain, at| chain.blocks[at].miner = miner(7),
        |chain, at| chain.blocks[at].reward = u64::MAX / 2,
        // The block is far past stability, but unknown to the second daemon.
        |chain, at| chain.blocks[at].hash = Hash([9; 32]),
    ];
    for (number, lie) in lies.into_iter().enumerate() {
        let mut world = World::new();
        let (hash, height) = found(&world, 4_000);
        world.mine(STABILITY * 3);
        let second = world.add_second();
        let honest = second.lock().clone();
        lie(&mut second.lock(), height as usize);
        let mut settler = world.settler();
        for _ in 0..5 {
            assert_eq!(settler.step().await, ONE_MATURING, "lie {number}");
            assert_eq!(settler.alarms(), [AlarmKind::DaemonsDisagree], "lie {number}");
        }
        *second.lock() = honest;
        assert_eq!(settler.step().await, settled(hash, 4_000), "lie {number}");
        settler.step().await;
        assert_eq!(settler.alarms(), []);
    }
}

#[tokio::test]
async fn a_second_daemon_a_little_behind_is_waited_for_in_silence() {
    let mut world = World::new();
    let (hash, height) = found(&world, 4_000);
    world.mine(STABILITY);
    let second = world.add_second();
    second.lock().view_limit = Some(height + STABILITY - 1);
    let mut settler = world.settler();
    assert_eq!(settler.step().await, ONE_MATURING);
    assert_eq!(settler.alarms(), []);
    second.lock().view_limit = None;
    assert_eq!(settler.step().await, settled(hash, 4_000));
}

#[tokio::test]
async fn a_second_daemon_that_can_say_nothing_keeps_nothing_waiting() {
    for trouble in ["far behind", "pruned", "second info", "second block"] {
        let mut world = World::new();
        let (hash, height) = found(&world, 4_000);
        world.mine(STABILITY * 2);
        let second = world.add_second();
        match trouble {
            "far behind" => second.lock().view_limit = Some(height + 1),
            "pruned" => second.lock().pruned = Some(height + 1),
            method => world.set_fates(move |called| match called == method {
                true => Fate::Fails,
                false => Fate::Works,
            }),
        }
        let mut settler = world.settler();
        assert_eq!(settler.step().await, settled(hash, 4_000), "{trouble}");
        assert_eq!(settler.alarms(), [], "{trouble}");
    }
}

#[tokio::test]
async fn a_payout_is_final_only_when_every_daemon_that_can_be_trusted_knows_it_as_executed() {
    let mut world = World::new();
    world.credit(&miner(1), 500_000);
    let second = world.add_second();
    let mut driver = world.driver();
    for _ in 0..3 {
        assert!(driver.step().await.acted());
    }
    world.mine_to_stability();
    // The second daemon has as many blocks, but none of them executes the transaction.
    second.lock().mine(STABILITY + 1);
    for _ in 0..3 {
        let step = driver.step().await;
        assert!(step.to_string().contains("disagrees"), "{step}");
    }
    assert_eq!(driver.alarms(), [AlarmKind::DaemonsDisagree]);
    assert!(world.confirmed().is_empty());
    *second.lock() = world.chain.lock().clone();
    assert!(driver.step().await.acted());
    assert_eq!((driver.alarms(), world.confirmed().len()), (vec![], 1));
    world.check_books();
}

#[tokio::test]
async fn a_daemon_that_cannot_know_an_execution_keeps_no_payout_waiting() {
    let spoilers: [fn(&mut FakeChain); 3] = [
        |_| {},
        |second| second.mine(2 * STABILITY),
        |second| {
            second.mine(STABILITY + 1);
            second.has_no_index = true;
            second.pruned = Some(second.top());
        },
    ];
    for (number, spoil) in spoilers.into_iter().enumerate() {
        let mut world = World::new();
        world.credit(&miner(1), 500_000);
        let second = world.add_second();
        let mut driver = world.driver();
        for _ in 0..3 {
            assert!(driver.step().await.acted());
        }
        world.mine_to_stability();
        spoil(&mut second.lock());
        // In the second case, the daemon does not respond.
        if number == 1 {
            world.set_fates(|method| match method {
                "second info" => Fate::Fails,
                _ => Fate::Works,
            });
        }
        assert!(driver.step().await.acted(), "case {number}");
        assert_eq!(world.confirmed().len(), 1, "case {number}");
    }
}

#[tokio::test]
async fn a_block_is_not_given_up_while_a_daemon_of_the_configuration_cannot_be_asked() {
    let world = World::new();
    let missing = Hash([5; 32]);
    world.record(missing, 1, &miner(1));
    world.mine(3 * STABILITY);
    world.chain.lock().missing = Some("the second daemon");
    let mut settler = world.settler();
    for look in 0..6 {
        assert_eq!(settler.step().await, ONE_MATURING);
        let is_standing = settler.alarms() == [AlarmKind::DaemonMissing];
        assert_eq!(is_standing, look >= 2, "look {look}: {:?}", settler.alarms());
    }
    // Other blocks are still settled in the meantime.
    let (hash, _) = found(&world, 4_000);
    world.mine(STABILITY);
    assert_eq!(settler.step().await, settled(hash, 4_000));
    world.chain.lock().missing = None;
    let step = settler.step().await;
    assert!(matches!(step, BlockStep::Orphaned { .. }), "{step:?}");
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn fees_that_only_one_daemon_claims_are_not_booked_when_they_are_implausible() {
    // Two contract calls that use all their gas pay over 5 XEL in fees; ten pay at most this
    // amount.
    let most = 5_000_000_000;
    for (fees, is_booked) in [(most, true), (most + 1, false)] {
        let mut world = World::new();
        let (hash, height) = found(&world, 900);
        world.chain.lock().blocks[height as usize].fees = fees;
        world.mine(STABILITY);
        let mut settler = world.settler();
        let step = settler.step().await;
        if is_booked {
            assert_eq!(step, settled(hash, 900 + fees));
            continue;
        }
        assert_eq!(step, ONE_MATURING);
        assert_eq!(settler.alarms(), [AlarmKind::ImplausibleReward]);
        let told = settler.alarms.list()[0].detail.clone();
        assert!(told.contains("raftpool block confirm"), "{told}");
        // Confirmation by a second daemon is sufficient.
        world.add_second();
        let mut settler = world.settler();
        assert_eq!(settler.step().await, settled(hash, 900 + fees));
    }
}

/// Settles the block with the payment details that are shown to the operator.
#[tokio::test]
async fn an_operator_can_confirm_fees_that_only_one_daemon_claims() {
    let world = World::new();
    let (hash, height) = found(&world, 900);
    let fees = 7_000_000_000;
    world.chain.lock().blocks[height as usize].fees = fees;
    let ctx = world.driver().control_loop.context();
    let early = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(early.contains("not final on the chain"), "{early}");
    world.mine(STABILITY);
    let told = payment(&ctx, hash.0).await.unwrap();
    assert_eq!((told.amount_atomic, told.fees_atomic), (900 + fees, fees));
    let settle = SettleBlock {
        hash: hash.0.to_vec(),
        amount_atomic: told.amount_atomic,
        topoheight: told.topoheight,
        reason: "seen in an explorer".into(),
    };
    assert_eq!(world.propose(Body::SettleBlock(settle)), Outcome::Done);
    assert_eq!(world.miner(&miner(1)).balance_atomic, 900 + fees);
    let audits = world.view(|view| view.audits(None, 1));
    assert_eq!(audits[0].reason, "seen in an explorer");
    let again = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(again.contains("settled"), "{again}");
    assert_eq!(world.settler().step().await, BlockStep::NothingMaturing);
}

#[tokio::test]
async fn an_operator_cannot_confirm_what_daemons_disagree_about() {
    let mut world = World::new();
    let (hash, height) = found(&world, 900);
    world.chain.lock().blocks[height as usize].fees = 7_000_000_000;
    world.mine(STABILITY);
    world.add_second().lock().blocks[height as usize].fees = 1;
    let ctx = world.driver().control_loop.context();
    let refused = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(refused.contains("identify the faulty daemon"), "{refused}");
}
