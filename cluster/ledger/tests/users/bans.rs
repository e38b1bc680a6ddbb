//! Tests of operator bans on workers, addresses and networks.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::bans::BROAD_BANS_MAX;
use raftpool_ledger::view;

use super::fixture::*;

fn create_ban(miner: &str, worker: &str, network: &str, until_ms: u64) -> Body {
    Body::ImposeBan(ImposeBan {
        miner: miner.into(),
        worker: worker.into(),
        network: network.into(),
        reason: "abuse".into(),
        until_ms,
    })
}

fn lift_ban(miner: &str, network: &str) -> Body {
    Body::LiftBroadBan(LiftBroadBan {
        miner: miner.into(),
        network: network.into(),
        reason: "resolved".into(),
    })
}

fn expiry(ledger: &TestLedger, miner: &str, worker: &str) -> Option<u64> {
    let ban = ledger.view().ban(miner, worker, ledger.now_ms).unwrap();
    ban.map(|ban| ban.until_ms)
}

fn is_ip_banned(ledger: &TestLedger, ip: &str) -> bool {
    let ban = ledger.view().network_ban(ip.parse().unwrap(), ledger.now_ms);
    ban.unwrap().is_some()
}

fn last_change(ledger: &TestLedger) -> view::Change {
    ledger.view().audits(None, 1).unwrap().remove(0).change
}

#[test]
fn address_ban_covers_all_workers_and_the_longer_ban_wins() {
    let mut ledger = TestLedger::new();
    let soon = ledger.now_ms + HOUR_MS;
    let late = ledger.now_ms + DAY_MS;
    ledger.apply_ok(create_ban("a", "w", "", late));
    let change = last_change(&ledger);
    assert!(matches!(change, view::Change::WorkerBanned(_)));
    ledger.apply_ok(create_ban("a", "", "", soon));
    ledger.apply_ok(create_ban("a", "", "", soon - 1));
    assert_eq!(expiry(&ledger, "a", "w"), Some(late));
    assert_eq!(expiry(&ledger, "a", "renamed"), Some(soon));
    assert_eq!(expiry(&ledger, "b", "w"), None);

    ledger.apply_ok(lift_ban("a", ""));
    assert!(matches!(last_change(&ledger), view::Change::BroadBanLifted(it) if it.miner == "a"));
    assert_eq!(expiry(&ledger, "a", "renamed"), None);
    assert_eq!(expiry(&ledger, "a", "w"), Some(late));
    let rejected = Outcome::Rejected(Rejection::NoBroadBan("a".into()));
    assert_eq!(ledger.run(lift_ban("a", "")), rejected);
}

#[test]
fn a_network_ban_covers_its_addresses_until_it_is_lifted_or_expires() {
    let mut ledger = TestLedger::new();
    let until_ms = ledger.now_ms + HOUR_MS;
    ledger.apply_ok(create_ban("", "", "203.0.113.0/24", until_ms));
    ledger.apply_ok(create_ban("", "", "2001:db8:1::/48", until_ms));
    for ip in ["203.0.113.255", "::ffff:203.0.113.1", "2001:db8:1:ffff::1"] {
        assert!(is_ip_banned(&ledger, ip), "{ip}");
    }
    for ip in ["203.0.114.0", "203.0.112.255", "2001:db8:2::1"] {
        assert!(!is_ip_banned(&ledger, ip), "{ip}");
    }
    ledger.apply_ok(lift_ban("", "203.0.113.0/24"));
    assert!(!is_ip_banned(&ledger, "203.0.113.255"));
    ledger.now_ms = until_ms;
    assert!(!is_ip_banned(&ledger, "2001:db8:1:ffff::1"));

    let until_ms = until_ms + HOUR_MS;
    ledger.assert_invalid(create_ban("", "", "10.0.0.0/8", until_ms), "network");
    ledger.assert_invalid(create_ban("a", "", "203.0.113.7", until_ms), "network");
    ledger.assert_invalid(create_ban("", "w", "203.0.113.7", until_ms), "miner");
    ledger.assert_invalid(create_ban("", "", "", until_ms), "miner");
    ledger.assert_invalid(create_ban("a", "", "", 1), "until_ms");
}

/// Guarantee P1: a share that was verified before the ban is still credited after it.
#[test]
fn ban_keeps_past_work_and_credits_shares_in_flight() {
    let mut ledger = TestLedger::new();
    let miner = |ledger: &TestLedger| ledger.view().miner("a").unwrap().unwrap();
    let before = miner(&ledger);
    ledger.apply_ok(create_ban("a", "", "", ledger.now_ms + HOUR_MS));
    assert_eq!(miner(&ledger), before);
    ledger.work("a", &["w"]);
    assert_eq!(miner(&ledger).shares, before.shares + 1);
}

#[test]
fn broad_bans_are_limited_and_expired_ones_are_evicted() {
    let mut ledger = TestLedger::new();
    let until_ms = ledger.now_ms + HOUR_MS;
    for number in 0..BROAD_BANS_MAX {
        ledger.apply_ok(create_ban(&format!("miner {number}"), "", "", until_ms));
    }
    let slots = BROAD_BANS_MAX;
    let full = Outcome::Rejected(Rejection::BansFull { limit: slots });
    assert_eq!(ledger.run(create_ban("a", "", "", until_ms)), full);
    ledger.apply_ok(create_ban("a", "w", "", until_ms));
    ledger.now_ms = until_ms;
    ledger.apply_ok(create_ban("a", "", "", until_ms + 1));
    assert_eq!(ledger.view().broad_bans(0).unwrap().len(), 1);
}

#[test]
fn a_rewind_keeps_the_duration_of_a_broad_ban() {
    let mut ledger = TestLedger::new();
    let now_ms = ledger.now_ms;
    ledger.now_ms += 100 * DAY_MS;
    ledger.apply_ok(create_ban("a", "", "", ledger.now_ms + HOUR_MS));
    ledger.now_ms = now_ms;
    ledger.apply_ok(Body::RewindTime(RewindTime { time_ms: now_ms, reason: "test".into() }));
    assert_eq!(expiry(&ledger, "a", "w"), Some(now_ms + HOUR_MS));
}
