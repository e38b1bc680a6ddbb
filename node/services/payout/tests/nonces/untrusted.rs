//! Tests the block settler against reorganizations and daemons that lag, prune or return wrong
//! data.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::SettleBlock;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::BlockStatus;
use raftpool_payout::testing::payment;
use raftpool_payout::{AlarmKind, BlockStep};
use raftpool_xelis_chain::Hash;

use super::chain::{FakeChain, STABILITY};
use super::endpoints::CallOutcome;
use super::fixtures::{miner, pool};
use super::harness::PayoutFixture;
use super::settler::find_block;

fn settled(hash: Hash, amount_atomic: u64) -> BlockStep {
    BlockStep::Settled {
        hash: hash.to_string(),
        amount_atomic,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    }
}

const ONE_MATURING: BlockStep = BlockStep::Maturing { blocks: 1 };

#[tokio::test]
async fn side_block_is_settled_in_full() {
    let fixture = PayoutFixture::new();
    let (side, topoheight) = {
        let mut chain = fixture.chain.lock();
        chain.mine(1);
        let (hash, topoheight) = chain.mine_for_pool(4_000);
        chain.blocks[topoheight as usize].height = Some(topoheight - 1);
        (hash, topoheight)
    };
    fixture.record(side, topoheight - 1, &miner(1));
    fixture.mine(STABILITY);
    assert_eq!(fixture.settler().step().await, settled(side, 4_000));
    let BlockStatus::Settled { topoheight: at, .. } = fixture.block(side).status else {
        panic!("it is not settled");
    };
    assert_eq!(at, topoheight);
}

#[tokio::test]
async fn reordered_block_is_settled_with_its_stable_reward() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    let mut settler = fixture.settler();
    fixture.mine(5);
    assert_eq!(settler.step().await, ONE_MATURING);
    // Reorganization: the block moves two positions later, has a lower reward and gains a
    // transaction.
    {
        let mut chain = fixture.chain.lock();
        let mut block = chain.blocks.remove(height as usize);
        (block.reward, block.fees, block.height) = (3_997, 50, Some(height));
        chain.blocks.insert(height as usize + 2, block);
    }
    assert_eq!(settler.step().await, ONE_MATURING);
    // The block is stable by height, but not at its new topoheight.
    fixture.mine(STABILITY - 5);
    assert_eq!(settler.step().await, ONE_MATURING);
    fixture.mine(2);
    assert_eq!(settler.step().await, settled(hash, 4_047));
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 4_047);
}

#[tokio::test]
async fn temporarily_unordered_block_is_settled_once() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    let mut settler = fixture.settler();
    let unordered = (height, pool().as_str().to_owned());
    for _ in 0..3 {
        fixture.chain.lock().unordered.insert(hash, unordered.clone());
        fixture.mine(STABILITY / 2);
        assert_eq!(settler.step().await, ONE_MATURING);
        fixture.chain.lock().unordered.clear();
    }
    assert_eq!(settler.step().await, settled(hash, 4_000));
    assert_eq!(settler.step().await, BlockStep::NothingMaturing);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 4_000);
}

#[tokio::test]
async fn daemon_restarted_with_shorter_chain_settles_nothing_early() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY * 3);
    // The daemon restarted at an older tip and has no information from its peers.
    fixture.chain.lock().view_limit = Some(height + STABILITY - 1);
    let mut settler = fixture.settler();
    for _ in 0..5 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    // The daemon does not even have the block itself.
    fixture.chain.lock().view_limit = Some(height - 1);
    for _ in 0..5 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    fixture.chain.lock().view_limit = None;
    assert_eq!(settler.step().await, settled(hash, 4_000));
}

#[tokio::test]
async fn daemon_rollback_during_step_settles_nothing_early() {
    let fixture = PayoutFixture::new();
    let (_, height) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY);
    let chain = fixture.chain.clone();
    fixture.set_faults(move |method| {
        if method == "block" {
            chain.lock().view_limit = Some(height + STABILITY - 1);
        }
        CallOutcome::Succeeds
    });
    let mut settler = fixture.settler();
    assert_eq!(settler.step().await, ONE_MATURING);
}

#[tokio::test]
async fn possibly_pruned_block_is_not_orphaned() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY * 4);
    fixture.chain.lock().pruned = Some(height + 1);
    let mut settler = fixture.settler();
    for _ in 0..10 {
        assert_eq!(settler.step().await, ONE_MATURING);
    }
    assert_eq!(settler.alarms(), [AlarmKind::HistoryPruned]);
    fixture.chain.lock().pruned = Some(height);
    assert_eq!(settler.step().await, settled(hash, 4_000));
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn pruned_daemon_orphans_only_blocks_that_it_cannot_have_pruned() {
    // The block at topoheight 300 has height 100, and may be a side block that follows higher ones.
    for (height, is_stored, is_orphaned) in
        [(99, false, false), (124, false, false), (200, false, true), (99, true, true)]
    {
        let (fixture, hash) = (PayoutFixture::new(), Hash([5; 32]));
        fixture.mine(500);
        {
            let mut chain = fixture.chain.lock();
            chain.pruned = Some(300);
            chain.blocks[300].height = Some(100);
            if is_stored {
                chain.unordered.insert(hash, (height, pool().as_str().to_owned()));
            }
        }
        fixture.record(hash, height, &miner(1));
        let mut settler = fixture.settler();
        settler.run_steps(10).await;
        let status = fixture.block(hash).status;
        assert_eq!(matches!(status, BlockStatus::Orphaned { .. }), is_orphaned, "height {height}");
        assert_eq!(settler.alarms().is_empty(), is_orphaned, "height {height}");
    }
}

#[tokio::test]
async fn implausible_reward_is_not_settled() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 46_306_187);
    fixture.mine_to_stability();
    let mut settler = fixture.settler();
    for _ in 0..3 {
        assert_eq!(settler.step().await, ONE_MATURING);
        assert_eq!(settler.alarms(), [AlarmKind::ImplausibleReward]);
    }
    fixture.chain.lock().blocks[height as usize].reward = 46_306_186;
    assert_eq!(settler.step().await, settled(hash, 46_306_186));
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn settlement_waits_until_daemons_agree() {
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
        let mut fixture = PayoutFixture::new();
        let (hash, height) = find_block(&fixture, 4_000);
        fixture.mine(STABILITY * 3);
        let second = fixture.add_second_daemon();
        let honest = second.lock().clone();
        lie(&mut second.lock(), height as usize);
        let mut settler = fixture.settler();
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
async fn slightly_lagging_second_daemon_is_awaited_without_alarm() {
    let mut fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY);
    let second = fixture.add_second_daemon();
    second.lock().view_limit = Some(height + STABILITY - 1);
    let mut settler = fixture.settler();
    assert_eq!(settler.step().await, ONE_MATURING);
    assert_eq!(settler.alarms(), []);
    second.lock().view_limit = None;
    assert_eq!(settler.step().await, settled(hash, 4_000));
}

#[tokio::test]
async fn unusable_second_daemon_does_not_delay_settlement() {
    for fault in ["far behind", "pruned", "second info", "second block"] {
        let mut fixture = PayoutFixture::new();
        let (hash, height) = find_block(&fixture, 4_000);
        fixture.mine(STABILITY * 2);
        let second = fixture.add_second_daemon();
        match fault {
            "far behind" => second.lock().view_limit = Some(height + 1),
            "pruned" => second.lock().pruned = Some(height + 1),
            method => fixture.set_faults(move |called| {
                if called == method { CallOutcome::Fails } else { CallOutcome::Succeeds }
            }),
        }
        let mut settler = fixture.settler();
        assert_eq!(settler.step().await, settled(hash, 4_000), "{fault}");
        assert_eq!(settler.alarms(), [], "{fault}");
    }
}

#[tokio::test]
async fn payout_is_final_only_when_all_usable_daemons_report_execution() {
    let mut fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 500_000);
    let second = fixture.add_second_daemon();
    let mut driver = fixture.driver();
    for _ in 0..3 {
        assert!(driver.step().await.acted());
    }
    fixture.mine_to_stability();
    // The second daemon has as many blocks, but none of them executes the transaction.
    second.lock().mine(STABILITY + 1);
    for _ in 0..3 {
        let step = driver.step().await;
        assert!(step.to_string().contains("disagrees"), "{step}");
    }
    assert_eq!(driver.alarms(), [AlarmKind::DaemonsDisagree]);
    assert!(fixture.confirmed().is_empty());
    *second.lock() = fixture.chain.lock().clone();
    assert!(driver.step().await.acted());
    assert_eq!((driver.alarms(), fixture.confirmed().len()), (vec![], 1));
    fixture.check_ledger();
}

#[tokio::test]
async fn daemon_without_execution_data_does_not_delay_payout() {
    let corruptions: [fn(&mut FakeChain); 3] = [
        |_| {},
        |second| second.mine(2 * STABILITY),
        |second| {
            second.mine(STABILITY + 1);
            second.has_no_index = true;
            second.pruned = Some(second.top());
        },
    ];
    for (number, corrupt) in corruptions.into_iter().enumerate() {
        let mut fixture = PayoutFixture::new();
        fixture.credit(&miner(1), 500_000);
        let second = fixture.add_second_daemon();
        let mut driver = fixture.driver();
        for _ in 0..3 {
            assert!(driver.step().await.acted());
        }
        fixture.mine_to_stability();
        corrupt(&mut second.lock());
        // In the second case, the daemon does not respond.
        if number == 1 {
            fixture.set_faults(|method| match method {
                "second info" => CallOutcome::Fails,
                _ => CallOutcome::Succeeds,
            });
        }
        assert!(driver.step().await.acted(), "case {number}");
        assert_eq!(fixture.confirmed().len(), 1, "case {number}");
    }
}

#[tokio::test]
async fn block_is_not_orphaned_while_a_configured_daemon_is_unreachable() {
    let fixture = PayoutFixture::new();
    let missing = Hash([5; 32]);
    fixture.record(missing, 1, &miner(1));
    fixture.mine(3 * STABILITY);
    fixture.chain.lock().unavailable_daemon = Some("the second daemon");
    let mut settler = fixture.settler();
    for poll in 0..6 {
        assert_eq!(settler.step().await, ONE_MATURING);
        let is_raised = settler.alarms() == [AlarmKind::DaemonMissing];
        assert_eq!(is_raised, poll >= 2, "look {poll}: {:?}", settler.alarms());
    }
    // Other blocks are still settled in the meantime.
    let (hash, _) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY);
    assert_eq!(settler.step().await, settled(hash, 4_000));
    fixture.chain.lock().unavailable_daemon = None;
    let step = settler.step().await;
    assert!(matches!(step, BlockStep::Orphaned { .. }), "{step:?}");
    settler.step().await;
    assert_eq!(settler.alarms(), []);
}

#[tokio::test]
async fn implausible_fees_reported_by_one_daemon_are_not_settled() {
    // Two contract calls that use all their gas pay over 5 XEL in fees; ten pay at most this
    // amount.
    let most = 5_000_000_000;
    for (fees, is_settled) in [(most, true), (most + 1, false)] {
        let mut fixture = PayoutFixture::new();
        let (hash, height) = find_block(&fixture, 900);
        fixture.chain.lock().blocks[height as usize].fees = fees;
        fixture.mine(STABILITY);
        let mut settler = fixture.settler();
        let step = settler.step().await;
        if is_settled {
            assert_eq!(step, settled(hash, 900 + fees));
            continue;
        }
        assert_eq!(step, ONE_MATURING);
        assert_eq!(settler.alarms(), [AlarmKind::ImplausibleReward]);
        let reported = settler.alarms.list()[0].detail.clone();
        assert!(reported.contains("raftpool block confirm"), "{reported}");
        // Confirmation by a second daemon is sufficient.
        fixture.add_second_daemon();
        let mut settler = fixture.settler();
        assert_eq!(settler.step().await, settled(hash, 900 + fees));
    }
}

/// Settles the block with the payment details that are shown to the operator.
#[tokio::test]
async fn operator_can_confirm_fees_reported_by_one_daemon() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 900);
    let fees = 7_000_000_000;
    fixture.chain.lock().blocks[height as usize].fees = fees;
    let ctx = fixture.driver().control_loop.context();
    let early = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(early.contains("not final on the chain"), "{early}");
    fixture.mine(STABILITY);
    let reported = payment(&ctx, hash.0).await.unwrap();
    assert_eq!((reported.amount_atomic, reported.fees_atomic), (900 + fees, fees));
    let settle = SettleBlock {
        hash: hash.0.to_vec(),
        amount_atomic: reported.amount_atomic,
        topoheight: reported.topoheight,
        reason: "seen in an explorer".into(),
    };
    assert_eq!(fixture.propose(Body::SettleBlock(settle)), Outcome::Done);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 900 + fees);
    let audits = fixture.view(|view| view.audits(None, 1));
    assert_eq!(audits[0].reason, "seen in an explorer");
    let again = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(again.contains("settled"), "{again}");
    assert_eq!(fixture.settler().step().await, BlockStep::NothingMaturing);
}

#[tokio::test]
async fn operator_cannot_confirm_block_when_daemons_disagree() {
    let mut fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 900);
    fixture.chain.lock().blocks[height as usize].fees = 7_000_000_000;
    fixture.mine(STABILITY);
    fixture.add_second_daemon().lock().blocks[height as usize].fees = 1;
    let ctx = fixture.driver().control_loop.context();
    let error = payment(&ctx, hash.0).await.unwrap_err().to_string();
    assert!(error.contains("identify the faulty daemon"), "{error}");
}
