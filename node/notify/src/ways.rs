//! Sends one message to one contact over any transport. Does not depend on the cluster.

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

/// Timeout for a send that a user is waiting on.
const AT_ONCE: Duration = Duration::from_secs(20);

/// The transports that the operator has configured.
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
    /// Validates the configuration without contacting any server. Blocks while loading
    /// certificates.
    pub fn new(config: Config, clock: Arc<dyn Clock>) -> Result<Self, ConfigError> {
        Self::on(Arc::new(SystemNetwork), config, clock)
    }

    /// Like [`Self::new`], but sends all HTTP traffic through `network`.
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

    /// Returns the available transports.
    pub fn offered(&self) -> Vec<Way> {
        let is_offered = |way: &Way| match way {
            Way::Mail => self.mail.is_some(),
            Way::Sms => self.sms.is_some(),
            Way::Telegram => self.telegram.is_some(),
            Way::Webhook | Way::Discord | Way::Ntfy => self.has_webhooks,
        };
        Way::ALL.into_iter().filter(is_offered).collect()
    }

    /// Returns the maximum number of concurrent deliveries for a channel: low if one server
    /// receives them all, high if each recipient has its own.
    pub(crate) fn places_of(&self, channel: Channel) -> usize {
        match channel {
            Channel::Sms | Channel::Telegram | Channel::Unspecified => 2,
            Channel::Email => self.mail.as_ref().map_or(1, mail::Relay::connections_max),
            Channel::Discord => 8,
            Channel::Ntfy => 32,
            Channel::Webhook => 128,
        }
    }

    /// Normalizes user input to the stored form of a contact. Fails if it is invalid or this pool
    /// would not send to it.
    pub fn check(&self, way: Way, typed: &str) -> Result<String, ContactError> {
        if !self.offered().contains(&way) {
            return Err(ContactError::NotOffered(way));
        }
        let too_much = ContactError::Form("a single line of at most 400 characters");
        if typed.len() > CONTACT_BYTES_MAX || typed.trim().contains(char::is_control) {
            return Err(too_much);
        }
        // Address books wrap copied text in directional marks.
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

    /// Makes one delivery attempt of at most 20 seconds. Succeeds only if the server confirms that
    /// it accepted the message.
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
            // Redact only this transport's credentials. Otherwise a user who controls the response
            // could test guesses against the others.
            secrets.extend(match contact.way {
                Way::Mail => self.mail.iter().flat_map(mail::Relay::secrets).collect(),
                Way::Sms => self.sms.iter().flat_map(sms::secrets).collect(),
                _ => Vec::new(),
            });
            failure.hiding(secrets)
        })
    }

    async fn dispatch(&self, contact: &Contact, message: &Message) -> Result<(), Failure> {
        // The configuration may have changed since the contact was created.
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
        // The next leader may have this transport configured.
        ContactError::NotOffered(_) => FailureKind::Later,
        _ => FailureKind::Refused,
    };
    kind.saying(error.to_string())
}
