use std::time::Duration;

use super::*;

fn report(fill: impl FnOnce(&mut Tally)) -> LoadReport {
    let config = LoadConfig {
        connections: 4,
        rate: Rate::PerSecond(10.0),
        ..LoadConfig::new(vec!["127.0.0.1:1".parse().unwrap()], "xet:a".into())
    };
    let mut tally = Tally::default();
    fill(&mut tally);
    let delay = Quantiles { count: 4, p99_ms: 7.0, max_ms: 9.0, ..Quantiles::default() };
    let job = |number, miners| JobReport { pool: "127.0.0.1:1".into(), number, miners, delay };
    LoadReport::new(Measurements {
        config: &config,
        tally,
        jobs: vec![job(2, 1), job(3, 4)],
        connecting: Duration::from_secs(1),
        measured: Duration::from_secs(2),
        connected: 4,
        connected_at_end: 3,
        costs: [ResourceUsage::default(); 3],
        cores: 2,
    })
}

fn rejected(code: i64) -> ShareResult {
    ShareResult::Rejected { code: Some(code), message: "no".into() }
}

#[test]
fn response_is_expected_only_if_it_matches_share_kind() {
    let took = Duration::from_millis(5);
    let report = report(|tally| {
        for (kind, result) in [
            (ShareKind::Valid, ShareResult::Accepted),
            (ShareKind::Valid, rejected(21)),
            (ShareKind::Stale, rejected(21)),
            (ShareKind::Stale, rejected(22)),
            (ShareKind::Low, ShareResult::Accepted),
            (ShareKind::Low, rejected(23)),
        ] {
            *tally.sent.entry(kind).or_default() += 1;
            tally.record_response(kind, result, took);
        }
    });
    assert_eq!(report.unexpected(), 3);
    assert_eq!((report.accepted(), report.accepted_per_second), (2, 1.0));
    assert_eq!(report.shares[&ShareKind::Stale].unexpected, 1);
    assert!((4.9..5.1).contains(&report.latency.p50_ms));
    assert!(report.warnings.iter().any(|one| one.contains("3 responses")));
    let text = report.to_string();
    assert!(text.contains("21 no  <- unexpected"), "{text}");
    let json = serde_json::to_string(&report).unwrap();
    assert_eq!(serde_json::from_str::<LoadReport>(&json).unwrap(), report);
}

#[test]
fn fan_out_ignores_jobs_that_few_miners_received() {
    let fan_out = report(|_| {}).fan_out;
    assert_eq!((fan_out.jobs, fan_out.p99_ms, fan_out.last_ms), (1, 7.0, 9.0));
}

#[test]
fn generator_lag_is_reported_as_bottleneck() {
    let late = |lag_ms, latency_ms| {
        report(|tally| {
            tally.lag.record(Duration::from_millis(lag_ms));
            tally.accepted.record(Duration::from_millis(latency_ms));
        })
        .own
        .is_bottleneck
    };
    assert!(!late(1, 2), "a timer is as late as this");
    assert!(late(50, 60));
    assert!(!late(50, 5_000), "the pool was far slower");
}
