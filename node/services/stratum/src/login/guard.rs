//! Checks mining tokens and rate-limits rejected logins.
//!
//! Tokens have 256 random bits and cannot be guessed, so the limits only bound the noise. Once an
//! IP address exceeds the limit, its connections are closed at the first rejection and no longer
//! fill the log. A valid token is still accepted, so that miners behind one address do not affect
//! each other. An IPv6 /64 counts as one address, because each host gets one.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use raftpool_ledger::Clock;
use raftpool_ledger::password_names::{has_hash_suffix, masked};
use raftpool_ledger::view::{Admission, TokenError, TokenPolicy};
use raftpool_net::limit::source_of;

use crate::abuse::new_workers::NewWorkers;
use crate::login::username::Login;
use crate::metrics::Metrics;
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::disconnect::DisconnectReason;
use crate::server::proxy_header::ProxyProblem;

/// Rate per minute, and burst size, of the rejections that are tolerated from one IP address.
const REJECTIONS_PER_MINUTE_MAX: NonZeroU32 = NonZeroU32::new(30).expect("30 is not 0");
/// Maximum number of log lines per minute about one proxy. All of its miners have the same problem.
const PROXY_LINES_PER_MINUTE_MAX: NonZeroU32 = NonZeroU32::MIN;

/// The credentials that a connection logged in with. They are rechecked whenever tokens change.
#[derive(Debug, Default)]
pub(crate) struct Credentials {
    /// The hash of the token; `None` if the miner sent none.
    pub(crate) token_hash: Option<[u8; 32]>,
    /// A former name of the worker, if the token was accepted for that name.
    pub(crate) former_worker: Option<Box<str>>,
    /// When the token expires; 0 if it never does, or if the miner was admitted without it.
    expires_at_ms: AtomicU64,
    /// Log index of the newest token change that the credentials were checked against.
    checked_index: AtomicU64,
}

impl Credentials {
    /// Records the result of a check against the token changes up to `index`.
    pub(crate) fn record(&self, admission: Admission, index: u64) {
        let expires_at_ms = match admission {
            Admission::Open => None,
            Admission::ByToken { expires_at_ms } => expires_at_ms,
        };
        self.expires_at_ms.store(expires_at_ms.unwrap_or(0), Ordering::Relaxed);
        self.checked_index.store(index, Ordering::Relaxed);
    }

    /// Returns whether the token has expired, or tokens have changed, since the last check.
    pub(crate) fn need_check(&self, index: u64, now_ms: u64) -> bool {
        (1..=now_ms).contains(&self.expires_at_ms.load(Ordering::Relaxed))
            || self.checked_index.load(Ordering::Relaxed) < index
    }
}

/// Checks tokens, and counts and logs rejections.
pub(crate) struct LoginGuard {
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    new_workers: Arc<NewWorkers>,
    rejections: DefaultKeyedRateLimiter<IpAddr>,
    /// Limits the log lines about other rejected requests.
    requests: DefaultKeyedRateLimiter<IpAddr>,
    proxies: DefaultKeyedRateLimiter<IpAddr>,
}

impl LoginGuard {
    pub(crate) fn new(
        clock: Arc<dyn Clock>,
        metrics: Metrics,
        new_workers: Arc<NewWorkers>,
    ) -> Self {
        Self {
            clock,
            metrics,
            new_workers,
            rejections: RateLimiter::keyed(Quota::per_minute(REJECTIONS_PER_MINUTE_MAX)),
            requests: RateLimiter::keyed(Quota::per_minute(REJECTIONS_PER_MINUTE_MAX)),
            proxies: RateLimiter::keyed(Quota::per_minute(PROXY_LINES_PER_MINUTE_MAX)),
        }
    }

    /// Checks the token of `login` against its address's `gate`, as of `changed_index`. The error
    /// is the response for the miner.
    pub(crate) fn admit(
        &self,
        login: &Login,
        gate: &TokenPolicy,
        changed_index: u64,
    ) -> Result<Credentials, RequestRejection> {
        let now_ms = self.clock.now_ms();
        let admit = |worker: &str| gate.admit(worker, login.token_hash.as_ref(), now_ms);
        let is_valid_for = |worker: &str| matches!(admit(worker), Ok(Admission::ByToken { .. }));
        // A token for a single worker may have been created for a former name of the worker.
        let former = login
            .former_workers
            .iter()
            .map(String::as_str)
            .find(|name| is_valid_for(name) && !is_valid_for(&login.worker));
        match admit(former.unwrap_or(&login.worker)) {
            Ok(admission) => {
                let credentials = Credentials {
                    token_hash: login.token_hash,
                    former_worker: former.map(Into::into),
                    ..Credentials::default()
                };
                credentials.record(admission, changed_index);
                Ok(credentials)
            }
            Err(mut problem) => {
                // Anyone can read a worker's rejections, and such a name may contain a secret.
                if let TokenError::OtherWorker(name) = &mut problem
                    && has_hash_suffix(name)
                {
                    *name = masked(name);
                }
                self.metrics.tokens_rejected.of(problem.name()).inc();
                Err(RequestRejection::unauthorized(problem.to_string())
                    .with_kind(RejectionKind::Token))
            }
        }
    }

    /// Counts and logs a rejected login. Returns whether its IP address has exceeded the limit.
    pub(crate) fn note_rejected_login(
        &self,
        remote: SocketAddr,
        rejection: &RequestRejection,
    ) -> bool {
        let reason = rejection.kind.label();
        let detail = &*rejection.message;
        self.metrics.abuse.rejections.of(reason).inc();
        self.record(remote, reason, detail);
        let is_within_limit = self.rejections.check_key(&source_of(remote.ip())).is_ok();
        if is_within_limit {
            tracing::info!(%remote, reason, detail, "authorization rejected");
        } else {
            tracing::debug!(%remote, reason, detail, "authorization rejected again");
        }
        !is_within_limit
    }

    /// Counts and logs a rejected request that is neither a login nor a share.
    pub(crate) fn note_rejected_request(
        &self,
        remote: SocketAddr,
        kind: RejectionKind,
        detail: &str,
    ) {
        let reason = kind.label();
        self.metrics.abuse.rejections.of(reason).inc();
        self.record(remote, reason, detail);
        let is_within_limit = self.requests.check_key(&source_of(remote.ip())).is_ok();
        if is_within_limit {
            tracing::info!(%remote, reason, detail, "request rejected");
        } else {
            tracing::debug!(%remote, reason, detail, "request rejected again");
        }
    }

    /// Logs the mistake, if any, for which a connection was closed before its login.
    pub(crate) fn note_closed(&self, remote: SocketAddr, reason: DisconnectReason) {
        let Some(detail) = reason.mistake() else {
            return;
        };
        let reason = reason.label();
        self.record(remote, reason, detail);
        if self.requests.check_key(&source_of(remote.ip())).is_ok() {
            tracing::info!(%remote, reason, detail, "connection closed before its login");
        }
    }

    /// Keeps a rejection for the rig's owner, who cannot read the log.
    fn record(&self, remote: SocketAddr, reason: &'static str, detail: &str) {
        self.new_workers.note_source(source_of(remote.ip()), reason, detail, self.clock.now_ms());
    }

    /// Logs a configuration mismatch between a proxy and a listener.
    pub(crate) fn note_proxy(&self, proxy: SocketAddr, problem: &ProxyProblem) {
        let reason = problem.reason.label();
        let detail = problem.to_operator;
        if self.proxies.check_key(&source_of(proxy.ip())).is_ok() {
            tracing::warn!(%proxy, reason, detail, "miners behind a proxy cannot receive jobs");
        }
    }

    /// Logs a remark that the miner's protocol cannot deliver.
    pub(crate) fn note_remark(&self, remote: SocketAddr, remark: &str) {
        if self.requests.check_key(&source_of(remote.ip())).is_ok() {
            tracing::info!(%remote, remark, "a miner's login parameters were adjusted");
        }
    }

    /// Removes the state of addresses without a recent rejection. Call it periodically.
    pub(crate) fn prune_idle(&self) {
        self.rejections.retain_recent();
        self.requests.retain_recent();
        self.proxies.retain_recent();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{clock, metrics};

    #[test]
    fn ipv6_addresses_of_one_host_share_the_rejection_limit() {
        let started = std::time::Instant::now();
        let new_workers = Arc::new(NewWorkers::new(metrics().abuse.new_workers.clone()));
        let guard = LoginGuard::new(clock(), metrics(), new_workers);
        let rejection = RequestRejection::unauthorized("test");
        let is_over_limit = |number: u16, subnet: u16| {
            let ip = IpAddr::from([0x2001, 0xdb8, 0, subnet, 0, 0, 0, number]);
            guard.note_rejected_login((ip, 1).into(), &rejection)
        };
        let allowed = (0..100).filter(|number| !is_over_limit(*number, 1)).count() as u64;
        let refilled = started.elapsed().as_secs() / 2;
        assert!((30..=30 + refilled).contains(&allowed), "{allowed}");
        assert!(!is_over_limit(30, 2), "another host");
    }
}
