//! A miner's recent earnings.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

use super::types::{DayEarnings, MinerEarnings};

/// Number of days in a response, including today.
const DAYS: u64 = 14;
/// Maximum number of lines that one response reads, for periods that have no totals.
const LINES_READ_MAX: usize = 20_000;

impl MinerEarnings {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let now_ms = now_ms.max(view.time_ms()?);
        let today = now_ms / DAY_MS;
        let last_day = now_ms.saturating_sub(DAY_MS)..(today + 1) * DAY_MS;
        let last_day = view.earnings(address, last_day, &mut { LINES_READ_MAX })?;
        let mut lines_left = LINES_READ_MAX;
        let mut items = Vec::new();
        for days_ago in 0..DAYS {
            let start_ms = today.saturating_sub(days_ago) * DAY_MS;
            let day = start_ms..start_ms + DAY_MS;
            let Some(earnings) = view.earnings(address, day, &mut lines_left)? else {
                break;
            };
            items.push(DayEarnings { start_ms, earned_atomic: earnings.total_atomic().into() });
        }
        Ok(Self {
            last_day_atomic: last_day.map(|earnings| earnings.total_atomic().into()),
            is_shortened: (items.len() as u64) < DAYS,
            items,
        })
    }
}
