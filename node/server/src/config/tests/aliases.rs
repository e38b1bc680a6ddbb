//! Tests that every alias works in files and in the environment, and can be mixed with current
//! names.

use std::path::Path;

use schemars::schema_for;

use super::{MINIMAL, check_error, parse};
use crate::config::aliases::{ALIASES, dotted};
use crate::config::{RawConfig, example, reference};

const CLUSTER: &str = "address = \"a:1\"\ncertificates = \"c\"";
const ACME: &str = "names = \"pool.example\"\nagrees_to_terms = true";
const DNS: &str = "zone = \"pool.example\"\nname_servers = \"ns.pool.example\"";

/// A renamed key with two sample values. The first differs from the default.
struct Case {
    section: &'static str,
    alias: &'static str,
    current: &'static str,
    values: [&'static str; 2],
}

fn cases() -> impl Iterator<Item = Case> {
    let keys = ALIASES.into_iter().filter(|(section, ..)| !section.is_empty());
    keys.map(|(section, alias, current)| Case {
        section,
        alias,
        current,
        values: match current {
            "denied_networks" => ["[\"192.0.2.0/24\"]", "[\"198.51.100.0/24\"]"],
            "ca_file" | "ca_directory" => ["\"one\"", "\"other\""],
            "additional_listen" => ["[\"127.0.0.1:81\"]", "[\"127.0.0.1:82\"]"],
            "challenge" => ["\"dns\"", "\"http\""],
            _ => ["71", "72"],
        },
    })
}

impl Case {
    /// Returns every (section, key) spelling.
    fn spellings(&self) -> Vec<(&'static str, &'static str)> {
        let mut spellings = vec![(self.section, self.alias), (self.section, self.current)];
        if self.section == "notifications" {
            spellings.extend([("notices", self.alias), ("notices", self.current)]);
        }
        spellings
    }
}

/// Returns a valid file that ends with `section` and `lines`.
fn file(section: &str, lines: &str) -> String {
    let (before, required) = match section {
        "cluster" => (String::new(), CLUSTER),
        "dns" => (String::new(), DNS),
        "api.tls.acme" => (format!("[dns]\n{DNS}\n"), ACME),
        _ => (String::new(), ""),
    };
    format!("{MINIMAL}{before}[{section}]\n{required}\n{lines}\n")
}

fn variable(section: &str, key: &str) -> String {
    format!("RAFTPOOL__{}__{key}", section.replace('.', "__")).to_uppercase()
}

#[track_caller]
fn loaded(text: &str, environment: &[(&str, &str)]) -> String {
    format!("{:?}", parse(text, environment).unwrap().raw)
}

#[test]
fn released_names_stay_aliases() {
    let aliases = ALIASES.map(|(section, alias, _)| dotted(section, alias));
    for released in [
        "notices",
        "notifications.refused_networks",
        "notifications.trust",
        "cluster.authority",
        "api.listen_also",
        "api.tls.acme.proof",
        "api.tls.acme.trust",
        "stratum.bans.bad_percent",
        "stratum.bans.garbage_per_ip",
        "payout.sighting_gap_ms",
        "dns.answers_per_second_max",
    ] {
        assert!(aliases.iter().any(|alias| alias == released), "{released}");
    }
}

#[test]
fn every_spelling_works_in_a_file_and_in_a_variable() {
    for case in cases() {
        let [value, _] = case.values;
        let without = file(case.section, "");
        let current = file(case.section, &format!("{} = {value}", case.current));
        let expected = loaded(&current, &[]);
        assert_ne!(expected, loaded(&without, &[]), "{}", case.current);
        for (section, key) in case.spellings() {
            let text = file(section, &format!("{key} = {value}"));
            assert_eq!(loaded(&text, &[]), expected, "{section}.{key}");
            let name = variable(section, key);
            assert_eq!(loaded(&without, &[(&name, value)]), expected, "{name}");
        }
    }
}

#[test]
fn environment_overrides_file_for_every_spelling() {
    for case in cases() {
        let [winner, loser] = case.values;
        let current = file(case.section, &format!("{} = {winner}", case.current));
        let expected = loaded(&current, &[]);
        for (section, key) in case.spellings() {
            let text = file(section, &format!("{key} = {loser}"));
            for (section, key) in case.spellings() {
                let name = variable(section, key);
                assert_eq!(loaded(&text, &[(&name, winner)]), expected, "{name}{text}");
            }
        }
    }
}

#[test]
fn setting_both_alias_and_current_name_is_an_error() {
    for Case { section, alias, current, values: [value, _] } in cases() {
        let text = file(section, &format!("{current} = {value}\n{alias} = {value}"));
        let line = text.lines().count();
        let expected = format!(
            "line {line}, column 1: `{section}.{alias}` is an alias of `{section}.{current}`"
        );
        check_error(&text, &[], &expected);

        let (old, new) = (variable(section, alias), variable(section, current));
        check_error(&text, &[(&new, value)], &expected);
        for name in [&old, &new] {
            check_error(&file(section, ""), &[(&old, value), (&new, value)], name);
        }
    }
    let text = format!("{MINIMAL}[notifications]\n[notices.telegram]\n");
    check_error(&text, &[], "`notices` is an alias of `notifications`");
}

#[test]
fn subsections_follow_the_alias_of_their_section() {
    let mail = "host = \"a.example\"\nfrom = \"pool@pool.example\"";
    for (section, name) in [
        ("notices.mail", "RAFTPOOL__NOTIFICATIONS__MAIL__HOST"),
        ("notifications.mail", "RAFTPOOL__NOTICES__MAIL__HOST"),
    ] {
        let config = parse(&file(section, mail), &[(name, "b.example")]).unwrap();
        let mail = config.raw.notifications.mail.unwrap();
        assert_eq!(mail.host, "b.example");
        assert_eq!(mail.from, "pool@pool.example");
    }
    // The single key overrides the table for its section, although its variable sorts first.
    let variables = [
        ("RAFTPOOL__NOTICES__MAIL__HOST", "b.example"),
        ("RAFTPOOL__NOTIFICATIONS__MAIL", "{ host = \"a.example\", from = \"a@a.example\" }"),
    ];
    let config = parse(MINIMAL, &variables).unwrap();
    assert_eq!(config.raw.notifications.mail.unwrap().host, "b.example");
}

#[test]
fn aliases_work_in_inline_table_of_a_variable() {
    let name = "RAFTPOOL__API__TLS";
    let tls = |keys: &str| format!("{{ acme = {{ {}, {keys} }} }}", ACME.replace('\n', ", "));
    let config = parse(MINIMAL, &[(name, &tls("trust = \"/ca.pem\""))]).unwrap();
    let acme = config.raw.api.tls.unwrap().acme.unwrap();
    assert_eq!(acme.ca_file.as_deref(), Some(Path::new("/ca.pem")));
    check_error(
        MINIMAL,
        &[(name, &tls("trust = \"a\", ca_file = \"b\""))],
        "RAFTPOOL__API__TLS: `api.tls.acme.trust` is an alias of `api.tls.acme.ca_file`",
    );
}

#[test]
fn an_alias_applies_only_in_its_own_section() {
    check_error(&file("api", "trust = \"a\""), &[], "unknown key `trust`");
    let text = file("dns", "[dns.txt]\nnotices = \"a\"");
    let dns = parse(&text, &[]).unwrap().raw.dns.unwrap();
    assert_eq!(dns.txt["notices"], ["a"]);
}

#[test]
fn invalid_aliased_value_reports_its_line_or_variable() {
    let text = file("stratum.bans", "bad_percent = \"half\"");
    check_error(&text, &[], "line 11, column 15: invalid type");
    check_error(
        MINIMAL,
        &[("RAFTPOOL__STRATUM__BANS__BAD_PERCENT", "101")],
        "RAFTPOOL__STRATUM__BANS__BAD_PERCENT: stratum.bans.invalid_percent: 101 exceeds",
    );
}

#[test]
fn aliases_are_in_reference_and_schema_but_not_example() {
    let (reference, example) = (reference(), example());
    for case in cases() {
        let heading = format!("## `[{}]`", case.section);
        let (_, rest) = reference.split_once(&heading).unwrap();
        let start = format!("| `{}` |", case.current);
        let row = rest.lines().find(|line| line.starts_with(&start)).unwrap();
        assert!(row.ends_with(&format!(" Alias: `{}`. |", case.alias)), "{row}");
        assert!(!example.contains(&format!("{} = ", case.alias)), "{}", case.alias);
    }
    assert!(reference.contains(" Alias: `notices`.\n") && !example.contains("[notices"));
    let schema = schema_for!(RawConfig).to_value();
    for (_, alias, _) in ALIASES {
        assert!(schema["x-aliases"]["properties"][alias].is_object(), "{alias}");
    }
}
