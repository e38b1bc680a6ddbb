//! TLS for the API: reloads the certificate when its files change, and reports problems with it.
//! The files come from the operator or from ACME ([`acme`]).

mod acme;
mod certificate;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::Router;
use parking_lot::Mutex;
use prometheus::{IntGauge, Registry};
use raftpool_api::ApiTls;
use raftpool_raft::RaftNode;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

use crate::config::{Config, certificate_check};
use crate::node::gauges::{self, SharedGauges};
use crate::system::now_ms;
use certificate::SiteCertificate;

pub(crate) use acme::{AcmeManager, AcmeStore};

/// Interval for polling the certificate files.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Number of polls between checks of an unchanged certificate.
const CHECK_EVERY_POLLS: u32 = 60;

/// The TLS components that the rest of the node uses.
#[derive(Default)]
pub(crate) struct Https {
    /// The API's TLS settings, if TLS is enabled.
    pub(crate) tls: Option<ApiTls>,
    /// The ACME state that the nodes share, if ACME is enabled.
    pub(crate) store: Option<Arc<AcmeStore>>,
    /// Renews the ACME certificate until dropped.
    pub(crate) manager: Option<AcmeManager>,
}

impl Https {
    /// Loads the certificate and starts watching it.
    pub(crate) fn start(
        config: &Config,
        registry: &Registry,
        raft: &Arc<RaftNode>,
        gauges: &SharedGauges,
    ) -> anyhow::Result<Self> {
        let metrics = Metrics::register(registry).context("cannot register TLS metrics")?;
        let Some(tls) = &config.raw.api.tls else {
            return Ok(Self::default());
        };
        let data_directory = &config.raw.node.data_directory;
        let certificate = Arc::new(SiteCertificate::new(tls.files(data_directory)));
        let loaded = certificate.reload();
        if tls.acme.is_none() {
            loaded.context("api.tls")?;
        }
        let failure = Arc::default();
        let (store, manager) = match &tls.acme {
            None => (None, None),
            Some(section) => {
                let store = Arc::new(AcmeStore::open(data_directory));
                let failure = Arc::clone(&failure);
                let (section, raft) = (section.clone(), raft.clone());
                let manager = AcmeManager::start(section, store.clone(), failure, raft)?;
                (Some(store), Some(manager))
            }
        };
        let (is_redirecting, redirects_pages) = watch::channel(false);
        let (current_names, names) = watch::channel(Vec::new());
        let watcher = CertificateWatcher {
            certificate: certificate.clone(),
            names: current_names,
            api_url: config.raw.public.api_url.clone(),
            redirect: tls.redirect,
            is_redirecting,
            failure,
            metrics,
            gauges: gauges.clone(),
        };
        watcher.check();
        tokio::spawn(watcher.run());
        Ok(Self {
            tls: Some(ApiTls {
                certificate,
                names,
                redirects_pages,
                hsts_seconds: tls.hsts_seconds,
            }),
            store,
            manager,
        })
    }

    /// Returns the router for ACME HTTP challenges.
    pub(crate) fn router(&self) -> Router {
        self.store.clone().map_or_else(Router::new, acme::router)
    }
}

struct Metrics {
    expires: IntGauge,
    faults: IntGauge,
}

impl Metrics {
    fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        let gauge = |name: &str, help: &str| {
            let gauge = IntGauge::new(name, help)?;
            registry.register(Box::new(gauge.clone()))?;
            Ok::<_, prometheus::Error>(gauge)
        };
        Ok(Self {
            expires: gauge(
                "raftpool_api_certificate_expires_timestamp_seconds",
                "Unix time at which the API certificate expires, or 0 if there is none",
            )?,
            faults: gauge(
                "raftpool_api_certificate_faults",
                "Number of problems with the API certificate or its renewal",
            )?,
        })
    }
}

/// Reloads and checks the certificate for as long as the API serves TLS.
struct CertificateWatcher {
    certificate: Arc<SiteCertificate>,
    names: watch::Sender<Vec<String>>,
    api_url: Option<String>,
    redirect: bool,
    is_redirecting: watch::Sender<bool>,
    /// The error of the latest ACME order, if it failed.
    failure: Arc<Mutex<Option<String>>>,
    metrics: Metrics,
    gauges: SharedGauges,
}

impl CertificateWatcher {
    async fn run(self) {
        let mut interval = tokio::time::interval(POLL_INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let watcher = Arc::new(self);
        let mut is_logged = false;
        for poll in 1_u32.. {
            tokio::select! {
                _ = interval.tick() => {}
                () = watcher.is_redirecting.closed() => return,
            }
            let task = watcher.clone();
            let reloaded = tokio::task::spawn_blocking(move || {
                let reloaded = task.certificate.reload();
                if !matches!(reloaded, Ok(false)) || poll.is_multiple_of(CHECK_EVERY_POLLS) {
                    task.check();
                }
                reloaded
            });
            match reloaded.await {
                Ok(Ok(true)) => {
                    is_logged = false;
                    let expires_at_ms = watcher.certificate.expires_at_ms();
                    tracing::info!(expires_at_ms, "reloaded the API certificate");
                }
                // Log only once: the files are replaced one at a time and will soon match again.
                Ok(Err(error)) if !is_logged => {
                    is_logged = true;
                    let error = &error as &dyn std::error::Error;
                    tracing::warn!(error, "cannot reload the API certificate");
                }
                _ => {}
            }
        }
    }

    /// Reports the certificate's names and state, and enables the HTTPS redirect only while it is
    /// unexpired. Blocks.
    fn check(&self) {
        self.names.send_replace(self.certificate.names());
        let expires_at_ms = self.certificate.expires_at_ms();
        let [certificate, key] = self.certificate.files();
        let faults = certificate_check::check(certificate, key, self.api_url.as_deref(), now_ms());
        let failures = usize::from(self.failure.lock().is_some());
        let mut reported = self.gauges.lock();
        reported.certificates = Vec::from_iter(gauges::certificate("api", expires_at_ms));
        reported.is_api_certificate_faulty = faults.len() + failures > 0;
        self.metrics.expires.set(seconds(expires_at_ms));
        let faults = i64::try_from(faults.len() + failures);
        self.metrics.faults.set(faults.unwrap_or(i64::MAX));
        let is_redirecting = self.redirect && now_ms() < expires_at_ms;
        self.is_redirecting.send_if_modified(|now| {
            let is_changed = *now != is_redirecting;
            *now = is_redirecting;
            is_changed
        });
    }
}

fn seconds(ms: u64) -> i64 {
    i64::try_from(ms / 1_000).unwrap_or(i64::MAX)
}
