//! Arguments shared by several commands, and parsers for typed or pasted input.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use raftpool_api::input::{first_invisible, trimmed, without_whitespace};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_raft::PeerAddress;

/// Describes what [`duration`] accepts.
pub(crate) const DURATION: &str = "a duration such as 30m, 1h30m or 7d";

/// The node that a command applies to.
#[derive(Debug, Args)]
pub(crate) struct ConfigArgs {
    /// Configuration file of the node
    pub(crate) config: PathBuf,
}

/// Arguments of a change that needs no other input.
#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    #[command(flatten)]
    pub(crate) node: ConfigArgs,
    #[command(flatten)]
    pub(crate) reason: OptionalReason,
}

/// The node that receives a request.
#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    /// Configuration file of the node that receives the request
    pub(crate) config: PathBuf,
}

#[derive(Debug, Default, Args)]
pub(crate) struct OptionalReason {
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct RequiredReason {
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

impl ConfigArgs {
    /// Returns a client for a command that concerns the whole pool.
    pub(crate) fn client(&self) -> anyhow::Result<AdminClient> {
        AdminClient::from_config_file(&self.config)
    }

    /// Returns a client for the coin that the operator selected.
    pub(crate) async fn coin_client(
        &self,
        option: &CoinOption,
        access: Access,
    ) -> anyhow::Result<AdminClient> {
        self.client()?.select(option, access).await
    }
}

impl OptionalReason {
    /// Returns the reason to store: the operator's, or a note that `action` was given none.
    pub(crate) fn text(&self, action: &str) -> String {
        let note = || format!("{action} from the command line; no reason given");
        self.reason.clone().unwrap_or_else(note)
    }
}

impl RequiredReason {
    pub(crate) fn text(&self) -> String {
        self.reason.clone()
    }
}

/// Parses a miner's address or an IP address, removing whitespace.
pub(crate) fn address(input: &str) -> Result<String, String> {
    non_empty(without_whitespace(input))
}

/// Parses the address at which other nodes reach a node.
pub(crate) fn peer_address(input: &str) -> Result<String, String> {
    let address = trimmed(input);
    address.parse::<PeerAddress>().map_err(|error| error.to_string())?;
    if address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_unspecified()) {
        return Err("other nodes cannot connect to it; use this host's name or IP address".into());
    }
    Ok(address.to_owned())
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

/// Parses a duration whose units are in any letter case, except for `M`.
pub(crate) fn duration(input: &str) -> Result<Duration, String> {
    if input.split(|character: char| !character.is_alphabetic()).any(|unit| unit == "M") {
        return Err("the unit `M` is ambiguous: write `m` for minutes, or `months`".into());
    }
    // The library would join the digits, and read "1 30m" as 130 minutes.
    let is_split =
        |(left, right): (&str, &str)| left.ends_with(is_numeric) && right.starts_with(is_numeric);
    if input.split_whitespace().zip(input.split_whitespace().skip(1)).any(is_split) {
        return Err("a space separates two numbers: give each a unit, as in `1h 30m`".into());
    }
    humantime::parse_duration(&trimmed(input).to_lowercase())
        .map_err(|error| format!("expected {DURATION}: {error}"))
}

fn is_numeric(character: char) -> bool {
    character.is_ascii_digit() || character == '.'
}

fn non_empty(text: String) -> Result<String, String> {
    if text.is_empty() { Err("the value must not be empty".into()) } else { Ok(text) }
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

    #[test]
    fn duration_ignores_letter_case_but_rejects_a_capital_m() {
        for (text, seconds) in
            [("2D", 172_800), ("1m", 60), ("1 Hour 30 MIN", 5_400), ("\u{feff}1.5h ", 5_400)]
        {
            assert_eq!(duration(text), Ok(Duration::from_secs(seconds)), "{text}");
        }
        for (text, cause) in [
            ("1M", "ambiguous"),
            ("1H30M", "ambiguous"),
            ("1 M 2d", "ambiguous"),
            ("30", "unit needed"),
            ("1 30m", "a space separates"),
            ("1h 2\u{a0}5m", "a space separates"),
            ("1 .5h", "a space separates"),
            ("2 fortnights", "unknown time unit"),
            ("1,5h", "invalid character"),
        ] {
            let error = duration(text).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
