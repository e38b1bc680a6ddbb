//! The start of the pool's history, and wallets that were restored from too recent a height.

use std::sync::Arc;

use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::command::RecordRestore;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{MemoryCluster, import_balance};
use raftpool_payout::testing::surplus_atomic;
use raftpool_payout::{AlarmKind, Reconciliation};

use super::chain::STABILITY;
use super::fixture::{Leader, PayoutFixture, REWARD};

/// Sets up a pool without blocks, whose wallet made an unrelated payment shortly before the pool
/// was created.
fn migrated() -> PayoutFixture {
    let fixture = PayoutFixture::with_miners(0);
    let funds = fixture.chain().receive(10 * REWARD);
    spend(&fixture, funds);
    fixture.chain().mine(3);
    let height = fixture.chain().height;
    fixture.chain().created_height = height;
    fixture
}

fn spend(fixture: &PayoutFixture, input: [u8; 32]) {
    let mut chain = fixture.chain();
    let tx = chain.build(vec![input], vec![("someone".into(), 7)]);
    chain.submit(tx.unwrap().hash);
}

fn import(fixture: &PayoutFixture, miner: &str) {
    fixture.apply(import_balance(miner, REWARD));
}

fn restore(fixture: &mut PayoutFixture, backup: MemoryState) {
    fixture.ledger = Arc::new(MemoryCluster::with_state(backup));
    fixture.apply(Body::RecordRestore(RecordRestore {
        version: COMMAND_VERSION,
        reason: "test".into(),
        ..RecordRestore::default()
    }));
}

async fn scan(leader: &Leader) {
    leader.scanner().run_steps(20).await;
}

async fn reconciliation(fixture: &PayoutFixture) -> Reconciliation {
    let leader = fixture.driver();
    scan(&leader).await;
    leader.queries().reconciliation().await.unwrap()
}

fn is_blocked_by_wallet(found: &Reconciliation) -> bool {
    let mut problems = found.problems.iter();
    problems.any(|problem| problem.contains("restore height"))
}

#[tokio::test]
async fn reconciliation_finds_lost_first_payout_but_not_earlier_spends() {
    for (has_start, blocks) in [(false, 0), (false, 900), (true, 0), (true, 900)] {
        let mut fixture = migrated();
        let mut leader = fixture.driver();
        if has_start {
            scan(&leader).await;
        }
        import(&fixture, "alice");
        let backup = fixture.ledger.state();
        fixture.run(&mut leader, 3 * STABILITY).await;
        fixture.assert_paid_once();
        let lost = fixture.chain().executed[1].0.hash;
        fixture.chain().mine(blocks);
        restore(&mut fixture, backup);
        let found = reconciliation(&fixture).await;
        assert!(found.problems.is_empty(), "{found:?}");
        let spends = Vec::from_iter(found.spends.iter().map(|it| it.tx_hash.as_slice()));
        assert_eq!(spends, [lost], "{has_start}, {blocks}");
    }
}

#[tokio::test]
async fn spend_between_start_and_first_payout_pauses_payouts() {
    let fixture = migrated();
    let mut leader = fixture.driver();
    scan(&leader).await;
    let spare = fixture.chain().receive(REWARD);
    spend(&fixture, spare);
    fixture.chain().mine(2 * STABILITY);
    import(&fixture, "alice");
    fixture.run(&mut leader, 5).await;
    assert_eq!(leader.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(fixture.view(|view| view.next_payout_id()), 1);
    fixture.pause(false);
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn late_restore_height_blocks_reconciling_ledger_without_history() {
    let mut fixture = migrated();
    let mut leader = fixture.driver();
    // Only the import's surplus check has run when the backup is created.
    surplus_atomic(&leader.control_loop.context()).await.unwrap();
    import(&fixture, "alice");
    let backup = fixture.ledger.state();
    let height = fixture.chain().height;
    fixture.run(&mut leader, 3 * STABILITY).await;
    restore(&mut fixture, backup);
    fixture.restore_heights = vec![height];
    let found = reconciliation(&fixture).await;
    assert!(found.spends.is_empty() && is_blocked_by_wallet(&found));
    fixture.restore_heights = vec![0];
    let found = reconciliation(&fixture).await;
    assert_eq!((found.spends.len(), found.problems), (1, vec![]));
}

#[tokio::test]
async fn wallet_missing_settled_block_fails_over_to_peer() {
    let mut fixture = PayoutFixture::with_miners(3);
    fixture.chain().receive(REWARD / 2);
    fixture.restore_heights = vec![50];
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    assert_eq!(leader.alarms(), [AlarmKind::WalletUnusable]);
    assert!(leader.alarm_details()[0].contains("lacks the pool's block"));
    let deposit = surplus_atomic(&leader.control_loop.context()).await;
    assert!(deposit.unwrap_err().contains("restore height"));
    assert_eq!(fixture.open_payouts(), []);

    fixture.restore_heights = vec![50, 0];
    let mut leader = fixture.driver();
    let deposit = surplus_atomic(&leader.control_loop.context()).await;
    assert_eq!(deposit, Ok((REWARD / 2).into()));
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn wallet_seeing_only_change_of_payout_is_not_trusted() {
    let mut fixture = migrated();
    import(&fixture, "alice");
    let height = fixture.chain().height;
    fixture.run(&mut fixture.driver(), 3 * STABILITY).await;
    // Simulate a pool that paid out before the funding was recorded.
    let mut state = fixture.ledger.state();
    let is_record = |key: &&Vec<u8>| key[4] == 0x4c;
    let record = state.pairs().keys().find(is_record).unwrap().clone();
    state.commit([(record, None)].into());
    restore(&mut fixture, state);
    fixture.restore_heights = vec![height];
    let found = reconciliation(&fixture).await;
    assert!(found.problems[0].contains("lacks the pool's payout transaction"));
    fixture.restore_heights = vec![0];
    let found = reconciliation(&fixture).await;
    assert_eq!((found.spends, found.problems), (vec![], vec![]));
}

#[tokio::test]
async fn wallet_stays_trusted_when_its_funding_moves_to_another_block() {
    let fixture = PayoutFixture::with_miners(0);
    let funds = fixture.chain().receive(REWARD);
    fixture.chain().mine(3);
    let queries = fixture.driver().queries();
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(REWARD.into()));
    assert!(fixture.view(|view| view.wallet_history()).funding.is_some());
    fixture.chain().move_receipt(funds);
    assert_eq!(queries.wallet_surplus_atomic().await, Ok(REWARD.into()));
}

#[tokio::test]
async fn funding_is_corrected_after_reorg_or_older_peer_output() {
    let mut fixture = PayoutFixture::with_miners(0);
    let funded_at = |fixture: &PayoutFixture| {
        let funding = fixture.view(|view| view.wallet_history()).funding;
        funding.map(|funding| funding.topoheight)
    };
    let undone = fixture.chain().receive(REWARD);
    scan(&fixture.driver()).await;
    assert_eq!(funded_at(&fixture), Some(100));
    fixture.chain().undo_receipt(undone);
    let context = fixture.driver().control_loop.context();
    assert_eq!(surplus_atomic(&context).await, Ok(0));

    for _ in 0..2 {
        fixture.chain().mine(10);
        fixture.chain().receive(REWARD);
    }
    for (restore_heights, expected) in [(vec![115], 120), (vec![115, 0], 110), (vec![115], 110)] {
        fixture.restore_heights = restore_heights;
        scan(&fixture.driver()).await;
        assert_eq!(funded_at(&fixture), Some(expected));
    }
}
