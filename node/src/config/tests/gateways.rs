//! Tests for the payment provider sections and their `doctor` check.

use std::path::Path;
use std::sync::Arc;

use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_ledger::sales::PROVIDERS;

use super::{Config, MINIMAL, parse};
use crate::doctor::{Severity, gateways};
use crate::system::SystemClock;

fn paypal(secret_file: &Path, url: &str) -> String {
    format!(
        "{MINIMAL}\n[gateways.paypal]\nclient_id = \" {CLIENT_ID} \"\nsecret_file = {secret_file:?}\n\
         url = \"{url}\"\n"
    )
}

#[test]
fn gateways_are_off_by_default_and_stripe_needs_a_statement_of_consent() {
    let raw = parse(MINIMAL, &[]).unwrap().raw;
    assert!(PROVIDERS.into_iter().all(|id| raw.provider(id).unwrap().is_none()));
    let stripe = format!("{MINIMAL}\n[gateways.stripe]\nsecret_file = \"key\"\n");
    let error = parse(&stripe, &[]).unwrap_err().to_string();
    assert!(error.contains("written consent"), "{error}");
    let raw = parse(&format!("{stripe}has_written_consent = true\n"), &[]).unwrap().raw;
    assert_eq!(raw.secret_files()[0].0, "gateways.stripe.secret_file");
}

#[test]
fn only_a_loopback_address_can_replace_a_provider() {
    for (url, is_valid) in [
        ("http://127.0.0.1:8080/", true),
        ("http://[::1]:8080", true),
        ("https://paypal.example", false),
        ("http://127.0.0.1.example", false),
        ("http://127.0.0.1@paypal.example", false),
        ("127.0.0.1:8080", false),
    ] {
        let parsed = parse(&paypal(Path::new("secret"), url), &[]);
        assert_eq!(parsed.is_ok(), is_valid, "{url}");
    }
}

#[tokio::test]
async fn doctor_checks_credentials_without_paying() {
    let fake = Fake::paypal(Arc::new(SystemClock)).await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("secret");
    let config: Config = parse(&paypal(&file, &fake.url()), &[]).unwrap();
    for (secret, is_valid) in [(None, false), (Some("mistyped"), false), (Some(SECRET), true)] {
        if let Some(secret) = secret {
            std::fs::write(&file, format!("{secret}\n")).unwrap();
        }
        let findings = gateways::examine(&config.raw).await;
        assert_eq!(findings.len(), 1);
        assert_eq!(findings[0].severity != Severity::Problem, is_valid, "{findings:?}");
        assert!(!findings[0].seen.contains("mistyped"));
    }
    assert_eq!(fake.payments(), []);
}
