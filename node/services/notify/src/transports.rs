//! Sends one message to one contact over any transport. Does not depend on the cluster.

mod call;
mod gateway;
mod hooks;
mod mail;
mod sms;
mod telegram;
mod twilio;

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Clock;
use raftpool_ledger::command::Channel;
use raftpool_ledger::text::sanitize;
use raftpool_net::http::{Client, Network, SystemNetwork};
use raftpool_net::tls::TrustRoots;

use crate::contact::{self, CONTACT_BYTES_MAX};
use crate::guard::Guard;
use crate::throttle::Throttle;
use crate::{
    Config, ConfigError, Contact, ContactError, Failure, FailureKind, Message, SmsConfig, Transport,
};

pub use hooks::webhook_signature;

/// Timeout for a send that a user is waiting on.
const INTERACTIVE_TIMEOUT: Duration = Duration::from_secs(20);

/// The transports that the operator has configured.
pub struct Transports {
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

impl Transports {
    /// Validates the configuration without contacting any server. Blocks while loading
    /// certificates.
    pub fn new(config: Config, clock: Arc<dyn Clock>) -> Result<Self, ConfigError> {
        Self::with_network(Arc::new(SystemNetwork), config, clock)
    }

    /// Like [`Self::new`], but sends all HTTP traffic through `network`.
    pub fn with_network(
        network: Arc<dyn Network>,
        config: Config,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, ConfigError> {
        let pem = config.ca_certs_pem.as_deref();
        let client = match pem {
            Some(pem) => Client::new(TrustRoots::SystemAnd(pem))?,
            None => Client::with_system_ca_certs(),
        };
        let client = client.with_network(network);
        let bot = config.telegram.map(|bot| telegram::Bot::new(bot, client.clone()));
        Ok(Self {
            pool_name: sanitize(&config.pool_name).into_owned(),
            clock,
            client,
            guard: Guard { allowed: config.allowed_networks, denied: config.denied_networks },
            has_webhooks: config.has_webhooks,
            throttle: Throttle::default(),
            mail: config.mail.map(|mail| mail::Relay::new(mail, pem)).transpose()?,
            sms: config.sms.map(sms::validate_config).transpose()?,
            telegram: bot.transpose()?,
        })
    }

    /// Returns the available transports.
    pub fn offered(&self) -> Vec<Transport> {
        let is_offered = |transport: &Transport| match transport {
            Transport::Mail => self.mail.is_some(),
            Transport::Sms => self.sms.is_some(),
            Transport::Telegram => self.telegram.is_some(),
            Transport::Webhook | Transport::Discord | Transport::Ntfy => self.has_webhooks,
        };
        Transport::ALL.into_iter().filter(is_offered).collect()
    }

    /// Returns the maximum number of concurrent deliveries for a channel: low if one server
    /// receives them all, high if each recipient has its own.
    pub(crate) fn concurrency_limit(&self, channel: Channel) -> usize {
        match channel {
            Channel::Sms | Channel::Telegram | Channel::Unspecified => 2,
            Channel::Email => self.mail.as_ref().map_or(1, mail::Relay::connections_max),
            Channel::Discord => 8,
            Channel::Ntfy => 32,
            Channel::Webhook => 128,
        }
    }

    /// Normalizes user input to the stored form of a new contact. Fails if it is invalid or this
    /// pool would not send to it.
    pub fn check(&self, transport: Transport, input: &str) -> Result<String, ContactError> {
        let to = self.normalize(transport, input)?;
        // Toll fraud uses other numbers. One that has been verified keeps working.
        if transport == Transport::Sms && !contact::is_mobile(&to) {
            return Err(ContactError::NotMobile);
        }
        Ok(to)
    }

    /// Returns the pool's limit of SMS per day, which is 0 without a provider.
    pub(crate) fn sms_daily_max(&self) -> u64 {
        self.sms.as_ref().map_or(0, |sms| sms.daily_max.into())
    }

    fn normalize(&self, transport: Transport, input: &str) -> Result<String, ContactError> {
        if !self.offered().contains(&transport) {
            return Err(ContactError::NotOffered(transport));
        }
        let too_long = ContactError::InvalidFormat("a single line of at most 400 characters");
        if input.len() > CONTACT_BYTES_MAX || input.trim().contains(char::is_control) {
            return Err(too_long);
        }
        // Address books wrap copied text in directional marks.
        let input = sanitize(input);
        let input = input.trim();
        let to = match transport {
            Transport::Mail => contact::normalize_email(input),
            Transport::Sms => {
                contact::normalize_phone(input, self.sms.as_ref().map_or(&[], |sms| &sms.countries))
            }
            Transport::Telegram => contact::normalize_chat_id(input),
            Transport::Webhook | Transport::Discord | Transport::Ntfy => {
                contact::url(transport, input, &self.guard)
            }
        }?;
        (to.len() <= CONTACT_BYTES_MAX).then_some(to).ok_or(too_long)
    }

    /// Makes one delivery attempt of at most 20 seconds. Succeeds only if the server confirms that
    /// it accepted the message.
    pub async fn send(&self, contact: &Contact, message: &Message) -> Result<(), Failure> {
        self.send_within(INTERACTIVE_TIMEOUT, contact, message).await.map(drop)
    }

    /// Checks that the Telegram token is the configured bot's, and that the bot has no webhook.
    /// Sends no message, and does not disturb a running node.
    pub async fn check_telegram(&self) -> Result<(), Failure> {
        let not_offered = || contact_failure(ContactError::NotOffered(Transport::Telegram));
        self.telegram.as_ref().ok_or_else(not_offered)?.check().await
    }

    /// Returns the reference for [`Self::fetch_result`] if the provider reports the result later.
    pub(crate) async fn send_within(
        &self,
        timeout: Duration,
        contact: &Contact,
        message: &Message,
    ) -> Result<Option<String>, Failure> {
        let sent = tokio::time::timeout(timeout, self.dispatch(contact, message)).await;
        let sent = sent.unwrap_or_else(|_| {
            Err(FailureKind::Unknown.with_detail("timed out waiting for a response"))
        });
        sent.map_err(|failure| self.redact(contact, failure))
    }

    /// Returns the result of an accepted SMS, or `None` if the provider does not tell it.
    pub(crate) async fn fetch_result(
        &self,
        contact: &Contact,
        reference: &str,
    ) -> Option<Result<(), Failure>> {
        let provider = &self.sms.as_ref()?.provider;
        let sent = twilio::fetch_result(&self.client, provider, reference).await?;
        Some(sent.map_err(|failure| self.redact(contact, failure)))
    }

    fn redact(&self, contact: &Contact, failure: Failure) -> Failure {
        let mut secrets = contact.secrets();
        // Redact only this transport's credentials. Otherwise a user who controls the response
        // could test guesses against the others.
        secrets.extend(match contact.transport {
            Transport::Mail => self.mail.iter().flat_map(mail::Relay::secrets).collect(),
            Transport::Sms => self.sms.iter().flat_map(sms::secrets).collect(),
            _ => Vec::new(),
        });
        failure.redact(secrets)
    }

    async fn dispatch(
        &self,
        contact: &Contact,
        message: &Message,
    ) -> Result<Option<String>, Failure> {
        // The configuration may have changed since the contact was created.
        let to = self.normalize(contact.transport, &contact.to).map_err(contact_failure)?;
        let not_offered = || contact_failure(ContactError::NotOffered(contact.transport));
        let pool = message.pool_name.as_deref().unwrap_or(&self.pool_name);
        let now_ms = self.clock.now_ms();
        let secret = contact.secret.as_deref();
        let request = match contact.transport {
            Transport::Mail => {
                let relay = self.mail.as_ref().ok_or_else(not_offered)?;
                return relay.send(&to, pool, message, now_ms).await.map(|()| None);
            }
            Transport::Sms => {
                let provider = &self.sms.as_ref().ok_or_else(not_offered)?.provider;
                return sms::send(&self.client, provider, &to, pool, message).await;
            }
            Transport::Telegram => {
                let text = format!("{}\n{}", message.headline(pool), message.text);
                let bot = self.telegram.as_ref().ok_or_else(not_offered)?;
                return bot.send(&to, &message.append_link(&text)).await.map(|()| None);
            }
            Transport::Webhook => hooks::webhook(&to, secret, pool, message, now_ms),
            Transport::Discord => hooks::discord(&to, pool, message),
            Transport::Ntfy => hooks::ntfy(&to, secret, pool, message),
        }?;
        let response = call::call(&self.client, Some(&self.guard), request).await?;
        hooks::check_response(contact.transport, &response).map(|()| None)
    }
}

fn contact_failure(error: ContactError) -> Failure {
    let kind = match error {
        // The next leader may have this transport configured.
        ContactError::NotOffered(_) => FailureKind::Transient,
        // The contact was valid when it was added, so the pool's rules have changed.
        _ => FailureKind::Failed,
    };
    kind.with_detail(error.to_string())
}
