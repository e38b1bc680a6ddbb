//! Examples of what an operator reads after restarts, failed deliveries and changes of contacts.

use raftpool_alarms::AlarmKind;
use raftpool_health::ClusterNode;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{
    ChangeContact, Channel, CredentialKind, Finding, NotificationEvent, NotificationKind,
    RaiseNotifications,
};
use raftpool_ledger::testing;
use raftpool_secrets::Purpose;
use serde_json::json;

use super::fixture::{Fixture, healthy, raise, stop, stop_all_daemons};
use super::{NODE_DOWN, PAYOUT_STUCK, stall_payouts};
use crate::internet::{Reply, WEBHOOK_SECRET};
use crate::pool::keys;

const DISK_FULL: &str = "CRITICAL: A disk is almost full (node 2)";

fn fill_disk(nodes: &mut [ClusterNode]) {
    raise(&mut nodes[1], AlarmKind::DiskFull);
}

#[tokio::test]
async fn resolution_says_what_is_still_open_and_an_outage_comes_first() {
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(360, |nodes| stop(&mut nodes[2])).await, [NODE_DOWN]);
    let both = |nodes: &mut [ClusterNode]| {
        stop(&mut nodes[2]);
        fill_disk(nodes);
    };
    assert_eq!(fixture.run(120, both).await, [DISK_FULL]);
    let subject =
        "Resolved: A node is unreachable (node 3). Still open: A disk is almost full (node 2)";
    assert_eq!(fixture.run(360, fill_disk).await, [subject]);
    let text = "\
CRITICAL since 30 Mar 12:06 UTC: A disk is almost full (node 2).
node 2: the details. Next step: see `raftpool help DiskFull`.

Resolved on 30 Mar 12:13 UTC: A node is unreachable (node 3).
The problem began on 30 Mar 12:00 UTC.";
    assert_eq!(fixture.last_text(), text);
    assert_eq!(fixture.last_names(), ["3/NodeDown"]);

    let subject = "CRITICAL: Payouts have stopped. Resolved: A disk is almost full (node 2)";
    assert_eq!(fixture.run(360, stall_payouts).await, [PAYOUT_STUCK, subject]);
}

#[tokio::test]
async fn outage_of_another_coin_is_in_the_subject() {
    let mut fixture = Fixture::new().await;
    fixture.pool.apply(testing::add_coin(testing::sample_coin(), testing::sample_coin_settings()));
    assert_eq!(fixture.run(120, fill_disk).await, [DISK_FULL]);
    fixture.pool.host.statuses.lock().insert(testing::SAMPLE_COIN, fixture.status(stall_payouts));
    let subjects = [
        "[Monero] CRITICAL: Payouts have stopped. A payout is stuck",
        "CRITICAL: [Monero] Payouts have stopped. Resolved: A disk is almost full (node 2)",
    ];
    assert_eq!(fixture.run(360, healthy).await, subjects);
}

#[tokio::test]
async fn outage_that_no_mail_could_report_is_one_message_afterwards() {
    let mut fixture = Fixture::new().await;
    fixture.pool.internet.set_down(true);
    fixture.run_silently(3_600, stop_all_daemons).await;
    fixture.run_silently(600, healthy).await;
    fixture.pool.internet.set_down(false);
    let subject = "Resolved: Miners can mine again. Payouts are running again";
    assert_eq!(fixture.run(120, healthy).await, [subject]);
    let start =
        "Resolved on 30 Mar 13:02 UTC: Miners can mine again.\nThe problem began on 30 Mar 12:00";
    assert!(fixture.last_text().starts_with(start), "{}", fixture.last_text());
    assert!(fixture.last_text().contains("A daemon is not working (nodes 1, 2, 3)"));
    fixture.run_silently(3_600, healthy).await;
}

#[tokio::test]
async fn alarm_that_may_have_arrived_is_repeated_less_often() {
    let mut fixture = Fixture::new().await;
    (0..20).for_each(|_| fixture.pool.internet.reply(Reply::Drop));
    // After 1, 2, 4, 8, 16, 31 and 46 minutes.
    assert_eq!(fixture.run(3_600, fill_disk).await, [DISK_FULL; 7]);
}

#[tokio::test]
async fn restarted_node_resolves_nothing_before_it_has_checked() {
    let mut fixture = Fixture::new().await;
    let fault = |nodes: &mut [ClusterNode]| raise(&mut nodes[1], AlarmKind::ArchiveCopies);
    assert_eq!(fixture.run(660, fault).await.len(), 1);
    let started_at_ms = Some(fixture.pool.now_ms() + 1);
    fixture.run_silently(590, |nodes| nodes[1].started_at_ms = started_at_ms).await;
    let subject = "Resolved: Archived history is missing or damaged (node 2)";
    assert_eq!(fixture.run(20, |nodes| nodes[1].started_at_ms = started_at_ms).await, [subject]);
}

#[tokio::test]
async fn alarm_under_a_former_key_is_neither_resolved_nor_repeated_by_an_upgrade() {
    let mut fixture = Fixture::new().await;
    let fact = Some(NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        name: "2/reserve_low".into(),
        ..NotificationEvent::default()
    });
    let key = b"alarm 2/reserve_low".to_vec();
    let findings = vec![Finding { user_id: 1, key, fact, ..Finding::default() }];
    fixture.pool.apply(Body::RaiseNotifications(RaiseNotifications { term: 1, findings }));
    let received = fixture.run(4_000, |nodes| raise(&mut nodes[0], AlarmKind::ReserveLow)).await;
    assert_eq!(received, ["Warning: The PPS and FPPS reserve is low"]);
    assert_eq!(fixture.run(360, healthy).await, ["Resolved: The PPS and FPPS reserve is low"]);
}

#[tokio::test]
async fn muted_suspended_and_bounced_contacts_are_no_recipients() {
    for cause in ["muted", "switched off", "suspended", "bounced"] {
        let mut fixture = Fixture::new().await;
        let pool = &fixture.pool;
        assert_eq!(pool.read(|view| view.alarm_recipients()).len(), 1);
        match cause {
            "muted" => pool.change(1, mute(vec![NotificationKind::Alarm.into()])),
            "switched off" => {
                pool.apply(testing::set_notifications("user1", NotificationKind::Alarm, false))
            }
            "suspended" => pool.apply(testing::manage_user(1, Action::Suspend(true))),
            _ => {
                pool.internet.reply(Reply::Json(410, json!({})));
                fixture.run(120, fill_disk).await;
            }
        }
        assert_eq!(fixture.pool.read(|view| view.alarm_recipients()), [], "{cause}");
    }
}

#[tokio::test]
async fn unmuted_and_new_contacts_receive_what_is_open() {
    let mut fixture = Fixture::new().await;
    fixture.pool.change(1, mute(vec![NotificationKind::Alarm.into()]));
    fixture.run_silently(600, fill_disk).await;
    fixture.pool.change(1, mute(Vec::new()));
    assert_eq!(fixture.run(120, fill_disk).await, [DISK_FULL]);

    let plain = format!("https://hook.test/other\n{WEBHOOK_SECRET}");
    let sealed = keys(1).seal(Purpose::CONTACT, &1_u64.to_be_bytes(), plain.as_bytes(), [0; 32]);
    fixture.pool.apply(testing::log_in(1, CredentialKind::Session, "recent"));
    fixture.pool.apply(testing::add_contact("recent", 2, Channel::Webhook, &sealed));
    fixture.pool.apply(testing::confirm_contact(1, 2));
    let mut received = fixture.run(600, fill_disk).await;
    received.retain(|subject| subject.starts_with("CRITICAL"));
    assert_eq!(received, [DISK_FULL; 2]);
}

fn mute(muted_kinds: Vec<i32>) -> Change {
    Change::ChangeContact(ChangeContact { contact_id: 1, is_on: true, muted_kinds })
}
