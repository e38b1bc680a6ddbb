//! Schedules a connection's shares by the clock, independently of the pool's responses.

use std::time::Duration;

use tokio::time::Instant;

use super::config::{LoadConfig, LoadProtocol, Rate};
use super::rng::SplitMix64;
use super::session::Session;

/// Timer duration when nothing is scheduled.
const FAR_FUTURE: Duration = Duration::from_secs(86_400);
/// Maximum number of overdue shares counted per miner.
const OVERDUE_MAX: u64 = 100_000;

/// The share schedule of one connection.
pub(super) struct ShareSchedule {
    rate: Rate,
    /// This miner's shares per second.
    per_second: f64,
    /// With [`Rate::Hashrate`], the miner's hashes per second and the difficulty for which
    /// `per_second` was computed.
    hashrate_state: Option<(f64, u64)>,
    in_flight_max: usize,
    has_begun: bool,
    /// When the next share is due. `None` before the test has begun, or if there is no rate.
    next: Option<Instant>,
    /// When an in-flight slot last became free. A share that was due earlier was delayed by the
    /// pool.
    has_capacity_since: Instant,
    is_full: bool,
    reconnect_at: Option<Instant>,
    /// A deadline in the far future.
    never: Instant,
}

impl ShareSchedule {
    pub(super) fn new(config: &LoadConfig, speed: f64, rng: &mut SplitMix64) -> Self {
        let now = Instant::now();
        let per_second = match config.rate {
            Rate::PerSecond(all) => all / config.connections as f64,
            Rate::Idle | Rate::Hashrate(_) | Rate::Saturate => 0.0,
        };
        let every = config.reconnect_every;
        let every = every.map(|mean| rng.next_interval(1.0 / mean.as_secs_f64().max(0.001)));
        Self {
            rate: config.rate,
            per_second,
            hashrate_state: match config.rate {
                Rate::Hashrate(typical) => Some((typical * speed, 0)),
                _ => None,
            },
            in_flight_max: match config.protocol {
                LoadProtocol::Stratum => config.in_flight_max,
                LoadProtocol::Getwork => 1,
            },
            // A real miner does not wait for the others to connect.
            has_begun: matches!(config.rate, Rate::Hashrate(_)),
            next: None,
            has_capacity_since: now,
            is_full: false,
            reconnect_at: every.map(|after| now + after),
            never: now + FAR_FUTURE,
        }
    }

    pub(super) fn has_begun(&self) -> bool {
        self.has_begun
    }

    pub(super) fn begin(&mut self, rng: &mut SplitMix64) {
        self.has_begun = true;
        self.next = match self.rate {
            Rate::PerSecond(_) => Some(Instant::now() + rng.next_interval(self.per_second)),
            Rate::Idle | Rate::Hashrate(_) | Rate::Saturate => None,
        };
    }

    pub(super) fn is_time_to_reconnect(&self) -> bool {
        self.reconnect_at.is_some_and(|at| at <= Instant::now())
    }

    /// Returns the messages for the shares that are due and fit within the in-flight limit.
    pub(super) fn due(&mut self, session: &mut Session, rng: &mut SplitMix64) -> Vec<Vec<u8>> {
        let mut messages = Vec::new();
        if !self.has_begun {
            return messages;
        }
        let now = Instant::now();
        if let Some((hashrate, difficulty)) = &mut self.hashrate_state
            && *difficulty != session.difficulty()
        {
            // The interval between shares is memoryless, so it can be redrawn.
            *difficulty = session.difficulty();
            self.per_second = *hashrate / *difficulty as f64;
            self.next = Some(now + rng.next_interval(self.per_second));
        }
        while session.in_flight() < self.in_flight_max {
            let due = match (self.rate, self.next) {
                (Rate::Saturate, _) => now,
                (Rate::PerSecond(_) | Rate::Hashrate(_), Some(due)) if due <= now => {
                    self.next = Some(due + rng.next_interval(self.per_second));
                    due
                }
                _ => break,
            };
            let Some(message) = session.share(due, rng) else {
                break;
            };
            messages.push(message);
            if due >= self.has_capacity_since && self.rate != Rate::Saturate {
                session.record_lag(due);
            }
        }
        self.is_full = session.in_flight() >= self.in_flight_max;
        messages
    }

    /// Records whether a response has freed an in-flight slot.
    pub(super) fn update_capacity(&mut self, session: &Session) {
        if self.is_full && session.in_flight() < self.in_flight_max {
            self.is_full = false;
            self.has_capacity_since = Instant::now();
        }
    }

    pub(super) fn next_wake(&self, session: &Session) -> Instant {
        let share = self.next.filter(|_| session.in_flight() < self.in_flight_max);
        let times = [share, self.reconnect_at];
        let next = times.into_iter().flatten().min();
        next.unwrap_or(self.never)
    }

    /// Counts the shares that are past due and have not been sent.
    pub(super) fn overdue(&self, rng: &mut SplitMix64) -> u64 {
        let now = Instant::now();
        let (mut next, mut overdue) = (self.next, 0);
        while let Some(due) = next.filter(|due| *due <= now && overdue < OVERDUE_MAX) {
            overdue += 1;
            next = Some(due + rng.next_interval(self.per_second));
        }
        overdue
    }
}
