//! Time series of the work of the pool, a miner or a worker.

use raftpool_ledger::StateError;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{LedgerView, SeriesQuery};

use super::types::Series;
use crate::foundation::{
    ApiResult, App, OfMiner, PathParams, QueryParams, SeriesRange, query_params, unknown_miner,
    unknown_worker,
};

query_params! {
    /// The worker and time range of a miner's series.
    MinerSeriesParams {
        /// Return data for this worker only.
        worker: Option<String>,
        ..range: SeriesRange
    }
}

pub(crate) async fn pool_series(
    app: App,
    request_query: QueryParams<SeriesRange>,
) -> ApiResult<Series> {
    let query = request_query.params.query();
    app.reader.read(request_query.min_index, move |view| Series::of_pool(view, query)).await
}

pub(crate) async fn miner_series(
    app: App,
    PathParams(address): PathParams<OfMiner>,
    request_query: QueryParams<MinerSeriesParams>,
) -> ApiResult<Series> {
    let MinerSeriesParams { worker, range } = request_query.params;
    let query = range.query();
    let (wanted, name) = (address.clone(), worker.clone());
    let found = app.reader.read(request_query.min_index, move |view| {
        let spans = match &name {
            None => view.miner_series(&wanted, query)?,
            Some(name) => view.worker_series(&wanted, name, query)?,
        };
        let first_share_ms = match (&name, spans.iter().flatten().next()) {
            (Some(name), Some(oldest)) => {
                view.worker_first_share_ms(&wanted, name, query.step, oldest)?
            }
            _ => view.miner_first_share_ms(&wanted)?,
        };
        Ok(spans.map(|spans| Series::new(query.step, spans).with_first_share(first_share_ms)))
    });
    found.await?.or_not_found(|| match &worker {
        None => unknown_miner(&address),
        Some(worker) => unknown_worker(&address, worker),
    })
}

impl SeriesRange {
    /// Converts the parameters to a ledger query.
    pub(crate) fn query(&self) -> SeriesQuery {
        SeriesQuery {
            step: self.step.unwrap_or(Step::Hour),
            since_ms: self.since_ms.unwrap_or(0),
            before_ms: self.before_ms.unwrap_or(u64::MAX),
        }
    }
}

impl Series {
    pub(crate) fn of_pool(view: &LedgerView<'_>, query: SeriesQuery) -> Result<Self, StateError> {
        let spans = view.pool_series(query)?;
        let first_share_ms = match spans.first() {
            Some(oldest) => view.pool_first_share_ms(query.step, oldest)?,
            None => None,
        };
        Ok(Self::new(query.step, spans).with_first_share(first_share_ms))
    }
}
