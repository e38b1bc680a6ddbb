//! `raftpool notification`

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, anyhow, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand};
use raftpool_api::typed::trimmed;
use raftpool_notify::{Contact, Message, Way};
use reqwest::Url;

use super::examples;
use crate::config::{Config, environment, read_secret};
use crate::words::plain;

/// Test notification channels
#[derive(Debug, Subcommand)]
pub(crate) enum NoticeCommand {
    /// Send a test notification, and print the server's response if it is rejected
    ///
    /// The command sends the message itself, using the current `[notifications]` section of the
    /// file. The node does not need to be running; it applies configuration changes when it
    /// restarts. A test SMS is billed like any other, but does not count towards any limit.
    #[command(after_help = examples::NOTIFICATION_TEST)]
    Test(TestArgs),
}

/// Where to send it.
#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Recipient: an email address, a phone number such as +4915112345678, a URL, or a Telegram
    /// chat ID
    #[arg(long, value_name = "RECIPIENT", allow_negative_numbers = true)]
    to: String,
    /// Channel to use; required if it cannot be inferred from the recipient
    #[arg(long, alias = "way", value_parser = way(), ignore_case = true)]
    channel: Option<Way>,
    /// File containing the webhook signing secret or the ntfy access token
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

pub(super) async fn execute(NoticeCommand::Test(args): &NoticeCommand) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(&args.config, environment()?)?.raw;
    let way = args.channel.or_else(|| way_of(&args.to));
    let way = way.context(
        "cannot infer the channel: --to is not an email address, a URL or a phone number starting \
         with +; specify --channel",
    )?;
    let (ways, name) = (config.ways()?, way.name());
    ensure!(
        ways.offered().contains(&way),
        "the {name} channel is not configured under [notifications] in {}: see `raftpool help \
         notifications`",
        args.config.display()
    );
    let secret = args.secret_file.as_ref();
    let contact = Contact {
        way,
        to: ways.check(way, &args.to).context("invalid --to")?,
        secret: secret.map(|file| read_secret("--secret-file", file)).transpose()?,
    };
    let text = format!("This is a test notification from node {} of the pool.", config.node.id);
    let link = config.site_url();
    let message = Message::new(rand::random(), "test", "Test notification", &text, link.as_deref());
    let sent = ways.send(&contact, &message).await;
    sent.map_err(|failure| anyhow!("cannot send by {name}: {}", plain(&failure.to_string())))?;
    println!("sent by {name}: the server accepted the message; check that it arrives");
    Ok(ExitCode::SUCCESS)
}

fn way() -> impl TypedValueParser<Value = Way> {
    PossibleValuesParser::new(Way::ALL.map(Way::name)).try_map(|typed| {
        let is_it = |way: &Way| way.name().eq_ignore_ascii_case(&typed);
        Way::ALL.into_iter().find(is_it).ok_or("unknown channel")
    })
}

/// Infers the transport from the format of a recipient. Digits alone are ambiguous: they may be a
/// chat ID or a phone number.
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
