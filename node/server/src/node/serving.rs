//! The running components of one coin: chain access, payout service and mining server.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context;
use futures_util::future::OptionFuture;
use parking_lot::RwLock;
use raftpool_payout::PayoutService;
use raftpool_raft::RaftNode;
use raftpool_stratum::{
    Availability, ServerCertificate, ServerLimits, StratumConfig, StratumSection, StratumServer,
};
use tokio::task::JoinSet;
use tracing::Instrument;

use super::endpoints::Advertised;
use super::regions::Regions;
use crate::coins::Chain;
use crate::config::{CoinConfig, mining_listeners};

pub(super) struct Serving {
    pub(super) chain: Arc<dyn Chain>,
    pub(super) payouts: PayoutService,
    /// `None` without a usable section for the coin, and until the server has started.
    pub(super) mining: Option<Mining>,
}

pub(super) struct Mining {
    pub(super) stratum: StratumServer,
    pub(super) advertised: Advertised,
    pub(super) availability: Availability,
    pub(super) certificate: Option<Arc<ServerCertificate>>,
    /// Keeps `availability` and the record of recent offers up to date until it is dropped.
    pub(super) _monitor: JoinSet<()>,
}

/// Starts the task that decides whether this node can serve a coin. A node that may be mining-only
/// needs `regions`.
pub fn start_monitor(
    coin: &'static str,
    availability: Availability,
    raft: Arc<RaftNode>,
    chain: Arc<dyn Chain>,
    regions: Option<Arc<Regions>>,
) -> JoinSet<()> {
    let monitor = async move {
        let check_jobs = || {
            let unmet = chain.conditions().into_iter().find(|it| !it.met && !it.is_hint);
            unmet.map_or(Ok(()), |condition| Err(condition.detail))
        };
        let check_commit = || async {
            let own_work = regions.as_deref().map(|it| it.check_own_work(&availability));
            let own_work = OptionFuture::from(own_work);
            let (commit, own_work) = tokio::join!(raft.check_commit(), own_work);
            commit.and(own_work.unwrap_or(Ok(())))
        };
        availability.monitor(check_commit, check_jobs).await;
    };
    let mut tasks = JoinSet::new();
    tasks.spawn(monitor.instrument(tracing::info_span!("availability", coin)));
    tasks
}

impl Serving {
    /// Disconnects the miners, then stops paying.
    pub(super) async fn shutdown(self) {
        if let Some(mining) = self.mining {
            mining.stratum.shutdown().await;
        }
        self.payouts.shutdown().await;
    }
}

/// Holds the components once they have started. Readers hold the lock, so they must not block.
/// They share it, so that a visitor's thread that loses the CPU keeps no other reader waiting.
#[derive(Default)]
pub(super) struct ServingCell(RwLock<Option<Serving>>);

impl ServingCell {
    pub(super) fn put(&self, serving: Serving) {
        *self.0.write() = Some(serving);
    }

    /// Adds the mining server to the components stored by [`ServingCell::put`]. No reader runs
    /// between `prepare` and that change.
    pub(super) fn put_mining(&self, mining: Mining, prepare: impl FnOnce(&Mining)) {
        if let Some(serving) = self.0.write().as_mut() {
            prepare(&mining);
            serving.mining = Some(mining);
        }
    }

    /// Removes only the mining server.
    pub(super) fn take_mining(&self) -> Option<Mining> {
        self.0.write().as_mut()?.mining.take()
    }

    pub(super) fn take(&self) -> Option<Serving> {
        self.0.write().take()
    }

    /// Calls `inspect` with the components. Returns `None` if they have not started.
    pub(super) fn inspect<T>(&self, inspect: impl FnOnce(&Serving) -> T) -> Option<T> {
        self.0.read().as_ref().map(inspect)
    }

    /// Calls `inspect` with the mining server. Returns `None` if there is none.
    pub(super) fn inspect_mining<T>(&self, inspect: impl FnOnce(&Mining) -> T) -> Option<T> {
        self.inspect(|serving| serving.mining.as_ref().map(inspect))?
    }

    pub(super) fn stratum_addresses(&self) -> Option<Vec<SocketAddr>> {
        self.inspect_mining(|mining| mining.stratum.local_addresses().to_vec())
    }
}

/// Completes a coin's `[stratum]` section with the values that depend on the host and the network.
pub fn stratum_config(config: &CoinConfig) -> anyhow::Result<StratumConfig> {
    let section = &config.sections.stratum;
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    Ok(StratumConfig {
        listeners: mining_listeners(config)?,
        certificate: config.mining_certificate().with_context(|| config.key("stratum.tls"))?,
        section: StratumSection {
            verifier_threads: match section.verifier_threads {
                0 => cores,
                threads => threads,
            },
            verification: config.verification(),
            ..section.clone()
        },
        limits: ServerLimits::default(),
        is_simulated: false,
        mock_hash: None,
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use raftpool_stratum::Verification;

    use super::*;
    use crate::config::Config;

    #[test]
    fn hashing_can_be_skipped_only_outside_mainnet() {
        let mainnet = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
        let devnet = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
        for (network, address, wanted) in [
            ("mainnet", mainnet, Verification::Full),
            ("devnet", devnet, Verification::WithoutHashing),
        ] {
            let text = format!(
                "[pool]\nnetwork = \"{network}\"\naddress = \"{address}\"\n\
                 [node]\ndata_directory = \"data\"\n[daemon]\nurls = [\"http://127.0.0.1:1\"]\n\
                 [stratum]\nverification = \"without-hashing\"\n"
            );
            let config = Config::parse(Path::new("pool.toml"), &text, std::iter::empty()).unwrap();
            let stratum = stratum_config(&config.coin(None).unwrap()).unwrap();
            assert_eq!(stratum.section.verification, wanted);
        }
    }
}
