//! Hashrate estimation from a bounded ring of per-minute integer work totals.

use raftpool_base::time::MINUTE_MS;
use raftpool_proto::ledger::Meter;

/// The current minute plus ten full minutes.
const BUCKETS: usize = 11;

/// Adds work at the ledger time `now_ms`.
pub(crate) fn add(meter: &mut Meter, now_ms: u64, work: u64) {
    let minute = now_ms / MINUTE_MS;
    let elapsed_minutes = minute.saturating_sub(meter.newest_minute);
    if meter.work.is_empty() || elapsed_minutes >= BUCKETS as u64 {
        *meter = Meter { newest_minute: minute, since_ms: now_ms, work: vec![0] };
    } else {
        for _ in 0..elapsed_minutes {
            meter.work.insert(0, 0);
        }
        meter.work.truncate(BUCKETS);
        meter.newest_minute = minute;
    }
    // Saturating is safe: the rate is an estimate and does not affect payments.
    meter.work[0] = meter.work[0].saturating_add(work);
}

/// Returns hashes per second over the last ten to eleven minutes, or since work began if that is
/// shorter. The period is at least one minute.
pub(crate) fn hashrate(meter: &Meter, now_ms: u64) -> u64 {
    let minute = now_ms / MINUTE_MS;
    let work = recent_work(meter, minute);
    let start_ms = minute.saturating_sub(BUCKETS as u64 - 1) * MINUTE_MS;
    let elapsed_ms = now_ms.saturating_sub(start_ms.max(meter.since_ms)).max(MINUTE_MS);
    u64::try_from(work * 1_000 / u128::from(elapsed_ms)).unwrap_or(u64::MAX)
}

/// Returns the work of this minute and the ten before it.
pub(crate) fn recent_work(meter: &Meter, minute: u64) -> u128 {
    let age = minute.saturating_sub(meter.newest_minute);
    let counted = (BUCKETS as u64).saturating_sub(age) as usize;
    meter.work.iter().take(counted).copied().map(u128::from).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: u64 = 1_700_000_000_000;

    #[test]
    fn steady_work_yields_its_hashrate() {
        let mut meter = Meter::default();
        let mut now = START;
        for second in 0..3_600 {
            now = START + second * 1_000;
            add(&mut meter, now, 500);
        }
        assert!(meter.work.len() <= BUCKETS);
        assert!((499..=501).contains(&hashrate(&meter, now)), "{}", hashrate(&meter, now));
    }

    #[test]
    fn new_worker_hashrate_is_measured_from_first_share() {
        let mut meter = Meter::default();
        for second in 0..120 {
            add(&mut meter, START + second * 1_000, 500);
        }
        assert!((495..=505).contains(&hashrate(&meter, START + 120_000)));
    }

    #[test]
    fn hashrate_decays_to_zero_and_restarts() {
        let mut meter = Meter::default();
        add(&mut meter, START, 60_000);
        assert_eq!(hashrate(&meter, START), 1_000);
        assert_eq!(hashrate(&meter, START + 9 * MINUTE_MS), 111);
        assert_eq!(hashrate(&meter, START + 11 * MINUTE_MS), 0);
        add(&mut meter, START + 60 * MINUTE_MS, 60_000);
        assert_eq!(hashrate(&meter, START + 60 * MINUTE_MS), 1_000);
    }

    #[test]
    fn zero_elapsed_time_does_not_divide_by_zero() {
        let mut meter = Meter::default();
        add(&mut meter, 0, u64::MAX);
        add(&mut meter, 0, u64::MAX);
        assert_eq!(hashrate(&meter, 0), u64::MAX / 60);
    }
}
