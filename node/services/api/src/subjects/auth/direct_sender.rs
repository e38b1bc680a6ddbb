//! The API's interface to notification delivery. The binary implements it with the configured
//! transports.

use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::Channel;
use raftpool_secrets::{Keyring, Purpose};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Validates contacts and sends messages that bypass the outbox because a user is waiting for them.
pub trait DirectSender: Send + Sync + 'static {
    /// Returns the transports that are configured on this node.
    fn transports(&self) -> Vec<ContactChannel>;

    /// Returns the name of the pool's Telegram bot, without `@`, if it is known.
    fn telegram_bot(&self) -> Option<String>;

    /// Returns the maximum number of SMS messages that the pool sends per day.
    fn sms_daily_max(&self) -> u64;

    /// Validates a recipient and returns its canonical, single-line form.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the recipient is invalid or not allowed.
    fn check(&self, transport: ContactChannel, input: &str) -> Result<String, String>;

    /// Sends a message immediately, without retrying.
    ///
    /// # Errors
    ///
    /// Returns the server's response, or the reason it could not be reached.
    fn send(
        &self,
        recipient: Recipient,
        message: DirectMessage,
    ) -> BoxFuture<'_, Result<(), String>>;
}

/// A decrypted contact. Does not implement `Debug`, to keep it out of logs.
#[derive(Clone, PartialEq, Eq)]
pub struct Recipient {
    pub transport: ContactChannel,
    /// Email address, phone number, chat or URL, as normalized by [`DirectSender::check`].
    pub to: String,
    /// The webhook signing secret or the ntfy access token.
    pub secret: Option<String>,
}

/// A message that is sent immediately. Does not implement `Debug`, because it contains codes and
/// links.
#[derive(Clone, PartialEq, Eq)]
pub struct DirectMessage {
    /// Random message ID.
    pub id: [u8; 16],
    /// `confirmation`, `test` or `reset`.
    pub kind: &'static str,
    /// Single-line title.
    pub title: String,
    /// Plain-text body.
    pub text: String,
    /// Link for the recipient to follow.
    pub link: Option<String>,
    /// The pool name from the branding, or `None` to use the configured name.
    pub pool_name: Option<String>,
}

impl Recipient {
    /// Returns the plaintext to seal: the address, followed by the secret on a second line.
    pub(crate) fn to_plaintext(&self) -> String {
        match &self.secret {
            Some(secret) => format!("{}\n{secret}", self.to),
            None => self.to.clone(),
        }
    }

    /// Parses the output of [`Self::to_plaintext`].
    pub(crate) fn from_plaintext(transport: ContactChannel, plaintext: &[u8]) -> Self {
        let plaintext = String::from_utf8_lossy(plaintext);
        let mut lines = plaintext.splitn(2, '\n').map(str::to_owned);
        Self { transport, to: lines.next().unwrap_or_default(), secret: lines.next() }
    }
}

/// A notification channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
#[schema(as = Way)]
pub enum ContactChannel {
    Mail,
    Sms,
    Webhook,
    Telegram,
    Discord,
    Ntfy,
}

impl ContactChannel {
    /// Converts from the ledger's channel. Returns `None` for a channel unknown to this version.
    pub fn from_channel(channel: Channel) -> Option<Self> {
        match channel {
            Channel::Unspecified => None,
            Channel::Email => Some(Self::Mail),
            Channel::Sms => Some(Self::Sms),
            Channel::Webhook => Some(Self::Webhook),
            Channel::Telegram => Some(Self::Telegram),
            Channel::Discord => Some(Self::Discord),
            Channel::Ntfy => Some(Self::Ntfy),
        }
    }

    /// Converts to the ledger's channel.
    pub fn channel(self) -> Channel {
        match self {
            Self::Mail => Channel::Email,
            Self::Sms => Channel::Sms,
            Self::Webhook => Channel::Webhook,
            Self::Telegram => Channel::Telegram,
            Self::Discord => Channel::Discord,
            Self::Ntfy => Channel::Ntfy,
        }
    }
}

/// Returns the fingerprint under each key, starting with the sealing key.
pub(crate) fn fingerprints(keys: &Keyring, recipient: &Recipient) -> Vec<[u8; 32]> {
    let to = recipient.to.to_lowercase();
    let canonical = match (recipient.transport, to.rsplit_once('@')) {
        (ContactChannel::Mail, Some((name, domain))) => {
            let name = name.split('+').next().unwrap_or(name);
            match domain.trim_end_matches('.') {
                "gmail.com" | "googlemail.com" => format!("{}@gmail.com", name.replace('.', "")),
                domain => format!("{name}@{domain}"),
            }
        }
        _ => to,
    };
    keys.hashes(Purpose::CONTACT, &[canonical.as_bytes()])
}
