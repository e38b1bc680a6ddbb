//! The limits of the mining server that operators cannot change.

use std::time::Duration;

/// Timeouts and queue sizes. A node always uses the defaults, and tests shorten them.
#[derive(Debug, Clone)]
pub struct ServerLimits {
    /// Minimum number of shares that fill the PPLNS window.
    pub window_shares_min: u64,
    /// Maximum time from connecting to being subscribed and authorized.
    pub hello_timeout_ms: u64,
    /// Time without a line from the miner after which its connection is closed.
    pub idle_timeout_ms: u64,
    /// Maximum duration of a write before the peer is considered dead.
    pub write_timeout_ms: u64,
    /// Time between two pings.
    pub ping_interval_ms: u64,
    /// Maximum length of a line, in bytes.
    pub line_bytes_max: usize,
    /// Number of malformed lines at which a connection is closed. The count decays by one per
    /// minute.
    pub malformed_lines_max: u32,
    /// Maximum number of requests on a connection before it is authorized.
    pub requests_before_authorization_max: u32,
    /// Maximum number of requests per second that are read from a connection until its valid
    /// shares outweigh its invalid ones, after a burst of five times as many. Further requests
    /// wait in the socket.
    pub unproven_requests_per_second: u32,
    /// Maximum number of shares per connection that await a response.
    pub shares_in_flight_per_connection: usize,
    /// Maximum number of shares that await verification, for each standing of their senders.
    pub verification_queue_max: usize,
    /// How long a share waits for verification before it is rejected. XMRig disconnects when a
    /// response takes 20 s.
    pub verification_wait_ms: u64,
    /// Part of the verifiers' time that suspects may waste.
    pub invalid_hashing_percent: u32,
    /// Maximum number of verified shares that wait to be batched.
    pub credit_queue_max: usize,
    /// How long a batch collects shares.
    pub batch_linger_ms: u64,
    /// How long a batch collects shares on a node that hashes the shares of many workers.
    pub batch_crowd_linger_ms: u64,
    /// Maximum number of shares per batch.
    pub batch_shares_max: usize,
    /// Maximum number of batches that are proposed concurrently.
    pub batches_in_flight: usize,
    /// How long a verified share waits for a quorum before it is rejected.
    pub no_quorum_wait_ms: u64,
    /// A job older than this is sent again with a fresh timestamp.
    pub job_refresh_ms: u64,
    /// Minimum time between two jobs with the same tips, which differ only in their transactions.
    pub same_tips_interval_ms: u64,
    /// How long a shutdown waits for shares in flight.
    pub drain_ms: u64,
}

impl Default for ServerLimits {
    fn default() -> Self {
        Self {
            window_shares_min: 1_024,
            hello_timeout_ms: 20_000,
            idle_timeout_ms: 600_000,
            write_timeout_ms: 10_000,
            ping_interval_ms: 25_000,
            line_bytes_max: 16 * 1024,
            malformed_lines_max: 8,
            requests_before_authorization_max: 32,
            unproven_requests_per_second: 10,
            shares_in_flight_per_connection: 64,
            verification_queue_max: 16_384,
            verification_wait_ms: 8_000,
            invalid_hashing_percent: 2,
            credit_queue_max: 65_536,
            batch_linger_ms: 3,
            batch_crowd_linger_ms: 50,
            batch_shares_max: 1_024,
            batches_in_flight: 8,
            no_quorum_wait_ms: 10_000,
            job_refresh_ms: 15_000,
            same_tips_interval_ms: 1_000,
            drain_ms: 5_000,
        }
    }
}

impl ServerLimits {
    /// Returns the time within which a miner must log in.
    pub(crate) fn hello_timeout(&self, protocol_max: Option<Duration>) -> Duration {
        let hello_timeout = Duration::from_millis(self.hello_timeout_ms);
        protocol_max.map_or(hello_timeout, |max| hello_timeout.min(max))
    }

    pub(crate) fn no_quorum_wait(&self) -> Duration {
        Duration::from_millis(self.no_quorum_wait_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_protocol_can_shorten_the_hello_timeout_but_not_extend_it() {
        let mut limits = ServerLimits::default();
        let five = Some(Duration::from_secs(5));
        assert_eq!(limits.hello_timeout(None).as_secs(), 20);
        assert_eq!(limits.hello_timeout(five).as_secs(), 5);
        limits.hello_timeout_ms = 3_000;
        assert_eq!(limits.hello_timeout(five).as_secs(), 3);
    }
}
