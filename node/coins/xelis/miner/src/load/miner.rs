//! An emulated miner, which connects, submits shares on a schedule without hashing, and reconnects.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::config::{LoadProtocol, Rate};
use super::getwork::Getwork;
use super::rng::SplitMix64;
use super::run::Shared;
use super::schedule::ShareSchedule;
use super::session::Session;
use super::stratum::Stratum;
use super::tally::count;
use super::transport::{self, DisconnectReason, source_address};

/// Mean delay before a miner whose connection failed tries the next node. Real miners do not retry
/// immediately.
const RECONNECT_DELAY: Duration = Duration::from_secs(1);
/// A pool that accepts no data for this long is considered dead.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct EmulatedMiner {
    shared: Arc<Shared>,
    number: usize,
    rng: SplitMix64,
    /// Hashrate relative to the typical one.
    speed: f64,
    /// Index of the current pool, or of the next one to try.
    pool: usize,
    was_connected: bool,
}

enum Link {
    Stratum(Stratum),
    // Boxed, because its buffers would enlarge every stratum miner.
    Getwork(Box<Getwork>),
}

/// The reason why a connection ended.
enum End {
    /// The load test has ended.
    Stopped,
    /// A scheduled reconnect is due.
    Reconnect,
    Lost(DisconnectReason),
}

impl EmulatedMiner {
    pub(super) fn new(shared: Arc<Shared>, number: usize) -> Self {
        let rng = SplitMix64::new(shared.config.seed, number as u64);
        let speed =
            3_f64.powf(2.0 * SplitMix64::new(!shared.config.seed, number as u64).next_f64() - 1.0);
        let pool = number % shared.config.pools.len();
        Self { shared, number, rng, speed, pool, was_connected: false }
    }

    /// Mines until the load test stops.
    pub(super) async fn run(mut self) {
        let shared = self.shared.clone();
        let mut is_first = true;
        loop {
            // Boxed, because the future for connecting is larger than the one for serving the
            // connection.
            let connecting = Box::pin(self.connect());
            let connected = tokio::select! {
                biased;
                () = shared.stop.cancelled() => None,
                connected = connecting => Some(connected),
            };
            if let Some(Ok(_)) = &connected {
                shared.connected.fetch_add(1, Ordering::Relaxed);
            }
            // This must follow the increment above, because the task that waits for the last
            // attempt then reads the count.
            if std::mem::take(&mut is_first) {
                shared.record_first_attempt();
            }
            let is_rejected = matches!(connected, Some(Err(_)));
            let lost = match connected {
                None => return,
                Some(Err(reason)) => {
                    count(&mut shared.tally(self.number).connect_failures, &reason);
                    true
                }
                Some(Ok((mut link, mut session))) => {
                    let end = self.serve(&mut link, &mut session).await;
                    shared.connected.fetch_sub(1, Ordering::Relaxed);
                    session.end();
                    match end {
                        End::Stopped => return,
                        End::Reconnect => false,
                        End::Lost(lost) => {
                            let reason = session.reason(lost);
                            count(&mut shared.tally(self.number).disconnects, &reason);
                            true
                        }
                    }
                }
            };
            if lost {
                self.pool = (self.pool + 1) % shared.config.pools.len();
                let pause = RECONNECT_DELAY.mul_f64(0.5 + self.rng.next_f64());
                if is_rejected {
                    self.count_lost_work(pause);
                }
                tokio::select! {
                    () = shared.stop.cancelled() => return,
                    () = tokio::time::sleep(pause) => {}
                }
            }
        }
    }

    /// Counts the work that a miner could do while it waits to try again.
    fn count_lost_work(&self, pause: Duration) {
        if let Rate::Hashrate(typical) = self.shared.config.rate {
            let work = typical * self.speed * pause.as_secs_f64();
            let second = self.shared.started.elapsed().as_secs();
            self.shared.tally(self.number).count_work(second, work as u64, false);
        }
    }

    /// Connects and waits for the first job, or returns the reason for the failure.
    async fn connect(&mut self) -> Result<(Link, Session), String> {
        let shared = self.shared.clone();
        let permit = shared.connect_limiter.next_permit().await;
        let nonce = self.rng.next_u64();
        let mut session = Session::new(shared.clone(), self.number, self.pool, nonce);
        let opening = timeout(shared.config.connect_timeout, self.open(&mut session)).await;
        let opened = opening
            .unwrap_or_else(|_| Err(DisconnectReason::new("timed out waiting for the first job")));
        let link = opened.map_err(|lost| session.reason(lost))?;
        let took = permit.due.elapsed();
        if std::mem::replace(&mut self.was_connected, true) {
            shared.tally(self.number).reconnects.record(took)
        } else {
            shared.tally(self.number).connects.record(took)
        }
        Ok((link, session))
    }

    async fn open(&self, session: &mut Session) -> Result<Link, DisconnectReason> {
        let config = &self.shared.config;
        let pool = config.pools[self.pool];
        let sources = config.sources();
        let source = (sources > 0).then(|| source_address(self.number % sources));
        let wire = transport::connect(pool, source, self.shared.tls.as_ref()).await?;
        // Consecutive miners get different addresses, so that worker names are spread over all
        // addresses.
        let address = &config.addresses[self.number % config.addresses.len()];
        let worker = format!("load{}", self.number / config.addresses.len() % config.workers);
        let difficulty = if self.number < config.low_miners() {
            config.low_difficulty
        } else {
            config.difficulty
        };
        match config.protocol {
            LoadProtocol::Stratum => {
                let password = match (config.password.as_str(), difficulty) {
                    ("", 0) => "x".to_owned(),
                    (password, 0) => password.to_owned(),
                    ("", difficulty) => format!("d={difficulty}"),
                    (password, difficulty) => format!("{password},d={difficulty}"),
                };
                let login = [address.as_str(), worker.as_str(), password.as_str()];
                Stratum::open(wire, session, login).await.map(Link::Stratum)
            }
            LoadProtocol::Getwork => {
                let user = match difficulty {
                    0 => address.clone(),
                    difficulty => format!("{address}+{difficulty}"),
                };
                let login = [user.as_str(), worker.as_str()];
                let opened = Getwork::open(wire, session, &pool.to_string(), login).await;
                opened.map(|link| Link::Getwork(Box::new(link)))
            }
        }
    }

    /// Serves a connection until it or the load test ends.
    async fn serve(&mut self, link: &mut Link, session: &mut Session) -> End {
        let shared = self.shared.clone();
        let mut stopped = pin!(shared.stop.cancelled());
        let mut begun = pin!(shared.begin.cancelled());
        let mut timer = pin!(tokio::time::sleep(RECONNECT_DELAY));
        let mut schedule = ShareSchedule::new(&shared.config, self.speed, &mut self.rng);
        // While draining: the deadline for outstanding responses, and the result to return.
        let mut draining: Option<(Instant, End)> = None;
        loop {
            let messages = match draining {
                None => schedule.due(session, &mut self.rng),
                Some(_) => Vec::new(),
            };
            if !messages.is_empty()
                && let Err(lost) = link.send(messages).await
            {
                return End::Lost(lost);
            }
            if let Err(lost) = link.reply(session).await {
                return End::Lost(lost);
            }
            if session.in_flight() == 0
                && let Some((_, end)) = draining
            {
                return end;
            }
            let wake = match &draining {
                Some((until, _)) => *until,
                None => schedule.next_wake(session),
            };
            if timer.deadline() != wake {
                timer.as_mut().reset(wake);
            }
            tokio::select! {
                biased;
                () = &mut stopped, if !matches!(draining, Some((_, End::Stopped))) => {
                    shared.tally(self.number).overdue += schedule.overdue(&mut self.rng);
                    draining = Some((shared.drain_deadline(), End::Stopped));
                }
                () = &mut begun, if !schedule.has_begun() => schedule.begin(&mut self.rng),
                () = &mut timer => match draining.take() {
                    Some((_, end)) => return end,
                    None if schedule.is_time_to_reconnect() => {
                        draining = Some((shared.drain_deadline(), End::Reconnect));
                    }
                    None => {}
                },
                received = link.receive(session) => match received {
                    Ok(()) => schedule.update_capacity(session),
                    Err(lost) => return End::Lost(lost),
                },
            }
        }
    }
}

impl Link {
    async fn receive(&mut self, session: &mut Session) -> Result<(), DisconnectReason> {
        match self {
            Self::Stratum(link) => link.receive(session).await,
            Self::Getwork(link) => link.receive(session).await,
        }
    }

    async fn send(&mut self, messages: Vec<Vec<u8>>) -> Result<(), DisconnectReason> {
        let sending = async {
            match self {
                Self::Stratum(link) => link.send(&messages.concat()).await,
                Self::Getwork(link) => link.send(messages).await,
            }
        };
        let sent = timeout(WRITE_TIMEOUT, sending).await;
        sent.unwrap_or_else(|_| Err(DisconnectReason::new("the pool is not accepting data")))
    }

    /// Responds to pings.
    async fn reply(&mut self, session: &mut Session) -> Result<(), DisconnectReason> {
        if session.replies.is_empty() {
            Ok(())
        } else {
            self.send(vec![std::mem::take(&mut session.replies)]).await
        }
    }
}
