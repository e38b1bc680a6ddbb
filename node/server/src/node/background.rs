//! The node's background tasks: clock and health monitoring, archiving, price polling, gateway
//! payments, and sending notifications or transferring leadership to a node that can.

use std::sync::Arc;

use anyhow::Context;
use futures_util::future::join;
use prometheus::Registry;
use raftpool_adapter::clock::ChainClock;
use raftpool_notify::Metrics;
use raftpool_raft::RaftNode;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::accounts::{NodeAccounts, Notifier, handover};
use super::clock_monitor::ClockMonitor;
use super::cluster_admin::ClusterAdmin;
use super::coin::{NodeCoin, NodeCoins};
use super::disk_watch::DiskWatch;
use super::drain::Drainer;
use super::gateways;
use super::health_watch::HealthWatch;
use super::interruptions::InterruptionWatch;
use super::price::PriceFeed;
use super::sampler::{HealthSampler, Observations};
use crate::config::Config;
use crate::system::SystemClock;

pub(super) struct Background {
    tasks: JoinSet<()>,
    stop: CancellationToken,
}

impl Background {
    pub(super) fn start(
        config: &Config,
        raft: &Arc<RaftNode>,
        registry: &Registry,
        (admin, drainer): (Arc<ClusterAdmin>, Drainer),
        accounts: Option<NodeAccounts>,
        observed: Arc<Observations>,
    ) -> anyhow::Result<Self> {
        // Registered even without accounts, so that the same alert rules work for every pool.
        let metrics = Metrics::new(registry).context("cannot register notification metrics")?;
        let keys = accounts.as_ref().map(|accounts| accounts.keys.clone());
        let key_status = observed.key_status.subscribe();
        observed.notifications.get_or_init(|| metrics.clone());
        if let Some(accounts) = &accounts {
            observed.gateways.get_or_init(|| accounts.gateways.clone());
        }
        let (coin, clocks) = time_source(&admin.coins)?;
        let time = ClockMonitor::new(raft.clone(), coin, clocks, observed.clone(), registry)?;
        let drain = Arc::new(drainer.clone());
        let health = HealthWatch::new(admin.clone(), drainer, observed.clone())?;
        let disks = DiskWatch::new(config, registry, observed.gauges.clone())?;
        let directory = config.raw.node.data_directory.clone();
        let archive = observed.archive.get().cloned();
        let coins = admin.coins.clone();
        let (mut tasks, stop) = (JoinSet::new(), CancellationToken::new());
        gateways::start(&config.raw, &coins, keys.as_ref(), &mut tasks, &stop)?;
        let interruptions = InterruptionWatch::open(&directory, observed.gauges.clone());
        tasks.spawn(interruptions.run(coins.clone(), drain.clone(), stop.clone()));
        let sampler = HealthSampler::new(
            raft.clone(),
            keys,
            coins.clone(),
            registry,
            directory,
            observed,
            drain,
        )?;
        for coin in coins.iter() {
            let own = coin.config.as_ref();
            let section = own.and_then(|own| own.sections.price.clone());
            let feed = PriceFeed::new(section, coin.cluster.clone(), Arc::new(SystemClock))
                .context("cannot start the price feed")?;
            let polling = stop.clone().run_until_cancelled_owned(feed.run(coin.clone()));
            tasks.spawn(async move {
                polling.await;
            });
        }
        let changes = join(admin.clone().finish_joins(), admin.clone().finish_removals());
        let changes = stop.clone().run_until_cancelled_owned(changes);
        tasks.spawn(async move {
            changes.await;
        });
        tasks.spawn(sampler.run(stop.clone()));
        if let Some(archive) = archive {
            tasks.spawn(archive.run(raft.clone(), stop.clone()));
        }
        let handover = handover::run(raft.clone(), admin.control(&coins[0]), key_status.clone());
        let endless = async { tokio::join!(time.run(), health.run(), disks.run(), handover) };
        let endless = stop.clone().run_until_cancelled_owned(endless);
        tasks.spawn(async move {
            endless.await;
        });
        if let Some(accounts) = accounts {
            let notifier = Notifier {
                accounts,
                cluster: raft.clone(),
                controls: Vec::from_iter(coins.iter().map(|it| (it.id, admin.control(it)))),
                metrics,
                data_directory: config.raw.node.data_directory.clone(),
            };
            tasks.spawn(notifier.run(key_status, stop.clone()));
        }
        Ok(Self { tasks, stop })
    }

    pub(super) async fn shutdown(mut self) {
        self.stop.cancel();
        while self.tasks.join_next().await.is_some() {}
    }
}

type Clocks = Vec<Box<dyn ChainClock>>;

/// Returns the first coin that has daemons, with their clocks. A closed default coin may have none.
fn time_source(coins: &NodeCoins) -> anyhow::Result<(Arc<NodeCoin>, Clocks)> {
    for coin in coins.iter() {
        if let Some(config) = coin.config.as_ref().filter(|it| !it.sections.daemon.urls.is_empty())
        {
            return Ok((coin.clone(), coin.kind.clocks(&config.chain())?));
        }
    }
    Ok((coins[0].clone(), Vec::new()))
}
