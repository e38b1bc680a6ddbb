//! Runs a duty one step at a time, on a timer and optionally on cluster events.

use std::time::Duration;

use futures_util::stream::{self, FusedStream, Stream, StreamExt};
use raftpool_ledger::cluster::ClusterEvent;

use crate::time::{Timer, now};

/// A duty whose every step starts from the ledger, so that any leader can continue it.
pub trait ControlLoop: Send {
    /// The result of a step.
    type Step;

    /// Inspects the current state and acts on it. Cancelling a step must be as safe as a crash.
    fn step(&mut self) -> impl Future<Output = Self::Step> + Send;
}

/// When the next step starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    Now,
    /// This long after the last step ended.
    After(Duration),
    /// This long after the last step started.
    Every(Duration),
}

/// Runs steps until the future is dropped. `finish` receives each result, to publish it and to
/// schedule the next step.
pub async fn run<L: ControlLoop>(control_loop: &mut L, finish: impl FnMut(L::Step) -> Next) {
    run_with_events(control_loop, stream::empty(), Duration::ZERO, finish).await;
}

/// Like [`run`], but events shorten a pause. A leadership change ends it immediately. An applied
/// entry shortens it to `debounce`, because a busy ledger changes many times a second.
pub async fn run_with_events<L: ControlLoop>(
    control_loop: &mut L,
    events: impl Stream<Item = ClusterEvent> + Unpin,
    debounce: Duration,
    mut finish: impl FnMut(L::Step) -> Next,
) {
    let mut events = events.fuse();
    let mut timer = Timer::default();
    loop {
        let started = now();
        let next = finish(control_loop.step().await);
        let ended = now();
        let mut wake_at = match next {
            Next::Now => continue,
            Next::After(pause) => ended + pause,
            Next::Every(period) => started + period,
        };
        loop {
            tokio::select! {
                () = timer.sleep_until(wake_at) => break,
                event = events.next(), if !events.is_terminated() => match event {
                    Some(ClusterEvent::Applied { .. }) => wake_at = wake_at.min(ended + debounce),
                    Some(ClusterEvent::Leadership(_)) => break,
                    None => {}
                },
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::cluster::Leadership;
    use tokio::time::{Instant, sleep, timeout};

    use super::*;

    const fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    /// A step takes two seconds and returns the second at which it started.
    struct Slow(Instant);

    impl ControlLoop for Slow {
        type Step = u64;

        async fn step(&mut self) -> u64 {
            let started = self.0.elapsed().as_secs();
            sleep(seconds(2)).await;
            started
        }
    }

    /// Returns the start times of the steps in 25 seconds. Each event follows a pause in seconds.
    async fn starts(next: Next, events: Vec<(u64, ClusterEvent)>) -> Vec<u64> {
        let events = stream::iter(events).then(|(pause, event)| async move {
            sleep(seconds(pause)).await;
            event
        });
        let (mut duty, mut starts) = (Slow(Instant::now()), Vec::new());
        let running = run_with_events(&mut duty, Box::pin(events), seconds(3), |start| {
            starts.push(start);
            next
        });
        timeout(seconds(25), running).await.unwrap_err();
        starts
    }

    #[tokio::test(start_paused = true)]
    async fn steps_start_as_scheduled() {
        assert_eq!(starts(Next::Now, vec![]).await[..3], [0, 2, 4]);
        assert_eq!(starts(Next::After(seconds(8)), vec![]).await, [0, 10, 20]);
        assert_eq!(starts(Next::Every(seconds(8)), vec![]).await, [0, 8, 16]);
        assert_eq!(starts(Next::Every(seconds(1)), vec![]).await[..3], [0, 2, 4]);
    }

    #[tokio::test(start_paused = true)]
    async fn leadership_change_ends_a_pause_and_applied_entries_shorten_it() {
        let next = Next::After(seconds(10));
        let elected = ClusterEvent::Leadership(Leadership::default());
        assert_eq!(starts(next, vec![(1, elected)]).await, [0, 3, 15]);
        let applied = ClusterEvent::Applied { index: 1 };
        assert_eq!(starts(next, vec![(1, applied), (1, applied)]).await, [0, 5, 17]);
    }
}
