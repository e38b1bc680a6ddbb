//! Follows the daemons' block templates and publishes the newest one.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::watch,
    task::JoinSet,
    time::{self, Instant, MissedTickBehavior},
};
use tracing::{info, warn};

use crate::{
    address::Address,
    daemon::{MiningDaemon, Template},
    events::{self, Hints},
    rpc::endpoint,
};

/// Polling interval while there is no event connection.
const POLL_WITHOUT_EVENTS: Duration = Duration::from_secs(1);
/// Number of consecutive templates below the current height that are needed to accept one. A single
/// one may come from a lagging daemon, but repeats mean that the chain was rewound.
const LOWER_STREAK_MAX: u32 = 3;

/// Follows templates by polling, with WebSocket events (`new_block_template`, `new_block`) as
/// hints.
pub struct TemplateFeed;

impl TemplateFeed {
    /// Starts the feed, which runs until the last receiver is dropped. The receiver holds the
    /// newest template, or `None` before the first.
    ///
    /// A template is published whenever the work changes, and at least every `poll` with a fresh
    /// timestamp. An invalid event URL is logged and replaced by polling. The chain is polled every
    /// second while no event connection is up, or while templates do not come from this node's
    /// daemons ([`MiningDaemon::reads_locally`]).
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn start(
        daemons: Arc<dyn MiningDaemon>,
        websocket_urls: Vec<String>,
        pool: Address,
        poll: Duration,
    ) -> watch::Receiver<Option<Arc<Template>>> {
        let (newest, receiver) = watch::channel(None);
        tokio::spawn(follow(daemons, websocket_urls, pool, poll, newest));
        receiver
    }
}

async fn follow(
    daemons: Arc<dyn MiningDaemon>,
    websocket_urls: Vec<String>,
    pool: Address,
    poll: Duration,
    newest: watch::Sender<Option<Arc<Template>>>,
) {
    let hints = Arc::new(Hints::default());
    // The tasks are aborted when this future is dropped.
    let mut connections = JoinSet::new();
    for url in websocket_urls {
        match endpoint::Endpoint::parse(&url) {
            Ok(daemon) => drop(connections.spawn(events::follow(daemon, hints.clone()))),
            Err(error) => {
                warn!(%error, "events from this daemon are unavailable; polling for templates")
            }
        }
    }
    let mut feed =
        Feed { daemons, pool, newest: newest.clone(), lower_streak: 0, is_failing: false };
    tokio::select! {
        () = newest.closed() => {}
        () = feed.run(&hints, poll) => {}
    }
}

struct Feed {
    daemons: Arc<dyn MiningDaemon>,
    pool: Address,
    newest: watch::Sender<Option<Arc<Template>>>,
    /// Number of consecutive templates with a lower height than the published one.
    lower_streak: u32,
    is_failing: bool,
}

impl Feed {
    async fn run(&mut self, hints: &Hints, poll: Duration) {
        let mut ticks = time::interval(poll.min(POLL_WITHOUT_EVENTS).max(Duration::from_millis(1)));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut published_at: Option<Instant> = None;
        loop {
            let hinted = tokio::select! {
                () = hints.changed.notified() => true,
                _ = ticks.tick() => false,
            };
            let is_due = published_at.is_none_or(|instant| instant.elapsed() >= poll);
            // Retry a failed request or an ignored template without waiting for the next event.
            let needs_retry = self.is_failing || self.lower_streak > 0;
            // Events from a daemon that is not being read from are irrelevant.
            let has_events = hints.is_any_connected() && self.daemons.reads_locally();
            let should_poll = hinted || is_due || needs_retry || !has_events;
            if should_poll && self.refresh(is_due).await {
                published_at = Some(Instant::now());
            }
        }
    }

    /// Requests a template and returns whether it was published.
    async fn refresh(&mut self, is_due: bool) -> bool {
        match self.daemons.template(&self.pool).await {
            Ok(template) => {
                if std::mem::take(&mut self.is_failing) {
                    info!(height = template.height, "block templates are available again");
                }
                self.offer(template, is_due)
            }
            Err(error) => {
                if !std::mem::replace(&mut self.is_failing, true) {
                    warn!(%error, "no block template available; miners continue with the last one");
                }
                false
            }
        }
    }

    /// Publishes a template if its work is new or a fresh timestamp is due.
    fn offer(&mut self, template: Template, is_due: bool) -> bool {
        let current = self.newest.borrow().clone();
        if let Some(current) = current {
            if template.height < current.height && self.lower_streak + 1 < LOWER_STREAK_MAX {
                self.lower_streak += 1;
                return false;
            }
            // A newly known reward does not restart the miners; it is published with the next
            // template.
            let is_same_work = template.work_hash == current.work_hash
                && template.difficulty == current.difficulty
                && template.algorithm == current.algorithm;
            if is_same_work && !is_due {
                self.lower_streak = 0;
                return false;
            }
        }
        self.lower_streak = 0;
        self.newest.send_replace(Some(Arc::new(template)));
        true
    }
}

#[cfg(test)]
mod tests;
