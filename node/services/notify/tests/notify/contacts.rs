//! The validation of contacts and settings, including URLs that target internal networks. Those
//! addresses are never dialled; see `internet`.

use raftpool_notify::Transport::{Discord, Mail, Ntfy, Sms, Telegram, Webhook};
use raftpool_notify::{Config, ContactError, FailureKind, Transport, Transports};

use crate::internet::{FakeInternet, PUBLIC, Reply, config, contact, contact_at, message};
use crate::relay::mail_config;
use crate::transports::gateway;

fn all_transports() -> Config {
    let mail = Some(mail_config(0));
    Config { mail, ..config() }
}

#[tokio::test]
async fn contacts_are_normalized() {
    let transports = FakeInternet::start().await.transports(all_transports());
    for (transport, input, normalized) in [
        (Mail, " Miner+Pool@Example.ORG\n", "miner+pool@example.org"),
        (Mail, "A Miner <a@example.org>", "a@example.org"),
        (Mail, "mailto:a@bücher.example", "a@xn--bcher-kva.example"),
        (Sms, "+44 (0) 7400-123.456", "+447400123456"),
        (Sms, "+44 07400 123456", "+447400123456"),
        (Sms, "+49 (0151) 2345\u{2011}67\u{2013}89", "+4915123456789"),
        (Sms, "\u{202a}0044\u{a0}7400/123456\u{202c}", "+447400123456"),
        (Telegram, " -100123 ", "-100123"),
        (Webhook, "HTTPS://Hook.test:443/In/#top", "https://hook.test/In/"),
        (Ntfy, "ntfy.test/rigs/", "https://ntfy.test/rigs"),
        (Discord, "d.test/api/v10/webhooks/1/a", "https://d.test/api/v10/webhooks/1/a"),
    ] {
        assert_eq!(transports.check(transport, input).as_deref(), Ok(normalized));
        assert_eq!(transports.check(transport, normalized).as_deref(), Ok(normalized));
    }
}

#[tokio::test]
async fn invalid_contact_is_rejected_with_cause() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(all_transports());
    for (transport, input, cause) in [
        (Mail, "a@example.org\r\nRCPT TO:<b@example.org>", "a single line"),
        (Mail, "a@example.org, b@example.org", "email address"),
        (Mail, "\"a b\"@example.org", "email address"),
        (Mail, "a%inner.test@example.org", "email address"),
        (Mail, "root@localhost", "email address"),
        (Mail, "root@[10.0.0.1]", "email address"),
        (Sms, "07700 900123", "with a country code"),
        (Sms, "+1 202 555 0100", "these countries: +44, +49"),
        (Telegram, "@miner", "/start"),
        (Webhook, "http://hook.test/", "https://"),
        (Webhook, "https://a:b@hook.test/", "without a username"),
        (Webhook, "https://hook.test:8443/", "port 443"),
        (Webhook, &format!("hook.test/{}", "ä".repeat(100)), "400"),
        (Discord, "https://discord.test/channels/1/2", "webhook URL"),
        (Ntfy, "my-rigs", "topic URL"),
    ] {
        let error = transports.check(transport, input).unwrap_err().to_string();
        assert!(error.contains(cause), "{input}: {error}");
    }
    let none = internet.transports(Config::default());
    for transport in Transport::ALL {
        assert!(transports.check(transport, " ").is_err());
        assert_eq!(none.check(transport, "1"), Err(ContactError::NotOffered(transport)));
    }
}

fn with_countries(countries: &[&str]) -> Config {
    let mut config = config();
    config.sms.as_mut().unwrap().countries = countries.iter().map(|it| (*it).into()).collect();
    config
}

#[tokio::test]
async fn only_a_mobile_number_can_be_added_but_a_verified_one_keeps_working() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(with_countries(&["+1", "+39", "+44", "+49", "+225"]));
    // Two premium numbers, a personal number, and the fixed lines of Berlin and Milan.
    let others = ["+499001234567", "+19002345678", "+447012345678", "+4930123456", "+390212345678"];
    for number in others {
        assert_eq!(transports.check(Sms, number), Err(ContactError::NotMobile), "{number}");
        transports.send(&contact_at(Sms, number), &message()).await.unwrap();
    }
    for number in ["+4915123456789", "+12025550123", "+393123456789", "+2250123456789"] {
        assert_eq!(transports.check(Sms, number).as_deref(), Ok(number));
    }
}

#[tokio::test]
async fn country_code_tells_the_united_states_from_jamaica() {
    let internet = FakeInternet::start().await;
    for (country, allowed) in [("us", [true, false]), ("JM", [false, true]), ("+1", [true, true])] {
        let transports = internet.transports(with_countries(&[country]));
        let numbers = ["+1 202 555 0123", "+1 876 210 1234"];
        assert_eq!(numbers.map(|it| transports.check(Sms, it).is_ok()), allowed, "{country}");
    }
}

#[tokio::test]
async fn invalid_setting_is_rejected_at_startup() {
    let internet = FakeInternet::start().await;
    let changed = |change: fn(&mut Config)| {
        let mut config = all_transports();
        change(&mut config);
        config
    };
    for (config, cause) in [
        (changed(|all| all.mail.as_mut().unwrap().from += "\r\nBcc: x"), "sender"),
        (changed(|all| all.mail.as_mut().unwrap().host += ":587"), "without a port"),
        (
            changed(|all| all.sms.as_mut().unwrap().countries.push("Germany".into())),
            "calling codes",
        ),
        (changed(|all| all.telegram.as_mut().unwrap().token += "/x"), "token"),
        (changed(|all| all.ca_certs_pem = Some(b"none".into())), "CA certificates"),
        (gateway("POST", "/", "to={to}&text={message}", None), "{text}"),
        (gateway("PO ST", "/", "to={to}&text={text}", None), "method"),
    ] {
        let error =
            Transports::with_network(internet.clone(), config, internet.clock.clone()).err();
        assert!(error.unwrap().to_string().contains(cause), "{cause}");
    }
}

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
