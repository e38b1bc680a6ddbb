//! Forecasts the cost of incentive settings.
//!
//! Reading every miner of a large pool takes longer than a request may. Each request therefore
//! reads one part, and the next request for the same settings continues from there. No work is done
//! after a client stops polling.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::Settings;
use raftpool_ledger::incentives::{Forecast, day_of};
use raftpool_ledger::settings::check_settings;
use tokio::sync::Mutex;

use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::{At, JsonBody, Problem, parse_body, problem};
use crate::settings::admin::complete_settings;
use crate::settings::types::incentives::{ForecastRequest, ForecastResponse};

/// Limits the work of one request. The client sends another to continue the estimate.
const STEPS_PER_REQUEST: usize = 16;
/// Maximum number of forecasts kept between requests. The oldest is dropped and has to start over.
const PENDING_MAX: usize = 16;

/// The settings and the day of a forecast.
type ForecastKey = (Settings, u64);

/// Unfinished forecasts, newest first.
#[derive(Default)]
pub(crate) struct PendingForecasts(Mutex<Vec<(ForecastKey, Forecast)>>);

pub(crate) async fn forecast(
    admin: Admin,
    State(forecasts): State<Arc<PendingForecasts>>,
    body: JsonBody<ForecastRequest>,
) -> AdminResult<At<ForecastResponse>> {
    let current = admin.settings(None).await?.value;
    let settings = complete_settings(&admin, parse_body(body)?.settings, current.as_ref())?;
    check_settings(&settings, &admin.coins.get(admin.coin_id)?.params)
        .map_err(|why| Problem::new(problem::REFUSED, why.to_string()))?;
    let now_ms = admin.now_ms();
    let fresh = Forecast::new(&settings, now_ms);
    let key = (settings, day_of(now_ms));
    let mut forecast = forecasts.take(&key).await.unwrap_or(fresh);
    let read = admin.reader.read(None, move |view| {
        let cost = (0..STEPS_PER_REQUEST).find_map(|_| forecast.step(view).transpose());
        Ok((cost.transpose()?, forecast))
    });
    let read = read.await?;
    if let (None, forecast) = &read.value {
        forecasts.keep(key, forecast.clone()).await;
    }
    Ok(read.map(|(cost, forecast)| ForecastResponse {
        cost: cost.map(Into::into),
        miners_read: forecast.miners_read(),
    }))
}

impl PendingForecasts {
    async fn take(&self, key: &ForecastKey) -> Option<Forecast> {
        let mut all = self.0.lock().await;
        let position = all.iter().position(|(stored, _)| stored == key)?;
        Some(all.remove(position).1)
    }

    async fn keep(&self, key: ForecastKey, forecast: Forecast) {
        let mut all = self.0.lock().await;
        all.insert(0, (key, forecast));
        all.truncate(PENDING_MAX);
    }
}
