//! Cached counts and rankings of miners. Computing them scans every miner, which is too expensive
//! to do per request.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::StateError;
use raftpool_ledger::view::{self, LedgerView};
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::dto::miner_admin::LargestMiner;
use crate::dto::pool::Active;
use crate::dto::worker::{OfflineAfter, WorkerCounts};
use crate::problem::Problem;
use crate::reading::{At, Reader};

const REUSE: Duration = Duration::from_secs(10);

/// Number of miners per read.
const CHUNK: usize = 1_000;

/// Maximum number of miners in each ranking.
pub(crate) const RANKED_MAX: usize = 100;

/// A miner and its hashrate.
type Row = (view::Miner, u64);

/// Sort keys of the rankings: hashrate, work in the window, and amount paid.
const VALUES: [fn(&Row) -> u128; 3] =
    [|row| row.1.into(), |row| row.0.window_score, |row| row.0.paid_atomic.into()];

/// Shares one scan between all requests.
#[derive(Default)]
pub(crate) struct Census {
    newest: Mutex<Option<(Instant, Arc<At<Counted>>)>>,
}

/// The result of a scan.
#[derive(Debug)]
pub(crate) struct Counted {
    /// Numbers of online miners and workers.
    pub(crate) active: Active,
    /// Top miners by hashrate, highest first.
    pub(crate) by_hashrate: Vec<Row>,
    /// Top miners by work in the window.
    pub(crate) by_window: Vec<Row>,
    /// Top miners by amount paid.
    pub(crate) by_paid: Vec<Row>,
    /// Top miners by hashrate for operators, including hidden miners. `share_of_pool` is not set.
    pub(crate) largest: Vec<LargestMiner>,
    /// Hashrate of all online miners.
    pub(crate) hashrate: u128,
    /// Total score of the window.
    pub(crate) window_score: u128,
}

impl Census {
    /// Returns the statistics, recomputing them if they are older than [`CACHE_TTL`].
    pub(crate) async fn take(
        &self,
        reader: &Reader,
        offline: OfflineAfter,
    ) -> Result<Arc<At<Counted>>, Problem> {
        let mut newest = self.newest.lock().await;
        if let Some((at, counted)) = &*newest
            && at.elapsed() < REUSE
        {
            return Ok(Arc::clone(counted));
        }
        let counted = Arc::new(reader.read(None, move |view| count(view, offline)).await?);
        *newest = Some((Instant::now(), Arc::clone(&counted)));
        Ok(counted)
    }
}

fn count(view: &LedgerView<'_>, offline: OfflineAfter) -> Result<Counted, StateError> {
    let time_ms = view.time_ms()?;
    let mut counted = Counted {
        active: Active { miners: 0, workers: 0 },
        by_hashrate: Vec::new(),
        by_window: Vec::new(),
        by_paid: Vec::new(),
        largest: Vec::new(),
        hashrate: 0,
        window_score: view.totals()?.window_score,
    };
    let mut after: Option<String> = None;
    loop {
        let miners = view.miners(after.as_deref(), CHUNK)?;
        let Some(last) = miners.last() else {
            return Ok(counted);
        };
        after = Some(last.address.clone());
        for miner in miners {
            let workers_before = counted.active.workers;
            let hashrate = counted.active.add(view, &miner, time_ms, offline)?;
            let workers = counted.active.workers - workers_before;
            counted.rank_for_operators(&miner, hashrate, workers);
            counted.rank(view, (miner, hashrate))?;
        }
    }
}

impl Counted {
    fn rank_for_operators(&mut self, miner: &view::Miner, hashrate: u64, workers: u64) {
        self.hashrate += u128::from(hashrate);
        let place = self.largest.partition_point(|row| row.hashrate >= hashrate);
        if hashrate > 0 && place < RANKED_MAX {
            let row = LargestMiner {
                address: miner.address.clone(),
                hashrate,
                share_of_pool: None,
                workers,
                balance_atomic: miner.balance_atomic.into(),
            };
            self.largest.insert(place, row);
            self.largest.truncate(RANKED_MAX);
        }
    }

    /// Inserts a miner into each ranking that it qualifies for, unless it is hidden.
    fn rank(&mut self, view: &LedgerView<'_>, row: Row) -> Result<(), StateError> {
        let orders = [&mut self.by_hashrate, &mut self.by_window, &mut self.by_paid];
        let places = [0, 1, 2].map(|order| place_in(orders[order], &row, VALUES[order]));
        // `is_hidden` costs a read, so it is checked only for the few miners that qualify.
        if places.iter().all(Option::is_none) || view.is_hidden(&row.0.address)? {
            return Ok(());
        }
        for (rows, place) in orders.into_iter().zip(places) {
            if let Some(place) = place {
                rows.insert(place, row.clone());
                rows.truncate(RANKED_MAX);
            }
        }
        Ok(())
    }
}

impl Active {
    /// Counts a miner and its workers, and returns their total hashrate.
    fn add(
        &mut self,
        view: &LedgerView<'_>,
        miner: &view::Miner,
        time_ms: u64,
        offline: OfflineAfter,
    ) -> Result<u64, StateError> {
        if !offline.is_active(miner.last_share_ms, time_ms) {
            return Ok(0);
        }
        let workers = view.workers(&miner.address, None, usize::MAX)?;
        let counts = WorkerCounts::read(view, &miner.address, &workers, time_ms, offline)?;
        self.miners += u64::from(counts.active > 0);
        self.workers += counts.active;
        let speeds = workers.iter().map(|worker| worker.hashrate);
        Ok(speeds.fold(0, u64::saturating_add))
    }
}

/// Returns a row's position in a ranking, or `None` if it does not qualify. On a tie, the earlier
/// row ranks higher.
fn place_in(rows: &[Row], row: &Row, value: fn(&Row) -> u128) -> Option<usize> {
    let own = value(row);
    let place = rows.partition_point(|other| Reverse(value(other)) <= Reverse(own));
    (own > 0 && place < RANKED_MAX).then_some(place)
}
