//! Email delivery through the operator's SMTP relay, over TLS unless the relay is local.
//!
//! SMTP commands are issued individually because a rejection means something different at each
//! step. Only a rejected recipient may count against a contact.

use std::error::Error as _;
use std::net::IpAddr;
use std::time::{Duration, UNIX_EPOCH};

use lettre::Address;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::ClientId;
use raftpool_base::error::causes;
use raftpool_ledger::text::is_plain;
use tokio_rustls::rustls;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;

use crate::config::require;
use crate::contact::is_alphanumeric_or;
use crate::{ConfigError, Failure, FailureKind, MailConfig, MailTls, Message, Suspect};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Shorter than the timeout for test messages, so that the specific cause can be reported.
const GREETING_TIMEOUT: Duration = Duration::from_secs(18);
/// The outcome is already decided at this point, whatever the response to QUIT.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Relay {
    config: MailConfig,
    from: Mailbox,
    tls: TlsParameters,
    /// TLS parameters that accept any certificate, and the pinned certificates that it must then
    /// match. A self-signed certificate is usually marked as a CA and has no alternative name, so
    /// verifiers reject it as a server certificate.
    pinned: Option<(TlsParameters, Vec<CertificateDer<'static>>)>,
}

impl Relay {
    pub(super) fn new(
        config: MailConfig,
        ca_certs_pem: Option<&[u8]>,
    ) -> Result<Self, ConfigError> {
        let is_host =
            is_alphanumeric_or(&config.host, ".-_") || config.host.parse::<IpAddr>().is_ok();
        require(is_host, "the SMTP host", "a host name or IP address, without a port")?;
        let is_local = config.host.eq_ignore_ascii_case("localhost")
            || config.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        require(
            config.tls != MailTls::None || is_local,
            "the SMTP host for unencrypted email",
            "localhost or a loopback address",
        )?;
        require(config.connections_max > 0, "the number of SMTP connections", "at least 1")?;
        let from = sender(&config.from);
        let from = from.filter(|from| is_plain(&config.from) && from.email.to_string().is_ascii());
        let expected = "an address such as pool@example.org or Pool <pool@example.org>";
        let from = from.ok_or(ConfigError::Setting("the email sender", expected))?;
        let tls_setup_error = |error: Error| ConfigError::Tls(error.into());
        let mut tls = TlsParameters::builder(config.host.clone());
        let mut pinned = None;
        if let Some(pem) = ca_certs_pem {
            let lax = tls
                .clone()
                .dangerous_accept_invalid_certs(true)
                .dangerous_accept_invalid_hostnames(true);
            let pins = CertificateDer::pem_slice_iter(pem).filter_map(Result::ok);
            pinned = Some((lax.build_rustls().map_err(tls_setup_error)?, pins.collect()));
            tls = tls.add_root_certificate(Certificate::from_pem(pem).map_err(tls_setup_error)?);
        }
        Ok(Self { tls: tls.build_rustls().map_err(tls_setup_error)?, config, from, pinned })
    }

    pub(super) fn connections_max(&self) -> usize {
        self.config.connections_max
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
            .map_err(|error| FailureKind::Rejected.with_detail(error.to_string()))?;
        let mail = self.compose(&to, pool, message, now_ms)?;
        let mut relay = self.open().await?;
        let started = self.begin_transaction(&mut relay).await;
        started.map_err(|error| {
            let suspect = if error.is_permanent() { Suspect::Account } else { Suspect::Provider };
            failure(FailureKind::Transient, &error).suspecting(suspect)
        })?;
        let sent = send_to_recipient(&mut relay, to, &mail).await;
        let _ = tokio::time::timeout(QUIT_TIMEOUT, relay.abort()).await;
        sent
    }

    /// Connects to the relay and verifies its certificate.
    async fn open(&self) -> Result<AsyncSmtpConnection, Failure> {
        let advice = match self.config.tls {
            MailTls::Implicit => "if this port uses STARTTLS, set encryption = \"starttls\"",
            _ => "if this port uses implicit TLS, set encryption = \"tls\"",
        };
        let opened = tokio::time::timeout(GREETING_TIMEOUT, self.connect(&self.tls)).await;
        let error = match opened {
            Ok(Ok(relay)) => return Ok(relay),
            Ok(Err(error)) => error,
            Err(_) => {
                return Err(FailureKind::Transient
                    .with_detail(format!("timed out waiting for the SMTP greeting; {advice}")));
            }
        };
        let mut failure = failure(FailureKind::Transient, &error);
        match (tls_error(&error), &self.pinned) {
            (Some(rustls::Error::InvalidCertificate(_)), Some((lax, pins))) => {
                let is_pinned = |relay: &AsyncSmtpConnection| {
                    let presented = relay.peer_certificate();
                    presented.is_ok_and(|presented| pins.iter().any(|pin| **pin == *presented))
                };
                return self.connect(lax).await.ok().filter(is_pinned).ok_or(failure);
            }
            (Some(rustls::Error::InvalidCertificate(_)), None) => {
                failure.detail += "; to trust this certificate, set it as `ca_file`";
            }
            (Some(rustls::Error::InvalidMessage(_)), _) => failure.detail += &format!("; {advice}"),
            _ => {}
        }
        Err(failure)
    }

    async fn connect(&self, tls: &TlsParameters) -> Result<AsyncSmtpConnection, Error> {
        let name = ClientId::Domain(self.from.email.domain().to_owned());
        let implicit_tls = (self.config.tls == MailTls::Implicit).then(|| tls.clone());
        let server = (self.config.host.as_str(), self.config.port);
        let mut relay = AsyncSmtpConnection::connect_tokio1(
            server,
            Some(CONNECT_TIMEOUT),
            &name,
            implicit_tls,
            None,
        )
        .await?;
        if self.config.tls == MailTls::StartTls {
            relay.starttls(tls.clone(), &name).await?;
        }
        Ok(relay)
    }

    /// Authenticates and sends `MAIL FROM`. These steps do not involve the recipient.
    async fn begin_transaction(&self, relay: &mut AsyncSmtpConnection) -> Result<(), Error> {
        if let Some((user, password)) = self.config.login.clone() {
            relay.auth(DEFAULT_MECHANISMS, &Credentials::new(user, password)).await?;
        }
        let from = Mail::new(Some(self.from.email.clone()), Vec::new());
        relay.command(from).await.map(drop)
    }

    fn compose(
        &self,
        to: &Address,
        pool: &str,
        message: &Message,
        now_ms: u64,
    ) -> Result<Vec<u8>, Failure> {
        // Headers are not folded, because folding breaks the signatures of some relays.
        let header = |name, value: &str| {
            let name = HeaderName::new_from_ascii_str(name);
            HeaderValue::dangerous_new_pre_encoded(name, value.to_owned(), value.to_owned())
        };
        let mut mail = lettre::Message::builder()
            .from(self.from.clone())
            .to(to.clone().into())
            .date(UNIX_EPOCH + Duration::from_millis(now_ms))
            .message_id(Some(format!("<{}@{}>", message.id, self.from.email.domain())))
            // Mail clients would decode anything that looks like an encoded word, including line
            // breaks.
            .subject(message.headline(pool).replace("=?", "= ?"))
            .raw_header(header("Auto-Submitted", "auto-generated"));
        // A parsed URL is ASCII without spaces or line breaks.
        let unsubscribe = message.unsubscribe_url.as_deref();
        let mut body = message.append_link(&message.text);
        if let Some(url) = unsubscribe.and_then(|url| url::Url::parse(url).ok()) {
            body += &format!(
                "\n\nYou received this email because of your account's notification \
                 settings.\nUnsubscribe: {url}"
            );
            mail = mail
                .raw_header(header("List-Unsubscribe", &format!("<{url}>")))
                .raw_header(header("List-Unsubscribe-Post", "List-Unsubscribe=One-Click"));
        }
        mail.singlepart(SinglePart::plain(body))
            .map(|mail| mail.formatted())
            .map_err(|error| FailureKind::Failed.with_detail(error.to_string()))
    }
}

/// Parses the sender address. Display names with punctuation need no quotes.
fn sender(input: &str) -> Option<Mailbox> {
    let input = input.trim();
    let named = input.strip_suffix('>').and_then(|it| it.rsplit_once('<'));
    match named {
        Some((name, address)) if !name.trim().is_empty() && !name.starts_with('"') => {
            Some(Mailbox::new(Some(name.trim().into()), address.parse().ok()?))
        }
        _ => input.parse().ok(),
    }
}

fn tls_error(error: &Error) -> Option<&rustls::Error> {
    let io = causes(error).find_map(|cause| cause.downcast_ref::<std::io::Error>())?;
    io.get_ref()?.downcast_ref()
}

async fn send_to_recipient(
    relay: &mut AsyncSmtpConnection,
    to: Address,
    mail: &[u8],
) -> Result<(), Failure> {
    relay.command(Rcpt::new(to, Vec::new())).await.map_err(|error| {
        match enhanced_status(&error) {
            // An invalid or disabled mailbox, domain or address. A bare 550 could also mean that
            // the relay does not serve the pool, as with Exim.
            Some((1, 1..=3 | 6 | 10) | (2, 1)) => failure(FailureKind::Rejected, &error),
            // Postfix rejects a sender only at this step.
            Some((1, 7 | 8)) => {
                failure(FailureKind::Transient, &error).suspecting(Suspect::Account)
            }
            _ => deferral(&error),
        }
    })?;
    relay.command(Data).await.map_err(|error| failure(FailureKind::Transient, &error))?;
    match relay.message(mail).await {
        Ok(_) => Ok(()),
        // Rejected for content or size. Other permanent codes may pass, such as a daily limit.
        Err(error) if matches!(enhanced_status(&error), Some((6, _) | (3, 4))) => {
            Err(failure(FailureKind::Failed, &error))
        }
        Err(error) if error.status().is_some() => Err(deferral(&error)),
        Err(error) => Err(failure(FailureKind::Unknown, &error)),
    }
}

/// Classifies a failure once the recipient is known. Relays use the same codes for one recipient and
/// for all, except to shut down (421) and to demand a login (530).
fn deferral(error: &Error) -> Failure {
    let suspect = match error.status().map(u16::from) {
        None | Some(421) => Suspect::Provider,
        Some(530) => Suspect::Account,
        Some(_) => Suspect::Recipient,
    };
    failure(FailureKind::Transient, error).suspecting(suspect)
}

/// Returns the subject and detail of the permanent enhanced status code (RFC 3463) at the start of
/// a reply.
fn enhanced_status(error: &Error) -> Option<(u16, u16)> {
    let reply = error.source().filter(|_| error.is_permanent())?.to_string();
    let code = reply.split_whitespace().next()?.strip_prefix("5.")?;
    let (subject, detail) = code.split_once('.')?;
    Some((subject.parse().ok()?, detail.parse().ok()?))
}

fn failure(kind: FailureKind, error: &Error) -> Failure {
    kind.with_detail(match (error.status(), error.source()) {
        (Some(code), Some(reply)) => format!("{code} {reply}"),
        (None, Some(cause)) => format!("SMTP server error: {cause}"),
        _ => error.to_string(),
    })
}
