//! `raftpool run` on books that are proven wrong.
//!
//! Such a node would take part for a second, find out again, and end: nobody who watches would see
//! more than that it is away. So it does not begin, and says why to whoever probes and scrapes.

use std::process::ExitCode;

use anyhow::Context;
use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use prometheus::{IntGauge, Registry, TextEncoder};
use tokio::net::TcpListener;

use super::{RunArgs, supervisor};
use crate::config::Config;
use crate::node::{LastStop, file_of_last_stop};
use crate::process::{NodeAddresses, write_addresses};
use crate::stop::Stop;

/// Shows what has happened until the process is to stop.
pub(super) async fn show(
    args: &RunArgs,
    config: &Config,
    last: &LastStop,
) -> anyhow::Result<ExitCode> {
    let mut stop = Stop::listen(args.exit_on_stdin_close)?;
    let file = file_of_last_stop(&config.raw.node.data_directory);
    tracing::error!(
        reason = last.reason,
        file = %file.display(),
        "the books of this node are proven wrong, so it takes part in nothing; if that was a mistake \
         of the others, remove the file and start it again"
    );
    // Where the probes have no listener of their own, they ask the API's.
    let address = config.raw.health.listen.unwrap_or(config.raw.api.listen);
    let listener = TcpListener::bind(address).await;
    let listener = listener.with_context(|| format!("listen on {address} for probes"))?;
    let address = listener.local_addr().context("listen for probes")?;
    let router = router(last)?;
    if let Some(file) = &args.addresses_file {
        let addresses = NodeAddresses {
            stratum: Vec::new(),
            api: address,
            peer: None,
            health: Some(address),
            dns: None,
            panel: None,
        };
        write_addresses(file, &addresses).with_context(|| format!("write {}", file.display()))?;
    }
    let _watched = supervisor::tell_ready();
    let served = axum::serve(listener, router).into_future();
    tokio::select! {
        served = served => served.context("answer probes")?,
        _ = stop.asked() => supervisor::tell_stopping(),
    }
    Ok(ExitCode::SUCCESS)
}

/// Alive, not ready, and with the metrics that raise the alarms.
fn router(last: &LastStop) -> anyhow::Result<Router> {
    let registry = Registry::new();
    let gauges = [
        (
            "raftpool_raft_stopped",
            "1 when storage or consensus has stopped for good",
        ),
        (
            "raftpool_raft_diverged",
            "1 when this node's ledger differs from another one's and may be the wrong one",
        ),
    ];
    for (name, help) in gauges {
        let gauge = IntGauge::new(name, help).context("make a metric")?;
        gauge.set(1);
        registry.register(Box::new(gauge)).context("register")?;
    }
    let metrics = TextEncoder::new().encode_to_string(&registry.gather());
    let metrics = metrics.context("write the metrics")?;
    let refusal = format!("this node has stopped for good: {}\n", last.reason);
    let not_ready = (StatusCode::SERVICE_UNAVAILABLE, refusal);
    Ok(Router::new()
        .route("/livez", get(|| async { "ok\n" }))
        .route("/metrics", get(move || async move { metrics }))
        .fallback(move || async move { not_ready }))
}
