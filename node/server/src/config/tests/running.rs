//! What commands and a running node learn from a file that was edited after the start.

use std::fs;

use super::{MINIMAL, check_error, parse};
use crate::config::{Config, NodeContact};

const WALLET: &str = "[wallet]\nurl = \"http://127.0.0.1:8081\"\nusername = \"pool\"\n\
                      password_file = \"password\"\n";

/// Returns the socket's directory relative to the file, and the default coin.
fn contact(text: &[u8], variables: &[(&str, &str)]) -> Option<(String, String)> {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pool.toml");
    fs::write(&file, text).unwrap();
    let variables = variables.iter().map(|(name, value)| (name.to_string(), value.to_string()));
    let contact = NodeContact::read(&file, variables.collect()).ok()?;
    let data = contact.socket.parent().unwrap().strip_prefix(directory.path()).unwrap();
    Some((data.display().to_string(), contact.kind.coin().name.clone()))
}

#[test]
fn mistake_elsewhere_does_not_hide_the_socket_or_the_coin() {
    let file = MINIMAL.replace("[pool]\n", "[pool]\ncoin = \"monero\"\n");
    for mistake in [
        &b"conection_max = 5"[..],
        b"timeout_ms = \"soon\"",
        b"timeout_ms = ",
        b"[stratum",
        b"name = \"unfinished",
        b"[node]\nid = 2",
        b"# caf\xe9",
    ] {
        let found = contact(&[file.as_bytes(), mistake].concat(), &[("RAFTPOOL__LOG__X", "1")]);
        assert_eq!(found, Some(("data".into(), "monero".into())), "{}", mistake.escape_ascii());
    }
    let moved = contact(b"[pool", &[("RAFTPOOL__NODE__DATA_DIRECTORY", "2")]);
    assert_eq!(moved, Some(("2".into(), "xelis".into())));
}

#[test]
fn doubt_about_the_data_directory_reaches_no_node() {
    for line in [
        "data_directry = \"data\"",
        "data_directory = \"data",
        "data_directory = \"data\"2",
        "data_directory = \"~/data\"",
        "data_directory = \"data\"\ndata_directory = \"other\"",
        "data_directory = \"data\"\n[node]\ndata_directory = \"other\"",
    ] {
        let text = MINIMAL.replace("data_directory = \"data\"", line);
        assert_eq!(contact(text.as_bytes(), &[]), None, "{line}");
    }
    for name in ["NODE__DATA_DIR", "NODE_DATA_DIRECTORY", "NODE__DTA_DIRECTORY"] {
        let variable = format!("RAFTPOOL__{name}");
        assert_eq!(contact(MINIMAL.as_bytes(), &[(&variable, "other")]), None, "{name}");
    }
}

#[test]
fn only_edits_that_take_effect_at_a_start_need_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| fs::write(directory.path().join(name), text).unwrap();
    let remote = "[backup.remote]\ndirectory = \"copies\"\npassphrase_file = \"passphrase\"\n";
    let text = format!("{MINIMAL}{remote}[log]\nfilter = \"info\"\n{WALLET}");
    write("pool.toml", &text);
    write("password", "first");
    write("passphrase", "the first passphrase");
    let file = directory.path().join("pool.toml");
    let variable = ("RAFTPOOL__LOG__FILTER".to_owned(), "debug".to_owned());
    let startup = Config::load(&file, [variable]).unwrap().startup.unwrap();
    let path = file.display().to_string();
    write("passphrase", "the second passphrase");
    for (edited, expected) in [
        (format!("# A comment\n{text}[settings]\npplns_fee_bps = 7"), &[][..]),
        (text.replace("\"info\"", "\"warn\""), &[]),
        (format!("{text}daily_limit_atomic = 4"), &["wallet.daily_limit_atomic"]),
        (format!("{text}[panel]"), &["panel"]),
        (text.replace(remote, ""), &["backup"]),
        (format!("{text}[wallet"), &[path.as_str()]),
        (text.clone(), &[]),
    ] {
        write("pool.toml", &edited);
        assert_eq!(startup.compare(), expected, "{edited}");
    }
    write("password", "second");
    startup.compare();
    assert_eq!(startup.changed_keys(), ["wallet.password_file"]);
}

#[test]
fn all_removed_keys_are_named_at_once_with_their_replacements() {
    let text = format!(
        "{MINIMAL}[notices]\n[api]\nlisten_also = []\n[[stratum.listener]]\nadress = \"a\"\n"
    );
    for expected in [
        "line 9, column 2: unknown key `notices`; it was renamed to `notifications`",
        "line 11, column 1: unknown key `listen_also`; it was renamed to `additional_listen`",
        "line 13, column 1: unknown key `adress`",
    ] {
        check_error(&text, &[], expected);
    }
}

#[test]
fn keys_whose_meaning_has_changed_are_noted() {
    let keys = |sections: &str| {
        let notes = parse(&format!("{MINIMAL}{sections}"), &[]).unwrap().upgrade_notes();
        Vec::from_iter(notes.into_iter().map(|(key, _)| key))
    };
    assert_eq!(keys(""), [""; 0]);
    assert_eq!(keys("[backup]\nkeep = 4"), [""; 0]);
    assert_eq!(keys("[backup]"), ["backup.keep"]);
    assert_eq!(keys("[stratum.bans]\nworkers_per_ip = 3"), ["stratum.bans.workers_per_ip"]);
    let twilio = "twilio = { account_sid = \"a\", token_file = \"t\", from = \"+4930\" }";
    let sms =
        |country| format!("[notifications.sms]\ncountries = [\"DE\", \"{country}\"]\n{twilio}");
    assert_eq!(keys(&sms("CA")), ["notifications.sms.countries"]);
    assert_eq!(keys(&sms("FR")), [""; 0]);
}
