//! `raftpool cluster invite`

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use raftpool_api::node::types::MemberChange;
use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::node_invitations::{NODE_INVITATION_MS_MAX, invitation_id};
use raftpool_raft::certificates::{AUTHORITY_KEY, CertificateStore};
use raftpool_raft::{CertificateAuthority, Identity, Inviter, PeerName, certified_name};
use raftpool_server::config::{CERTIFICATES_DIRECTORY, ClusterSection, Config, environment};
use raftpool_server::host::service;
use raftpool_server::host::unix_user::NodeUser;
use raftpool_server::invitation::{Invitation, Secret, hash_of};
use raftpool_server::system::now_ms;
use raftpool_store::stored_identity;
use serde_json::json;

use super::miner_host;
use crate::contract::{Report, UsageError, is_json};

/// Which invitations to create.
#[derive(Debug, Args)]
pub(crate) struct InviteArgs {
    /// Configuration file of a running node
    config: PathBuf,
    /// Address at which other nodes reach this node; required if it is standalone
    #[arg(long, value_name = "HOST:PORT", value_parser = crate::arguments::peer_address)]
    address: Option<String>,
    /// Host name or IP address at which miners reach this node, if it is standalone; the site
    /// publishes it
    #[arg(long, value_name = "HOST", value_parser = miner_host::parse)]
    miner_host: Option<String>,
    /// Number of invitations, one for each new node
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=8))]
    count: u8,
    /// ID of a voter that the new node replaces
    #[arg(long, value_name = "NODE", conflicts_with = "count",
        value_parser = clap::value_parser!(u64).range(1..))]
    replace: Option<u64>,
    /// Admit the node for mining only: it gets no vote and no secrets, and can change nothing but
    /// record its shares and blocks
    #[arg(long, conflicts_with = "replace")]
    mining_only: bool,
    /// Time after which the invitations expire; at most 24h
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = lifetime_ms)]
    expires_in: u64,
    /// Restart the systemd service if the node was standalone
    #[arg(long)]
    restart: bool,
    /// Reason for the invitation, stored in the ledger
    #[arg(long, value_name = "TEXT", default_value = "invite a node")]
    reason: String,
}

pub(super) async fn execute(args: &InviteArgs) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let is_service = service::is_config(&args.config);
    ensure!(
        is_service || !args.restart,
        UsageError("cannot use --restart: the node is not a systemd service".into())
    );
    let address = own_address(&config, args.address.as_deref())?;
    let new_text = config.raw.cluster.is_none().then(|| config.text_with_cluster(&address));
    let new_text = miner_host::add_to(new_text.transpose()?, &config, args.miner_host.as_deref())?;
    let existing = config.raw.cluster.as_ref().map(|cluster| load_authority(&config, cluster));
    let existing = existing.transpose()?;

    // The node is asked first, so that its rejection leaves the files unchanged.
    let secrets = register(args, &config).await?;
    let identity = stored_identity(&config.raw.node.data_directory)?;
    let identity = identity.context("the data directory contains no ledger")?;
    let authority = existing.map_or_else(|| create_certificates(&config, identity), Ok)?;
    if let Some(text) = &new_text {
        raftpool_server::host::files::write(&args.config, text.as_bytes())
            .with_context(|| format!("cannot write {}", args.config.display()))?;
        eprintln!("created the cluster's CA, and added [cluster] to {}", args.config.display());
        miner_host::warn_if_unreachable(&config, args.miner_host.as_deref());
    }
    let inviter = Inviter {
        address,
        name: PeerName { cluster_id: identity.cluster_id, node_id: identity.node_id },
        authority_fingerprint: authority.fingerprint(),
    };
    let mut items = Vec::new();
    for secret in secrets {
        let invitation = Invitation { inviter: inviter.clone(), secret }.to_string();
        // With JSON, this would put the secret on standard error, which is often logged.
        if !is_json() {
            println!("{invitation}");
        }
        items.push(json!({"id": invitation_id(&hash_of(&secret)), "invitation": invitation}));
    }
    eprintln!("New nodes will connect to this node at {}.", inviter.address);
    eprintln!(
        "Each invitation admits one node within {}. Keep it secret: run this on the new host, and paste it:\n  \
         raftpool cluster join - --miner-host ITS_PUBLIC_NAME",
        humantime::format_duration(Duration::from_millis(args.expires_in))
    );
    let needs_restart = new_text.is_some() && !args.restart;
    match (new_text, args.restart, is_service) {
        (None, ..) => {}
        (_, true, _) => service::systemctl(&["restart"])?,
        (_, _, true) => eprintln!("First restart this node: systemctl restart {}", service::UNIT),
        _ => eprintln!("First restart this node, so that it accepts other nodes."),
    }
    Ok(Report::changed("", json!({"items": items, "needs_restart": needs_restart})))
}

fn own_address(config: &Config, requested: Option<&str>) -> anyhow::Result<String> {
    match (config.raw.cluster.as_ref().map(|cluster| cluster.address.as_str()), requested) {
        (Some(configured), Some(requested)) if configured != requested => {
            bail!(UsageError(format!(
                "cannot use --address {requested}: cluster.address is {configured}"
            )))
        }
        (Some(address), _) | (None, Some(address)) => Ok(address.to_owned()),
        (None, None) => bail!(UsageError(
            "this node is standalone: add `--address HOST:5078` with the name or IP address at \
             which other nodes will reach it"
                .into()
        )),
    }
}

fn load_authority(
    config: &Config,
    cluster: &ClusterSection,
) -> anyhow::Result<CertificateAuthority> {
    let PeerName { cluster_id, node_id } = certified_name(&cluster.certificates)?;
    let identity = Identity { cluster_id, node_id };
    let data = &config.raw.node.data_directory;
    CertificateStore::open_renewed(&cluster.certificates, data, identity, None)?
        .authority(cluster.ca_directory.as_deref())?
        .context("cannot invite: run this command on a node that has the CA key")
}

/// Records the invitations in the ledger, and returns their secrets.
async fn register(args: &InviteArgs, config: &Config) -> anyhow::Result<Vec<Secret>> {
    let client = AdminClient::new(config, &args.config)?;
    let secrets: Vec<Secret> = (0..args.count).map(|_| rand::random()).collect();
    for secret in &secrets {
        let invite = MemberChange::Invite {
            hash: hex::encode(hash_of(secret)),
            lifetime_ms: args.expires_in,
            replaces_node_id: args.replace,
            is_mining_only: args.mining_only,
            reason: args.reason.clone(),
        };
        client.change_members(invite, |_| {}).await?;
    }
    Ok(secrets)
}

/// Creates the CA and the certificate of a standalone node. The CA of an interrupted run is reused.
fn create_certificates(
    config: &Config,
    identity: Identity,
) -> anyhow::Result<CertificateAuthority> {
    let directory = config.file.with_file_name(CERTIFICATES_DIRECTORY);
    let place = NodeUser::of(&config.raw.node.data_directory)?.create_directory(&directory)?;
    let authority = if directory.join(AUTHORITY_KEY).exists() {
        CertificateAuthority::load(&directory)?
    } else {
        CertificateAuthority::create(&place, identity.cluster_id, now_ms())?
    };
    ensure!(
        authority.cluster_id() == identity.cluster_id,
        "{} contains the CA of another cluster: move its files away",
        directory.display()
    );
    authority.issue(&place, identity.node_id, &[], now_ms())?;
    Ok(authority)
}

fn lifetime_ms(text: &str) -> Result<u64, String> {
    let lifetime = crate::arguments::duration(text)?;
    let lifetime_ms = u64::try_from(lifetime.as_millis()).ok();
    let valid = lifetime_ms.filter(|it| (1..=NODE_INVITATION_MS_MAX).contains(it));
    valid.ok_or_else(|| "expected a positive duration of at most 24h".to_owned())
}
