//! A seeded random number generator that needs only a few bytes per miner.

use std::time::Duration;

/// Good enough to randomize arrivals, but not cryptographically secure.
#[derive(Debug, Clone)]
pub(super) struct SplitMix64(u64);

impl SplitMix64 {
    /// Creates the generator for one of a seed's streams.
    pub(super) fn new(seed: u64, stream: u64) -> Self {
        let mut mixed = Self(seed);
        let seed = mixed.next_u64() ^ stream.wrapping_mul(0xd134_2543_de82_ef95);
        Self(seed)
    }

    pub(super) fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Returns a value in `[0, 1)`.
    pub(super) fn next_f64(&mut self) -> f64 {
        (self.next_u64() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Returns the time to the next arrival of a Poisson process with the given rate, capped at one
    /// day.
    pub(super) fn next_interval(&mut self, per_second: f64) -> Duration {
        let seconds = -(1.0 - self.next_f64()).ln() / per_second;
        Duration::from_secs_f64(seconds.clamp(0.0, 86_400.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrival_rate_matches_and_streams_differ() {
        let mut rng = SplitMix64::new(7, 3);
        let count = 100_000;
        let total: f64 = (0..count).map(|_| rng.next_interval(20.0).as_secs_f64()).sum();
        let rate = f64::from(count) / total;
        assert!((19.5..20.5).contains(&rate), "{rate}");
        assert_ne!(SplitMix64::new(7, 0).next_u64(), SplitMix64::new(7, 1).next_u64());
        assert_eq!(SplitMix64::new(7, 1).next_u64(), SplitMix64::new(7, 1).next_u64());
    }
}
