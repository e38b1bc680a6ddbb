use raftpool_ledger::compose;
use raftpool_ledger::testing::{MemoryCluster, set_paused};

use super::*;
use crate::blocks::weights::tests::{CountingState, pool};

/// Returns a later state that differs only in its index and the payout pause.
fn advance(state: &raftpool_ledger::state::MemoryState) -> raftpool_ledger::state::MemoryState {
    let cluster = MemoryCluster::with_state(state.clone());
    let pause = set_paused(true, "a look");
    cluster.propose_now(compose("test", 10_000_000, pause)).unwrap();
    cluster.state()
}

#[tokio::test(start_paused = true)]
async fn queue_is_recounted_after_a_second_or_for_min_index() {
    let state = pool();
    let (counting, cache) = (CountingState::new(&state), PoolCache::default());
    let first = cache.read(&LedgerView::new(&counting), None).unwrap();
    assert!(first.payouts.queue.miners >= 1_000);
    assert!(counting.take() > 1_000, "each was looked at");

    // At the same index, only the ledger's position is read.
    tokio::time::advance(Duration::from_secs(100)).await;
    let again = cache.read(&LedgerView::new(&counting), None).unwrap();
    assert_eq!(again.payouts.queue.index, first.payouts.queue.index);
    let reads = counting.take();
    assert!(reads <= 2, "{reads} reads");

    let state = advance(&state);
    let counting = CountingState::new(&state);
    let fresh_cache = PoolCache::default();
    fresh_cache.read(&LedgerView::new(&pool()), None).unwrap();
    let newer = fresh_cache.read(&LedgerView::new(&counting), None).unwrap();
    assert_eq!(newer.payouts.paused_reason.as_deref(), Some("a look"));
    assert_eq!(newer.payouts.queue.index, first.payouts.queue.index);
    let reads = counting.take();
    assert!(reads < 200, "{reads} reads");

    let index = LedgerView::new(&state).index().unwrap();
    let recounted = fresh_cache.read(&LedgerView::new(&counting), Some(index)).unwrap();
    assert_eq!(recounted.payouts.queue.index, index);
    assert!(counting.take() > 1_000);

    // An old count expires.
    tokio::time::advance(QUEUE_TTL).await;
    let state = advance(&state);
    let old = fresh_cache.read(&LedgerView::new(&state), None).unwrap();
    assert_eq!(old.payouts.queue.index, index + 1);
}
