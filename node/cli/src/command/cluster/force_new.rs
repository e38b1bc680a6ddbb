//! `raftpool cluster force-new`

use std::path::PathBuf;

use anyhow::{bail, ensure};
use clap::Args;
use raftpool_server::config::{Config, environment};
use raftpool_server::recovery::{
    bootstrap, identity_of, new_identity, print_next_steps, store_options, write_as_owner,
};
use raftpool_store::bootstrap_new_cluster;
use serde_json::json;

use crate::contract::{Report, UsageError};

#[derive(Debug, Args)]
pub(crate) struct ForceNewArgs {
    /// Configuration file of the stopped node, with certificates for the new cluster
    config: PathBuf,
    /// ID of the old cluster, whose nodes must never run again; run the command without this option
    /// to see the ID
    #[arg(long, value_name = "CLUSTER_ID")]
    confirm: Option<String>,
}

/// Makes a stopped node the only member of a new cluster.
pub(super) fn execute(args: &ForceNewArgs) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let directory = &config.raw.node.data_directory;
    let old = identity_of(directory)?;
    let old_cluster = hex::encode(old.cluster_id);
    if args.confirm.as_deref() != Some(old_cluster.as_str()) {
        bail!(UsageError(format!(
            "this permanently ends cluster {old_cluster}: data stored only on its other nodes is \
             lost, and if any of them is still running or restarts, two pools will share one \
             wallet; when you are sure that none will run again, repeat the command with --confirm \
             {old_cluster}"
        )));
    }
    ensure!(
        old.node_id == config.raw.node.id,
        "{} belongs to node {}, but node.id is {}",
        directory.display(),
        old.node_id,
        config.raw.node.id
    );
    write_as_owner(directory)?;
    let identity = new_identity(&config, &old_cluster)?;
    let reason = format!("recovered after cluster {old_cluster} lost its quorum");
    let membership = bootstrap(&config, old.cluster_id, &reason);
    bootstrap_new_cluster(&store_options(directory, identity), &membership, old.cluster_id)?;
    println!("node {} is the only member of a new cluster", identity.node_id);
    print_next_steps(&config, identity);
    let cluster_id = hex::encode(identity.cluster_id);
    Ok(Report::changed("", json!({"cluster_id": cluster_id, "node_id": identity.node_id})))
}
