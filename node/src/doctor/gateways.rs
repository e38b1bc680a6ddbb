//! Checks that the payment providers accept this node's credentials. Makes no payment.

use raftpool_gateway::ProviderError;
use raftpool_ledger::command::Provider as ProviderId;
use raftpool_ledger::sales::{PROVIDERS, provider_name};

use super::finding::{Finding, error_chain};
use crate::config::RawConfig;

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
