//! Statistical evidence that a difficulty does not match a worker's hashrate.
//!
//! At a constant hashrate, shares form a Poisson process, so two numbers summarize the history: the
//! number of shares received, and the number expected at a hashrate of one. The latter, the
//! exposure, is time divided by difficulty, summed over the difficulties in force. Observations
//! therefore remain valid after a difficulty change.
//!
//! The hashrate may change at any moment, so every period from a past share until now is tested
//! against the difficulty with a likelihood ratio, and the worst fit is the finding. Long periods
//! detect small errors and short ones detect large errors quickly, so there is no window length to
//! tune.
//!
//! Old shares are merged into groups of 2, 4, 8 and so on. This bounds memory to about 25 groups
//! and loses little, because the exact start of a long period does not matter.

/// Maximum number of groups of the same size. Above it, the oldest two are merged.
const GROUPS_PER_SIZE: usize = 3;
/// Maximum number of shares that are kept. More would stabilize the steady state but delay the
/// detection of slow drifts; 512 shares give the hashrate to within 4 %.
const SHARES_MAX: u32 = 512;
/// Lower bound on the expected number of shares, so that a burst at the very start does not divide
/// by zero.
const EXPECTED_MIN: f64 = 0.01;

/// The observed share history of a worker.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    /// Ordered from oldest to newest, with non-increasing sizes.
    groups: Vec<Group>,
    /// Exposure since the last share.
    waiting: f64,
}

/// Consecutive shares and the exposure that preceded each.
#[derive(Debug, Clone, Copy)]
struct Group {
    count: u32,
    /// Number of shares, in units of the difficulty that was in force.
    weight: f64,
    exposure: f64,
}

/// The period up to now that is the strongest evidence against a difficulty.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Finding {
    /// Number of shares received in the period.
    pub(crate) shares: f64,
    /// Number of shares expected in the period.
    pub(crate) expected: f64,
    /// Log-likelihood ratio of the observed hashrate to the one that the difficulty implies. Five
    /// intervals without a share have strength 5.
    pub(crate) strength: f64,
    /// Number of groups before the period.
    older: usize,
}

impl Finding {
    /// Returns whether the period spans the entire stored history.
    pub(crate) fn covers_all_history(&self) -> bool {
        self.older == 0
    }

    /// Returns whether more shares arrived than expected.
    pub(crate) fn is_too_many(&self) -> bool {
        self.shares > self.expected
    }

    /// Returns the ratio of the observed hashrate to the one that the difficulty implies.
    ///
    /// The half share corrects the bias from selecting the most extreme period, and gives a period
    /// without shares a nonzero hashrate.
    pub(crate) fn ratio(&self) -> f64 {
        if self.is_too_many() {
            (self.shares - 0.5) / self.expected
        } else {
            (self.shares + 0.5) / (self.expected + 0.5)
        }
    }
}

impl Evidence {
    /// Records time elapsed at a difficulty.
    pub(crate) fn wait(&mut self, time_s: f64, difficulty: u64) {
        self.waiting += time_s / difficulty.max(1) as f64;
    }

    /// Discards the exposure since the last share.
    pub(crate) fn forget_wait(&mut self) {
        self.waiting = 0.0;
    }

    /// Records a share; `weight` is its fraction of the difficulty in force.
    pub(crate) fn share(&mut self, weight: f64) {
        self.groups.push(Group { count: 1, weight, exposure: std::mem::take(&mut self.waiting) });
        self.merge();
        while self.count() > SHARES_MAX {
            self.groups.remove(0);
        }
    }

    /// Returns the number of stored shares.
    pub(crate) fn count(&self) -> u32 {
        self.groups.iter().map(|group| group.count).sum()
    }

    /// Returns the strongest evidence against a difficulty that implies one share per
    /// `exposure_per_share`.
    pub(crate) fn strongest(&self, exposure_per_share: f64) -> Finding {
        let mut shares = 0.0;
        let mut exposure = self.waiting;
        let mut strongest = finding(0.0, exposure / exposure_per_share, self.groups.len());
        for (older, group) in self.groups.iter().enumerate().rev() {
            shares += group.weight;
            exposure += group.exposure;
            let longer = finding(shares, exposure / exposure_per_share, older);
            if longer.strength > strongest.strength {
                strongest = longer;
            }
        }
        strongest
    }

    /// Discards the history before a finding, when the worker had a different hashrate.
    pub(crate) fn forget_before(&mut self, finding: &Finding) {
        self.groups.drain(..finding.older);
    }

    fn merge(&mut self) {
        let mut end = self.groups.len();
        let mut count = 1;
        loop {
            let same =
                self.groups[..end].iter().rev().take_while(|group| group.count == count).count();
            if same <= GROUPS_PER_SIZE {
                return;
            }
            let oldest = self.groups.remove(end - same);
            let merged = &mut self.groups[end - same];
            merged.count += oldest.count;
            merged.weight += oldest.weight;
            merged.exposure += oldest.exposure;
            (end, count) = (end - same + 1, count * 2);
        }
    }
}

fn finding(shares: f64, expected: f64, older: usize) -> Finding {
    let expected = expected.max(EXPECTED_MIN);
    let surprise = if shares > 0.0 { shares * (shares / expected).ln() } else { 0.0 };
    Finding { shares, expected, strength: surprise - shares + expected, older }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_at_the_expected_rate_are_no_evidence() {
        let mut evidence = Evidence::default();
        for _ in 0..10_000 {
            evidence.wait(5.0, 1_000);
            evidence.share(1.0);
        }
        assert!(evidence.strongest(5.0 / 1_000.0).strength < 0.1);
        assert!(evidence.groups.len() <= 27, "{}", evidence.groups.len());
        assert!((256..=SHARES_MAX).contains(&evidence.count()));
    }

    #[test]
    fn strength_of_a_gap_equals_its_length_in_intervals() {
        let mut evidence = Evidence::default();
        for _ in 0..100 {
            evidence.wait(5.0, 1_000);
            evidence.share(1.0);
        }
        evidence.wait(35.0, 1_000);
        let finding = evidence.strongest(5.0 / 1_000.0);
        assert!((finding.strength - 7.0).abs() < 0.1, "{finding:?}");
        assert!(!finding.covers_all_history() && !finding.is_too_many());
        assert!(finding.ratio() < 0.1, "{finding:?}");
    }

    #[test]
    fn hashrate_change_is_detected_from_its_start() {
        let mut evidence = Evidence::default();
        for gap_s in [5.0; 100].into_iter().chain([0.5; 20]) {
            evidence.wait(gap_s, 1_000);
            evidence.share(1.0);
        }
        let finding = evidence.strongest(5.0 / 1_000.0);
        assert!((8.0..10.5).contains(&finding.ratio()), "{finding:?}");
        evidence.forget_before(&finding);
        let count = evidence.count();
        assert!((16..=32).contains(&count), "{count}");
        assert!(evidence.strongest(0.5 / 1_000.0).strength < 2.0);
    }

    #[test]
    fn evidence_survives_a_difficulty_change() {
        let mut evidence = Evidence::default();
        for difficulty in [[1_000; 20], [8_000; 20]].concat() {
            evidence.wait(difficulty as f64 / 200.0, difficulty);
            evidence.share(1.0);
        }
        assert!(evidence.strongest(1.0 / 200.0).strength < 0.1);
    }
}
