//! Lists the commands by task in `raftpool --help`.

use std::fmt::Write;

use clap::Subcommand;

use super::{page_width, wrap};
use crate::command::Command;

/// Headings with their commands, in the order in which an operator needs them.
const GROUPS: [(&str, &[&str]); 7] = [
    ("Set up and run", &["status", "demo", "config", "doctor", "run", "import"]),
    ("Settings and pool funds", &["pool", "coin", "price", "branding"]),
    ("Payouts and rewards", &["payout", "block", "gateway", "ledger"]),
    ("Miners and accounts", &["miner", "worker", "account", "token", "ban", "notification"]),
    ("Cluster and recovery", &["cluster", "node", "certificate", "backup", "support-dump"]),
    ("Testing", &["devnet", "loadgen", "pow"]),
    ("Help", &["help", "man", "completions"]),
];

/// Returns the help template of the top-level command, because clap has only one list of commands.
pub(in crate::command) fn template() -> String {
    template_within(page_width())
}

fn template_within(width: usize) -> String {
    let root = Command::augment_subcommands(clap::Command::new("raftpool"));
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "\n{heading}:");
        for name in names {
            let about = root.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            text += &wrap(&format!("  {name:<14}"), &about, width);
        }
    }
    text + "\nOptions:\n{options}{after-help}"
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::command::Cli;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let root = Cli::command();
        let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible = Vec::from_iter(visible.map(clap::Command::get_name));
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        visible.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, visible);
        let help = Cli::command().render_help().to_string();
        assert!(
            help.contains("\nSettings and pool funds:\n  pool          Show and change"),
            "{help}"
        );
        let narrow = Cli::command().help_template(template_within(80)).term_width(80).render_help();
        assert!(narrow.to_string().lines().all(|line| line.len() <= 80), "{narrow}");
    }

    #[test]
    fn help_recommends_the_first_steps_of_the_readme() {
        let steps = |text: &str| {
            let lines = text.lines().filter_map(|line| line.trim().strip_prefix("raftpool "));
            Vec::from_iter(lines.map(|line| Vec::from_iter(line.split(' ').take(2)).join(" ")))
        };
        let page = raftpool_testkit::repository_file("README.md");
        let mut blocks = page.split("```");
        let readme = steps(blocks.find(|block| block.contains("\nraftpool run ")).unwrap());
        let help = steps(&Cli::command().render_help().to_string());
        assert!(readme.len() >= 3 && help.ends_with(&readme), "{help:?} {readme:?}");
    }
}
