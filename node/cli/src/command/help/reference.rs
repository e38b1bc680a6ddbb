//! Generates the command reference from the CLI definition.

use std::fmt::Write;

use clap::{Arg, Command};

use crate::command::config_argument;

/// Returns the contents of `docs/reference/commands.md`.
fn reference() -> String {
    let mut text = String::from(
        "# Commands\n\n\
         This page is generated from the command-line help; do not edit it.\n\
         `raftpool COMMAND --help` prints the same text, and `raftpool man DIRECTORY` \
         generates man pages.\n\
         Commands about one coin also take [`--coin NAME`](../setup/coins.md#commands).\n",
    );
    let mut root = config_argument::documented();
    root.build();
    for command in root.get_subcommands() {
        write_command(&mut text, &["raftpool".into()], command);
    }
    text
}

/// `parents` lists the parent command's name, followed by its aliases.
fn write_command(text: &mut String, parents: &[String], command: &Command) {
    if command.get_name() == "help" {
        return;
    }
    let mut names = Vec::new();
    for parent in parents {
        let own = std::iter::once(command.get_name()).chain(command.get_all_aliases());
        names.extend(own.map(|own| format!("{parent} {own}")));
    }
    let name = &names[0];
    let about = command.get_long_about().or(command.get_about());
    let about = about.map(ToString::to_string).unwrap_or_default();
    let depth = name.split(' ').count();
    let _ = writeln!(text, "\n{} `{name}`", "#".repeat(depth));
    for alias in &names[1..] {
        let _ = writeln!(text, "\nAlias: `{alias}`");
    }
    let _ = writeln!(text, "\n{}", about.trim());
    let subcommands: Vec<_> = command.get_subcommands().collect();
    let arguments: Vec<_> = command
        .get_arguments()
        .filter(|argument| !argument.is_global_set())
        .filter(|argument| !argument.is_hide_set() && argument.get_id() != "help")
        .collect();
    if !arguments.is_empty() {
        text.push_str("\n| Argument | Description |\n|---|---|\n");
        for argument in arguments {
            write_argument(text, argument);
        }
    }
    if let Some(examples) = command.get_after_help() {
        write_examples(text, &examples.to_string());
    }
    for subcommand in subcommands {
        write_command(text, &names, subcommand);
    }
}

fn write_examples(text: &mut String, examples: &str) {
    text.push_str("\nExamples:\n\n```sh\n");
    for line in examples.lines().skip(1) {
        let _ = writeln!(text, "{}", line.strip_prefix("  ").unwrap_or(line));
    }
    text.push_str("```\n");
}

fn write_argument(text: &mut String, argument: &Arg) {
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
    let mut about = about.join("; ");
    let aliases = argument.get_all_aliases().unwrap_or_default();
    if !aliases.is_empty() {
        about.push('.');
    }
    for alias in aliases {
        let _ = write!(about, " Alias: `--{alias}`.");
    }
    let _ = writeln!(text, "| `{form}` | {about} |");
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
