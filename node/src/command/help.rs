//! `raftpool help`: the manual in the terminal, out of the program itself and the pages of `docs`.

#[cfg(test)]
mod reference;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Context;
use clap::{Args, Command, CommandFactory};

use super::Cli;

/// The pages by topic, with what each is about.
const PAGES: &[(&str, &str, &str)] = &[
    (
        "mining",
        "connect a miner",
        include_str!("../../../docs/mining.md"),
    ),
    (
        "payments",
        "how miners are paid",
        include_str!("../../../docs/payments.md"),
    ),
    (
        "incentives",
        "fee tiers, referrals and bonuses",
        include_str!("../../../docs/incentives.md"),
    ),
    (
        "accounts",
        "one place for several addresses",
        include_str!("../../../docs/accounts.md"),
    ),
    (
        "groups",
        "of workers",
        include_str!("../../../docs/groups.md"),
    ),
    (
        "notices",
        "by mail, SMS, chat or webhook",
        include_str!("../../../docs/notices.md"),
    ),
    (
        "one-node",
        "start a pool",
        include_str!("../../../docs/one-node.md"),
    ),
    (
        "clusters",
        "from one node to three",
        include_str!("../../../docs/clusters.md"),
    ),
    (
        "upgrading",
        "to a new version",
        include_str!("../../../docs/upgrading.md"),
    ),
    (
        "payouts",
        "look after payouts",
        include_str!("../../../docs/payouts.md"),
    ),
    (
        "panel",
        "run the pool from a browser",
        include_str!("../../../docs/panel.md"),
    ),
    (
        "incentives-setup",
        "offer them, and see the cost",
        include_str!("../../../docs/incentives-setup.md"),
    ),
    (
        "backups",
        "and recovery",
        include_str!("../../../docs/backups.md"),
    ),
    (
        "names-and-balancers",
        "how miners find a node that lives",
        include_str!("../../../docs/names-and-balancers.md"),
    ),
    (
        "monitoring",
        "alerts and probes",
        include_str!("../../../docs/monitoring.md"),
    ),
    (
        "security",
        "who may do what",
        include_str!("../../../docs/security.md"),
    ),
    (
        "limits",
        "and what happens there",
        include_str!("../../../docs/limits.md"),
    ),
    ("api", "for programs", include_str!("../../../docs/api.md")),
    (
        "metrics",
        "with their meaning",
        include_str!("../../../docs/metrics.md"),
    ),
];

/// Print the help of a command, or a page of the manual
///
/// Without a topic it lists commands and pages.
#[derive(Debug, Args)]
pub(crate) struct HelpArgs {
    /// Words of a command, such as `cluster add`, or the name of a page, such as `mining`
    topic: Vec<String>,
}

pub(super) fn execute(HelpArgs { topic }: &HelpArgs) -> anyhow::Result<ExitCode> {
    let text = help(topic);
    let text = text.with_context(|| {
        let (topic, pages) = (topic.join(" "), topics());
        format!("there is neither a command nor a page `{topic}`. {pages}")
    })?;
    println!("{}", text.trim_end());
    Ok(ExitCode::SUCCESS)
}

/// What was typed, with `help` in front: `raftpool cluster help add` is `raftpool help cluster add`.
pub(super) fn in_front(mut words: Vec<OsString>) -> Vec<OsString> {
    let root = Cli::command();
    let mut command = &root;
    for place in 1..words.len() {
        if words[place] == "help" && command.has_subcommands() {
            let help = words.remove(place);
            words.insert(1, help);
            break;
        }
        match command.find_subcommand(&words[place]) {
            Some(found) => command = found,
            None => break,
        }
    }
    words
}

/// The help of a command, or a page. `None` when there is neither.
fn help(words: &[String]) -> Option<String> {
    let mut command = Cli::command();
    command.build();
    if words.is_empty() {
        return Some(format!("{}\n{}", command.render_long_help(), topics()));
    }
    if let Some(found) = find(&mut command, words) {
        return Some(found.render_long_help().to_string());
    }
    let [topic] = words else { return None };
    let page = PAGES.iter().find(|(name, ..)| name == topic);
    page.map(|(_, _, text)| (*text).to_owned())
}

/// The list of pages.
fn topics() -> String {
    let lines = PAGES
        .iter()
        .map(|(name, about, _)| format!("  {name:<20} {about}\n"));
    format!(
        "Pages (`raftpool help PAGE`):\n{}",
        lines.collect::<String>()
    )
}

fn find<'c>(command: &'c mut Command, words: &[String]) -> Option<&'c mut Command> {
    words
        .iter()
        .try_fold(command, |command, word| command.find_subcommand_mut(word))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use clap::Parser;

    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn help_knows_commands_and_pages_and_nothing_else() {
        let of_command = help(&words("cluster add")).unwrap();
        assert!(
            of_command.contains("Usage: raftpool cluster add"),
            "{of_command}"
        );
        assert!(
            help(&words("mining"))
                .unwrap()
                .starts_with("# Connect a miner")
        );
        assert!(help(&[]).unwrap().contains("names-and-balancers"));
        assert_eq!(help(&words("nonsense")), None);
        assert_eq!(help(&words("mining twice")), None);
    }

    #[test]
    fn help_may_stand_behind_a_command_that_has_others() {
        let typed = |text| {
            words(text)
                .into_iter()
                .map(OsString::from)
                .collect::<Vec<_>>()
        };
        for (line, meant) in [
            ("raftpool cluster help add", "raftpool help cluster add"),
            ("raftpool cluster ca help", "raftpool help cluster ca"),
            ("raftpool help mining", "raftpool help mining"),
            ("raftpool run help", "raftpool run help"),
        ] {
            assert_eq!(in_front(typed(line)), typed(meant));
        }
    }

    #[test]
    fn no_page_is_hidden_behind_a_command() {
        for (name, ..) in PAGES {
            assert!(Cli::command().find_subcommand(name).is_none(), "{name}");
        }
    }

    /// The words of a command line as a shell would pass them, placeholders replaced by what they
    /// stand for.
    fn arguments(line: &str) -> Vec<String> {
        let line = line.split(" #").next().unwrap_or_default();
        let line = line.split(" || ").next().unwrap_or_default();
        // What stands between quotation marks is one word.
        let parts = line.split('"').zip([" ", "_"].into_iter().cycle());
        let plain = parts
            .map(|(part, blank)| part.replace(' ', blank))
            .collect::<String>()
            .replace('\'', "")
            .replace("$NODE", "4")
            .replace("$node", "4");
        let plain = plain.replace("$NETWORK", "mainnet");
        let number = |word: &str| match word {
            "NODE" | "OLD" | "NEW" => "4".to_owned(),
            "ATOMIC" | "AMOUNT" => "100".to_owned(),
            other => other.to_owned(),
        };
        plain.split_whitespace().map(number).collect()
    }

    #[test]
    fn every_command_line_of_the_pages_is_one_that_the_program_takes() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let directories = ["", "docs", "docs/internals", "ops", "ops/runbooks/recovery"];
        let mut tried = 0;
        for directory in directories {
            for entry in std::fs::read_dir(root.join(directory)).unwrap() {
                let path = entry.unwrap().path();
                if path.extension().is_none_or(|extension| extension != "md") {
                    continue;
                }
                let text = std::fs::read_to_string(&path).unwrap().replace("\\\n", " ");
                for line in text.lines().map(str::trim) {
                    if !line.starts_with("raftpool ") {
                        continue;
                    }
                    let parsed = Cli::try_parse_from(arguments(line));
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
