//! The verdict on payouts, for members in different states.

use raftpool_alarms::{AlarmKind, Outage, Subject};
use raftpool_health::{Assessment, Health, HealthFinding, NodeHealth, Service, evaluate};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::Provider;
use serde_json::json;

use crate::support::{NOW_MS, cluster, with_fault};

#[test]
fn payouts_need_one_reachable_voter_that_can_pay() {
    for fault in ["wallet_unusable", "no_daemon"] {
        for (is_voter, is_reachable, is_delayed) in
            [(true, true, false), (true, false, true), (false, true, true)]
        {
            let mut status = cluster(NodeHealth::default());
            status.nodes[0].vitals = Some(with_fault(fault));
            status.nodes[1].vitals = Some(with_fault(fault));
            status.nodes[2].vitals = is_reachable.then(NodeHealth::default);
            status.nodes[2].reachable = is_reachable;
            status.nodes[2].is_voter = is_voter;
            assert_eq!(
                Service::of(&status).are_payouts_delayed,
                is_delayed,
                "{fault}, voter: {is_voter}, reachable: {is_reachable}"
            );
        }
    }
}

#[test]
fn provider_that_the_leader_reports_is_delayed_alone_and_is_no_outage() {
    let former_leader =
        NodeHealth { delayed_providers: vec![Provider::Stripe.into()], ..NodeHealth::default() };
    let mut status = cluster(former_leader);
    status.nodes[0].vitals.as_mut().unwrap().delayed_providers = vec![Provider::Paypal.into()];
    evaluate(&mut status, None, NOW_MS);
    let service = Service::of(&status);
    assert!(service.are_payouts_delayed && service.delays(Some(Provider::Paypal)));
    assert_eq!(json!(service.delayed_methods), json!(["paypal"]));

    let coin = Coin::default();
    let assessment = Assessment::new(&status, &coin);
    assert!(!assessment.open.iter().any(HealthFinding::is_outage));
    assert!(!assessment.may_persist(&HealthFinding::new(
        Subject::Outage(Outage::Payouts),
        None,
        ""
    )));
}

#[test]
fn stuck_payout_delays_the_wallet_and_lost_quorum_every_method() {
    let mut status = cluster(with_fault("build_failing"));
    evaluate(&mut status, None, NOW_MS);
    assert_eq!(json!(Service::of(&status).delayed_methods), json!(["wallet"]));
    status.health = Health::NoQuorum;
    assert_eq!(json!(Service::of(&status).delayed_methods), json!(["wallet", "paypal", "stripe"]));
}

#[test]
fn backlog_of_sales_needs_reminders() {
    assert!(
        HealthFinding::new(Subject::Alarm(AlarmKind::SaleBacklog), Some(1), "").needs_reminders()
    );
}
