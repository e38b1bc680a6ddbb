//! The payment gateways on this node: a control loop for each coin and provider.
//! Unusable credentials never stop the node; the leader reports them.

use std::sync::Arc;

use anyhow::Context;
use raftpool_gateway::{Driver, DriverDeps, Metrics, Provider};
use raftpool_ledger::command::Provider as ProviderId;
use raftpool_ledger::sales::{PROVIDERS, provider_name};
use raftpool_secrets::Keyring;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::coin::NodeCoins;
use super::floor;
use crate::config::RawConfig;
use crate::system::SystemClock;

const SANDBOX_ON_MAINNET: &str = "it has a sandbox or an imitation, and the coin is on mainnet";

/// Spawns a task for each loop, so that one provider's outage delays nothing else.
pub(super) fn start(
    config: &RawConfig,
    coins: &NodeCoins,
    keys: Option<&Arc<Keyring>>,
    tasks: &mut JoinSet<()>,
    stop: &CancellationToken,
) -> anyhow::Result<()> {
    let providers = PROVIDERS.map(|id| (id, client(config, id)));
    let pool_name = config.public.pool_name.as_deref().unwrap_or("Raftpool");
    for coin in coins.iter() {
        let metrics = Metrics::new(&coin.registry).context("cannot register gateway metrics")?;
        for (id, provider) in providers.clone() {
            let mut deps = DriverDeps {
                id,
                provider,
                keys: keys.cloned(),
                pool_name: pool_name.to_owned(),
                cluster: coin.cluster.clone(),
                clock: Arc::new(SystemClock),
                metrics: metrics.clone(),
            };
            let (coin, stop) = (coin.clone(), stop.clone());
            tasks.spawn(async move {
                let driving = async {
                    coin.until_added().await;
                    floor::until_reached(&*coin.cluster).await;
                    if coin.disabled_gateways().contains(&id) {
                        deps.provider = Err(SANDBOX_ON_MAINNET.to_owned());
                    }
                    let driver = Driver::new(deps);
                    driver.run(|report| drop(coin.gateway_reports.lock().insert(id, report))).await;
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
