//! Limits one region's work to its cap, with a burst for luck and backlogs.
//!
//! A region is told to release its miners when half of the burst is used. The other half pays for the
//! shares that arrive until it has done so, so that an honest region loses none.

use raftpool_ledger::command::Share;
use tokio::time::Instant;

use super::cap::Cap;

/// The burst is this long at the cap's hashrate, plus [`BURST_SHARES`] of the largest shares.
const BURST_SECONDS: u128 = 60;
const BURST_SHARES: u128 = 16;
/// Work is counted in millionths of a hash, so that a hashrate is the work of one microsecond.
const SCALE: u128 = 1_000_000;

#[derive(Default)]
pub(super) struct Allowance {
    cap: Cap,
    /// The work that the cap has not covered yet.
    excess: u128,
    /// The largest share since there was no excess.
    difficulty_max: u64,
    /// Lasts until the excess is gone, so that miners are not admitted only to be released again.
    is_exceeded: bool,
    /// The time and the verified work at the last call of [`Self::advance`].
    updated: Option<(Instant, u128)>,
}

impl Allowance {
    /// Accounts for the time and the trusted nodes' work since the last call. Neither is saved up.
    pub(super) fn advance(&mut self, cap: Cap, verified_work: u128, now: Instant) {
        let (updated_at, earlier_work) = self.updated.unwrap_or((now, verified_work));
        let covered = match cap.setting {
            0 => verified_work.saturating_sub(earlier_work).saturating_mul(SCALE),
            hashrate => (now - updated_at).as_micros().saturating_mul(hashrate.into()),
        };
        self.excess = self.excess.saturating_sub(covered);
        // An excess under a high setting could take hours to clear under a lower one.
        if self.excess == 0 || cap.setting != self.cap.setting {
            *self = Self::default();
        }
        (self.cap, self.updated) = (cap, Some((now, verified_work)));
    }

    /// Charges all of the shares or none, and returns whether it did.
    pub(super) fn charge(&mut self, shares: &[Share]) -> bool {
        let difficulties = shares.iter().map(|share| share.difficulty);
        self.difficulty_max = difficulties.fold(self.difficulty_max, u64::max);
        let burst = BURST_SECONDS * u128::from(self.cap.burst_hashrate)
            + BURST_SHARES * u128::from(self.difficulty_max.max(self.cap.burst_difficulty));
        let excess = self.excess + work_of(shares) * SCALE;
        self.is_exceeded |= excess > burst * SCALE / 2;
        let fits = excess <= burst * SCALE;
        if fits {
            self.excess = excess;
        }
        fits
    }

    /// Returns whether the region should release its miners.
    pub(super) fn is_exceeded(&self) -> bool {
        self.is_exceeded
    }
}

pub(super) fn work_of(shares: &[Share]) -> u128 {
    shares.iter().map(|share| u128::from(share.difficulty)).sum()
}
