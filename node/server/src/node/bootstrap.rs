//! Prerequisites for serving: the identity of the data directory, the pool's settings and the
//! epoch.

use std::time::Duration;

use anyhow::{Context, bail};
use futures_util::StreamExt;
use raftpool_base::backoff::Backoff;
use raftpool_leader::confirm_leadership;
use raftpool_ledger::cluster::{ProposeError, read};
use raftpool_ledger::command::{AddCoin, ChangeSettings, Settings, command::Body};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Cluster, Outcome, compose};
use raftpool_raft::{RaftNode, certified_name};
use raftpool_store::{Identity, stored_identity};
use raftpool_stratum::NodeIdentity;
use tokio::time::sleep;

use super::{epoch, floor};
use crate::backup::{LostLedger, wait_for_lost_ledger_check};
use crate::config::{CoinConfig, Config, NodeSection};
use crate::new_pool::{self, Blocker};

/// How long a starting node waits for a leader before it serves without one.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay between checks of a daemon or wallet that cannot tell yet whether the wallet is new.
const NEW_POOL_BACKOFF: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(10));

/// The configuration conflicts with the ledger or with a daemon.
#[derive(Debug, thiserror::Error)]
pub enum BootstrapError {
    /// The ledger belongs to another coin, network or address.
    #[error("{key} is {configured}, but the ledger has {stored}; {advice}")]
    IdentityMismatch {
        /// The configuration key.
        key: String,
        configured: String,
        stored: String,
        /// The suggested fix.
        advice: &'static str,
    },
    /// The configured address is one of the coin's former addresses. The node runs, but does not
    /// mine the coin.
    #[error(
        "the pool has moved from {former} to {current} on {network}; update this node's \
         configuration and restart the node"
    )]
    Moved {
        /// The configured address.
        former: String,
        /// The ledger's address.
        current: String,
        /// The ledger's network.
        network: String,
    },
    /// The data directory is empty, but the node has backups.
    #[error("{0}; {advice}", advice = LostLedger::ADVICE)]
    LostLedger(LostLedger),
    /// The node has no pool, and must not create one.
    #[error("{0}; {advice}", advice = .0.advice())]
    NewPool(Blocker),
    /// A daemon serves another network.
    #[error("{key}")]
    WrongNetwork {
        /// The key that lists the daemons.
        key: String,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
}

impl BootstrapError {
    pub(super) fn moved(former: &str, current: &Settings) -> Self {
        Self::Moved {
            former: former.to_owned(),
            current: current.pool_address.clone(),
            network: current.network.clone(),
        }
    }
}

/// Fails if the data directory is empty although it should not be. Writes nothing, so that the
/// directory is ready for its volume or a restore.
pub(super) async fn check_empty_directory(config: &Config) -> anyhow::Result<()> {
    if let Some(lost) = wait_for_lost_ledger_check(config).await? {
        return Err(BootstrapError::LostLedger(lost).into());
    }
    // A member waits to be added, and opening the store reports an unreadable header.
    let is_empty = matches!(stored_identity(&config.raw.node.data_directory), Ok(None));
    if is_empty && config.raw.cluster.is_none() {
        wait_until_pool_is_permitted(config).await?;
    }
    Ok(())
}

/// Fails without a permit that covers the wallets, and waits for as long as that is unknown.
async fn wait_until_pool_is_permitted(config: &Config) -> anyhow::Result<()> {
    config.raw.daemon.require_urls()?;
    let mut backoff = NEW_POOL_BACKOFF;
    loop {
        match new_pool::check(config).await {
            Err(error @ Blocker::Unknown { .. }) => {
                check_network(&config.coin(None)?).await?;
                tracing::warn!(%error, advice = error.advice(), "waiting before a pool is created");
            }
            result => return Ok(result.map_err(BootstrapError::NewPool)?),
        }
        sleep(backoff.next_delay()).await;
    }
}

/// Returns the identity of the data directory. A new directory gets the cluster ID from the node's
/// certificate, or a random one if the node runs standalone.
pub(super) fn data_identity(config: &Config) -> anyhow::Result<Identity> {
    let directory = &config.raw.node.data_directory;
    let stored = stored_identity(directory)
        .with_context(|| format!("cannot read the header of {}", directory.display()))?;
    let cluster_id = match (stored, &config.raw.cluster) {
        (Some(identity), _) => identity.cluster_id,
        (None, Some(cluster)) => {
            let name = certified_name(&cluster.certificates).context("cluster.certificates")?;
            name.cluster_id
        }
        (None, None) => rand::random(),
    };
    Ok(Identity { cluster_id, node_id: config.raw.node.id })
}

/// Waits until this node is a member of a cluster that has settings, then checks them against the
/// configuration. If it leads a cluster without settings, it proposes the configured ones once a new
/// pool is permitted. An old ledger is finalized first, and `on_wait` learns what delays that.
pub async fn wait_for_settings(
    raft: &RaftNode,
    config: &Config,
    now_ms: fn() -> u64,
    on_wait: impl Fn(&str),
) -> anyhow::Result<()> {
    let mut events = raft.watch();
    let has_settings = || read(raft, |state| Ok(LedgerView::new(state).settings()?.is_some()));
    while !has_settings()? {
        // The settings may be in entries that the leader has not applied yet.
        if confirm_leadership(raft).await {
            if !has_settings()? {
                wait_until_pool_is_permitted(config).await?;
            }
            // Another leader may have created the pool during that wait.
            if confirm_leadership(raft).await && !has_settings()? {
                match finalize_new_ledger(raft).await {
                    Ok(()) => propose_initial_settings(raft, config, now_ms()).await?,
                    Err(reason) => {
                        tracing::warn!(reason, "cannot create the pool yet");
                        on_wait(&format!("cannot create the pool yet: {reason}"));
                        sleep(floor::RETRY_INTERVAL).await;
                    }
                }
            }
            continue;
        }
        if events.next().await.is_none() {
            bail!("the node has stopped");
        }
    }
    new_pool::end_permits(&config.raw.node.data_directory)?;
    floor::reach(raft, on_wait).await?;
    catch_up(raft, &config.coin(None)?).await
}

/// Waits to apply the entries that other leaders have committed. Without a leader, the node serves
/// from its local state unless that contradicts its configuration. In that case it keeps waiting:
/// it may have missed a wallet move, and the cluster may need its vote.
async fn catch_up(raft: &RaftNode, config: &CoinConfig) -> anyhow::Result<()> {
    loop {
        let is_current = raft.wait_until_current(CATCH_UP_TIMEOUT).await;
        match check_identity(config, raft)? {
            Some(error @ BootstrapError::IdentityMismatch { .. }) if is_current => {
                return Err(error.into());
            }
            Some(error @ BootstrapError::IdentityMismatch { .. }) => {
                tracing::warn!(%error, "waiting for a leader, whose ledger may be newer");
                sleep(CATCH_UP_TIMEOUT).await;
            }
            _ if is_current => return Ok(()),
            _ => {
                tracing::warn!("no leader yet; serving from this node's local state");
                return Ok(());
            }
        }
    }
}

/// Rejects a daemon that is on another network.
pub(super) async fn check_network(config: &CoinConfig) -> Result<(), BootstrapError> {
    let checked = config.kind.check_network(&config.chain()).await;
    let unresponsive = checked.map_err(|error| BootstrapError::WrongNetwork {
        key: config.key("daemon.urls"),
        source: error.into(),
    })?;
    for error in unresponsive {
        tracing::warn!(error, "daemon is not responding yet");
    }
    Ok(())
}

/// Returns the mismatch between the configured network or address and the ledger's, if any.
pub(super) fn check_identity(
    config: &CoinConfig,
    cluster: &dyn Cluster,
) -> anyhow::Result<Option<BootstrapError>> {
    let (coin, stored, former) = read(cluster, |state| {
        let view = LedgerView::new(state);
        Ok((view.coin()?, view.settings()?.unwrap_or_default(), view.former_addresses()?))
    })?;
    let name = &config.kind.coin().name;
    if let Some(coin) = coin.filter(|coin| coin.name != *name) {
        return Ok(Some(BootstrapError::IdentityMismatch {
            key: "pool.coin".into(),
            configured: name.clone(),
            stored: coin.name,
            advice: "a pool's default coin cannot change: correct the configuration, or use a \
                     different data_directory for a different pool",
        }));
    }
    let Some((key, configured, stored_value)) = config.identity_mismatch(&stored) else {
        return Ok(None);
    };
    let address = &config.sections.pool.address;
    if former.contains(address) {
        return Ok(Some(BootstrapError::moved(address, &stored)));
    }
    Ok(Some(BootstrapError::IdentityMismatch {
        key,
        configured: configured.to_owned(),
        stored: stored_value.to_owned(),
        advice: if config.kind.coin().params.id.is_default() {
            "correct the configuration, or use a different data_directory for a different \
                 pool; to change the ledger's value, run `raftpool pool move-wallet` while a node \
                 runs with that value"
        } else {
            "correct the configuration, or change the ledger's value with `raftpool pool \
                 move-wallet`; then restart the node"
        },
    }))
}

/// Warns if the file has settings that were not applied.
pub(super) fn compare_settings(config: &CoinConfig, stored: &Settings) -> anyhow::Result<()> {
    let keys = config.unapplied_settings(stored)?;
    if !keys.is_empty() {
        tracing::warn!(
            coin = config.kind.coin().name,
            keys = keys.join(", "),
            "[settings] differs from the cluster's settings, which remain in effect; change \
             them with `raftpool pool set`, or remove these keys from the file"
        );
    }
    Ok(())
}

/// Finalizes this binary's command version in a new cluster, or only the floor if a member runs the
/// previous release.
async fn finalize_new_ledger(raft: &RaftNode) -> Result<(), String> {
    let author = format!("node {}", raft.identity().node_id);
    let Err(error) = raft.finalize(COMMAND_VERSION, &author, "cluster bootstrap").await else {
        return Ok(());
    };
    tracing::warn!(%error, "cannot finalize the latest command version");
    floor::try_finalize(raft).await
}

/// Proposes the configured default coin and settings as those of the new pool.
async fn propose_initial_settings(
    cluster: &dyn Cluster,
    config: &Config,
    now_ms: u64,
) -> anyhow::Result<()> {
    let settings = config.raw.ledger_settings()?;
    let node_id = config.raw.node.id;
    let (coin, reason) = (config.raw.default_kind().coin(), "cluster bootstrap".into());
    let body = if coin.params.is_implicit() {
        Body::ChangeSettings(ChangeSettings { replaces: None, settings: Some(settings), reason })
    } else {
        Body::AddCoin(AddCoin {
            coin: Some(coin.to_definition()),
            settings: Some(Box::new(settings)),
            reason,
        })
    };
    let command = compose(format!("node {node_id}"), now_ms, body);
    let proposed = cluster.propose(command).await;
    let outcome = match proposed {
        Ok(committed) => committed.outcome,
        // The current leader checks again whether settings exist.
        Err(ProposeError::NotAccepted(reason) | ProposeError::Unknown(reason)) => {
            tracing::warn!(reason, "the initial settings are not stored yet");
            return Ok(());
        }
        Err(error @ ProposeError::Stopped(_)) => {
            return Err(error).context("cannot store the initial settings");
        }
    };
    match outcome {
        Outcome::Done => {
            let data_directory = config.raw.node.data_directory.display();
            tracing::warn!(%data_directory, "created a new pool with an empty ledger");
            Ok(())
        }
        Outcome::Rejected(rejection) => Err(rejection).context("[settings]"),
        other => bail!("cannot store the initial settings: unexpected outcome {other:?}"),
    }
}

/// Returns the node's identity with a new epoch. It exceeds every epoch in the ledger and the data
/// directory, even if the clock was set back.
pub fn identity(
    cluster: &dyn Cluster,
    node: &NodeSection,
    now_ms: u64,
) -> anyhow::Result<NodeIdentity> {
    let node_id = node.id;
    let newest = read(cluster, |state| LedgerView::new(state).batch_position(node_id))?;
    let above = newest.map_or(1, |(epoch, _)| epoch.saturating_add(1));
    let epoch = epoch::allocate(&node.data_directory, now_ms.max(above))?;
    Ok(NodeIdentity { node_id, epoch })
}
