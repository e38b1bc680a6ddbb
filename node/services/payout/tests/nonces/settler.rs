//! Tests how the block settler settles and orphans maturing blocks.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::Outcome;
use raftpool_ledger::command::{Scheme, Share};
use raftpool_ledger::testing::{Fault, credit_shares, record_block, sample_share, set_paused};
use raftpool_ledger::view::BlockStatus;
use raftpool_payout::{AlarmKind, BlockStep};
use raftpool_xelis_chain::Hash;

use super::chain::{FakeChain, STABILITY};
use super::endpoints::CallOutcome;
use super::fixtures::{miner, pool};
use super::harness::PayoutFixture;

pub(super) fn find_block(fixture: &PayoutFixture, reward: u64) -> (Hash, u64) {
    let (hash, height) = fixture.chain.lock().mine_for_pool(reward);
    fixture.record(hash, height, &miner(1));
    (hash, height)
}

fn is_maturing(fixture: &PayoutFixture, hash: Hash) -> bool {
    fixture.block(hash).status == BlockStatus::Maturing
}

#[tokio::test]
async fn block_is_settled_exactly_when_stable() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.chain.lock().blocks[height as usize].fees = 21;
    let mut settler = fixture.settler();
    assert_eq!(settler.step().await, BlockStep::Maturing { blocks: 1 });
    fixture.mine(STABILITY - 1);
    assert_eq!(settler.step().await, BlockStep::Maturing { blocks: 1 });
    fixture.mine(1);
    let settled = BlockStep::Settled {
        hash: hash.to_string(),
        amount_atomic: 4_021,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    };
    assert_eq!(settler.step().await, settled);
    assert_eq!(settler.step().await, BlockStep::NothingMaturing);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 4_021);
}

/// The block has more miners than one command can credit, and the leader restarts between commands.
#[tokio::test]
async fn large_block_is_fully_distributed_across_leader_changes() {
    let fixture = PayoutFixture::new();
    let miners = 3_000_u64;
    let share = |number| Share {
        scheme: Scheme::Pplns.into(),
        ..sample_share(&format!("many{number:04}"), 1_000, 10_000_000)
    };
    fixture.propose(credit_shares(1, (0..miners).map(share).collect()));
    let (hash, height) = fixture.chain.lock().mine_for_pool(3_000_000);
    let body = record_block(hash.0, height, share(0));
    assert_eq!(fixture.propose(body), Outcome::Done);
    fixture.mine(STABILITY);
    let mut settler = fixture.settler();
    assert!(matches!(settler.step().await, BlockStep::Settled { .. }));
    let mut steps = 0;
    loop {
        // Each iteration uses a new settler, which resumes from the stored record.
        let mut settler = fixture.settler();
        match settler.step().await {
            BlockStep::Distributed { .. } => steps += 1,
            step => {
                assert_eq!(step, BlockStep::NothingMaturing);
                break;
            }
        }
    }
    assert_eq!(steps, miners / 1_024);
    let first = fixture.miner("many0000").balance_atomic;
    let last = fixture.miner("many2999").balance_atomic;
    // The first miner has two shares; each credit is rounded down.
    assert!(last > 0 && first.abs_diff(2 * last) <= 1, "{first} and {last}");
}

#[tokio::test(start_paused = true)]
async fn large_blocks_that_follow_a_pass_wait_and_share_the_next() {
    let fixture = PayoutFixture::new();
    let share = |number| sample_share(&format!("many{number:04}"), 1, 1 << 20);
    let share = |number| Share { scheme: Scheme::Pplns.into(), ..share(number) };
    fixture.propose(credit_shares(1, (0..1_100).map(share).collect()));
    let find_stable_blocks = |count| {
        for _ in 0..count {
            let (hash, height) = fixture.chain.lock().mine_for_pool(3_000_000);
            fixture.propose(record_block(hash.0, height, share(0)));
        }
        fixture.mine(STABILITY);
    };
    let mut settler = fixture.settler();
    // Returns the number of blocks that the last miner has received from each command.
    let mut credited_blocks = async || {
        while settler.step().await.acted() {}
        let statement = fixture.view(|view| view.statement_from("many1099", 0, 100));
        let commands = statement.chunk_by(|a, b| a.0.last_index == b.0.last_index);
        Vec::from_iter(commands.map(<[_]>::len))
    };

    find_stable_blocks(1);
    assert_eq!(credited_blocks().await, [1]);
    find_stable_blocks(3);
    assert_eq!(credited_blocks().await, [1]);
    tokio::time::advance(Duration::from_secs(6)).await;
    assert_eq!(credited_blocks().await, [1, 3]);
    // A backlog does not wait.
    find_stable_blocks(9);
    assert_eq!(credited_blocks().await, [1, 3, 8]);
    // Nor does a paused pool, whose reconciliation needs them.
    fixture.propose(set_paused(true, "test"));
    assert_eq!(credited_blocks().await, [1, 3, 8, 1]);
}

#[tokio::test]
async fn block_ordered_late_is_settled() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    let unordered = (height, pool().as_str().to_owned());
    fixture.chain.lock().unordered.insert(hash, unordered);
    let mut settler = fixture.settler();
    fixture.mine(STABILITY + 5);
    for _ in 0..5 {
        assert_eq!(settler.step().await, BlockStep::Maturing { blocks: 1 });
    }
    fixture.chain.lock().unordered.clear();
    assert!(matches!(settler.step().await, BlockStep::Settled { .. }));
}

#[tokio::test]
async fn missing_block_is_orphaned_after_margin_and_three_polls() {
    for unordered in [true, false] {
        let fixture = PayoutFixture::new();
        let hash = Hash([3; 32]);
        let height = fixture.chain.lock().top();
        fixture.record(hash, height, &miner(1));
        if unordered {
            let entry = (height, pool().as_str().to_owned());
            fixture.chain.lock().unordered.insert(hash, entry);
        }
        let mut settler = fixture.settler();
        fixture.mine(STABILITY + 23);
        for _ in 0..5 {
            assert_eq!(settler.step().await, BlockStep::Maturing { blocks: 1 });
        }
        fixture.mine(1);
        for _ in 0..2 {
            assert_eq!(settler.step().await, BlockStep::Maturing { blocks: 1 });
        }
        let step = settler.step().await;
        assert!(matches!(step, BlockStep::Orphaned { .. }), "{step:?}");
    }
}

#[tokio::test]
async fn missing_block_count_resets_when_block_is_seen() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.mine(STABILITY * 3);
    let mut settler = fixture.settler();
    let unordered = (height, pool().as_str().to_owned());
    fixture.chain.lock().unordered.insert(hash, unordered.clone());
    settler.step().await;
    settler.step().await;
    fixture.ledger.fail_next(1, Fault::NotAccepted);
    fixture.chain.lock().unordered.clear();
    let step = settler.step().await;
    assert!(matches!(step, BlockStep::Waiting(_)), "the settlement did not get through: {step:?}");
    fixture.chain.lock().unordered.insert(hash, unordered);
    settler.step().await;
    settler.step().await;
    assert!(is_maturing(&fixture, hash));
}

#[tokio::test]
async fn an_unsynced_or_failing_daemon_orphans_nothing() {
    let fixture = PayoutFixture::new();
    let hash = Hash([3; 32]);
    fixture.record(hash, 1, &miner(1));
    fixture.mine(STABILITY * 4);
    let mut settler = fixture.settler();
    let top = fixture.chain.lock().top();
    fixture.chain.lock().peers_top = Some(top + 100);
    for _ in 0..10 {
        assert!(matches!(settler.step().await, BlockStep::Waiting(_)));
    }
    fixture.chain.lock().peers_top = None;
    for method in ["info", "sync_status", "block"] {
        for fate in [CallOutcome::Fails, CallOutcome::ResponseLost] {
            fixture.set_faults(
                move |called| if called == method { fate } else { CallOutcome::Succeeds },
            );
            for _ in 0..10 {
                assert!(matches!(settler.step().await, BlockStep::Waiting(_)));
            }
        }
    }
    assert!(is_maturing(&fixture, hash));
}

#[tokio::test]
async fn block_paying_another_address_stays_maturing_and_raises_alarm() {
    let fixture = PayoutFixture::new();
    let (hash, height) = find_block(&fixture, 4_000);
    fixture.chain.lock().blocks[height as usize].miner = miner(7);
    fixture.mine(STABILITY * 4);
    let mut settler = fixture.settler();
    settler.run_steps(10).await;
    assert_eq!(settler.alarms(), [AlarmKind::ForeignMiner]);
    assert!(is_maturing(&fixture, hash));
}

#[tokio::test]
async fn failed_block_query_does_not_delay_other_blocks() {
    let fixture = PayoutFixture::new();
    let (first, _) = find_block(&fixture, 4_000);
    find_block(&fixture, 5_000);
    find_block(&fixture, 6_000);
    fixture.mine_to_stability();
    let calls = Mutex::new(0);
    // The first block query of each step fails.
    fixture.set_faults(move |method| {
        let mut calls = calls.lock();
        match method {
            "info" => CallOutcome::Succeeds,
            "block" => {
                *calls += 1;
                if *calls % 2 == 1 { CallOutcome::Fails } else { CallOutcome::Succeeds }
            }
            _ => CallOutcome::Succeeds,
        }
    });
    let mut settler = fixture.settler();
    for _ in 0..2 {
        let step = settler.step().await;
        assert!(matches!(step, BlockStep::Settled { .. }), "{step:?}");
    }
    assert_eq!(fixture.view(|view| view.totals()).blocks_settled, 2);
    let _ = first;
}

#[tokio::test]
async fn rejected_amount_raises_alarm_and_other_blocks_settle() {
    let fixture = PayoutFixture::new();
    find_block(&fixture, 0);
    let (good, _) = find_block(&fixture, 5_000);
    fixture.mine_to_stability();
    let mut settler = fixture.settler();
    let step = settler.step().await;
    assert!(matches!(step, BlockStep::Waiting(_)), "{step:?}");
    assert_eq!(settler.alarms(), [AlarmKind::CommandRejected]);
    let settled = BlockStep::Settled {
        hash: good.to_string(),
        amount_atomic: 5_000,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    };
    assert_eq!(settler.step().await, settled);
}

#[tokio::test]
async fn settlement_with_unknown_outcome_is_applied_once() {
    for fault in [Fault::NotAccepted, Fault::UnknownApplied, Fault::UnknownLost] {
        let fixture = PayoutFixture::new();
        find_block(&fixture, 4_000);
        fixture.mine_to_stability();
        fixture.ledger.fail_next(1, fault);
        let mut settler = fixture.settler();
        settler.run_steps(3).await;
        assert_eq!(fixture.miner(&miner(1)).balance_atomic, 4_000, "{fault:?}");
        assert_eq!(settler.alarms(), []);
    }
}

#[tokio::test]
async fn block_known_to_second_daemon_is_not_orphaned() {
    let mut fixture = PayoutFixture::new();
    let second = Arc::new(Mutex::new(FakeChain::with_other_hashes()));
    let (known, height) = second.lock().mine_for_pool(4_000);
    second.lock().mine(STABILITY * 3);
    fixture.second = Some(second);
    let unknown = Hash([3; 32]);
    fixture.record(known, height, &miner(1));
    fixture.record(unknown, height, &miner(2));
    fixture.mine(STABILITY * 3);
    let mut settler = fixture.settler();
    settler.run_steps(10).await;
    assert!(is_maturing(&fixture, known));
    assert!(matches!(fixture.block(unknown).status, BlockStatus::Orphaned { .. }));
}
