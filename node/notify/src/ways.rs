//! One message to one contact, by whichever way; it needs no cluster.

mod call;
mod gateway;
mod hooks;
mod mail;
mod sms;
mod telegram;

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Clock;
use raftpool_ledger::command::Channel;
use raftpool_ledger::text::shown;

use crate::contact::{self, CONTACT_BYTES_MAX};
use crate::guard::Guard;
use crate::http::{self, Authorities, Client, Network, SystemNetwork};
use crate::throttle::Throttle;
use crate::{
    Config, ConfigError, Contact, ContactError, Failure, FailureKind, Message, SmsConfig, Way,
};

pub use hooks::webhook_signature;

/// Longest wait while a person waits too.
const AT_ONCE: Duration = Duration::from_secs(20);

/// The ways that the operator has set up.
pub struct Ways {
    pool_name: String,
    clock: Arc<dyn Clock>,
    client: Client,
    guard: Guard,
    has_webhooks: bool,
    mail: Option<mail::Relay>,
    pub(crate) throttle: Throttle,
    pub(crate) sms: Option<SmsConfig>,
    pub(crate) telegram: Option<telegram::Bot>,
}

impl Ways {
    /// Checks a configuration, without asking any server. Blocks.
    ///
    /// # Errors
    /// When a setting cannot be used.
    pub fn new(config: Config, clock: Arc<dyn Clock>) -> Result<Self, ConfigError> {
        Self::on(Arc::new(SystemNetwork), config, clock)
    }

    /// The same, with all of HTTP on another network.
    ///
    /// # Errors
    /// When a setting cannot be used.
    pub fn on(
        network: Arc<dyn Network>,
        config: Config,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, ConfigError> {
        let pem = config.authorities_pem.as_deref();
        let roots = http::roots(pem.map_or(Authorities::System, Authorities::Also))?;
        let client = Client::on(network, roots)?;
        let bot = config.telegram.map(|bot| telegram::Bot::new(bot, client.clone()));
        Ok(Self {
            pool_name: shown(&config.pool_name).into_owned(),
            clock,
            client,
            guard: Guard { allowed: config.allowed_networks, refused: config.refused_networks },
            has_webhooks: config.has_webhooks,
            throttle: Throttle::default(),
            mail: config.mail.map(|mail| mail::Relay::new(mail, pem)).transpose()?,
            sms: config.sms.map(sms::checked).transpose()?,
            telegram: bot.transpose()?,
        })
    }

    /// The ways that can be used.
    pub fn offered(&self) -> Vec<Way> {
        let is_offered = |way: &Way| match way {
            Way::Mail => self.mail.is_some(),
            Way::Sms => self.sms.is_some(),
            Way::Telegram => self.telegram.is_some(),
            Way::Webhook | Way::Discord | Way::Ntfy => self.has_webhooks,
        };
        Way::ALL.into_iter().filter(is_offered).collect()
    }

    /// How many messages of a channel are sent at a time: few where one server takes all, many where each
    /// receiver has its own.
    pub(crate) fn places_of(&self, channel: Channel) -> usize {
        match channel {
            Channel::Sms | Channel::Telegram | Channel::Unspecified => 2,
            Channel::Email => self.mail.as_ref().map_or(1, mail::Relay::connections_max),
            Channel::Discord => 8,
            Channel::Ntfy => 32,
            Channel::Webhook => 128,
        }
    }

    /// The form in which a typed contact is kept.
    ///
    /// # Errors
    /// When it is none, or this pool would send nothing to it.
    pub fn check(&self, way: Way, typed: &str) -> Result<String, ContactError> {
        if !self.offered().contains(&way) {
            return Err(ContactError::NotOffered(way));
        }
        let too_much = ContactError::Form("a single line of at most 400 characters");
        if typed.len() > CONTACT_BYTES_MAX || typed.trim().contains(char::is_control) {
            return Err(too_much);
        }
        // Address books put marks of direction around what is copied from them.
        let typed = shown(typed);
        let typed = typed.trim();
        let to = match way {
            Way::Mail => contact::mailbox(typed),
            Way::Sms => contact::phone(typed, self.sms.as_ref().map_or(&[], |sms| &sms.countries)),
            Way::Telegram => contact::chat(typed),
            Way::Webhook | Way::Discord | Way::Ntfy => contact::url(way, typed, &self.guard),
        }?;
        (to.len() <= CONTACT_BYTES_MAX).then_some(to).ok_or(too_much)
    }

    /// Tries once, for at most 20 seconds.
    ///
    /// # Errors
    /// Unless the server said that it has taken the message.
    pub async fn send(&self, contact: &Contact, message: &Message) -> Result<(), Failure> {
        self.send_within(AT_ONCE, contact, message).await
    }

    pub(crate) async fn send_within(
        &self,
        time: Duration,
        contact: &Contact,
        message: &Message,
    ) -> Result<(), Failure> {
        let sent = tokio::time::timeout(time, self.dispatch(contact, message)).await;
        let sent = sent.unwrap_or_else(|_| {
            Err(FailureKind::Unknown.saying("timed out waiting for a response"))
        });
        sent.map_err(|failure| {
            let mut secrets = contact.secrets();
            // Only those of this way: who chooses the answer could else try out guesses.
            secrets.extend(match contact.way {
                Way::Mail => self.mail.iter().flat_map(mail::Relay::secrets).collect(),
                Way::Sms => self.sms.iter().flat_map(sms::secrets).collect(),
                _ => Vec::new(),
            });
            failure.hiding(secrets)
        })
    }

    async fn dispatch(&self, contact: &Contact, message: &Message) -> Result<(), Failure> {
        // The operator's rules may have changed since the contact was made.
        let to = self.check(contact.way, &contact.to).map_err(unusable)?;
        let absent = || unusable(ContactError::NotOffered(contact.way));
        let pool = message.pool_name.as_deref().unwrap_or(&self.pool_name);
        let now_ms = self.clock.now_ms();
        let secret = contact.secret.as_deref();
        let request = match contact.way {
            Way::Mail => {
                let relay = self.mail.as_ref().ok_or_else(absent)?;
                return relay.send(&to, pool, message, now_ms).await;
            }
            Way::Sms => {
                let provider = &self.sms.as_ref().ok_or_else(absent)?.provider;
                return sms::send(&self.client, provider, &to, pool, message).await;
            }
            Way::Telegram => {
                let text = format!("{}\n{}", message.headline(pool), message.text);
                let bot = self.telegram.as_ref().ok_or_else(absent)?;
                return bot.send(&to, &message.linked(&text)).await;
            }
            Way::Webhook => hooks::webhook(&to, secret, pool, message, now_ms),
            Way::Discord => hooks::discord(&to, pool, message),
            Way::Ntfy => hooks::ntfy(&to, secret, pool, message),
        }?;
        let answer = call::call(&self.client, Some(&self.guard), request).await?;
        hooks::judge(contact.way, &answer)
    }
}

fn unusable(error: ContactError) -> Failure {
    let kind = match error {
        // The next leader may have it.
        ContactError::NotOffered(_) => FailureKind::Later,
        _ => FailureKind::Refused,
    };
    kind.saying(error.to_string())
}
