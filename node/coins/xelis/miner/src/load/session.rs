//! The state of an emulated miner's connection: its jobs, in-flight shares and outgoing messages.
//! It does no I/O and serves both protocols.

use std::collections::VecDeque;
use std::io::Write as _;
use std::sync::Arc;

use tokio::time::Instant;

use super::config::LoadProtocol;
use super::jobs::Job;
use super::rng::SplitMix64;
use super::run::Shared;
use super::share::{ShareKind, ShareResult};
use super::tally::Tally;
use super::transport::DisconnectReason;

/// Hex digits of the nonce in a getwork work (bytes 40 to 47).
const NONCE_DIGITS: std::ops::Range<usize> = 80..96;

/// A job and, in getwork, this miner's own work in hex.
#[derive(Clone)]
struct Work {
    job: Arc<Job>,
    hex: Option<Box<str>>,
    difficulty: u64,
}

/// A share that awaits its response.
struct InFlightShare {
    id: u64,
    due: Instant,
    kind: ShareKind,
    difficulty: u64,
}

/// One connection of an emulated miner.
pub(super) struct Session {
    shared: Arc<Shared>,
    /// The miner's index. `pool` is the index of its pool.
    number: usize,
    pub(super) pool: usize,
    /// Whether all of this miner's shares are below their difficulty.
    is_low: bool,
    pub(super) is_authorized: bool,
    /// Applies from the next job on.
    pub(super) next_difficulty: u64,
    newest: Option<Work>,
    /// Recent jobs, oldest first, starting with the one used for stale shares. Empty if the miner
    /// sends no stale shares.
    older: VecDeque<Work>,
    /// The last valid share, used for duplicates.
    last: Option<(Work, u64)>,
    in_flight: Vec<InFlightShare>,
    next_id: u64,
    next_nonce: u64,
    /// The pool's last informational message, which often explains a disconnect.
    pub(super) last_pool_message: Option<String>,
    /// Responses to pings that have not been written yet.
    pub(super) replies: Vec<u8>,
    messages_in: u64,
    jobs_in: u64,
}

impl Session {
    pub(super) fn new(shared: Arc<Shared>, number: usize, pool: usize, nonce: u64) -> Self {
        Self {
            number,
            is_low: number < shared.config.low_miners(),
            shared,
            pool,
            is_authorized: false,
            next_difficulty: 1,
            newest: None,
            older: VecDeque::new(),
            last: None,
            in_flight: Vec::new(),
            next_id: 10,
            next_nonce: nonce,
            last_pool_message: None,
            replies: Vec::new(),
            messages_in: 0,
            jobs_in: 0,
        }
    }

    pub(super) fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// Returns whether the miner is authorized and has a job.
    pub(super) fn is_ready(&self) -> bool {
        self.is_authorized && self.newest.is_some()
    }

    /// Returns the difficulty of the newest job.
    pub(super) fn difficulty(&self) -> u64 {
        self.newest.as_ref().map_or(1, |work| work.difficulty)
    }

    /// Returns the number of shares that await a response.
    pub(super) fn in_flight(&self) -> usize {
        self.in_flight.len()
    }

    /// Counts a message from the pool.
    pub(super) fn count_message(&mut self) {
        self.messages_in += 1;
    }

    /// Records a job from the pool. In getwork, `hex` is this miner's own work.
    pub(super) fn job(&mut self, job: Arc<Job>, hex: Option<&str>, at: Instant) {
        self.jobs_in += 1;
        let before = self.newest.as_ref().map(|work| work.job.number);
        if before.is_some_and(|before| before < job.number) {
            job.record_arrival(at);
        }
        let work = Work { job, hex: hex.map(Into::into), difficulty: self.next_difficulty.max(1) };
        if self.shared.config.mix.stale > 0.0 && !self.is_low {
            let age = self.shared.config.stale_age_jobs;
            let oldest = work.job.number.saturating_sub(age);
            self.older.push_back(work.clone());
            // Keep the newest job that is old enough, and all later ones.
            while self.older.len() > 1 && self.older[1].job.number <= oldest {
                self.older.pop_front();
            }
        }
        self.newest = Some(work);
    }

    /// Records the response to share `id`. Getwork has no IDs, so there it applies to the oldest
    /// share.
    pub(super) fn record_response(&mut self, id: Option<u64>, result: ShareResult, at: Instant) {
        let index = match id {
            Some(id) => self.in_flight.iter().position(|in_flight| in_flight.id == id),
            None => (!self.in_flight.is_empty()).then_some(0),
        };
        let Some(index) = index else { return };
        let in_flight = self.in_flight.remove(index);
        let latency = at.saturating_duration_since(in_flight.due);
        let mut tally = self.shared.tally(self.number);
        self.count_work(&mut tally, &in_flight, result == ShareResult::Accepted);
        tally.record_response(in_flight.kind, result, latency);
    }

    fn count_work(&self, tally: &mut Tally, share: &InFlightShare, is_accepted: bool) {
        if share.kind == ShareKind::Valid {
            let second = (share.due - self.shared.started).as_secs();
            tally.count_work(second, share.difficulty, is_accepted);
        }
    }

    /// Creates the share that was scheduled for `due` and returns its message.
    pub(super) fn share(&mut self, due: Instant, rng: &mut SplitMix64) -> Option<Vec<u8>> {
        let kind = self.choose_kind(rng);
        self.next_id += 1;
        self.next_nonce = self.next_nonce.wrapping_add(1);
        let nonce = self.next_nonce;
        let newest = self.newest.as_ref()?;
        let message = match kind {
            ShareKind::Valid | ShareKind::Low => {
                let message = self.message(Some(newest), nonce);
                self.last = Some((newest.clone(), nonce));
                message
            }
            ShareKind::Duplicate => {
                let (work, nonce) = self.last.as_ref()?;
                self.message(Some(work), *nonce)
            }
            ShareKind::Stale => {
                let age = self.shared.config.stale_age_jobs;
                let is_old = |work: &&Work| work.job.number + age <= newest.job.number;
                self.message(self.older.front().filter(is_old), nonce)
            }
            ShareKind::Malformed => self.malformed(nonce),
        };
        self.in_flight.push(InFlightShare {
            id: self.next_id,
            due,
            kind,
            difficulty: self.difficulty(),
        });
        let mut tally = self.shared.tally(self.number);
        *tally.sent.entry(kind).or_default() += 1;
        tally.messages_out += 1;
        Some(message)
    }

    /// Records the lag of a share that only the generator delayed.
    pub(super) fn record_lag(&self, due: Instant) {
        self.shared.tally(self.number).lag.record(due.elapsed());
    }

    /// Flushes the counters and counts in-flight shares as unanswered when the connection ends.
    pub(super) fn end(&mut self) {
        let mut tally = self.shared.tally(self.number);
        tally.messages_in += std::mem::take(&mut self.messages_in);
        tally.jobs_in += std::mem::take(&mut self.jobs_in);
        for in_flight in std::mem::take(&mut self.in_flight) {
            self.count_work(&mut tally, &in_flight, false);
            *tally.unanswered.entry(in_flight.kind).or_default() += 1;
        }
    }

    /// Formats the reason for a disconnect, including the pool's last message.
    pub(super) fn reason(&self, lost: DisconnectReason) -> String {
        match &self.last_pool_message {
            Some(message) => format!("{} (pool message: {message})", lost.0),
            None => lost.0,
        }
    }

    fn choose_kind(&self, rng: &mut SplitMix64) -> ShareKind {
        if self.is_low {
            return ShareKind::Low;
        }
        let mix = self.shared.config.mix;
        // Scale to the shares of the miners that send no low-difficulty ones.
        let mut at = rng.next_f64() * (100.0 - mix.low);
        for (kind, part) in [
            (ShareKind::Stale, mix.stale),
            (ShareKind::Duplicate, mix.duplicate),
            (ShareKind::Malformed, mix.malformed),
        ] {
            if at < part {
                let has_sent = self.last.is_some();
                return match kind {
                    ShareKind::Duplicate if !has_sent => ShareKind::Valid,
                    kind => kind,
                };
            }
            at -= part;
        }
        ShareKind::Valid
    }

    /// Encodes a share for `work`, or for a nonexistent job if it is `None`.
    fn message(&self, work: Option<&Work>, nonce: u64) -> Vec<u8> {
        match self.shared.config.protocol {
            LoadProtocol::Stratum => {
                let job = work.map_or("00000000000000ff", |work| &work.job.name);
                self.submit(format_args!("\"{job}\",\"{nonce:016x}\""))
            }
            LoadProtocol::Getwork => {
                let known = work.or(self.newest.as_ref());
                let hex = known.and_then(|work| work.hex.as_deref()).unwrap_or_default();
                let mut hex = hex.as_bytes().to_vec();
                if let Some(digits) = hex.get_mut(NONCE_DIGITS) {
                    digits.copy_from_slice(format!("{nonce:016x}").as_bytes());
                }
                if work.is_none()
                    && let Some(digits) = hex.get_mut(..16)
                {
                    digits.fill(b'f');
                }
                [b"{\"miner_work\":\"", &hex[..], b"\"}"].concat()
            }
        }
    }

    fn malformed(&self, nonce: u64) -> Vec<u8> {
        match (self.shared.config.protocol, nonce % 3) {
            (LoadProtocol::Stratum, 0) => self.submit(format_args!("\"none\",\"{nonce:016x}\"")),
            (LoadProtocol::Stratum, 1) => self.submit(format_args!("\"0\",\"{nonce:017x}\"")),
            (LoadProtocol::Stratum, _) => self.submit(format_args!("\"0\"")),
            (LoadProtocol::Getwork, 0) => b"{\"miner_work\":\"\"}".to_vec(),
            (LoadProtocol::Getwork, 1) => b"{\"miner_work\":\"5a5a\"}".to_vec(),
            (LoadProtocol::Getwork, _) => {
                [b"{\"miner_work\":\"", &[b'z'; 224][..], b"\"}"].concat()
            }
        }
    }

    fn submit(&self, params: std::fmt::Arguments<'_>) -> Vec<u8> {
        let mut line = Vec::with_capacity(112);
        // Writing to a `Vec` cannot fail.
        let _ = writeln!(
            line,
            "{{\"id\":{},\"method\":\"mining.submit\",\"params\":[\"w\",{params}]}}",
            self.next_id
        );
        line
    }
}
