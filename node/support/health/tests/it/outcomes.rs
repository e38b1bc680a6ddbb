//! The thresholds at which lost shares and miners are reported.

use raftpool_base::time::HOUR_MS;
use raftpool_health::outcomes::{Loss, MinerSample, Outcomes, Presence, ShareSample, WorkMonitor};
use raftpool_ledger::command::RejectReason;

const DIFFICULTY: f64 = 1_000.0;
const SHARE_INTERVAL_MS: u64 = 10_000;
const LAST_SHARE_MS: u64 = 12 * SHARE_INTERVAL_MS;
const OVERDUE_AT_MS: u64 = LAST_SHARE_MS + 18 * SHARE_INTERVAL_MS + 1;

#[test]
fn rejections_are_reported_while_they_are_lasting_costly_and_significant() {
    for (accepted, history, expected) in [
        (1_000, "rrr......", "..!!!!!.."),
        (1_000, "...rr...", "........"),
        (1_000, "cccccc", "......"),
        (20, "rrrrrr", ".....!"),
    ] {
        assert_eq!(alerts(accepted, history, |it| it.rejected), expected, "{history}");
    }
}

#[test]
fn delays_are_reported_after_a_slow_minute_with_enough_shares() {
    for (accepted, history, expected) in [
        (1_000, "...sss...", ".....!!!."),
        (1_000, "...ss...", "........"),
        (10, "ssssss", ".....!"),
    ] {
        assert_eq!(alerts(accepted, history, |it| it.delayed), expected, "{history}");
    }
}

#[test]
fn loss_states_the_affected_part_and_the_hashrate() {
    let loss = |percent| Some(Loss { percent, hashrate: 50_000 });
    let expected = Outcomes {
        accepted_shares: 3_000,
        rejected_shares: 750,
        response_ms: 7,
        reject_reason: Some("stale".into()),
        rejected: loss(20),
        ..Outcomes::default()
    };
    assert_eq!(replay(1_000, "rrr")[2], expected);
    assert_eq!(replay(1_000, "sss")[2].delayed, loss(100));
}

#[test]
fn miners_have_vanished_only_if_several_stop_and_mine_nowhere_else() {
    for (miners, presence, expected) in [
        (3, Presence::Gone, Some(100)),
        (3, Presence::Elsewhere, None),
        (2, Presence::Gone, None),
        (2, Presence::Connected, Some(100)),
        (1, Presence::Connected, None),
    ] {
        let mut monitor = with_steady_miners(miners);
        let percents = [OVERDUE_AT_MS - 1, OVERDUE_AT_MS].map(|now_ms| {
            let outcomes = monitor.evaluate(now_ms, SHARE_INTERVAL_MS, |_, _| presence);
            outcomes.vanished.map(|loss| loss.percent)
        });
        assert_eq!(percents, [None, expected], "{miners} {presence:?}");
    }
}

#[test]
fn vanished_miners_are_reported_for_six_hours() {
    let mut monitor = with_steady_miners(3);
    let last_ms = OVERDUE_AT_MS + 6 * HOUR_MS;
    let reported = [OVERDUE_AT_MS, last_ms - 1, last_ms, last_ms + 1].map(|now_ms| {
        monitor.evaluate(now_ms, SHARE_INTERVAL_MS, |_, _| Presence::Gone).vanished.is_some()
    });
    assert_eq!(reported, [true, true, true, false]);
}

/// Marks each step of a history at which the loss is reported with `!`.
fn alerts(accepted: u64, history: &str, loss: fn(&Outcomes) -> Option<Loss>) -> String {
    replay(accepted, history).iter().map(|it| loss(it).map_or('.', |_| '!')).collect()
}

/// Returns the outcomes after each step of 20 seconds, in which `accepted` shares arrive. A step
/// has rejections (`r`), cheap rejections (`c`), slow responses (`s`) or no fault (`.`).
fn replay(accepted: u64, history: &str) -> Vec<Outcomes> {
    let mut monitor = WorkMonitor::default();
    let mut outcomes = Vec::new();
    let work = accepted as f64 * DIFFICULTY;
    for (step, fault) in (1..).zip(history.chars()) {
        let healthy = ShareSample {
            accepted,
            work,
            work_squares: work * DIFFICULTY,
            response_ms: 7 * accepted,
            ..ShareSample::default()
        };
        let rejected = [(RejectReason::Stale, accepted / 4)].into();
        let sample = match fault {
            'r' => ShareSample { rejected, lost_work: 0.1 * work, ..healthy },
            'c' => ShareSample { rejected, lost_work: 0.04 * work, ..healthy },
            's' => ShareSample { slow_work: work, ..healthy },
            _ => healthy,
        };
        let now_ms = step * 20_000;
        monitor.record(now_ms, sample, []);
        outcomes.push(monitor.evaluate(now_ms, SHARE_INTERVAL_MS, |_, _| Presence::Gone));
    }
    outcomes
}

/// Returns a monitor whose miners have worked equally until [`LAST_SHARE_MS`].
fn with_steady_miners(count: u64) -> WorkMonitor {
    let mut monitor = WorkMonitor::default();
    for step in 1..=LAST_SHARE_MS / SHARE_INTERVAL_MS {
        let miners = (0..count).map(|number| MinerSample {
            address: format!("xet:{number}").into(),
            accepted: 1,
            work: DIFFICULTY,
            failing_work: 0.0,
        });
        monitor.record(step * SHARE_INTERVAL_MS, ShareSample::default(), miners);
    }
    monitor
}
