//! Prometheus metrics: ledger values read at scrape time, and HTTP request counts.

mod block_delay;
mod collector;
mod families;
mod network;
mod reserve;
mod scrape;

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, Opts, Registry};

use crate::foundation::{App, Problem, problem};

pub(crate) use collector::PoolCollector;
pub(crate) use scrape::MetricsScraper;

/// Buckets of the request histogram in seconds, from an in-memory read up to the request timeout.
const DURATION_BUCKETS: [f64; 9] = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.05, 0.25, 1.0, 5.0];

/// Request metrics, labelled by route template. Paths are never used, because addresses must not
/// become labels.
#[derive(Clone)]
pub(crate) struct HttpMetrics {
    requests: IntCounterVec,
    seconds: HistogramVec,
}

impl HttpMetrics {
    pub(crate) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        let requests = IntCounterVec::new(
            Opts::new("raftpool_http_requests_total", "HTTP requests served, by route and status."),
            &["route", "status"],
        )?;
        let seconds = HistogramVec::new(
            HistogramOpts::new(
                "raftpool_http_request_seconds",
                "Time taken to produce an HTTP response, in seconds.",
            )
            .buckets(DURATION_BUCKETS.to_vec()),
            &["route"],
        )?;
        registry.register(Box::new(requests.clone()))?;
        registry.register(Box::new(seconds.clone()))?;
        Ok(Self { requests, seconds })
    }

    /// Records one response.
    pub(crate) fn observe(&self, route: &str, status: StatusCode, elapsed: Duration) {
        self.requests.with_label_values(&[route, status_class(status)]).inc();
        self.seconds.with_label_values(&[route]).observe(elapsed.as_secs_f64());
    }
}

/// `GET /metrics` on the API's listener, which is public.
pub(crate) async fn show(
    app: App,
    State(scraper): State<MetricsScraper>,
) -> Result<Response, Problem> {
    if !app.serves_diagnostics {
        let detail = "metrics are served only on the node's health listener";
        return Err(Problem::new(problem::UNKNOWN_PATH, detail));
    }
    scraper.text().await
}

fn status_class(status: StatusCode) -> &'static str {
    match status.as_u16() / 100 {
        1 => "1xx",
        2 => "2xx",
        3 => "3xx",
        4 => "4xx",
        _ => "5xx",
    }
}
