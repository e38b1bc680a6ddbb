//! Tests email against a third-party SMTP server and parser.

use raftpool_notify::{Config, Failure, FailureKind, MailTls, Way};
use serde_json::json;

use crate::internet::{Internet, contact_at, message};
use crate::relay::Relay;

async fn send(config: Config, name: &str) -> Result<(), Failure> {
    let to = contact_at(Way::Mail, &format!("{name}@example.org"));
    Internet::start().await.ways(config).send(&to, &message()).await
}

#[tokio::test]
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

/// Creates a certificate like that of `openssl req -x509`.
fn self_signed() -> (String, String) {
    let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let key = rcgen::KeyPair::generate().unwrap();
    (parameters.self_signed(&key).unwrap().pem(), key.serialize_pem())
}

#[tokio::test]
async fn a_self_signed_relay_is_trusted_by_its_own_certificate_and_no_other() {
    let (certificate, key) = self_signed();
    let mut relay = Relay::with_certificate("starttls", &format!("{certificate}{key}")).await;
    for (trusted, mails) in [(self_signed().0, 0), (certificate, 1)] {
        let config = Config { authorities_pem: Some(trusted.into()), ..relay.config() };
        assert_eq!(send(config, "miner").await.is_ok(), mails == 1);
        assert_eq!(relay.take().await.len(), mails);
    }
}

#[tokio::test]
async fn a_local_relay_needs_no_tls_and_a_senders_name_no_quotes() {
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
async fn tls_at_a_port_for_starttls_names_the_setting() {
    let relay = Relay::start("starttls").await;
    let mut config = relay.config();
    config.mail.as_mut().unwrap().tls = MailTls::Implicit;
    let failure = send(config, "miner").await.unwrap_err();
    assert!(failure.words.contains("encryption = \"starttls\""), "{failure}");
}

#[tokio::test]
async fn a_relay_without_tls_or_with_a_strange_certificate_gets_nothing() {
    for (mode, cause) in [("plain", "STARTTLS"), ("starttls", "certificate")] {
        let mut relay = Relay::start(mode).await;
        let config = Config { authorities_pem: None, ..relay.config() };
        let failure = send(config, "miner").await.unwrap_err();
        assert_eq!(failure.kind, FailureKind::Later);
        assert!(failure.words.contains(cause), "{failure}");
        assert!(relay.take().await.is_empty());
    }
}

#[tokio::test]
async fn a_refusal_has_the_relays_words_and_only_the_receivers_counts_against_it() {
    let mut relay = Relay::start("starttls").await;
    for (name, kind, words) in [
        ("nobody", FailureKind::Refused, "550 5.1.1 <***>: Recipient address rejected"),
        ("greylisted", FailureKind::Later, "451 4.7.1 Try again later"),
        ("elsewhere", FailureKind::Later, "550 5.7.1 Relaying denied"),
        ("exim", FailureKind::Later, "550 relay not permitted"),
        ("quota", FailureKind::Later, "554 5.2.0 Daily sending limit exceeded"),
        ("filtered", FailureKind::Failed, "554 5.6.0 Content refused"),
    ] {
        let failure = send(relay.config(), name).await.unwrap_err();
        assert_eq!((failure.kind, failure.words.as_str()), (kind, words));
    }
    let mut config = relay.config();
    config.mail.as_mut().unwrap().login = Some(("relay-user".into(), "wrong".into()));
    let failure = send(config, "miner").await.unwrap_err();
    assert_eq!((failure.kind, &failure.words[..3]), (FailureKind::Later, "535"));
    assert!(relay.take().await.is_empty());
}
