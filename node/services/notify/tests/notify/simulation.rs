//! Simulates workers of mixed speed for 30 days, share by share, against the real detector. Each
//! worker then stops or drops to a quarter of its speed. Set `RAFTPOOL_TEST_WORKERS=10000` for the
//! full run.

use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::view::Span;
use raftpool_ledger::worker_state::{OFFLINE_AFTER_MIN_MS, max_gap_ms};
use raftpool_notify::detector::{Evaluation, History, SPAN_MS, Tally, USUAL_SPANS};
use raftpool_testkit::setting;

/// Seconds between shares, and the minutes within which a stop must be reported.
const SPEEDS: [(u64, u64); 6] = [(5, 6), (10, 6), (30, 16), (60, 32), (300, 200), (1_800, 3_600)];
const DAYS: usize = 30;
const DIFFICULTY: f64 = 100_000.0;
/// Rejection rate of a healthy worker.
const REJECTED_PERCENT: u64 = 2;

#[derive(Clone, Default)]
struct Rig {
    random: u64,
    interval_ms: f64,
    /// Multiplier of the base difficulty. It changes about every two hours, as it does for steady
    /// workers.
    factor: f64,
    now_ms: f64,
    last_share_ms: f64,
    history: History,
    spans: Vec<Span>,
    false_offline_alarms: u64,
}

impl Rig {
    /// Knuth's MMIX generator, which is fast even in unoptimized builds.
    fn draw(&mut self) -> u64 {
        self.random = self
            .random
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        self.random >> 16
    }

    fn simulate_span(&mut self) {
        if self.draw() < (1 << 48) / 12 {
            self.factor = 0.7 + 0.6 * self.draw() as f64 / (1u64 << 48) as f64;
        }
        let (end_ms, mean_ms) = (self.now_ms + SPAN_MS as f64, self.interval_ms * self.factor);
        let (mut shares, mut rejected) = (0, 0);
        loop {
            let drawn = self.draw() + 1;
            self.now_ms -= mean_ms * (drawn as f64 / (1u64 << 48) as f64).ln();
            if self.now_ms >= end_ms {
                break;
            }
            if drawn % 100 < REJECTED_PERCENT {
                rejected += 1;
                continue;
            }
            let gap_ms = (self.now_ms - self.last_share_ms) as u64;
            if gap_ms >= OFFLINE_AFTER_MIN_MS && gap_ms >= self.offline_threshold_ms() {
                self.false_offline_alarms += 1;
            }
            self.last_share_ms = self.now_ms;
            shares += 1;
        }
        self.now_ms = end_ms;
        let work = shares as f64 * DIFFICULTY * self.factor;
        self.history.push(Tally::new(shares, work as u128, rejected));
        self.spans.push(Span { shares, work: work as u128, ..Span::default() });
    }

    fn offline_threshold_ms(&self) -> u64 {
        let (spans, difficulty) = (self.history.spans(), DIFFICULTY * self.factor);
        let day = &self.spans[self.spans.len() - spans..];
        max_gap_ms(day, spans as u64 * SPAN_MS, difficulty as u64)
    }

    fn false_alarms(&mut self) -> u64 {
        let mut alarms = 0;
        for _ in 0..DAYS * USUAL_SPANS {
            self.simulate_span();
            alarms += u64::from(is_bad(self.history.low_work(50, USUAL_SPANS)));
            alarms += u64::from(is_bad(self.history.high_rejections(5, USUAL_SPANS)));
        }
        alarms + self.false_offline_alarms
    }

    /// Returns the minutes until a once-a-minute poll would find the worker offline.
    fn minutes_until_offline(&self) -> u64 {
        let idle_ms = (self.now_ms - self.last_share_ms) as u64;
        self.offline_threshold_ms().saturating_sub(idle_ms).div_ceil(MINUTE_MS)
    }

    fn minutes_until_slowdown_detected(mut self) -> Option<u64> {
        self.interval_ms *= 4.0;
        let spans = (1..=USUAL_SPANS as u64).find(|_| {
            self.simulate_span();
            is_bad(self.history.low_work(50, USUAL_SPANS))
        });
        spans.map(|spans| spans * SPAN_MS / MINUTE_MS)
    }
}

fn is_bad(evaluation: Evaluation) -> bool {
    matches!(evaluation, Evaluation::Bad { .. })
}

#[test]
fn month_has_at_most_one_false_alarm_and_detects_every_stop() {
    let workers_per_speed = setting("RAFTPOOL_TEST_WORKERS", 120).div_ceil(SPEEDS.len() as u64);
    let (mut random, mut false_alarms) = (setting("RAFTPOOL_TEST_SEED", 1), 0);
    for (interval_s, minutes_max) in SPEEDS {
        let (mut stops, mut slow) = (Vec::new(), Vec::new());
        for _ in 0..workers_per_speed {
            let interval_ms = interval_s as f64 * 1_000.0;
            let mut rig = Rig { random, interval_ms, factor: 1.0, ..Rig::default() };
            false_alarms += rig.false_alarms();
            random = rig.random;
            stops.push(rig.minutes_until_offline());
            slow.extend(rig.minutes_until_slowdown_detected());
        }
        stops.sort_unstable();
        slow.sort_unstable();
        let (median, longest) = (stops[stops.len() / 2], stops[stops.len() - 1]);
        println!(
            "a share every {interval_s} s: a stop is told after {median} min (at most {longest}); \
             a quarter of the speed for {} of {workers_per_speed}, after {:?} min",
            slow.len(),
            slow.get(slow.len() / 2),
        );
        assert!(median <= minutes_max && longest <= 2 * minutes_max);
        assert!(interval_s > 60 || slow.len() as u64 == workers_per_speed);
    }
    println!("false alarms in {DAYS} days: {false_alarms}");
    assert!(false_alarms <= 1);
}

#[test]
fn rare_heavy_share_does_not_trigger_low_hashrate() {
    let (small, heavy) = (Tally::new(600, 600_000, 0), Tally::new(1, 30_000_000, 0));
    let mut history = History::default();
    for span in 0..3 * USUAL_SPANS {
        history.push(if span % 12 == 0 { small + heavy } else { small });
        assert!(!is_bad(history.low_work(50, USUAL_SPANS)), "{span}");
    }
}
