//! Gives the host of a restore an unused node ID, and a certificate for a new cluster.
//!
//! This precedes the switch to the node's user, who may change neither the configuration nor the
//! certificates. Whatever already fits is kept, so a repetition changes nothing.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, ensure};
use raftpool_raft::certificates::{AUTHORITY_CERTIFICATE, AUTHORITY_KEY, CertificateStore};
use raftpool_raft::{CertificateAuthority, certified_name};
use raftpool_store::{Identity, ensure_empty};

use crate::backup::add_clusters_with_backups;
use crate::config::{ClusterSection, Config};
use crate::host::unix_user::{NodeUser, has_left_root};
use crate::system::now_ms;

/// The cluster that created a backup.
pub struct Origin {
    /// The cluster ID, in hexadecimal.
    pub cluster: String,
    /// The highest node ID that it had used.
    pub used_node_id: u64,
}

/// Sets `node.id` in `config`, and changes the host's files to match it.
pub(super) async fn prepare(config: &mut Config, origin: &Origin) -> anyhow::Result<()> {
    // A node that has data keeps its ID and its certificate.
    ensure_empty(&config.raw.node.data_directory)?;
    let Some(cluster) = config.raw.cluster.clone() else {
        return choose_node_id(config, None, origin);
    };
    // The host may belong to a cluster that an earlier restore created.
    let mut old_clusters = BTreeSet::from([origin.cluster.clone()]);
    let listed = add_clusters_with_backups(config, &mut old_clusters).await;
    let is_new = |cluster_id: [u8; 16]| !old_clusters.contains(&hex::encode(cluster_id));
    let provided = certified_name(&cluster.certificates).ok().filter(|it| is_new(it.cluster_id));
    let directory = cluster.ca_directory.as_ref().unwrap_or(&cluster.certificates);
    let existing = CertificateAuthority::load(directory).ok().filter(|it| is_new(it.cluster_id()));
    let shown = cluster.certificates.display();
    // Two ledgers with one cluster ID would prune and hide each other's backups (guarantee P19).
    // After the switch from root, the certificate is the one that root has checked or issued.
    if (provided.is_some() || existing.is_some()) && !has_left_root() {
        let held = if provided.is_some() { &cluster.certificates } else { directory };
        listed.with_context(|| {
            format!(
                "cannot check whether an earlier cluster has used the CA in {}: make the backup \
                 locations readable, or empty that directory to get a new CA",
                held.display()
            )
        })?;
    }
    choose_node_id(config, provided.map(|name| name.node_id), origin)?;
    let node_id = config.raw.node.id;
    if provided
        .is_some_and(|it| is_valid(&cluster, Identity { cluster_id: it.cluster_id, node_id }))
    {
        return Ok(());
    }

    // The operator keeps that CA's key elsewhere, and would not notice that it is no longer used.
    ensure!(
        existing.is_some() || provided.is_none(),
        "{shown} has no valid certificate for node {node_id}: issue one with `raftpool cluster \
         issue {node_id} --ca DIRECTORY --out {shown}`, or empty that directory to get a new CA"
    );
    let user = NodeUser::of(&config.raw.node.data_directory)?;
    let authority = existing.map_or_else(|| replace_authority(&user, directory), Ok)?;
    authority.issue(&user.create_directory(&cluster.certificates)?, node_id, &[], now_ms())?;
    println!("issued the certificate of node {node_id} in {shown}");
    Ok(())
}

/// Prefers the configured ID, and then the one in a certificate for the new cluster.
fn choose_node_id(
    config: &mut Config,
    certified: Option<u64>,
    origin: &Origin,
) -> anyhow::Result<()> {
    let configured = config.has_node_id.then_some(config.raw.node.id);
    let unused = configured.into_iter().chain(certified).find(|id| *id > origin.used_node_id);
    let node_id = unused.unwrap_or(origin.used_node_id.saturating_add(1));
    if configured.is_some_and(|configured| configured != node_id) {
        let file = config.file.display();
        config.write_node_id(node_id).with_context(|| {
            format!("node IDs are never reused, but cannot change node.id to {node_id} in {file}")
        })?;
        println!("changed node.id to {node_id} in {file}, because node IDs are never reused");
    }
    config.raw.node.id = node_id;
    Ok(())
}

fn is_valid(cluster: &ClusterSection, identity: Identity) -> bool {
    let opened = CertificateStore::open(&cluster.certificates, identity);
    opened.is_ok_and(|store| store.node_expires_at_ms() > now_ms())
}

/// Creates the new cluster's CA, and keeps the files of the old one beside it.
fn replace_authority(user: &NodeUser, directory: &Path) -> anyhow::Result<CertificateAuthority> {
    let (place, now_ms) = (user.create_directory(directory)?, now_ms());
    for name in [AUTHORITY_KEY, AUTHORITY_CERTIFICATE] {
        match fs::rename(place.join(name), place.join(format!("{name}.old-{now_ms}"))) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            renamed => renamed
                .with_context(|| format!("cannot replace {}", directory.join(name).display()))?,
        }
    }
    let authority = CertificateAuthority::create(&place, rand::random(), now_ms)?;
    println!("created the new cluster's CA in {}; keep a copy of ca.key", directory.display());
    Ok(authority)
}
