//! What is done now and then for as long as the server runs.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::certificate::ServerCertificate;
use crate::metrics::Metrics;
use crate::shared::Shared;

/// How often addresses that came long ago are forgotten.
const FORGET_INTERVAL: Duration = Duration::from_secs(10);
/// How often the certificate's expiry is told anew.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(5);

/// Keeps the memory of who came bounded by who came lately.
pub(super) async fn forget_idle(shared: Arc<Shared>, drain: CancellationToken) {
    let mut interval = tokio::time::interval(FORGET_INTERVAL);
    loop {
        tokio::select! {
            () = drain.cancelled() => return,
            _ = interval.tick() => {
                shared.limits.forget_idle();
                shared.gatekeeper.forget_idle();
                shared.bans.forget();
                shared.newcomers.forget(shared.clock.now_ms());
            }
        }
    }
}

/// Reads the certificate anew when it changes, and tells when it expires.
pub(super) async fn follow_certificate(certificate: Arc<ServerCertificate>, metrics: Metrics) {
    let mut interval = tokio::time::interval(EXPIRY_INTERVAL);
    let follow = certificate.clone().follow();
    let tell = async {
        loop {
            interval.tick().await;
            let expires_s = certificate.expires_at_ms() / 1_000;
            metrics.certificate_expires.set(i64::try_from(expires_s).unwrap_or(i64::MAX));
        }
    };
    tokio::join!(follow, tell);
}
