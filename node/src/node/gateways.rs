//! The payment gateways on this node: a control loop for each coin and provider, and what the API needs
//! from Stripe. Unusable credentials never stop the node; the leader reports them.

use std::sync::Arc;

use anyhow::Context;
use raftpool_api::{GatewayAccess, Onboarding};
use raftpool_gateway::{Driver, DriverParts, Metrics, Provider, ProviderError, Stripe};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::Provider as ProviderId;
use raftpool_ledger::sales::{PROVIDERS, provider_name};
use raftpool_secrets::Keyring;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::coin::NodeCoins;
use crate::config::RawConfig;
use crate::system::SystemClock;

/// Gives each loop a task of its own, so that a provider's outage delays nothing else.
pub(super) fn start(
    config: &RawConfig,
    coins: &NodeCoins,
    keys: Option<&Arc<Keyring>>,
    tasks: &mut JoinSet<()>,
    stop: &CancellationToken,
) -> anyhow::Result<()> {
    let providers = PROVIDERS.map(|id| (id, client(config, id)));
    for coin in coins.iter() {
        let metrics = Metrics::new(&coin.registry).context("cannot register gateway metrics")?;
        for (id, provider) in providers.clone() {
            let driver = Driver::new(DriverParts {
                id,
                provider,
                keys: keys.cloned(),
                cluster: coin.cluster.clone(),
                clock: Arc::new(SystemClock),
                metrics: metrics.clone(),
            });
            let (coin, stop) = (coin.clone(), stop.clone());
            tasks.spawn(async move {
                let driving = async {
                    coin.until_added().await;
                    let report = |alarms| drop(coin.gateway_alarms.lock().insert(id, alarms));
                    driver.run(report).await;
                };
                stop.run_until_cancelled(driving).await;
            });
        }
    }
    Ok(())
}

fn client(config: &RawConfig, id: ProviderId) -> Result<Arc<dyn Provider>, String> {
    let name = provider_name(id);
    let client = config.provider(id).map_err(|error| {
        tracing::error!(provider = name, %error, "payment gateway disabled on this node");
        error.to_string()
    })?;
    client.ok_or_else(|| format!("it has no [gateways.{name}] section"))
}

/// Stripe's client, if this node has usable credentials.
pub(super) struct NodeGateways(Option<Stripe>);

impl NodeGateways {
    pub(super) fn new(config: &RawConfig) -> Self {
        // Starting the control loops logs the error.
        Self(config.stripe().ok().flatten())
    }

    fn stripe(&self) -> Result<&Stripe, String> {
        let stripe = self.0.as_ref();
        stripe.ok_or_else(|| "Stripe is not configured on this node".to_owned())
    }
}

impl GatewayAccess for NodeGateways {
    fn stripe_onboarding<'a>(
        &'a self,
        account: Option<&'a str>,
        country: &'a str,
        return_url: &'a str,
    ) -> BoxFuture<'a, Result<Onboarding, String>> {
        Box::pin(async move {
            let stripe = self.stripe()?;
            let account = match account {
                Some(account) => account.to_owned(),
                None => stripe.create_account(country).await.map_err(failure)?,
            };
            let url = stripe
                .onboarding_url(&account, return_url)
                .await
                .map_err(failure)?;
            Ok(Onboarding { account, url })
        })
    }

    fn is_stripe_account_ready<'a>(
        &'a self,
        account: &'a str,
    ) -> BoxFuture<'a, Result<bool, String>> {
        Box::pin(async move {
            self.stripe()?
                .is_account_ready(account)
                .await
                .map_err(failure)
        })
    }
}

fn failure(error: ProviderError) -> String {
    format!("cannot use Stripe: {error}")
}
