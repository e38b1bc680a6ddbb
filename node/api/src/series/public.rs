//! Time series of the work of the pool, a miner or a worker.

use axum::extract::State;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::SeriesQuery;

use super::types::Series;
use crate::http::app::App;
use crate::http::common::{ApiResult, unknown_miner, unknown_worker};
use crate::http::parameters::path_params::{OfMiner, PathParams};
use crate::http::parameters::shared::Stretch;
use crate::http::parameters::{QueryParams, query_params};
use crate::http::reading::At;

query_params! {
    /// A stretch of a miner's series.
    MinersStretch {
        /// Return data for this worker only.
        worker: Option<String>,
        ..stretch: Stretch
    }
}

/// Get a time series of the pool's work.
#[utoipa::path(
    get,
    path = "/api/v1/pool/series",
    tag = "pool",
    params(Stretch),
    responses((status = 200, description = "Data as of the returned log index", body = At<Series>))
)]
pub(crate) async fn pool_series(
    State(app): State<App>,
    request_query: QueryParams<Stretch>,
) -> ApiResult<Series> {
    let query = request_query.params.query();
    app.reader.read(request_query.min_index, move |view| Series::of_pool(view, query)).await
}

/// Get a time series of the work of a miner or one of its workers.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/series",
    tag = "miners",
    params(OfMiner, MinersStretch),
    responses((status = 200, description = "Data as of the returned log index", body = At<Series>))
)]
pub(crate) async fn miner_series(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    request_query: QueryParams<MinersStretch>,
) -> ApiResult<Series> {
    let MinersStretch { worker, stretch } = request_query.params;
    let query = stretch.query();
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

impl Stretch {
    /// Converts the parameters to a ledger query.
    pub(crate) fn query(&self) -> SeriesQuery {
        SeriesQuery {
            step: self.step.unwrap_or(Step::Hour),
            since_ms: self.since_ms.unwrap_or(0),
            before_ms: self.before_ms.unwrap_or(u64::MAX),
        }
    }
}
