//! User accounts on this node: keys, the login service and notification transports.

mod direct_sender;
pub(super) mod handover;
pub(super) mod keys;
mod notifier;

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context;
use prometheus::Registry;
use raftpool_api::{AccountDeps, Accounts};
use raftpool_notify::Transports;
use raftpool_secrets::Keyring;

use super::onboarding::NodeGateways;
use crate::config::RawConfig;
use direct_sender::NodeDirectSender;

pub(super) use notifier::Notifier;

/// The components that `[accounts]` enables, shared by the API, panel, admin socket and notifier.
pub(super) struct NodeAccounts {
    pub(super) api: Accounts,
    pub(super) keys: Arc<Keyring>,
    pub(super) gateways: Arc<NodeGateways>,
    transports: Arc<Transports>,
    site_url: Option<String>,
    /// Explorer URL templates for transactions, keyed by coin name.
    transaction_urls: BTreeMap<String, String>,
}

impl NodeAccounts {
    /// Reads the keys and credentials and starts the service. Returns `None` without `[accounts]`.
    pub(super) fn start(config: &RawConfig, registry: &Registry) -> anyhow::Result<Option<Self>> {
        let Some(section) = &config.accounts else {
            return Ok(None);
        };
        // Mining and payouts must not stop because of a notification channel.
        let mut config = config.clone();
        for error in config.remove_leaking_channels() {
            tracing::error!(%error, "notification channel disabled");
        }
        let (keys, transports) = (Arc::new(section.read_keys()?), Arc::new(config.transports()?));
        let gateways = Arc::new(NodeGateways::new(&config));
        let deps = AccountDeps {
            keys: keys.clone(),
            site_url: config.site_url(),
            pool_name: config.public.pool_name.clone(),
            sender: Arc::new(NodeDirectSender::new(transports.clone(), &config.notifications)),
            gateways: gateways.clone(),
            registry: registry.clone(),
            hashing_nice: section.hashing_nice.into(),
        };
        Ok(Some(Self {
            api: Accounts::start(deps).context("cannot start the accounts service")?,
            keys,
            gateways,
            transports,
            transaction_urls: transaction_urls(&config),
            site_url: config.site_url(),
        }))
    }

    /// Returns the types of channel through which this node can send.
    pub(super) fn channel_names(&self) -> Vec<String> {
        self.transports.offered().iter().map(|transport| transport.name().to_owned()).collect()
    }
}

fn transaction_urls(config: &RawConfig) -> BTreeMap<String, String> {
    let urls = config.coin_configs().into_iter().filter_map(|coin| {
        let name = coin.kind.coin().name.clone();
        Some((name, coin.sections.public.explorer_transaction_url?))
    });
    urls.collect()
}
