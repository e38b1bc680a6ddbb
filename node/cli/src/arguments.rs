//! Arguments shared by several commands, and parsers for typed or pasted input.

use std::path::PathBuf;

use clap::Args;
use raftpool_api::input::{first_invisible, trimmed, without_whitespace};
pub(crate) use raftpool_client::admin_client::OutputFormat;

/// Which node to ask, and how to show the answer.
#[derive(Debug, Args)]
pub(crate) struct QueryArgs {
    /// Configuration file of the node
    pub(crate) config: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
}

/// Which node to ask, and why.
#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    /// Configuration file of the node
    pub(crate) config: PathBuf,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
}

/// Which node to ask.
#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    /// Configuration file of the node that receives the request
    pub(crate) config: PathBuf,
}

/// Returns the reason to store: the operator's, or a note that none was given.
pub(crate) fn reason(supplied: Option<&str>, action: &str) -> String {
    supplied
        .map_or_else(|| format!("{action} from the command line; no reason given"), str::to_owned)
}

/// Parses a miner's address or an IP address, removing whitespace.
pub(crate) fn address(input: &str) -> Result<String, String> {
    non_empty(without_whitespace(input))
}

/// Parses a name, rejecting invisible characters.
pub(crate) fn name(input: &str) -> Result<String, String> {
    let name = trimmed(input);
    match first_invisible(name) {
        Some(character) => {
            Err(format!("the name contains an invisible character ({character}); type it again"))
        }
        None => non_empty(name.to_owned()),
    }
}

fn non_empty(text: String) -> Result<String, String> {
    match text.is_empty() {
        true => Err("the value must not be empty".into()),
        false => Ok(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invisible_characters_are_stripped_or_reported() {
        assert_eq!(address("\u{feff}xel:ab\n cd\u{a0}").as_deref(), Ok("xel:abcd"));
        assert_eq!(name(" rig 1 ").as_deref(), Ok("rig 1"));
        assert!(name("rig\u{200b}1").unwrap_err().contains("U+200B"));
        assert!(address(" ").is_err());
    }
}
