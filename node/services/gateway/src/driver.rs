//! The leader's control loop for one coin and one provider.
//!
//! Each step starts from the ledger. In-memory state only controls timing, so a new leader needs no
//! handover. `reserve.rs` opens sales, `send.rs` advances them, and `reconcile.rs` compares the
//! ledger with the provider.

mod alarms;
mod keyless;
mod reconcile;
mod reserve;
mod send;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_alarms::Alarm;
use raftpool_base::time::HOUR_MS;
use raftpool_leader::{ControlLoop, Next, leading_term, node_command};
use raftpool_ledger::cluster::{ProposeError, ReadError, read};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{PauseGateway, Provider as ProviderId};
use raftpool_ledger::sales::{Gateway, Sale, provider_name};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, Outcome, StateError, command_name};
use raftpool_secrets::Keyring;

use crate::{Metrics, Provider, ProviderError};

const TICK: Duration = Duration::from_secs(1);
/// Interval between credential checks. After any failure, the next check follows in `RECHECK_MS`.
const CHECK_INTERVAL_MS: u64 = HOUR_MS;
const RECHECK_MS: u64 = 30_000;

/// Dependencies of a [`Driver`].
#[derive(Clone)]
pub struct DriverDeps {
    pub id: ProviderId,
    /// The provider's client, or the reason why this node has none.
    pub provider: Result<Arc<dyn Provider>, String>,
    /// Keys for decrypting destinations. `None` on a node without accounts.
    pub keys: Option<Arc<Keyring>>,
    pub cluster: Arc<dyn Cluster>,
    pub clock: Arc<dyn Clock>,
    /// The configured pool name. The ledger's branding overrides it.
    pub pool_name: String,
    pub metrics: Metrics,
}

/// The state of a gateway after a step. Only the leader reports anything.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Report {
    pub alarms: Vec<Alarm>,
    /// Whether the provider's miners are not paid on time.
    pub is_delayed: bool,
}

/// Reserves, sends and reconciles sales while this node is the leader.
pub struct Driver {
    deps: DriverDeps,
    leader_state: LeaderState,
}

/// In-memory state for one term of leadership.
#[derive(Default)]
struct LeaderState {
    /// `None` until the node has caught up with the log.
    term: Option<u64>,
    next_check_ms: u64,
    next_reservation_ms: u64,
    next_reconciliation_ms: u64,
    /// Since when each address has waited for a limit. `None` before the first round of reservations.
    backlog: Option<BTreeMap<String, u64>>,
    /// Earliest time of the next provider call, by sale ID.
    next_call_ms: BTreeMap<u64, u64>,
    /// The start time and latest error of the current provider failure. No new payment request is
    /// sent until a check succeeds.
    failure: Option<(u64, ProviderError)>,
    reconciliation_failure: Option<String>,
    /// Cached transaction IDs of recent sales, keyed by the provider's payment ID.
    transaction_ids: BTreeMap<String, String>,
}

/// The ledger's records for this provider.
#[derive(Default)]
struct Snapshot {
    is_offered: bool,
    is_delayed: bool,
    lacks_funds: bool,
    gateway: Gateway,
    open: Vec<Sale>,
    /// Paid sales whose refund awaits an operator.
    refunded: Vec<Sale>,
}

/// An error that ends a step early.
#[derive(Debug, thiserror::Error)]
enum StepError {
    #[error(transparent)]
    Provider(#[from] ProviderError),
    #[error(transparent)]
    Propose(#[from] ProposeError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

type Step<T = ()> = Result<T, StepError>;

impl ControlLoop for Driver {
    type Step = Report;

    /// Performs all due work unless another node is the leader.
    async fn step(&mut self) -> Report {
        let id = self.deps.id;
        let Some(term) = leading_term(&*self.deps.cluster) else {
            self.leader_state = LeaderState::default();
            self.deps.metrics.observe(id, &Gateway::default(), &[]);
            return Report::default();
        };
        if let Err(error) = self.lead(term).await {
            tracing::warn!(provider = provider_name(id), %error, "gateway step failed");
            if let StepError::Provider(error) = error {
                self.record_failure(error);
            }
        }
        // An unreadable ledger has its own alert.
        let snapshot = self.snapshot().unwrap_or_default();
        self.deps.metrics.observe(id, &snapshot.gateway, &snapshot.open);
        Report { alarms: self.alarms(&snapshot), is_delayed: self.is_delayed(&snapshot) }
    }
}

impl Driver {
    pub fn new(deps: DriverDeps) -> Self {
        Self { deps, leader_state: LeaderState::default() }
    }

    /// Runs a step every second and reports the state after each. Never returns; the
    /// future can be dropped at any point.
    pub async fn run(mut self, mut report: impl FnMut(Report) + Send) {
        let finish = |state| {
            report(state);
            Next::After(TICK)
        };
        raftpool_leader::run(&mut self, finish).await;
    }

    async fn lead(&mut self, term: u64) -> Step {
        let snapshot = self.snapshot()?;
        let latest = snapshot.gateway.reconciliation.as_ref();
        // Recent payments can still be reversed after the provider is no longer offered.
        if !snapshot.is_needed() && latest.is_none_or(|latest| latest.payments == 0) {
            return Ok(());
        }
        if self.leader_state.term != Some(term) {
            self.deps.cluster.linearize().await?;
            self.leader_state = LeaderState { term: Some(term), ..LeaderState::default() };
        }
        self.check().await;
        self.reconcile_if_due().await?;
        let open = self.snapshot()?.open;
        let is_open = |id: &u64| open.iter().any(|sale| sale.id == *id);
        self.leader_state.next_call_ms.retain(|id, _| is_open(id));
        for sale in &open {
            self.advance(sale).await?;
        }
        self.reserve().await
    }

    async fn check(&mut self) {
        let Ok(provider) = self.deps.provider.clone() else {
            return;
        };
        if self.now_ms() < self.leader_state.next_check_ms {
            return;
        }
        match provider.check().await {
            Ok(()) => {
                self.leader_state.failure = None;
                self.leader_state.next_check_ms = self.now_ms() + CHECK_INTERVAL_MS;
            }
            Err(error) => {
                let provider = provider_name(self.deps.id);
                tracing::warn!(provider, %error, "cannot use the payment provider");
                self.record_failure(error);
            }
        }
    }

    fn record_failure(&mut self, error: ProviderError) {
        let now_ms = self.now_ms();
        let since_ms = self.leader_state.failure.take().map_or(now_ms, |it| it.0);
        self.leader_state.failure = Some((since_ms, error));
        self.leader_state.next_check_ms = now_ms + RECHECK_MS;
    }

    /// Returns the provider unless it is failing. An attempt that is bound to fail would only make
    /// a later rejection inconclusive.
    fn working_provider(&self) -> Option<Arc<dyn Provider>> {
        let provider = self.deps.provider.clone().ok();
        provider.filter(|_| self.leader_state.failure.is_none())
    }

    /// Pauses the gateway. If it is already paused, the earlier reason is kept.
    async fn pause(&self, reason: String) -> Step {
        if self.snapshot()?.gateway.is_paused {
            return Ok(());
        }
        tracing::error!(provider = provider_name(self.deps.id), reason, "pausing the gateway");
        let pause = PauseGateway {
            provider: self.deps.id.into(),
            paused: true,
            until_reconciled: false,
            reason,
        };
        self.propose(Body::PauseGateway(pause)).await.map(drop)
    }

    /// Proposes a command and returns whether the ledger accepted it.
    async fn propose(&self, body: Body) -> Step<bool> {
        let (cluster, command) = (&self.deps.cluster, command_name(&body));
        let committed = cluster.propose(node_command(&**cluster, self.now_ms(), body)).await?;
        if let Outcome::Rejected(rejection) = committed.outcome {
            tracing::warn!(command, %rejection, "gateway command rejected");
            return Ok(false);
        }
        Ok(true)
    }

    fn snapshot(&self) -> Step<Snapshot> {
        let (id, now_ms) = (self.deps.id, self.now_ms());
        self.view(|view| {
            let settings = view.gateway_settings()?;
            let is_offered = settings.providers().any(|offered| offered == id);
            let mut open = view.open_sales()?;
            open.retain(|sale| sale.provider() == id);
            let mut refunded = view.refunded_sales()?;
            refunded.retain(|sale| sale.provider() == id);
            Ok(Snapshot {
                refunded,
                is_offered,
                is_delayed: view.are_sales_delayed(id, now_ms)?,
                lacks_funds: view.lacks_funds(id, now_ms)?,
                gateway: view.gateway(id)?,
                open,
            })
        })
    }

    fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> Step<T> {
        Ok(read(&*self.deps.cluster, |state| query(&LedgerView::new(state)))?)
    }

    /// Returns the term in which this node caught up. The ledger rejects it once a later term has
    /// begun.
    fn term(&self) -> u64 {
        self.leader_state.term.unwrap_or_default()
    }

    fn now_ms(&self) -> u64 {
        self.deps.clock.now_ms()
    }
}

impl Snapshot {
    fn is_needed(&self) -> bool {
        self.is_offered || !self.open.is_empty() || self.gateway.must_reconcile
    }
}
