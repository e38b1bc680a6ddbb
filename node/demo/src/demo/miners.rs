//! The demo's XELIS miners and their workers.

use std::time::{Duration, Instant};

use raftpool_xelis_pow::{Algorithm, Hasher, WORK_SIZE};

const ALICE: &str = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const BOB: &str = "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c";
/// Miners that exist only in a pool with history.
const OTHERS: [&str; 3] = [
    "xet:hth3pjc4p7dppz7l7y6de6t02j37wy9frfc9yh603lh3v6hdhg8qq485q07",
    "xet:jz0waskg0x94pjtnxf3gj0kegjmld8shtg9fm6zfaecs76le4fkqqts3xzh",
    "xet:86um2uvwl7m7sh92n68nlr0kteree7w3kmjkygr2288ny8s0yumqqvczq7q",
];

/// The names and addresses of the miners that the sample account tracks.
pub(super) const NAMED_MINERS: [(&str, &str); 2] = [("alice", ALICE), ("bob", BOB)];

/// The workers of a pool without history.
pub(super) const BASIC_WORKERS: [Worker; 3] = [
    Worker::new(ALICE, "garage", 100, 0),
    Worker::new(BOB, "attic", 100, 0),
    Worker::new(ALICE, "cellar", 100, 0),
];

/// The workers of a pool with history. Those online use as much CPU as [`BASIC_WORKERS`].
pub(super) const SAMPLE_WORKERS: [Worker; 12] = [
    Worker::new(ALICE, "garage", 40, 168),
    Worker::new(BOB, "attic", 30, 168),
    Worker::new(ALICE, "cellar", 25, 168),
    Worker::new(ALICE, "garage-2", 35, 100),
    Worker::new(ALICE, "cellar-2", 20, 55),
    Worker { offline_hours: 3, ..Worker::new(ALICE, "shed", 15, 140) },
    Worker::new(BOB, "attic-2", 25, 80),
    Worker::new(BOB, "office", 15, 35),
    Worker::new(OTHERS[0], "rack-1", 35, 62),
    Worker::new(OTHERS[0], "rack-2", 35, 40),
    Worker::new(OTHERS[1], "desktop", 20, 120),
    Worker::new(OTHERS[2], "studio", 20, 16),
];

const BENCHMARK_TIME: Duration = Duration::from_millis(400);
/// A throttled miner is slower than the benchmark: its caches go cold while it sleeps, and some of
/// its shares are stale.
const EFFICIENCY: f64 = 0.8;

/// A mining process. Worker names must be unique, because they are used as log file names.
pub(super) struct Worker {
    pub(super) address: &'static str,
    pub(super) name: &'static str,
    /// CPU usage in percent of `--load`.
    size_percent: u16,
    /// How long before the end of the history it started mining.
    pub(super) age_hours: u64,
    /// How long before the end of the history it stopped; 0 if it is online.
    pub(super) offline_hours: u64,
}

/// The speed at which this machine mines.
#[derive(Clone, Copy)]
pub(super) struct Speed {
    /// Hashrate of one core.
    pub(super) hashes_per_second: f64,
    /// The value of `--load`.
    pub(super) load: u8,
}

impl Worker {
    const fn new(address: &'static str, name: &'static str, size: u16, age_hours: u64) -> Self {
        Self { address, name, size_percent: size, age_hours, offline_hours: 0 }
    }

    pub(super) fn is_online(&self) -> bool {
        self.offline_hours == 0
    }

    /// Returns the CPU usage in percent of one core.
    pub(super) fn load_percent(&self, load: u8) -> u16 {
        (u16::from(load) * self.size_percent).div_ceil(100)
    }
}

impl Speed {
    /// Runs a short benchmark, so that the history ends at about the hashrate of the real miners.
    pub(super) fn measure(load: u8) -> Self {
        let (mut hasher, mut work) = (Hasher::new(), [0; WORK_SIZE]);
        let (start, mut hashes) = (Instant::now(), 0_u32);
        while hashes == 0 || start.elapsed() < BENCHMARK_TIME {
            work[..4].copy_from_slice(&hashes.to_be_bytes());
            let _ = std::hint::black_box(hasher.hash(Algorithm::V3, &work));
            hashes += 1;
        }
        Self {
            hashes_per_second: EFFICIENCY * f64::from(hashes) / start.elapsed().as_secs_f64(),
            load,
        }
    }

    /// Returns a worker's hashes per second while it is online.
    pub(super) fn hashrate(self, worker: &Worker) -> f64 {
        self.hashes_per_second * f64::from(worker.load_percent(self.load)) / 100.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use raftpool_xelis_chain::{Address, Network};
    use raftpool_xelis_devnet::{DEFAULT_WALLET_SEED, wallet_key};

    use super::*;

    #[test]
    fn sample_workers_are_payable_and_match_load_of_three_miners() {
        for worker in &SAMPLE_WORKERS {
            let address = Address::parse_payee(worker.address, Network::Devnet).unwrap();
            assert_ne!(*address.public_key(), wallet_key(DEFAULT_WALLET_SEED));
        }
        let names = BTreeSet::from_iter(SAMPLE_WORKERS.iter().map(|worker| worker.name));
        assert_eq!(names.len(), SAMPLE_WORKERS.len());
        let online = SAMPLE_WORKERS.iter().filter(|worker| worker.is_online());
        assert_eq!(online.map(|it| it.load_percent(40)).sum::<u16>(), 3 * 40);
    }
}
