//! Reads the health of workers.

use raftpool_ledger::StateError;
use raftpool_ledger::text::duration;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::worker_state::{Presence, low_hashrate};

use super::types::{Hashrates, OfflineAfter, WorkerBan, WorkerHealth, last_day};
use crate::foundation::dto::enums::WorkerState;

impl WorkerHealth {
    /// Combines a worker's record with its series, presence and label.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        worker: view::Worker,
        now_ms: u64,
        offline: OfflineAfter,
    ) -> Result<Self, StateError> {
        let time_ms = view.time_ms()?;
        let spans =
            view.worker_series(address, &worker.name, last_day(time_ms))?.unwrap_or_default();
        let now_ms = time_ms.max(now_ms);
        let presence = view.presence(address, &worker, now_ms, offline)?;
        let ban = match &presence {
            Presence::Banned(ban) => {
                Some(WorkerBan { reason: ban.reason.clone(), until_ms: ban.until_ms })
            }
            _ => None,
        };
        let (state, state_detail) = describe(&worker, presence, &spans, now_ms);
        Ok(Self {
            hashrates: Hashrates::new(worker.hashrate, worker.work, &spans, time_ms),
            label: view.worker_label(address, &worker.name)?,
            worker: worker.into(),
            state: state.into(),
            state_detail,
            ban,
        })
    }
}

/// Returns a worker's API state and a description of it.
fn describe(
    worker: &view::Worker,
    presence: Presence,
    spans: &[view::Span],
    now_ms: u64,
) -> (WorkerState, String) {
    let idle_ms = now_ms.saturating_sub(worker.last_share_ms);
    match presence {
        Presence::Banned(ban) => (WorkerState::Banned, format!("banned: {}", ban.reason)),
        Presence::Offline if worker.last_share_ms == 0 => {
            (WorkerState::Offline, "no accepted shares yet".to_owned())
        }
        Presence::Offline => {
            let detail = format!("no shares for {}", duration(idle_ms - idle_ms % 60_000));
            (WorkerState::Offline, detail)
        }
        Presence::Online => match low_hashrate(worker, spans, now_ms) {
            Some(usual) => {
                let detail = format!("{} H/s, usually {usual} H/s", worker.hashrate);
                (WorkerState::Low, detail)
            }
            None => {
                let detail = format!("last share {} seconds ago", idle_ms / 1_000);
                (WorkerState::Ok, detail)
            }
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;
    const STEP_MS: u64 = 600_000;

    fn spans(count: u64, work: u128) -> Vec<view::Span> {
        let span = |back| view::Span {
            start_ms: NOW_MS - (count - back) * STEP_MS,
            shares: 10,
            work,
            ..view::Span::default()
        };
        (0..count).map(span).collect()
    }

    #[test]
    fn only_online_worker_has_low_state() {
        let worker =
            view::Worker { hashrate: 499, last_share_ms: NOW_MS, ..view::Worker::default() };
        let described = |presence| describe(&worker, presence, &spans(12, 600_000), NOW_MS);
        let low = (WorkerState::Low, "499 H/s, usually 1000 H/s".to_owned());
        assert_eq!(described(Presence::Online), low);
        assert_eq!(described(Presence::Offline).0, WorkerState::Offline);
    }

    #[test]
    fn hashrates_cover_only_their_own_period() {
        let hashrates = Hashrates::new(7, 12 * 600_000, &spans(12, 600_000), NOW_MS);
        assert_eq!((hashrates.ten_minutes, hashrates.hour), (7, 1_000));
        assert_eq!(hashrates.shares_of_hour, 60);
        assert_eq!(hashrates.day, 12 * 600_000 / 86_400);
    }

    #[test]
    fn only_a_worker_without_older_work_has_a_start_time() {
        let started_ms = |work| Hashrates::new(7, work, &spans(2, 5), NOW_MS).started_ms;
        assert_eq!(started_ms(10), Some(NOW_MS - 2 * STEP_MS));
        assert_eq!(started_ms(11), None);
    }
}
