//! Publishes templates as jobs: immediately on a new tip, and periodically to pick up new fees and
//! a new timestamp.
//!
//! Jobs are withdrawn while work on them would be wasted, so that miners move to another node.

use std::sync::Arc;
use std::time::Duration;

use raftpool_monero_chain::{
    Address, BlockTemplate, ChainError, Daemon, DaemonSet, Failure, Network, TemplateError,
    TransportError,
};
use tokio::time::{Instant, sleep, timeout};

use crate::feed::FeedStatus;
use crate::hasher::Hasher;
use crate::jobs::JobBoard;
use crate::work::NONCE_OFFSET;

/// Timeout for a template request to one daemon, after which the next is tried.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long jobs are still served without a daemon or hasher. Restarting either should not
/// disconnect all miners, but guarantee P6 releases them within 15 seconds.
const OUTAGE_MAX: Duration = Duration::from_secs(12);

/// The minimum block reward excluding fees, and that of every mainnet block since 2022.
const TAIL_EMISSION_ATOMIC: u64 = 600_000_000_000;
/// Until the tail emission, each block emits 2^-19 of the remaining supply.
const EMISSION_SPEED: u32 = 19;

/// A template and its reward excluding fees.
struct FetchedTemplate {
    template: BlockTemplate,
    base_reward_atomic: u64,
}

/// Fetches templates and publishes them to a [`JobBoard`].
#[derive(Clone)]
pub(crate) struct TemplateFetcher {
    pub(crate) board: Arc<JobBoard>,
    pub(crate) daemons: DaemonSet,
    pub(crate) hasher: Arc<dyn Hasher>,
    pub(crate) pool_address: Address,
    pub(crate) network: Network,
    /// The age at which a job on an unchanged tip is replaced.
    pub(crate) refresh: Duration,
}

impl TemplateFetcher {
    /// Runs until the future is dropped.
    pub(crate) async fn run(self) {
        let mut members = self.daemons.subscribe();
        let mut failing_since = None;
        loop {
            // A daemon does not respond while it verifies a block that others may already have.
            let updated = tokio::select! {
                biased;
                () = self.daemons.first_superseded() => continue,
                updated = self.update() => updated,
            };
            let wait = match updated {
                Ok(wait) => {
                    failing_since = None;
                    wait
                }
                Err(status) => {
                    let since = *failing_since.get_or_insert_with(Instant::now);
                    let is_final = matches!(status, FeedStatus::Unsupported(_));
                    if is_final || since.elapsed() >= OUTAGE_MAX {
                        self.board.withdraw(status);
                    }
                    RETRY_INTERVAL
                }
            };
            tokio::select! {
                () = sleep(wait) => {}
                _ = members.changed() => {}
                () = self.board.block_accepted.notified() => {}
            }
        }
    }

    /// Publishes a job if one is due and returns the time until the next refresh.
    async fn update(&self) -> Result<Duration, FeedStatus> {
        let FetchedTemplate { template, base_reward_atomic } = self.fetch().await?;
        self.hasher.set_seed(template.seed_hash.0);
        if let Some(next) = template.next_seed_hash {
            self.hasher.prepare(next.0);
        }
        let can_verify = self.hasher.is_ready(&template.seed_hash.0);
        let job = match self.board.current() {
            None if !can_verify => return Err(FeedStatus::HasherUnavailable),
            Some(job)
                if job.template.prev_hash == template.prev_hash
                    && job.published.elapsed() < self.refresh =>
            {
                job
            }
            _ => self.board.publish(template, base_reward_atomic),
        };
        if can_verify {
            Ok(self.refresh.saturating_sub(job.published.elapsed()))
        } else {
            Err(FeedStatus::HasherUnavailable)
        }
    }

    async fn fetch(&self) -> Result<FetchedTemplate, FeedStatus> {
        let healthy = self.daemons.healthy();
        let highest = healthy.first().map_or(0, |(_, info)| info.tip_height);
        let query = |daemon| self.fetch_from(daemon, highest);
        match self.daemons.query(query).await {
            Ok(fetched) => fetched.map_err(FeedStatus::Unsupported),
            Err(ChainError { failure: Failure::Template(error), .. }) => {
                Err(FeedStatus::Unsupported(error))
            }
            Err(error) => Err(FeedStatus::NoDaemon(error)),
        }
    }

    /// Fetches a template from one daemon.
    ///
    /// An unsupported fork is returned as the inner error, which prevents failover: a daemon that
    /// still offers the old version has missed the upgrade, and its chain pays nothing.
    async fn fetch_from(
        &self,
        daemon: Daemon,
        highest_tip: u64,
    ) -> Result<Result<FetchedTemplate, TemplateError>, ChainError> {
        let error = |failure| ChainError {
            endpoint: format!("daemon {}", daemon.name()),
            method: "get_block_template",
            failure,
        };
        let fetch = daemon.block_template(&self.pool_address);
        let template = match timeout(REQUEST_TIMEOUT, fetch).await {
            Ok(Ok(template)) => template,
            Ok(Err(ChainError {
                failure: Failure::Template(fork @ TemplateError::UnsupportedFork { .. }),
                ..
            })) => return Ok(Err(fork)),
            Ok(Err(other)) => return Err(other),
            Err(_) => {
                let timed_out = TransportError::OutcomeUnknown("the request timed out".to_owned());
                return Err(error(Failure::Transport(timed_out)));
            }
        };
        if template.height <= highest_tip {
            let problem = "the template is for a height that is already mined";
            return Err(error(Failure::InvalidResponse(problem.to_owned())));
        }
        if template.nonce_offset() != NONCE_OFFSET {
            let layout = TemplateError::UnknownLayout("its nonce is not where miners expect it");
            return Err(error(Failure::Template(layout)));
        }
        let base_reward_atomic = self.base_reward(&daemon, &template).await;
        Ok(Ok(FetchedTemplate { template, base_reward_atomic }))
    }

    /// Returns the reward excluding fees, which a template does not report separately. If they were
    /// included, PPS would pay like FPPS, and FPPS would pay them twice.
    async fn base_reward(&self, daemon: &Daemon, template: &BlockTemplate) -> u64 {
        if template.transaction_count == 0 {
            return template.reward_atomic;
        }
        let mut emission = TAIL_EMISSION_ATOMIC;
        if self.network != Network::Mainnet {
            // A daemon with `--restricted-rpc` rejects this call, in which case the lower bound is
            // used.
            let fetch = daemon.coinbase_sum(template.height - 1, 1);
            if let Ok(Ok(parent)) = timeout(REQUEST_TIMEOUT, fetch).await {
                let parent = u64::try_from(parent.emission_atomic).unwrap_or(0);
                emission = emission.max(parent - (parent >> EMISSION_SPEED));
            }
        }
        emission.min(template.reward_atomic)
    }
}
