//! Stripe onboarding. A miner learns only whether the country is supported. Any other failure is
//! the pool's problem, and is reported as a fault of this node.

use std::time::Duration;

use parking_lot::Mutex;
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_api::{GatewayAccess, Onboarding, OnboardingError};
use raftpool_gateway::{ProviderError, Stripe};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::Provider;
use tokio::time::Instant;

use crate::config::RawConfig;

/// Only a miner's attempt shows whether onboarding works, so a failure is reported for a limited time.
const FAULT_LIFETIME: Duration = Duration::from_secs(24 * 3_600);
const MINER_MESSAGE: &str =
    "the pool cannot use Stripe at the moment; try again later, or contact its operator";

pub(super) struct NodeGateways {
    /// `None` unless this node has usable credentials.
    stripe: Option<Stripe>,
    /// When and why the latest attempt to onboard a new account failed.
    failure: Mutex<Option<(Instant, String)>>,
}

impl NodeGateways {
    pub(super) fn new(config: &RawConfig) -> Self {
        // A miner's account in a sandbox could never be paid.
        let is_disabled = config.is_sandbox(Provider::Stripe) && config.has_mainnet_coin();
        Self {
            // Starting the control loops logs the error.
            stripe: config.stripe().ok().flatten().filter(|_| !is_disabled),
            failure: Mutex::default(),
        }
    }

    pub(super) fn alarm(&self) -> Option<Alarm> {
        let (failed_at, cause) = self.failure.lock().clone()?;
        (failed_at.elapsed() < FAULT_LIFETIME).then(|| Alarm {
            kind: AlarmKind::GatewayUnavailable,
            detail: format!("Stripe: cannot onboard miners: {cause}"),
        })
    }

    fn stripe(&self) -> Result<&Stripe, ProviderError> {
        let cause = "this node has no usable [gateways.stripe] section";
        let stripe = self.stripe.as_ref();
        stripe.ok_or_else(|| ProviderError::Unavailable(cause.into()))
    }

    async fn link(&self, account: String, return_url: &str) -> Result<Onboarding, ProviderError> {
        let url = self.stripe()?.onboarding_url(&account, return_url).await?;
        Ok(Onboarding { account, url })
    }

    /// Creates an account and its onboarding link. Returns `None` if the country is not supported.
    async fn create(
        &self,
        country: &str,
        return_url: &str,
    ) -> Result<Option<Onboarding>, ProviderError> {
        match self.stripe()?.create_account(country).await? {
            Some(account) => self.link(account, return_url).await.map(Some),
            None => Ok(None),
        }
    }
}

impl GatewayAccess for NodeGateways {
    fn stripe_onboarding<'a>(
        &'a self,
        account: Option<&'a str>,
        country: &'a str,
        return_url: &'a str,
    ) -> BoxFuture<'a, Result<Onboarding, OnboardingError>> {
        Box::pin(async move {
            let unavailable = |error: ProviderError| OnboardingError::Unavailable(log(&error));
            // An existing account may have been closed, so its result does not indicate a problem
            // with the pool's account.
            if let Some(account) = account {
                let link = self.link(account.to_owned(), return_url).await;
                return link.map_err(unavailable);
            }
            let created = self.create(country, return_url).await.transpose();
            let created = created.ok_or(OnboardingError::UnsupportedCountry)?;
            let error = created.as_ref().err();
            *self.failure.lock() = error.map(|error| (Instant::now(), error.to_string()));
            created.map_err(unavailable)
        })
    }

    fn is_stripe_account_ready<'a>(
        &'a self,
        account: &'a str,
    ) -> BoxFuture<'a, Result<bool, String>> {
        Box::pin(async move {
            let stripe = self.stripe().map_err(|error| log(&error))?;
            let is_ready = stripe.is_account_ready(account).await;
            is_ready.map_err(|error| log(&error))
        })
    }
}

/// Logs the cause, and returns the message for the miner.
fn log(error: &ProviderError) -> String {
    tracing::warn!(%error, "cannot onboard a miner at Stripe");
    MINER_MESSAGE.to_owned()
}
