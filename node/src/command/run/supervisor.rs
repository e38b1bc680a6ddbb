//! Notifies a service manager such as systemd (`sd_notify(3)`). Does nothing without one.

use std::time::Duration;

use sd_notify::{NotifyState, notify, watchdog_enabled};
use tokio::task::JoinHandle;
use tokio::time::MissedTickBehavior;

/// Keeps the watchdog heartbeats running until it is dropped.
pub(super) struct Watched {
    beating: Option<JoinHandle<()>>,
}

/// Reports that the node is serving or waiting to be added to a cluster, and starts the watchdog
/// heartbeats.
///
/// The heartbeats run on the runtime that serves miners. If it hangs, they stop, and the service
/// manager restarts the process.
pub(super) fn tell_ready() -> Watched {
    tell(&[NotifyState::Ready]);
    let beating = watchdog_enabled().map(|timeout| tokio::spawn(beat(timeout / 3)));
    Watched { beating }
}

/// Reports that shutdown has begun.
pub(super) fn tell_stopping() {
    tell(&[NotifyState::Stopping]);
}

async fn beat(interval: Duration) {
    let mut ticks = tokio::time::interval(interval.max(Duration::from_millis(1)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        tell(&[NotifyState::Watchdog]);
    }
}

fn tell(state: &[NotifyState]) {
    if let Err(error) = notify(state) {
        tracing::warn!(%error, "cannot notify the service manager");
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        if let Some(beating) = &self.beating {
            beating.abort();
        }
    }
}
