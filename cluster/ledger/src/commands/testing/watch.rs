//! An event stream in which the latest event of each kind replaces older unread ones.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use futures_core::Stream;

use crate::commands::cluster::{ClusterEvent, Leadership};

/// The state shared by all watchers of a cluster.
pub(super) struct Watchers {
    current: Mutex<WatchState>,
}

struct WatchState {
    index: u64,
    leadership: Leadership,
    wakers: Vec<Waker>,
}

/// A subscription, with the last values that it yielded.
pub(super) struct Watch {
    watchers: Arc<Watchers>,
    index: Option<u64>,
    leadership: Option<Leadership>,
}

impl Watchers {
    pub(super) fn new(index: u64, leadership: Leadership) -> Self {
        Self { current: Mutex::new(WatchState { index, leadership, wakers: Vec::new() }) }
    }

    pub(super) fn applied(&self, index: u64) {
        let mut current = self.lock();
        current.index = current.index.max(index);
        wake(current);
    }

    pub(super) fn leadership(&self, leadership: Leadership) {
        let mut current = self.lock();
        current.leadership = leadership;
        wake(current);
    }

    pub(super) fn subscribe(self: &Arc<Self>) -> Watch {
        Watch { watchers: Arc::clone(self), index: None, leadership: None }
    }

    fn lock(&self) -> MutexGuard<'_, WatchState> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn wake(mut current: MutexGuard<'_, WatchState>) {
    let wakers = std::mem::take(&mut current.wakers);
    drop(current);
    for waker in wakers {
        waker.wake();
    }
}

impl Stream for Watch {
    type Item = ClusterEvent;

    fn poll_next(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<ClusterEvent>> {
        let watchers = Arc::clone(&self.watchers);
        let mut current = watchers.lock();
        if self.leadership != Some(current.leadership) {
            self.leadership = Some(current.leadership);
            return Poll::Ready(Some(ClusterEvent::Leadership(current.leadership)));
        }
        if self.index != Some(current.index) {
            self.index = Some(current.index);
            return Poll::Ready(Some(ClusterEvent::Applied { index: current.index }));
        }
        if !current.wakers.iter().any(|waker| waker.will_wake(context.waker())) {
            current.wakers.push(context.waker().clone());
        }
        Poll::Pending
    }
}
