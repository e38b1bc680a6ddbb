//! `raftpool notice`

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, anyhow, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand};
use raftpool_api::typed::trimmed;
use raftpool_notify::{Contact, Message, Way};
use reqwest::Url;

use crate::config::{Config, environment, read_secret};
use crate::words::plain;

/// Try the ways on which notices go out
#[derive(Debug, Subcommand)]
pub(crate) enum NoticeCommand {
    /// Send one message now, and print what the server said if it is not taken
    ///
    /// This command itself sends it, with the [notices] of the file as it is now; the node need
    /// not run, and takes up changes when it is restarted. An SMS costs what any does, and counts
    /// against no limit.
    Test(TestArgs),
}

/// Where to send it.
#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// A mail address, a phone number such as +4915112345678, a URL, or the number of a Telegram chat
    #[arg(long, value_name = "RECEIVER", allow_negative_numbers = true)]
    to: String,
    /// How to send it, where the receiver does not tell
    #[arg(long, value_parser = way(), ignore_case = true)]
    way: Option<Way>,
    /// File with the secret that signs a webhook, or with the access token of ntfy
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

pub(super) async fn execute(NoticeCommand::Test(args): &NoticeCommand) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(&args.config, environment()?)?.raw;
    let way = args.way.or_else(|| way_of(&args.to));
    let way =
        way.context("--to is no mail address, URL or number with a +: name its way with --way")?;
    let (ways, name) = (config.ways()?, way.name());
    ensure!(
        ways.offered().contains(&way),
        "{name} is not set up below [notices] of {}: see `raftpool help notices`",
        args.config.display()
    );
    let secret = args.secret_file.as_ref();
    let contact = Contact {
        way,
        to: ways.check(way, &args.to).context("--to")?,
        secret: secret
            .map(|file| read_secret("--secret-file", file))
            .transpose()?,
    };
    let text = format!(
        "Notices from node {} of the pool arrive here.",
        config.node.id
    );
    let link = config.site_url();
    let message = Message::new(
        rand::random(),
        "test",
        "Test notice",
        &text,
        link.as_deref(),
    );
    let sent = ways.send(&contact, &message).await;
    sent.map_err(|failure| anyhow!("sending by {name} failed: {}", plain(&failure.to_string())))?;
    println!("sent by {name}: the server has taken it; look whether it arrives");
    Ok(ExitCode::SUCCESS)
}

fn way() -> impl TypedValueParser<Value = Way> {
    PossibleValuesParser::new(Way::ALL.map(Way::name)).try_map(|typed| {
        let is_it = |way: &Way| way.name().eq_ignore_ascii_case(&typed);
        Way::ALL.into_iter().find(is_it).ok_or("no such way")
    })
}

/// The way that a receiver's form tells. Digits alone may be a chat or a phone.
fn way_of(to: &str) -> Option<Way> {
    let to = trimmed(to);
    let url = Url::parse(to).ok();
    match url.as_ref().and_then(Url::host_str) {
        Some("discord.com" | "discordapp.com") => Some(Way::Discord),
        Some("ntfy.sh") => Some(Way::Ntfy),
        Some(_) => Some(Way::Webhook),
        None if to.contains('@') => Some(Way::Mail),
        None => to.starts_with('+').then_some(Way::Sms),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_way_is_taken_from_the_receiver_only_where_that_tells() {
        for (to, way) in [
            ("+tag@example.org", Some(Way::Mail)),
            (" +49 151 1234", Some(Way::Sms)),
            ("https://Discord.com/api/webhooks/1/x", Some(Way::Discord)),
            ("https://ntfy.sh/topic", Some(Way::Ntfy)),
            ("https://example.org/@hook", Some(Way::Webhook)),
            ("4915112345678", None),
        ] {
            assert_eq!(way_of(to), way, "{to}");
        }
    }
}
