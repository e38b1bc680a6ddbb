//! Tests which kinds of notification wait for the end of quiet hours (guarantee P17).

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{
    Finding, NotificationEvent, NotificationKind, QuietHours, RaiseNotifications, Role,
};
use raftpool_ledger::notifications::{KINDS, is_on_by_default};
use raftpool_ledger::view::NotificationState;
use raftpool_ledger::{Cluster, testing};
use raftpool_notify::Transport;

use crate::pool::Pool;

const URGENT: [NotificationKind; 3] =
    [NotificationKind::Alarm, NotificationKind::NewLogIn, NotificationKind::Security];

fn raise(pool: &Pool, kind: NotificationKind) {
    let finding = Finding {
        user_id: 1,
        key: kind.as_str_name().into(),
        fact: Some(NotificationEvent { kind: kind.into(), ..NotificationEvent::default() }),
        ..Finding::default()
    };
    let term = pool.cluster.leadership().term;
    pool.apply(Body::RaiseNotifications(RaiseNotifications { term, findings: vec![finding] }));
}

#[tokio::test]
async fn quiet_hours_delay_everything_except_alarms_logins_and_security_events() {
    let pool = Pool::with_account(Transport::Webhook).await;
    pool.apply(testing::manage_user(1, Action::SetRole(Role::Viewer.into())));
    pool.deliver_webhooks().await;
    // The clock starts at noon.
    let hours = QuietHours { from_minute: 11 * 60, until_minute: 13 * 60 };
    pool.change(1, Change::SetQuietHours(hours));
    for kind in KINDS.into_iter().filter(|kind| !is_on_by_default(*kind)) {
        pool.switch_on(1, kind);
    }
    for kind in KINDS {
        raise(&pool, kind);
        pool.send().await;
        if !URGENT.contains(&kind) {
            assert_eq!(pool.delivery_outcome(1), (0, NotificationState::Waiting), "{kind:?}");
            pool.advance_minutes(60);
            pool.send().await;
            pool.advance_minutes(23 * 60);
        }
        assert_eq!(pool.delivery_outcome(1), (1, NotificationState::Sent), "{kind:?}");
        assert_eq!(pool.newest(1).kind(), kind);
    }
}
