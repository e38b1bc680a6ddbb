//! The steps of an ACME order, from the account to the issued certificate.

use std::time::Duration;

use anyhow::{Context, bail};
use instant_acme::{
    Account, AuthorizationStatus, ChallengeType, Error, Identifier, NewAccount, NewOrder, Order,
    OrderStatus, RetryPolicy,
};
use raftpool_proto::node::ChallengeText;

use super::store::{self, serialize_account};
use super::transport::Transport;
use crate::config::{AcmeChallenge, AcmeSection};

/// Problem type for an account that the CA does not know (RFC 8555, section 6.7).
const NO_SUCH_ACCOUNT: &str = "urn:ietf:params:acme:error:accountDoesNotExist";
/// Polling schedule and timeout for validation, and again for issuance.
const POLL_POLICY: RetryPolicy = RetryPolicy::new()
    .initial_delay(Duration::from_millis(500))
    .backoff(1.5)
    .timeout(Duration::from_secs(120));

/// Loads the stored account, or returns `None` if there is none for the configured CA.
pub(super) async fn load_account(
    section: &AcmeSection,
    transport: &Transport,
    stored: Option<store::Account>,
) -> anyhow::Result<Option<Account>> {
    let is_for_this_ca =
        |account: &store::Account| account.credentials["directory"] == section.directory.as_str();
    let Some(stored) = stored.filter(is_for_this_ca) else {
        return Ok(None);
    };
    let credentials =
        serde_json::from_value(stored.credentials).context("cannot parse the ACME account")?;
    let builder = Account::builder_with_http(Box::new(transport.clone()));
    let account = builder.from_credentials(credentials).await;
    let account = account.context("cannot load the existing ACME account")?;
    Ok(Some(account))
}

/// Registers a new account, and returns it with its serialized form.
pub(super) async fn new_account(
    section: &AcmeSection,
    transport: &Transport,
) -> anyhow::Result<(Account, String)> {
    let contact = section.contact.iter().map(|to| format!("mailto:{to}"));
    let contact: Vec<_> = contact.collect();
    let contact: Vec<&str> = contact.iter().map(String::as_str).collect();
    let request = NewAccount {
        contact: &contact,
        terms_of_service_agreed: section.agrees_to_terms,
        only_return_existing: false,
    };
    let builder = Account::builder_with_http(Box::new(transport.clone()));
    let created = builder.create(&request, section.directory.clone(), None);
    let (account, credentials) = created.await.context("cannot create an ACME account")?;
    let text = serialize_account(account.key_thumbprint(), &credentials)?;
    Ok((account, text))
}

/// Returns whether the CA rejected a request because it no longer knows the account.
pub(super) fn is_account_gone(error: &anyhow::Error) -> bool {
    match error.downcast_ref::<Error>() {
        Some(Error::Api(problem)) => problem.r#type.as_deref() == Some(NO_SUCH_ACCOUNT),
        _ => false,
    }
}

/// Creates an order for the pool's names. Also returns the TXT records that must be published
/// before validation. HTTP challenges need none, because the account determines their response.
pub(super) async fn begin(
    section: &AcmeSection,
    account: &Account,
) -> anyhow::Result<(Order, Vec<ChallengeText>)> {
    let names = section.names.iter().cloned().map(Identifier::Dns);
    let names: Vec<_> = names.collect();
    let ordered = account.new_order(&NewOrder::new(&names)).await;
    let mut order = ordered.context("cannot order a certificate")?;
    let texts = match section.challenge {
        AcmeChallenge::Http => Vec::new(),
        AcmeChallenge::Dns => texts(&mut order).await?,
    };
    Ok((order, texts))
}

/// Completes validation and issuance, and returns the certificate chain and private key as PEM.
///
/// # Errors
/// Fails if validation fails, or if the CA rejects a request or times out.
pub(super) async fn finish(section: &AcmeSection, mut order: Order) -> anyhow::Result<String> {
    let kind = match section.challenge {
        AcmeChallenge::Http => ChallengeType::Http01,
        AcmeChallenge::Dns => ChallengeType::Dns01,
    };
    if !validate(&mut order, &kind).await? {
        let doubts = validation_errors(&mut order).await;
        bail!("domain validation failed: {doubts}");
    }
    let key = order.finalize().await.context("cannot finalize the certificate order")?;
    let chain = order.poll_certificate(&POLL_POLICY).await;
    let mut pem = chain.context("cannot download the certificate")?;
    if !pem.ends_with('\n') {
        pem.push('\n');
    }
    Ok(pem + &key)
}

async fn texts(order: &mut Order) -> anyhow::Result<Vec<ChallengeText>> {
    let mut texts = Vec::new();
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization.context("cannot fetch the ACME authorization")?;
        if authorization.status != AuthorizationStatus::Pending {
            continue;
        }
        let challenge = authorization.challenge(ChallengeType::Dns01);
        let challenge =
            challenge.context("the CA does not offer the DNS challenge for this name")?;
        texts.push(ChallengeText {
            name: challenge.identifier().to_string(),
            text: challenge.key_authorization().dns_value(),
        });
    }
    Ok(texts)
}

/// Requests validation of all names, and returns whether the CA has validated them.
async fn validate(order: &mut Order, kind: &ChallengeType) -> anyhow::Result<bool> {
    if let Err(error) = request_validation(order, kind).await {
        // A CA can finish a validation before it responds to the request for it. instant-acme then
        // returns the failed challenge's error as if the request were rejected, and only the
        // order's status distinguishes the two.
        return match order.refresh().await {
            Ok(state) if state.status == OrderStatus::Invalid => Ok(false),
            _ => Err(error),
        };
    }
    match order.poll_ready(&POLL_POLICY).await {
        Ok(status) => Ok(status == OrderStatus::Ready),
        Err(Error::Api(_)) => Ok(false),
        Err(error) => Err(error).context("cannot complete domain validation"),
    }
}

/// Marks each pending challenge as ready for validation.
async fn request_validation(order: &mut Order, kind: &ChallengeType) -> anyhow::Result<()> {
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization.context("cannot fetch the ACME authorization")?;
        match authorization.status {
            AuthorizationStatus::Valid => continue,
            AuthorizationStatus::Pending => {}
            status => bail!("unexpected ACME authorization status {status:?}"),
        }
        let challenge = authorization.challenge(kind.clone());
        let mut challenge =
            challenge.context("the CA does not offer the configured challenge type")?;
        challenge.set_ready().await.context("cannot request validation of the challenge")?;
    }
    Ok(())
}

/// Collects the CA's errors for the names that failed validation.
async fn validation_errors(order: &mut Order) -> String {
    let mut validation_errors = Vec::new();
    let mut authorizations = order.authorizations();
    while let Some(Ok(mut authorization)) = authorizations.next().await {
        // The cached state predates the validation.
        let Ok(state) = authorization.refresh().await else {
            continue;
        };
        let errors = state.challenges.iter().filter_map(|one| one.error.as_ref());
        validation_errors.extend(errors.map(|error| format!("{}: {error}", state.identifier())));
    }
    if validation_errors.is_empty() {
        "the CA gave no reason".to_owned()
    } else {
        validation_errors.join("; ")
    }
}

#[cfg(test)]
mod tests;
