//! A miner's recent work, from which the site judges how far its forecast can be trusted.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::StateError;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{LedgerView, SeriesQuery, Span};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const HOURS: u64 = 24;
/// A week, so that the days cover a weekly routine.
const DAYS_MAX: u64 = 7;

/// How evenly a miner has worked. Hashrates are in hashes per second, oldest first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkHistory {
    /// Hashrate in each of the last 24 hours. The newest may be up to ten minutes shorter.
    pub hours: Vec<u64>,
    /// Hashrate on each of the last seven whole UTC days that follow the miner's first share.
    pub days: Vec<u64>,
    /// Accepted shares in the last day.
    pub shares_of_day: u64,
}

impl WorkHistory {
    /// Returns `None` unless the miner worked in the week before the ten-minute spans of
    /// `last_day`. One that returns after a longer absence thus starts anew.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        last_day: &[Span],
        now_ms: u64,
    ) -> Result<Option<Self>, StateError> {
        let today = now_ms / DAY_MS;
        let oldest = today.saturating_sub(DAYS_MAX);
        let query = SeriesQuery { step: Step::Day, since_ms: oldest * DAY_MS, before_ms: u64::MAX };
        let week = view.miner_series(address, query)?.unwrap_or_default();
        if work_of(&week) <= work_of(last_day) {
            return Ok(None);
        }
        let first_day = view.miner_first_share_ms(address)?.unwrap_or(0) / DAY_MS + 1;
        let step_ms = Step::TenMinutes.length_ms();
        let start_ms = now_ms.saturating_sub(DAY_MS).next_multiple_of(step_ms);
        Ok(Some(Self {
            hours: (0..HOURS)
                .map(|hour| start_ms + hour * HOUR_MS)
                .map(|from_ms| {
                    hashrate(last_day, from_ms, now_ms.saturating_sub(from_ms).clamp(1, HOUR_MS))
                })
                .collect(),
            days: (oldest.max(first_day)..today)
                .map(|day| hashrate(&week, day * DAY_MS, DAY_MS))
                .collect(),
            shares_of_day: last_day.iter().map(|span| span.shares).fold(0, u64::saturating_add),
        }))
    }
}

fn hashrate(spans: &[Span], start_ms: u64, length_ms: u64) -> u64 {
    let period = start_ms..start_ms + length_ms;
    let work = work_of(spans.iter().filter(|span| period.contains(&span.start_ms)));
    u64::try_from(work.saturating_mul(1_000) / u128::from(length_ms)).unwrap_or(u64::MAX)
}

fn work_of<'a>(spans: impl IntoIterator<Item = &'a Span>) -> u128 {
    spans.into_iter().map(|span| span.work).fold(0, u128::saturating_add)
}
