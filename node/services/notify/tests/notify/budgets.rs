//! Tests that neither strangers nor miners can use up the messages that alarms need.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AddContact, Channel, CredentialKind, Finding, NotificationEvent, NotificationKind,
    RaiseNotifications,
};
use raftpool_ledger::view::NotificationState::{Dropped, Sent, Waiting};
use raftpool_ledger::{Cluster, Outcome, Rule, compose, testing};
use raftpool_notify::{Contact, Transport};
use serde_json::json;

use crate::internet::{Reply, config, contact, contact_at};
use crate::pool::{DAY_MINUTES, Pool, address, session};
use crate::watcher::grant_operator_role;

const OPERATOR: u64 = 1;
const SINCE: u32 = Rule::AlarmBudgets.version();

/// Creates the operator and miners up to the ID `last`, on days before the current one.
async fn pool(version: u32, daily_max: u32, last: u64, contact: &Contact) -> Pool {
    let mut config = config();
    config.sms.as_mut().unwrap().daily_max = daily_max;
    let pool = Pool::at_version(config, version).await;
    for user in OPERATOR..=last {
        pool.account(user, contact);
        pool.advance_minutes(if user % 20 == 0 || user == last { DAY_MINUTES } else { 0 });
    }
    grant_operator_role(&pool);
    pool
}

fn raise_alarm(pool: &Pool) {
    let name = format!("{}/NodeDown", pool.cluster.proposal_count());
    let (kind, text) = (NotificationKind::Alarm.into(), "A node is down.".into());
    let fact = NotificationEvent { kind, name: name.clone(), text, ..NotificationEvent::default() };
    let findings = vec![Finding {
        user_id: OPERATOR,
        key: format!("alarm {name}").into(),
        fact: Some(fact),
        ..Finding::default()
    }];
    let term = pool.cluster.leadership().term;
    pool.apply(Body::RaiseNotifications(RaiseNotifications { term, findings }));
}

/// Requests a code for a new contact, and returns whether the ledger allows it.
fn request_code(pool: &Pool, session: &str, channel: Channel) -> bool {
    let unique = pool.cluster.proposal_count().to_be_bytes().repeat(4);
    let contact = AddContact {
        contact_id: 9_999,
        channel: channel.into(),
        sealed: unique.clone(),
        fingerprint: unique.clone(),
        code_hash: unique.clone(),
        network_hash: unique,
        sms_per_day_max: 200,
    };
    let body = testing::as_user(session, Change::AddContact(contact));
    let done = pool.cluster.propose_now(compose("test", pool.now_ms(), body)).unwrap();
    !matches!(done.outcome, Outcome::Rejected(_))
}

/// Lets 60 new accounts request codes until they are rejected, and returns the number of codes.
fn flood(pool: &Pool, channel: Channel) -> usize {
    let codes = (1_000..1_060).map(|user| {
        pool.apply(testing::register_user(user, &session(user), &session(user)));
        (0..).take_while(|_| request_code(pool, &session(user), channel)).count()
    });
    codes.sum()
}

async fn exhausted(pool: &Pool) -> String {
    pool.send().await;
    pool.service().metrics.exhausted().unwrap_or_default()
}

#[tokio::test]
async fn flood_of_sms_codes_stops_neither_alarms_nor_miners_alerts() {
    for (version, codes, state) in [(SINCE - 1, 200, Dropped), (SINCE, 20, Sent)] {
        let pool = pool(version, 200, 2, &contact(Transport::Sms)).await;
        assert_eq!(flood(&pool, Channel::Sms), codes);
        raise_alarm(&pool);
        pool.raise(2, "rig");
        let is_reported = exhausted(&pool).await.contains("20 verification and test messages");
        assert_eq!([OPERATOR, 2].map(|user| pool.newest(user).state()), [state; 2]);
        assert_eq!(is_reported, version == SINCE);
        pool.apply(testing::log_in(OPERATOR, CredentialKind::Session, "fresh"));
        assert_eq!(request_code(&pool, "fresh", Channel::Sms), version == SINCE);
        pool.advance_minutes(DAY_MINUTES);
        assert_eq!(exhausted(&pool).await, "");
    }
}

#[tokio::test]
async fn logins_of_accounts_that_track_no_address_count_as_strangers() {
    let pool = pool(SINCE, 20, 5, &contact(Transport::Sms)).await;
    for user in 3..=5 {
        pool.change(user, Change::UnfollowAddress(address(user)));
        for login in 0..5 {
            pool.apply(testing::log_in(user, CredentialKind::Session, &format!("{user} {login}")));
            pool.send().await;
        }
    }
    assert_eq!(pool.internet.take().len(), 2);
    pool.raise(2, "rig");
    pool.send().await;
    assert_eq!(pool.delivery_outcome(2), (1, Sent));
}

#[tokio::test]
async fn alarms_keep_a_fifth_of_the_sms_and_then_wait_for_the_next_day() {
    let pool = pool(SINCE, 60, 51, &contact(Transport::Sms)).await;
    (2..=51).for_each(|user| pool.raise(user, "rig"));
    pool.send().await;
    assert_eq!(pool.delivery_outcome(51), (48, Dropped));
    assert!(exhausted(&pool).await.contains("48 SMS messages across the pool"));
    for outcome in [(1, Sent); 12].into_iter().chain([(0, Waiting)]) {
        raise_alarm(&pool);
        pool.send().await;
        assert_eq!(pool.delivery_outcome(OPERATOR), outcome);
    }
    assert!(exhausted(&pool).await.contains("12 SMS messages reserved for alarms"));
    pool.advance_minutes(DAY_MINUTES / 2);
    pool.send().await;
    assert_eq!(pool.delivery_outcome(OPERATOR), (1, Sent));
}

#[tokio::test]
async fn codes_and_miners_leave_part_of_ntfy_shs_250_messages_to_alarms() {
    // A server of one's own has no daily limit by default.
    for (host, sent) in [("ntfy.sh", 175), ("ntfy.test", 260)] {
        let topic = contact_at(Transport::Ntfy, &format!("https://{host}/rigs"));
        let pool = pool(SINCE, 200, 21, &topic).await;
        assert_eq!(flood(&pool, Channel::Ntfy), 25);
        for round in 0..13 {
            (2..=21).for_each(|user| pool.raise(user, &format!("rig{round}")));
            pool.send().await;
            pool.advance_minutes(5);
        }
        assert_eq!(pool.internet.take().len(), sent, "{host}");
        raise_alarm(&pool);
        let is_reported = exhausted(&pool).await.contains("200 ntfy messages across the pool");
        assert_eq!(pool.delivery_outcome(OPERATOR), (1, Sent));
        assert_eq!(is_reported, host == "ntfy.sh");
        pool.advance_minutes(DAY_MINUTES / 2);
        pool.send().await;
        assert_eq!(pool.newest(21).state(), Sent);
    }
}

#[tokio::test]
async fn message_to_ntfy_sh_is_retried_on_the_day_of_its_failure() {
    let pool = pool(SINCE, 200, 2, &contact_at(Transport::Ntfy, "https://ntfy.sh/rigs")).await;
    pool.raise(2, "rig");
    pool.internet.reply(Reply::Json(503, json!({})));
    for state in [Waiting, Sent] {
        pool.send().await;
        assert_eq!(pool.delivery_outcome(2), (1, state));
        pool.advance_minutes(60);
    }
}

#[tokio::test]
async fn alarm_does_not_wait_behind_the_miners_backlog() {
    let pool = pool(SINCE, 200, 71, &contact(Transport::Ntfy)).await;
    (2..=71).for_each(|user| pool.raise(user, "rig"));
    raise_alarm(&pool);
    pool.send().await;
    // The alarm is in the first batch, and the miners get the rest of their 50 of the burst of 60.
    assert_eq!(pool.delivery_outcome(OPERATOR), (50, Sent));
    raise_alarm(&pool);
    pool.send().await;
    assert_eq!(pool.delivery_outcome(OPERATOR), (1, Sent));
}
