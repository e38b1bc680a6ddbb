//! Tests of connection limits, rate limits and eviction.

use super::*;
use crate::testing::limits;

fn admit(
    limits: &Arc<ConnectionLimits>,
    ip: &str,
) -> Result<ConnectionPermit, ConnectionRejection> {
    limits.admit_from(ip.parse().unwrap())
}

/// Admits a connection that cannot be evicted.
fn working(limits: &Arc<ConnectionLimits>, ip: &str) -> ConnectionPermit {
    let permit = admit(limits, ip).ok().unwrap();
    permit.ticket().note_work();
    permit
}

#[test]
fn permits_are_limited_in_total_and_per_address_and_released() {
    let limits = limits(|config| {
        (config.section.connections_max, config.section.connections_per_ip_max) = (3, 2);
    });
    let first = working(&limits, "192.0.2.1");
    let _second = working(&limits, "::ffff:192.0.2.1");
    assert_eq!(admit(&limits, "192.0.2.1").err(), Some(ConnectionRejection::AddressFull));
    let _third = working(&limits, "192.0.2.2");
    assert_eq!(admit(&limits, "192.0.2.3").err(), Some(ConnectionRejection::NodeFull));
    drop(first);
    assert_eq!(limits.open(), 2);
    assert!(admit(&limits, "192.0.2.1").is_ok());
}

#[test]
fn addresses_of_one_network_share_a_limit() {
    let limits = limits(|config| config.section.connections_per_network_max = 2);
    let first = working(&limits, "198.51.100.1");
    let _second = working(&limits, "198.51.100.2");
    let rejection = admit(&limits, "198.51.100.3").err();
    assert_eq!(rejection, Some(ConnectionRejection::NetworkFull));
    assert!(admit(&limits, "198.51.101.3").is_ok());
    drop(first);
    assert!(admit(&limits, "198.51.100.3").is_ok());

    let _both = ["2001:db8::1", "2001:db8::2:1"].map(|ip| working(&limits, ip));
    let rejection = admit(&limits, "2001:db8::ffff:ffff:1").err();
    assert_eq!(rejection, Some(ConnectionRejection::NetworkFull));
    assert!(admit(&limits, "2001:db8:0:1::1").is_ok());
}

#[test]
fn full_address_or_network_evicts_its_oldest_connection_without_work() {
    for newcomer in ["192.0.2.1", "192.0.2.2"] {
        let limits = limits(|config| {
            config.section.connections_per_ip_max = 3;
            config.section.connections_per_network_max = 3;
        });
        let connect = |ip| admit(&limits, ip).ok().unwrap();
        let (elsewhere, mining) = (connect("198.51.100.1"), working(&limits, "192.0.2.1"));
        let (idle, arriving) = (connect("::ffff:192.0.2.1"), connect("192.0.2.1"));
        assert!(idle.ticket().try_authorize(true));
        let newcomer = connect(newcomer);
        let all = [&elsewhere, &mining, &idle, &arriving, &newcomer];
        assert_eq!(all.map(is_evicted), [false, false, true, false, false]);
        drop(idle);
        assert_eq!(limits.open.lock().connections.closing(), 0);
        assert_eq!((limits.open(), limits.by_network.open()), (4, 4));
    }
}

#[test]
fn private_address_has_no_limit_of_its_own() {
    let limits = limits(|config| {
        config.section.connections_per_ip_max = 1;
        config.section.connections_per_network_max = 1;
        config.section.connects_per_minute_per_ip_max = 1;
    });
    for ip in ["127.0.0.1", "::1", "::ffff:172.17.0.1", "fd00::1"] {
        let _all = [(); 20].map(|()| working(&limits, ip));
        assert_eq!(limits.open(), 20);
    }
}

#[test]
fn only_the_reconnecting_address_is_rate_limited() {
    let limits = limits(|config| {
        config.section.connections_per_ip_max = 3;
        config.section.connects_per_minute_per_ip_max = 1;
    });
    // A burst, as after a failover.
    let all: Vec<_> = (0..3).map(|_| admit(&limits, "203.0.113.1")).collect();
    assert!(all.iter().all(Result::is_ok));
    drop(all);
    assert_eq!(admit(&limits, "203.0.113.1").err(), Some(ConnectionRejection::TooFast));
    assert_eq!(limits.open(), 0, "a refused connection holds no place");
    assert!(admit(&limits, "203.0.113.2").is_ok());
}

#[test]
fn permit_counts_only_for_the_first_address_that_claims_it() {
    let limits = limits(|config| config.section.connections_per_ip_max = 1);
    let mut permit = working(&limits, "192.0.2.1");
    assert!(permit.claim([192, 0, 2, 2].into()).is_ok());
    assert!(admit(&limits, "192.0.2.2").is_ok());
    assert!(admit(&limits, "192.0.2.1").is_err());
}

fn is_evicted(permit: &ConnectionPermit) -> bool {
    use futures_util::FutureExt;
    permit.ticket().disconnect.wait().now_or_never().is_some()
}

fn evicted(limits: &Arc<ConnectionLimits>, rank: Rank) -> u64 {
    limits.shed.of(rank.label()).get()
}

#[test]
fn oldest_connection_of_the_lowest_rank_is_evicted() {
    let limits = limits(|config| {
        (config.section.connections_max, config.section.reserve_for_known_percent) = (4, 0);
    });
    let connect = || admit(&limits, "127.0.0.1").ok().unwrap();
    let mut permits = [connect(), connect(), connect(), connect()];
    assert!(permits[0].ticket().try_authorize(true) && permits[1].ticket().try_authorize(false));
    permits[2].ticket().note_work();
    // An unauthorized connection is evicted whenever there is one.
    for _ in 0..3 {
        let next = connect();
        assert!(is_evicted(&permits[3]));
        permits[3] = next;
    }
    assert_eq!(evicted(&limits, Rank::Unauthorized), 3);
    assert_eq!(limits.open(), 4, "whoever leaves holds no place");
    // Otherwise new workers are evicted before known ones, and working connections never.
    assert!(permits[3].ticket().try_authorize(false));
    let unauthorized = connect();
    assert!(is_evicted(&permits[1]) && !is_evicted(&permits[3]));
    assert!(unauthorized.ticket().try_authorize(true));
    let unauthorized = connect();
    assert!(is_evicted(&permits[3]));
    unauthorized.ticket().note_work();
    let unauthorized = connect();
    assert!(is_evicted(&permits[0]), "the oldest of the known ones");
    unauthorized.ticket().note_work();
    assert_eq!((evicted(&limits, Rank::New), evicted(&limits, Rank::Known)), (2, 1));
    assert!(!is_evicted(&permits[2]));
    drop(permits);
    assert_eq!(limits.open(), 3);
    let open = limits.open.lock();
    assert_eq!((open.connections.closing(), limits.by_ip.open()), (0, 3));
}

#[test]
fn reserve_for_known_workers_ignores_unauthorized_connections() {
    let limits = limits(|config| {
        (config.section.connections_max, config.section.reserve_for_known_percent) = (10, 50);
    });
    let all: Vec<_> = (0..10).map(|_| admit(&limits, "127.0.0.1").ok().unwrap()).collect();
    assert!(!limits.is_full());
    let authorized = all.iter().take_while(|permit| permit.ticket().try_authorize(false));
    assert_eq!(authorized.count(), 5);
    assert!(limits.is_full());
    assert!(all[6].ticket().try_authorize(true));
}

#[test]
fn rejected_connection_causes_no_eviction() {
    let limits = limits(|config| {
        (config.section.connections_max, config.section.connections_per_ip_max) = (2, 1);
    });
    let first = admit(&limits, "192.0.2.1").ok().unwrap();
    let _second = working(&limits, "192.0.2.2");
    let rejection = admit(&limits, "192.0.2.2").err();
    assert_eq!(rejection, Some(ConnectionRejection::AddressFull));
    assert!(!is_evicted(&first));
    assert!(admit(&limits, "192.0.2.3").is_ok() && is_evicted(&first));
}
