//! When the absence of a finding proves that it has ended (guarantee P17).

use raftpool_alarms::{Alert, Check, Subject};
use raftpool_base::time::MINUTE_MS;
use raftpool_health::{Assessment, HealthFinding, NodeHealth};
use raftpool_ledger::coin::Coin;

use crate::support::{NOW_MS, cluster};

fn finding(subject: impl Into<Subject>) -> HealthFinding {
    HealthFinding::new(subject, None, "the details")
}

#[test]
fn problem_persists_while_another_replaces_it_or_prevents_its_check() {
    let may_persist = |earlier: Subject, current: Subject| {
        let mut status = cluster(NodeHealth::default());
        status.findings = vec![finding(current)];
        Assessment::new(&status, &Coin::default()).may_persist(&finding(earlier))
    };
    for (hidden, successor) in [
        (Alert::DiskLow.into(), Alert::DiskFull),
        (Alert::CertificateExpiring.into(), Alert::CertificateExpired),
        (Alert::ReserveLow.into(), Alert::ReserveExhausted),
        (Alert::HashrateDrop.into(), Alert::NoSharesAccepted),
        (Alert::TemplateStale.into(), Alert::JobsStopped),
        (Alert::MixedVersions.into(), Alert::NodeDown),
        (Check::NotServing.into(), Alert::JobsStopped),
        (Check::AwaitsRecovery.into(), Alert::PayoutsPaused),
        (Alert::PayoutStuck.into(), Alert::PayoutsPaused),
    ] {
        assert!(may_persist(hidden, successor.into()), "{hidden:?}");
        assert!(!may_persist(successor.into(), hidden), "{successor:?}");
    }
}

#[test]
fn election_postpones_the_evidence_only_for_the_leaders_findings() {
    let (status, coin) = (cluster(NodeHealth::default()), Coin::default());
    let assessment = Assessment::new(&status, &coin);
    let elected_at_ms = NOW_MS + MINUTE_MS;
    let checked_at_ms = |it: HealthFinding| assessment.checked_at_ms(&it, NOW_MS, elected_at_ms);
    assert_eq!(checked_at_ms(finding(Check::WalletCheck)), elected_at_ms + 5 * MINUTE_MS);
    assert_eq!(checked_at_ms(finding(Alert::DiskLow)), NOW_MS);
}
