//! `raftpool completions`

use clap::Args;
use clap_complete::Shell;

use super::config_argument;
use crate::contract::Report;

/// Generate shell completions
///
/// For example, add `source <(raftpool completions bash)` to ~/.bashrc.
#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Shell to generate completions for
    shell: Shell,
}

pub(super) fn execute(args: &CompletionsArgs) -> Report {
    let mut command = config_argument::documented();
    let name = command.get_name().to_owned();
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut command, name, &mut script);
    print!("{}", String::from_utf8_lossy(&script));
    Report::none()
}
