//! The options that select JSON.

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::{Arg, ArgAction, Command};
use raftpool_server::terminal::output;

/// Commands that run until they are stopped, or print a document, and so have no result.
const WITHOUT_RESULT: [&str; 10] = [
    "run",
    "demo",
    "devnet",
    "hasher",
    "sandbox",
    "completions",
    "help",
    "man",
    "example",
    "reference",
];

static IS_JSON: AtomicBool = AtomicBool::new(false);

/// Selects the format from the unparsed arguments, because a usage error is printed in it too.
///
/// With JSON, previews, progress and prompts go to standard error.
pub(crate) fn begin(args: &[OsString]) {
    if asks_for_json(args) {
        IS_JSON.store(true, Ordering::Relaxed);
        output::divert_messages();
    }
}

/// Returns whether the result is printed as JSON.
pub(crate) fn is_json() -> bool {
    IS_JSON.load(Ordering::Relaxed)
}

/// Adds `--json` to every command with a result, and `--output` unless that names a file there.
pub(crate) fn with_output(command: Command) -> Command {
    if WITHOUT_RESULT.contains(&command.get_name()) {
        return command;
    }
    if command.has_subcommands() {
        return command.mut_subcommands(with_output);
    }
    let json = Arg::new("json").long("json").action(ArgAction::SetTrue).help("Print JSON");
    if command.get_arguments().any(|arg| arg.get_long() == Some("output")) {
        return command.arg(json);
    }
    let format = Arg::new("output")
        .long("output")
        .value_name("OUTPUT")
        .value_parser(["text", "json"])
        .ignore_case(true)
        .default_value("text")
        .help("Output format");
    command.arg(format).arg(json.conflicts_with("output"))
}

fn asks_for_json(args: &[OsString]) -> bool {
    let options = args.iter().take_while(|arg| *arg != "--");
    let options = Vec::from_iter(options.map(|arg| arg.to_string_lossy().to_lowercase()));
    options.iter().any(|arg| arg == "--json" || arg == "--output=json")
        || options.windows(2).any(|pair| pair == ["--output", "json"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_option_selects_json() {
        for (line, expected) in [
            ("status --json", true),
            ("pool show --output JSON", true),
            ("pool show --output=json c", true),
            ("pool show --output text json", false),
            ("ledger export --format json", false),
            ("branding set -- --json", false),
        ] {
            let args = Vec::from_iter(line.split(' ').map(OsString::from));
            assert_eq!(asks_for_json(&args), expected, "{line}");
        }
    }
}
