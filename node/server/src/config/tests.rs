//! Tests that each configuration error reports its location and cause, by parsing small files with
//! one error each.

mod accounts;
mod coins;
mod forms;
mod gateways;
mod location;
mod monero;
mod price;
mod public;
mod running;
mod test_modes;

use std::path::Path;

use raftpool_stratum::{Encryption, Protocol};
use raftpool_xelis_mining::{GETWORK, XATUM};

use super::reference::add_missing_keys;
use super::{Config, ConfigError, EXAMPLE, example, reference};

const MINIMAL: &str = r#"
[pool]
network = "mainnet"
address = "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l"
[node]
data_directory = "data"
[daemon]
urls = ["http://127.0.0.1:8080"]
"#;

/// The one value that the example lacks.
const OWN_ADDRESS: [(&str, &str); 1] = [(
    "RAFTPOOL__POOL__ADDRESS",
    "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l",
)];

fn parse(text: &str, environment: &[(&str, &str)]) -> Result<Config, ConfigError> {
    let environment = environment.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned()));
    Config::parse(Path::new("/etc/raftpool/pool.toml"), text, environment)
}

#[track_caller]
fn check_error(text: &str, environment: &[(&str, &str)], expected: &str) {
    let error = parse(text, environment).expect_err("the configuration is wrong");
    let message = match std::error::Error::source(&error) {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    };
    assert!(message.contains(expected), "`{message}` does not contain `{expected}`");
}

#[test]
fn example_needs_only_an_address_and_paths_are_relative_to_the_file() {
    check_error(EXAMPLE, &[], "`raftpool config init`");
    let config = parse(EXAMPLE, &OWN_ADDRESS).unwrap();
    assert_eq!(config.raw.node.data_directory, Path::new("/etc/raftpool/data"));
    assert_eq!(config.raw.stratum.grace_heights, 3);
}

#[test]
fn example_names_every_key_with_its_default() {
    let example = example();
    // Uncommenting every `# key = value` line must give the same configuration.
    let uncommented: String = example
        .lines()
        .map(|line| match line.strip_prefix("# ") {
            Some(rest) if rest.split(" = ").next().is_some_and(|key| !key.contains(' ')) => rest,
            _ => line,
        })
        .collect::<Vec<_>>()
        .join("\n");
    let plain = parse(&example, &OWN_ADDRESS).unwrap();
    let mut explicit = parse(&uncommented, &OWN_ADDRESS).unwrap();
    // This lists the keys that the file sets, whatever their values.
    explicit.raw.written_settings.clear();
    assert!(uncommented.contains("\ngrace_heights = 3"));
    assert_eq!(format!("{:?}", plain.raw), format!("{:?}", explicit.raw));
}

#[test]
fn cluster_section_is_validated_and_paths_are_resolved() {
    let section = |keys: &str| format!("{MINIMAL}\n[cluster]\n{keys}\n");
    let good = section("address = \"node-1:5078\"\ncertificates = \"certificates\"");
    let cluster = parse(&good, &[]).unwrap().raw.cluster.unwrap();
    assert_eq!(cluster.certificates, Path::new("/etc/raftpool/certificates"));
    assert_eq!(cluster.election_timeout_ms, 250);
    check_error(&section("certificates = \"c\""), &[], "missing field `address`");
    for (keys, expected) in [
        (
            "address = \"node-1\"",
            "cluster.address: invalid address `node-1`: expected a host and port",
        ),
        ("address = \"a:1\"\npeers = [\"b\"]", "cluster.peers: invalid address `b`"),
        ("address = \"a:1\"\nheartbeat_ms = 300", "cluster.election_timeout_ms: must be at least"),
    ] {
        check_error(&section(&format!("certificates = \"c\"\n{keys}")), &[], expected);
    }
    let storage = format!("{MINIMAL}\n[storage]\nsync_stall_ms = 1\n");
    check_error(&storage, &[], "storage.sync_stall_ms: must be at least 1000");
    for bytes in [262_143, 33_554_433] {
        let storage = format!("{MINIMAL}\n[storage]\nbuffer_bytes = {bytes}\n");
        check_error(&storage, &[], "storage.buffer_bytes: must be between");
    }
}

#[test]
fn listeners_have_own_settings_and_certificate_enables_tls() {
    let listener = |keys: &str| format!("{MINIMAL}\n[[stratum.listener]]\n{keys}\n");
    let special = "address = \"127.0.0.1:0\"\nstarting_difficulty = 2000\n\
                   default_scheme = \"solo\"\nproxied_from = [\"10.0.0.0/8\"]";
    let encryptions = |text: &str| {
        let config = Config::parse(Path::new("/etc/raftpool/pool.toml"), text, []).unwrap();
        let listeners = super::mining_listeners(&config.raw.default_coin()).unwrap();
        (
            listeners.iter().map(|one| one.encryption).collect::<Vec<_>>(),
            config.raw.stratum.tls.map(|tls| tls.key),
        )
    };
    let plain = vec![Encryption::Plain, Encryption::Plain];
    assert_eq!(encryptions(&listener(special)), (plain, None));
    let tls = "[stratum.tls]\ncertificate = \"pool.crt\"\nkey = \"keys/pool.key\"";
    let text = listener(&format!("{special}\n{tls}"));
    let both = vec![Encryption::Both, Encryption::Both];
    assert_eq!(encryptions(&text), (both, Some("/etc/raftpool/keys/pool.key".into())));
    let text = listener(&format!("{special}\nencryption = \"tls\"\n{tls}"));
    assert_eq!(encryptions(&text).0, [Encryption::Both, Encryption::Tls]);
    let site = tls.replace("stratum", "api");
    let text = listener(&format!("{special}\nencryption = \"tls\"\n{site}"));
    assert_eq!(encryptions(&text), (vec![Encryption::Both, Encryption::Tls], None));

    let protocol = |text: &str| {
        let config = Config::parse(Path::new("/etc/raftpool/pool.toml"), text, []).unwrap();
        super::mining_listeners(&config.raw.default_coin()).unwrap()[1].protocol
    };
    let one = |keys: &str| listener(&format!("address = \"127.0.0.1:0\"\n{keys}\n"));
    assert_eq!(protocol(&one("")), Protocol::STRATUM);
    assert_eq!(protocol(&one("dialect = \"getwork\"")), GETWORK);
    let xatum = one("dialect = \"xatum\"");
    assert_eq!(protocol(&format!("{xatum}{tls}")), XATUM);
    let proxied = one("dialect = \"xatum\"\nproxied_from = [\"10.0.0.0/8\"]");
    assert_eq!(protocol(&proxied), XATUM);

    for (keys, expected) in [
        ("dialect = \"xatum\"", "which miners support only over TLS"),
        ("dialect = \"xatun\"", "expected one of `stratum`, `xatum`, `getwork`"),
        ("encryption = \"tls\"", "requires [stratum.tls]"),
        ("encryption = \"ssl\"", "expected one of `plain`, `tls`, `both`"),
        ("default_scheme = \"prop\"", "invalid value \"prop\""),
        ("starting_difficulty = 1", "must be between minimum_difficulty (1000)"),
        ("proxied_from = [\"10.0.0.0/99\"]", "invalid network `10.0.0.0/99`"),
    ] {
        let text = listener(&format!("address = \"127.0.0.1:0\"\n{keys}"));
        check_error(&text, &[], expected);
    }
    check_error(&format!("{MINIMAL}\n[stratum]\nlisten = []"), &[], "at least one address");
}

#[test]
fn unknown_key_error_has_position_and_suggestion() {
    let text = format!("{MINIMAL}\n[stratum]\nlistn = []\n");
    check_error(&text, &[], "line 11, column 1: unknown key `listn`; did you mean `listen`?");
    check_error(&format!("{MINIMAL}\n[startum]\n"), &[], "did you mean `stratum`?");
    check_error(&format!("{MINIMAL}\n[zzz]\n"), &[], "unknown key `zzz`, expected one of");
}

#[test]
fn invalid_value_errors_state_the_expected_value() {
    check_error(&MINIMAL.replace("mainnet", "mainet"), &[], "expected mainnet, testnet");
    check_error(&MINIMAL.replace("mainnet", "testnet"), &[], "pool.address");
    check_error(&MINIMAL.replace("[\"http://127.0.0.1:8080\"]", "[]"), &[], "at least one daemon");
    check_error(
        &format!("{MINIMAL}\n[stratum]\ngrace_heights = 9"),
        &[],
        "9 exceeds the maximum of 8",
    );
    check_error(
        &format!("{MINIMAL}\n[stratum]\nstarting_difficulty = 1"),
        &[],
        "must satisfy 0 < minimum",
    );
    check_error(
        &format!("{MINIMAL}\n[settings]\npplns_fee_bps = 10001"),
        &[],
        "pplns_fee_bps: must be at most 10000",
    );
    check_error(
        &format!("{MINIMAL}\n[settings]\nschemes = [\"prop\"]"),
        &[],
        "expected pplns, pps, fpps or solo",
    );
    check_error(
        &format!("{MINIMAL}\n[settings]\nschemes = [\"solo\"]"),
        &[],
        "default_scheme: must be one of the offered schemes",
    );
    check_error(&format!("{MINIMAL}\n[api]\nlisten = \"nowhere\""), &[], "line 11, column 10");
    check_error("pool = ", &[], "line 1, column 8");
    let appended = "[api] # site\nlisten = \"a\"\n[log]\n[api]\n";
    check_error(appended, &[], "line 4, column 2: section `[api]` already begins on line 1");
    check_error("[api]\nlisten = 1\nlisten= 2\n", &[], "`listen` is already set on line 2");
}

#[test]
fn committed_reference_is_up_to_date() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/configuration.md");
    raftpool_testkit::assert_up_to_date(file, &reference());
}

#[test]
fn every_key_is_described_and_in_the_example() {
    let example = example();
    for line in reference().lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<_> = line.trim_matches('|').split(" | ").map(str::trim).collect();
        let key = cells[0].trim_matches('`');
        assert!(cells.last().is_some_and(|about| about.len() > 5), "{line}");
        assert!(example.contains(key), "the example lacks {key}");
    }
}

#[test]
fn key_missing_from_example_is_added_from_reference() {
    let whole = example();
    assert_eq!(add_missing_keys(&whole), whole);
    let key = "# network_fee_payer = \"miners\"\n";
    let (before, after) = whole.split_once(key).unwrap();
    let explained = add_missing_keys(&format!("{before}{after}"));
    let reference = reference();
    let (_, row) = reference.split_once("| `network_fee_payer` |").unwrap();
    let (cells, _) = row.split_once(" |\n").unwrap();
    let about = format!("# {}\n", cells.rsplit_once(" | ").unwrap().1);
    let (_, settings) = explained.split_once("\n[settings]\n").unwrap();
    let (settings, _) = settings.split_once("\n\n").unwrap();
    assert!(format!("{settings}\n").ends_with(&format!("{about}{key}")), "{settings}");
}

#[test]
fn environment_overrides_the_file() {
    let config = parse(
        MINIMAL,
        &[
            ("RAFTPOOL__NODE__ID", "7"),
            ("RAFTPOOL__STRATUM__LISTEN", "[\"127.0.0.1:0\"]"),
            ("RAFTPOOL__LOG__FILTER", "debug"),
            ("PATH", "/usr/bin"),
        ],
    )
    .unwrap();
    assert_eq!(config.raw.node.id, 7);
    assert_eq!(config.raw.stratum.listen, ["127.0.0.1:0".parse().unwrap()]);
    assert_eq!(config.raw.log.filter, "debug");
}

#[test]
fn environment_errors_name_the_variable() {
    check_error(
        MINIMAL,
        &[("RAFTPOOL__NODE__IDD", "7")],
        "variable RAFTPOOL__NODE__IDD: unknown key",
    );
    check_error(
        MINIMAL,
        &[("RAFTPOOL__NODE", "7")],
        "invalid name: expected RAFTPOOL__SECTION__KEY",
    );
}

#[test]
fn missing_secret_file_is_named() {
    let wallet =
        "[wallet]\nurl = \"http://127.0.0.1:1\"\nusername = \"u\"\npassword_file = \"nope\"";
    check_error(
        &format!("{MINIMAL}\n{wallet}"),
        &[],
        "wallet.password_file: cannot read /etc/raftpool/nope",
    );
}

#[test]
fn health_listener_accepts_an_address_or_off() {
    let listen = |line: &str| {
        let config = parse(&format!("{MINIMAL}[health]\n{line}\n"), &[]);
        config.map(|config| config.raw.health.listen)
    };
    let default = "127.0.0.1:8001".parse().ok();
    assert_eq!(parse(MINIMAL, &[]).unwrap().raw.health.listen, default);
    assert_eq!(listen("").unwrap(), default);
    assert_eq!(listen("listen = \"off\"").unwrap(), None);
    let other = "10.0.0.1:81".parse().ok();
    assert_eq!(listen("listen = \"10.0.0.1:81\"").unwrap(), other);
    let wrong = listen("listen = \"no\"").unwrap_err().to_string();
    assert!(wrong.contains("invalid listen address `no`"), "{wrong}");
}

#[test]
fn api_tls_is_parsed_and_certificate_problems_are_warnings() {
    assert!(parse(MINIMAL, &[]).unwrap().raw.api.tls.is_none());
    let files = "[api.tls]\ncertificate = \"pool.crt\"\nkey = \"keys/pool.key\"\n";
    let with = |keys: &str| format!("{MINIMAL}{keys}");
    let config = parse(&with(files), &[]).unwrap();
    let tls = config.raw.api.tls.as_ref().unwrap();
    let key = Path::new("/etc/raftpool/keys/pool.key");
    assert_eq!(tls.key.as_deref(), Some(key));
    assert!(tls.redirect && tls.hsts_seconds == 0);
    let warnings = config.warnings().join("\n");
    let missing = "api.tls: cannot read /etc/raftpool/pool.crt: ";
    assert!(warnings.contains(missing), "{warnings}");
    let inline = "{ certificate = \"a\", key = \"/b\", redirect = false }";
    let config = parse(MINIMAL, &[("RAFTPOOL__API__TLS", inline)]).unwrap();
    assert!(!config.raw.api.tls.unwrap().redirect);

    check_error(
        &with(&format!("{files}hsts_seconds = 99999999")),
        &[],
        "api.tls.hsts_seconds: 99999999 exceeds the maximum",
    );
    let twice = "[api]\nlisten = \"0.0.0.0:443\"\nadditional_listen = \"127.0.0.1:443\"";
    check_error(&with(twice), &[], "api.additional_listen: 127.0.0.1:443 conflicts with");
}

#[test]
fn dns_section_is_optional_and_validated() {
    assert!(parse(MINIMAL, &[]).unwrap().raw.dns.is_none());
    let section = |lines: &str| format!("{MINIMAL}[dns]\n{lines}");
    let good = "zone = \"pool.example\"\nname_servers = [\"node-1.pool.example\"]\n\
                [dns.nodes]\n1 = [\"192.0.2.1\", \"2001:db8::1\"]\n";
    let dns = parse(&section(good), &[]).unwrap().raw.dns.unwrap();
    assert_eq!((dns.ttl_s, dns.listen.port()), (20, 53));
    assert_eq!(dns.addresses_of(1).map(<[_]>::len), Some(2));
    let wrong = [
        ("pool.example", "po ol..example", "dns.zone: "),
        ("[\"node-1.pool.example\"]", "[]", "dns.name_servers: "),
        ("1 = [", "01 = [", "invalid node ID `01`"),
        ("192.0.2.1", "192.0.2.300", "invalid IP address `192.0.2.300`"),
    ];
    for (from, to, expected) in wrong {
        check_error(&section(&good.replacen(from, to, 1)), &[], expected);
    }
}

#[test]
fn every_coin_uses_the_sites_certificate_unless_it_has_its_own() {
    let directory = tempfile::tempdir().unwrap();
    let write = |file: &str, name: &str| {
        let generated = rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
        let pem = generated.cert.pem() + &generated.signing_key.serialize_pem();
        std::fs::write(directory.path().join(file), pem).unwrap();
    };
    write("site.pem", "site.example");
    write("own.pem", "pinned.example");
    let names = |sections: &str| {
        let text = format!(
            "{MINIMAL}[coins.monero]\npool = {{ network = 'regtest', address = '{}' }}\n\
             daemon.urls = 'http://127.0.0.1:2'\n{sections}",
            raftpool_monero_chain::regtest::address(1)
        );
        let file = directory.path().join("pool.toml");
        let coins = Config::parse_without_secrets(&file, &text, []).unwrap().coins();
        Vec::from_iter(coins.iter().map(|coin| {
            assert_eq!(super::mining_listeners(coin).unwrap()[0].encryption, Encryption::Both);
            coin.mining_certificate().unwrap().unwrap().names().concat()
        }))
    };
    let files =
        |section, file| format!("[{section}.tls]\ncertificate = '{file}'\nkey = '{file}'\n");
    let site = files("api", "site.pem");
    assert_eq!(names(&site), ["site.example"; 2]);
    assert_eq!(names(&(site + &files("stratum", "own.pem"))), ["pinned.example", "site.example"]);
    // A restored node has no certificate yet, even if its mining ports name the file.
    let acme = "[api.tls.acme]\nnames = 'site.example'\nagrees_to_terms = true\n";
    assert_eq!(names(&(files("stratum", "data/api-certificate.pem") + acme)), [""; 2]);
}

#[test]
fn acme_requires_valid_names_and_accepted_terms() {
    let section = |keys: &str| format!("{MINIMAL}[api.tls.acme]\n{keys}\n");
    let good = "names = \"pool.example\"\nagrees_to_terms = true";
    let config = parse(&section(good), &[]).unwrap();
    let tls = config.raw.api.tls.as_ref().unwrap();
    let own = Path::new("/etc/raftpool/data/api-certificate.pem");
    assert_eq!(tls.files(&config.raw.node.data_directory), [own, own]);
    assert!(config.warnings().concat().contains("listens only on loopback"));
    for reachable in [
        ("RAFTPOOL__API__LISTEN", "0.0.0.0:80"),
        ("RAFTPOOL__API__ADDITIONAL_LISTEN", "0.0.0.0:80"),
        ("RAFTPOOL__API__PROXIED_FROM", "127.0.0.1/32"),
    ] {
        assert_eq!(parse(&section(good), &[reachable]).unwrap().warnings(), [""; 0]);
    }
    for (from, to, expected) in [
        ("true", "false", "api.tls.acme.agrees_to_terms: must be true"),
        ("pool.example", "https://pool.example", "expected a domain name such as"),
        ("pool.example", "*.pool.example", "expected a domain name such as"),
        ("true", "true\nchallenge = \"dns\"", "requires a [dns] section"),
        ("true", "true\nexternal_account_id = \"id\"", "must be set together"),
        ("true", "true\ndirectory = \"http://x\"", "must start with https://"),
    ] {
        check_error(&section(&good.replacen(from, to, 1)), &[], expected);
    }
    let dns = "[dns]\nzone = \"Pool.example.\"\nname_servers = \"ns.pool.example\"\n";
    let wild = "names = [\"pool.example\", \"*.pool.example\"]\nagrees_to_terms = true\n\
                challenge = \"dns\"";
    parse(&(section(wild) + dns), &[]).unwrap();
    let both = "[api.tls]\ncertificate = \"a\"\nkey = \"b\"\n";
    let both = section(good).replace("[api.tls.acme]", &format!("{both}[api.tls.acme]"));
    check_error(&both, &[], "api.tls.certificate: set either");
    check_error(&format!("{MINIMAL}[api.tls]\nkey = \"b\"\n"), &[], "must be set together");
}
