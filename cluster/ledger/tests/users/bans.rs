//! Tests of operator bans on workers, addresses and networks.

use raftpool_ledger::bans::{BROAD_BANS_MAX, BanTarget};
use raftpool_ledger::view;

use super::books::*;

fn impose(miner: &str, worker: &str, network: &str, until_ms: u64) -> Body {
    Body::ImposeBan(ImposeBan {
        miner: miner.into(),
        worker: worker.into(),
        network: network.into(),
        reason: "abuse".into(),
        until_ms,
    })
}

fn lift(miner: &str, network: &str) -> Body {
    Body::LiftBroadBan(LiftBroadBan {
        miner: miner.into(),
        network: network.into(),
        reason: "resolved".into(),
    })
}

fn expiry(books: &Books, miner: &str, worker: &str) -> Option<u64> {
    let ban = books.view().ban(miner, worker, books.now_ms).unwrap();
    ban.map(|ban| ban.until_ms)
}

fn is_ip_banned(books: &Books, ip: &str) -> bool {
    let ban = books.view().network_ban(ip.parse().unwrap(), books.now_ms);
    ban.unwrap().is_some()
}

fn last_change(books: &Books) -> view::Change {
    books.view().audits(None, 1).unwrap().remove(0).change
}

#[test]
fn an_address_ban_covers_every_worker_name_and_the_longer_ban_counts() {
    let mut books = Books::new();
    let (soon, late) = (books.now_ms + HOUR_MS, books.now_ms + DAY_MS);
    books.done(impose("a", "w", "", late));
    let change = last_change(&books);
    assert!(matches!(change, view::Change::WorkerBanned { .. }));
    books.done(impose("a", "", "", soon));
    books.done(impose("a", "", "", soon - 1));
    assert_eq!(expiry(&books, "a", "w"), Some(late));
    assert_eq!(expiry(&books, "a", "renamed"), Some(soon));
    assert_eq!(expiry(&books, "b", "w"), None);

    books.done(lift("a", ""));
    let target = BanTarget::Address("a".into());
    assert_eq!(last_change(&books), view::Change::BroadBanLifted { target });
    assert_eq!(expiry(&books, "a", "renamed"), None);
    assert_eq!(expiry(&books, "a", "w"), Some(late));
    let rejected = Outcome::Rejected(Rejection::NoBroadBan("a".into()));
    assert_eq!(books.run(lift("a", "")), rejected);
}

#[test]
fn a_network_ban_covers_its_addresses_until_it_is_lifted_or_expires() {
    let mut books = Books::new();
    let until_ms = books.now_ms + HOUR_MS;
    books.done(impose("", "", "203.0.113.0/24", until_ms));
    books.done(impose("", "", "2001:db8:1::/48", until_ms));
    for ip in ["203.0.113.255", "::ffff:203.0.113.1", "2001:db8:1:ffff::1"] {
        assert!(is_ip_banned(&books, ip), "{ip}");
    }
    for ip in ["203.0.114.0", "203.0.112.255", "2001:db8:2::1"] {
        assert!(!is_ip_banned(&books, ip), "{ip}");
    }
    books.done(lift("", "203.0.113.0/24"));
    assert!(!is_ip_banned(&books, "203.0.113.255"));
    books.now_ms = until_ms;
    assert!(!is_ip_banned(&books, "2001:db8:1:ffff::1"));

    let until_ms = until_ms + HOUR_MS;
    books.invalid(impose("", "", "10.0.0.0/8", until_ms), "network");
    books.invalid(impose("a", "", "203.0.113.7", until_ms), "network");
    books.invalid(impose("", "w", "203.0.113.7", until_ms), "miner");
    books.invalid(impose("", "", "", until_ms), "miner");
    books.invalid(impose("a", "", "", 1), "until_ms");
}

/// Promise P1: a share that was verified before the ban is still credited after it.
#[test]
fn a_banned_address_keeps_its_work_and_shares_in_flight_are_credited() {
    let mut books = Books::new();
    let miner = |books: &Books| books.view().miner("a").unwrap().unwrap();
    let before = miner(&books);
    books.done(impose("a", "", "", books.now_ms + HOUR_MS));
    assert_eq!(miner(&books), before);
    books.work("a", &["w"]);
    assert_eq!(miner(&books).shares, before.shares + 1);
}

#[test]
fn broad_bans_are_limited_and_expired_ones_make_room() {
    let mut books = Books::new();
    let until_ms = books.now_ms + HOUR_MS;
    for number in 0..BROAD_BANS_MAX {
        books.done(impose(&format!("miner {number}"), "", "", until_ms));
    }
    let places = BROAD_BANS_MAX;
    let full = Outcome::Rejected(Rejection::BansFull { places });
    assert_eq!(books.run(impose("a", "", "", until_ms)), full);
    books.done(impose("a", "w", "", until_ms));
    books.now_ms = until_ms;
    books.done(impose("a", "", "", until_ms + 1));
    assert_eq!(books.view().broad_bans(0).unwrap().len(), 1);
}

#[test]
fn a_rewind_keeps_the_duration_of_a_broad_ban() {
    let mut books = Books::new();
    let now_ms = books.now_ms;
    books.now_ms += 100 * DAY_MS;
    books.done(impose("a", "", "", books.now_ms + HOUR_MS));
    books.now_ms = now_ms;
    books.done(Body::RewindTime(RewindTime { time_ms: now_ms, reason: "test".into() }));
    assert_eq!(expiry(&books, "a", "w"), Some(now_ms + HOUR_MS));
}
