//! Tests that common variations in syntax and encoding are either accepted or rejected with a clear
//! error.

use std::path::Path;

use super::{MINIMAL, check_error, parse};
use crate::config::{Config, LogFormat};

/// Returns the minimal file, followed by `lines`.
fn with(lines: &str) -> String {
    format!("{MINIMAL}{lines}\n")
}

#[test]
fn variables_are_parsed_by_the_type_of_their_key() {
    let variables = [
        ("RAFTPOOL__PUBLIC__NODE_NAME", "3"),
        ("RAFTPOOL__PUBLIC__REGION", "1.10"),
        ("RAFTPOOL__PUBLIC__POOL_NAME", "true"),
        ("RAFTPOOL__POOL__NETWORK", "\"mainnet\""),
        ("RAFTPOOL__NODE__ID", " 7 "),
        ("RAFTPOOL__BACKUP__DIRECTORY", "2026-01-01"),
        ("RAFTPOOL__BACKUP__AFTER_PAYOUTS", "False"),
        ("RAFTPOOL__STRATUM__LISTEN", "127.0.0.1:1, [::1]:2"),
        ("RAFTPOOL__DAEMON__URLS", "[\"http://a:1\", \"b:2\"]"),
    ];
    let raw = parse(MINIMAL, &variables).unwrap().raw;
    assert_eq!(raw.public.node_name.as_deref(), Some("3"));
    assert_eq!(raw.public.region.as_deref(), Some("1.10"));
    assert_eq!(raw.public.pool_name.as_deref(), Some("true"));
    assert_eq!(raw.node.id, 7);
    let backup = raw.backup;
    assert_eq!(backup.directory.unwrap(), Path::new("/etc/raftpool/2026-01-01"));
    assert!(!backup.after_payouts);
    assert_eq!(raw.stratum.listen.len(), 2);
    assert_eq!(raw.daemon.urls, ["http://a:1", "http://b:2"]);
}

#[test]
fn variable_overrides_key_in_nested_section() {
    let text = with("[stratum.tls]\ncertificate = \"a.crt\"\nkey = \"a.key\"");
    let raw = parse(&text, &[("RAFTPOOL__STRATUM__TLS__KEY", "/b.key")]).unwrap().raw;
    assert_eq!(raw.stratum.tls.unwrap().key, Path::new("/b.key"));
    let below_a_key = [("RAFTPOOL__STRATUM__TLS__KEY__X", "1")];
    check_error(&text, &below_a_key, "`key` is not a section");
}

#[test]
fn wrong_unit_error_states_the_expected_unit() {
    for value in ["\"1.5%\"", "1.5"] {
        let text = with(&format!("[settings]\npplns_fee_bps = {value}"));
        check_error(&text, &[], "150 for 1.5 %");
    }
    let variable = [("RAFTPOOL__SETTINGS__PPLNS_FEE_BPS", "1.5%")];
    check_error(MINIMAL, &variable, "150 for 1.5 %");
}

#[test]
fn api_url_with_subpath_causes_a_warning() {
    let warnings = |url: &str| {
        let text = with(&format!("[public]\napi_url = \"{url}\""));
        parse(&text, &[]).unwrap().warnings().join("\n")
    };
    assert!(warnings("https://example.org/pool").contains("from a subpath"));
    assert!(!warnings("https://example.org").contains("from a subpath"));
}

#[test]
fn errors_report_the_variable_or_file_position() {
    let one = ("RAFTPOOL__LOG__FILTER", "debug");
    let unknown = with("[stratum]\nlistn = []");
    check_error(&unknown, &[one], "line 10, column 1: unknown key `listn`; did you mean");
    check_error(&with("[api]\nlisten = 3"), &[one], "line 10, column 10: invalid type");
    for (variable, value, expected) in [
        ("RAFTPOOL__NODE__ID", "two", "expected u64"),
        ("RAFTPOOL__NODE__ID", "-1", "invalid value: integer `-1`"),
        ("RAFTPOOL__NODE__ID", "0", "node.id: must be at least 1"),
        ("RAFTPOOL__API__LISTEN", "[\"a\"]", "invalid type: sequence"),
        ("RAFTPOOL__STRATUM__LISTEN", "[\"a\"]", "invalid listen address `a`"),
        ("RAFTPOOL__POOL__ADDRESS", "xel:x", "pool.address: the address is mistyped"),
        ("RAFTPOOL__WALLET__USERNAME", "pool", "missing field"),
        ("RAFTPOOL__PUBLIC__NODE_NAME", "", "public.node_name: must be a single line"),
        ("RAFTPOOL__NODE__DATA_DIRECTORY", "~/pool", "use the full path"),
    ] {
        let named = format!("variable {variable}: ");
        check_error(MINIMAL, &[one, (variable, value)], &named);
        check_error(MINIMAL, &[one, (variable, value)], expected);
    }
}

#[test]
fn urls_addresses_and_paths_are_normalized_or_rejected() {
    let urls = |urls: &str| MINIMAL.replace("[\"http://127.0.0.1:8080\"]", urls);
    for one in ["[\"127.0.0.1:8080\"]", "\"127.0.0.1:8080\"", "\" http://127.0.0.1:8080 \""] {
        let raw = parse(&urls(one), &[]).unwrap().raw;
        assert_eq!(raw.daemon.urls, ["http://127.0.0.1:8080"], "{one}");
    }
    for (wrong, expected) in [
        ("\"ftp://a:8080\"", "daemon.urls: invalid URL `ftp://a:8080`"),
        ("\"http://a:80800\"", "daemon.urls: invalid URL `http://a:80800`"),
        ("\"ftp://a\"", "expected http:// or https://host:port"),
        ("[8080]", "expected a URL such as"),
    ] {
        check_error(&urls(wrong), &[], expected);
    }
    let wallet = |url: &str| {
        with(&format!("[wallet]\nurl = \"{url}\"\nusername = \"u\"\npassword_file = \"p\""))
    };
    check_error(&wallet("ftp://a:1"), &[], "wallet.url: ");
    let no_limit = [("RAFTPOOL__WALLET__DAILY_LIMIT_ATOMIC", "0")];
    check_error(&wallet("a:1"), &no_limit, "wallet.daily_limit_atomic: must be greater than 0");

    for (line, expected) in [
        ("listen = \"0.0.0.0:5077\"", 1),
        ("listen = \"0.0.0.0:5077, localhost:5078\"", 2),
        ("listen = [\" 0.0.0.0:5077\"]", 1),
    ] {
        let raw = parse(&with(&format!("[stratum]\n{line}")), &[]).unwrap().raw;
        assert_eq!(raw.stratum.listen.len(), expected, "{line}");
        assert_eq!(raw.stratum.listen[0].port(), 5077, "{line}");
    }
    for wrong in [":5077", "*:5077", "5077", "pool.example:5077"] {
        let section = with(&format!("[stratum]\nlisten = [\"{wrong}\"]"));
        check_error(&section, &[], "line 10, column 11: ");
        check_error(&section, &[], "use \"0.0.0.0:5077\" for all interfaces");
    }

    let directory = |path: &str| MINIMAL.replace("\"data\"", &format!("\"{path}\""));
    for path in ["~/pool", "$HOME/pool", "%APPDATA%"] {
        check_error(&directory(path), &[], "node.data_directory: ");
        check_error(&directory(path), &[], "use the full path");
    }
    check_error(&directory("data "), &[], "leading or trailing whitespace");
}

#[test]
fn conflicting_listeners_are_rejected() {
    let same = with("[api]\nlisten = \"127.0.0.1:5077\"");
    check_error(
        &same,
        &[],
        "api.listen: 127.0.0.1:5077 conflicts with stratum.listen (0.0.0.0:5077)",
    );
    let both = with("[health]\nlisten = \"127.0.0.1:8000\"");
    check_error(&both, &[], "health.listen: 127.0.0.1:8000 conflicts with api.listen");
    let twice = with("[stratum]\nlisten = [\"0.0.0.0:5077\", \"0.0.0.0:5077\"]");
    check_error(&twice, &[], "stratum.listen: 0.0.0.0:5077 conflicts with");
    if crate::config::listening::is_dual_stack() {
        let dual = with("[stratum]\nlisten = [\"0.0.0.0:5077\", \"[::]:5077\"]");
        check_error(&dual, &[], "which also accepts IPv4; list only [::]:5077");
    }
    for apart in [
        "[api]\nlisten = \"127.0.0.2:8001\"",
        "[api]\nlisten = \"127.0.0.1:0\"\n[health]\nlisten = \"127.0.0.1:0\"",
        "[api]\nlisten = \"[::1]:5077\"",
    ] {
        parse(&with(apart), &[]).unwrap();
    }
}

#[test]
fn names_ignore_case_and_surrounding_whitespace() {
    let text = MINIMAL.replace("mainnet", " MainNet ").replace("xel:", "\u{200b}xel:")
        + "[stratum]\nverification = \"Full\"\n[[stratum.listener]]\naddress = \"127.0.0.1:0\"\n\
           dialect = \"GetWork\"\nencryption = \"PLAIN\"\ndefault_scheme = \"Solo\"\n\
           [settings]\nschemes = [\"PPLNS\", \" solo\"]\ndefault_scheme = \"Pplns\"\n\
           network_fee_payer = \"Pool\"\n[log]\nformat = \"JSON\"\n[health]\nlisten = \"Off\"\n";
    let config = parse(&text, &[]).unwrap();
    assert!(config.raw.pool.address.starts_with("xel:"));
    assert_eq!(config.raw.log.format, LogFormat::Json);
    assert_eq!(config.raw.health.listen, None);
    let settings = config.raw.ledger_settings().unwrap();
    assert_eq!(settings.network, "mainnet");
    check_error(&MINIMAL.replace("xel:", "xel:\u{200b}"), &[], "U+200B");
}

#[test]
fn lookalike_characters_are_reported() {
    for (from, to, expected) in [
        ("\"mainnet\"", "“mainnet”", "line 3, column 11: `“` is a typographic quotation mark"),
        ("network =", "network\u{a0}=", "line 3, column 8: unexpected non-ASCII space (U+00A0)"),
        ("[node]", "\u{200b}[node]", "line 5, column 1: unexpected invisible character (U+200B)"),
    ] {
        check_error(&MINIMAL.replace(from, to), &[], expected);
    }
}

#[test]
fn shorthand_lists_networks_and_hosts_are_accepted() {
    let text = with(
        "[dns]\nzone = \"pool.example\"\nname_servers = \"node-1.pool.example, 192.0.2.1\"\n\
         hostmaster = \"ann@pool.example\"\n[dns.nodes]\n1 = \"192.0.2.1, 2001:db8::1\"\n\
         [dns.txt]\n_acme-challenge = \"one, two\"\n[api]\ncors_origins = \"*\"\n\
         [settings]\nschemes = \"pplns, solo\"",
    );
    let config = parse(&text, &[]).unwrap();
    let warnings = config.warnings();
    assert!(warnings[0].contains("192.0.2.1 is an IP address"), "{warnings:?}");
    let dns = config.raw.dns.unwrap();
    assert_eq!(dns.addresses_of(1).map(<[_]>::len), Some(2));
    assert_eq!(dns.txt["_acme-challenge"], ["one, two"]);
    assert_eq!(config.raw.api.cors_origins, ["*"]);
    let text = with("[api]\nproxied_from = \"10.0.0.5, 10.1.0.0/16, 2001:db8::1\"");
    let networks = parse(&text, &[]).unwrap().raw.api.proxied_from;
    let networks: Vec<String> = networks.iter().map(ToString::to_string).collect();
    assert_eq!(networks, ["10.0.0.5/32", "10.1.0.0/16", "2001:db8::1/128"]);
    for (input, host) in [
        ("eu.pool.example", "eu.pool.example"),
        ("stratum+tcp://eu.pool.example:5077/", "eu.pool.example"),
        ("192.0.2.1:5077", "192.0.2.1"),
        ("2001:db8::1", "2001:db8::1"),
        ("[2001:db8::1]:5077", "2001:db8::1"),
    ] {
        let text = with(&format!("[public]\nminer_host = \"{input}\""));
        let public = parse(&text, &[]).unwrap().raw.public;
        assert_eq!(public.miner_host.as_deref(), Some(host), "{input}");
    }
}

fn load(bytes: &[u8], password: &[u8]) -> Result<Config, String> {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("raftpool.toml");
    std::fs::write(&file, bytes).unwrap();
    std::fs::write(directory.path().join("secret"), password).unwrap();
    Config::load(&file, []).map_err(|error| error.to_string())
}

#[test]
fn file_is_read_in_common_encodings() {
    let text = with("[public]\npool_name = \"Größe\" # für alle");
    let plain = format!("{:?}", parse(&text, &[]).unwrap().raw.public);
    let utf_16 =
        |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect::<Vec<_>>();
    let forms = [
        [b"\xef\xbb\xbf", text.as_bytes()].concat(),
        [b"\xff\xfe", &utf_16(u16::to_le_bytes)[..]].concat(),
        [b"\xfe\xff", &utf_16(u16::to_be_bytes)[..]].concat(),
        text.replace('\n', "\r\n").into_bytes(),
    ];
    for form in forms {
        let config = load(&form, b"").unwrap();
        assert_eq!(format!("{:?}", config.raw.public), plain);
    }
    let latin_1 = |text: &str| text.chars().map(|c| c as u8).collect::<Vec<_>>();
    for text in [text, with("\n# für alle")] {
        let error = load(&latin_1(&text), b"").unwrap_err();
        assert!(error.ends_with("line 10 is not UTF-8 text; save the file as UTF-8"), "{error}");
    }
}

#[test]
fn password_file_is_decoded_and_problems_are_reported() {
    let wallet = with(
        "[wallet]\nurl = \"http://127.0.0.1:1\"\nusername = \"u\"\npassword_file = \"secret\"",
    );
    let read = |bytes: &[u8]| {
        let config = load(wallet.as_bytes(), bytes).unwrap();
        let warnings = config.warnings();
        (config.coin(None).unwrap().wallet_password.unwrap(), warnings)
    };
    let forms: [&[u8]; 4] =
        [b"hush\n", b"\xef\xbb\xbfhush", b"hush\r\n", b"\xff\xfeh\0u\0s\0h\0\r\0\n\0"];
    for form in forms {
        assert_eq!(read(form), ("hush".to_owned(), Vec::new()), "{form:?}");
    }
    // The space may be part of the password, so it is kept and causes a warning.
    let (password, warnings) = read(b"hush \n");
    assert_eq!(password, "hush ");
    assert!(
        warnings[0].contains("secret has leading or trailing whitespace or an invisible character"),
        "{warnings:?}"
    );
    assert!(read(b"\n").1[0].contains("secret is empty"));
    for other in [&b"h\xfcsh"[..], b"h\0u\0s\0h\0"] {
        assert!(load(wallet.as_bytes(), other).unwrap_err().contains("line 1 is not UTF-8"));
    }
}
