//! `raftpool cluster ca` and `raftpool cluster issue`

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use raftpool_api::node::types::{MemberChange, PrivateKey};
use raftpool_raft::certificates::{AUTHORITY_KEY, CertificateStore};
use raftpool_raft::{CertificateAuthority, CertificateOptions, Identity, PeerName, certified_name};
use raftpool_server::config::{Config, environment};
use raftpool_server::host::unix_user::Place;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::pluralize;
use raftpool_store::stored_identity;
use serde_json::json;

use super::members::{change, change_with_advice};
use crate::arguments::NodeArgs;
use crate::contract::Report;

/// The certificate authority (CA) that signs the certificates of one cluster's nodes.
#[derive(Debug, Subcommand)]
pub(crate) enum AuthorityCommand {
    /// Create a CA: the certificate ca.pem and the private key ca.key
    ///
    /// Keep ca.key secret: anyone who has it can impersonate any node of the cluster. The command
    /// also generates the cluster ID, unless you use --for to grow a standalone node into a
    /// cluster.
    Init {
        /// Output directory; a CA that it already has is kept
        directory: PathBuf,
        /// Configuration file of a standalone node whose cluster ID the CA keeps
        #[arg(long = "for", value_name = "CONFIG")]
        node: Option<PathBuf>,
    },
    /// Replace the CA and every node's certificate while the cluster runs
    ///
    /// Run this on a voter, while every member is running. The voter needs the CA key or, if that
    /// is lost, the consent of `allow-rotation`. Afterwards, the old CA's key, its certificates and
    /// all earlier invitations are useless. The new CA is stored in `ca` in each node's data
    /// directory. This node and those that had the old key receive the new one. If the command is
    /// interrupted, the cluster keeps working; repeat it.
    Rotate {
        #[command(flatten)]
        node: NodeArgs,
        /// Directory with the current ca.key, if this node does not hold it
        #[arg(long, value_name = "DIRECTORY")]
        ca: Option<PathBuf>,
    },
    /// Allow another voter to rotate the CA once without its key
    ///
    /// Use this if the CA key is lost. The voter that rotates and those on which you run this must
    /// be a majority of the voters. The consent is recorded in the audit log, and expires after ten
    /// minutes or when this node restarts.
    AllowRotation {
        #[command(flatten)]
        receiver: NodeArgs,
        /// ID of the voter on which you will run `raftpool cluster ca rotate`
        node: u32,
    },
}

#[derive(Debug, Args)]
pub(crate) struct IssueArgs {
    /// Node ID
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    node: u32,
    /// Directory of the CA
    #[arg(long, value_name = "DIRECTORY")]
    ca: PathBuf,
    /// Output directory for the node's files
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,
    /// Additional DNS name for the certificate; the cluster itself needs none
    #[arg(long, value_name = "NAME")]
    dns: Vec<String>,
    /// Validity period in days
    #[arg(long, value_name = "DAYS", default_value_t = CertificateOptions::DAYS,
        value_parser = clap::value_parser!(u32).range(1..=i64::from(CertificateOptions::DAYS_MAX)))]
    days: u32,
    /// Also write ca.key, so that this node can renew all certificates automatically
    #[arg(long)]
    with_ca: bool,
}

pub(super) async fn execute(command: &AuthorityCommand) -> anyhow::Result<Report> {
    match command {
        AuthorityCommand::Init { directory, node } => create_authority(directory, node.as_deref()),
        AuthorityCommand::Rotate { node, ca } => rotate(&node.config, ca.as_deref()).await,
        AuthorityCommand::AllowRotation { receiver, node } => {
            change(&receiver.config, MemberChange::AllowRotation { node_id: (*node).into() }).await
        }
    }
}

async fn rotate(config_file: &Path, authority: Option<&Path>) -> anyhow::Result<Report> {
    let read = |directory: &Path| {
        let path = directory.join(AUTHORITY_KEY);
        fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))
    };
    let ca_key = authority.map(read).transpose()?.map(PrivateKey);
    let advice = authority.map(|directory| {
        format!(
            "The CA in {} is now useless. To keep the new key off this node, copy `ca` from its \
             data directory, and delete {AUTHORITY_KEY} there.",
            directory.display()
        )
    });
    change_with_advice(config_file, MemberChange::RotateCa { ca_key }, &advice.unwrap_or_default())
        .await
}

fn create_authority(directory: &Path, node: Option<&Path>) -> anyhow::Result<Report> {
    let wanted = node.map(stored_cluster_id).transpose()?;
    if let Ok(existing) = CertificateAuthority::load(directory)
        && wanted.is_none_or(|wanted| wanted == existing.cluster_id())
    {
        let cluster = hex::encode(existing.cluster_id());
        let state = format!("{} has the CA of cluster {cluster}", directory.display());
        return Ok(Report::unchanged(&state, json!({"cluster_id": cluster})));
    }
    let cluster_id = wanted.unwrap_or_else(rand::random);
    CertificateAuthority::create(&create_directory(directory)?, cluster_id, now_ms())?;
    let (cluster, directory) = (hex::encode(cluster_id), directory.display());
    let text = format!("created the CA of cluster {cluster} in {directory}; keep ca.key secret");
    Ok(Report::changed(text, json!({"cluster_id": cluster})))
}

fn stored_cluster_id(config_file: &Path) -> anyhow::Result<[u8; 16]> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    let data = &config.raw.node.data_directory;
    let stored = stored_identity(data)?;
    Ok(stored.with_context(|| format!("{} contains no data", data.display()))?.cluster_id)
}

fn create_directory(path: &Path) -> anyhow::Result<Place> {
    Place::create_directory(path).with_context(|| format!("cannot create {}", path.display()))
}

pub(super) fn issue(args: &IssueArgs) -> anyhow::Result<Report> {
    let authority = CertificateAuthority::load(&args.ca)?;
    let mut nodes = [&args.out, &args.ca].into_iter().filter_map(|it| node_provisioned_from(it));
    ensure!(
        !nodes.any(|node| node.has_retired(&authority)),
        "the CA in {} was replaced by a rotation: use `ca` in the data directory of a member that \
         has the current CA's key",
        args.ca.display()
    );
    let terms = CertificateOptions { dns_names: args.dns.clone(), days: args.days };
    let out = create_directory(&args.out)?;
    authority.issue_with(&out, args.node.into(), &terms, now_ms())?;
    if args.with_ca {
        authority.share_key(&out)?;
    }
    let cluster = hex::encode(authority.cluster_id());
    let text = format!(
        "wrote the certificate and key for node {} of cluster {cluster} to {}; valid for {}",
        args.node,
        args.out.display(),
        pluralize(args.days, "day")
    );
    Ok(Report::changed(text, json!({"cluster_id": cluster, "node_id": args.node})))
}

/// Loads the certificates of the node whose `cluster.certificates` is `directory`, if its
/// configuration file is beside that directory. Any other node reports a retired CA itself.
fn node_provisioned_from(directory: &Path) -> Option<CertificateStore> {
    let directory = directory.canonicalize().ok()?;
    let PeerName { cluster_id, node_id } = certified_name(&directory).ok()?;
    let files = fs::read_dir(directory.parent()?).ok()?.flatten().map(|entry| entry.path());
    let is_config = |file: &PathBuf| file.extension().is_some_and(|it| it == "toml");
    files.filter(is_config).find_map(|file| {
        let config = Config::load_without_secrets(&file, environment().ok()?).ok()?;
        if config.raw.cluster.as_ref()?.certificates.canonicalize().ok()? != directory {
            return None;
        }
        let data = &config.raw.node.data_directory;
        CertificateStore::open_renewed(&directory, data, Identity { cluster_id, node_id }, None)
            .ok()
    })
}
