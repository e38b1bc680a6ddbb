//! The operator's ranking of all miners.
//!
//! Hashrates change with every share, so a cursor would lose or repeat the miners that move between
//! two requests. The whole ranking is therefore streamed from one view.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use axum::response::Response;
use raftpool_ledger::view::{self, LedgerView};

use super::admin_types::LargestMiner;
use crate::foundation::QueryParams;
use crate::foundation::admin::Admin;
use crate::foundation::dto::number::ratio;
use crate::foundation::lines::{self, Emit};
use crate::workers::types::{OfflineAfter, WorkerCounts};

/// Maximum number of miners in memory, which take about 10 MB. A larger pool is scanned repeatedly.
const PASS_MINERS_MAX: usize = 65_536;

/// Number of miners per read.
const CHUNK: usize = 1_000;

/// Sorts the largest miner first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    hashrate: Reverse<u64>,
    balance_atomic: Reverse<u64>,
    address: String,
    workers: u64,
}

pub(crate) async fn all(admin: Admin, _: QueryParams) -> Response {
    let offline = OfflineAfter::at_interval(admin.control.share_interval_ms());
    lines::stream(admin.cluster, move |view, emit| rank(view, offline, PASS_MINERS_MAX, emit))
}

fn rank(
    view: &LedgerView<'_>,
    offline: OfflineAfter,
    pass_miners_max: usize,
    emit: Emit<'_, LargestMiner>,
) -> view::Result<()> {
    let mut last = None;
    loop {
        let (ranks, pool_hashrate) = scan(view, offline, last.as_ref(), pass_miners_max)?;
        last = ranks.get(pass_miners_max - 1).cloned();
        let mut rows = ranks.into_iter().map(|rank| LargestMiner {
            address: rank.address,
            hashrate: rank.hashrate.0,
            share_of_pool: ratio(rank.hashrate.0.into(), pool_hashrate),
            workers: rank.workers,
            balance_atomic: rank.balance_atomic.0.into(),
        });
        if rows.try_for_each(&mut *emit).is_break() || last.is_none() {
            return Ok(());
        }
    }
}

/// Returns the first `limit` miners that rank behind `last`, and the hashrate of all.
fn scan(
    view: &LedgerView<'_>,
    offline: OfflineAfter,
    last: Option<&Rank>,
    limit: usize,
) -> view::Result<(Vec<Rank>, u128)> {
    let time_ms = view.time_ms()?;
    let (mut ranks, mut pool_hashrate) = (BinaryHeap::new(), 0);
    let mut after: Option<String> = None;
    loop {
        let miners = view.miners(after.as_deref(), CHUNK)?;
        after = miners.get(CHUNK - 1).map(|miner| miner.address.clone());
        for view::Miner { address, balance_atomic, last_share_ms, .. } in miners {
            let workers = if offline.is_active(last_share_ms, time_ms) {
                view.workers(&address, None, usize::MAX)?
            } else {
                Vec::new()
            };
            let hashrate = workers.iter().map(|it| it.hashrate).fold(0, u64::saturating_add);
            pool_hashrate += u128::from(hashrate);
            let rank = Rank {
                hashrate: Reverse(hashrate),
                balance_atomic: Reverse(balance_atomic),
                workers: WorkerCounts::read(view, &address, &workers, time_ms, offline)?.active,
                address,
            };
            if Some(&rank) > last {
                ranks.push(rank);
            }
            if ranks.len() > limit {
                ranks.pop();
            }
        }
        if after.is_none() {
            return Ok((ranks.into_sorted_vec(), pool_hashrate));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use raftpool_ledger::cluster::read;
    use raftpool_ledger::compose;
    use raftpool_ledger::testing::{
        MemoryCluster, change_settings, credit_shares, sample_settings, sample_share,
    };

    use super::*;

    #[test]
    fn passes_neither_lose_nor_repeat_miners_of_equal_size() {
        let cluster = MemoryCluster::new();
        let sizes = [("a", 1), ("b", 3), ("c", 3), ("d", 9), ("e", 3), ("f", 2)];
        let shares =
            sizes.map(|(miner, size)| sample_share(miner, size * 1_000_000, 1_000_000_000));
        for body in [change_settings(sample_settings()), credit_shares(1, shares.into())] {
            cluster.propose_now(compose("test", 1_000, body)).unwrap();
        }
        for pass_miners_max in [1, 2, 4, 6, 7] {
            let mut order = String::new();
            let mut emit = |miner: LargestMiner| {
                order += &miner.address;
                ControlFlow::Continue(())
            };
            let offline = OfflineAfter::at_interval(0);
            read(&cluster, |state| {
                rank(&LedgerView::new(state), offline, pass_miners_max, &mut emit)
            })
            .unwrap();
            assert_eq!(order, "dbcefa", "{pass_miners_max}");
        }
    }
}
