//! Tests email against a third-party SMTP server and parser.

use raftpool_notify::{Config, Failure, FailureKind, MailTls, Transport};
use serde_json::json;

use crate::internet::{FakeInternet, contact_at, message};
use crate::relay::Relay;

async fn send(config: Config, name: &str) -> Result<(), Failure> {
    let to = contact_at(Transport::Mail, &format!("{name}@example.org"));
    FakeInternet::start().await.transports(config).send(&to, &message()).await
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn mail_arrives_over_starttls_and_over_tls() {
    for (mode, tls) in [("starttls", MailTls::StartTls), ("tls", MailTls::Implicit)] {
        let mut relay = Relay::start(mode).await;
        let mut config = relay.config();
        config.mail.as_mut().unwrap().tls = tls;
        send(config, "miner").await.unwrap();
        let expected = json!({
            "to": "miner@example.org",
            "headers": {
                "from": "Pool <notices@pool.test>",
                "to": "miner@example.org",
                "date": "Sat, 30 Mar 2024 12:00:00 +0000",
                "message-id": format!("<{}@pool.test>", "ab".repeat(16)),
                "subject": "Pool: A test",
                "auto-submitted": "auto-generated",
                "mime-version": "1.0",
                "content-type": "text/plain; charset=\"utf-8\"",
                "content-transfer-encoding": "7bit",
            },
            "text": "It works.\n\nhttps://pool.test/a",
            "is_ascii": true,
            "is_logged_in": true,
        });
        assert_eq!(relay.one().await, expected);
    }
}

/// Creates a certificate like that of `openssl req -x509`: a CA without an alternative name.
fn self_signed() -> (String, String) {
    let mut parameters = rcgen::CertificateParams::new([]).unwrap();
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let key = rcgen::KeyPair::generate().unwrap();
    (parameters.self_signed(&key).unwrap().pem(), key.serialize_pem())
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn self_signed_relay_requires_its_pinned_certificate() {
    let (certificate, key) = self_signed();
    let mut relay = Relay::with_certificate("starttls", &format!("{certificate}{key}")).await;
    for (trusted, mails) in [(self_signed().0, 0), (certificate, 1)] {
        let config = Config { ca_certs_pem: Some(trusted.into()), ..relay.config() };
        assert_eq!(send(config, "miner").await.is_ok(), mails == 1);
        assert_eq!(relay.take().await.len(), mails);
    }
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn local_relay_works_without_tls_and_sender_name_is_quoted() {
    let mut relay = Relay::start("plain").await;
    for name in ["Example Pool, Inc.", "Pool (EU)", "[XEL] Pool"] {
        let mut config = relay.config();
        let mail = config.mail.as_mut().unwrap();
        (mail.tls, mail.login) = (MailTls::None, None);
        mail.from = format!("{name} <notices@pool.test>");
        send(config, "miner").await.unwrap();
        assert_eq!(relay.one().await["headers"]["from"], format!("\"{name}\" <notices@pool.test>"));
    }
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn implicit_tls_on_starttls_port_suggests_setting() {
    let relay = Relay::start("starttls").await;
    let mut config = relay.config();
    config.mail.as_mut().unwrap().tls = MailTls::Implicit;
    let failure = send(config, "miner").await.unwrap_err();
    assert!(failure.detail.contains("encryption = \"starttls\""), "{failure}");
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn nothing_is_sent_without_tls_or_trusted_certificate() {
    for (mode, cause) in [("plain", "STARTTLS"), ("starttls", "certificate")] {
        let mut relay = Relay::start(mode).await;
        let config = Config { ca_certs_pem: None, ..relay.config() };
        let failure = send(config, "miner").await.unwrap_err();
        assert_eq!(failure.kind, FailureKind::Transient);
        assert!(failure.detail.contains(cause), "{failure}");
        assert!(relay.take().await.is_empty());
    }
}

#[tokio::test]
#[ignore = "needs aiosmtpd"]
async fn only_recipient_rejections_count_against_contact() {
    let mut relay = Relay::start("starttls").await;
    for (name, kind, detail) in [
        ("nobody", FailureKind::Rejected, "550 5.1.1 <***>: Recipient address rejected"),
        ("greylisted", FailureKind::Transient, "451 4.7.1 Try again later"),
        ("elsewhere", FailureKind::Transient, "550 5.7.1 Relaying denied"),
        ("exim", FailureKind::Transient, "550 relay not permitted"),
        ("quota", FailureKind::Transient, "554 5.2.0 Daily sending limit exceeded"),
        ("filtered", FailureKind::Failed, "554 5.6.0 Content refused"),
    ] {
        let failure = send(relay.config(), name).await.unwrap_err();
        assert_eq!((failure.kind, failure.detail.as_str()), (kind, detail));
    }
    let mut config = relay.config();
    config.mail.as_mut().unwrap().login = Some(("relay-user".into(), "wrong".into()));
    let failure = send(config, "miner").await.unwrap_err();
    assert_eq!((failure.kind, &failure.detail[..3]), (FailureKind::Transient, "535"));
    assert!(relay.take().await.is_empty());
}
