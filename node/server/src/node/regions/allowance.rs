//! Limits one region's work to its cap, with a burst for luck and backlogs.
//!
//! A region is told to release its miners when half of the burst is used. The other half pays for the
//! shares that arrive until it has done so, so that an honest region loses none.

use raftpool_ledger::command::Share;
use tokio::time::Instant;

use super::cap::Cap;

/// The burst is this long at the cap, plus [`BURST_SHARES`] of the region's largest shares.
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
    updated_at: Option<Instant>,
}

impl Allowance {
    /// Accounts for the time since the last call.
    pub(super) fn advance(&mut self, cap: Cap, now: Instant) {
        let elapsed = now.duration_since(self.updated_at.unwrap_or(now));
        let covered = elapsed.as_micros().saturating_mul(cap.hashrate.into());
        self.excess = self.excess.saturating_sub(covered);
        // An excess under a high setting could take hours to clear under a lower one. The default
        // moves with every block, which must not start a new burst.
        if self.excess == 0 || cap.setting != self.cap.setting {
            *self = Self::default();
        }
        (self.cap, self.updated_at) = (cap, Some(now));
    }

    /// Charges all of the shares or none, and returns whether it did.
    pub(super) fn charge(&mut self, shares: &[Share]) -> bool {
        let difficulties = || shares.iter().map(|share| share.difficulty);
        self.difficulty_max = difficulties().fold(self.difficulty_max, u64::max);
        let burst = BURST_SECONDS * u128::from(self.cap.hashrate)
            + BURST_SHARES * u128::from(self.difficulty_max);
        let excess = self.excess + difficulties().map(u128::from).sum::<u128>() * SCALE;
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
