//! Creates a new cluster from an existing ledger. Shared by `raftpool backup restore` and `raftpool
//! cluster force-new`.

mod identity;

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{PausePayouts, RecordRestore};
use raftpool_ledger::users::DELAY_MS;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, StateError, compose};
use raftpool_raft::certificates::CertificateStore;
use raftpool_raft::certified_name;
use raftpool_store::{Bootstrap, Identity, OfflineLedger, StoreOptions, stored_identity};

pub use self::identity::Origin;
use crate::config::Config;
use crate::host::service;
use crate::host::unix_user::{ReadAccess, become_owner};
use crate::system::{now_ms, user_name};

/// Prepares to write a ledger: switches to the directory's owner and makes new files private.
pub fn write_as_owner(directory: &Path) -> anyhow::Result<()> {
    become_owner(directory, ReadAccess::Owner)?;
    crate::host::files::restrict_umask();
    Ok(())
}

/// Like [`write_as_owner`], on a host that may lack the service's directories, and with a backup or
/// a bucket's secret that only root can read. First gives the host a node ID and a certificate that
/// the cluster of `origin` has not used.
pub async fn restore_as_owner(config: &mut Config, origin: &Origin) -> anyhow::Result<()> {
    create_service_directories(config)?;
    identity::prepare(config, origin).await?;
    become_owner(&config.raw.node.data_directory, ReadAccess::Root)?;
    crate::host::files::restrict_umask();
    Ok(())
}

/// Creates the directories of a service that has not started yet, so that they get its user.
pub fn create_service_directories(config: &Config) -> anyhow::Result<()> {
    if service::is_config(&config.file) && rustix::process::geteuid().is_root() {
        service::create_directory(&config.raw.node.data_directory)?;
        service::create_directories(config);
    }
    Ok(())
}

pub fn identity_of(directory: &Path) -> anyhow::Result<Identity> {
    let stored = stored_identity(directory)?;
    stored.with_context(|| format!("{} contains no data", directory.display()))
}

/// Returns the configured node's identity in the cluster that its certificate names.
pub fn new_identity(config: &Config, old_cluster: &str) -> anyhow::Result<Identity> {
    let cluster_id = match &config.raw.cluster {
        Some(cluster) => {
            let name = certified_name(&cluster.certificates).context("cluster.certificates")?;
            name.cluster_id
        }
        None => rand::random(),
    };
    ensure!(
        hex::encode(cluster_id) != old_cluster,
        "the certificates in cluster.certificates belong to the old cluster, {old_cluster}: \
         create a certificate authority for the new cluster (`raftpool cluster ca init`) and \
         issue this node's certificate (`raftpool cluster issue`)"
    );
    let identity = Identity { cluster_id, node_id: config.raw.node.id };
    if let Some(cluster) = &config.raw.cluster {
        // The node would not start with the certificate of another node.
        CertificateStore::open(&cluster.certificates, identity).context("cluster.certificates")?;
    }
    Ok(identity)
}

/// Returns the first commands of a recovered cluster, which pause payouts until a reconciliation.
/// `predecessor` is the ID of the cluster that the ledger comes from.
pub fn bootstrap(config: &Config, predecessor: [u8; 16], reason: &str) -> Bootstrap {
    let pause = PausePayouts {
        paused: true,
        reason: format!("{reason}; the ledger must be reconciled with the chain"),
        until_reconciled: true,
        ..PausePayouts::default()
    };
    // Anything that was closed or revoked after this state was saved is open again in it.
    let restart = RecordRestore {
        version: COMMAND_VERSION,
        reason: reason.to_owned(),
        predecessor: predecessor.into(),
    };
    let commands = [Body::RecordRestore(restart), Body::PausePayouts(pause)];
    let command = |body| compose(user_name(), now_ms(), body);
    let cluster = config.raw.cluster.as_ref();
    Bootstrap {
        peer_address: cluster.map_or_else(String::new, |cluster| cluster.address.clone()),
        commands: commands.map(command).into(),
    }
}

pub fn store_options(directory: &Path, identity: Identity) -> StoreOptions {
    let on_fatal = Arc::new(|reason: &str| eprintln!("{reason}"));
    StoreOptions::new(directory, identity, on_fatal)
}

/// Describes the first difference between a ledger's networks and addresses and the configured
/// ones.
pub fn identity_mismatch(
    config: &Config,
    view: &LedgerView<'_>,
) -> Result<Option<String>, StateError> {
    for coin in config.coins() {
        let (id, pool) = (coin.kind.coin().params.id, &coin.sections.pool);
        if let Some(settings) = view.in_coin(id, |view| view.settings())?
            && coin.identity_mismatch(&settings).is_some()
        {
            return Ok(Some(format!(
                "it is a backup of another pool ({} on {}), but {} is {} on {}; if the pool has moved \
                 to another wallet since the backup, see `raftpool help ForeignSpend`",
                settings.pool_address,
                settings.network,
                coin.key("pool.address"),
                pool.address,
                pool.network,
            )));
        }
    }
    Ok(None)
}

pub fn print_next_steps(config: &Config, identity: Identity) {
    println!("cluster {}", hex::encode(identity.cluster_id));
    println!("start the node with `{}`", service::start_command(&config.file));
    let coins = coin_names(config);
    if coins.len() > 1 {
        println!("payouts of every coin are paused: once the node runs, recover and resume each:");
        for name in &coins {
            println!("  raftpool payout recover --coin {name}");
        }
    } else {
        println!("payouts are paused: once the node runs, continue with `raftpool payout recover`");
    }
    println!(
        "owner sessions have expired; mining tokens revoked after this state was saved are valid \
         again"
    );
    println!(
        "payment destinations removed after this state was saved are back: every holder is \
         notified when the node starts, and is paid on chain for the next {} hours",
        DELAY_MS / 3_600_000
    );
    println!(
        "bought coins cannot be moved until the ledger is reconciled: they cover lost payments \
         that the reserve and the fees do not"
    );
}

/// Returns the names of the configured coins and of any others in the recovered ledger. The
/// recovery is already complete, so a failure to read the ledger is ignored.
fn coin_names(config: &Config) -> Vec<String> {
    let configured = config.coins().into_iter();
    let mut names: Vec<String> = configured.map(|it| it.kind.coin().name.clone()).collect();
    let ledger = OfflineLedger::open(&config.raw.node.data_directory).ok();
    let stored = ledger.flatten().and_then(|ledger| {
        let coins = ledger.read(|state| LedgerView::new(state).coins());
        coins.ok()
    });
    for coin in stored.unwrap_or_default() {
        if !names.contains(&coin.name) {
            names.push(coin.name);
        }
    }
    names
}
