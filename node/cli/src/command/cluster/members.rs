//! The `raftpool cluster` subcommands that change the membership or other cluster-wide state.

use std::path::{Path, PathBuf};

use clap::Args;
use raftpool_api::node::types::MemberChange;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::config::{Config, environment};
use raftpool_server::terminal::formatting::error_chain;
use serde_json::json;

use crate::arguments::{NodeArgs, RequiredReason};
use crate::contract::Report;

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// ID of the new node
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    node: u32,
    /// `cluster.address` of the new node
    address: String,
}

#[derive(Debug, Args)]
pub(crate) struct PromoteArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Node IDs
    #[arg(required = true)]
    nodes: Vec<u32>,
    /// Promote even if the result is two voters
    #[arg(long)]
    force: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReplaceArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// ID of the node to replace
    old: u32,
    /// ID of the new node
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    new: u32,
    /// `cluster.address` of the new node
    address: String,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Node ID
    node: u32,
    /// Remove the node even if two voters remain
    #[arg(long)]
    force: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RestrictArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// ID of a learner
    node: u32,
    /// Reason for the change, stored in the ledger
    #[arg(long, value_name = "TEXT", default_value = "restrict a node to mining")]
    reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct TransferArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Node ID
    node: u32,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Node ID
    node: u32,
}

#[derive(Debug, Args)]
pub(crate) struct FinalizeArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Only check whether the upgrade can be finalized (exit code 0 if it can)
    #[arg(long)]
    check: bool,
    /// Reason for the change, stored in the ledger
    #[arg(long, value_name = "TEXT", default_value = "every node is upgraded")]
    reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct SetTimeArgs {
    /// Configuration file of a node whose clock is correct
    config: PathBuf,
    #[command(flatten)]
    reason: RequiredReason,
    /// Trust this host's clock without confirmation, even if it is ahead of the ledger
    #[arg(long)]
    force: bool,
}

pub(super) async fn set_time(args: &SetTimeArgs) -> anyhow::Result<Report> {
    let (reason, is_forced) = (args.reason.text(), args.force);
    change(&args.config, MemberChange::SetTime { reason, is_forced }).await
}

pub(super) async fn init(args: &NodeArgs) -> anyhow::Result<Report> {
    change(&args.config, MemberChange::Init).await
}

pub(super) async fn add(args: &AddArgs) -> anyhow::Result<Report> {
    let (node_id, address) = (args.node.into(), args.address.clone());
    change(&args.config, MemberChange::Add { node_id, address }).await
}

pub(super) async fn promote(args: &PromoteArgs) -> anyhow::Result<Report> {
    let promote = MemberChange::Promote {
        node_ids: args.nodes.iter().copied().map(u64::from).collect(),
        is_forced: args.force,
    };
    change(&args.config, promote).await
}

pub(super) async fn replace(args: &ReplaceArgs) -> anyhow::Result<Report> {
    let replace = MemberChange::Replace {
        old_node_id: args.old.into(),
        new_node_id: args.new.into(),
        address: args.address.clone(),
    };
    change_with_advice(&args.config, replace, &secrets_advice(&args.config)).await
}

pub(super) async fn remove(args: &RemoveArgs) -> anyhow::Result<Report> {
    let node_id = u64::from(args.node);
    // If the status is unavailable, the removal reports why, or the secrets are listed to be safe.
    let status = AdminClient::from_config_file(&args.config)?.get(paths::CLUSTER).await;
    let members = status.map(|status| status.nodes).unwrap_or_default();
    let advice = if members.iter().any(|node| node.id == node_id && node.is_mining_only) {
        "It was mining-only, and received no secret of the pool in that role.".to_owned()
    } else {
        secrets_advice(&args.config)
    };
    let remove = MemberChange::Remove { node_id, is_forced: args.force };
    change_with_advice(&args.config, remove, &advice).await
}

pub(super) async fn restrict(args: &RestrictArgs) -> anyhow::Result<Report> {
    let (node_id, reason) = (args.node.into(), args.reason.clone());
    let restrict = MemberChange::Restrict { node_id, reason };
    change_with_advice(&args.config, restrict, &secrets_advice(&args.config)).await
}

pub(super) async fn transfer(args: &TransferArgs) -> anyhow::Result<Report> {
    let node_id = args.node.into();
    change(&args.config, MemberChange::Transfer { node_id }).await
}

pub(super) async fn revoke(args: &RevokeArgs) -> anyhow::Result<Report> {
    let node_id = args.node.into();
    change(&args.config, MemberChange::Revoke { node_id }).await
}

pub(super) async fn finalize(args: &FinalizeArgs) -> anyhow::Result<Report> {
    let finalize = MemberChange::Finalize { is_check: args.check, reason: args.reason.clone() };
    let report = change(&args.config, finalize).await?;
    Ok(if args.check { report.with_field("changed", false) } else { report })
}

/// Lists the secrets of this node, which a former or restricted member has most likely had too. An
/// invalid configuration must not prevent a removal.
fn secrets_advice(config_file: &Path) -> String {
    let secrets = secrets(config_file).unwrap_or_else(|error| {
        vec![format!("the secrets that the configuration names ({})", error_chain(&error))]
    });
    format!(
        "If you no longer trust that node's host, replace these (see `raftpool help clusters`):\n- {}",
        secrets.join("\n- ")
    )
}

fn secrets(config_file: &Path) -> anyhow::Result<Vec<String>> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    let mut secrets = Vec::new();
    for coin in config.coins().iter().filter(|coin| coin.sections.wallet.is_some()) {
        let name = &coin.kind.coin().display_name;
        secrets.push(format!(
            "the {name} wallet, if the host had its seed: `raftpool pool move-wallet`"
        ));
    }
    for (key, path) in config.named_files()? {
        if !key.ends_with(".certificate") && !key.ends_with("ca_file") {
            secrets.push(format!("{key}: {}", path.display()));
        }
    }
    if config.raw.api.tls.as_ref().is_some_and(|tls| tls.acme.is_some()) {
        let command = "raftpool certificate renew --new-account --revoke";
        secrets.push(format!("the site's certificate and the ACME account: `{command}`"));
    }
    secrets.push(
        "any password or token in the configuration itself, such as in a URL or a header".into(),
    );
    Ok(secrets)
}

/// Requests a change, retrying until it has been applied.
pub(crate) async fn change(config_file: &Path, change: MemberChange) -> anyhow::Result<Report> {
    change_with_advice(config_file, change, "").await
}

/// Like [`change`]. A repetition gives the `advice` too, because the first response may have been lost.
pub(super) async fn change_with_advice(
    config_file: &Path,
    change: MemberChange,
    advice: &str,
) -> anyhow::Result<Report> {
    let client = AdminClient::from_config_file(config_file)?;
    let response = client.change_members(change, |text| println!("{text}")).await?;
    let text = format!("{}\n{advice}", response.detail);
    let details = json!({"detail": text.trim_end()});
    Ok(if response.is_unchanged {
        Report::unchanged(&text, details)
    } else {
        Report::changed(text, details)
    })
}
