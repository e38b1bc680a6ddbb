//! Creates, loads and retires ACME accounts.

use anyhow::Context;
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use instant_acme::{
    Account, AccountBuilder, Error, ExternalAccountKey, NewAccount, RevocationReason,
    RevocationRequest,
};
use raftpool_config::text::read_secret;
use serde::{Deserialize, Serialize};
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::transport::Transport;
use crate::config::{AcmeSection, EXTERNAL_ACCOUNT_KEY};

/// Problem types of RFC 8555, section 6.7. A deactivated account is unauthorized.
const NO_SUCH_ACCOUNT: &str = "urn:ietf:params:acme:error:accountDoesNotExist";
const UNAUTHORIZED: &str = "urn:ietf:params:acme:error:unauthorized";
const ALREADY_REVOKED: &str = "urn:ietf:params:acme:error:alreadyRevoked";

/// The stored form of an ACME account.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct StoredAccount {
    /// The key thumbprint that is part of every challenge response (RFC 8555, section 8.1).
    pub(super) thumbprint: String,
    /// The `instant_acme` credentials, including the private key.
    credentials: serde_json::Value,
    /// Greater than that of every account before it, or 0 if unknown.
    #[serde(default)]
    pub(super) created_at_ms: u64,
}

impl StoredAccount {
    /// Returns the URL of its CA's directory.
    pub(super) fn directory(&self) -> &str {
        self.credentials["directory"].as_str().unwrap_or_default()
    }
}

/// The pool's accounts at any CA.
pub(super) struct Accounts {
    pub(super) transport: Transport,
    contact: Option<String>,
    external: Option<ExternalAccountKey>,
}

impl Accounts {
    /// Reads the files that `section` names. Blocks.
    pub(super) fn new(section: &AcmeSection) -> anyhow::Result<Self> {
        let transport = Transport::new(section.ca_file.as_deref());
        Ok(Self {
            transport: transport.context("api.tls.acme.ca_file")?,
            contact: section.contact.as_ref().map(|to| format!("mailto:{to}")),
            external: external_account(section)?,
        })
    }

    pub(super) async fn load(&self, stored: &StoredAccount) -> anyhow::Result<Account> {
        let credentials = serde_json::from_value(stored.credentials.clone());
        let credentials = credentials.context("cannot parse the ACME account")?;
        self.builder().from_credentials(credentials).await.context("cannot reach the CA")
    }

    pub(super) async fn create(
        &self,
        directory: &str,
        created_at_ms: u64,
    ) -> anyhow::Result<StoredAccount> {
        let request = NewAccount {
            contact: &Vec::from_iter(self.contact.as_deref()),
            // The configuration is invalid without the operator's consent.
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let created = self.builder().create(&request, directory.into(), self.external.as_ref());
        let (account, credentials) = created.await.context("cannot create an ACME account")?;
        Ok(StoredAccount {
            thumbprint: account.key_thumbprint().to_owned(),
            credentials: serde_json::to_value(credentials)?,
            created_at_ms,
        })
    }

    /// Revokes a certificate. Safe to repeat.
    pub(super) async fn revoke(&self, stored: &StoredAccount, der: &[u8]) -> anyhow::Result<()> {
        let request = RevocationRequest {
            certificate: &CertificateDer::from(der),
            reason: Some(RevocationReason::KeyCompromise),
        };
        match self.load(stored).await?.revoke(&request).await {
            Err(error) if problem_type(&error) == Some(ALREADY_REVOKED) => Ok(()),
            revoked => Ok(revoked?),
        }
    }

    /// Makes the account unusable. Safe to repeat.
    pub(super) async fn deactivate(&self, stored: &StoredAccount) -> anyhow::Result<()> {
        let deactivated = self.load(stored).await?.deactivate().await;
        match deactivated.context("cannot deactivate the former ACME account") {
            Err(error) if is_gone(&error) => Ok(()),
            deactivated => deactivated,
        }
    }

    fn builder(&self) -> AccountBuilder {
        Account::builder_with_http(Box::new(self.transport.clone()))
    }
}

/// Returns whether the CA rejected a request because it has forgotten or deactivated the account.
pub(super) fn is_gone(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref().and_then(problem_type), Some(NO_SUCH_ACCOUNT | UNAUTHORIZED))
}

fn problem_type(error: &Error) -> Option<&str> {
    match error {
        Error::Api(problem) => problem.r#type.as_deref(),
        _ => None,
    }
}

/// Reads the credentials for external account binding (RFC 8555, section 7.3.4).
fn external_account(section: &AcmeSection) -> anyhow::Result<Option<ExternalAccountKey>> {
    let (Some(id), Some(file)) = (&section.external_account_id, &section.external_account_key_file)
    else {
        return Ok(None);
    };
    let text = read_secret(EXTERNAL_ACCOUNT_KEY, file)?;
    // The decoder's error would quote a part of the key.
    let key =
        BASE64_URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok().with_context(|| {
            format!("{EXTERNAL_ACCOUNT_KEY}: invalid key in {}: expected base64url", file.display())
        })?;
    Ok(Some(ExternalAccountKey::new(id.clone(), &key)))
}
