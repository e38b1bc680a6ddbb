//! Selects the page that a notification links to.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use raftpool_ledger::command::{NotificationEvent, NotificationKind, SecurityEvent};
use raftpool_ledger::text::is_plain;
use raftpool_ledger::view::Notification;

const ALERTS: &str = "/account/notifications";
const WORKERS: &str = "/account/workers";
/// A worker's name is untrusted, so it must not terminate the link or look like a host name.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-');

/// Returns the page's path, with a leading slash. `coin_name` is `None` for the default coin.
pub(crate) fn page_path(notification: &Notification, coin_name: Option<&str>) -> String {
    let is_bounce = |it: &NotificationEvent| it.security() == SecurityEvent::ContactBounced;
    let path = match notification.kind() {
        NotificationKind::Security if notification.facts.iter().all(is_bounce) => ALERTS.into(),
        NotificationKind::NewLogIn | NotificationKind::Security => "/account/settings".into(),
        NotificationKind::BlockFound if notification.facts.iter().any(|it| it.miner.is_empty()) => {
            "/blocks".into()
        }
        NotificationKind::WorkerSilent
        | NotificationKind::WorkerBack
        | NotificationKind::LowWork
        | NotificationKind::Refusals => workers_path(notification),
        NotificationKind::Overflow | NotificationKind::Alarm => ALERTS.into(),
        _ => "/account".into(),
    };
    match coin_name {
        Some(name) => format!("/coins/{name}{path}"),
        None => path,
    }
}

/// Returns the most specific page that shows every worker in the notification.
fn workers_path(notification: &Notification) -> String {
    let facts = &notification.facts;
    let Some(first) = facts.first().filter(|_| notification.more == 0) else {
        return WORKERS.into();
    };
    if first.miner.is_empty() || facts.iter().any(|fact| fact.miner != first.miner) {
        return WORKERS.into();
    }
    let (address, name) = (&first.miner, first.worker());
    // Browsers resolve dot segments even when they are percent-encoded.
    let has_page = is_plain(name) && !name.trim_matches('.').is_empty();
    if has_page && facts.iter().all(|fact| fact.worker == first.worker) {
        format!("/miner/{address}/{}", utf8_percent_encode(name, ESCAPED))
    } else {
        format!("/miner/{address}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(workers: &[(&str, &str)]) -> String {
        let fact = |(miner, worker): &(&str, &str)| NotificationEvent {
            miner: (*miner).into(),
            worker: Some((*worker).into()),
            ..NotificationEvent::default()
        };
        let notification = Notification {
            kind: NotificationKind::WorkerSilent.into(),
            facts: workers.iter().map(fact).collect(),
            ..Notification::default()
        };
        page_path(&notification, None)
    }

    #[test]
    fn link_targets_narrowest_page_listing_all_workers() {
        assert_eq!(path(&[("a", "rack2-02")]), "/miner/a/rack2-02");
        assert_eq!(path(&[("a", "x.y/ä ?")]), "/miner/a/x%2Ey%2F%C3%A4%20%3F");
        assert_eq!(path(&[("a", "")]), "/miner/a");
        assert_eq!(path(&[("a", "..")]), "/miner/a");
        assert_eq!(path(&[("a", "x"), ("a", "y")]), "/miner/a");
        assert_eq!(path(&[("a", "x"), ("b", "x")]), "/account/workers");
    }

    #[test]
    fn block_links_to_the_account_only_if_it_names_a_miner() {
        for (miner, expected) in [("a", "/account"), ("", "/blocks")] {
            let notification = Notification {
                kind: NotificationKind::BlockFound.into(),
                facts: vec![NotificationEvent {
                    miner: miner.into(),
                    ..NotificationEvent::default()
                }],
                ..Notification::default()
            };
            assert_eq!(page_path(&notification, None), expected);
        }
    }
}
