use super::*;

const BACKUP: &str = "backup-00000000000000000014-1798554661139-node-1";

fn words(line: &str) -> Vec<OsString> {
    line.split_whitespace().map(OsString::from).collect()
}

fn parsed(line: &str) -> String {
    let cli = parse_installed(words(line)).unwrap_or_else(|error| panic!("{line}: {error}"));
    format!("{cli:?}")
}

/// Returns what clap makes of a line by itself, as in the releases that required CONFIG.
fn released(line: &str) -> String {
    let cli = Cli::try_parse_from(words(line)).unwrap_or_else(|error| panic!("{line}: {error}"));
    format!("{cli:?}")
}

/// Lists the commands that take CONFIG, with their full names.
fn commands(name: &str, command: &Command) -> Vec<(String, Command)> {
    let own = takes_config(command).then(|| (name.to_owned(), command.clone()));
    let below = command.get_subcommands();
    let below = below.flat_map(|it| commands(&format!("{name} {}", it.get_name()), it));
    own.into_iter().chain(below).collect()
}

/// Returns a value that the argument accepts.
fn sample(arg: &Arg) -> String {
    let choice = arg.get_possible_values().first().map(|choice| choice.get_name().to_owned());
    let sample = match arg.get_id().as_str() {
        "key" => "pplns_fee",
        "provider" => "paypal",
        "to" => "paid",
        "backup" => BACKUP,
        "address" | "target" => "xel:a",
        "amount" | "credit" => "7XEL",
        _ => "7",
    };
    choice.unwrap_or(sample.to_owned())
}

/// Returns the options without which the command does not parse.
fn required_options(command: &Command) -> String {
    let groups = command.get_groups().filter(|group| group.is_required_set());
    let is_grouped = groups.count() > 0;
    let options = command.get_opts().filter(|option| {
        let id = option.get_id().as_str();
        option.is_required_set()
            || id == "reason"
            || (is_grouped && ["name", "credit"].contains(&id))
    });
    let options = options.map(|it| format!(" --{} {}", it.get_long().unwrap(), sample(it)));
    options.collect()
}

#[test]
fn every_command_works_without_config_and_keeps_its_released_meaning() {
    let all = commands("raftpool", &Cli::command());
    assert!(all.len() > 85, "only {} commands take CONFIG", all.len());
    for (name, command) in all {
        let others = Vec::from_iter(command.get_positionals().skip(1));
        let required = others.iter().filter(|arg| arg.is_required_set()).count();
        for count in required..=others.len() {
            // `block distribute` needs either a hash or this flag.
            let is_all = count == 0 && name.ends_with("block distribute");
            let options = required_options(&command) + if is_all { " --all" } else { "" };
            let values = Vec::from_iter(others[..count].iter().map(|arg| sample(arg))).join(" ");
            let installed = released(&format!("{name} {CONFIG_FILE} {values}{options}"));
            assert_eq!(parsed(&format!("{name} {values}{options}")), installed);
            assert_eq!(parsed(&format!("{name}{options} {values}")), installed);
            for file in ["pool.toml", "pool.tml", "raftpol", "/etc/raftpool", "10.0.0.1/pool"] {
                let line = format!("{name} {file} {values}{options}");
                assert_eq!(parsed(&line), released(&line));
            }
        }
    }
}

#[test]
fn every_configuration_file_is_the_optional_first_argument() {
    fn check(command: &Command) {
        let name = command.get_name();
        for (position, arg) in command.get_positionals().enumerate() {
            let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
            if help.starts_with("Configuration file") || arg.get_id() == "config" {
                assert!(position == 0 && !arg.is_required_set(), "{name}");
                assert!(help.contains(VARIABLE), "{name}: {help}");
            }
        }
        command.get_subcommands().for_each(check);
    }
    documented().debug_assert();
    check(&documented());
}

#[test]
fn optional_arguments_are_not_taken_for_config() {
    let monero = "4".to_owned() + &"Ab".repeat(47);
    for (name, rest) in [
        ("payout approve", "42"),
        ("payout approve", "--coin xmr --reason 7 -- 42"),
        ("--coin xmr payout cancel", "--reason=why 42"),
        ("cluster promote", "2 3"),
        ("token list", monero.as_str()),
        ("ban add", "203.0.113.0/24 --reason r"),
        ("ban lift", "xel:a rig1"),
        ("notification test", "--channel telegram --to -100"),
        ("import", "exports/balances.csv --dry-run"),
        ("backup verify", &format!("/mnt/{BACKUP}/")),
        ("pool set", "payout_threshold 0.5 XEL"),
        ("pool set", "fee 0.9 %"),
        ("pool set", "settings.schemes pplns, solo"),
        ("pool set", "fee-recipients xel:a=60% xel:b=40%"),
        ("cluster ca init authority --for", ""),
    ] {
        let expected = released(&format!("raftpool {name} {CONFIG_FILE} {rest}"));
        assert_eq!(parsed(&format!("raftpool {name} {rest}")), expected);
    }
}

#[test]
fn path_never_fills_a_forgotten_argument() {
    let existing = std::env::current_exe().unwrap().display().to_string();
    for line in [
        "account delete pool.toml",
        "account create ./pool",
        "ban add /etc/raftpool/raftpool.tml --reason r",
        "import POOL.TOML --dry-run",
        &format!("account create {existing}"),
    ] {
        let error = parse_installed(words(&format!("raftpool {line}"))).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::MissingRequiredArgument, "{line}");
    }
    let named_like_a_key = "raftpool pool set gateway.tml pplns_fee 1%";
    assert_eq!(parsed(named_like_a_key), released(named_like_a_key));
}

#[test]
fn existing_file_is_config_whatever_its_name() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(BACKUP);
    let line = format!("raftpool token list {}", file.display());
    assert_ne!(parsed(&line), released(&line));
    std::fs::write(file, "").unwrap();
    assert_eq!(parsed(&line), released(&line));
}

#[test]
fn help_and_errors_show_config_as_optional() {
    let message = |line| parse(&words(line), None).unwrap_err().to_string();
    for line in
        ["raftpool cluster add -h", "raftpool cluster add c 2 --help", "raftpool cluster add"]
    {
        let (message, usage) = (message(line), "cluster add [OPTIONS] [CONFIG] <NODE> <ADDRESS>");
        assert!(message.contains(usage) && !message.contains("<CONFIG>"), "{message}");
    }
    let without_default = message("raftpool miner show xel:a");
    assert!(without_default.contains("or set RAFTPOOL_CONFIG"), "{without_default}");
}

#[test]
fn advice_is_completed_only_for_another_file() {
    let note = |line, suggested: &[&str]| {
        let suggested = Vec::from_iter(suggested.iter().map(ToString::to_string));
        other_file_note(&words(line), Some(Path::new(CONFIG_FILE)), &suggested)
    };
    let advice = ["raftpool help NoLeader", "raftpool payout approve 4 --coin monero"];
    let text = note("raftpool doctor b.toml", &advice).unwrap();
    assert!(text.contains("`raftpool payout approve b.toml 4 --coin monero`"), "{text}");
    assert_eq!(note("raftpool doctor", &advice), None);
    assert_eq!(note("raftpool doctor /etc/raftpool/raftpool.toml", &advice), None);
    assert_eq!(note("raftpool doctor b.toml", &[advice[0], "raftpool run b.toml"]), None);
}

#[test]
fn removed_command_or_flag_names_its_replacement() {
    for (line, present) in [
        ("raftpool payout release c 4", "cancel"),
        ("raftpool token make c", "create"),
        ("raftpool notice test c", "notification"),
        ("raftpool cluster issue 1 --with-authority", "--with-ca"),
    ] {
        let error = super::parse_installed(line.split(' ')).unwrap_err().to_string();
        assert!(error.contains(&format!("it was renamed to `{present}`")), "{error}");
    }
}
