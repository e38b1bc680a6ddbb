//! E-mail through the operator's relay, always inside TLS.
//!
//! The commands are given one by one, because a refusal means something else at each: only that of
//! the receiver may count against a contact.

use std::error::Error as _;
use std::time::{Duration, UNIX_EPOCH};

use lettre::Address;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::ClientId;
use raftpool_ledger::text::is_plain;

use crate::config::require;
use crate::contact::is_made_of;
use crate::{ConfigError, Failure, FailureKind, MailConfig, MailTls, Message};

const CONNECT: Duration = Duration::from_secs(10);
/// The mail is taken by then, whatever the answer.
const QUIT: Duration = Duration::from_secs(1);

pub(super) struct Relay {
    config: MailConfig,
    from: Mailbox,
    tls: TlsParameters,
}

impl Relay {
    pub(super) fn new(config: MailConfig, authorities: Option<&[u8]>) -> Result<Self, ConfigError> {
        let is_host =
            is_made_of(&config.host, ".-_") || config.host.parse::<std::net::IpAddr>().is_ok();
        require(
            is_host,
            "the host for mail",
            "a name or an address, without a port",
        )?;
        let from = config.from.trim().parse::<Mailbox>().ok();
        let from = from.filter(|from| is_plain(&config.from) && from.email.to_string().is_ascii());
        let wanted = "like pool@example.org or Pool <pool@example.org>";
        let from = from.ok_or(ConfigError::Setting("the sender of mail", wanted))?;
        let no_tls = |error: Error| ConfigError::Tls(error.into());
        let mut tls = TlsParameters::builder(config.host.clone());
        if let Some(pem) = authorities {
            tls = tls.add_root_certificate(Certificate::from_pem(pem).map_err(no_tls)?);
        }
        let tls = tls.build_rustls().map_err(no_tls)?;
        Ok(Self { config, from, tls })
    }

    pub(super) fn secrets(&self) -> Vec<String> {
        let login = self.config.login.clone();
        login.map_or_else(Vec::new, |(user, password)| vec![user, password])
    }

    pub(super) async fn send(
        &self,
        to: &str,
        pool: &str,
        message: &Message,
        now_ms: u64,
    ) -> Result<(), Failure> {
        let to = to
            .parse::<Address>()
            .map_err(|error| FailureKind::Refused.saying(error.to_string()))?;
        let mail = self.write(&to, pool, message, now_ms)?;
        let mut relay = self
            .open()
            .await
            .map_err(|error| failure(FailureKind::Later, &error))?;
        let sent = hand_over(&mut relay, to, &mail).await;
        let _ = tokio::time::timeout(QUIT, relay.abort()).await;
        sent
    }

    /// All that is between the pool and its relay alone.
    async fn open(&self) -> Result<AsyncSmtpConnection, Error> {
        let MailConfig {
            host,
            port,
            tls,
            login,
            ..
        } = &self.config;
        let name = ClientId::Domain(self.from.email.domain().to_owned());
        let at_once = (*tls == MailTls::Implicit).then(|| self.tls.clone());
        let server = (host.as_str(), *port);
        let mut relay =
            AsyncSmtpConnection::connect_tokio1(server, Some(CONNECT), &name, at_once, None)
                .await?;
        if !relay.is_encrypted() {
            relay.starttls(self.tls.clone(), &name).await?;
        }
        if let Some((user, password)) = login.clone() {
            relay
                .auth(DEFAULT_MECHANISMS, &Credentials::new(user, password))
                .await?;
        }
        relay
            .command(Mail::new(Some(self.from.email.clone()), Vec::new()))
            .await?;
        Ok(relay)
    }

    fn write(
        &self,
        to: &Address,
        pool: &str,
        message: &Message,
        now_ms: u64,
    ) -> Result<Vec<u8>, Failure> {
        // Not folded: that breaks the signatures of some relays.
        let header = |name, value: &str| {
            let name = HeaderName::new_from_ascii_str(name);
            HeaderValue::dangerous_new_pre_encoded(name, value.to_owned(), value.to_owned())
        };
        let mut mail = lettre::Message::builder()
            .from(self.from.clone())
            .to(to.clone().into())
            .date(UNIX_EPOCH + Duration::from_millis(now_ms))
            .message_id(Some(format!(
                "<{}@{}>",
                message.id,
                self.from.email.domain()
            )))
            // Readers would decode what looks like an encoded word, line breaks included.
            .subject(message.headline(pool).replace("=?", "= ?"))
            .raw_header(header("Auto-Submitted", "auto-generated"));
        // Parsed, it is ASCII without blanks and line breaks.
        let unsubscribe = message.unsubscribe_url.as_deref();
        if let Some(url) = unsubscribe.and_then(|url| url::Url::parse(url).ok()) {
            mail = mail
                .raw_header(header("List-Unsubscribe", &format!("<{url}>")))
                .raw_header(header(
                    "List-Unsubscribe-Post",
                    "List-Unsubscribe=One-Click",
                ));
        }
        mail.singlepart(SinglePart::plain(message.linked(&message.text)))
            .map(|mail| mail.formatted())
            .map_err(|error| FailureKind::Failed.saying(error.to_string()))
    }
}

async fn hand_over(
    relay: &mut AsyncSmtpConnection,
    to: Address,
    mail: &[u8],
) -> Result<(), Failure> {
    relay
        .command(Rcpt::new(to, Vec::new()))
        .await
        .map_err(|error| {
            // Enhanced status 5.7 is policy (RFC 3463): the relay does not serve the pool.
            let is_policy = error
                .source()
                .is_some_and(|reply| reply.to_string().starts_with("5.7."));
            match error.status().map(u16::from) {
                Some(501 | 550..=553 | 556) if !is_policy => failure(FailureKind::Refused, &error),
                _ => failure(FailureKind::Later, &error),
            }
        })?;
    relay
        .command(Data)
        .await
        .map_err(|error| failure(FailureKind::Later, &error))?;
    match relay.message(mail).await {
        Ok(_) => Ok(()),
        Err(error) if error.is_permanent() => Err(failure(FailureKind::Failed, &error)),
        Err(error) if error.is_transient() => Err(failure(FailureKind::Later, &error)),
        Err(error) => Err(failure(FailureKind::Unknown, &error)),
    }
}

fn failure(kind: FailureKind, error: &Error) -> Failure {
    kind.saying(match (error.status(), error.source()) {
        (Some(code), Some(words)) => format!("{code} {words}"),
        (None, Some(cause)) => format!("the mail server: {cause}"),
        _ => error.to_string(),
    })
}
