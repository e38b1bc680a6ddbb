//! Tests the validation of contacts and settings. Nothing is sent.

use raftpool_notify::Way::{Discord, Mail, Ntfy, Sms, Telegram, Webhook};
use raftpool_notify::{Config, ContactError, Way, Ways};

use crate::internet::{Internet, config};
use crate::relay::mail_config;
use crate::ways::gateway;

fn all_ways() -> Config {
    let mail = Some(mail_config(0));
    Config { mail, ..config() }
}

#[tokio::test]
async fn a_contact_has_one_form_however_it_is_typed() {
    let ways = Internet::start().await.ways(all_ways());
    for (way, typed, kept) in [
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
        assert_eq!(ways.check(way, typed).as_deref(), Ok(kept));
        assert_eq!(ways.check(way, kept).as_deref(), Ok(kept));
    }
}

#[tokio::test]
async fn what_is_no_contact_is_refused_with_the_cause() {
    let internet = Internet::start().await;
    let ways = internet.ways(all_ways());
    for (way, typed, cause) in [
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
        let error = ways.check(way, typed).unwrap_err().to_string();
        assert!(error.contains(cause), "{typed}: {error}");
    }
    let none = internet.ways(Config::default());
    for way in Way::ALL {
        assert!(ways.check(way, " ").is_err());
        assert_eq!(none.check(way, "1"), Err(ContactError::NotOffered(way)));
    }
}

#[tokio::test]
async fn a_setting_that_cannot_work_is_refused_at_the_start() {
    let internet = Internet::start().await;
    let changed = |change: fn(&mut Config)| {
        let mut config = all_ways();
        change(&mut config);
        config
    };
    for (config, cause) in [
        (changed(|all| all.mail.as_mut().unwrap().from += "\r\nBcc: x"), "sender"),
        (changed(|all| all.mail.as_mut().unwrap().host += ":587"), "without a port"),
        (changed(|all| all.sms.as_mut().unwrap().countries.push("DE".into())), "calling codes"),
        (changed(|all| all.telegram.as_mut().unwrap().token += "/x"), "token"),
        (changed(|all| all.authorities_pem = Some(b"none".into())), "CA certificates"),
        (gateway("POST", "/", "to={to}&text={message}", None), "{text}"),
        (gateway("PO ST", "/", "to={to}&text={text}", None), "method"),
    ] {
        let error = Ways::on(internet.clone(), config, internet.clock.clone()).err();
        assert!(error.unwrap().to_string().contains(cause), "{cause}");
    }
}
