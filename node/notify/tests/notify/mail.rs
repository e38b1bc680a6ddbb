//! E-mail, against a server and a reader that are not ours.

use raftpool_notify::{Config, Failure, FailureKind, MailTls, Way};
use serde_json::json;

use crate::internet::{Internet, contact_at, message};
use crate::relay::Relay;

async fn send(config: Config, name: &str) -> Result<(), Failure> {
    let to = contact_at(Way::Mail, &format!("{name}@example.org"));
    Internet::start()
        .await
        .ways(config)
        .send(&to, &message())
        .await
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

#[tokio::test]
async fn a_relay_without_tls_or_with_a_strange_certificate_gets_nothing() {
    for (mode, cause) in [("plain", "STARTTLS"), ("starttls", "certificate")] {
        let mut relay = Relay::start(mode).await;
        let config = Config {
            authorities_pem: None,
            ..relay.config()
        };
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
        (
            "nobody",
            FailureKind::Refused,
            "550 5.1.1 <***>: Recipient address rejected",
        ),
        (
            "greylisted",
            FailureKind::Later,
            "451 4.7.1 Try again later",
        ),
        ("elsewhere", FailureKind::Later, "550 5.7.1 Relaying denied"),
        ("filtered", FailureKind::Failed, "554 5.6.0 Content refused"),
    ] {
        let failure = send(relay.config(), name).await.unwrap_err();
        assert_eq!((failure.kind, failure.words.as_str()), (kind, words));
    }
    let mut config = relay.config();
    config.mail.as_mut().unwrap().login = Some(("relay-user".into(), "wrong".into()));
    let failure = send(config, "miner").await.unwrap_err();
    assert_eq!(
        (failure.kind, &failure.words[..3]),
        (FailureKind::Later, "535")
    );
    assert!(relay.take().await.is_empty());
}
