//! TLS for the API: reloads the certificate when its files change, and reports problems with it.
//! The files come from the operator or from ACME (`acme`).

mod acme;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::Router;
use prometheus::{IntGauge, Registry};
use raftpool_api::ApiTls;
use raftpool_net::tls::ServerCertificate;
use raftpool_raft::RaftNode;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

use crate::config::{Config, certificate_check};
use crate::node::gauges::{self, SharedGauges};
use crate::system::now_ms;

pub(crate) use acme::{AcmeManager, AcmeStore};

/// Interval for polling the certificate files.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Number of polls between checks of an unchanged certificate.
const CHECK_EVERY_POLLS: u32 = 3;

/// Returns why the last ACME order failed, and how the stored certificate differs from what the
/// configuration calls for. The node need not be running. Blocks.
pub fn acme_problems(config: &Config) -> Vec<String> {
    let Some(section) = config.raw.api.tls.as_ref().and_then(|tls| tls.acme.clone()) else {
        return Vec::new();
    };
    let store = AcmeStore::open(&config.raw.node.data_directory, section);
    store.order_problem().into_iter().chain(store.mismatches()).collect()
}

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
        let [chain, key] = tls.files(data_directory);
        let certificate = match tls.acme {
            Some(_) => ServerCertificate::open_or_expect(&chain, &key),
            None => ServerCertificate::open(&chain, &key).context("api.tls")?,
        };
        let store = tls.acme.clone().map(|acme| Arc::new(AcmeStore::open(data_directory, acme)));
        let manager = store.clone().map(|store| AcmeManager::start(store, raft.clone()));
        let manager = manager.transpose()?;
        let (is_redirecting, redirects_pages) = watch::channel(false);
        let (current_names, names) = watch::channel(Vec::new());
        let watcher = CertificateWatcher {
            certificate: certificate.clone(),
            names: current_names,
            api_url: config.raw.public.api_url.clone(),
            redirect: tls.redirect,
            is_redirecting,
            files: [chain, key],
            store: store.clone(),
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
    certificate: Arc<ServerCertificate>,
    /// The certificate file and the key file, which may be the same.
    files: [PathBuf; 2],
    names: watch::Sender<Vec<String>>,
    api_url: Option<String>,
    redirect: bool,
    is_redirecting: watch::Sender<bool>,
    store: Option<Arc<AcmeStore>>,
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
        let problems = self.problems();
        self.metrics.faults.set(i64::try_from(problems.len()).unwrap_or(i64::MAX));
        self.metrics.expires.set(seconds(expires_at_ms));
        let mut reported = self.gauges.lock();
        reported.certificates =
            Vec::from_iter(gauges::server_certificate("api", &self.certificate));
        reported.is_api_certificate_faulty = !problems.is_empty();
        reported.api_certificate_problems = problems;
        let is_redirecting = self.redirect && now_ms() < expires_at_ms;
        self.is_redirecting.send_if_modified(|now| {
            let is_changed = *now != is_redirecting;
            *now = is_redirecting;
            is_changed
        });
    }

    /// Blocks.
    fn problems(&self) -> Vec<String> {
        // Every member knows of a failed order, but one alarm is enough.
        let leading = self.store.as_deref().filter(|store| store.is_leading());
        let mut problems = Vec::from_iter(leading.and_then(AcmeStore::order_problem));
        problems.extend(self.store.as_deref().map(AcmeStore::mismatches).unwrap_or_default());
        let [certificate, key] = &self.files;
        if self.store.is_none() || certificate.exists() {
            let found =
                certificate_check::check(certificate, key, self.api_url.as_deref(), now_ms());
            problems.extend(found.into_iter().map(|problem| problem.description));
        }
        problems
    }
}

fn seconds(ms: u64) -> i64 {
    i64::try_from(ms / 1_000).unwrap_or(i64::MAX)
}
