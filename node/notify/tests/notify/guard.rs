//! Tests user-supplied URLs that target internal networks. These addresses are never dialled; see
//! `internet`.

use raftpool_notify::{Config, ContactError, FailureKind, Transport};

use crate::internet::{FakeInternet, PUBLIC, Reply, config, contact, contact_at, message};

fn resolve_to(internet: &FakeInternet, addresses: &[&str]) {
    let addresses = addresses.iter().map(|address| address.parse().unwrap());
    internet.addresses.lock().push_back(addresses.collect());
}

#[tokio::test]
async fn internal_targets_are_denied_by_address_and_by_name() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(config());
    let inside = "127.0.0.1 0.0.0.0 10.1.2.3 172.31.0.1 192.168.0.1 169.254.7.7 100.64.0.1 \
        198.19.0.1 224.0.0.1 255.255.255.255 [::1] [::] [fe80::1] [fd12::1] [ff02::1] \
        [::ffff:10.0.0.1] [::10.0.0.1] [64:ff9b::10.0.0.1] [2002:a00:1::] [2001::1]";
    let disguised = ["2130706433", "0x7f.1", "0177.0.0.1", "127.1", "localhost"];
    for host in inside.split(' ').chain(disguised) {
        let checked = transports.check(Transport::Webhook, &format!("https://{host}/"));
        assert_eq!(checked, Err(ContactError::NotPublic), "{host}");
    }
    for address in inside.split(' ') {
        for transport in [Transport::Webhook, Transport::Discord, Transport::Ntfy] {
            resolve_to(&internet, &[PUBLIC, address.trim_matches(['[', ']'])]);
            let failure = transports.send(&contact(transport), &message()).await.unwrap_err();
            assert_eq!(failure.kind, FailureKind::Rejected, "{address}");
        }
    }
    assert_eq!(*internet.dialled.lock(), []);
    for outside in ["172.32.0.1", "[2a00::1]", "[64:ff9b::203.0.114.7]"] {
        assert!(transports.check(Transport::Webhook, outside).is_ok(), "{outside}");
    }
}

#[tokio::test]
async fn dns_rebinding_cannot_bypass_guard() {
    let internet = FakeInternet::start().await;
    let (transports, hook) = (internet.transports(config()), contact(Transport::Webhook));
    resolve_to(&internet, &[PUBLIC]);
    resolve_to(&internet, &["10.0.0.1"]);
    transports.send(&hook, &message()).await.unwrap();
    let failure = transports.send(&hook, &message()).await.unwrap_err();
    assert_eq!(failure.detail, "the URL does not point to port 443 of a public address");
    assert_eq!(*internet.dialled.lock(), [format!("{PUBLIC}:443").parse().unwrap()]);
}

#[tokio::test]
async fn redirects_and_mismatched_certificates_are_rejected() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(config());
    internet.reply(Reply::Header(307, "location", "https://hook.test/inner"));
    let failure = transports.send(&contact(Transport::Webhook), &message()).await;
    assert_eq!(failure.unwrap_err().detail, "HTTP 307");
    let other = contact_at(Transport::Webhook, "https://other.test/");
    let failure = transports.send(&other, &message()).await.unwrap_err();
    assert!(failure.detail.starts_with("TLS handshake failed"), "{failure}");
    assert_eq!(internet.take().len(), 1);
}

#[tokio::test]
async fn allowed_and_denied_networks_override_defaults() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(Config {
        allowed_networks: vec!["10.1.0.0/16".parse().unwrap()],
        denied_networks: vec!["203.0.115.0/24".parse().unwrap()],
        ..config()
    });
    for (address, port, passes) in [
        ("10.1.2.3", 8443, true),
        ("10.2.2.3", 443, false),
        (PUBLIC, 8443, false),
        ("203.0.115.1", 443, false),
        ("::ffff:203.0.115.1", 443, false),
    ] {
        resolve_to(&internet, &[address]);
        let hook = contact_at(Transport::Webhook, &format!("https://hook.test:{port}/"));
        assert_eq!(transports.send(&hook, &message()).await.is_ok(), passes, "{address}");
    }
    assert_eq!(internet.dialled.lock().len(), 1);
}
