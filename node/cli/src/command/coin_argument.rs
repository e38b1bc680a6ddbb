//! The commands that `--coin` applies to.
//!
//! The option is global, so that it may stand anywhere on the line, but only these commands accept
//! it and show it in their help.

use clap::Command;

/// Each includes its subcommands.
const SCOPED: [&str; 12] = [
    "payout",
    "gateway",
    "pool",
    "price",
    "branding",
    "token",
    "ban",
    "block",
    "worker",
    "import",
    "coin close",
    "ledger export",
];

/// Returns whether `--coin` applies to the command that `names` lead to.
pub(super) fn applies_to(names: &[&str]) -> bool {
    match names {
        ["pool", "create"] => false,
        ["miner", _] => true,
        _ => (1..=names.len()).any(|count| SCOPED.contains(&names[..count].join(" ").as_str())),
    }
}

/// Moves the option from the top of the tree to the commands that it applies to.
pub(super) fn documented(root: Command) -> Command {
    let Some(coin) = root.get_arguments().find(|arg| arg.get_id() == "coin").cloned() else {
        return root;
    };
    let coin = coin.global(false);
    root.mut_arg("coin", |_| coin.clone()).mut_subcommands(|command| add(command, &[], &coin))
}

fn add(command: Command, parents: &[&str], coin: &clap::Arg) -> Command {
    let name = command.get_name().to_owned();
    let names = [parents, &[name.as_str()]].concat();
    if command.has_subcommands() {
        command.mut_subcommands(|command| add(command, &names, coin))
    } else if applies_to(&names) {
        command.arg(coin.clone())
    } else {
        command
    }
}
