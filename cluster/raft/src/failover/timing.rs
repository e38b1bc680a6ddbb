//! The timeouts of consensus, which follow the measured round trips.
//!
//! openraft's timeouts are fixed when a node starts, so it gets ones that suit any distance. The
//! `succession` module replaces a leader sooner, after a silence that suits the actual network.

use std::time::Duration;

use raftpool_store::Vote;

use crate::node::RaftNode;

/// The longest round trip for which the timeouts grow. It is assumed until one has been measured.
pub(crate) const DISTANCE_MAX: Duration = Duration::from_millis(500);
/// The least that openraft gets. A leader's lease is a fifth longer, and outlasts two round trips of
/// [`DISTANCE_MAX`] and a lost packet.
const OPENRAFT_TIMEOUT_MIN_MS: u64 = 2_000;

/// The part of the timing that does not depend on the network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// Interval between heartbeats.
    pub heartbeat_ms: u64,
    /// Scales how long a node may pause, for example on a busy host, before the others act. Must be
    /// at least the heartbeat interval.
    pub election_timeout_ms: u64,
}

impl Default for Timing {
    /// On a local network, a silent leader is replaced in about 0.65 s.
    fn default() -> Self {
        Self { heartbeat_ms: 200, election_timeout_ms: 250 }
    }
}

impl Timing {
    /// Returns the longest round trip over which a cluster can commit. A heartbeat is sent only after
    /// the previous response, and two must fit into the leader's lease.
    pub fn round_trip_max(self) -> Duration {
        Duration::from_millis(self.openraft_timeout_ms() / 2)
    }

    /// Returns openraft's minimum election timeout.
    pub(crate) fn openraft_timeout_ms(self) -> u64 {
        self.election_timeout_ms.max(OPENRAFT_TIMEOUT_MIN_MS)
    }

    pub(crate) fn election_timeout(self) -> Duration {
        Duration::from_millis(self.election_timeout_ms)
    }

    /// Returns the timeouts for a round trip, which is `None` if it is unknown.
    pub(crate) fn at(self, round_trip: Option<Duration>) -> Timeouts {
        let round_trip = round_trip.map_or(DISTANCE_MAX, |it| it.min(DISTANCE_MAX));
        let pause = self.election_timeout();
        Timeouts {
            round_trip,
            leader_silence: pause * 12 / 5 + 2 * round_trip,
            leader_loss: pause * 16 / 5 + 5 * round_trip,
            keep_alive: (pause * 16 / 5).max(Duration::from_secs(1)) + 3 * round_trip,
        }
    }
}

/// The timeouts for one distance.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Timeouts {
    /// The round trip from which the others are derived.
    pub(crate) round_trip: Duration,
    /// How long a leader may be silent before it is replaced. That outlasts a lost packet, which
    /// delays a heartbeat by a round trip and 200 ms.
    pub(crate) leader_silence: Duration,
    /// The time without a leader after which a new one is expected.
    pub(crate) leader_loss: Duration,
    /// How long a peer may take to respond to a ping. That outlasts two lost packets, and every pause
    /// that leadership does.
    pub(crate) keep_alive: Duration,
}

impl RaftNode {
    /// Returns the timeouts for the most distant voter, because an election may need any of them.
    pub(crate) fn timeouts(&self) -> Timeouts {
        let round_trips = self.raft.voter_ids().filter_map(|id| self.registry.round_trip(id));
        self.config.timing.at(round_trips.max())
    }

    /// Returns how long the leader or candidate of `vote` may be silent.
    pub(crate) fn silence_max(&self, vote: Vote) -> Duration {
        let round_trip = self.registry.round_trip(vote.leader_id.node_id);
        round_trip
            .map_or_else(|| self.timeouts(), |it| self.config.timing.at(Some(it)))
            .leader_silence
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_outlasts_a_lost_packet_at_every_distance() {
        let timing = Timing::default();
        let lease = Duration::from_millis(timing.openraft_timeout_ms()) * 6 / 5;
        for round_trip in (0..=500).map(Duration::from_millis) {
            let interval = round_trip.max(Duration::from_millis(timing.heartbeat_ms));
            let gap = interval + round_trip + Duration::from_millis(200);
            assert!(gap < timing.at(Some(round_trip)).leader_silence, "{round_trip:?}");
            assert!(gap + round_trip < lease, "{round_trip:?}");
        }
    }
}
