//! `raftpool notification`

use std::path::PathBuf;

use anyhow::{Context, anyhow, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand};
use raftpool_api::input::trimmed;
use raftpool_notify::{Contact, Message, Transport};
use raftpool_server::config::{Config, environment, read_secret};
use raftpool_server::terminal::formatting::sanitize;
use reqwest::Url;
use serde_json::json;

use super::examples;
use crate::arguments::ConfigArgs;
use crate::contract::{Report, UsageError};

/// Test notification channels
#[derive(Debug, Subcommand)]
pub(crate) enum NotificationCommand {
    /// Send a test notification, and print the server's response if it is rejected
    ///
    /// The command sends the message itself, using the current `[notifications]` section of the
    /// file. The node does not need to be running; it applies configuration changes when it
    /// restarts. A test SMS is billed like any other, but does not count towards any limit.
    #[command(after_help = examples::NOTIFICATION_TEST)]
    Test(TestArgs),
}

#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Recipient: an email address, a phone number such as +4915112345678, a URL, or a Telegram
    /// chat ID
    #[arg(long, value_name = "RECIPIENT", allow_negative_numbers = true)]
    to: String,
    /// Channel to use; required if it cannot be inferred from the recipient
    #[arg(long, value_parser = transport(), ignore_case = true)]
    channel: Option<Transport>,
    /// File containing the webhook signing secret or the ntfy access token
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

pub(super) async fn execute(
    NotificationCommand::Test(args): &NotificationCommand,
) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.node.config, environment()?)?.raw;
    let transport = args.channel.or_else(|| infer_transport(&args.to));
    let transport = transport.context(UsageError(
        "cannot infer the channel: --to is not an email address, a URL or a phone number starting \
         with +; specify --channel"
            .into(),
    ))?;
    let (transports, name) = (config.transports()?, transport.name());
    ensure!(
        transports.offered().contains(&transport),
        "the {name} channel is not configured under [notifications] in {}: see `raftpool help \
         notifications`",
        args.node.config.display()
    );
    let secret = args.secret_file.as_ref();
    let contact = Contact {
        transport,
        to: transports.check(transport, &args.to).context(UsageError("invalid --to".into()))?,
        secret: secret.map(|file| read_secret("--secret-file", file)).transpose()?,
    };
    let text = format!("This is a test notification from node {} of the pool.", config.node.id);
    let link = config.site_url();
    let message = Message::new(rand::random(), "test", "Test notification", &text, link.as_deref());
    let sent = transports.send(&contact, &message).await;
    sent.map_err(|failure| anyhow!("cannot send by {name}: {}", sanitize(&failure.to_string())))?;
    if transport == Transport::Telegram {
        transports.check_telegram().await.context("the message was sent, but the bot is faulty")?;
    }
    let text = format!("sent by {name}: the server accepted the message; check that it arrives");
    Ok(Report::new(text, json!({"channel": name})))
}

fn transport() -> impl TypedValueParser<Value = Transport> {
    PossibleValuesParser::new(Transport::ALL.map(Transport::name)).try_map(|input| {
        let is_match = |transport: &Transport| transport.name().eq_ignore_ascii_case(&input);
        Transport::ALL.into_iter().find(is_match).ok_or("unknown channel")
    })
}

/// Infers the transport from the format of a recipient. Digits alone are ambiguous: they may be a
/// chat ID or a phone number.
fn infer_transport(to: &str) -> Option<Transport> {
    let to = trimmed(to);
    let url = Url::parse(to).ok();
    match url.as_ref().and_then(Url::host_str) {
        Some("discord.com" | "discordapp.com") => Some(Transport::Discord),
        Some("ntfy.sh") => Some(Transport::Ntfy),
        Some(_) => Some(Transport::Webhook),
        None if to.contains('@') => Some(Transport::Mail),
        None => to.starts_with('+').then_some(Transport::Sms),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transport_is_inferred_only_from_unambiguous_recipient() {
        for (to, transport) in [
            ("+tag@example.org", Some(Transport::Mail)),
            (" +49 151 1234", Some(Transport::Sms)),
            ("https://Discord.com/api/webhooks/1/x", Some(Transport::Discord)),
            ("https://ntfy.sh/topic", Some(Transport::Ntfy)),
            ("https://example.org/@hook", Some(Transport::Webhook)),
            ("4915112345678", None),
        ] {
            assert_eq!(infer_transport(to), transport, "{to}");
        }
    }
}
