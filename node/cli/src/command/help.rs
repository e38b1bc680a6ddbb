//! `raftpool help`: prints the help of a command, a page of the manual or a runbook.

pub(super) mod groups;
mod markdown;
#[cfg(test)]
mod reference;

use std::ffi::OsString;
use std::path::Path;

use clap::{Args, Command, CommandFactory};
use raftpool_server::embedded::{self, Embedded};

pub(super) use self::markdown::wrap;
use super::{Cli, config_argument};
use crate::contract::UsageError;

/// Columns of a page that is not written to a terminal.
const WIDTH_DEFAULT: usize = 80;
/// Longer lines are hard to read. The help of commands has the same limit.
const WIDTH_MAX: usize = 100;

/// Show the help for a command, a page of the manual, or a runbook
///
/// Without a topic, lists all commands, pages and runbooks.
#[derive(Debug, Args)]
pub(crate) struct HelpArgs {
    /// A command, such as `cluster add`, a page, such as `mining`, or an alert, such as `NoLeader`
    topic: Vec<String>,
}

pub(super) fn execute(HelpArgs { topic }: &HelpArgs) -> anyhow::Result<()> {
    let (embedded, width) = (embedded::get(), page_width());
    let text = help(topic, embedded, width).ok_or_else(|| {
        UsageError(format!(
            "unknown help topic `{}`: expected a command, a page or a runbook\n\n{}",
            topic.join(" "),
            topics(embedded, width)
        ))
    })?;
    println!("{}", text.trim_end());
    Ok(())
}

/// Returns the number of columns if standard output is a terminal.
pub(super) fn terminal_width() -> Option<usize> {
    let size = rustix::termios::tcgetwinsize(std::io::stdout()).ok()?;
    (size.ws_col > 0).then_some(size.ws_col.into())
}

fn page_width() -> usize {
    terminal_width().map_or(WIDTH_DEFAULT, |width| width.min(WIDTH_MAX))
}

/// Moves `help` to the front of the arguments: `raftpool cluster help add` becomes `raftpool help
/// cluster add`.
pub(super) fn move_help_first(mut args: Vec<OsString>) -> Vec<OsString> {
    let root = Cli::command();
    let mut command = &root;
    for index in 1..args.len() {
        if args[index] == "help" && command.has_subcommands() {
            let help = args.remove(index);
            args.insert(1, help);
            break;
        }
        match command.find_subcommand(&args[index]) {
            Some(found) => command = found,
            None => break,
        }
    }
    args
}

/// Returns the help of a command or the text of a page, or `None` if neither exists.
fn help(args: &[String], embedded: &Embedded, width: usize) -> Option<String> {
    let mut command = config_argument::documented();
    command.build();
    if args.is_empty() {
        return Some(format!("{}\n{}", command.render_long_help(), topics(embedded, width)));
    }
    if let Some(found) = find(&mut command, args) {
        return Some(found.render_long_help().to_string());
    }
    let [topic] = args else { return None };
    let pages = Vec::from_iter(embedded.manual.iter().chain(&embedded.runbooks));
    // The panel's runbooks name a page by its path, such as `operations/cluster`.
    let path = Path::new("docs").join(format!("{topic}.md"));
    let page =
        pages.iter().find(|page| page.topic.eq_ignore_ascii_case(topic) || page.path == path)?;
    Some(markdown::render(page, &pages, width))
}

/// Formats the lists of pages and runbooks.
fn topics(embedded: &Embedded, width: usize) -> String {
    let pages = embedded.manual.iter();
    let pages = pages.map(|page| wrap(&format!("  {:<20} ", page.topic), page.summary, width));
    let runbooks = Vec::from_iter(embedded.runbooks.iter().map(|page| page.topic));
    format!(
        "Pages (`raftpool help PAGE`):\n{}\nRunbooks (`raftpool help NAME`):\n{}",
        pages.collect::<String>(),
        wrap("  ", &runbooks.join(", "), width)
    )
}

fn find<'c>(command: &'c mut Command, args: &[String]) -> Option<&'c mut Command> {
    args.iter().try_fold(command, |command, arg| command.find_subcommand_mut(arg))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use raftpool_server::embedded::ManualPage;

    use super::*;

    fn args(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn help_resolves_only_commands_and_pages() {
        let page = |topic: &'static str| ManualPage {
            topic,
            path: topic.into(),
            summary: "a summary",
            text: topic,
        };
        let embedded = Embedded {
            manual: vec![page("mining"), page("notifications")],
            runbooks: vec![page("NoLeader")],
            ..Embedded::default()
        };
        let help = |words: &[String]| help(words, &embedded, WIDTH_DEFAULT);
        let command_help = help(&args("cluster add")).unwrap();
        assert!(command_help.contains("Usage: raftpool cluster add"), "{command_help}");
        let page = |name| help(&args(name)).unwrap();
        assert_eq!(page("mining"), "mining\n");
        assert_eq!(page("noleader"), "NoLeader\n");
        assert!(help(&[]).unwrap().contains("notifications        a summary"));
        assert_eq!(help(&args("nonsense")), None);
        assert_eq!(help(&args("mining twice")), None);
    }

    #[test]
    fn help_after_parent_command_is_moved_first() {
        let os_args = |text| args(text).into_iter().map(OsString::from).collect::<Vec<_>>();
        for (line, expected) in [
            ("raftpool cluster help add", "raftpool help cluster add"),
            ("raftpool cluster ca help", "raftpool help cluster ca"),
            ("raftpool help mining", "raftpool help mining"),
            ("raftpool run help", "raftpool run help"),
        ] {
            assert_eq!(move_help_first(os_args(line)), os_args(expected));
        }
    }

    /// Splits a command line into arguments as a shell would, and replaces placeholders with sample
    /// values.
    fn arguments(line: &str) -> Vec<String> {
        let line = line.split(" #").next().unwrap_or_default();
        let line = line.split(" < ").next().unwrap_or_default();
        let line = line.split(" || ").next().unwrap_or_default();
        // Keep quoted text as one argument.
        let parts = line.split('"').zip([" ", ""].into_iter().cycle());
        let plain = parts
            .map(|(part, blank)| part.replace(' ', blank))
            .collect::<String>()
            .replace('\'', "")
            .replace("$NODE", "4")
            .replace("$node", "4");
        let plain = plain.replace("$NETWORK", "mainnet");
        let number = |arg: &str| match arg {
            "NODE" | "OLD" | "NEW" => "4".to_owned(),
            "ATOMIC" | "PRICE" => "100".to_owned(),
            "AMOUNT" => "100XEL".to_owned(),
            other => other.to_owned(),
        };
        plain.split_whitespace().map(number).collect()
    }

    /// Parses the examples of a command and its subcommands, and lists those that have any.
    fn parse_examples(name: &str, command: &Command, with_examples: &mut Vec<String>) {
        if let Some(text) = command.get_after_help().map(ToString::to_string) {
            // Longer lines would be wrapped in a terminal, and could not be pasted.
            assert!(text.lines().all(|line| line.len() <= 80), "{text}");
            let text = text.replace("\\\n", " ");
            let lines = text.strip_prefix("Examples:\n").unwrap().lines();
            let lines = lines.map(str::trim);
            let lines: Vec<_> =
                lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
            assert!(lines.iter().any(|line| line.starts_with(name)), "{name}");
            for line in lines {
                let parsed = config_argument::parse_installed(arguments(line));
                assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
            }
            with_examples.push(name.to_owned());
        }
        for subcommand in command.get_subcommands() {
            let name = format!("{name} {}", subcommand.get_name());
            parse_examples(&name, subcommand, with_examples);
        }
    }

    #[test]
    fn main_commands_have_examples_and_all_examples_parse() {
        let mut with_examples = Vec::new();
        parse_examples("raftpool", &Cli::command(), &mut with_examples);
        let main = "run, demo, miner, config init, config check, cluster init, cluster issue, \
                    cluster add, cluster replace, cluster remove, cluster status, node drain, \
                    payout status, payout pause, payout hold, payout approve, payout cancel, pool \
                    apply, pool move, token create, account create, notification test, backup \
                    create, backup restore, ledger verify, ledger export, doctor";
        for name in main.split(", ") {
            let name = format!("raftpool {name}");
            assert!(with_examples.contains(&name), "`{name}` has no examples");
        }
    }

    #[test]
    fn command_lines_in_docs_parse() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let docs = std::fs::read_dir(root.join("docs")).unwrap();
        let mut directories: Vec<_> = docs.map(|entry| entry.unwrap().path()).collect();
        directories.retain(|path| path.is_dir());
        directories.extend(["", "docs", "ops/runbooks/recovery"].map(|name| root.join(name)));
        let mut tried = 0;
        for directory in directories {
            for entry in std::fs::read_dir(directory).unwrap() {
                let path = entry.unwrap().path();
                if path.extension().is_none_or(|extension| extension != "md") {
                    continue;
                }
                let text = std::fs::read_to_string(&path).unwrap().replace("\\\n", " ");
                for line in text.lines().map(str::trim) {
                    if !line.starts_with("raftpool ") {
                        continue;
                    }
                    let parsed = config_argument::parse_installed(arguments(line));
                    let is_help = parsed
                        .as_ref()
                        .is_err_and(|error| error.kind() == clap::error::ErrorKind::DisplayHelp);
                    assert!(
                        parsed.is_ok() || is_help,
                        "{}: {line}: {}",
                        path.display(),
                        parsed.unwrap_err()
                    );
                    tried += 1;
                }
            }
        }
        assert!(tried > 50, "only {tried} command lines were found");
    }
}
