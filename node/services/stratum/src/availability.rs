//! Decides whether this node can serve a coin: it can commit shares, its jobs are current, and the
//! pool can pay for work.
//!
//! Guarantee P6: mining software moves to its backup only when the connection ends, so a node that
//! would waste its miners' work releases them and rejects new ones. The mining server, the
//! readiness probe, the status and the name server all follow this one state.
//!
//! A closed coin rejects every miner, but that is no fault of the node, which stays ready for as long
//! as it can commit.

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, sleep};

/// Interval at which the jobs are checked and the grace periods advance.
const TICK: Duration = Duration::from_millis(250);
/// Pause after a commit check that passed.
const COMMIT_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Time without a passed commit check, or a stored batch, after which miners are released. It
/// outlasts an election, and equals the time for which a share waits for a quorum.
const COMMIT_GRACE: Duration = Duration::from_secs(10);
/// A commit check or a batch that takes this long is a warning, well before the grace period ends.
const SLOW_COMMIT: Duration = Duration::from_secs(1);
/// How long that warning lasts, so that the node works off its backlog.
const SLOW_COMMIT_HOLD: Duration = Duration::from_secs(10);
/// Time without current jobs after which miners are released. It lets a process that was
/// stalled fetch a new template first.
const JOBS_GRACE: Duration = Duration::from_secs(2);

/// Why a node cannot serve a coin. `Display` gives the details for operators.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The node is cut off, is catching up, or the cluster has no quorum.
    #[error("cannot store shares: {0}")]
    CannotCommit(String),
    /// The coin's jobs are missing or out of date.
    #[error("no current jobs: {0}")]
    NoJobs(String),
    /// The pool offers only schemes that need the reserve.
    #[error("the PPS and FPPS reserve is exhausted, and no other scheme is offered")]
    ReserveExhausted,
    /// The pool no longer mines the coin, for the operator's public reason.
    #[error("the pool has closed this coin: {0}")]
    Closed(Arc<str>),
}

impl Unavailable {
    /// Returns the message for miners, which names no peer or daemon.
    pub(crate) fn message(&self) -> Arc<str> {
        let message = match self {
            Self::CannotCommit(_) => {
                "this node cannot store shares at the moment, use another node"
            }
            Self::NoJobs(_) => "this node has no current jobs, use another node",
            Self::ReserveExhausted => {
                "the pool's reserve is exhausted, so it cannot pay for shares"
            }
            Self::Closed(_) => &self.to_string(),
        };
        message.into()
    }
}

/// Whether this node can serve one coin. Clones share the state.
#[derive(Debug, Clone)]
pub struct Availability(watch::Sender<State>);

#[derive(Debug)]
struct State {
    /// The result of the monitor's checks.
    health: Result<(), Unavailable>,
    can_pay: bool,
    /// The reason for which the coin is closed.
    closure: Option<Arc<str>>,
    /// How long batches have been proposed without any being stored. The commit check writes nothing,
    /// so it passes while the leader or the ledger rejects this node's batches.
    unstored_for: Option<Duration>,
    /// How much longer the node counts as slow to commit.
    slow_for: Duration,
    /// Why the leader is about to reject this node's shares. It has no grace period, because every
    /// further share may be lost.
    objection: Option<String>,
}

impl State {
    fn new(health: Result<(), Unavailable>) -> Self {
        Self {
            health,
            can_pay: true,
            closure: None,
            unstored_for: None,
            slow_for: Duration::ZERO,
            objection: None,
        }
    }

    fn tick(&mut self, since_commit_check: Duration) {
        self.unstored_for = self.unstored_for.map(|it| it + TICK);
        self.slow_for = self.slow_for.saturating_sub(TICK);
        let is_slow = since_commit_check > COMMIT_CHECK_INTERVAL + SLOW_COMMIT
            || self.unstored_for > Some(SLOW_COMMIT);
        // During a long outage there are no miners to protect, and people need the site.
        if is_slow && self.current().is_ok() {
            self.slow_for = SLOW_COMMIT_HOLD;
        }
    }

    fn current(&self) -> Result<(), Unavailable> {
        if let Some(problem) = &self.objection {
            return Err(Unavailable::CannotCommit(problem.clone()));
        }
        let is_closed = self.closure.is_some();
        if !(is_closed && matches!(self.health, Err(Unavailable::NoJobs(_)))) {
            self.health.clone()?;
        }
        if self.unstored_for >= Some(COMMIT_GRACE) {
            return Err(Unavailable::CannotCommit("its batches of shares fail".to_owned()));
        }
        if self.can_pay || is_closed { Ok(()) } else { Err(Unavailable::ReserveExhausted) }
    }

    fn admission(&self) -> Result<(), Unavailable> {
        match &self.closure {
            Some(reason) => Err(Unavailable::Closed(reason.clone())),
            None => self.current(),
        }
    }
}

impl Availability {
    /// Creates a state that is unavailable until both checks of [`Self::monitor`] have passed.
    pub fn new() -> Self {
        let health = Err(Unavailable::CannotCommit(UNCONFIRMED.to_owned()));
        Self(watch::Sender::new(State::new(health)))
    }

    /// Creates a state that needs no monitor to be available.
    pub fn always() -> Self {
        Self(watch::Sender::new(State::new(Ok(()))))
    }

    /// Returns the reason if the node cannot serve the coin now. That is never its closure.
    pub fn current(&self) -> Result<(), Unavailable> {
        self.0.borrow().current()
    }

    /// Returns the problem if the node cannot store shares, whatever the state of its jobs.
    pub fn can_commit(&self) -> Result<(), String> {
        match self.current() {
            Err(Unavailable::CannotCommit(problem)) => Err(problem),
            _ => Ok(()),
        }
    }

    /// Returns the reason if miners must be rejected now.
    pub(crate) fn admission(&self) -> Result<(), Unavailable> {
        self.0.borrow().admission()
    }

    /// Returns whether commits have recently been so slow that other work should yield to them.
    pub fn is_slow_to_commit(&self) -> bool {
        !self.0.borrow().slow_for.is_zero()
    }

    /// Waits until the node can serve the coin.
    pub async fn until_available(&self) {
        // The sender outlives this borrow.
        let _ = self.0.subscribe().wait_for(|state| state.current().is_ok()).await;
    }

    /// Waits until the node must release the coin's miners.
    pub async fn until_unavailable(&self) -> Unavailable {
        let mut state = self.0.subscribe();
        loop {
            let current = state.borrow_and_update().admission();
            if let Err(reason) = current {
                return reason;
            }
            // The sender outlives this borrow.
            let _ = state.changed().await;
        }
    }

    /// Keeps the state up to date. Never returns.
    ///
    /// `check_commit` passes once this node has applied everything that the cluster had committed
    /// when the check began. `check_jobs` reads cached state. Both return the problem otherwise.
    pub async fn monitor<F: Future<Output = Result<(), String>>>(
        &self,
        check_commit: impl Fn() -> F,
        check_jobs: impl Fn() -> Result<(), String>,
    ) {
        let mut commit = Input::new(COMMIT_GRACE);
        let mut jobs = Input::new(JOBS_GRACE);
        let mut ticks = tokio::time::interval(TICK);
        // A stall of this process counts as one tick, because it says nothing about the cluster.
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut checking = Box::pin(confirm(&check_commit, Duration::ZERO, true));
        loop {
            tokio::select! {
                biased;
                result = &mut checking => {
                    let pause = if result.is_ok() { COMMIT_CHECK_INTERVAL } else { TICK };
                    commit.record(result);
                    checking.set(confirm(&check_commit, pause, commit.problem().is_some()));
                }
                _ = ticks.tick() => {
                    commit.tick();
                    jobs.tick();
                    self.update(|state| state.tick(commit.since_passed));
                }
            }
            jobs.record(check_jobs());
            let cannot_commit = commit.problem().map(Unavailable::CannotCommit);
            let reason = cannot_commit.or_else(|| jobs.problem().map(Unavailable::NoJobs));
            self.update(|state| state.health = reason.map_or(Ok(()), Err));
        }
    }

    /// Releases the miners at once for `problem`, until it is `None`.
    pub fn set_objection(&self, problem: Option<String>) {
        self.update(|state| state.objection = problem);
    }

    pub(crate) fn record_batch_proposed(&self) {
        self.update(|state| state.unstored_for = state.unstored_for.or(Some(Duration::ZERO)));
    }

    pub(crate) fn record_batch_stored(&self) {
        self.update(|state| state.unstored_for = None);
    }

    /// Returns whether another batch must be stored for the node to stay or become available.
    pub(crate) fn awaits_batch(&self) -> bool {
        self.0.borrow().unstored_for > Some(Duration::ZERO)
    }

    pub(crate) fn set_can_pay(&self, can_pay: bool) {
        self.update(|state| state.can_pay = can_pay);
    }

    pub(crate) fn set_closure(&self, reason: Option<String>) {
        self.update(|state| state.closure = reason.map(Arc::from));
    }

    /// Notifies only of a change, because every connection waits on the state.
    fn update(&self, change: impl FnOnce(&mut State)) {
        self.0.send_if_modified(|state| {
            let old = (state.admission(), state.current());
            change(state);
            let new = (state.admission(), state.current());
            match (&old.0, &new.0) {
                (Ok(()), Err(reason)) => tracing::warn!(%reason, "releasing miners"),
                (Err(_), Ok(())) => tracing::info!("admitting miners"),
                _ => {}
            }
            old != new
        });
    }
}

impl Default for Availability {
    fn default() -> Self {
        Self::new()
    }
}

/// The problem of a check that has not failed, but has not finished either.
const UNCONFIRMED: &str = "waiting for confirmation from the leader";

/// The recent results of one check.
struct Input {
    grace: Duration,
    since_passed: Duration,
    /// The latest failure since the check last passed.
    failure: Option<String>,
}

impl Input {
    /// Starts with the grace period used up.
    fn new(grace: Duration) -> Self {
        Self { grace, since_passed: grace, failure: None }
    }

    fn tick(&mut self) {
        self.since_passed += TICK;
    }

    fn record(&mut self, result: Result<(), String>) {
        if result.is_ok() {
            self.since_passed = Duration::ZERO;
        }
        self.failure = result.err();
    }

    /// Returns the problem once the grace period is over.
    fn problem(&self) -> Option<String> {
        let problem = self.failure.as_deref().unwrap_or(UNCONFIRMED);
        (self.since_passed >= self.grace).then(|| problem.to_owned())
    }
}

/// Runs the commit check after `pause`. A recovering node must pass twice, because the first check
/// covers only what was committed before its wait began.
async fn confirm<F: Future<Output = Result<(), String>>>(
    check_commit: &impl Fn() -> F,
    pause: Duration,
    is_recovering: bool,
) -> Result<(), String> {
    sleep(pause).await;
    if is_recovering {
        check_commit().await?;
    }
    check_commit().await
}
