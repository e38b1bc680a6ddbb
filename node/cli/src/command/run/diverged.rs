//! `raftpool run` for a node whose ledger is known to have diverged.
//!
//! Such a node would rejoin for a second, detect the divergence again and exit, so monitoring would
//! show only that it is down. Instead, the node does not start, and reports the reason through its
//! probes and metrics.

use anyhow::Context;
use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use prometheus::{IntGauge, Registry, TextEncoder};
use raftpool_server::config::Config;
use raftpool_server::node::{LastStop, file_of_last_stop};
use raftpool_server::process::{NodeAddresses, write_addresses};
use raftpool_server::shutdown::ShutdownSignal;
use tokio::net::TcpListener;

use super::{RunArgs, supervisor};

/// Serves the probes and metrics until shutdown is requested.
pub(super) async fn serve_probes(
    args: &RunArgs,
    config: &Config,
    last: &LastStop,
) -> anyhow::Result<()> {
    let mut stop = ShutdownSignal::listen(args.exit_on_stdin_close)?;
    let file = file_of_last_stop(&config.raw.node.data_directory);
    tracing::error!(
        reason = last.reason,
        file = %file.display(),
        "this node's ledger has diverged from the cluster, so the node does not participate; if \
         the other nodes were wrong, remove the file and restart the node"
    );
    // Without a health listener, probes use the API's address.
    let address = config.raw.health.listen.unwrap_or(config.raw.api.listen);
    let listener = TcpListener::bind(address).await;
    let listener = listener.with_context(|| format!("cannot listen on {address} for probes"))?;
    let address = listener.local_addr().context("cannot listen for probes")?;
    let has_diagnostics = config.raw.health.listen.is_some() || config.raw.api.serves_diagnostics;
    let router = router(last, has_diagnostics)?;
    if let Some(file) = &args.addresses_file {
        let addresses = NodeAddresses {
            stratum: Vec::new(),
            api: address,
            peer: None,
            health: Some(address),
            dns: None,
            panel: None,
            coins: Default::default(),
        };
        write_addresses(file, &addresses)
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    let _watchdog = supervisor::notify_ready();
    let served = axum::serve(listener, router).into_future();
    tokio::select! {
        served = served => served.context("cannot serve probes")?,
        _ = stop.received() => supervisor::notify_stopping(),
    }
    Ok(())
}

/// Creates a router that reports live but not ready. With diagnostics, it also serves the reason, and
/// the metrics that trigger the alerts.
fn router(last: &LastStop, has_diagnostics: bool) -> anyhow::Result<Router> {
    let stopped = (StatusCode::SERVICE_UNAVAILABLE, "this node has stopped permanently\n");
    let public = Router::new()
        .route("/livez", get(|| async { "ok\n" }))
        .fallback(move || async move { stopped });
    if !has_diagnostics {
        return Ok(public);
    }
    let registry = Registry::new();
    let gauges = [
        ("raftpool_raft_stopped", "1 if storage or consensus has stopped after a fatal error"),
        (
            "raftpool_raft_diverged",
            "1 if this node's ledger has diverged from another node's and may be incorrect",
        ),
    ];
    for (name, help) in gauges {
        let gauge = IntGauge::new(name, help).context("cannot create a metric")?;
        gauge.set(1);
        registry.register(Box::new(gauge)).context("cannot register a metric")?;
    }
    let metrics = TextEncoder::new().encode_to_string(&registry.gather());
    let metrics = metrics.context("cannot write the metrics")?;
    let message = format!("this node has stopped permanently: {}\n", last.reason);
    let not_ready = (StatusCode::SERVICE_UNAVAILABLE, message);
    Ok(public
        .route("/metrics", get(move || async move { metrics }))
        .route("/readyz", get(move || async move { not_ready })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_diagnostics_have_the_reason_and_the_metrics() -> anyhow::Result<()> {
        let last = LastStop { reason: "/srv/ledger".into(), at_ms: 0, is_ledger_wrong: true };
        let http = raftpool_server::system::local_http_client().build()?;
        for (has_diagnostics, expected) in [(false, &[][..]), (true, &["/metrics", "/readyz"])] {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let address = listener.local_addr()?;
            tokio::spawn(axum::serve(listener, router(&last, has_diagnostics)?).into_future());
            let mut revealing = Vec::new();
            for path in ["/", "/api/v1/pool", "/livez", "/metrics", "/readyz"] {
                let text = http.get(format!("http://{address}{path}")).send().await?.text().await?;
                if text.contains("/srv") || text.contains("raftpool_") {
                    revealing.push(path);
                }
            }
            assert_eq!(revealing, expected);
        }
        Ok(())
    }
}
