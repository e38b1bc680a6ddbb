//! Pool failover: mines on the first reachable pool, and returns to the primary when it recovers.

use std::time::{Duration, Instant};

use raftpool_base::backoff::Backoff;
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::config::PoolAddress;
use crate::connection::{Connection, ConnectionError};
use crate::events::MinerEvent;
use crate::job::FoundShare;
use crate::session::{End, PrimaryConnection, Session, Shared};

/// A connection that lasts this long counts as healthy even without an accepted share.
const HEALTHY_AFTER: Duration = Duration::from_secs(60);
/// Limit on how often the return interval doubles.
const RETURN_DOUBLINGS_MAX: u32 = 4;

/// Mines until the miner shuts down.
pub(crate) async fn mine(shared: &Shared, mut shares: mpsc::Receiver<FoundShare>) {
    let mut failover =
        Failover { shared, pool_idx: 0, failures: 0, connections: 0, wasted_visits: 0 };
    let mut reached = None;
    while !shared.cancel.is_cancelled() {
        let connection = match reached.take() {
            Some(connection) => connection,
            None => match failover.connect().await {
                Some(connection) => connection,
                None => continue,
            },
        };
        reached = failover.run_session(connection, &mut shares).await;
    }
    while shares.try_recv().is_ok() {
        shared.counters.count_lost(1);
    }
}

struct Failover<'a> {
    shared: &'a Shared,
    /// Index of the current pool, or of the next one to try.
    pool_idx: usize,
    /// Failed attempts and short-lived connections since the last healthy connection.
    failures: u32,
    /// Total number of connection attempts, used to number connections.
    connections: u64,
    /// Consecutive sessions in which the primary pool sent jobs but accepted no share. Each doubles
    /// the return interval, because every return to such a pool wastes work.
    wasted_visits: u32,
}

impl Failover<'_> {
    fn pool(&self) -> &PoolAddress {
        &self.shared.config.pools[self.pool_idx]
    }

    /// Connects to the current pool after the backoff. Advances to the next pool on failure.
    async fn connect(&mut self) -> Option<Connection> {
        let backoff = self.backoff();
        let shared = self.shared;
        let pool = self.pool().clone();
        self.connections += 1;
        let attempt = async {
            sleep(backoff).await;
            shared.counters.record_connecting(&pool);
            shared.emit(MinerEvent::Connecting { pool: pool.clone() });
            Connection::open(self.connections, &pool, &shared.config).await
        };
        let result = tokio::select! {
            result = attempt => result,
            () = shared.cancel.cancelled() => return None,
        };
        result.map_err(|error| self.fail(&error)).ok()
    }

    /// Mines on a connection. Returns a connection to the primary pool if it has recovered.
    async fn run_session(
        &mut self,
        connection: Connection,
        shares: &mut mpsc::Receiver<FoundShare>,
    ) -> Option<Connection> {
        let shared = self.shared;
        shared.counters.record_connected(&connection.pool);
        shared.emit(MinerEvent::Connected { pool: connection.pool.clone() });
        let started = Instant::now();
        let primary: PrimaryConnection<'_> = if self.pool_idx == 0 {
            Box::pin(std::future::pending())
        } else {
            let factor = 1 << self.wasted_visits.min(RETURN_DOUBLINGS_MAX);
            let interval = shared.config.timing.return_interval.saturating_mul(factor);
            Box::pin(wait_for_primary(shared, interval, &mut self.connections))
        };
        let (end, was_credited) = Session::new(shared, connection).run(shares, primary).await;
        if was_credited || started.elapsed() >= HEALTHY_AFTER {
            self.failures = 0;
        }
        if self.pool_idx == 0 {
            let is_wasted =
                !was_credited && matches!(end, End::Lost(ConnectionError::NotAccepting(_)));
            self.wasted_visits = if is_wasted { self.wasted_visits.saturating_add(1) } else { 0 };
        }
        match end {
            End::Cancelled => {
                shared.counters.record_disconnected(None);
                None
            }
            End::Lost(error) => {
                self.fail(&error);
                None
            }
            End::PrimaryRecovered(connection) => {
                self.pool_idx = 0;
                Some(*connection)
            }
        }
    }

    fn fail(&mut self, error: &ConnectionError) {
        let reason = error.to_string();
        self.shared.counters.record_disconnected(Some(&reason));
        self.shared.emit(MinerEvent::Disconnected { pool: self.pool().clone(), reason });
        self.failures = self.failures.saturating_add(1);
        self.pool_idx = (self.pool_idx + 1) % self.shared.config.pools.len();
    }

    /// Returns zero until all pools have been tried, then a backoff that doubles with each pass.
    fn backoff(&self) -> Duration {
        let timing = &self.shared.config.timing;
        let rounds = self.failures / self.shared.config.pools.len() as u32;
        if rounds == 0 {
            return Duration::ZERO;
        }
        let delay = Backoff::new(timing.backoff_min, timing.backoff_max).delay(rounds - 1);
        jittered(delay, self.shared.config.nonce_seed, self.failures)
    }
}

/// Shortens a delay by up to half, differently for each miner, so that miners that lost the same
/// pool do not all reconnect at once.
fn jittered(backoff: Duration, seed: u64, failures: u32) -> Duration {
    let mixed = (seed ^ u64::from(failures)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    backoff.mul_f64(1.0 - mixed as f64 / f64::from(u32::MAX) / 2.0)
}

/// Retries the primary pool periodically until a connection succeeds.
async fn wait_for_primary(
    shared: &Shared,
    interval: Duration,
    connections: &mut u64,
) -> Box<Connection> {
    let pool = &shared.config.pools[0];
    loop {
        sleep(interval).await;
        *connections += 1;
        match Connection::open(*connections, pool, &shared.config).await {
            Ok(connection) => return Box::new(connection),
            Err(error) => tracing::debug!(%pool, %error, "the primary pool is still unavailable"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_jitter_varies_by_miner_and_stays_in_bounds() {
        let backoff = Duration::from_secs(10);
        let delays: Vec<Duration> = (0..1000).map(|seed| jittered(backoff, seed, 3)).collect();
        assert!(delays.iter().all(|jittered| (backoff / 2..=backoff).contains(jittered)));
        let early = delays.iter().filter(|jittered| **jittered < backoff * 3 / 4).count();
        assert!((300..700).contains(&early), "{early} of 1000 are in the first half");
    }
}
