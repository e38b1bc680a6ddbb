//! The work that the leader accepts from each region: `mining_only_hashrate_max` or, by default, as
//! much as the trusted nodes verify in the same time.
//!
//! Nobody verifies a region's shares, so the default bounds a forger by the size of the pool, whatever
//! the size of the network.

use raftpool_base::time::HOUR_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::command::Share;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{LedgerView, SeriesQuery};

/// The time over which the pool's hashrate is averaged. It is long beside the burst, so that a forger
/// hardly raises its burst by using it.
const WINDOW_MS: u64 = HOUR_MS;
/// How long a measurement of the pool's hashrate is used.
const LIFETIME_MS: u64 = 10_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cap {
    /// The value of `mining_only_hashrate_max`; 0 selects the default.
    pub(super) setting: u64,
    /// The hashes per second by which the burst is measured: the setting, or the pool's hashrate.
    pub(super) burst_hashrate: u64,
    /// The least difficulty by which the burst is measured. By default it is the largest that a
    /// share may have, which a forger could claim anyway, and which lets a small pool's luck vary.
    pub(super) burst_difficulty: u64,
    /// All work in the ledger, including that of the regions.
    pub(super) pool_work: u128,
}

impl Cap {
    /// Describes a region that exceeds the cap.
    pub(super) fn problem(self) -> String {
        match self.setting {
            0 => "its hashrate is above that of all trusted nodes together, which is the default \
                  of `mining_only_hashrate_max`"
                .to_owned(),
            cap => format!("its hashrate is above the {cap} H/s of `mining_only_hashrate_max`"),
        }
    }
}

/// The latest measurement of one coin's hashrate. It comes from the ledger, so a new leader has it too.
#[derive(Default)]
pub(super) struct PoolHashrate {
    hashrate: u64,
    measured_at_ms: Option<u64>,
}

impl PoolHashrate {
    /// Returns the cap in force. `largest_share` is that of the leader's job, if it has one.
    pub(super) fn cap(
        &mut self,
        view: &LedgerView<'_>,
        largest_share: Option<&Share>,
        now_ms: u64,
    ) -> Result<Cap, StateError> {
        let setting = view.settings()?.map_or(0, |it| it.mining_only_hashrate_max);
        let pool_work = view.totals()?.work;
        if setting != 0 {
            return Ok(Cap { setting, burst_hashrate: setting, burst_difficulty: 0, pool_work });
        }
        if self.measured_at_ms.is_none_or(|at_ms| at_ms.abs_diff(now_ms) >= LIFETIME_MS) {
            *self = Self { hashrate: measure(view, now_ms)?, measured_at_ms: Some(now_ms) };
        }
        let burst_difficulty = largest_share.map_or(0, |share| share.difficulty);
        Ok(Cap { setting, burst_hashrate: self.hashrate, burst_difficulty, pool_work })
    }
}

fn measure(view: &LedgerView<'_>, now_ms: u64) -> Result<u64, StateError> {
    let since_ms = now_ms.saturating_sub(WINDOW_MS);
    let query = SeriesQuery { step: Step::TenMinutes, since_ms, before_ms: now_ms + 1 };
    let work = view.pool_series(query)?.iter().fold(0, |sum, span| span.work.saturating_add(sum));
    Ok(u64::try_from(work / u128::from(WINDOW_MS / 1_000)).unwrap_or(u64::MAX))
}
