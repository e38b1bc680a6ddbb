//! Checks that the payment providers accept this node's credentials. Makes no payment.

use raftpool_gateway::ProviderError;
use raftpool_ledger::command::Provider as ProviderId;
use raftpool_ledger::sales::{PROVIDERS, provider_name};
use raftpool_server::config::RawConfig;
use raftpool_server::finding::{Finding, error_chain};

pub(crate) async fn examine(config: &RawConfig) -> Vec<Finding> {
    let mut findings = Vec::new();
    for id in PROVIDERS {
        let finding = examine_provider(config, id).await;
        findings.extend(finding);
    }
    findings
}

async fn examine_provider(config: &RawConfig, id: ProviderId) -> Option<Finding> {
    let subject = format!("gateways.{}", provider_name(id));
    let provider = match config.provider(id) {
        Ok(provider) => provider?,
        Err(error) => {
            let advice = "correct the configuration, and run this command as a user who can read \
                          the secret file";
            return Some(Finding::problem(&subject, error_chain(error), advice));
        }
    };
    let is_sandbox = config.is_sandbox(id);
    let environment = if is_sandbox { "sandbox" } else { "live" };
    Some(match provider.check().await {
        Ok(()) => Finding::fine(&subject, format!("the {environment} API accepts the credentials")),
        Err(error @ ProviderError::Denied(_)) => Finding::problem(
            &subject,
            format!("cannot use the {environment} API: {error}"),
            "check the credentials, their permissions, and whether they are for the sandbox; see \
             `raftpool help gateways`",
        ),
        Err(error) => Finding::warning(
            &subject,
            format!("cannot reach the {environment} API: {error}"),
            "allow outgoing HTTPS, and check the provider's status page",
        ),
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
    use raftpool_server::config::Config;
    use raftpool_server::finding::Severity;
    use raftpool_server::system::SystemClock;

    use super::*;

    const MINIMAL: &str = r#"
[pool]
network = "mainnet"
address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz"
[node]
data_directory = "data"
[daemon]
urls = ["http://127.0.0.1:8080"]
"#;

    #[tokio::test]
    async fn doctor_checks_credentials_without_paying() {
        let fake = Fake::paypal(Arc::new(SystemClock)).await.unwrap();
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("secret");
        let text = format!(
            "{MINIMAL}[gateways.paypal]\nclient_id = \" {CLIENT_ID} \"\nsecret_file = {file:?}\n\
         url = \"{}\"\n",
            fake.url()
        );
        let config = Config::parse(Path::new("/etc/raftpool/pool.toml"), &text, []).unwrap();
        for (secret, is_valid) in [(None, false), (Some("mistyped"), false), (Some(SECRET), true)] {
            if let Some(secret) = secret {
                std::fs::write(&file, format!("{secret}\n")).unwrap();
            }
            let findings = examine(&config.raw).await;
            assert_eq!(findings.len(), 1);
            assert_eq!(findings[0].severity != Severity::Problem, is_valid, "{findings:?}");
            assert!(!findings[0].seen.contains("mistyped"));
        }
        assert_eq!(fake.payments(), []);
    }
}
