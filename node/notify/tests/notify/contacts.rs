//! Tests the validation of contacts and settings. Nothing is sent.

use raftpool_notify::Transport::{Discord, Mail, Ntfy, Sms, Telegram, Webhook};
use raftpool_notify::{Config, ContactError, Transport, Transports};

use crate::internet::{FakeInternet, config};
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
        (Sms, "+44 (0) 7700-900.123", "+447700900123"),
        (Sms, "+44 07700 900123", "+447700900123"),
        (Sms, "+49 (0151) 2345\u{2011}67\u{2013}89", "+4915123456789"),
        (Sms, "\u{202a}0044\u{a0}7700/900123\u{202c}", "+447700900123"),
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
        (Sms, "+1 202 555 0100", "begin with +44, +49"),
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
        (changed(|all| all.sms.as_mut().unwrap().countries.push("DE".into())), "calling codes"),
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
