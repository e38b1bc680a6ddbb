//! Periodic maintenance tasks of the server.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::certificate::ServerCertificate;
use crate::metrics::Metrics;
use crate::shared::Shared;

/// How often the state of idle addresses is pruned.
const PRUNE_INTERVAL: Duration = Duration::from_secs(10);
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
                shared.new_workers.prune(shared.clock.now_ms());
            }
        }
    }
}

/// Reloads the certificate when it changes, and exports its expiry time.
pub(super) async fn watch_certificate(certificate: Arc<ServerCertificate>, metrics: Metrics) {
    let mut interval = tokio::time::interval(EXPIRY_INTERVAL);
    let reload = certificate.clone().watch();
    let export_expiry = async {
        loop {
            interval.tick().await;
            let expires_s = certificate.expires_at_ms() / 1_000;
            metrics.certificate_expires.set(i64::try_from(expires_s).unwrap_or(i64::MAX));
        }
    };
    tokio::join!(reload, export_expiry);
}
