//! A checkpoint skips old records without hiding corruption of newer ones (guarantee P4).

use raftpool_ledger::archive::Stage;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::{Checkpoint, verify, verify_from};

use super::pool::*;

/// Distinguishes an incremental pass from a full one, which reads an entry for each of at least 100
/// days.
const ENTRIES_MAX: u64 = 20;

/// Verifies a correct ledger. Returns the next checkpoint and whether the pass was incremental.
#[track_caller]
fn resume(state: &MemoryState, checkpoint: Option<&Checkpoint>) -> (Checkpoint, bool) {
    let verified = verify_from(state, checkpoint, &mut |_, _| ()).unwrap();
    assert_eq!(verified.violations, vec![]);
    let next = Checkpoint::from_bytes(&verified.checkpoint.unwrap().to_bytes());
    (next.unwrap(), verified.entries_read < ENTRIES_MAX)
}

fn keys(pool: &Pool, kind: u8) -> Vec<Vec<u8>> {
    let all = pool.ledger.state.pairs().keys();
    all.filter(|key| key[4] == kind).cloned().collect()
}

/// Returns whether an incremental and a full verification each detect the deletion of a record.
fn detects_deletion(pool: &Pool, checkpoint: &Checkpoint, key: &[u8]) -> (bool, bool) {
    let mut damaged = pool.ledger.state.clone();
    damaged.commit([(key.to_vec(), None)].into());
    let incremental = verify_from(&damaged, Some(checkpoint), &mut |_, _| ()).unwrap();
    let full = verify(&damaged).unwrap();
    (!incremental.violations.is_empty(), !full.is_empty())
}

#[track_caller]
fn check_oldest_and_newest(pool: &Pool, checkpoint: &Checkpoint, kind: u8) {
    let keys = keys(pool, kind);
    let found =
        [keys.first(), keys.last()].map(|key| detects_deletion(pool, checkpoint, key.unwrap()));
    assert_eq!(found, [(false, true), (true, true)], "{kind:x}");
}

#[test]
fn only_a_full_pass_detects_corruption_before_the_checkpoint() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    while pool.segments().first().map(|it| it.stage) != Some(Stage::Pruned) {
        pool.ledger.apply_ok(pool.next().unwrap());
    }
    let (january, _) = resume(&pool.ledger.state, None);
    pool.catch_up();
    // Blocks and their hashes, payouts, and transactions and their hashes.
    for kind in [0x30, 0x31, 0x40, 0x41, 0x42] {
        check_oldest_and_newest(&pool, &january, kind);
    }
    // The first miner's summaries of January and February.
    let summaries = keys(&pool, 0x92);
    assert_eq!(detects_deletion(&pool, &january, &summaries[0]), (false, true));
    assert_eq!(detects_deletion(&pool, &january, &summaries[1]), (true, true));

    let (february, _) = resume(&pool.ledger.state, Some(&january));
    assert_eq!(detects_deletion(&pool, &february, &summaries[1]), (false, true));
    // Bonus parts, segments and credit summaries. The last day's credits were paid in March.
    for kind in [0x88, 0x91, 0x93] {
        check_oldest_and_newest(&pool, &february, kind);
    }
}

#[test]
fn checkpoint_survives_wallet_move() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    pool.catch_up();
    let (before, _) = resume(&pool.ledger.state, None);
    let view = pool.ledger.view();
    assert!(view.payout_nonce_floor().unwrap() > 0);
    let command = MoveWallet {
        network: view.settings().unwrap().unwrap().network,
        pool_address: "new pool".into(),
        defunct_payout_ids: view.executable_abandoned_ids().unwrap(),
        reason: "test".into(),
    };
    pool.ledger.apply_ok(Body::MoveWallet(command));
    let (after, is_incremental) = resume(&pool.ledger.state, Some(&before));
    assert!(is_incremental);
    assert!(resume(&pool.ledger.state, Some(&after)).1);
}

#[test]
fn a_checkpoint_covers_the_commissions_of_pruned_months() {
    let mut ledger = TestLedger::on(MONDAY, rules());
    ledger.apply_ok(change_settings(retention_settings(100)));
    ledger.mine("payee", 1);
    ledger.mine("a", 1);
    ledger.end_day();
    ledger.refer(1, "payee");
    ledger.bind("a", 1);
    for _ in MONDAY..FEBRUARY + 102 {
        ledger.mine("a", 1);
        ledger.end_day();
    }
    let archive = MemoryArchive::default();
    let mut pool = Pool { ledger, archive };
    pool.catch_up();
    let (first, _) = resume(&pool.ledger.state, None);
    let (second, is_incremental) = resume(&pool.ledger.state, Some(&first));
    assert!(is_incremental && second == first);
    check_oldest_and_newest(&pool, &second, 0x86);
}

#[test]
fn checkpoint_survives_pruning_late_changes_and_restore() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    let backup = pool.ledger.state.clone();
    let (mut checkpoint, _) = resume(&backup, None);
    while let Some(body) = pool.next() {
        pool.ledger.apply_ok(body);
        let (next, is_incremental) = resume(&pool.ledger.state, Some(&checkpoint));
        assert!(is_incremental, "index {}", pool.ledger.index);
        checkpoint = next;
    }
    resume(&backup, Some(&checkpoint));

    let reopen = Body::ReopenBlock(ReopenBlock { hash: vec![3; 32], reason: "test".into() });
    for body in [confirm(2), reopen, settle_block([3; 32], 500_000, 3)] {
        let outcome = pool.ledger.run(body);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        (checkpoint, _) = resume(&pool.ledger.state, Some(&checkpoint));
        assert!(resume(&pool.ledger.state, Some(&checkpoint)).1);
    }
}
