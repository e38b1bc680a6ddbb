//! Who may mine to an address, and what becomes of those who keep being refused.
//!
//! Nobody guesses 256 random bits, so nothing here protects the tokens themselves. What is bounded
//! is the noise: an IP address that is refused again and again is closed on at the first refusal,
//! and no longer fills the log. A good token is let in all the same: miners behind one address
//! must not suffer for each other. Hosts of IPv6 get a /64 each, which counts as one address.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use raftpool_ledger::Clock;
use raftpool_ledger::view::{Admission, Gate, TokenProblem};

use crate::abuse::blocked_addresses::source_of;
use crate::dialect::refusal::{Refusal, RefusalKind};
use crate::login::username::Login;
use crate::metrics::Metrics;
use crate::server::proxy_header::Problem;

/// Refusals of one IP address in a minute, and at once, that are taken with patience.
const REFUSALS_PER_MINUTE_MAX: NonZeroU32 = NonZeroU32::new(30).expect("30 is not 0");
/// Lines of the log in a minute about one proxy: all its miners have the same trouble.
const PROXY_LINES_PER_MINUTE_MAX: NonZeroU32 = NonZeroU32::MIN;

/// What a connection was let in with. It is looked at again whenever tokens change.
#[derive(Debug, Default)]
pub(crate) struct Pass {
    /// The hash of its token; `None`: it gave none.
    pub(crate) token_hash: Option<[u8; 32]>,
    /// The name that it was let in by, if that is the one from before names got marks.
    pub(crate) former_worker: Option<Box<str>>,
    /// When the token ends; `None`: never.
    pub(crate) expires_at_ms: Option<u64>,
    /// Log index of the newest change of tokens that it was checked against.
    pub(crate) checked_index: AtomicU64,
}

/// Decides about tokens.
pub(crate) struct Gatekeeper {
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    refusals: DefaultKeyedRateLimiter<IpAddr>,
    /// Other refused requests, as far as they are worth a line of the log.
    requests: DefaultKeyedRateLimiter<IpAddr>,
    proxies: DefaultKeyedRateLimiter<IpAddr>,
}

impl Gatekeeper {
    pub(crate) fn new(clock: Arc<dyn Clock>, metrics: Metrics) -> Self {
        Self {
            clock,
            metrics,
            refusals: RateLimiter::keyed(Quota::per_minute(REFUSALS_PER_MINUTE_MAX)),
            requests: RateLimiter::keyed(Quota::per_minute(REFUSALS_PER_MINUTE_MAX)),
            proxies: RateLimiter::keyed(Quota::per_minute(PROXY_LINES_PER_MINUTE_MAX)),
        }
    }

    /// Lets the miner of `login` through the gate of its address, as it was at `changed_index`.
    ///
    /// # Errors
    /// What the miner is told.
    pub(crate) fn admit(
        &self,
        login: &Login,
        gate: &Gate,
        changed_index: u64,
    ) -> Result<Pass, Refusal> {
        let now_ms = self.clock.now_ms();
        let admit = |worker: &str| gate.admit(worker, login.token_hash.as_ref(), now_ms);
        let admitted = admit(&login.worker);
        // A token for one worker may have been made for the name that this one had then.
        let former = match admitted {
            Err(TokenProblem::OtherWorker(_)) => login.former_worker.as_deref(),
            _ => None,
        };
        let former = former.filter(|name| admit(name).is_ok());
        match former.map_or(admitted, admit) {
            Ok(admission) => Ok(Pass {
                token_hash: login.token_hash,
                former_worker: former.map(Into::into),
                expires_at_ms: match admission {
                    Admission::Open => None,
                    Admission::ByToken { expires_at_ms } => expires_at_ms,
                },
                checked_index: AtomicU64::new(changed_index),
            }),
            Err(problem) => {
                self.metrics.tokens_refused.of(problem.name()).inc();
                Err(Refusal::unauthorized(problem.to_string()).of_kind(RefusalKind::Token))
            }
        }
    }

    /// Notes that somebody was not let in; returns whether that was once too often.
    pub(crate) fn note_refusal(&self, remote: SocketAddr, refusal: &Refusal) -> bool {
        let (reason, detail) = (refusal.kind.label(), &*refusal.message);
        self.metrics.abuse.refusals.of(reason).inc();
        let is_patient = self.refusals.check_key(&source_of(remote.ip())).is_ok();
        if is_patient {
            tracing::info!(%remote, reason, detail, "authorization rejected");
        } else {
            tracing::debug!(%remote, reason, detail, "authorization rejected again");
        }
        !is_patient
    }

    /// Notes that something else than authorizing or a share was refused.
    pub(crate) fn note_refused_request(&self, remote: SocketAddr, kind: RefusalKind, detail: &str) {
        let reason = kind.label();
        self.metrics.abuse.refusals.of(reason).inc();
        let is_rare = self.requests.check_key(&source_of(remote.ip())).is_ok();
        if is_rare {
            tracing::info!(%remote, reason, detail, "request rejected");
        } else {
            tracing::debug!(%remote, reason, detail, "request rejected again");
        }
    }

    /// Tells the operator what is wrong between a proxy and a listener.
    pub(crate) fn note_proxy(&self, proxy: SocketAddr, problem: &Problem) {
        let (reason, detail) = (problem.reason, problem.to_operator);
        if self.proxies.check_key(&source_of(proxy.ip())).is_ok() {
            tracing::warn!(%proxy, reason, detail, "miners behind a proxy cannot receive jobs");
        }
    }

    /// Notes what a miner cannot be told in its dialect.
    pub(crate) fn note_remark(&self, remote: SocketAddr, remark: &str) {
        if self.requests.check_key(&source_of(remote.ip())).is_ok() {
            tracing::info!(%remote, remark, "a miner's login parameters were adjusted");
        }
    }

    /// Forgets addresses that have not been refused for long; to be called now and then.
    pub(crate) fn forget_idle(&self) {
        self.refusals.retain_recent();
        self.requests.retain_recent();
        self.proxies.retain_recent();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Still, metrics};

    #[test]
    fn a_host_of_ipv6_gets_no_more_patience_by_changing_its_address() {
        let started = std::time::Instant::now();
        let gatekeeper = Gatekeeper::new(Arc::new(Still), metrics());
        let refusal = Refusal::unauthorized("test");
        let is_too_often = |number: u16, subnet: u16| {
            let ip = IpAddr::from([0x2001, 0xdb8, 0, subnet, 0, 0, 0, number]);
            gatekeeper.note_refusal((ip, 1).into(), &refusal)
        };
        let allowed = (0..100).filter(|number| !is_too_often(*number, 1)).count() as u64;
        let refilled = started.elapsed().as_secs() / 2;
        assert!((30..=30 + refilled).contains(&allowed), "{allowed}");
        assert!(!is_too_often(30, 2), "another host");
    }
}
