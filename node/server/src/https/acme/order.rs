//! The steps of an ACME order, from its creation to the issued certificate. No step waits for the CA,
//! and any leader can take the next one.

use std::time::Duration;

use anyhow::{Context, bail};
use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeStatus, ChallengeType, Error,
    Identifier, NewOrder, Order, OrderStatus,
};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use rcgen::{CertificateParams, DistinguishedName, KeyPair, PKCS_ECDSA_P256_SHA256};
use serde::{Deserialize, Serialize};
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::account::StoredAccount;
use super::plan::Wanted;
use super::schedule::FailedNames;
use super::transport::is_rejection;
use crate::config::AcmeChallenge;
use crate::terminal::formatting::date_time;

/// How long a CA may repeat a failing validation before the name counts as failed.
const VALIDATION_MS_MAX: u64 = 2 * MINUTE_MS;
/// The age at which an unfinished order is reported.
const SLOW_AFTER_MS: u64 = HOUR_MS;
/// The age at which an unfinished order is given up.
const AGE_MS_MAX: u64 = DAY_MS;
/// The longest pause between two polls, even if the CA requests more.
const POLL_DELAY_MAX: Duration = Duration::from_secs(5 * 60);
const NO_REASON: &str = "it gave no reason";

/// An order that the CA has not finished.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct PendingOrder {
    pub(super) account: StoredAccount,
    /// What was wanted when it was created.
    pub(super) wanted: Wanted,
    /// The wanted names that it leaves out.
    pub(super) failed: FailedNames,
    /// The names and values of its TXT records. HTTP challenges need none, because the account
    /// determines their response.
    pub(super) texts: Vec<(String, String)>,
    /// Whether its key or account may have leaked, so that its certificate must be revoked.
    pub(super) is_exposed: bool,
    url: String,
    /// The certificate's private key, as PEM.
    key: String,
    created_at_ms: u64,
    is_validation_requested: bool,
}

/// The result of a step.
#[derive(Debug, PartialEq)]
pub(super) enum OrderStep {
    Waiting,
    /// The order is exposed, and will never have a certificate.
    Abandoned,
    /// The certificate chain and private key, as PEM.
    Issued(String),
}

#[derive(Debug, thiserror::Error)]
#[error("domain validation failed")]
struct ValidationError(FailedNames);

#[derive(Debug, thiserror::Error)]
#[error("the CA has marked the order as invalid")]
struct InvalidOrder;

impl PendingOrder {
    /// Returns an order for the wanted names other than `failed`, which [`Self::place`] sends.
    pub(super) fn new(
        account: StoredAccount,
        wanted: Wanted,
        failed: FailedNames,
        now_ms: u64,
    ) -> anyhow::Result<Self> {
        // Mining ports use this key too, and P-384 would make each handshake cost more.
        let key =
            KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).context("cannot generate a key")?;
        Ok(Self {
            account,
            wanted,
            failed,
            texts: Vec::new(),
            is_exposed: false,
            url: String::new(),
            key: key.serialize_pem(),
            created_at_ms: now_ms,
            is_validation_requested: false,
        })
    }

    /// Creates the order at the CA.
    pub(super) async fn place(
        &mut self,
        account: &Account,
        challenge: AcmeChallenge,
        replaced: Option<&CertificateDer<'_>>,
    ) -> anyhow::Result<()> {
        let names = self.wanted.names_except(&self.failed);
        let mut order =
            create(account, &names, replaced).await.context("cannot create the order")?;
        self.url = order.url().to_owned();
        if matches!(challenge, AcmeChallenge::Dns) {
            self.texts = texts(&mut order).await?;
        }
        Ok(())
    }

    /// Takes the step that the order's state at the CA calls for.
    ///
    /// # Errors
    /// Fails if validation or a request fails, or if the CA is very slow. [`is_fatal`] tells whether
    /// the order is lost.
    pub(super) async fn advance(
        &mut self,
        account: &Account,
        now_ms: u64,
    ) -> anyhow::Result<OrderStep> {
        let mut order = account.order(self.url.clone()).await.context("cannot fetch the order")?;
        let status = order.state().status;
        match status {
            OrderStatus::Processing | OrderStatus::Valid => {}
            _ if self.is_exposed => return Ok(OrderStep::Abandoned),
            OrderStatus::Pending => self.validate(&mut order, now_ms).await?,
            OrderStatus::Ready => {
                let request =
                    self.signing_request().context("cannot create the signing request")?;
                order.finalize_csr(&request).await.context("cannot finalize the order")?;
            }
            OrderStatus::Invalid => return Err(explain_invalid(&mut order).await),
        }
        if order.state().status == OrderStatus::Valid
            && let Some(chain) =
                order.certificate().await.context("cannot download the certificate")?
        {
            return Ok(OrderStep::Issued(format!("{}\n{}", chain.trim_end(), self.key)));
        }
        if self.age_ms(now_ms) >= SLOW_AFTER_MS {
            bail!("the CA has not finished the order of {}", date_time(self.created_at_ms));
        }
        Ok(OrderStep::Waiting)
    }

    /// Returns the pause before the next step, given the CA's `Retry-After`.
    pub(super) fn poll_delay(&self, requested: Option<Duration>, now_ms: u64) -> Duration {
        let own = Duration::from_millis(MINUTE_MS.min(self.age_ms(now_ms) / 4));
        own.max(requested.unwrap_or_default()).min(POLL_DELAY_MAX)
    }

    /// Returns whether to give the order up. An exposed one delays an urgent replacement.
    pub(super) fn is_overdue(&self, now_ms: u64) -> bool {
        self.age_ms(now_ms) >= if self.is_exposed { SLOW_AFTER_MS } else { AGE_MS_MAX }
    }

    /// A time of creation far ahead comes from a wrong clock, and must not keep the order young.
    fn age_ms(&self, now_ms: u64) -> u64 {
        now_ms.abs_diff(self.created_at_ms)
    }

    /// Has the CA validate all names.
    async fn validate(&mut self, order: &mut Order, now_ms: u64) -> anyhow::Result<()> {
        if self.is_validation_requested {
            let is_late = self.age_ms(now_ms) >= VALIDATION_MS_MAX;
            return if is_late { check_names(order).await } else { Ok(()) };
        }
        let kind = if self.texts.is_empty() { ChallengeType::Http01 } else { ChallengeType::Dns01 };
        if let Err(error) = request_validation(order, &kind).await {
            // A CA can finish a validation before it responds to the request for it. instant-acme
            // then returns the failed challenge's error as if the request were rejected, and only
            // the order's status distinguishes the two.
            let is_invalid =
                order.refresh().await.is_ok_and(|it| it.status == OrderStatus::Invalid);
            return Err(if is_invalid { explain_invalid(order).await } else { error });
        }
        self.is_validation_requested = true;
        Ok(())
    }

    fn signing_request(&self) -> Result<Vec<u8>, rcgen::Error> {
        let mut params = CertificateParams::new(self.wanted.names_except(&self.failed))?;
        params.distinguished_name = DistinguishedName::new();
        let request = params.serialize_request(&KeyPair::from_pem(&self.key)?)?;
        Ok(request.der().to_vec())
    }
}

/// Returns whether an order that has failed with `error` can never succeed.
pub(super) fn is_fatal(error: &anyhow::Error) -> bool {
    error.is::<ValidationError>()
        || error.is::<InvalidOrder>()
        || error.downcast_ref().is_some_and(is_rejection)
}

/// Returns the names because of which an order has failed, if the CA says.
pub(super) fn failed_names(error: &anyhow::Error) -> FailedNames {
    if let Some(ValidationError(names)) = error.downcast_ref() {
        return names.clone();
    }
    let Some(Error::Api(problem)) = error.downcast_ref::<Error>().filter(|it| is_rejection(it))
    else {
        return FailedNames::new();
    };
    let names = problem.subproblems.iter().filter_map(|part| {
        let name = part.identifier.as_ref()?.authorized(false).to_string();
        Some((name, part.detail.clone().unwrap_or_else(|| NO_REASON.into())))
    });
    names.collect()
}

/// Names the replaced certificate (RFC 9773), which exempts a renewal from rate limits. A CA may not
/// support that, or reject it for a certificate of another account or one that an earlier order
/// names. CAs use different errors for this, so any but a temporary one leads to a plain order.
async fn create(
    account: &Account,
    names: &[String],
    replaced: Option<&CertificateDer<'_>>,
) -> Result<Order, Error> {
    let names = Vec::from_iter(names.iter().cloned().map(Identifier::Dns));
    if let Some(id) = replaced.and_then(|it| CertificateIdentifier::try_from(it).ok()) {
        match account.new_order(&NewOrder::new(&names).replaces(id)).await {
            Err(error) if is_rejection(&error) || !matches!(error, Error::Api(_)) => {
                let error = &error as &dyn std::error::Error;
                tracing::debug!(error, "cannot order the API certificate as a replacement");
            }
            ordered => return ordered,
        }
    }
    account.new_order(&NewOrder::new(&names)).await
}

async fn texts(order: &mut Order) -> anyhow::Result<Vec<(String, String)>> {
    let mut texts = Vec::new();
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization.context("cannot fetch the ACME authorization")?;
        if authorization.status != AuthorizationStatus::Pending {
            continue;
        }
        let name = authorization.identifier().to_string();
        let challenge = authorization.challenge(ChallengeType::Dns01);
        let challenge = challenge.ok_or_else(|| not_offered(&name))?;
        texts.push((name, challenge.key_authorization().dns_value()));
    }
    Ok(texts)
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
        let name = authorization.identifier().to_string();
        let mut challenge =
            authorization.challenge(kind.clone()).ok_or_else(|| not_offered(&name))?;
        if challenge.status == ChallengeStatus::Pending {
            challenge.set_ready().await.context("cannot request validation of the challenge")?;
        }
    }
    Ok(())
}

fn not_offered(name: &str) -> ValidationError {
    ValidationError([(name.into(), "it does not offer the configured challenge".into())].into())
}

async fn explain_invalid(order: &mut Order) -> anyhow::Error {
    match (check_names(order).await, order.state().error.clone()) {
        (Err(error), _) => error,
        (Ok(()), Some(problem)) => anyhow::Error::from(Error::Api(problem)).context(InvalidOrder),
        (Ok(()), None) => InvalidOrder.into(),
    }
}

/// Fails with the names that have failed validation. A CA that keeps retrying a challenge reports its
/// error while the authorization is still pending.
async fn check_names(order: &mut Order) -> anyhow::Result<()> {
    let mut failed = FailedNames::new();
    let mut authorizations = order.authorizations();
    while let Some(Ok(mut authorization)) = authorizations.next().await {
        // The cached state predates the validation.
        let Ok(state) = authorization.refresh().await else {
            break;
        };
        let problem = state.challenges.iter().find_map(|one| one.error.as_ref());
        let has_failed = match state.status {
            AuthorizationStatus::Valid => false,
            AuthorizationStatus::Pending => problem.is_some(),
            _ => true,
        };
        if has_failed {
            let reason = problem.and_then(|problem| problem.detail.as_deref());
            failed.insert(state.identifier().to_string(), reason.unwrap_or(NO_REASON).into());
        }
    }
    if failed.is_empty() { Ok(()) } else { Err(ValidationError(failed).into()) }
}

#[cfg(test)]
mod tests;
