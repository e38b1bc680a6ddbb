//! The sections of accounts, panel and notices, and the files with their secrets.

use std::fs::{Permissions, set_permissions, write};
use std::os::unix::fs::PermissionsExt;

use raftpool_notify::{MailTls, Way};

use super::{Config, EXAMPLE, MINIMAL, check_error, parse};

const ACCOUNTS: &str = "[accounts]\nkey_file = \"accounts.key\"\n";
const MAIL: &str = "[notices.mail]\nhost = \"smtp.example.org\"\nfrom = \"pool@pool.example\"\n";
const SMS: &str = "[notices.sms]\ncountries = \"+49, +43\"\n";

#[test]
fn each_mistake_about_accounts_and_notices_is_named() {
    let gateway = "[notices.sms.gateway]\nurl = \"https://sms.example/?key={secret}\"";
    for (before, keys, expected) in [
        ("", "[panel]", "panel: needs a section [accounts]"),
        (ACCOUNTS, "[panel]\nlisten = \"0.0.0.0:8002\"", "panel: "),
        (
            ACCOUNTS,
            "[panel]\nlisten = \"localhost:8000\"",
            "taken by api.listen",
        ),
        (
            ACCOUNTS,
            "url = \"pool.example\"",
            "accounts.url: `pool.example`",
        ),
        (ACCOUNTS, "hashing_nice = 20", "20 is above 19"),
        (MAIL, "password = \"x\"", "did you mean `password_file`?"),
        (MAIL, "username = \"x\"", "comes together with `username`"),
        (MAIL, "encryption = \"none\"", "`starttls` or `tls`"),
        (SMS, "", "exactly one of"),
        (SMS, gateway, "comes together with {secret}"),
        (
            "[settings]\n",
            "registration = \"yes\"",
            "open, approved and closed",
        ),
    ] {
        check_error(&format!("{MINIMAL}{before}{keys}"), &[], expected);
    }
}

#[test]
fn port_and_encryption_of_mail_follow_from_each_other() {
    for (keys, expected) in [
        ("", (587, false)),
        ("port = 465", (465, true)),
        ("encryption = \"TLS\"", (465, true)),
        ("port = 465\nencryption = \"STARTTLS\"", (465, false)),
    ] {
        let config = parse(&format!("{MINIMAL}{MAIL}{keys}"), &[]).unwrap();
        let mail = config.raw.notices.mail.unwrap().read().unwrap();
        assert_eq!(
            (mail.port, matches!(mail.tls, MailTls::Implicit)),
            expected,
            "{keys}"
        );
    }
}

/// A section that the example has commented out.
fn of_example(name: &str) -> String {
    let (_, rest) = EXAMPLE.split_once(&format!("#[{name}]\n")).unwrap();
    let lines = rest
        .lines()
        .take_while(|line| !line.is_empty() && !line.starts_with("#["));
    let keys: Vec<_> = lines
        .filter(|line| !line.starts_with("# "))
        .map(|line| &line[1..])
        .collect();
    format!("[{name}]\n{}\n", keys.join("\n"))
}

#[test]
fn every_way_of_the_example_is_set_up_once_its_credential_is_beside_the_file() {
    for provider in ["twilio", "vonage", "gateway"] {
        let directory = tempfile::tempdir().unwrap();
        let sections = ["mail", "telegram", "sms", &format!("sms.{provider}")];
        let sections = sections.map(|name| of_example(&format!("notices.{name}")));
        let text = MINIMAL.to_owned() + &sections.concat();
        let raw = Config::parse(&directory.path().join("pool.toml"), &text, [])
            .unwrap()
            .raw;
        for (key, file) in raw.secret_files() {
            let problem = || raw.ways().map(drop).unwrap_err().to_string();
            assert!(problem().starts_with(key), "{}", problem());
            write(&file, "user\nhunter2\n").unwrap();
            assert!(problem().contains("on one line") && !problem().contains("hunter"));
            write(&file, "\u{feff}123:hunter2 \r\n").unwrap();
            set_permissions(&file, Permissions::from_mode(0o644)).unwrap();
            assert!(
                raw.doubts_about_accounts()
                    .iter()
                    .any(|doubt| doubt.starts_with(key))
            );
        }
        assert_eq!(raw.ways().unwrap().offered(), Way::ALL, "{provider}");
    }
}
