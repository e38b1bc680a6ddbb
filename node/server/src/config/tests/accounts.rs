//! Tests for the accounts, panel and notification sections and their secret files.

use std::fs::{Permissions, set_permissions, write};
use std::os::unix::fs::PermissionsExt;

use raftpool_notify::{MailTls, Transport};

use super::{Config, EXAMPLE, MINIMAL, check_error, parse};

const ACCOUNTS: &str = "[accounts]\nkey_file = \"accounts.key\"\n";
const MAIL: &str =
    "[notifications.mail]\nhost = \"smtp.example.org\"\nfrom = \"pool@pool.example\"\n";
const SMS: &str = "[notifications.sms]\ncountries = \"+49, +43\"\n";

#[test]
fn account_and_notification_errors_are_reported() {
    let gateway = "[notifications.sms.gateway]\nurl = \"https://sms.example/?key={secret}\"";
    for (before, keys, expected) in [
        ("", "[panel]", "panel: requires an [accounts] section"),
        (ACCOUNTS, "[panel]\nlisten = \"0.0.0.0:8002\"", "panel: "),
        (ACCOUNTS, "[panel]\nlisten = \"localhost:8000\"", "conflicts with api.listen"),
        (ACCOUNTS, "url = \"pool.example\"", "accounts.url: invalid URL `pool.example`"),
        (ACCOUNTS, "hashing_nice = 20", "20 exceeds the maximum of 19"),
        (MAIL, "password = \"x\"", "did you mean `password_file`?"),
        (MAIL, "username = \"x\"", "must be set together with `username`"),
        (MAIL, "encryption = \"ssl3\"", "`starttls`, `tls`"),
        (SMS, "", "exactly one of"),
        (SMS, gateway, "must be set together with a {secret}"),
        ("[settings]\n", "registration = \"yes\"", "open, approved or closed"),
    ] {
        check_error(&format!("{MINIMAL}{before}{keys}"), &[], expected);
    }
}

#[test]
fn mail_port_and_encryption_default_from_each_other() {
    for (keys, expected) in [
        ("", (587, false)),
        ("port = 465", (465, true)),
        ("encryption = \"TLS\"", (465, true)),
        ("port = 465\nencryption = \"STARTTLS\"", (465, false)),
    ] {
        let config = parse(&format!("{MINIMAL}{MAIL}{keys}"), &[]).unwrap();
        let mail = config.raw.notifications.mail.unwrap().read().unwrap();
        assert_eq!((mail.port, matches!(mail.tls, MailTls::Implicit)), expected, "{keys}");
    }
}

/// Returns a commented-out section of the example file, uncommented.
fn example_section(name: &str) -> String {
    let (_, rest) = EXAMPLE.split_once(&format!("#[{name}]\n")).unwrap();
    let lines = rest.lines().take_while(|line| !line.is_empty() && !line.starts_with("#["));
    let keys: Vec<_> =
        lines.filter(|line| !line.starts_with("# ")).map(|line| &line[1..]).collect();
    format!("[{name}]\n{}\n", keys.join("\n"))
}

#[test]
fn example_transports_load_once_their_credentials_exist() {
    for provider in ["twilio", "vonage", "gateway"] {
        let directory = tempfile::tempdir().unwrap();
        let sections = ["mail", "telegram", "sms", &format!("sms.{provider}")];
        let sections = sections.map(|name| example_section(&format!("notifications.{name}")));
        let text = MINIMAL.to_owned() + &sections.concat();
        let raw = Config::parse(&directory.path().join("pool.toml"), &text, []).unwrap().raw;
        for (key, file) in raw.secret_files() {
            let problem = || raw.transports().map(drop).unwrap_err().to_string();
            assert!(problem().starts_with(key), "{}", problem());
            write(&file, "user\nhunter2\n").unwrap();
            assert!(problem().contains("on one line") && !problem().contains("hunter"));
            write(&file, "\u{feff}123:hunter2 \r\n").unwrap();
            set_permissions(&file, Permissions::from_mode(0o644)).unwrap();
            assert!(raw.account_warnings().iter().any(|warning| warning.starts_with(key)));
        }
        assert_eq!(raw.transports().unwrap().offered(), Transport::ALL, "{provider}");
    }
}

#[test]
fn channels_cannot_use_wallet_password_or_accounts_key() {
    let own = ["wallet", "accounts"].map(example_section).concat();
    for (provider, own_file, own_key) in [
        ("twilio", "wallet-password", "wallet.password_file"),
        ("vonage", "wallet-password", "wallet.password_file"),
        ("gateway", "accounts.key", "accounts.key_file"),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let sections = ["mail", "telegram", "sms", &format!("sms.{provider}")];
        let sections = sections.map(|name| example_section(&format!("notifications.{name}")));
        let text = MINIMAL.to_owned() + &own + &sections.concat();
        write(directory.path().join("wallet-password"), "another\n").unwrap();
        write(directory.path().join(own_file), "123:hunter2\n").unwrap();
        let config = Config::parse(&directory.path().join("pool.toml"), &text, []);
        let raw = config.unwrap().raw;
        let mut credentials = raw.secret_files();
        credentials.retain(|(key, _)| key.starts_with("notifications."));
        for (_, file) in &credentials {
            write(file, "123:separate\n").unwrap();
        }
        for ((key, file), channel) in
            credentials.iter().zip([Transport::Mail, Transport::Sms, Transport::Telegram])
        {
            write(file, "\u{feff}123:hunter2 \r\n").unwrap();
            let error = raw.transports().map(drop).unwrap_err().to_string();
            assert!(error.starts_with(key) && error.contains(own_key), "{error}");
            assert!(!error.contains("hunter2"), "{error}");

            let mut safe = raw.clone();
            assert_eq!(safe.remove_leaking_channels().len(), 1);
            let mut others = Transport::ALL.to_vec();
            others.retain(|transport| *transport != channel);
            assert_eq!(safe.transports().unwrap().offered(), others);
            write(file, "123:separate\n").unwrap();
        }
        assert_eq!(raw.transports().unwrap().offered(), Transport::ALL);
    }
}
