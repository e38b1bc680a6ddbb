//! Periodic maintenance tasks of the server.

use std::sync::Arc;
use std::time::Duration;

use raftpool_net::tls::ServerCertificate;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use crate::metrics::Metrics;
use crate::shared::Shared;

/// How often the state of idle addresses is pruned.
const PRUNE_INTERVAL: Duration = Duration::from_secs(10);
/// How often the certificate's files are checked for changes.
const RELOAD_INTERVAL: Duration = Duration::from_secs(1);
/// How often the certificate expiry metric is updated.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(5);

/// Prunes the state of idle clients, so that memory is bounded by recent activity.
pub(super) async fn prune_idle(shared: Arc<Shared>, drain: CancellationToken) {
    let mut interval = tokio::time::interval(PRUNE_INTERVAL);
    loop {
        tokio::select! {
            () = drain.cancelled() => return,
            _ = interval.tick() => {
                shared.limits.prune_idle();
                shared.guard.prune_idle();
                shared.bans.prune();
                shared.block_claims.prune();
                shared.new_workers.prune(shared.clock.now_ms());
            }
        }
    }
}

/// Reloads the certificate when it changes, and exports its expiry time.
pub(super) async fn watch_certificate(certificate: Arc<ServerCertificate>, metrics: Metrics) {
    let mut interval = tokio::time::interval(EXPIRY_INTERVAL);
    let reload = reload_certificate(certificate.clone());
    let export_expiry = async {
        loop {
            interval.tick().await;
            let expires_s = certificate.expires_at_ms() / 1_000;
            metrics.certificate_expires.set(i64::try_from(expires_s).unwrap_or(i64::MAX));
        }
    };
    tokio::join!(reload, export_expiry);
}

async fn reload_certificate(certificate: Arc<ServerCertificate>) {
    let mut interval = tokio::time::interval(RELOAD_INTERVAL);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut is_logged = false;
    loop {
        interval.tick().await;
        let reloaded = certificate.clone();
        match tokio::task::spawn_blocking(move || reloaded.reload()).await {
            Ok(Ok(true)) => {
                is_logged = false;
                let expires_at_ms = certificate.expires_at_ms();
                tracing::info!(expires_at_ms, "loaded a new stratum certificate");
            }
            // Log only once: the files are replaced one at a time and will soon match again.
            Ok(Err(error)) if !is_logged => {
                is_logged = true;
                let error = &error as &dyn std::error::Error;
                tracing::error!(error, "cannot load the new stratum certificate");
            }
            _ => {}
        }
    }
}
