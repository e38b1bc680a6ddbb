//! A failing link wakes the tasks that send probes and reports.

use futures_util::FutureExt;

use crate::fitness::Fitness;
use crate::network::Purpose;
use crate::network::peer::FitnessReport;

#[tokio::test(start_paused = true)]
async fn failing_inbound_link_starts_probes_without_a_change_of_the_report() {
    let fitness = Fitness::default();
    fitness.assess_links(1, &[2, 3]);
    let before = fitness.own();
    let mut probe = Box::pin(fitness.until_probe_is_needed(2));
    assert!(probe.as_mut().now_or_never().is_none());
    let complaint = FitnessReport { failing_ids: vec![1], ..FitnessReport::default() };
    fitness.record_report(2, Some(complaint));
    fitness.assess_links(1, &[2, 3]);
    assert_eq!(fitness.own(), before);
    assert!(probe.now_or_never().is_some());
}

#[tokio::test(start_paused = true)]
async fn failing_link_to_a_stopped_voter_is_reported_at_once() {
    let fitness = Fitness::default();
    fitness.assess_links(1, &[2, 3]);
    let before = fitness.own();
    let mut report = Box::pin(fitness.until_own_differs(&before));
    assert!(report.as_mut().now_or_never().is_none());
    fitness.record_ping(3, Purpose::Forward, false);
    fitness.assess_links(1, &[2, 3]);
    assert!(report.now_or_never().is_some());
}
