//! Generates the command reference from the CLI definition.

use std::fmt::{Display, Write};

use clap::{Arg, Command};

use crate::command::config_argument;

const INTRODUCTION: &str = "\
# Commands

This page is generated from the command-line help; do not edit it.
`raftpool COMMAND --help` prints the same text with examples, and `raftpool man DIRECTORY` generates man pages.

Most commands connect to the running node that the configuration file describes, through the admin socket (`admin.sock` in its data directory).
Only the node's user and root have access.
[Scripting](scripting.md) has the rules that all commands keep, such as their exit codes.
These arguments are common to many commands:
";

/// The help of several commands has this note, which the introduction gives once.
const SOCKET_NOTE: &str = "These commands connect to the running node that the configuration file \
    describes, through the admin socket (`admin.sock` in its data directory). Only the node's \
    user and root have access.";

/// The form and description of each argument that only the introduction describes. An argument with
/// another description keeps its row.
const COMMON_ARGUMENTS: [(&str, &str); 5] = [
    (
        "[CONFIG]",
        "Configuration file of the node; defaults to $RAFTPOOL_CONFIG, or to \
         /etc/raftpool/raftpool.toml",
    ),
    ("--output OUTPUT", "Output format; `text`, `json`; default `text`"),
    ("--json", "Print JSON"),
    (
        "--coin NAME",
        "Name or symbol of the coin, for commands about one coin; defaults to $RAFTPOOL_COIN, or \
         to the pool's default coin",
    ),
    ("--reason TEXT", "Reason for the change: one line, stored permanently in the ledger"),
];

/// Other wordings of "Configuration file of the node;".
const CONFIG_SYNONYMS: [&str; 3] = [
    "Configuration file;",
    "Configuration file of the node that receives the request;",
    "Configuration file of the cluster member that receives the request;",
];

/// Returns the contents of `docs/reference/commands.md`.
fn reference() -> String {
    let mut text = INTRODUCTION.to_owned();
    write_table(&mut text, &COMMON_ARGUMENTS);
    let mut root = config_argument::documented();
    root.build();
    for command in root.get_subcommands() {
        write_command(&mut text, "raftpool", command);
    }
    text
}

fn write_command(text: &mut String, parent: &str, command: &Command) {
    if command.get_name() == "help" {
        return;
    }
    let name = format!("{parent} {}", command.get_name());
    let about = command.get_long_about().or(command.get_about());
    let about = about.map(ToString::to_string).unwrap_or_default();
    let about = about.replace(&format!("{SOCKET_NOTE} "), "").replace(SOCKET_NOTE, "");
    let depth = name.split(' ').count();
    let _ = writeln!(text, "\n{} `{name}`", "#".repeat(depth));
    let _ = writeln!(text, "\n{}", about.trim());
    write_arguments(text, command);
    for subcommand in command.get_subcommands() {
        write_command(text, &name, subcommand);
    }
}

fn write_arguments(text: &mut String, command: &Command) {
    let (common, own): (Vec<_>, Vec<_>) = command
        .get_arguments()
        .filter(|argument| !argument.is_hide_set() && argument.get_id() != "help")
        .map(describe)
        .partition(|(form, about)| is_common(form, about));
    if !common.is_empty() {
        let forms: Vec<_> = common.iter().map(|(form, _)| format!("`{form}`")).collect();
        let _ = writeln!(text, "\nCommon arguments: {}", forms.join(", "));
    }
    if !own.is_empty() {
        write_table(text, &own);
    }
}

fn is_common(form: &str, about: &str) -> bool {
    let about = CONFIG_SYNONYMS.into_iter().fold(about.to_owned(), |about, synonym| {
        about.replace(synonym, "Configuration file of the node;")
    });
    COMMON_ARGUMENTS.contains(&(form, about.as_str()))
}

fn write_table<T: Display>(text: &mut String, arguments: &[(T, T)]) {
    text.push_str("\n| Argument | Description |\n|---|---|\n");
    for (form, about) in arguments {
        let _ = writeln!(text, "| `{form}` | {about} |");
    }
}

/// Returns an argument's form, such as `--limit COUNT`, and its description.
fn describe(argument: &Arg) -> (String, String) {
    let names = argument.get_value_names().unwrap_or_default();
    let values: Vec<_> = if argument.get_action().takes_values() {
        names.iter().map(ToString::to_string).collect()
    } else {
        Vec::new()
    };
    let values = values.join(" ");
    let form = match (argument.get_long(), values.is_empty()) {
        (None, _) if argument.is_required_set() => values,
        (None, _) => format!("[{values}]"),
        (Some(long), true) => format!("--{long}"),
        (Some(long), false) => format!("--{long} {values}"),
    };
    let help = argument.get_help().map(ToString::to_string);
    let help = help.unwrap_or_default().replace('\n', " ").replace('|', "\\|");
    let choices: Vec<_> = if argument.get_action().takes_values() {
        argument.get_possible_values()
    } else {
        Vec::new()
    };
    let choices: Vec<_> = choices.iter().map(|choice| format!("`{}`", choice.get_name())).collect();
    let mut about = vec![help];
    if !choices.is_empty() {
        about.push(choices.join(", "));
    }
    let defaults = argument.get_default_values();
    let defaults: Vec<_> = defaults.iter().map(|value| value.to_string_lossy()).collect();
    if !defaults.is_empty() && argument.get_action().takes_values() {
        about.push(format!("default `{}`", defaults.join(" ")));
    }
    (form, about.join("; "))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn committed_command_reference_is_up_to_date() {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/commands.md");
        raftpool_testkit::assert_up_to_date(file, &reference());
    }
}
