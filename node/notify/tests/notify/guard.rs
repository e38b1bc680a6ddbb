//! Tests user-supplied URLs that target internal networks. These addresses are never dialled; see
//! `internet`.

use raftpool_notify::{Config, ContactError, FailureKind, Way};

use crate::internet::{Internet, PUBLIC, Reply, config, contact, contact_at, message};

fn answer_with(internet: &Internet, addresses: &[&str]) {
    let addresses = addresses.iter().map(|address| address.parse().unwrap());
    internet.addresses.lock().push_back(addresses.collect());
}

#[tokio::test]
async fn a_target_inside_the_operators_network_is_refused_by_address_and_by_name() {
    let internet = Internet::start().await;
    let ways = internet.ways(config());
    let inside = "127.0.0.1 0.0.0.0 10.1.2.3 172.31.0.1 192.168.0.1 169.254.7.7 100.64.0.1 \
        198.19.0.1 224.0.0.1 255.255.255.255 [::1] [::] [fe80::1] [fd12::1] [ff02::1] \
        [::ffff:10.0.0.1] [::10.0.0.1] [64:ff9b::10.0.0.1] [2002:a00:1::] [2001::1]";
    let disguised = ["2130706433", "0x7f.1", "0177.0.0.1", "127.1", "localhost"];
    for host in inside.split(' ').chain(disguised) {
        let checked = ways.check(Way::Webhook, &format!("https://{host}/"));
        assert_eq!(checked, Err(ContactError::NotPublic), "{host}");
    }
    for address in inside.split(' ') {
        for way in [Way::Webhook, Way::Discord, Way::Ntfy] {
            answer_with(&internet, &[PUBLIC, address.trim_matches(['[', ']'])]);
            let failure = ways.send(&contact(way), &message()).await.unwrap_err();
            assert_eq!(failure.kind, FailureKind::Refused, "{address}");
        }
    }
    assert_eq!(*internet.dialled.lock(), []);
    for outside in ["172.32.0.1", "[2a00::1]", "[64:ff9b::203.0.114.7]"] {
        assert!(ways.check(Way::Webhook, outside).is_ok(), "{outside}");
    }
}

#[tokio::test]
async fn a_name_that_changes_its_address_is_reached_only_where_it_was_checked() {
    let internet = Internet::start().await;
    let (ways, hook) = (internet.ways(config()), contact(Way::Webhook));
    answer_with(&internet, &[PUBLIC]);
    answer_with(&internet, &["10.0.0.1"]);
    ways.send(&hook, &message()).await.unwrap();
    let failure = ways.send(&hook, &message()).await.unwrap_err();
    assert_eq!(failure.words, "the URL does not point to port 443 of a public address");
    assert_eq!(*internet.dialled.lock(), [format!("{PUBLIC}:443").parse().unwrap()]);
}

#[tokio::test]
async fn no_redirect_is_followed_and_no_certificate_of_another_name_believed() {
    let internet = Internet::start().await;
    let ways = internet.ways(config());
    internet.reply(Reply::Header(307, "location", "https://hook.test/inner"));
    let failure = ways.send(&contact(Way::Webhook), &message()).await;
    assert_eq!(failure.unwrap_err().words, "HTTP 307");
    let other = contact_at(Way::Webhook, "https://other.test/");
    let failure = ways.send(&other, &message()).await.unwrap_err();
    assert!(failure.words.starts_with("TLS handshake failed"), "{failure}");
    assert_eq!(internet.take().len(), 1);
}

#[tokio::test]
async fn the_operator_opens_and_closes_networks() {
    let internet = Internet::start().await;
    let ways = internet.ways(Config {
        allowed_networks: vec!["10.1.0.0/16".parse().unwrap()],
        refused_networks: vec!["203.0.115.0/24".parse().unwrap()],
        ..config()
    });
    for (address, port, passes) in [
        ("10.1.2.3", 8443, true),
        ("10.2.2.3", 443, false),
        (PUBLIC, 8443, false),
        ("203.0.115.1", 443, false),
        ("::ffff:203.0.115.1", 443, false),
    ] {
        answer_with(&internet, &[address]);
        let hook = contact_at(Way::Webhook, &format!("https://hook.test:{port}/"));
        assert_eq!(ways.send(&hook, &message()).await.is_ok(), passes, "{address}");
    }
    assert_eq!(internet.dialled.lock().len(), 1);
}
