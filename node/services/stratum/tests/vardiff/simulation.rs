//! Simulates workers that find shares at random and a pool that sends them jobs.
//!
//! Shares are a Poisson process: the work until the next share is exponentially distributed,
//! regardless of difficulty changes. Jobs are sent every five seconds, the XELIS block time, and a
//! new difficulty applies from the next job. Shares arrive instantly and are never stale.
//!
//! A worker's random numbers depend only on its seed, so every rule sees the same sequence.

/// Interval between jobs.
pub(crate) const JOB_S: f64 = 5.0;

/// A vardiff rule for one worker. Times are in seconds from an arbitrary origin.
pub(crate) trait Rule {
    /// Returns the difficulty of the next job.
    fn difficulty(&self) -> f64;

    /// Called when a job with the current difficulty is sent.
    fn job_sent(&mut self, now_s: f64);

    /// Called when a share arrives for a job with `difficulty`.
    fn share(&mut self, difficulty: f64, now_s: f64);

    /// Called at the time last returned by `next_tick_s`.
    fn tick(&mut self, _now_s: f64) {}

    /// Returns the time of the next timer tick, or infinity if the rule acts only on shares.
    fn next_tick_s(&self, _now_s: f64) -> f64 {
        f64::INFINITY
    }
}

/// An xorshift64* generator.
pub(crate) struct Random(u64);

impl Random {
    /// Mixes the seed, so that adjacent seeds produce unrelated sequences.
    pub(crate) fn new(seed: u64) -> Self {
        let mixed = (seed ^ 0x9e37_79b9_7f4a_7c15).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mut random = Self((mixed ^ (mixed >> 31)) | 1);
        for _ in 0..8 {
            random.uniform();
        }
        random
    }

    /// Returns a uniform sample in (0, 1].
    pub(crate) fn uniform(&mut self) -> f64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        let bits = self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 11;
        (bits + 1) as f64 / (1_u64 << 53) as f64
    }

    /// Returns an exponential sample with mean 1.
    fn exponential(&mut self) -> f64 {
        -self.uniform().ln()
    }
}

/// A simulated worker and its statistics.
pub(crate) struct Worker<R> {
    pub(crate) rule: R,
    pub(crate) now_s: f64,
    pub(crate) hashes_per_s: f64,
    /// Difficulty of the current job.
    pub(crate) difficulty: f64,
    pub(crate) shares: u64,
    /// Number of jobs whose difficulty differed from the previous job's.
    pub(crate) changes: u64,
    random: Random,
    /// Work until the next share, in multiples of the expected work per share.
    remaining_work: f64,
    next_job_s: f64,
    next_tick_s: f64,
}

impl<R: Rule> Worker<R> {
    pub(crate) fn new(mut rule: R, hashes_per_s: f64, seed: u64) -> Self {
        let mut random = Random::new(seed);
        rule.job_sent(0.0);
        Self {
            now_s: 0.0,
            hashes_per_s,
            difficulty: rule.difficulty(),
            shares: 0,
            changes: 0,
            remaining_work: random.exponential(),
            next_job_s: JOB_S * random.uniform(),
            next_tick_s: rule.next_tick_s(0.0),
            random,
            rule,
        }
    }

    pub(crate) fn run_until(&mut self, end_s: f64) {
        while self.now_s < end_s {
            self.step(end_s);
        }
    }

    /// Advances to the next event, but not beyond `end_s`.
    pub(crate) fn step(&mut self, end_s: f64) {
        let share_s = self.now_s + self.remaining_work * self.difficulty / self.hashes_per_s;
        let event_s = share_s.min(self.next_job_s).min(self.next_tick_s).min(end_s);
        if event_s >= share_s {
            self.remaining_work = self.random.exponential();
            self.shares += 1;
            self.now_s = share_s;
            self.rule.share(self.difficulty, share_s);
            return;
        }
        self.remaining_work -= (event_s - self.now_s) * self.hashes_per_s / self.difficulty;
        self.now_s = event_s;
        if event_s >= self.next_job_s {
            self.next_job_s += JOB_S;
            let difficulty = self.rule.difficulty();
            self.changes += u64::from(difficulty != self.difficulty);
            self.difficulty = difficulty;
            self.rule.job_sent(event_s);
        } else if event_s >= self.next_tick_s {
            self.rule.tick(event_s);
            self.next_tick_s = self.rule.next_tick_s(event_s);
        }
    }
}
