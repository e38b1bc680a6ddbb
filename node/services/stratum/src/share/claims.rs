//! Decides which claimed blocks are verified ahead of other shares, and outside their limits.
//!
//! A claim costs nothing, so each sender has one at a time, and a false one suspends the privilege. A
//! connection counts as its own sender only once it has done work; the others count by IP address.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::fair_queue::{Group, Lane};

/// How long a sender's claims wait like other shares after a false one.
const SUSPENSION: Duration = Duration::from_secs(600);
/// Number of pending claims from which only proven connections can add one.
const UNPROVEN_MAX: usize = 64;

#[derive(Default)]
pub(crate) struct BlockClaims(Mutex<Senders>);

#[derive(Default)]
struct Senders {
    pending: HashSet<Group>,
    /// Each entry has cost one hash, which bounds their number.
    suspended_until: HashMap<Group, Instant>,
}

/// The priority of one share. The sender can claim again once this is dropped.
pub(crate) struct BlockClaim {
    claims: Arc<BlockClaims>,
    sender: Group,
}

impl BlockClaims {
    pub(crate) fn admit(self: &Arc<Self>, lane: Lane) -> Option<BlockClaim> {
        let sender = lane.group();
        let mut senders = self.0.lock();
        let is_admitted = !senders.suspended_until.contains_key(&sender)
            && (lane.is_proven() || senders.pending.len() < UNPROVEN_MAX)
            && senders.pending.insert(sender);
        is_admitted.then(|| BlockClaim { claims: self.clone(), sender })
    }

    /// Lifts the suspensions that have expired.
    pub(crate) fn prune(&self) {
        let now = Instant::now();
        self.0.lock().suspended_until.retain(|_, until| *until > now);
    }
}

impl BlockClaim {
    pub(crate) fn refute(self) {
        self.claims.0.lock().suspended_until.insert(self.sender, Instant::now() + SUSPENSION);
    }
}

impl Drop for BlockClaim {
    fn drop(&mut self) {
        self.claims.0.lock().pending.remove(&self.sender);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::abuse::standing::Standing;

    fn lane(connection: u64, host: u8, is_proven: bool) -> Lane {
        let standing = if is_proven { Standing::Proven } else { Standing::New };
        Lane { connection, source: [127, 0, 0, host].into(), standing }
    }

    #[tokio::test(start_paused = true)]
    async fn reconnecting_does_not_lift_a_suspension_but_time_does() {
        let claims = Arc::<BlockClaims>::default();
        claims.admit(lane(1, 1, false)).unwrap().refute();
        claims.prune();
        assert!(claims.admit(lane(2, 1, false)).is_none());
        assert!(claims.admit(lane(3, 1, true)).is_some(), "a working rig at the same address");
        tokio::time::advance(SUSPENSION).await;
        claims.prune();
        assert!(claims.admit(lane(2, 1, false)).is_some());
    }

    #[test]
    fn flood_of_claims_is_bounded_and_leaves_room_for_working_miners() {
        let claims = Arc::<BlockClaims>::default();
        let flood: Vec<_> =
            (0..200).filter_map(|host| claims.admit(lane(1, host, false))).collect();
        assert_eq!(flood.len(), UNPROVEN_MAX);
        let first = claims.admit(lane(2, 1, true)).unwrap();
        assert!(claims.admit(lane(2, 1, true)).is_none());
        drop(first);
        assert!(claims.admit(lane(2, 1, true)).is_some());
    }
}
